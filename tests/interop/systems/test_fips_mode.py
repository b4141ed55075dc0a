"""On a host in FIPS mode, Hayward uses OpenSSL's FIPS provider, or warns. The kernel's flag is faked in a mount namespace. On
request, the tests also run with the provider of Debian 13."""
import re
import shutil
import socket
import subprocess

import pytest

from tests.differential.listeners import answers
from tests.harness import certificates, login
from tests.harness.other_systems import cached, copy_of_debian, on_request, run
from tests.harness.pki import AUTHORITY, Certificate, hosts, rsa_key
from tests.harness.processes import HAYWARD, ROOT

FIPS_HOST = ["unshare", "--mount", "sh", "-ec",
             'mount -t tmpfs none /proc/sys; mkdir /proc/sys/crypto; echo 1 > /proc/sys/crypto/fips_enabled; exec "$@"', "sh"]
WARNING, OBEYED = "this host is in FIPS mode, but Hayward is not", "FIPS mode: TLS uses only"
SELECTS_FIPS = "[init]\nalg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes\n"


@pytest.fixture
def root(tmp_path):
    return Certificate(tmp_path, "root", AUTHORITY)


@pytest.fixture
def secure(root):
    return certificates.node(root.sign("node", hosts("127.0.0.1")).store, root.trust)


@pytest.fixture(scope="module")
def provider():
    """The folder with fips.so, and with the strictest configuration that OpenSSL writes for it."""
    def make(folder):
        folder.mkdir()
        system = folder / "system"
        copy_of_debian(13, system)
        run("chroot", system, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends openssl openssl-provider-fips; "
            "cp /usr/lib/*/ossl-modules/fips.so /; openssl fipsinstall -pedantic -module /fips.so -out /fipsmodule.cnf")
        for name in "fips.so", "fipsmodule.cnf":
            shutil.copy(system / name, folder)
        shutil.rmtree(system)
    return cached("fips-provider", make)


def configuration(folder, provider, selects=False):
    """The variable for the configuration in the manual. With `selects`, the file itself turns FIPS mode on."""
    text = re.search(r"```ini\n(.*?)```", (ROOT / "docs/reference/security-details.md").read_text(), re.S)[1]
    text = re.sub(r"/\S+/(fips\.so|fipsmodule\.cnf)", rf"{provider}/\1", text)
    (folder / "openssl.cnf").write_text(text + SELECTS_FIPS * selects)
    return f"OPENSSL_CONF={folder}/openssl.cnf"


def check(controller):
    done = subprocess.run([*controller.inside, HAYWARD, "check", "-c", controller.config], capture_output=True, text=True, timeout=120)
    return done.returncode, " ".join(done.stdout.split())


def offers(controller, client, *options):
    command = ["openssl", "s_client", "-connect", controller.bootstrap, "-cert", client.store, *options]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=60).returncode == 0


def offers_chacha(controller, client):
    return offers(controller, client, "-tls1_3", "-ciphersuites", "TLS_CHACHA20_POLY1305_SHA256")


def test_without_a_provider_the_node_warns_and_serves(cluster, root, secure, tmp_path):
    controller = cluster.hayward(start=False, settings=secure, inside=[*FIPS_HOST, "env", f"OPENSSL_MODULES={tmp_path}"])
    code, said = check(controller)
    assert code == 0 and WARNING in said, said
    controller.start().wait_for_log("active controller")
    assert WARNING in controller.log() and offers_chacha(controller, root.sign("client"))


@pytest.mark.parametrize("variable", ["FIPS_MODE=disabled", "KAFKA_OPTS=-Dcom.redhat.fips=false"])
def test_the_mode_can_be_turned_off_as_for_java(cluster, secure, variable):
    code, said = check(cluster.hayward(start=False, settings=secure, inside=[*FIPS_HOST, "env", variable]))
    assert code == 0 and WARNING not in said and "turns it off" in said and "no effect in Hayward" not in said, said


def test_a_configuration_that_demands_a_missing_provider_stops_only_tls(cluster, secure, tmp_path):
    (tmp_path / "openssl.cnf").write_text("openssl_conf = init\n" + SELECTS_FIPS)
    inside = ["env", f"OPENSSL_CONF={tmp_path}/openssl.cnf"]
    code, said = check(cluster.hayward(start=False, settings=secure, inside=inside))
    assert code == 2 and "demands a FIPS provider" in said, said
    cluster.hayward(name="plain", inside=inside).wait_for_log("active controller")


