"""Ordinary files of security properties and of logins start a controller, and their restrictions hold, also in its HTTPS requests."""
import socket
import ssl
import subprocess

import pytest
from cryptography.hazmat.primitives import hashes

from tests.harness import certificates, login
from tests.harness.crypto_policies import POLICIES, files_of_jdks, policy_text
from tests.harness.identity_provider import SigningKey
from tests.harness.kubernetes_api import KubernetesApi
from tests.harness.pki import AUTHORITY, Certificate, hosts, rsa_key
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.recovery_guide import kill
from tests.harness.web_server import WebServer

POLICY_FILE = "/etc/crypto-policies/back-ends/java.config"
NO_OLD_TLS = "jdk.tls.disabledAlgorithms=TLSv1.2\n"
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


def check(node):
    return subprocess.run([*node.inside, HAYWARD, "check", "-c", node.config, "--skip-voters"], capture_output=True, text=True, timeout=120)


def speaks_old_tls(node, root):
    """Starts the controller, and tries a handshake with TLS 1.2."""
    context = certificates.context(root.sign("client").store)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    node.start().wait_ready()
    try:
        with socket.create_connection(("127.0.0.1", node.port), timeout=60) as plain, context.wrap_socket(plain):
            return True
    except (ssl.SSLError, ConnectionError):
        return False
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


def test_the_crypto_policy_of_the_host_is_obeyed_or_named(cluster, root, secure, use_properties, tmp_path, monkeypatch):
    """In a namespace of its own, the controller sees an /etc that contains only a policy."""
    policy = tmp_path / POLICY_FILE[1:]
    policy.parent.mkdir(parents=True)
    policy.write_text(NO_OLD_TLS)
    inside = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', str(tmp_path / "etc")]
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
