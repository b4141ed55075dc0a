"""Rolls the controllers of docs/examples/statefulset.yaml under a real kubelet, and counts the healthy brokers that get fenced.

Three real brokers run in pods, with the JVM's default DNS cache, and a producer writes to them. A restarted pod has a new address,
and the old one is silent. Each kind of controller is rolled with `kubectl rollout restart`, in the same StatefulSet. The rolls from
one kind to the next, and back to the first, are measured too. A roll begins when the one before it can have no more consequences."""
import contextlib
import dataclasses
import os
import pathlib
import shutil
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

from bench.bad_days import outcome
from bench.common import controllers
from bench.common.crash_trial import CALM_MS, INTERVAL_MS, TOPIC, Producer, now_ms
from tests.harness import kafka_jars, new_leaders, wire
from tests.harness.jvm import TOOLS, Jvm
from tests.harness.processes import ROOT
from tests.harness.real_platforms import images, kafka_pods, kubernetes_node
from tests.harness.real_platforms.kafka_pods import BROKERS

JVM_DNS_CACHE_S = 30
LEASE_AND_MARGIN_MS = 12_000
BROKER_PORT = 9092
POLL_INTERVAL_S = 3  # each poll decodes the whole log, and starts kubectl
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
            str(ROOT / "bench/common/PacedProducer.java"), bootstrap, TOPIC, INTERVAL_MS, "all", heap="256m", options=["-Dlog4j2.level=OFF"])).process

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
        return list(self.node.box.wait_until("the cluster has recovered", steady_log, interval=POLL_INTERVAL_S))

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
                    len(offline), self.producer.longest_wait_ms(begun), os.getloadavg()[0],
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
