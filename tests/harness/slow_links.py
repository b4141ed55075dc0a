"""Combined nodes whose metadata arrives slowly, so that a broker is ready long before it has fetched the whole log."""
import contextlib
import socket
import threading
import time

from tests.harness import incidents, wire
from tests.harness.combined import CombinedNode
from tests.harness.relay import copy, serve, shut
from tests.harness.trio import Trio


class SlowLinks:
    """A relay before each controller's port. Once `is_slow` is set, each connection receives at most `mbit_per_s`."""

    def __init__(self, mbit_per_s=10):
        self.bytes_per_s = mbit_per_s * 1_000_000 // 8
        self.listeners, self.is_slow, self.received = {}, False, 0
        self.connects = threading.Event()
        self.connects.set()

    def start(self, broker):
        """Holds new connections back until the broker is ready for its metadata, so no machine is too slow for the race."""
        since = len(broker.log())
        self.connects.clear()
        broker.start().wait_for_log("Waiting for the controller to acknowledge", 180, since)
        self.connects.set()
        return since

    def prepare(self, node: CombinedNode):
        """Lets the node reach all voters of its static quorum through the relays."""
        voters = [voter.split("@127.0.0.1:") for voter in node.settings["controller.quorum.voters"].split(",")]
        relayed = ",".join(f"{voter}@127.0.0.1:{self.before(int(port))}" for voter, port in voters)
        node.configure({"controller.quorum.voters": relayed})

    def before(self, port):
        if port not in self.listeners:
            self.listeners[port] = serve(self.relay, port)
        return self.listeners[port].getsockname()[1]

    def relay(self, client, port):
        self.connects.wait()
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
            for each in (client, server):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=copy, args=(client, server), daemon=True).start()
            with contextlib.suppress(OSError):
                while data := server.recv(65536):
                    self.received += len(data)
                    time.sleep(len(data) / self.bytes_per_s if self.is_slow else 0)
                    client.sendall(data)
            shut(client, server)

    def close(self):
        self.connects.set()
        shut(*self.listeners.values())


def write_metadata(nodes: Trio, through, megabytes):
    """Changes one config again and again, so the log grows, and a snapshot stays small."""
    broker, topic = nodes.brokers[through], bytes([incidents.TOPIC]) + wire.text(nodes.create([(through,)]))
    for number in range(megabytes * 34):
        replicas = ",".join(f"{partition}:{number:04}" for partition in range(1000, 4000))
        request = incidents.alter([topic], "leader.replication.throttled.replicas", replicas)
        assert wire.ask(broker.port, request, 60) is not None
    logs = [segment for each in nodes.brokers.values() for segment in each.segments()]
    assert max(segment.stat().st_size for segment in logs) > megabytes * 1_000_000
