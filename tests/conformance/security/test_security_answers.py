"""Generates certificates, key stores, ssl.* settings, options of the JVM, mapping rules and files for --command-config. Hayward
must treat each one as Kafka does."""
import functools
import http.server
import itertools
import random
import subprocess
import threading

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

from tests.conformance.security import generators
from tests.conformance.security.answers import REFUSED, as_file, compare, compare_handshakes, compile_java, programs, shake_hands
from tests.harness.certificates import tls
from tests.harness.crypto_policies import POLICIES, policy_text
from tests.harness.pki import AUTHORITY, Certificate, hosts, purposes, rsa_key, usage
from tests.harness.processes import LONG

ROUNDS = 50_000 if LONG else 2500
VERSIONS = "TLSv1.2", "TLSv1.3"
OLD = {"ssl.enabled.protocols": "TLSv1.2"}


@pytest.fixture(scope="module")
def jars(tmp_path_factory):
    return compile_java(tmp_path_factory.mktemp("jars"))


@pytest.fixture(scope="module")
def both(jars):
    with programs(jars) as started:
        yield started


@pytest.fixture
def root(tmp_path):
    return Certificate(tmp_path, "root", AUTHORITY)


def case(trusted, client=None, server=None, host="localhost", of_client=(), of_server=()):
    """A handshake in which both sides trust `trusted`. Unless it is given, each side gets an ordinary certificate."""
    client, server = client or trusted.sign("client"), server or trusted.sign("localhost")
    return {"host": host, "client": {**tls(client.store, trusted.trust), **dict(of_client)},
            "server": {**tls(server.store, trusted.trust), "ssl.client.auth": "required", **dict(of_server)}}


def raw(identifier, content):
    return x509.UnrecognizedExtension(x509.ObjectIdentifier(identifier), content)


def list_at(url):
    return x509.CRLDistributionPoints([x509.DistributionPoint([x509.UniformResourceIdentifier(url)], None, None, None)])


@pytest.mark.slow
def test_extensions_in_each_place_of_a_chain(both, root, tmp_path):
    extensions = {
        **{name: usage(name) for name in ("digital_signature", "key_agreement", "key_encipherment", "key_cert_sign")},
        **{name: purposes(name) for name in ("any", "client", "server", "mail", "gated")},
        "netscape": raw("2.16.840.1.113730.1.1", b"\3\2\7\x80"), "unknown": raw("1.2.3.4", b"\5\0"), "lists": list_at("file:/none"),
        "policy": x509.CertificatePolicies([x509.PolicyInformation(x509.ObjectIdentifier("1.2.3"), None)]),
        "policy demanded": x509.PolicyConstraints(0, None)}
    cases, rng = {}, random.Random(1)
    for (name, extension), critical in itertools.product(extensions.items(), (False, True)):
        if critical and not LONG and name not in ("netscape", "unknown", "lists"):
            continue
        plain, marked = ([], {"critical": [extension]}) if critical else ([extension], {})
        leaf = root.sign("localhost", *plain, **marked)
        # This key is RSA, because in TLS 1.2 OpenSSL never serves an EC certificate that does not allow signatures.
        alone = Certificate(tmp_path, "localhost", *plain, **marked, key=rsa_key())
        places = {"client": (root, leaf), "server": (root, None, leaf), "trusted itself": (alone, alone, alone),
                  "middle": (root, root.sign("middle", AUTHORITY, *plain, **marked).sign("client")),
                  "root": (Certificate(tmp_path, "root", AUTHORITY, *plain, **marked),)}
        for place, parts in places.items():
            for version in VERSIONS if LONG else [rng.choice(VERSIONS)]:
                cases[name, critical, place, version] = case(*parts, of_server={"ssl.enabled.protocols": version})
    results = {key[:3]: result for key, result in compare_handshakes(both, cases).items()}
    assert results["key_agreement", False, "client"] == REFUSED != results["any", False, "client"]


