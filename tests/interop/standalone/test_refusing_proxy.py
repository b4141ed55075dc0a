"""A proxy that ends and refuses connections for a moment can look like a crash of each broker behind it. Three voters with default
settings, and six simulated brokers that keep their connections open, as real ones do."""
import contextlib
import json
import re
import socket
import threading
import time

import pytest

from tests.harness import scrape, wire
from tests.harness.commands import run
from tests.harness.model_brokers import ModelBrokers, heartbeat, registration
from tests.harness.ports import KAFKAS_BUFFER, close_in_order, connect_for_fetches, listen
from tests.harness.processes import CLUSTER_ID, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum

BROKERS = (1, 2, 3, 4, 5, 6)


class Brokers:
    """Each broker has a port, and two connections to the leader: for heartbeats and for fetches. They look like Kafka's, unless the broker is in
    `proxied_ports` or `proxied_fetches`."""

    def __init__(self, quorum):
        self.quorum, self.ports = quorum, {node: free_port() for node in BROKERS}
        self.listeners, self.connections = {}, {}
        self.proxied_ports, self.proxied_fetches = (), ()
        self.lock, self.ended = threading.Lock(), threading.Event()
        self.model = ModelBrokers(quorum.addresses, BROKERS, CLUSTER_ID)
        for node in BROKERS:
            self.model.registrations[node] = registration(node, CLUSTER_ID, port=self.ports[node])
        self.model.start_and_wait().stop()
        threading.Thread(target=self.send_requests, daemon=True).start()

    def connect(self, told):
        """Opens all ports, and gives each broker new connections to this leader."""
        for node in set(BROKERS) - set(self.listeners):
            self.listeners[node] = listen(("127.0.0.1", self.ports[node]), None if node in self.proxied_ports else KAFKAS_BUFFER)
        address = ("127.0.0.1", self.quorum.ports[told["leader"]])
        with self.lock:
            self.fetches = {node: wire.fetch(node, told["epoch"], told["high_watermark"], 0) for node in BROKERS}
            for node in BROKERS:
                heartbeats = socket.create_connection(address)
                fetches = connect_for_fetches(address, None if node in self.proxied_fetches else KAFKAS_BUFFER)
                fetches.sendall(self.fetches[node])
                heartbeats.sendall(self.heartbeat(node))
                self.close_connections(node)
                self.connections[node] = (heartbeats, fetches)

    def heartbeat(self, node):
        return heartbeat(node, self.model.epochs[node], self.model.offset)

    def send_requests(self):
        while not self.ended.wait(0.5):
            with self.lock:
                for node, (heartbeats, fetches) in self.connections.items():
                    with contextlib.suppress(OSError):
                        heartbeats.sendall(self.heartbeat(node))
                        fetches.sendall(self.fetches[node])

    def close_connections(self, node):
        for connection in self.connections.pop(node, ()):
            connection.close()

    def refuse(self, *nodes, close=socket.socket.close):
        """By default, the connections to the ports are reset, because nobody has accepted them."""
        with self.lock:
            for node in nodes:
                close(self.listeners.pop(node))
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


def create_topic(leader, assignments):
    assert wire.created(wire.ask(leader.port, wire.assigned_topic("pairs", assignments), 60)) in (wire.NONE, wire.TOPIC_EXISTS)


def suspects(leader, verdict):
    return {int(broker) for broker in re.findall(rf"broker (\d+) .*seems to have crashed.*; {verdict}", leader.log())}


@pytest.mark.parametrize("refused", [BROKERS[:1], BROKERS], ids=["one", "all"])
def test_a_proxy_that_resets_and_refuses_fences_no_broker(quorum, brokers, refused):
    def blip(told):
        leader = watched_by(quorum, brokers, told)
        brokers.refuse(*refused)
        wait_in_epoch(quorum, told, leader.log, lambda: metric(leader, "hayward_unwatched_brokers") == len(refused))
        shown = " ".join(run("status", "--controller", leader.bootstrap).stdout.split())
        assert shown.count("not watched") == 1 and ", ".join(f"127.0.0.1:{brokers.ports[node]}" for node in refused) in shown, shown
        time.sleep(1)  # longer than the other brokers need to fetch again
        watched_by(quorum, brokers, told)
        assert metric(leader, "hayward_early_fences_total") == 0
        assert "was fenced" not in leader.log()
    quorum.repeat_after_election(blip)


