"""Ordinary files of security properties and of logins start a controller, and their restrictions hold, also in its HTTPS requests.
Under the launcher, so do those of the JDK."""
import os
import pathlib
import re
import shutil
import subprocess

import pytest
from cryptography.hazmat.primitives import hashes

from tests.harness import certificates, commands, login
from tests.harness.combined import CombinedNode
from tests.harness.crypto_policies import POLICIES, files_of_jdks, policy_text
from tests.harness.identity_provider import SigningKey
from tests.harness.kubernetes_api import KubernetesApi
from tests.harness.pki import AUTHORITY, Certificate, hosts, rsa_key
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.recovery_guide import kill
from tests.harness.web_server import WebServer

POLICY_FILE = "/etc/crypto-policies/back-ends/java.config"
NO_OLD_TLS = "jdk.tls.disabledAlgorithms=TLSv1.2\n"
LAX = "jdk.tls.disabledAlgorithms=SSLv3\n"
OF_RED_HAT = "security.useSystemPropertiesFile=true\n"
# These are the rules of Java 17 as it was released.
STOCK = ("jdk.tls.disabledAlgorithms=SSLv3, TLSv1, TLSv1.1, RC4, DES, MD5withRSA, DH keySize < 1024, EC keySize < 224, 3DES_EDE_CBC, anon, NULL\n"
         "jdk.certpath.disabledAlgorithms=MD2, MD5, SHA1 jdkCA & usage TLSServer, RSA keySize < 1024, DSA keySize < 1024, EC keySize < 224\n")
DIFFERENCE = "Java forbids these algorithms"
KEYS = 200, {"keys": [SigningKey("ES256", "1").public()]}


@pytest.fixture
def root(tmp_path, monkeypatch):
    monkeypatch.setenv("no_proxy", "*")
    return Certificate(tmp_path, "root", AUTHORITY)


@pytest.fixture
def secure(root):
    return certificates.node(root.sign("node", hosts("127.0.0.1")).store, root.trust)


@pytest.fixture
def use_properties(tmp_path, monkeypatch):
    def use(text, more_options=""):
        (tmp_path / "security").write_text(text)
        monkeypatch.setenv("KAFKA_OPTS", f"-Djava.security.properties={tmp_path}/security {more_options}")
    return use


@pytest.fixture
def jdk(tmp_path, monkeypatch):
    """The file java.security of a JDK that has nothing else. As on Debian, the `java` in PATH is a link to it."""
    for folder in "jdk/bin", "jdk/conf/security", "path":
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "jdk/bin/java").touch(0o755)
    (tmp_path / "path/java").symlink_to(tmp_path / "jdk/bin/java")
    monkeypatch.setenv("PATH", f"{tmp_path}/path:{os.environ['PATH']}")
    monkeypatch.delenv("HAYWARD_JAVA_HOME", raising=False)
    return tmp_path / "jdk/conf/security/java.security"


def accepts(port, root, *options):
    command = ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", "-cert", root.sign("client").store, *options]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=60).returncode == 0


def launch(node, *options):
    node.command = lambda: [*node.inside, HAYWARD.parent / "combined/bin/java", *options, "kafka.Kafka", node.config]
    return node


def host_with_policy(folder):
    """Returns the file of the policy, and a command in which /etc contains only that file."""
    policy = folder / POLICY_FILE[1:]
    policy.parent.mkdir(parents=True)
    return policy, ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', str(folder / "etc")]


def check(node):
    return subprocess.run([*node.inside, HAYWARD, "check", "-c", node.config, "--skip-voters"], capture_output=True, text=True, timeout=120)


def speaks_old_tls(node, root):
    """Starts the controller, and tries a handshake with TLS 1.2."""
    node.start().wait_ready()
    try:
        assert accepts(node.port, root, "-tls1_3")
        return accepts(node.port, root, "-tls1_2")
    finally:
        kill(node)


def with_provider(url, root):
    prefix, module = "listener.name.controller.oauthbearer.sasl.", login.MODULES + "oauthbearer.OAuthBearer"
    trust = " ".join(f'{name}="{value}"' for name, value in certificates.trusting(root.trust).items())
    return {"listener.security.protocol.map": "CONTROLLER:SASL_SSL", "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.mechanism.controller.protocol": "OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": url,
            "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.expected.issuer": "me",
            "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 200,
            prefix + "jaas.config": f'{module}LoginModule required unsecuredLoginStringClaim_sub="node" {trust};',
            prefix + "server.callback.handler.class": module + "ValidatorCallbackHandler"}


