#!/usr/bin/env python3
"""Rolls the controllers of docs/examples/statefulset.yaml under a real kubelet, and counts the healthy brokers that get fenced.

    bench/kubernetes_rolls.py [--controllers hayward,java] [--rolls 3] [--no-pauses] [--dns-cache 30] [--closed-ports] [--new-topics 20]

Three real brokers run in pods, with the JVM's default DNS cache, and a producer writes to them. A restarted pod has a new address,
and the old one is silent. Each kind of controller is rolled with `kubectl rollout restart`, in the same StatefulSet. The rolls from
one kind to the next, and back to the first, are measured too. A roll begins when the one before it can have no more consequences.

Writes build/results/kubernetes-rolls.{json,md} (or --out), and all logs to a folder beside them. Needs a release build, what the
interop tests need, root, micromamba and cgroup v1. The first run downloads Kubernetes, which then runs in namespaces of its own.
Several runs can share a machine if each has its own --out.
"""
import argparse
import contextlib
import dataclasses
import pathlib
import shutil
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results  # noqa: E402
from bench.crash_trial import CALM_MS, INTERVAL_MS, TOPIC, Producer, now_ms  # noqa: E402
from bench.mishaps import outcome  # noqa: E402
from tests.harness import kafka_jars, new_leaders, wire  # noqa: E402
from tests.harness.jvm import TOOLS, Jvm  # noqa: E402
from tests.harness.real_platforms import downloads, images, kafka_pods, kubernetes_node  # noqa: E402
from tests.harness.real_platforms.kafka_pods import BROKERS  # noqa: E402

KINDS = ("hayward", "java")
JVM_DNS_CACHE_S = 30
LEASE_AND_MARGIN_MS = 12_000
BROKER_PORT = 9092
LOOK_EVERY_S = 3  # each look decodes the whole log, and starts kubectl
Record = dict[str, Any]


@dataclasses.dataclass
class Roll:
    controllers: str
    begun_ms: int  # since 1970
    length_s: float
    leaders: list[tuple[float, int]]  # the seconds since the beginning, and the node; the first led before the roll
    fences: list[tuple[float, int]]  # likewise; all brokers are healthy
    offline_partitions: int
    producer_wait_ms: int
    load_average: float
    new_topics: int
    dropped_packets: int  # on their way to the brokers' closed ports


class ProducerOnNode(Producer):
    """Only a process on the node can reach the pods."""

    def __init__(self, node: kubernetes_node.Node, bootstrap: str) -> None:
        self.out, self.position, self.records, self.ahead = node.box.logs / "producer.log", 0, [], {}
        self.process = node.box.start("producer", *kafka_jars.java(
            str(ROOT / "bench/PacedProducer.java"), bootstrap, TOPIC, INTERVAL_MS, "all", heap="256m", options=["-Dlog4j2.level=OFF"])).process

    def longest_wait_ms(self, since_ms: int) -> int:
        self.read()
        return outcome.longest_wait({**dict(enumerate(self.records)), **self.ahead}, INTERVAL_MS, since_ms, now_ms())


def keep_creating_topics(node: kubernetes_node.Node, brokers: list[str], every_s: float) -> None:
    """Asks the brokers in turn, until the node ends. A broker without a controller answers late, so each request has its own thread."""
    def create() -> None:
        node.box.enter_network()
        number = 0
        while not ended.wait(every_s):
            request = wire.create_topics(f"new-{number}", replication_factor=len(brokers), timeout_ms=60_000)
            threading.Thread(target=wire.ask, args=(BROKER_PORT, request, 60, brokers[number % len(brokers)]), daemon=True).start()
            number += 1
    ended = threading.Event()
    node.box.callback(ended.set)
    threading.Thread(target=create, daemon=True).start()


def partition_of(data: Record) -> tuple[str, int]:
    return data["topicId"], data["partitionId"]


def fence_changes(log: list[Record]) -> list[Record]:
    """`fenced` is 1 for a fence, and -1 for its end."""
    return [record for record in log if record["type"] == "BrokerRegistrationChangeRecord" and record["data"].get("fenced")]


def is_whole(log: list[Record]) -> bool:
    """Whether all brokers are unfenced, and in the ISR of each partition."""
    fenced = {record["data"]["brokerId"]: record["data"]["fenced"] for record in fence_changes(log)}
    in_sync = {partition_of(record["data"]): record["data"]["isr"] for record in log
               if record["type"] in ("PartitionRecord", "PartitionChangeRecord") and record["data"].get("isr") is not None}
    return fenced == dict.fromkeys(BROKERS, -1) and all(len(isr) == len(BROKERS) for isr in in_sync.values())


def elections(log: list[Record]) -> list[Record]:
    return [record for record in log if record["type"] == "LEADER_CHANGE"]