def test_chains(both, root, tmp_path):
    def below(issuer, levels):
        return functools.reduce(lambda above, level: above.sign(f"level{level}", AUTHORITY), range(levels), issuer).sign("client")
    last = x509.BasicConstraints(True, 0)
    short, stranger = Certificate(tmp_path, "root", last), Certificate(tmp_path, "other", AUTHORITY).sign("client")
    constrained = root.sign("middle", AUTHORITY, x509.NameConstraints([x509.DNSName("lab")], None))
    results = compare_handshakes(both, {
        "long": case(root, below(root, 4)), "too long": case(root, below(root, 10)),
        "limit of the root": case(short, below(short, 1)), "limit in the middle": case(root, below(root.sign("middle", last), 1)),
        "root is no authority": case(Certificate(tmp_path, "root", usage("key_cert_sign"))),
        "middle is no authority": case(root, root.sign("middle", usage("key_cert_sign")).sign("client")),
        "expired middle": case(root, root.sign("middle", AUTHORITY, days=(-9, -1)).sign("client")),
        "rare curve": case(root, root.sign("middle", AUTHORITY, key=ec.generate_private_key(ec.SECP256K1())).sign("client")),
        **{host: case(root, constrained.sign("client", hosts(host))) for host in ("a.lab", "a.other")},
        **{mode: case(root, stranger, of_server={"ssl.client.auth": mode}) for mode in ("required", "requested")}})
    assert results["too long"] == REFUSED != results["long"]


def test_host_names(both, root):
    servers = {name: root.sign("node1.lab", hosts(name)) for name in ("*.lab", "n*1.lab", "*", "NODE1.LAB", "*.a.lab", "127.0.0.1")}
    servers |= {f"CN {name}": root.sign(name) for name in ("node1.lab x", "x node1.lab", "*.lab", "127.0.0.1")}
    results = compare_handshakes(both, {(name, host): case(root, server=server, host=host, of_server={"ssl.client.auth": "none"})
                                        for name, server in servers.items() for host in ("node1.lab", "n.a.lab", "127.0.0.1")})
    assert results["CN node1.lab x", "node1.lab"] == REFUSED != results["*.lab", "node1.lab"]


def test_stores_with_several_keys(both, root, tmp_path):
    def store(kind, certificates, password="secret"):
        path, aliases = tmp_path / f"{len(cases)}.store", rng.sample(["a", "Kafka", "node", "old", "new", "client", "1", "q"], len(certificates))
        entries = [field for alias, certificate in zip(aliases, certificates) for field in (alias, certificate.store)]
        assert both[0].ask("store", path, kind, password, *entries) == ("written",), both[0].reason
        return {"ssl.keystore.type": kind, "ssl.keystore.location": path, "ssl.keystore.password": "secret"}

    def key(name, *extensions, issuer=root, **options):
        return issuer.sign(name, hosts("node.lab"), *extensions, **options)
    cases, rng, good, rsa = {}, random.Random(1), key("good"), key("rsa", key=rsa_key())
    others = [("client", "SunX509", key("foreign", issuer=Certificate(tmp_path, "other", AUTHORITY))),
              ("server", "PKIX", root.sign("elsewhere", hosts("other.lab"))),
              ("client", "PKIX", key("server", purposes("server"))), ("server", "PKIX", key("client", purposes("client")))]
    for role in "client", "server":
        others += [(role, "SunX509", key("equal")), (role, "SunX509", rsa), (role, "PKIX", key("expired", days=(-9, -1)))]
    for (role, manager, other), order, _ in itertools.product(others, (1, -1), range(8 if LONG else 1)):
        kind, version = rng.choice(["JKS", "PKCS12"]), rng.choice(VERSIONS)
        settings = {**store(kind, [other, good][::order]), "ssl.keymanager.algorithm": manager, "ssl.enabled.protocols": version}
        cases[len(cases), role, other.name, kind] = case(root, server=good, host="node.lab", **{f"of_{role}": settings})
    for kind in "JKS", "PKCS12":
        cases["only RSA", kind] = case(root, host="node.lab", of_server=store(kind, [good, rsa]),
                                       of_client={"ssl.cipher.suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"})
        trust = {name.replace("keystore", "truststore"): value for name, value in store(kind, [rsa, root], "another").items()}
        cases["as trust store", kind] = case(root, of_server=trust)
    assert REFUSED not in compare_handshakes(both, cases).values()


