#!/usr/bin/env python3
"""Drains a broker beside a producer, with `hayward replicas drain` and with kafka-reassign-partitions.sh.

    bench/drain.py [--repeats 3] [--partitions 24] [--partition-mb 8] [--link-mbit 100] [--rate-mb 4]

Four real brokers run on this machine, each in its own network namespace, with a link that is limited in both directions.
The topic `archive` has two replicas of each partition, and half of its partitions have one on broker 4, which is drained.
Java's producer writes 100 records per second with acks=all to the topic `orders`, which is on brokers 1 to 3 and never moves.

The methods take turns on one warm cluster, and each starts from the same layout. Kafka's tool runs in a JVM that is already
warm. No figure comes from the tools: the bytes follow from the replicas before and after, and the duration and the
throttles from the metadata log.

Writes build/results/drain.{json,md} (or --out). Needs a release build, what the interop tests need, and user namespaces.
"""
import argparse
import dataclasses
import itertools
import json
import math
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results  # noqa: E402
from bench.crash_trial import INTERVAL_MS, now_ms  # noqa: E402
from tests.harness import kafka_jars, processes  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402
from tests.harness.islands import Islands  # noqa: E402
from tests.harness.jvm import Jvm  # noqa: E402
from tests.harness.processes import wait_until  # noqa: E402

METHODS = {"hayward": "`hayward replicas drain --rate`", "kafka": "Kafka's tool", "kafka_throttled": "Kafka's tool with `--throttle`",
           "none": "no move"}
STAYING, DRAINED = (1, 2, 3), 4
MOVED_TOPIC, PRODUCED_TOPIC = "archive", "orders"
BRIDGE_HOST = "10.9.0.254"  # where Islands puts this process, and so the controller and the clients
MB = 1_000_000
RECORD_BYTES = 10_000
QUEUE_MS = 20  # a link drops the packets that would wait longer
AFTER_MS = 1000  # the waits of so long after a method count too, because brokers learn of its last change late
QUOTA_WINDOW_S = 11  # a broker's throttle remembers the bytes of this period

Layout = dict[int, list[int]]  # the replicas of each partition
Record = Mapping[str, Any]  # of the metadata log


@dataclasses.dataclass
class Waits:
    sends: int
    failed: int
    longest_ms: int
    p99_ms: int


@dataclasses.dataclass
class Trial:
    copied_bytes: int
    move_s: float
    commands_s: float  # includes planning, polling and cleaning up, but no start of a JVM
    throttles_left: list[str]
    waits: Waits


def starting_layout(partitions: int) -> Layout:
    """Uses all pairs of brokers in turn, so that each broker has the same share of replicas and of leaderships."""
    pairs = itertools.cycle(itertools.permutations((*STAYING, DRAINED), 2))
    return {index: list(next(pairs)) for index in range(partitions)}


def copied_bytes(before: Layout, after: Layout, sizes: Mapping[int, int]) -> int:
    return sum(len(set(after[index]) - set(before[index])) * sizes[index] for index in before)


def move_seconds(records: Iterable[Record]) -> float:
    """The time from the first to the last change of a partition's replicas."""
    times = [r["timestamp"] for r in records if r["type"] == "PartitionChangeRecord" and r["data"].get("replicas")]
    return (max(times) - min(times)) / 1000 if times else 0.0


def throttles_left(records: Iterable[Record]) -> list[str]:
    values = {f"{r['data']['resourceName'] or 'cluster'}: {r['data']['name']}": r["data"]["value"]
              for r in records if r["type"] == "ConfigRecord" and ".throttled." in r["data"]["name"]}
    return sorted(name for name, value in values.items() if value)


def waits_between(output: str, begin_ms: int, end_ms: int) -> Waits | None:
    """Reads the output of PacedProducer.java. Returns None while a record that was due before `end_ms` has no answer."""
    lines = (line.split() for line in output.split("\n")[:-1] if line.startswith(("ack ", "failed ")))
    answers = {int(number): (word, int(due), int(wait)) for word, number, due, wait in lines}
    found = []
    for number in itertools.count():
        if number not in answers:
            return None
        word, due, wait = answers[number]
        if due >= end_ms:
            break
        if due >= begin_ms:
            found.append((wait, word))
    found.sort()
    return Waits(len(found), sum(word == "failed" for _, word in found), found[-1][0], found[math.ceil(0.99 * len(found)) - 1][0])