def test_crypto_policies_and_the_files_of_jdks_pass_with_tls_and_an_identity_provider(cluster, root, secure, use_properties):
    texts = {(form, name): policy_text(form, name) for form in ("older", "newer") for name in POLICIES}
    texts |= {file: file.read_text() for file in files_of_jdks()}
    texts["with groups"] = policy_text("older", "FIPS") + "jdk.tls.namedGroups=secp256r1, secp384r1\n"
    texts["saved on Windows"] = "\ufeff# policy\r\n" + policy_text("newer", "DEFAULT").replace(", ", ", \\\r\n  ")
    with WebServer(lambda _: KEYS, store=root.sign("provider", hosts("127.0.0.1")).store) as provider:
        node = cluster.hayward(start=False, settings=secure | with_provider(provider.url, root))
        for name, text in texts.items():
            use_properties(text)
            provider.requests.clear()
            done = check(node)
            assert done.returncode == 0 and provider.requests, (name, done.stdout)
        node.start().wait_for_log("ready on")


@pytest.mark.parametrize("rule, passes", [
    ("jdk.certpath.disabledAlgorithms=RSA keySize < 2048, SHA512 usage TLSClient, SHA512 jdkCA", True),
    ("jdk.certpath.disabledAlgorithms=RSA keySize < 3072", False), ("jdk.certpath.disabledAlgorithms=SHA512 usage TLSServer", False),
    ("jdk.certpath.disabledAlgorithms=secp256r1", False), ("jdk.tls.disabledAlgorithms=SHA512withECDSA", False),
    ("jdk.tls.disabledAlgorithms=TLSv1.3", True), ("jdk.tls.disabledAlgorithms=TLSv1.3, ECDHE_RSA, DHE_RSA, TLS_RSA_*", False)])
def test_https_requests_obey_the_disabled_algorithms(cluster, root, secure, use_properties, rule, passes):
    store = root.sign("provider", hosts("127.0.0.1"), key=rsa_key(), digest=hashes.SHA512).store
    with WebServer(lambda _: KEYS, store=store) as provider:
        node = cluster.hayward(start=False, settings=secure | with_provider(provider.url, root))
        use_properties(rule)
        done = check(node)
    assert (done.returncode == 0, bool(provider.requests)) == (passes, passes) and "cannot obey" not in done.stdout, done.stdout


def test_restricted_requests_still_check_the_authority_and_the_host(cluster, root, secure, use_properties, tmp_path):
    use_properties(policy_text("newer", "LEGACY"))
    stranger = Certificate(tmp_path, "stranger", AUTHORITY)
    for name, certificate in {"authority": stranger.sign("provider", hosts("127.0.0.1")), "host": root.sign("provider", hosts("a.lab"))}.items():
        with WebServer(lambda _: KEYS, store=certificate.store) as provider:
            done = check(cluster.hayward(start=False, name=name, settings=secure | with_provider(provider.url, root)))
        assert done.returncode == 2 and "certificate" in done.stdout and not provider.requests, done.stdout


def test_requests_to_kubernetes_obey_the_disabled_algorithms(cluster, root, use_properties, tmp_path, monkeypatch):
    store = root.sign("api", hosts("127.0.0.1"), key=rsa_key()).store
    api = KubernetesApi(tmp_path, {"kafka/numbers": {"one": "1"}}, store, store, root.trust)
    try:
        for name, value in api.environment.items():
            monkeypatch.setenv(name, value)
        node = cluster.hayward(start=False, settings={
            "config.providers": "secrets", "config.providers.secrets.class": "io.strimzi.kafka.KubernetesSecretConfigProvider",
            "num.partitions": "${secrets:kafka/numbers:one}"})
        for policy, passes in ("DEFAULT", True), ("FUTURE", False):
            use_properties(policy_text("newer", policy))
            api.requests.clear()
            done = check(node)
            assert (done.returncode == 0, bool(api.requests)) == (passes, passes), done.stdout
    finally:
        api.stop()


