"""A running combined node takes a new certificate for the controller's listener. The cases with Java show what operators can expect."""
import os
import signal
import time

import pytest

from tests.harness import certificates, kafka_jars, pki
from tests.harness.combined import CombinedNodes
from tests.harness.processes import wait_until
from tests.harness.trio import consume

pytestmark = pytest.mark.slow
PREFIX = "listener.name.controller.ssl"


class SecureNode(CombinedNodes):
    """The only voter, with mutual TLS. Its first certificate is in `store`."""

    def __init__(self, cluster, kind, version=kafka_jars.DEFAULT_VERSION, **options):
        self.root = pki.Certificate(cluster.folder, "root", critical=[pki.AUTHORITY])
        self.store, self.admin = self.sign(**options), self.sign()
        super().__init__(cluster, [kind], version=version, settings=certificates.node(self.store, self.root.trust))
        self.at_broker = ("--bootstrap-server", self.bootstrap)
        self.at_controller = ("--bootstrap-controller", self.controllers,
                              "--command-config", certificates.client_file(cluster.folder / "admin.properties", self.admin, self.root.trust))

    def sign(self, **options):
        return self.root.sign("node", pki.hosts("127.0.0.1", "localhost"), **options).store

    def renew(self, store, at):
        self.jvm.tool("configs", *at, "--alter", "--broker", 1, "--add-config", f"{PREFIX}.keystore.location={store}")
        self.wait_served(store)

    def force_new_connections(self):
        controller = self.controller.child() or self.controller.process.pid
        os.kill(controller, signal.SIGSTOP)
        time.sleep(4)  # a fetch times out after 2 s, and the next one needs a new connection
        os.kill(controller, signal.SIGCONT)

    def wait_served(self, store):
        port = self.controller.controller_port
        wait_until(f"{store} is served", lambda: certificates.served(port, self.admin) == certificates.serial(store), 30, 0.2)


@pytest.mark.parametrize("kind", ["java", "hayward"])
@pytest.mark.parametrize("version", [kafka_jars.OLDEST, kafka_jars.DEFAULT_VERSION])
def test_a_config_change_renews_the_certificate(cluster, kind, version):
    nodes = SecureNode(cluster, kind, version)
    for at in (nodes.at_broker, nodes.at_controller):
        store = nodes.sign()
        nodes.renew(store, at)
        nodes.renew(nodes.sign().replace(store), at)  # the same value again makes Kafka read the file
        assert consume(nodes, nodes.write((1,))) == ["kept"]
    nodes.stop(1)
    nodes.start(1)
    nodes.wait_served(store)


@pytest.mark.alone
@pytest.mark.parametrize("kind", ["java", "hayward"])
@pytest.mark.parametrize("version, new_path", [(kafka_jars.OLDEST, True), (kafka_jars.DEFAULT_VERSION, False)])
def test_the_broker_gets_metadata_after_the_replaced_certificate_has_expired(cluster, kind, version, new_path):
    lifetime_s = 40
    expiry = time.monotonic() + lifetime_s
    nodes = SecureNode(cluster, kind, version, days=(-1, lifetime_s / 86400))
    nodes.renew(nodes.sign() if new_path else nodes.sign().replace(nodes.store), nodes.at_broker)
    time.sleep(max(0, expiry + 2 - time.monotonic()))
    assert consume(nodes, nodes.write((1,))) == ["kept"]
    nodes.force_new_connections()
    assert consume(nodes, nodes.write((1,))) == ["kept"]


@pytest.mark.parametrize("kind", ["java", "hayward"])
def test_a_wrong_certificate_can_be_taken_back_without_a_restart(cluster, kind):
    nodes = SecureNode(cluster, kind)
    stranger = pki.Certificate(cluster.folder, "stranger", critical=[pki.AUTHORITY])
    wrong = stranger.sign("node", pki.hosts("127.0.0.1", "localhost")).store
    nodes.renew(wrong, nodes.at_broker)

    def has_wrong_store():
        return str(wrong) in nodes.tool("configs", "--describe", "--broker", 1).out
    wait_until("the broker has the wrong store", has_wrong_store)
    nodes.force_new_connections()
    time.sleep(3)  # the broker tries the wrong store, too
    assert kind == "java" or "SSL handshake failed" in nodes.controller.log()
    both = cluster.folder / "both.crt"
    both.write_bytes(nodes.root.chain + stranger.chain)
    certificates.client_file(nodes.at_controller[-1], nodes.admin, both)
    nodes.renew(nodes.store, nodes.at_controller)
    wait_until("the broker has the correction", lambda: not has_wrong_store())
    assert consume(nodes, nodes.write((1,))) == ["kept"]