class IslandBroker(processes.Broker):
    def __init__(self, folder: pathlib.Path, controller: str, node: int, islands: Islands) -> None:
        self.host, self.inside = islands.hosts[node], islands.inside[node]
        super().__init__(folder, controller, node, port=9092, settings={"listeners": f"PLAINTEXT://{self.host}:9092"})

    @property
    def bootstrap(self) -> str:
        return f"{self.host}:{self.port}"

    def command(self) -> list[str]:
        return [*self.inside, *super().command()]

    def partitions_on_disk(self) -> set[int]:
        """A broker renames a deleted replica at once, and never uses it again, so such a folder does not count."""
        suffixes = (folder.name.removeprefix(f"{MOVED_TOPIC}-") for folder in self.data.glob(f"{MOVED_TOPIC}-*"))
        return {int(suffix) for suffix in suffixes if suffix.isdigit()}


class Producer(processes.Process):
    is_hayward = False

    def __init__(self, folder: pathlib.Path, bootstrap: str) -> None:
        super().__init__("producer", folder)
        self.bootstrap = bootstrap

    def command(self) -> list[str]:
        return kafka_jars.java(str(ROOT / "bench/PacedProducer.java"), self.bootstrap, PRODUCED_TOPIC, INTERVAL_MS, "all", heap="256m",
                               options=["-Dlog4j2.level=OFF"])

    def waits(self, begin_ms: int, end_ms: int) -> Waits:
        return wait_until(lambda: f"all records have an answer: {self.log()[-1000:]}",
                          lambda: waits_between(self.log(), begin_ms, end_ms), 180, 0.5)