def test_an_included_file_counts_at_its_place(cluster, root, secure, use_properties, tmp_path):
    node, lax = cluster.hayward(start=False, settings=secure), "jdk.tls.disabledAlgorithms=SSLv3\n"
    (tmp_path / "vendor").mkdir()
    (tmp_path / "vendor/choice").write_text("include ../strict\n")
    (tmp_path / "strict").write_text(NO_OLD_TLS)
    include = "# A comment does not go on.\\\ninclude vendor/${unset}/choice\n"
    for text, speaks in (lax + include, False), (include + lax, True):
        use_properties(text)
        assert speaks_old_tls(node, root) == speaks, text
    for wrong in "missing", "security":  # the second one is a cycle
        use_properties(f"include {wrong}\n")
        assert f"include: expected a file of properties, but cannot read {tmp_path}/{wrong}" in check(node).stdout


def test_the_crypto_policy_of_the_host_is_obeyed_or_named(cluster, root, secure, use_properties, jdk, tmp_path, monkeypatch):
    """The JDK has no file of rules here. With one, the check would compare Hayward with that JDK instead."""
    policy, inside = host_with_policy(tmp_path)
    policy.write_text(NO_OLD_TLS)
    node, advice = cluster.hayward(start=False, settings=secure, inside=inside), f"-Djava.security.properties={POLICY_FILE}"
    assert advice in check(node).stdout
    assert speaks_old_tls(node, root) and advice in node.log()
    monkeypatch.setenv("KAFKA_OPTS", advice)
    assert not speaks_old_tls(node, root) and advice not in check(node).stdout
    of_red_hat = "security.useSystemPropertiesFile=true\njdk.tls.disabledAlgorithms=SSLv3\nfips.keystore.type=PKCS11\n"
    use_properties(of_red_hat)
    assert not speaks_old_tls(node, root)
    use_properties(of_red_hat, "-Djava.security.disableSystemPropertiesFile=true")
    assert speaks_old_tls(node, root)
    policy.write_text("jdk.tls.disabledAlgorithms=SSLv3\n")
    use_properties("security.useSystemPropertiesFile=true\n" + NO_OLD_TLS)
    assert not speaks_old_tls(node, root), "the policy does not allow what the named file disables"


def test_the_launcher_reads_the_files_in_the_order_of_java(cluster, root, secure, jdk, tmp_path):
    node, named = cluster.hayward(start=False, settings=secure), f"-Djava.security.properties={tmp_path}/named"
    (tmp_path / "named").write_text(LAX)
    (tmp_path / "other").write_text("jdk.certpath.disabledAlgorithms=MD2\n")
    (jdk.parent / "strict").write_text(NO_OLD_TLS)
    for text, options, speaks in [
            (STOCK, [], True), (NO_OLD_TLS, [], False), (LAX + "include ${java.home}/conf/security/${which}\n", ["-Dwhich=strict"], False),
            (NO_OLD_TLS, [named], True), (NO_OLD_TLS + "security.overridePropertiesFile=false\n", [named], False),
            (NO_OLD_TLS, [f"-Djava.security.properties={tmp_path}/other"], False),
            (NO_OLD_TLS, [f"-Djava.security.properties=={tmp_path}/other"], True)]:
        jdk.write_text(text)
        assert speaks_old_tls(launch(node, *options), root) == speaks, (text, options)


def test_the_variable_chooses_the_jdk_also_if_it_is_java_8(cluster, root, secure, jdk, tmp_path, monkeypatch):
    jdk.write_text(STOCK)
    shutil.copytree(tmp_path / "jdk/bin", tmp_path / "old/bin")
    (tmp_path / "old/jre/lib/security").mkdir(parents=True)
    (tmp_path / "old/jre/lib/security/java.security").write_text(NO_OLD_TLS)
    monkeypatch.setenv("HAYWARD_JAVA_HOME", f"{tmp_path}/old")
    assert not speaks_old_tls(launch(cluster.hayward(start=False, settings=secure)), root)