def test_a_proxy_that_ends_in_order_before_all_brokers_fences_none(quorum, brokers):
    """Each broker looks dead, but none has a living successor."""
    def blip(told):
        leader = watched_by(quorum, brokers, told)
        create_topic(leader, [(1, 2), (3, 4), (5, 6)])
        brokers.refuse(*BROKERS, close=close_in_order)
        wait_in_epoch(quorum, told, leader.log, lambda: suspects(leader, "waiting") == set(BROKERS))
        watched_by(quorum, brokers, told)
        assert metric(leader, "hayward_early_fences_total") == 0
        assert "was fenced" not in leader.log()
    quorum.repeat_after_election(blip)


def test_proxies_that_end_in_order_before_some_brokers_fence_none_and_are_named(quorum, brokers):
    """Broker 1 has a sidecar, and broker 2 a proxy before its port. Broker 3 really crashes."""
    brokers.proxied_ports, brokers.proxied_fetches = (1, 2), (1,)

    def restart(told):
        leader = quorum.nodes[told["leader"]]
        brokers.connect(told)
        create_topic(leader, [(1, 6), (2, 6), (3, 6)])

        def reasons():
            shown = json.loads(run("status", "--controller", leader.bootstrap, "--json").stdout)
            return {each["id"]: each["text"] for each in shown["crash_detection"]["unwatched"]}
        wait_in_epoch(quorum, told, reasons, lambda: reasons() == {
            1: "not watched: its traffic passes through a proxy, or its socket.receive.buffer.bytes is negative or very large",
            2: f"not watched: a proxy seems to answer at 127.0.0.1:{brokers.ports[2]}"})
        brokers.refuse(1, 2, 3, close=close_in_order)
        wait_in_epoch(quorum, told, leader.log, lambda: suspects(leader, "(?:fencing|waiting for its lease)") == {1, 2, 3})
        assert suspects(leader, "fencing it now") == {3}
    quorum.repeat_after_election(restart)


def test_standbys_learn_the_proof_but_a_closed_port_alone_is_no_crash_after_a_failover(quorum, brokers):
    """The proxy before the port of broker 1 has Kafka's buffer. It restarts before that broker has found the new leader."""
    def restart(told):
        leader = watched_by(quorum, brokers, told)
        standbys = [node for node in quorum.nodes.values() if node is not leader]
        wait_in_epoch(quorum, told, "the standbys watch", lambda: {metric(node, "hayward_watched_brokers") for node in standbys} == {len(BROKERS)})
        return leader
    old = quorum.repeat_after_election(restart)
    old.kill()
    leader = quorum.leader()
    brokers.refuse(1, close=close_in_order)
    wait_until(quorum.logs, lambda: suspects(leader, "waiting"), 60)
    assert suspects(leader, "waiting for its lease to end, because it had no connection to this controller") == {1}


def test_of_several_crashed_brokers_only_those_with_a_living_replica_are_fenced_early(quorum, brokers):
    def crash(told):
        leader = watched_by(quorum, brokers, told)
        create_topic(leader, [(1, 2), (3, 6), (4, 6), (5, 6)])
        brokers.refuse(1, 2, 3, 4, 5, close=close_in_order)
        wait_in_epoch(quorum, told, leader.log, lambda: suspects(leader, "waiting") >= {1, 2} and len(suspects(leader, "fencing")) >= 3)
        assert suspects(leader, "fencing it now") == {3, 4, 5}
    quorum.repeat_after_election(crash)
