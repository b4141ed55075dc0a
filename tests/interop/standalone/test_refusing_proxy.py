"""A proxy that refuses connections for a moment looks like a crash of each broker behind it. Three voters with default
settings, and six simulated brokers that keep their connections open, as real ones do."""
import contextlib
import socket
import threading
import time

import pytest

from tests.harness import scrape, wire
from tests.harness.model_brokers import ModelBrokers, heartbeat, registration
from tests.harness.processes import CLUSTER_ID, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum

BROKERS = (1, 2, 3, 4, 5, 6)


class Brokers:
    """Each broker has a port, and two connections to the leader: for heartbeats and for fetches."""

    def __init__(self, quorum):
        self.quorum, self.ports = quorum, {node: free_port() for node in BROKERS}
        self.listeners, self.connections = {}, {}
        self.lock, self.ended = threading.Lock(), threading.Event()
        self.model = ModelBrokers(quorum.addresses, BROKERS, CLUSTER_ID)
        for node in BROKERS:
            self.model.registrations[node] = registration(node, CLUSTER_ID, port=self.ports[node])
        self.model.start_and_wait().stop()
        threading.Thread(target=self.send_heartbeats, daemon=True).start()

    def connect(self, told):
        """Opens all ports, and gives each broker new connections to this leader."""
        for node in set(BROKERS) - set(self.listeners):
            self.listeners[node] = socket.create_server(("127.0.0.1", self.ports[node]), backlog=1024)
        address = ("127.0.0.1", self.quorum.ports[told["leader"]])
        with self.lock:
            for node in BROKERS:
                heartbeats, fetches = socket.create_connection(address), socket.create_connection(address)
                fetches.sendall(wire.fetch(node, told["epoch"], told["high_watermark"], 0))
                heartbeats.sendall(self.heartbeat(node))
                self.close_connections(node)
                self.connections[node] = (heartbeats, fetches)

    def heartbeat(self, node):
        return heartbeat(node, self.model.epochs[node], self.model.offset)

    def send_heartbeats(self):
        while not self.ended.wait(0.5):
            with self.lock:
                for node, (heartbeats, _) in self.connections.items():
                    with contextlib.suppress(OSError):
                        heartbeats.sendall(self.heartbeat(node))

    def close_connections(self, node):
        for connection in self.connections.pop(node, ()):
            connection.close()

    def refuse(self, *nodes):
        with self.lock:
            for node in nodes:
                self.listeners.pop(node).close()
            for node in nodes:
                self.close_connections(node)

    def close(self):
        self.ended.set()
        self.refuse(*self.listeners)


@pytest.fixture
def quorum(cluster, jvm):
    made = Quorum(cluster, jvm, ["hayward"] * 3, start=False)
    for node in made.nodes.values():
        node.settings["hayward.http.listener"] = f"127.0.0.1:{free_port()}"
        write_properties(node.config, node.settings)
    return made.start()


@pytest.fixture
def brokers(quorum):
    made = Brokers(quorum)
    yield made
    made.close()


def metric(controller, name):
    return scrape.metrics(int(controller.settings["hayward.http.listener"].rpartition(":")[2]))[name]


def wait_in_epoch(quorum, told, what, condition):
    """Fails as soon as there is a new leader, so that the test can begin again before the leases end."""
    def is_true():
        assert (quorum.describe() or told)["epoch"] == told["epoch"]
        return condition()
    wait_until(what, is_true, 60)


def watched_by(quorum, brokers, told):
    """Returns the leader when it is ready to notice a crash of each broker."""
    leader = quorum.nodes[told["leader"]]
    brokers.connect(told)
    wait_in_epoch(quorum, told, "all brokers are watched", lambda: metric(leader, "hayward_watched_brokers") == len(BROKERS))
    return leader


def test_a_proxy_that_refuses_before_all_brokers_fences_none(quorum, brokers):
    def blip(told):
        leader = watched_by(quorum, brokers, told)
        brokers.refuse(*BROKERS)
        wait_in_epoch(quorum, told, leader.log, lambda: "points to the network" in leader.log())
        time.sleep(0.6)  # longer than two brokers would need
        watched_by(quorum, brokers, told)
        assert metric(leader, "hayward_early_fences_total") == 0
        assert "was fenced" not in leader.log()
    quorum.repeat_after_election(blip)


def test_of_two_crashed_brokers_the_last_replica_in_sync_keeps_its_lease(quorum, brokers):
    def crash(told):
        leader = watched_by(quorum, brokers, told)
        answer = wire.ask(leader.port, wire.assigned_topic("pair", [(1, 2)]), 60)
        assert wire.created(answer) in (wire.NONE, wire.TOPIC_EXISTS)
        brokers.refuse(1, 2)
        wait_in_epoch(quorum, told, leader.log, lambda: "because pair-0 would have no leader" in leader.log())
        assert leader.log().count("has refused twice; fencing it now") == 1
    quorum.repeat_after_election(crash)