def test_the_crypto_policy_counts_if_the_jdk_reads_it(cluster, root, secure, jdk, tmp_path):
    policy, inside = host_with_policy(tmp_path)
    node = cluster.hayward(start=False, settings=secure, inside=inside)
    for text, of_host, options, speaks in [
            (LAX, NO_OLD_TLS, [], True), (OF_RED_HAT + LAX, NO_OLD_TLS, [], False), (OF_RED_HAT + NO_OLD_TLS, LAX, [], True),
            (OF_RED_HAT + LAX, NO_OLD_TLS, ["-Djava.security.disableSystemPropertiesFile=true"], True),
            (f"{LAX}include {POLICY_FILE}\n", NO_OLD_TLS, [], False)]:
        jdk.write_text(text)
        policy.write_text(of_host)
        assert speaks_old_tls(launch(node, *options), root) == speaks, (text, of_host, options)
    assert "crypto policy" not in node.log()


def test_no_stock_file_stops_the_start_or_adds_a_warning(cluster, root, secure, jdk, tmp_path):
    policy, inside = host_with_policy(tmp_path)
    cases = [(file.read_text(), "") for file in files_of_jdks()]
    cases += [(OF_RED_HAT + STOCK, policy_text(form, name)) for form in ("older", "newer") for name in POLICIES]
    cases += [(STOCK + "security.provider.1=OpenJCEPlus\nRestrictedSecurity.NSS.140-2.desc.default=true\ninclude missing\n", "")]
    with WebServer(lambda _: KEYS, store=root.sign("provider", hosts("127.0.0.1")).store) as provider:
        node = launch(cluster.hayward(start=False, settings=secure | with_provider(provider.url, root), inside=inside))
        for text, of_host in cases:
            jdk.write_text(text)
            policy.write_text(of_host)
            provider.requests.clear()
            since = len(node.log())
            node.start().wait_for_log("ready on", since=since)
            assert provider.requests and accepts(node.port, root, "-tls1_2") and accepts(node.port, root, "-tls1_3"), (text, of_host)
            kill(node)
            assert [line for line in commands.warnings_in(node.log()[since:]) if re.search("JVM|Java|jdk|security", line)] == []


def test_the_stock_rule_for_sha1_spares_an_authority_of_the_system(cluster, root, secure, jdk, tmp_path, monkeypatch):
    """Only the launcher can start a node with JMX, so the check obeys the JDK."""
    old = Certificate(tmp_path, "old", AUTHORITY, key=rsa_key())
    monkeypatch.setenv("SSL_CERT_FILE", str(old.trust))
    own = Certificate(tmp_path, "node", hosts("127.0.0.1"))
    # The library no longer signs with SHA-1.
    signed = subprocess.check_output(["openssl", "x509", "-in", own.trust, "-CA", old.store, "-sha1"])
    store = own.store
    store.write_bytes(store.read_bytes().replace(own.trust.read_bytes(), signed))
    settings = {name: value for name, value in certificates.node(store, old.trust).items() if "truststore" not in name}
    node = cluster.hayward(start=False, settings=settings | {"hayward.jmx.enable": "true", "ssl.client.auth": "none"})
    for text, is_refused in (STOCK, False), (STOCK.replace("jdkCA & ", ""), True):
        jdk.write_text(text)
        done = check(node)
        assert ("refuse each other" in done.stdout) == is_refused, done.stdout


def test_check_names_the_difference_and_its_advice_works(cluster, root, secure, jdk, monkeypatch):
    node = cluster.hayward(start=False, settings=secure)
    jdk.write_text(STOCK)
    assert DIFFERENCE not in check(node).stdout
    jdk.write_text(STOCK.replace("SSLv3", "SSLv3, TLSv1.2").replace("RSA keySize < 1024", "RSA keySize < 2048"))
    assert DIFFERENCE not in check(cluster.hayward(start=False, name="plain")).stdout
    done = check(node)
    assert done.returncode == 0 and "allows them: TLSv1.2, RSA keySize < 2048." in done.stdout, done.stdout
    assert speaks_old_tls(node, root)
    with monkeypatch.context() as advice:
        advice.setenv("KAFKA_OPTS", re.search(r"add (\S+) to KAFKA_OPTS", done.stdout)[1])
        assert DIFFERENCE not in check(node).stdout and not speaks_old_tls(node, root)
    monkeypatch.setenv("HAYWARD_JAVA_HOME", re.search(r"HAYWARD_JAVA_HOME=(\S+),", done.stdout)[1])
    assert not speaks_old_tls(launch(node), root)