class Bench:
    """The cluster with its two topics and the producer."""

    def __init__(self, cluster: Cluster, islands: Islands, options: argparse.Namespace) -> None:
        self.cluster, self.islands, self.options = cluster, islands, options
        self.rate, self.start = round(options.rate_mb * MB), starting_layout(options.partitions)
        self.throttled_until = 0.0
        self.controller = cluster.hayward(host=BRIDGE_HOST)
        self.brokers = {node: IslandBroker(cluster.folder / f"broker-{node}", self.controller.bootstrap, node, islands)
                        for node in islands.hosts}
        self.bootstrap = ",".join(broker.bootstrap for broker in self.brokers.values())
        for broker in self.brokers.values():
            cluster.started.append(broker.format(cluster.jvm).start())
        for broker in self.brokers.values():
            broker.wait_running()
        self.create(PRODUCED_TOPIC, itertools.permutations(STAYING))
        self.create(MOVED_TOPIC, self.start.values())
        wait_until("the brokers have the topics", self.is_at_start, 120, 0.5)
        self.producer = Producer(cluster.folder / "producer", self.bootstrap)
        cluster.started.append(self.producer.start())
        self.sizes = {index: self.fill(index) for index in self.start}
        self.producer.wait_for_log("ack ", 180)

    def tool(self, name: str, *arguments: object, check: bool = True) -> Any:
        return self.cluster.jvm.tool(name, "--bootstrap-server", self.bootstrap, *arguments, check=check)

    def replicas(self, *arguments: object) -> None:
        command = [processes.HAYWARD, "replicas", *arguments, "--yes", "--bootstrap-server", self.bootstrap]
        done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=3600)
        if done.returncode != 0:
            raise RuntimeError(f"hayward replicas {arguments[0]} has failed:\n{done.stdout}{done.stderr}")
        print(done.stderr, end="", file=sys.stderr)

    def create(self, topic: str, assignments: Iterable[Sequence[int]]) -> None:
        self.tool("topics", "--create", "--topic", topic, "--replica-assignment", ",".join(":".join(map(str, ids)) for ids in assignments))

    def fill(self, index: int) -> int:
        """Writes the records of one partition. Returns its size on the leader's disk."""
        records = (b"x" * RECORD_BYTES + b"\n") * math.ceil(self.options.partition_mb * MB / RECORD_BYTES)
        subprocess.run(["kcat", "-P", "-b", self.bootstrap, "-t", MOVED_TOPIC, "-p", str(index), "-X", "acks=all", "-z", "none"],
                       input=records, check=True, timeout=600)
        return sum(segment.stat().st_size for segment in self.brokers[self.start[index][0]].data.glob(f"{MOVED_TOPIC}-{index}/*.log"))

    def limit_links(self, is_limited: bool) -> None:
        limit = ["tbf", "rate", f"{self.options.link_mbit}mbit", "burst", "128kb", "latency", f"{QUEUE_MS}ms"]
        for node in self.brokers:
            for inside, device in ((self.islands.inside[node], "eth0"), ([], self.islands.veths[node])):
                subprocess.run([*inside, "tc", "qdisc", "replace", "dev", device, "root", *(limit if is_limited else ["pfifo"])], check=True)

    def partitions(self) -> dict[str, list[dict[str, Any]]]:
        listed = subprocess.run(["kcat", "-L", "-J", "-m", "30", "-b", self.bootstrap], capture_output=True, check=True)
        return {topic["topic"]: topic["partitions"] for topic in json.loads(listed.stdout)["topics"]}

    def layout(self) -> Layout:
        return {part["partition"]: [replica["id"] for replica in part["replicas"]] for part in self.partitions().get(MOVED_TOPIC, [])}

    def is_at_start(self) -> bool:
        """Whether all replicas are in their first places and in sync, the preferred ones lead, and no broker has another copy."""
        parts = list(itertools.chain(*self.partitions().values()))
        return (self.layout() == self.start
                and all(len(part["isrs"]) == len(part["replicas"]) and part["leader"] == part["replicas"][0]["id"] for part in parts)
                and all(broker.partitions_on_disk() == {index for index, ids in self.start.items() if node in ids}
                        for node, broker in self.brokers.items()))

    def reassign(self, plan: str, *flags: object) -> None:
        """Runs --execute, and then --verify until the moves are complete. The last --verify removes the throttles."""
        file = self.cluster.folder / "plan.json"
        file.write_text(plan)

        def run(*arguments: object) -> Any:
            return self.tool("reassign-partitions", "--reassignment-json-file", file, *arguments, check=False)
        # The controller refuses a broker until a heartbeat has told it that the cordon is gone.
        wait_until(lambda: f"the moves start: {run('--execute', *flags)}", lambda: run("--execute", *flags).exit == 0, 30, 0.5)
        wait_until("the moves are complete", lambda: "Clearing broker-level throttles" in run("--verify").out, 3600, 1)

    def drain_with_kafka(self, *flags: object) -> None:
        file = self.cluster.folder / "topics.json"
        file.write_text(json.dumps({"version": 1, "topics": [{"topic": MOVED_TOPIC}]}))
        told = self.tool("reassign-partitions", "--generate", "--topics-to-move-json-file", file, "--broker-list", ",".join(map(str, STAYING)))
        self.reassign(told.out.split("Proposed partition reassignment configuration")[1], *flags)

    def apply(self, method: str) -> None:
        if method == "hayward":
            self.replicas("drain", DRAINED, "--rate", self.rate, "--max-disk-percent", 100)
        elif method == "kafka":
            self.drain_with_kafka()
        elif method == "kafka_throttled":
            self.drain_with_kafka("--throttle", self.rate)
        else:
            time.sleep(self.options.idle_seconds)

    def restore(self) -> None:
        """Returns to the starting layout. The links have no limit meanwhile, which saves time."""
        self.limit_links(False)
        self.replicas("restore", DRAINED)
        parts = [{"topic": MOVED_TOPIC, "partition": index, "replicas": ids} for index, ids in self.start.items()]
        self.reassign(json.dumps({"version": 1, "partitions": parts}))

        def has_elected() -> bool:
            self.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=False)
            return self.is_at_start()
        wait_until(lambda: f"the starting layout is back: {self.partitions()}", has_elected, 120, 0.5)

    def trial(self, method: str) -> Trial:
        has_throttle = method in ("hayward", "kafka_throttled")
        self.limit_links(True)
        time.sleep(max(2, self.throttled_until + QUOTA_WINDOW_S - time.monotonic() if has_throttle else 0))
        begun = now_ms()
        self.apply(method)
        ended = now_ms()
        if has_throttle:
            self.throttled_until = time.monotonic()
        time.sleep(AFTER_MS / 1000)
        waits = self.producer.waits(begun, ended + AFTER_MS)
        after, records = self.layout(), self.controller.records(self.cluster.jvm)
        if method != "none" and any(DRAINED in ids or len(ids) != 2 for ids in after.values()):
            raise RuntimeError(f"{METHODS[method]} has not drained broker {DRAINED}: {after}")
        return Trial(copied_bytes(self.start, after, self.sizes), move_seconds(r for r in records if r["timestamp"] >= begun),
                     (ended - begun) / 1000, throttles_left(records), waits)


