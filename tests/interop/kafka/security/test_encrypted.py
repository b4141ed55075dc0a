"""Controllers and brokers that encrypt their connections and identify each other by certificates."""
import functools
import json
import subprocess

import pytest

from tests.harness.login import login_settings
from tests.harness.processes import HAYWARD, LONG, wait_until
from tests.harness.quorum import Quorum

PASSWORD = "secret"
KILLS = 10 if LONG else 1


class Authority:
    """Signs certificates with Java's keytool, as operators do. Key stores are PKCS12 files, trust stores are JKS."""

    def __init__(self, folder):
        self.folder = folder
        folder.mkdir()
        self.keytool("-genkeypair", "-alias", "ca", "-dname", "CN=authority", "-ext", "bc:c", "-keyalg", "EC", store="ca.p12")
        self.keytool("-exportcert", "-rfc", "-alias", "ca", "-file", "ca.pem", store="ca.p12")
        self.keytool("-importcert", "-noprompt", "-alias", "ca", "-file", "ca.pem", "-storetype", "JKS", store="trust.jks")

    def keytool(self, command, *arguments, store):
        subprocess.run(["keytool", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", command, "-keystore", store, "-storepass", PASSWORD, *arguments],
                       cwd=self.folder, check=True, capture_output=True)

    @functools.cache  # each call of keytool starts a JVM
    def settings(self, name, algorithm):
        """The settings of a node with a certificate for `name`."""
        store = f"{name}-{algorithm}.p12"
        self.keytool("-genkeypair", "-alias", name, "-dname", f"CN={name},O=lab", "-keyalg", algorithm, store=store)
        self.keytool("-certreq", "-alias", name, "-file", "request", store=store)
        self.keytool("-gencert", "-rfc", "-alias", "ca", "-infile", "request", "-outfile", "signed", "-ext",
                     "SAN=dns:localhost,ip:127.0.0.1", store="ca.p12")
        self.keytool("-importcert", "-noprompt", "-alias", "ca", "-file", "ca.pem", store=store)
        self.keytool("-importcert", "-noprompt", "-alias", name, "-file", "signed", store=store)
        return {"listener.security.protocol.map": "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT",
                "ssl.keystore.location": self.folder / store, "ssl.keystore.password": PASSWORD,
                "ssl.truststore.location": self.folder / "trust.jks", "ssl.truststore.password": PASSWORD,
                "ssl.client.auth": "required",
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users": "User:CN=node,O=lab;User:CN=broker,O=lab;User:ANONYMOUS"}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("encrypted") / "certificates")


def with_certificates(authority, name):
    return authority.settings(name, "RSA" if name == "node" else "EC")


def with_passwords(authority, name):
    """SASL_SSL: the servers have certificates, and the clients log in."""
    return {**authority.settings(name, "EC"), **login_settings(name), "listener.security.protocol.map": "CONTROLLER:SASL_SSL,PLAINTEXT:PLAINTEXT"}


def leader(quorum):
    """The current leader according to `hayward quorum status`, which connects with the settings of a controller."""
    def ask():
        told = subprocess.run([HAYWARD, "quorum", "status", "--json", "--bootstrap-controller", quorum.bootstrap, "--command-config",
                               quorum.nodes[3001].config], capture_output=True, text=True)
        return told.returncode == 0 and json.loads(told.stdout)["leader"]
    return quorum.nodes[wait_until(lambda: f"the quorum is healthy; {quorum.logs()}", ask, 60, 0.2)]


@pytest.mark.slow
@pytest.mark.parametrize("settings", [with_certificates, with_passwords])
def test_an_encrypted_quorum_of_hayward_and_java_serves_a_broker(cluster, jvm, authority, settings):
    """Starts with one Hayward controller and two Java controllers. Later, Hayward replaces one of the Java controllers.
    The broker can create topics while any one of the three nodes is down, also if it was the leader."""
    quorum = Quorum(cluster, jvm, ["hayward", "java", "java"], dynamic=True, settings=settings(authority, "node"))
    broker = cluster.broker(quorum, settings=settings(authority, "broker"))
    for number, node in enumerate(quorum.nodes.values()):
        node.kill()
        broker.create_topic(jvm, f"without-{number}")
        node.start().wait_ready()
    leader(quorum)
    quorum.nodes[3003].stop()
    quorum.nodes[3003] = quorum.new(3003, "hayward")
    quorum.start(3003)
    for kill in range(KILLS):
        killed = leader(quorum)
        killed.kill()
        broker.create_topic(jvm, f"after-{kill}")
        killed.start().wait_ready()
    assert broker.alive()


def test_a_client_without_a_certificate_is_refused(cluster, jvm, authority):
    controller = cluster.hayward(settings=authority.settings("node", "EC"))
    done = subprocess.run(["openssl", "s_client", "-connect", controller.bootstrap, "-brief"], input=b"", capture_output=True)
    controller.wait_for_log("peer did not return a certificate")
    assert b"O = lab, CN = node" in done.stderr
