#!/usr/bin/env python3
"""Measures how long a producer waits when a broker is killed, with Hayward's controllers and with Java's.

    bench/broker_crash.py [--kills 20] [--kinds hayward,java] [--broker-setting replica.fetch.backoff.ms=100]

The controllers and three real brokers run on this machine, with default timeouts. Java's producer writes 100 records per
second with acks=all to six partitions with three replicas. Each broker in turn gets SIGKILL. When the producer has recovered,
the broker is started again and gets its leaderships back. At the end, every acknowledged record is read back.

Writes broker-crash.{json,md,svg} (see --out). Needs a release build and what the interop tests need.
"""
import argparse
import dataclasses
import itertools
import math
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results, svg  # noqa: E402
from tests.conftest import Cluster  # noqa: E402
from tests.harness import kafka_jars  # noqa: E402
from tests.harness.jvm import Jvm  # noqa: E402
from tests.harness.processes import wait_until  # noqa: E402
from tests.harness.quorum import Quorum  # noqa: E402
from tests.harness.trio import Trio, consume  # noqa: E402

# Trio changes these to make tests faster.
KAFKA_DEFAULTS = {"broker.heartbeat.interval.ms": 2000, "replica.high.watermark.checkpoint.interval.ms": 5000,
                  "num.network.threads": 3, "num.io.threads": 8}