def measure(bench: Bench, repeats: int) -> dict[str, list[Trial]]:
    bench.drain_with_kafka()  # warms up the brokers and Kafka's tool
    trials: dict[str, list[Trial]] = {method: [] for method in METHODS}
    for repeat, method in itertools.product(range(repeats), METHODS):
        if not bench.is_at_start():
            bench.restore()
        trials[method].append(bench.trial(method))
        print(f"{method}, {repeat + 1} of {repeats}: {trials[method][-1]}", file=sys.stderr, flush=True)
    return trials


def spread(values: Sequence[float], digits: int) -> str:
    median, least, most = (f"{value:.{digits}f}" for value in (statistics.median(values), min(values), max(values)))
    return median if least == most else f"{median} ({least} to {most})"


def markdown(trials: Mapping[str, Sequence[Trial]], conditions: str) -> str:
    head = "Each cell has the median (and range) of the trials, but the last two columns are sums. The waits are those of another topic's producer."
    lines = ["# Draining a broker", "", results.paragraph(f"{head} {conditions}"), "",
             "| method | trials | copied (MB) | duration (s) | longest wait (s) | p99 of the waits (s) | failed sends | throttles left |",
             "|---|" + "--:|" * 7]
    for method, found in trials.items():
        cells = [METHODS[method], len(found), spread([t.copied_bytes / MB for t in found], 0),
                 "-" if method == "none" else spread([t.move_s for t in found], 1),
                 spread([t.waits.longest_ms / 1000 for t in found], 2), spread([t.waits.p99_ms / 1000 for t in found], 2),
                 sum(t.waits.failed for t in found), sum(len(t.throttles_left) for t in found)]
        lines.append(f"| {' | '.join(map(str, cells))} |")
    return "\n".join(lines) + "\n"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repeats", type=int, default=3, help="trials of each method; default: %(default)s")
    parser.add_argument("--partitions", type=int, default=24, help="of the topic that moves, a multiple of 12; default: %(default)s")
    parser.add_argument("--partition-mb", type=float, default=8, help="size of each of these partitions; default: %(default)s")
    parser.add_argument("--link-mbit", type=float, default=100, help="speed of each broker's link, in Mbit/s; default: %(default)s")
    parser.add_argument("--rate-mb", type=float, default=4, help="--rate and --throttle, in MB/s; default: %(default)s")
    parser.add_argument("--idle-seconds", type=float, default=10, help="length of a trial without a move; default: %(default)s")
    results.add_options(parser, "drain")
    options = parser.parse_args()
    numbers = (options.repeats, options.partitions, options.partition_mb, options.link_mbit, options.rate_mb, options.idle_seconds)
    if min(numbers) <= 0 or options.partitions % 12 != 0:
        parser.error("expected positive numbers, and a multiple of 12 for --partitions")
    return options


def main() -> int:
    options = parse_options()
    if os.environ.get("HAYWARD_BENCH_NAMESPACE") is None:
        kafka_jars.lib()  # a download is not possible in the namespace
        os.environ["HAYWARD_BENCH_NAMESPACE"] = "1"
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv])
    load_before, jvm, islands = controllers.load_average(), Jvm(), Islands((*STAYING, DRAINED))
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(pathlib.Path(folder), jvm)
        try:
            bench = Bench(cluster, islands, options)
            trials = measure(bench, options.repeats)
        finally:
            cluster.end()
            islands.end()
            jvm.stop()
    held = [bench.sizes[index] for index, ids in bench.start.items() if DRAINED in ids]
    setup = (f"The drained broker has {sum(held) / MB:.0f} MB in {len(held)} of the topic's {options.partitions} partitions. "
             f"The links carry {options.link_mbit:g} Mbit/s, and the throttles allow {options.rate_mb:g} MB/s.")
    conditions = results.conditions(load_before, note=f"{setup} {options.note}".strip())
    result = {"conditions": conditions, "methods": {method: list(map(dataclasses.asdict, found)) for method, found in trials.items()}}
    results.write(options.out, result, markdown(trials, results.conditions_text("bench/drain.py", conditions)))
    return 1 if any(trial.waits.failed or trial.throttles_left for found in trials.values() for trial in found) else 0


if __name__ == "__main__":
    sys.exit(main())
