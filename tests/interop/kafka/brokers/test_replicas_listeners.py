"""What `hayward replicas` reads from three unmodified brokers, of which the third lacks the listener that the command uses."""
import contextlib
import socket
import threading

import pytest

from tests.harness import security, wire
from tests.harness.commands import run_until, unregister_broker
from tests.harness.processes import free_port, wait_until, write_properties
from tests.harness.relay import copy, shut
from tests.harness.replicas import Replicas
from tests.harness.trio import PATIENT_CONTROLLER, Trio

pytestmark = pytest.mark.slow
METADATA, LIST_MOVES, LIST_CONFIG_RESOURCES = 3, 46, 74


@contextlib.contextmanager
def without_large_responses(port):
    """A relay that closes the connection at each request for all topics or all moves, as the command does when the response is too
    large. Yields its address, and the API keys of the requests that it has passed on."""
    passed = set()

    def relay(client):
        with client, socket.create_connection(("127.0.0.1", port)) as server:
            back = threading.Thread(target=copy, args=(server, client), daemon=True)
            back.start()
            with contextlib.suppress(OSError):
                while True:
                    size = wire.receive(client, 4)
                    request = wire.receive(client, int.from_bytes(size, "big"))
                    api, body = int.from_bytes(request[:2], "big"), request[11 + int.from_bytes(request[8:10], "big"):]
                    if (api == METADATA and body[0] == 0) or (api == LIST_MOVES and body[4] == 0):
                        break
                    passed.add(api)
                    server.sendall(size + request)
            shut(client, server)
            back.join()

    def accept(listener):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()

    with socket.create_server(("127.0.0.1", free_port())) as listener:
        threading.Thread(target=accept, args=(listener,), daemon=True).start()
        yield f"127.0.0.1:{listener.getsockname()[1]}", passed
        shut(listener)


class Untidy(Trio):
    def __init__(self, cluster, jvm, controller):
        self.login_ports, self.folder = {}, cluster.folder
        super().__init__(cluster, jvm, controller, security.SETTINGS, self.prepare)
        self.run = Replicas(jvm, f"127.0.0.1:{self.login_ports[1]}", cluster.folder)

    def prepare(self, broker):
        if broker.node_id != 3:
            self.login_ports[broker.node_id] = security.add_login_listener(broker, ["admin", "watcher"])

    @property
    def bootstrap(self):
        return self.brokers[1].bootstrap

    def by(self, user):
        write_properties(self.folder / user, security.login(user))
        return f"--command-config {self.folder / user}"

    def third(self, user="admin"):
        """The state of broker 3, and the numbers of its replicas and leaderships."""
        found = [each for each in self.run.json(f"status {self.by(user)}")["brokers"] if each["id"] == 3]
        return found and (found[0]["state"], found[0]["replicas"], found[0]["leaderships"])

    def wait_for_replicas(self, topic, replicas):
        self.wait_for(topic, lambda partitions: partitions[0]["replicas"] == replicas)


def a_running_broker_keeps_its_replicas(brokers):
    brokers.create([(1,)], name="elsewhere")
    assert brokers.third() == ("no_listener", 0, 0)
    brokers.create([(2, 3)], name="followed")
    brokers.create([(3, 1)], name="led")
    assert brokers.third() == ("no_listener", 2, 1)
    assert brokers.run.json(f"drain 2 {brokers.by('admin')}")["moved_partitions"] == 1
    brokers.wait_for_replicas("followed", [1, 3])
    brokers.run(f"restore 2 {brokers.by('admin')}")


def a_reading_in_parts_finds_the_same(brokers):
    with without_large_responses(brokers.brokers[1].port) as (address, passed):
        in_parts = brokers.run.json(f"status --bootstrap-server {address}")["brokers"]
    assert {METADATA, LIST_MOVES, LIST_CONFIG_RESOURCES} <= passed
    assert [(each["state"], each["replicas"], each["leaderships"]) for each in in_parts] == [("up", 3, 2), ("up", 0, 0), ("up", 2, 1)]


def a_fenced_broker_is_still_registered(brokers):
    brokers.stop(3)
    for topic in ("followed", "led"):
        brokers.wait_for(topic, lambda partitions: partitions[0]["isr"] == [1])
    wait_until("broker 3 is fenced", lambda: brokers.run.json(f"status --bootstrap-server {brokers.bootstrap}")["brokers"][2]["state"] == "fenced")
    changes = brokers.records("PartitionChangeRecord")
    assert brokers.third() == ("no_listener", 2, 0)
    assert brokers.records("PartitionChangeRecord") == changes  # the question to the controller has changed nothing


def an_unregistered_broker_is_replaced(brokers):
    unregister_broker([brokers.controller.port], 3)
    assert 3 in wire.described(wire.ask(brokers.controller.port, wire.describe_quorum(), 60))["observers"]
    assert brokers.third() == ("unregistered", 2, 0)
    brokers.tool("acls", "--add", "--allow-principal", "User:watcher", "--cluster", "--topic", "*", "--operation", "Describe",
                 "--operation", "DescribeConfigs")
    run_until(0, "no_listener", *brokers.run.arguments(f"status {brokers.by('watcher')}"))  # this user can prove nothing
    assert brokers.run.json(f"drain 3 {brokers.by('admin')}")["moved_partitions"] == 2
    brokers.wait_for_replicas("followed", [1, 2])
    brokers.wait_for_replicas("led", [2, 1])
    assert "add --controller-config" in brokers.run(f"restore 3 {brokers.by('admin')}", 1)  # the controller has no SASL
    write_properties(brokers.folder / "plaintext", {"security.protocol": "PLAINTEXT"})
    brokers.run(f"restore 3 {brokers.by('admin')} --controller-config {brokers.folder / 'plaintext'}")
    wait_until(brokers.third, lambda: not brokers.third())


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.long)])
def test_only_a_broker_that_is_proved_to_be_unregistered_counts_as_such(cluster, jvm, kind):
    brokers = Untidy(cluster, jvm, getattr(cluster, kind)(settings={**PATIENT_CONTROLLER, **security.SETTINGS}))
    for step in (a_running_broker_keeps_its_replicas, a_reading_in_parts_finds_the_same, a_fenced_broker_is_still_registered,
                 an_unregistered_broker_is_replaced):
        step(brokers)
