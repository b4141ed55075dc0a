"""A security option of the JVM is obeyed, or stops the start by name. Revocation lists come from a file, as docs/reference/security-details.md
describes."""
import pathlib
import shutil
import socket
import subprocess

import pytest
from cryptography.hazmat.primitives.serialization import Encoding

from tests.differential.listeners import answers
from tests.harness import certificates
from tests.harness.pki import AUTHORITY, Certificate, hosts
from tests.harness.processes import Hayward, wait_until
from tests.harness.security import LOGIN

REVOCATION = "-Dcom.sun.net.ssl.checkRevocation=true -Dcom.sun.security.enableCRLDP=true"
# Options of the kinds that start scripts, images and operators for Kubernetes set.
USUAL = """-server -Xmx1G -XX:+UseG1GC -Djava.awt.headless=true -Dcom.sun.management.jmxremote -Dcom.sun.management.jmxremote.ssl=false
    -Dcom.sun.management.jmxremote.authenticate=false -Djava.rmi.server.hostname=a -Dlog4j2.configurationFile=/a -Dcom.redhat.fips=false
    -Djava.security.egd=file:/dev/./urandom -Djdk.tls.ephemeralDHKeySize=2048 -Djdk.tls.server.enableSessionTicketExtension=false
    -Djdk.tls.rejectClientInitiatedRenegotiation=true -Djava.security.disableSystemPropertiesFile=true -Djava.security.manager=allow
    -Djavax.net.ssl.keyStorePassword=hidden -Djavax.net.ssl.trustStoreType=pkcs12 -Djavax.net.debug=ssl -Dsun.security.krb5.debug=true
    -Dcom.sun.net.ssl.checkRevocation=false -Djava.security.krb5.kdc=unused -Dorg.apache.kafka.disallowed.login.modules=
    -javaagent:/opt/agent.jar=hidden --add-opens java.base/sun.security.util=ALL-UNNAMED"""
SASL = {"listener.security.protocol.map": "CONTROLLER:SASL_SSL", "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.controller.protocol": "PLAIN",
        "listener.name.controller.plain.sasl.jaas.config": LOGIN.format("admin") + ";"}
KUBERNETES = {"config.providers": "k", "config.providers.k.class": "io.strimzi.kafka.KubernetesSecretConfigProvider"}


@pytest.fixture
def root(tmp_path):
    return Certificate(tmp_path, "root", AUTHORITY)


@pytest.fixture
def secure(root):
    return certificates.node(root.sign("node", hosts("127.0.0.1")).store, root.trust)


def refusal(controller):
    done = subprocess.run(controller.command(), capture_output=True, text=True, timeout=60)
    assert done.returncode == 2, done
    return done.stdout + done.stderr


@pytest.mark.parametrize("variable, option, settings", [
    ("KAFKA_OPTS", "com.sun.net.ssl.checkRevocation=true", {}), ("JAVA_TOOL_OPTIONS", "java.security.properties=/none", {}),
    ("_JAVA_OPTIONS", "jdk.tls.server.SignatureSchemes=hidden", {}), ("KAFKA_HEAP_OPTS", "jdk.tls.optionOfALaterRelease=hidden", {}),
    ("EXTRA_ARGS", "java.security.manager", {}), ("KAFKA_JMX_OPTS", "org.bouncycastle.fips.approved_only=true", {}),
    ("KAFKA_OPTS", "org.apache.kafka.allowed.login.modules=other", SASL), ("KAFKA_OPTS", "jdk.tls.namedGroups=secp256r1", KUBERNETES),
    ("file", "security.provider.1=com.example.Fips", {}), ("file", "include=/other", {}), ("file", "jdk.sasl.disabledMechanisms=PLAIN", SASL)])
def test_an_option_that_is_not_obeyed_stops_the_start(cluster, secure, tmp_path, monkeypatch, variable, option, settings):
    name = option.partition("=")[0]
    if variable == "file":
        (tmp_path / "file").write_text(option)
        monkeypatch.setenv("KAFKA_OPTS", f"-Djava.security.properties==file:{tmp_path}/file")
    else:
        monkeypatch.setenv(variable, f"-D{option}")
    said = refusal(Hayward(tmp_path / "refused", settings=secure | settings))
    assert f"{variable}: {name}: " in said and "hidden" not in said
    cluster.hayward(settings={**secure, **settings, "hayward.jvm.options.ignore": name}).wait_for_log(f"gives up the protection of: {name}")


def test_usual_options_and_a_copy_of_the_security_file_of_java_do_not_stop_the_start(cluster, root, secure, monkeypatch):
    home = pathlib.Path(shutil.which("java")).resolve().parents[1]
    monkeypatch.setenv("KAFKA_OPTS", f"{USUAL} -Djava.security.properties={home}/conf/security/java.security")
    controller = cluster.hayward(settings=secure)
    wait_until("a client is served", lambda: Client(controller, root.sign("client")).is_served())
    assert "-javaagent:/opt/agent.jar" in controller.log() and "hidden" not in controller.log()


def test_options_for_tls_do_not_stop_a_controller_without_tls(cluster, monkeypatch):
    monkeypatch.setenv("KAFKA_OPTS", f"{REVOCATION} -Djdk.tls.server.SignatureSchemes=ed25519 -Djava.security.properties=/none")
    cluster.hayward().wait_for_log("jdk.tls.server.SignatureSchemes")


class Client:
    """Offers its TLS session again at each new connection."""

    def __init__(self, controller, certificate):
        self.port, self.context, self.session = controller.port, certificates.context(certificate.store), None

    def is_served(self):
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as plain, self.context.wrap_socket(plain, session=self.session) as s:
            served = answers(s, 60)
            self.session = s.session if served else self.session
            return served


def test_revocation_lists_are_reloaded(cluster, jvm, root, secure, tmp_path, monkeypatch):
    def publish(content, logged):
        since = len(controller.log())
        (tmp_path / "new").write_bytes(content)
        (tmp_path / "new").replace(lists)
        controller.wait_for_log(logged, since=since)

    def kafkas_tool_works(certificate):
        file = certificates.client_file(tmp_path / "client.properties", certificate.store, root.trust)
        return jvm.tool("metadata-quorum", "--bootstrap-controller", controller.bootstrap, "--command-config", file,
                        "describe", "--status", check=False).exit == 0
    lists, alice, bob = tmp_path / "lists", root.sign("alice"), root.sign("bob")
    lists.write_bytes(b"")
    with monkeypatch.context() as changed:
        changed.setenv("KAFKA_OPTS", REVOCATION)
        controller = cluster.hayward(start=False, settings={**secure, "listener.name.controller.hayward.ssl.crl.location": lists})
        assert "found none" in refusal(controller)
        lists.write_bytes(root.revoke())
        controller.start().wait_ready()
    clients = Client(controller, alice), Client(controller, bob)
    wait_until("both are served", lambda: all(client.is_served() for client in clients))
    publish(root.revoke(bob, encoding=Encoding.DER), "and the revocation lists")
    assert [client.is_served() for client in clients] == [kafkas_tool_works(alice), kafkas_tool_works(bob)] == [True, False]
    controller.wait_for_log("certificate revoked")
    publish(root.revoke() + root.revoke()[:100], "is damaged or of an unknown kind")
    assert [client.is_served() for client in clients] == [True, False]
    publish(root.revoke(days=(-9, -1)), "because the new one has expired")
    assert [client.is_served() for client in clients] == [True, False], "the old list stays"