def test_a_configuration_with_only_the_legacy_provider_is_no_fips_mode(cluster, root, secure, tmp_path):
    (tmp_path / "openssl.cnf").write_text("openssl_conf = init\n[init]\nproviders = providers\n[providers]\nlegacy = old\n[old]\nactivate = 1\n")
    controller = cluster.hayward(settings=secure, inside=["env", f"OPENSSL_CONF={tmp_path}/openssl.cnf"])
    assert "FIPS" not in controller.log() and offers_chacha(controller, root.sign("client"))


@on_request
@pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")
@pytest.mark.parametrize("kind, selects", [("PKCS12", False), ("JKS", True)])
def test_with_a_provider_only_approved_algorithms_are_offered(cluster, jvm, root, secure, provider, tmp_path, kind, selects):
    own, client = root.sign("node", hosts("127.0.0.1"), key=rsa_key()), root.sign("client")
    run("openssl", "pkcs12", "-export", "-in", own.store, "-out", tmp_path / "PKCS12", "-passout", "pass:secret", "-legacy")
    run("keytool", "-importkeystore", "-srckeystore", tmp_path / "PKCS12", "-srcstorepass", "secret", "-destkeystore", tmp_path / "JKS",
        "-deststoretype", "JKS", "-deststorepass", "secret")
    store = {"ssl.keystore.type": kind, "ssl.keystore.location": tmp_path / kind, "ssl.keystore.password": "secret"}
    controller = cluster.hayward(settings=secure | store, inside=[*FIPS_HOST * (not selects), "env", configuration(tmp_path, provider, selects)])
    controller.wait_for_log("active controller")
    assert OBEYED in controller.log()
    assert offers(controller, client, "-tls1_2") and offers(controller, client, "-tls1_3") and not offers_chacha(controller, client)
    for options in ["-tls1_3", "-groups", "X25519"], ["-tls1_2", "-cipher", "CHACHA20"], ["-tls1_2", "-cipher", "kRSA"]:
        assert not offers(controller, client, *options)
    file = certificates.client_file(tmp_path / "client.properties", client.store, root.trust)
    jvm.tool("metadata-quorum", "--bootstrap-controller", controller.bootstrap, "--command-config", file, "describe", "--status")
    run(*controller.inside, HAYWARD, "status", "--controller", controller.bootstrap, "--command-config", file)


@on_request
@pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")
def test_with_a_provider_forbidden_settings_are_named_and_the_mode_can_be_turned_off(cluster, root, secure, provider, tmp_path):
    inside = [*FIPS_HOST, "env", configuration(tmp_path, provider)]
    weak = {"ssl.keystore.location": root.sign("node", hosts("127.0.0.1"), key=rsa_key(1024)).store}
    for name, settings in {"key": weak, "suite": {"ssl.cipher.suites": "TLS_CHACHA20_POLY1305_SHA256"}}.items():
        controller = cluster.hayward(name=name, start=False, settings=secure | settings, inside=inside)
        code, said = check(controller)
        assert code == 2 and "FIPS_MODE=disabled" in said, said
        controller.inside.append("FIPS_MODE=disabled")
        controller.start().wait_for_log("active controller")
        with socket.create_connection(("127.0.0.1", controller.port), timeout=60) as plain:
            context = certificates.context(root.sign("client").store)
            context.set_ciphers("ALL:@SECLEVEL=0")
            assert answers(context.wrap_socket(plain), 60)


@on_request
@pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")
def test_with_a_provider_short_secrets_still_work(cluster, provider, tmp_path):
    settings = {**login.login_settings("node", "SCRAM-SHA-256"), "delegation.token.secret.key": "short"}
    controller = cluster.hayward(start=False, format=False, settings=settings, inside=[*FIPS_HOST, "env", configuration(tmp_path, provider)])
    run(*controller.inside, HAYWARD, "format", "-t", "A" * 21 + "g", "-c", controller.config, "--standalone",
        "--add-scram", "SCRAM-SHA-256=[name=node,password=node-pw,salt=YQ==]")
    controller.start().wait_for_log("active controller")
    with login.Connection(controller.port) as connection:
        assert login.scram(connection, user="node", password="node-pw")[0] == "complete"
        error, token_id, password = login.create_token(connection)
    assert error == 0 and OBEYED in controller.log()
    with login.Connection(controller.port) as connection:
        assert login.scram(connection, user=token_id, password=password, first=",tokenauth=true")[0] == "complete"