class Cluster:
    """The example, three brokers and a producer."""

    def __init__(self, node: kubernetes_node.Node, jvm: Jvm, kind: str, has_pauses: bool, dns_cache_s: int,
                 closed_ports: bool = False, new_topics_s: float = 0) -> None:
        self.node, self.jvm, self.kind, self.dns_cache_s = node, jvm, kind, dns_cache_s
        self.closed_ports, self.new_topics_s = closed_ports, new_topics_s
        if closed_ports:  # only packets between pods are forwarded, so the kubelet and the producer still reach the brokers
            node.box.run("iptables", "-A", "FORWARD", "-p", "tcp", "--dport", BROKER_PORT, "-j", "DROP")
        things = kafka_pods.example()
        example = kafka_pods.controllers_in(things)
        hayward = example if has_pauses else kafka_pods.without_pauses(example)
        self.manifests = {"hayward": hayward, "java": kafka_pods.with_java(hayward)}
        node.import_image(images.hayward(node.folder))
        node.tag_image(images.HAYWARD_IMAGE, kafka_pods.container_of(example)["image"])
        stateful_sets = [thing for thing in things if thing["kind"] == "StatefulSet"]
        for spec in (each["spec"] for each in stateful_sets):
            for _ in range(spec["replicas"]):
                node.add_volume(spec["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"])
        node.apply(*(self.manifests[kind] if thing is example else thing for thing in things), kafka_pods.brokers_for(example))
        for name in (*(each["metadata"]["name"] for each in stateful_sets), "broker"):
            node.wait_for_rollout(name)
        self.directory = node.folder_of_claim("data-hayward-0") / "metadata/__cluster_metadata-0"
        brokers = [self.address_of(f"broker-{broker}") for broker in BROKERS]
        if closed_ports:
            node.box.run("iptables", "-I", "FORWARD", "-s", ",".join(brokers), "-j", "ACCEPT")
        bootstrap = ",".join(f"{address}:{BROKER_PORT}" for address in brokers)
        node.box.run(*kafka_jars.java(TOOLS["topics"], "--bootstrap-server", bootstrap, "--create", "--topic", TOPIC, "--partitions", 6,
                                      "--replication-factor", 3, "--config", "min.insync.replicas=2", heap="256m"))
        self.producer = ProducerOnNode(node, bootstrap)
        if new_topics_s:
            keep_creating_topics(node, brokers, new_topics_s)
        self.wait_until_steady()

    def dropped_packets(self) -> int:
        return int(self.node.box.run("iptables", "-nvxL", "FORWARD").splitlines()[-1].split()[0]) if self.closed_ports else 0

    def address_of(self, pod: str) -> str:
        return str(self.node.get(f"pod/{pod}")["status"]["podIP"])

    def log(self) -> list[Record]:
        return list(self.jvm.records(*sorted(self.directory.glob("*.log"))))

    def all_brokers_reach(self, leader: int) -> bool:
        """A broker needs one connection for its heartbeats, and one for the log."""
        address = self.address_of(f"hayward-{leader}")
        return all(len(self.node.kubectl("exec", f"broker-{broker}", "--", "ss", "-Htn", "state", "established", "dst", address).splitlines()) >= 2
                   for broker in BROKERS)

    def wait_until_steady(self) -> list[Record]:
        """Returns the metadata log when no fence is in force or still to come."""
        def steady_log() -> list[Record] | None:
            if not self.producer.is_calm(now_ms() - 2 * CALM_MS):
                return None
            last = elections(self.log())[-1]
            if now_ms() < last["timestamp"] + LEASE_AND_MARGIN_MS or not self.all_brokers_reach(last["data"]["leaderId"]):
                return None
            log = self.log()
            return log if is_whole(log) and elections(log)[-1] == last else None
        return list(self.node.box.wait_until("the cluster has recovered", steady_log, interval=LOOK_EVERY_S))

    def roll(self, kind: str) -> Roll:
        if (self.kind, kind) == ("java", "hayward") and not self.new_topics_s:
            new_leaders.wait_until_forgotten(self.log())
        before, dropped_before, begun = self.log(), self.dropped_packets(), now_ms()
        if kind == self.kind:
            name = controllers.NAMES[kind]
            self.node.kubectl("rollout", "restart", "statefulset/hayward")
        else:
            name = f"{controllers.NAMES[self.kind]} to {controllers.NAMES[kind]}"
            self.node.apply(self.manifests[kind])
        self.kind = kind
        self.node.wait_for_rollout("hayward")
        length_s = round((now_ms() - begun) / 1000, 1)
        time.sleep(JVM_DNS_CACHE_S + self.dns_cache_s)  # until nobody knows an old address
        log = [record for record in self.wait_until_steady() if record["offset"] > before[-1]["offset"]]

        def timed(records: list[Record], key: str) -> list[tuple[float, int]]:
            return [(max(0, round((record["timestamp"] - begun) / 1000, 1)), record["data"][key]) for record in records]
        changes = [record["data"] for record in log if record["type"] == "PartitionChangeRecord"]
        offline = {partition_of(change) for change in changes if change.get("leader") == -1}
        return Roll(name, begun, length_s, timed(elections(before)[-1:] + elections(log), "leaderId"),
                    timed([record for record in fence_changes(log) if record["data"]["fenced"] == 1], "brokerId"),
                    len(offline), self.producer.longest_wait_ms(begun), controllers.load_average(),
                    sum(record["type"] == "TopicRecord" for record in log), self.dropped_packets() - dropped_before)