INTERVAL_MS = 10
BEFORE_MS = 1000  # the plot begins so long before the kill
CALM_MS = 2000  # the producer has recovered when no record of this period was slow
SLOW_MS = 500
BUCKET_MS = 60  # one record for each partition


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

    def median_kill(self) -> Kill:
        return sorted(self.kills, key=lambda kill: kill.longest_wait_ms)[len(self.kills) // 2]


def now_ms() -> int:
    return round(time.time() * 1000)


class Producer:
    """Runs PacedProducer.java. `records` has the due time and the wait of all records up to the first unanswered one."""

    def __init__(self, trio: Trio, topic: str, out: pathlib.Path, acks: str = "all") -> None:
        self.out, self.position = out, 0
        self.records: list[tuple[int, int]] = []
        self.ahead: dict[int, tuple[int, int]] = {}
        command = kafka_jars.java(str(ROOT / "bench/PacedProducer.java"), trio.bootstrap, topic, INTERVAL_MS, acks, heap="256m",
                                  options=["-Dlog4j2.level=OFF"])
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

    def is_calm(self, since_ms: int) -> bool:
        self.read()
        count = CALM_MS // INTERVAL_MS
        return sum(due >= since_ms and wait < SLOW_MS for due, wait in self.records[-count:]) == count

    def wait_calm(self) -> None:
        begun = now_ms()
        wait_until("the producer's records are acknowledged quickly", lambda: self.is_calm(begun), 180, 0.2)


def crash(trio: Trio, producer: Producer, node: int) -> Kill:
    killed = now_ms()
    trio.kill(node)
    producer.wait_calm()
    around = [(due - killed, wait) for due, wait in producer.records if due >= killed - BEFORE_MS]
    curve = [(bucket * BUCKET_MS, max(wait for _, wait in records))
             for bucket, records in itertools.groupby(around, lambda record: record[0] // BUCKET_MS)]
    return Kill(node, max(wait for due, wait in around if due + wait >= 0), curve)


def restore(trio: Trio, topic: str) -> None:
    trio.revive()
    trio.wait_in_sync(topic)
    trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    trio.wait_for(topic, lambda parts: all(part["leader"] == part["replicas"][0] for part in parts.values()))


def measure(kind: str, cluster: Cluster, options: argparse.Namespace) -> Run:
    quorum = Quorum(cluster, cluster.jvm, [kind] * options.controllers)
    trio = Trio(cluster, cluster.jvm, quorum, {**KAFKA_DEFAULTS, **dict(options.broker_setting)})
    topic = trio.create(list(itertools.permutations(trio.brokers)), "min.insync.replicas=2")
    producer, chance = Producer(trio, topic, cluster.folder / "producer.out"), random.Random(1)
    kills: list[Kill] = []
    try:
        for node in itertools.islice(itertools.cycle(trio.brokers), options.kills):
            if kills:
                restore(trio, topic)
            producer.wait_calm()
            time.sleep(chance.uniform(0, 2))  # so that the kill comes at any time between two heartbeats
            kills.append(crash(trio, producer, node))
            print(f"{kind}, kill {len(kills)} of {options.kills}: {kills[-1].longest_wait_ms} ms", file=sys.stderr, flush=True)
    finally:
        producer.process.kill()
        producer.process.wait()
    acknowledged = {*range(len(producer.records)), *producer.ahead}
    return Run(kills, len(acknowledged), len(acknowledged - set(map(int, consume(trio, topic)))))


def plot(runs: dict[str, Run]) -> str:
    """Draws each kill as a thin line, and the median kill as a thick one."""
    points = [point for run in runs.values() for kill in run.kills for point in kill.curve]
    last_s, top_s = (math.ceil(max(values) / 1000) for values in zip(*points))
    right, bottom = svg.WIDTH - svg.RIGHT, svg.HEIGHT - svg.BOTTOM

    def x(ms: int) -> float:
        return round(svg.LEFT + (ms + BEFORE_MS) / (last_s * 1000 + BEFORE_MS) * (right - svg.LEFT), 1)

    def y(ms: int) -> float:
        return round(bottom - ms / (top_s * 1000) * (bottom - svg.TOP), 1)

    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {svg.WIDTH} {svg.HEIGHT}" font-family="sans-serif" font-size="12">',
           f'<rect width="{svg.WIDTH}" height="{svg.HEIGHT}" fill="#fff"/>',
           f'<text x="{svg.LEFT}" y="22" font-size="15">How long a record waits when one of three brokers is killed (acks=all)</text>',
           f'<text x="{(svg.LEFT + right) // 2}" y="{svg.HEIGHT - 12}" text-anchor="middle">when the record was sent; '
           'one line for each kill, the median is thick</text>']
    for s in range(0, top_s + 1, 1 + top_s // 8):
        out.append(f'<path d="M{svg.LEFT} {y(s * 1000)}H{right}" stroke="#ddd"/>'
                   f'<text x="{svg.LEFT - 8}" y="{y(s * 1000)}" dy="4" text-anchor="end">{s} s</text>')
    for s in range(0, last_s + 1, 1 + last_s // 10):
        label = f"{s} s" if s else "kill -9"
        out.append(f'<path d="M{x(s * 1000)} {svg.TOP}V{bottom}" stroke="#eee"/>'
                   f'<text x="{x(s * 1000)}" y="{bottom + 18}" text-anchor="middle">{label}</text>')
    for number, (kind, run) in enumerate(runs.items()):
        colour = svg.COLOURS[number]
        for kill in run.kills:
            style = 'stroke-width="2.5"' if kill is run.median_kill() else 'opacity="0.2"'
            line = " ".join(f"{x(at)},{y(wait)}" for at, wait in kill.curve)
            out.append(f'<polyline points="{line}" fill="none" stroke="{colour}" {style}/>')
        median_s = statistics.median(kill.longest_wait_ms for kill in run.kills) / 1000
        out.append(f'<text x="{right + 12}" y="{svg.TOP + 14 + 22 * number}" font-size="14" fill="{colour}">'
                   f'{controllers.NAMES[kind]}: {median_s:.2f} s</text>')
    return "\n".join([*out, "</svg>", ""])


def markdown(runs: dict[str, Run], conditions: str) -> str:
    lines = ["# A broker is killed", "", results.paragraph(f"The longest wait of a record after each kill, in seconds. {conditions}"), "",
             "| controller | kills | median | shortest | longest | acknowledged records | lost |", "|---|" + "--:|" * 6]
    for kind, run in runs.items():
        waits = [kill.longest_wait_ms / 1000 for kill in run.kills]
        lines.append(f"| {controllers.NAMES[kind]} | {len(waits)} | {statistics.median(waits):.2f} | {min(waits):.2f} | {max(waits):.2f} | "
                     f"{run.acknowledged} | {run.lost} |")
    return "\n".join(lines) + "\n"


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kills", type=int, default=20, help="for each kind; default: %(default)s")
    parser.add_argument("--kinds", default="hayward,java", help="kinds of controllers; default: %(default)s")
    parser.add_argument("--controllers", type=int, default=3, choices=(1, 3, 5), help="default: %(default)s")
    parser.add_argument("--broker-setting", type=setting, action="append", default=[], metavar="KEY=VALUE", help="can be repeated")
    results.add_options(parser, "broker-crash")
    options = parser.parse_args()
    if options.kills < 1 or not set(options.kinds.split(",")) <= {"hayward", "java"}:
        parser.error("expected at least one kill, and the kinds hayward or java")
    runs, load_before, jvm = {}, controllers.load_average(), Jvm()
    try:
        for kind in options.kinds.split(","):
            with tempfile.TemporaryDirectory() as folder:
                cluster = Cluster(pathlib.Path(folder), jvm)
                try:
                    runs[kind] = measure(kind, cluster, options)
                finally:
                    cluster.end()
    finally:
        jvm.stop()
    changed = "".join(f" Brokers have `{key}={value}`." for key, value in options.broker_setting)
    conditions = results.conditions(load_before, note=f"Controllers: {options.controllers}.{changed} {options.note}".strip())
    result = {"conditions": conditions, "kinds": {kind: dataclasses.asdict(run) for kind, run in runs.items()}}
    results.write(options.out, result, markdown(runs, results.conditions_text("bench/broker_crash.py", conditions)))
    options.out.with_suffix(".svg").write_text(plot(runs))
    return 1 if any(run.lost for run in runs.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
