"""A running combined node takes a new certificate for the controller's listener. The cases with Java show what operators can expect."""
import os
import signal
import time

import pytest

from tests.harness import certificates, kafka_jars, pki
from tests.harness.combined import CombinedNodes
from tests.harness.processes import wait_until
from tests.harness.trio import consume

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
def test_the_broker_gets_metadata_after_the_replaced_certificate_has_expired(cluster, kind):
    lifetime_s = 40
    expiry = time.monotonic() + lifetime_s
    nodes = SecureNode(cluster, kind, days=(-1, lifetime_s / 86400))
    nodes.renew(nodes.sign().replace(nodes.store), nodes.at_broker)
    time.sleep(max(0, expiry + 2 - time.monotonic()))
    assert consume(nodes, nodes.write((1,))) == ["kept"]
    controller = nodes.controller.child() or nodes.controller.process.pid
    os.kill(controller, signal.SIGSTOP)
    time.sleep(4)  # a fetch times out after 2 s, and the next one needs a new connection
    os.kill(controller, signal.SIGCONT)
    assert consume(nodes, nodes.write((1,))) == ["kept"]