def test_check_fails_where_the_jdk_would_stop_the_launcher(cluster, secure, jdk):
    node = cluster.hayward(start=False, settings={**secure, "ssl.enabled.protocols": "TLSv1.2", "ssl.protocol": "TLSv1.2"})
    jdk.write_text(STOCK.replace("SSLv3", "SSLv3, TLSv1.2"))
    done = check(node)
    launch(node).start().wait_for_exit(1)
    assert done.returncode == 2 and all(f"takes these rules from {jdk}" in told for told in (done.stdout, node.log())), done.stdout


def test_a_disabled_mechanism_is_named_and_stops_no_start(cluster, jdk):
    jdk.write_text("jdk.sasl.disabledMechanisms=PLAIN, CRAM-MD5\n")
    module = f'{login.MODULES}plain.PlainLoginModule required username="a" password="b" user_a="b";'
    node = cluster.hayward(start=False, settings={
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN", "listener.name.controller.plain.sasl.jaas.config": module})
    assert f"{jdk} disables PLAIN" in check(node).stdout
    launch(node).start().wait_for_log("ready on")
    assert f"{jdk} disables PLAIN" in node.log()


def test_like_java_the_node_ignores_the_lists_in_the_configuration_of_openssl(cluster, root, secure, tmp_path):
    (tmp_path / "openssl.cnf").write_text("openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = rules\n"
                                          "[rules]\nGroups = brainpoolP512r1\nMinProtocol = TLSv1.3\n")
    assert speaks_old_tls(cluster.hayward(start=False, settings=secure, inside=["env", f"OPENSSL_CONF={tmp_path}/openssl.cnf"]), root)


def test_a_combined_node_accepts_the_same_handshakes_as_under_java(cluster, jvm, root, secure, tmp_path):
    """In a namespace of its own, the node sees another java.security in the real JDK."""
    real = pathlib.Path(shutil.which("java")).resolve().parents[1] / "conf/security/java.security"
    (tmp_path / "changed").write_text(real.read_text() + "jdk.tls.disabledAlgorithms=TLSv1, TLSv1.1, CBC, ChaCha20-Poly1305, x25519\n")
    node = CombinedNode(tmp_path / "node", settings=secure | {"listener.security.protocol.map": "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT"})
    cluster.started.append(node.format(jvm))
    inside, command = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                       f'mount --bind {tmp_path}/changed {real} && exec "$@"', "sh"], node.command
    node.command = lambda: [*inside, *command()]
    handshakes = {"-tls1_2": True, "-tls1_3": True, "-tls1_2 -cipher ECDHE-ECDSA-AES256-SHA384": False, "-tls1_3 -groups X25519": False,
                  "-tls1_3 -ciphersuites TLS_CHACHA20_POLY1305_SHA256": False}
    for kind in "java", "hayward":
        node.run(kind)
        assert (node.child() is None) == (kind == "java")
        assert {options: accepts(node.controller_port, root, *options.split()) for options in handshakes} == handshakes, kind
        node.stop()


def test_a_jaas_file_that_other_programs_share(cluster, tmp_path, monkeypatch):
    """The name and the password of the node are in the module of another mechanism, where Kafka finds them too."""
    plain, scram = (f"{login.MODULES}{name}LoginModule required" for name in ("plain.Plain", "scram.Scram"))
    text = ('Directory { com.sun.security.auth.module.LdapLoginModule required userProvider="ldap://directory"; };\n'
            'Client { com.sun.security.auth.module.Krb5LoginModule required principal=*; };\n'
            f'KafkaServer {{ {plain} user_node="s3cret"; {scram} username="node" password="s3cret"; }};\n')
    (tmp_path / "jaas").write_text(text)
    monkeypatch.setenv("KAFKA_OPTS", f"-Djava.security.auth.login.config={tmp_path}/jaas")
    node = cluster.hayward(settings={"listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
                                     "sasl.mechanism.controller.protocol": "PLAIN"})
    status = [HAYWARD, "quorum", "status", "--bootstrap-controller", node.bootstrap, "--command-config", node.config]
    wait_until(node.log, lambda: subprocess.run(status, capture_output=True, timeout=120).returncode == 0, 120, 0.2)
    assert "JAAS" not in node.log()
    (tmp_path / "jaas").write_text(text.replace('"s3cret"', "'s3cret'"))
    done = check(node)
    assert "line 3 has single quotes" in done.stdout and "problem" not in done.stdout and "s3cret" not in done.stdout, done.stdout
