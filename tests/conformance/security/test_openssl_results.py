"""If OpenSSL refuses an option and nobody notices, a weaker default stays. So no statement may drop the result of such a call."""
import re

from tests.harness.processes import ROOT

SETTER = re.compile(r"(?:[;{})]|else)\s+((?:SSL|X509|EVP|BIO|OSSL|ECDSA)_(?:\w+_)?(?:set|add|use|push|load)\w*)\(")
# These return nothing, or the previous value.
CANNOT_FAIL = """BIO_set_data BIO_set_init BIO_set_retry_read SSL_set_bio SSL_set_accept_state SSL_set_connect_state SSL_CTX_set_verify
    SSL_set_cert_cb SSL_CTX_set_cert_verify_callback SSL_CTX_set_security_level SSL_CTX_set_security_callback
    SSL_CTX_set0_security_ex_data SSL_CTX_set_session_cache_mode X509_STORE_set_check_issued X509_STORE_CTX_set_error
    X509_STORE_CTX_set_verify_cb SSL_set0_security_ex_data OSSL_LIB_CTX_set0_default""".split()


def test_the_result_of_each_call_that_sets_an_option_is_used():
    dropped = {name: path for top in ("engine", "net", "tools") for kind in ("*.cc", "*.h") for path in (ROOT / top).rglob(kind)
               for name in SETTER.findall(re.sub(r"//.*", "", path.read_text()))}
    assert "SSL_set_bio" in dropped
    assert {name: path for name, path in dropped.items() if name not in CANNOT_FAIL} == {}
