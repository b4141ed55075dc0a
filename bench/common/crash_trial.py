"""Kills real brokers while a producer writes, and measures how long its records wait. The benchmarks and the demo share this."""
import dataclasses
import itertools
import pathlib
import random
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping
from typing import TypeVar

from tests.harness import kafka_jars
from tests.harness.cluster import Cluster
from tests.harness.jvm import Jvm
from tests.harness.processes import ROOT, wait_until
from tests.harness.quorum import Quorum
from tests.harness.trio import Trio, consume

# Trio changes these to make tests faster.
KAFKA_DEFAULTS = {"broker.heartbeat.interval.ms": 2000, "replica.high.watermark.checkpoint.interval.ms": 5000,
                  "num.network.threads": 3, "num.io.threads": 8}
TOPIC = "orders"
INTERVAL_MS = 10
BEFORE_MS = 1000  # the plot begins so long before the kill
CALM_MS = 2000  # the producer has recovered when no record of this period was slow
SLOW_MS = 500
BUCKET_MS = 60  # one record for each partition
Result = TypeVar("Result")


@dataclasses.dataclass
class Kill:
    broker: int
    longest_wait_ms: int
    curve: list[tuple[int, int]]  # ms since the kill, and the longest wait of the records that were due then


@dataclasses.dataclass
class Run:
    kills: list[Kill]
    acknowledged: int
    lost: int


def now_ms() -> int:
    return round(time.time() * 1000)


class Producer:
    """Runs PacedProducer.java. `records` has the due time and the wait of all records up to the first unanswered one."""

    def __init__(self, trio: Trio, topic: str, out: pathlib.Path, acks: str = "all", settings: Mapping[str, str] | None = None) -> None:
        self.out, self.position = out, 0
        self.records: list[tuple[int, int]] = []
        self.ahead: dict[int, tuple[int, int]] = {}
        command = kafka_jars.java(str(ROOT / "bench/common/PacedProducer.java"), trio.bootstrap, topic, INTERVAL_MS, acks,
                                  *(f"{key}={value}" for key, value in (settings or {}).items()), heap="256m", options=["-Dlog4j2.level=OFF"])
        with out.open("w") as file:
            self.process = subprocess.Popen(command, stdout=file, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def read(self) -> None:
        with self.out.open("rb") as file:
            file.seek(self.position)
            lines = [line for line in file.read().splitlines(keepends=True) if line.endswith(b"\n")]
        self.position += sum(map(len, lines))
        if self.process.poll() is not None or any(line.startswith(b"failed ") for line in lines):
            raise RuntimeError(f"the producer has failed: {self.out.read_text()[-2000:]}")
        for number, due, wait in (map(int, line.split()[1:]) for line in lines if line.startswith(b"ack ")):
            self.ahead[number] = (due, wait)
        while len(self.records) in self.ahead:
            self.records.append(self.ahead.pop(len(self.records)))

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def acknowledged(self) -> set[int]:
        return {*range(len(self.records)), *self.ahead}

    def is_calm(self, since_ms: int) -> bool:
        self.read()
        count = CALM_MS // INTERVAL_MS
        return sum(due >= since_ms and wait < SLOW_MS for due, wait in self.records[-count:]) == count

    def wait_calm(self, on_progress: Callable[[], None] = lambda: None) -> None:
        """Calls `on_progress` each time that it has read the producer's output."""
        begun = now_ms()

        def has_recovered() -> bool:
            calm = self.is_calm(begun)
            on_progress()
            return calm
        wait_until("the producer's records are acknowledged quickly", has_recovered, 180, 0.2)


def start_brokers(cluster: Cluster, quorum: Quorum, settings: Mapping[str, object]) -> Trio:
    return Trio(cluster, cluster.jvm, quorum, {**KAFKA_DEFAULTS, **settings})


def summarise(node: int, records: list[tuple[int, int]], killed: int, bucket_ms: int = BUCKET_MS) -> Kill:
    """On a busy machine, a record that still waits at the kill can be older than the plot. It counts for the longest wait."""
    around = [(due - killed, wait) for due, wait in records if due >= killed - BEFORE_MS]
    curve = [(bucket * bucket_ms, max(wait for _, wait in group))
             for bucket, group in itertools.groupby(around, lambda record: record[0] // bucket_ms)]
    return Kill(node, max(wait for due, wait in records if due + wait >= killed), curve)


def crash(trio: Trio, producer: Producer, node: int, on_progress: Callable[[int], None] = lambda killed_ms: None) -> Kill:
    killed = now_ms()
    trio.kill(node)
    producer.wait_calm(lambda: on_progress(killed))
    return summarise(node, producer.records, killed)


def restore(trio: Trio, topic: str) -> None:
    trio.revive()
    trio.wait_in_sync(topic)
    trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    trio.wait_for(topic, lambda parts: all(part["leader"] == part["replicas"][0] for part in parts.values()))


def measure(trio: Trio, count: int, crash_one: Callable[[Trio, Producer, int], Kill]) -> Run:
    """Lets `crash_one` kill one broker after the other, `count` times. The broker that was killed last stays dead."""
    topic = trio.create(list(itertools.permutations(trio.brokers)), "min.insync.replicas=2", name=TOPIC)
    producer, chance = Producer(trio, topic, trio.controller.folder / "producer.out"), random.Random(1)
    kills: list[Kill] = []
    try:
        for node in itertools.islice(itertools.cycle(trio.brokers), count):
            if kills:
                restore(trio, topic)
            producer.wait_calm()
            time.sleep(chance.uniform(0, 2))  # so that the kill comes at any time between two heartbeats
            kills.append(crash_one(trio, producer, node))
    finally:
        producer.stop()
    acknowledged = producer.acknowledged()
    return Run(kills, len(acknowledged), len(acknowledged - set(map(int, consume(trio, topic)))))


def measure_kinds(kinds: list[str], measure_one: Callable[[str, Cluster], Result]) -> dict[str, Result]:
    """Gives each kind of controller a new cluster."""
    runs, jvm = {}, Jvm()
    try:
        for kind in kinds:
            with tempfile.TemporaryDirectory() as folder:
                cluster = Cluster(pathlib.Path(folder), jvm)
                try:
                    runs[kind] = measure_one(kind, cluster)
                finally:
                    cluster.end()
    finally:
        jvm.stop()
    return runs
