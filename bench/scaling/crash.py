"""A broker with many replicas crashes, and three voters with default settings give its partitions new leaders.

The clock starts when the broker closes its port and its connections. A client asks the leader for its log end and its high
watermark once per millisecond. Afterwards, the leader's log shows which offsets had to be committed. Java waits for the end of the
lease, so only its times from the first record can be compared. They leave out the time in which it computes the records."""
import contextlib
import dataclasses
import fcntl
import math
import os
import resource
import select
import socket
import threading
import time
from typing import Any

from bench import watch
from bench.scaling import crowd, lab, log_records, messages, replication_floor
from bench.scaling.lab import Lab, Voters
from tests.harness import model_brokers, processes, wire

SURVIVORS, TOPIC_PARTITIONS = range(1, 6), 100
SELECTABLE = 1024
DETECTOR_WAIT_MS = 50  # from the end of the line to the deciding attempt; see docs/internals/leases.md
LEADER_TAG = 1


def moved_up(low: socket.socket) -> socket.socket:
    """crowd.py waits with select(), which takes only low descriptors. So hundreds of brokers must leave those free."""
    if resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 2 * SELECTABLE:
        return low
    with low:
        return socket.socket(fileno=fcntl.fcntl(low, fcntl.F_DUPFD_CLOEXEC, SELECTABLE))


class Broker:
    """Like a real broker, it has a port, a connection for heartbeats and one for fetches. It reads no responses."""

    def __init__(self, node: int, controller: int, reserves_port: bool = True) -> None:
        self.listener = socket.create_server(("127.0.0.1", processes.free_port() if reserves_port else 0), backlog=1024)
        self.node, self.controller, self.port, self.directory = node, controller, self.listener.getsockname()[1], os.urandom(16)
        epoch = self.register()
        self.heartbeat = model_brokers.heartbeat(node, epoch, epoch)
        processes.wait_until("the broker is unfenced", lambda: not messages.is_fenced(crowd.ask_all(controller, [self.heartbeat])[0]))
        self.heartbeats, self.fetches = (moved_up(socket.create_connection(("127.0.0.1", controller))) for _ in range(2))
        self.lines: list[socket.socket] = []
        self.fetch(lab.describe(controller))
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

    def has_line(self) -> bool:
        waiting = select.poll()
        waiting.register(self.listener, select.POLLIN)
        return bool(self.lines or waiting.poll(0))

    def wait_probed(self) -> None:
        """The kernel resets a connection that was never accepted, and only a FIN is evidence of a crash."""
        assert select.select([self.listener], [], [], 20)[0], "expected a line to the broker's port within 20 s, found none"
        while select.select([self.listener], [], [], 0.5)[0]:
            self.lines.append(self.listener.accept()[0])

    def fetch(self, told: dict[str, Any]) -> None:
        self.fetches.sendall(wire.fetch(self.node, told["epoch"], told["high_watermark"], 0))

    def close(self) -> None:
        for each in (self.listener, *self.lines, self.heartbeats, self.fetches):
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


def topic_with(victim: int, name: str) -> bytes:
    """The victim has a replica of each partition, and leads every third."""
    def replicas(index: int) -> list[int]:
        others = [SURVIVORS[(index + step) % len(SURVIVORS)] for step in range(2)]
        return [*others[:index % 3], victim, *others[index % 3:]]
    return wire.assigned_topic(name, [replicas(index) for index in range(TOPIC_PARTITIONS)])


def crash_once(at: Lab, voters: Voters, survivors: list[Broker], victim: int, size: int) -> dict[str, float]:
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
        for answer in crowd.ask_all(leader.port, (topic_with(victim, name) for name in names), 8):
            messages.created_id(answer)
        if at.kind != "java":
            broker.wait_probed()
        voters.wait_caught_up(timeout=lab.LONG_S)
        for process in voters.nodes.values():
            watch.wait_idle(process.process.pid, 5, 0.1)
        crowd.run(leader.port, [observe()])

    records = changes(leader, readings[0][2])
    moved = [record for record in records if record.has_leader]
    expected = size + 1, len(names) * len(range(0, TOPIC_PARTITIONS, 3))
    assert (len(records), len(moved)) == expected, f"expected {expected} records and new leaders, found {len(records), len(moved)}"
    first_ms = next(ms for ms, end, _ in readings if end > records[0].offset)
    figures: dict[str, float] = {}
    for name, last in (("leaders", moved[-1]), ("all", records[-1])):
        took_ms = next(ms for ms, _, committed in readings if committed > last.offset)
        floor_ms = replication_floor.milliseconds(at.folder, last.log_bytes)
        figures |= {f"{name}_from_first": took_ms - first_ms, f"{name}_floor": floor_ms, f"{name}_size": last.log_bytes / 2**20}
        if at.kind != "java":
            figures |= {"first": first_ms, name: took_ms, f"{name}_work": took_ms - DETECTOR_WAIT_MS,
                        f"{name}_ratio": (took_ms - DETECTOR_WAIT_MS) / floor_ms}
    for answer in crowd.ask_all(leader.port, map(messages.delete_topic, names), 8):
        messages.deleted(answer)
    crowd.ask_all(leader.port, [messages.unregister(victim)])
    return figures


def crash(at: Lab, size: int) -> None:
    """Java's first crash is a warm-up. Its lease is shorter than the default, which saves time and is not measured."""
    is_java = at.kind == "java"
    with at.voters(3, {lab.SESSION: 4000 if is_java else 9000, "metadata.max.idle.interval.ms": 500}) as voters, contextlib.ExitStack() as stack:
        voters.wait_caught_up(timeout=lab.LONG_S)
        survivors = [stack.enter_context(contextlib.closing(Broker(node, voters.active().port))) for node in SURVIVORS]
        if is_java:
            crash_once(at, voters, survivors, 99, size)
        samples = [crash_once(at, voters, survivors, 100 + number, size) for number in range(1 if is_java else at.sizes.repeats)]
    for name in samples[0]:
        at.note_percentile(f"replicas.{name}", size, [sample[name] for sample in samples])