def measure(kinds: list[str], rolls: int, has_pauses: bool, dns_cache_s: int, jvm: Jvm, logs: pathlib.Path,
            closed_ports: bool = False, new_topics_s: float = 0) -> Iterator[Roll]:
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="hayward-node-")))
        (folder / "logs").mkdir()
        cleanup.callback(shutil.copytree, folder / "logs", logs, dirs_exist_ok=True)
        cluster = Cluster(cleanup.enter_context(kubernetes_node.running(folder, dns_cache_s)), jvm, kinds[0], has_pauses, dns_cache_s,
                          closed_ports, new_topics_s)
        for kind in kinds:
            for _ in range(rolls + (kind != cluster.kind)):
                yield cluster.roll(kind)
        if cluster.kind != kinds[0]:
            yield cluster.roll(kinds[0])


def row(roll: Roll) -> str:
    fences = ", ".join(f"{broker} at {seconds:.0f} s" for seconds, broker in roll.fences) or "none"
    return (f"| {roll.controllers} | {roll.length_s:.0f} s | {', '.join(str(leader) for _, leader in roll.leaders)} | {fences} | "
            f"{roll.offline_partitions} | {roll.producer_wait_ms / 1000:.1f} s |")


def markdown(rolls: list[Roll], conditions: dict[str, Any]) -> str:
    topics = (f"A new topic with three replicas was requested every {conditions['new_topics_s']:g} s, and "
              f"{sum(roll.new_topics for roll in rolls)} were created. " if conditions["new_topics_s"] else "")
    head = (f"The example {'as it is' if conditions['pauses'] else 'without its pauses'}, under {conditions['kubernetes']}. "
            f"The brokers' ports are {'closed' if conditions['closed_ports'] else 'open'} to the controllers. {topics}"
            f"CoreDNS caches for {conditions['dns_cache_s']} s. {results.conditions_text('bench/kubernetes_rolls.py', conditions)}")
    lines = ["# Rolling restarts of the controllers under Kubernetes", "", results.paragraph(head), "",
             "| controllers | rolls | rolls that fenced a healthy broker | the producer's longest wait |", "|---|--:|--:|--:|"]
    for name in dict.fromkeys(roll.controllers for roll in rolls):
        own = [roll for roll in rolls if roll.controllers == name]
        longest_s = max(roll.producer_wait_ms for roll in own) / 1000
        lines.append(f"| {name} | {len(own)} | {sum(bool(roll.fences) for roll in own)} | {longest_s:.1f} s |")
    lines += ["", "| controllers | length | leaders | healthy brokers fenced | partitions offline | the producer's longest wait |",
              "|---|--:|---|---|--:|--:|", *map(row, rolls)]
    return "\n".join(lines) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--controllers", default=",".join(KINDS), help="the kinds of controllers, in their order; default: %(default)s")
    parser.add_argument("--rolls", type=int, default=3, help="rolls for each kind; default: %(default)s")
    parser.add_argument("--no-pauses", action="store_true", help="remove minReadySeconds from the example, as under an operator")
    parser.add_argument("--dns-cache", type=int, default=0, metavar="SECONDS", help="the ttl and the cache of CoreDNS; default: no cache")
    parser.add_argument("--closed-ports", action="store_true", help="drop the controllers' packets to the brokers' ports, as a NetworkPolicy does")
    parser.add_argument("--new-topics", type=float, default=0, metavar="SECONDS",
                        help="ask a broker this often for a new topic with three replicas; default: never")
    results.add_options(parser, "kubernetes-rolls")
    options = parser.parse_args()
    kinds = options.controllers.split(",")
    if not set(kinds) <= set(KINDS):
        parser.error(f"--controllers: expected some of {', '.join(KINDS)}, found {options.controllers}")
    if not options.new_topics >= 0:
        parser.error(f"--new-topics: expected 0 or more seconds, found {options.new_topics:g}")
    if missing := kubernetes_node.what_is_missing():
        sys.exit(f"error: {missing}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the node's cgroups are removed
    logs, load_before, rolls = options.out.with_name(f"{options.out.name}-logs"), controllers.load_average(), []
    for old in logs.glob("*.log"):
        old.unlink()
    print(f"The logs will be in {logs}.", file=sys.stderr, flush=True)
    jvm = Jvm(heap="256m")
    try:
        for roll in measure(kinds, options.rolls, not options.no_pauses, options.dns_cache, jvm, logs, options.closed_ports, options.new_topics):
            print(row(roll), file=sys.stderr, flush=True)
            rolls.append(roll)
    finally:
        jvm.stop()
    conditions = results.conditions(load_before, note=options.note, pauses=not options.no_pauses, dns_cache_s=options.dns_cache,
                                    closed_ports=options.closed_ports, new_topics_s=options.new_topics,
                                    kubernetes=controllers.first_line(str(downloads.kubernetes() / "kubelet"), "--version"))
    results.write(options.out, {"conditions": conditions, "rolls": list(map(dataclasses.asdict, rolls))}, markdown(rolls, conditions))


if __name__ == "__main__":
    main()
