"""A broker with many replicas crashes, and three voters with default settings give its partitions new leaders.

The clock starts when the broker closes its port and its connections. A client asks the leader for its log end and its high
watermark once per millisecond. Afterwards, the leader's log shows which offsets had to be committed. Java waits for the end of the
lease, so only its times from the first record can be compared. They leave out the time in which it computes the records."""
import contextlib
import dataclasses
import math
import os
import select
import socket
import threading
import time
from typing import Any

from bench.common import crowd, log_records, messages, servers, watch
from bench.scale.lab import Lab
from bench.scale import replication_floor
from tests.harness import model_brokers, ports, processes, wire

SURVIVORS, TOPIC_PARTITIONS = range(1, 6), 100
LEADER_TAG = 1


class Broker:
    """Like a real broker, it has a port, a connection for heartbeats and one for fetches. It reads no responses."""

    def __init__(self, node: int, controller: int) -> None:
        self.listener = ports.listen(("127.0.0.1", processes.free_port()))
        self.node, self.controller, self.port, self.directory = node, controller, self.listener.getsockname()[1], os.urandom(16)
        epoch = self.register()
        self.heartbeat = model_brokers.heartbeat(node, epoch, epoch)
        processes.wait_until("the broker is unfenced", lambda: not messages.is_fenced(crowd.ask_all(controller, [self.heartbeat])[0]))
        self.heartbeats, self.fetches = socket.create_connection(("127.0.0.1", controller)), ports.connect_for_fetches(("127.0.0.1", controller))
        self.watch_connections: list[socket.socket] = []
        self.fetch(servers.describe(controller))
        self.has_ended = threading.Event()
        threading.Thread(target=self.send_heartbeats, daemon=True).start()

    def register(self) -> int:
        """Registers as a new process with the same log directory. Returns the broker epoch."""
        request = model_brokers.registration(self.node, processes.CLUSTER_ID, port=self.port, directory=self.directory)
        return int(messages.succeeded(messages.body(crowd.ask_all(self.controller, [request])[0])).take("q"))

    def send_heartbeats(self) -> None:
        with contextlib.suppress(OSError):
            self.heartbeats.sendall(self.heartbeat)
            while not self.has_ended.wait(1):
                self.heartbeats.sendall(self.heartbeat)

    def wait_until_watched(self) -> None:
        """The kernel resets a connection that was never accepted, and only a FIN is evidence of a crash."""
        assert select.select([self.listener], [], [], 20)[0], "expected a connection to the broker's port within 20 s, found none"
        while select.select([self.listener], [], [], 0.5)[0]:
            self.watch_connections.append(self.listener.accept()[0])

    def fetch(self, told: dict[str, Any]) -> None:
        self.fetches.sendall(wire.fetch(self.node, told["epoch"], told["high_watermark"], 0))

    def close(self) -> None:
        for each in (self.listener, *self.watch_connections, self.heartbeats, self.fetches):
            each.close()
        self.has_ended.set()


@dataclasses.dataclass
class Change:
    """A record of the fencing. `log_bytes` counts from the first such batch to the end of this record's batch."""
    offset: int
    has_leader: bool
    log_bytes: int


def has_leader(record: Any) -> bool:
    """For a PartitionChangeRecord."""
    record.take("20s")  # the partition and the topic
    return LEADER_TAG in log_records.tagged_fields(record)


def changes(server: Any, since: int) -> list[Change]:
    found: list[Change] = []
    log_bytes = 0
    for batch in log_records.batches(server, since):
        log_bytes = (log_bytes if found else 0) + len(batch)
        for offset, kind, record in log_records.records(batch):
            if kind in (log_records.PARTITION_CHANGE, log_records.BROKER_CHANGE):
                found.append(Change(offset, kind == log_records.PARTITION_CHANGE and has_leader(record), log_bytes))
    return found


def crash_once(at: Lab, voters: servers.Voters, survivors: list[Broker], victim: int, size: int) -> dict[str, float]:
    leader, names = voters.active(), [f"of-{victim}-{number}" for number in range(size // TOPIC_PARTITIONS)]
    readings: list[tuple[float, int, int]] = []  # the milliseconds since the crash, the log end and the high watermark

    def observe() -> crowd.Script:
        since = wire.described((yield wire.describe_quorum()))["high_watermark"]
        begun, until = time.monotonic(), math.inf
        readings.append((0, since, since))
        broker.close()
        witnesses = list(survivors)
        while time.monotonic() < until:
            told = wire.described((yield wire.describe_quorum()))
            now = time.monotonic()
            readings.append((1000 * (now - begun), told["voters"][leader.node_id]["end"], told["high_watermark"]))
            while witnesses and told["high_watermark"] > since:  # real brokers also fetch again after the next commit
                witnesses.pop().fetch(told)
            if told["high_watermark"] > since + size:  # a few of these records can be no-ops, so more may follow
                until = min(until, now + 0.3)
            yield now + 0.001

    with contextlib.closing(Broker(victim, leader.port)) as broker:
        for answer in crowd.ask_all(leader.port, (messages.topic_with(victim, SURVIVORS, name, TOPIC_PARTITIONS) for name in names), 8):
            messages.created_id(answer)
        if at.kind != "java":
            broker.wait_until_watched()
        voters.wait_caught_up(timeout=servers.LONG_S)
        for process in voters.nodes.values():
            watch.wait_idle(process.process.pid, 5, 0.1)
        crowd.run(leader.port, [observe()])

    records = changes(leader, readings[0][2])
    moved = [record for record in records if record.has_leader]
    expected = size + 1, len(names) * len(range(0, TOPIC_PARTITIONS, 3))
    assert (len(records), len(moved)) == expected, f"expected {expected} records and new leaders, found {len(records), len(moved)}"
    first_ms = next(ms for ms, end, _ in readings if end > records[0].offset)
    leaders_ms, all_ms = (next(ms for ms, _, committed in readings if committed > last.offset) for last in (moved[-1], records[-1]))
    figures = {"from_first_ms": leaders_ms - first_ms}
    if at.kind != "java":
        figures |= {"leaders_ms": leaders_ms, "all_ms": all_ms}
    if at.kind == "hayward":
        at.part.note("floor", {"from_first_ms": replication_floor.milliseconds(at.bench.folder, moved[-1].log_bytes)})
    for answer in crowd.ask_all(leader.port, map(messages.delete_topic, names), 8):
        messages.deleted(answer)
    crowd.ask_all(leader.port, [messages.unregister(victim)])
    return figures


def crash(at: Lab, size: int) -> None:
    """Java's first crash is a warm-up. Its lease is shorter than the default, which saves time and is not measured."""
    is_java = at.kind == "java"
    with at.voters(3, {servers.SESSION: 4000 if is_java else 9000, "metadata.max.idle.interval.ms": 500}) as voters, contextlib.ExitStack() as stack:
        voters.wait_caught_up(timeout=servers.LONG_S)
        survivors = [stack.enter_context(contextlib.closing(Broker(node, voters.active().port))) for node in SURVIVORS]
        if is_java:
            crash_once(at, voters, survivors, 99, size)
        for number in range(at.sizes.repeats):
            at.note(**crash_once(at, voters, survivors, 100 + number, size))