def test_ssl_settings(both, root):
    suite = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
    obsolete = "TLS_EMPTY_RENEGOTIATION_INFO_SCSV", "SSL_RSA_WITH_3DES_EDE_CBC_SHA", "TLS_ECDH_RSA_WITH_AES_128_CBC_SHA", "SSL_RSA_WITH_RC4_128_SHA"
    values = {"ssl.enabled.protocols": ["", "TLSv1.1", "TLSv1, TLSv1.1 ,TLSv1.2", "TLSv1.3,TLSv1.3", "tlsv1.3"],
              "ssl.cipher.suites": ["", "TLS_AES_128_GCM_SHA256", "AES128-SHA", obsolete[1], ",".join([*obsolete, suite]), f"{suite},TLS_OTHER"],
              "ssl.protocol": ["tls", "SSL", "", "Default"], "ssl.trustmanager.algorithm": ["pkix", "X509", "sunx509", "other"],
              "ssl.keymanager.algorithm": ["NewSunX509"], "ssl.provider": ["SunJSSE"], "ssl.secure.random.implementation": ["SHA1PRNG"],
              "ssl.endpoint.identification.algorithm": [" ", "HTTPS", "LDAPS"]}
    results = compare_handshakes(both, {(key, value, side): case(root, **{side: {key: value}})
                                        for key in values for value in values[key] for side in ("of_client", "of_server")})
    assert results["ssl.enabled.protocols", "", "of_server"] != REFUSED


def has_dhe_suites():
    """Some builds of OpenSSL do not have them. Python can have another OpenSSL than the system, which Hayward uses."""
    return any(name.startswith("DHE-RSA") for name in subprocess.check_output(["openssl", "ciphers", "ALL"], text=True).split(":"))


RESTRICTIONS = [
    "jdk.tls.disabledAlgorithms=CBC, ChaCha20-Poly1305, secp384r1\njdk.certpath.disabledAlgorithms=RSA keySize < 2048, SHA-512 usage TLSClient",
    "jdk.tls.disabledAlgorithms=TLSv1.2, AES_128_GCM, RSA keySize <= 1024, SHA512withECDSA",
    "jdk.tls.disabledAlgorithms=SHA1, DHE_RSA, TLS_AES_128_GCM_SHA256",
    "jdk.tls.disabledAlgorithms=DiffieHellman, TLSv1.3, ECDH\njdk.certpath.disabledAlgorithms=SHA512 denyAfter 2020-01-01, SHA256 jdkCA",
    "jdk.certpath.disabledAlgorithms=include jdk.disabled.namedCurves\njdk.disabled.namedCurves=X9.62 c2tnb191v1, secp384r1",
    "jdk.tls.disabledAlgorithms=RSA"]


@pytest.mark.slow
@pytest.mark.parametrize("number", [0, 1, *(pytest.param(number, marks=pytest.mark.long) for number in range(2, len(RESTRICTIONS)))])
def test_disabled_algorithms(jars, root, tmp_path, number):
    (tmp_path / "security").write_text(RESTRICTIONS[number])
    rsa, cases = root.sign("localhost", key=rsa_key()), {"plain": case(root)}
    for suite in ("AES_128_GCM_SHA256", "CHACHA20_POLY1305_SHA256", "ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                  *["DHE_RSA_WITH_AES_128_GCM_SHA256"] * has_dhe_suites(), "RSA_WITH_AES_256_GCM_SHA384"):
        cases[suite] = case(root, rsa, rsa, of_client={"ssl.cipher.suites": f"TLS_{suite}"})
    for name, options in {"short": {"key": rsa_key(1024)}, "curve": {"key": ec.generate_private_key(ec.SECP384R1())},
                          "hash": {"digest": hashes.SHA512}}.items():
        leaf = root.sign("localhost", **options)
        cases |= {(name, "client"): case(root, leaf), (name, "server"): case(root, server=leaf),
                  (name, "root"): case(Certificate(tmp_path, "root", AUTHORITY, **options))}
    with programs(jars, JDK_JAVA_OPTIONS=f"-Djava.security.properties={tmp_path}/security") as restricted:
        results = compare_handshakes(restricted, cases)
    assert REFUSED in results.values() and results["plain"] != REFUSED


def policy_cases(root, folder):
    """Handshakes with each kind of suite, key and signature that a crypto policy can forbid."""
    rsa, cases = root.sign("localhost", key=rsa_key(3072)), {"plain": case(root)}
    for suite in ("AES_128_GCM_SHA256", "CHACHA20_POLY1305_SHA256", "ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                  "ECDHE_RSA_WITH_AES_256_CBC_SHA384", "ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
                  *["DHE_RSA_WITH_AES_256_GCM_SHA384"] * has_dhe_suites(), "RSA_WITH_AES_256_GCM_SHA384"):
        cases[suite] = case(root, server=rsa, of_client={"ssl.cipher.suites": f"TLS_{suite}"})
    for name, options in {"1024": {"key": rsa_key(1024)}, "2048": {"key": rsa_key()}, "SHA224": {"digest": hashes.SHA224}}.items():
        leaf = root.sign("localhost", **options)
        # In TLS 1.3, OpenSSL does not send a certificate with SHA-224 to Java, whatever the policy says.
        version = OLD if name == "SHA224" else {}
        cases |= {(name, "client"): case(root, leaf, of_client=version), (name, "server"): case(root, server=leaf, of_client=OLD)}
    edwards = root.sign("middle", AUTHORITY, key=ed25519.Ed25519PrivateKey.generate())
    cases["Ed25519"] = case(root, edwards.sign("client", digest=lambda: None))
    cases["short root"] = case(Certificate(folder, "root", AUTHORITY, key=rsa_key()))
    return cases


@pytest.mark.parametrize("form, name", [pair if pair == ("older", "FUTURE") else pytest.param(*pair, marks=pytest.mark.long)
                                        for pair in itertools.product(("older", "newer"), POLICIES)])
def test_crypto_policies(jars, root, tmp_path, form, name):
    (tmp_path / "security").write_text(policy_text(form, name))
    with programs(jars, JDK_JAVA_OPTIONS=f"-Djava.security.properties={tmp_path}/security") as restricted:
        results = compare_handshakes(restricted, policy_cases(root, tmp_path))
    assert results["plain"] != REFUSED and (results["1024", "client"] == REFUSED) == (name != "LEGACY")


def test_options_of_the_jvm_for_tls(jars, both, root, tmp_path):
    assert both[0].ask("store", tmp_path / "trust", "JKS", "secret", "root", root.store) == ("written",)
    options = (f"-Djavax.net.ssl.trustStore={tmp_path}/trust -Djdk.tls.maxCertificateChainLength=2 -Djdk.tls.namedGroups=secp256r1 "
               "-Djdk.tls.server.protocols=TLSv1.2 -Djdk.tls.client.cipherSuites=TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")
    cases = {"default trust": case(root), "protocols": case(root, of_server={"ssl.enabled.protocols": "", "ssl.protocol": "TLS"}),
             "chain": case(root, root.sign("middle", AUTHORITY).sign("client")),
             "suites": case(root, of_server={"ssl.cipher.suites": "TLS_AES_256_GCM_SHA384"}),
             "groups": case(root, server=root.sign("localhost", key=ec.generate_private_key(ec.SECP384R1())), of_client=OLD)}
    del cases["default trust"]["server"]["ssl.truststore.location"]
    with programs(jars, JAVA_TOOL_OPTIONS=options) as changed:
        assert [result[-1] for result in compare_handshakes(changed, cases).values()] == ["TLSv1.3", "TLSv1.2", *REFUSED * 3]


def test_lists_in_a_file_refuse_the_same_as_lists_that_java_downloads(jars, tmp_path):
    web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path))
    threading.Thread(target=web.serve_forever, daemon=True).start()
    cases, signs = {}, usage("key_cert_sign", "crl_sign")
    for name in "good", "anchor", "client", "server", "middle", "expired", "missing", "forged":
        of_root, of_middle = (list_at(f"http://127.0.0.1:{web.server_port}/{name}{number}") for number in (0, 1))
        root = Certificate(tmp_path, f"root{name}", AUTHORITY, signs)
        middle = root.sign("middle", AUTHORITY, signs, of_root)
        client, server = middle.sign("client", of_middle), middle.sign("localhost", of_middle)
        signer = Certificate(tmp_path, "middle", AUTHORITY) if name == "forged" else middle
        lists = [b"" if name in ("missing", "anchor") else root.revoke(*[middle] * (name == "middle")),
                 signer.revoke({"client": client, "server": server}.get(name, root), days=(-9, -1 if name == "expired" else 1))]
        for number, content in enumerate([*lists, b"".join(lists)]):
            (tmp_path / f"{name}{number}").write_bytes(content)
        setting = {"hayward.ssl.crl.location": tmp_path / f"{name}2"}
        cases[name] = case(middle if name == "anchor" else root, client, server, of_client=setting, of_server=setting)
    try:
        with programs(jars, KAFKA_OPTS="-Dcom.sun.net.ssl.checkRevocation=true -Dcom.sun.security.enableCRLDP=true") as checking:
            assert [name for name, result in compare_handshakes(checking, cases).items() if result != REFUSED] == ["good", "anchor"]
    finally:
        web.shutdown()
        web.server_close()


def test_only_hayward_obeys_the_name_constraints_of_a_trusted_authority(both, tmp_path):
    root = Certificate(tmp_path, "root", AUTHORITY, x509.NameConstraints(None, [x509.DNSName("other")]))
    outside = case(root, root.sign("client", hosts("a.other")))
    assert [shake_hands(program, program, outside) == REFUSED for program in both] == [False, True]


@pytest.mark.parametrize("seed", range(10 if LONG else 1))
def test_variables_and_files_with_options(jars, tmp_path, seed):
    variables, names = generators.jvm_variables(random.Random(seed), tmp_path)
    with programs(jars, **variables) as started:
        assert len(set(compare(started, [("property", name) for name in names]))) > len(names) / 2


@pytest.mark.parametrize("kind", ["pattern", "subject", "kerberos"])
def test_mapping_rules(both, kind):
    rng = random.Random(1)
    answers = compare(both, [(kind, *getattr(generators, kind)(rng)) for _ in range(ROUNDS)])
    assert len({answer[0] for answer in answers}) == 3


def test_files_for_command_config(jars, root, tmp_path):
    (tmp_path / "jaas").write_text(f'KafkaServer {{ {generators.PLAIN} username="server" password="p"; }};\n'
                                   f'KafkaClient {{ {generators.PLAIN} username="${{who}}${{/}}${{{{a}}}}${{user.name}}${{" password="p"; }};')
    options = f"-Djava.security.auth.login.config={tmp_path}/jaas -Dwho=alice"
    options += f" -Dorg.apache.kafka.disallowed.login.modules={generators.OAUTH.split()[0]}"
    rng, stores = random.Random(1), tls(root.store, root.trust)
    with programs(jars, KAFKA_OPTS=options) as started:
        answers = compare(started, [("tool", as_file({**generators.tool_settings(rng), **stores})) for _ in range(ROUNDS // 10)])
    assert REFUSED in answers and any(answer[-1].startswith("alice/") for answer in answers)
