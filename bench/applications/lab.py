"""Three controllers, three real brokers and the applications. Restarts and kills the brokers, and notes when each event happened."""
import contextlib
import dataclasses
import itertools
import json
import random
import subprocess
import time
from collections.abc import Iterator, Mapping
from typing import Any

from bench.applications import phases
from bench.applications.clients import CLIENTS, FEED, Clients
from bench.common import controllers
from bench.common.crash_trial import BEFORE_MS, KAFKA_DEFAULTS, TOPIC, now_ms, summarise
from tests.harness.cluster import Cluster
from tests.harness.processes import Broker, wait_until
from tests.harness.quorum import Quorum
from tests.harness.trio import REPLICAS_EVERYWHERE, Trio

REST_S = 3
BUCKET_MS = 250  # of the plot; five records
INTERNAL_PARTITIONS = 50  # Kafka's default
# Each fetch costs a broker time for all its partitions. Several fetchers and a small topic for the consumer leave the cores room.
FETCHERS = 4


@dataclasses.dataclass
class Event:
    """The operations from `begun_ms` to `ended_ms` belong to it. `done_ms` is when an operator could go on."""

    name: str
    broker: int
    begun_ms: int
    done_ms: int = 0
    ended_ms: int = 0


def size_heap(broker: Broker, gigabytes: int) -> None:
    """With `gigabytes`, all of the heap is in memory. The kernel frees the memory of a killed process before it closes the sockets."""
    java, _largest_heap, *arguments = broker.command()
    options = [f"-Xmx{gigabytes}g", f"-Xms{gigabytes}g", "-XX:+AlwaysPreTouch"] if gigabytes else ["-Xmx1g", "-Xms1g"]
    setattr(broker, "command", lambda: [java, *options, *arguments])


class Lab:
    """With `heap_gb`, broker 1 has a heap of this size, all of it in memory."""

    def __init__(self, cluster: Cluster, cleanup: contextlib.ExitStack, kind: str, partitions: int, settings: Mapping[str, str],
                 heap_gb: int) -> None:
        # The automatic return of leaders would fall into some event by chance.
        self.quorum = Quorum(cluster, cluster.jvm, [kind] * 3, settings={"auto.leader.rebalance.enable": "false", **settings})
        internal = min(partitions, INTERNAL_PARTITIONS)
        of_brokers = {**KAFKA_DEFAULTS, **REPLICAS_EVERYWHERE, "offsets.topic.num.partitions": internal,
                      "transaction.state.log.num.partitions": internal, "num.replica.fetchers": FETCHERS}
        self.trio = Trio(cluster, cluster.jvm, self.quorum, of_brokers, lambda broker: size_heap(broker, heap_gb if broker.node_id == 1 else 0))
        placements = list(itertools.permutations(self.trio.brokers))
        self.trio.create(placements, "min.insync.replicas=2", name=FEED)
        self.trio.create([placements[index % len(placements)] for index in range(partitions)], "min.insync.replicas=2", name=TOPIC)
        self.commits = phases.Commits(self.quorum, cleanup)
        self.clients = Clients(self.trio.bootstrap, TOPIC, cluster.folder / "clients.out", cleanup)
        self.events: list[Event] = []
        self.busy_cores: list[float] = []
        self.chance = random.Random(1)
        self.clients.wait_calm()

    @contextlib.contextmanager
    def event(self, name: str, broker: int, until_calm: bool = True) -> Iterator[None]:
        event = Event(name, broker, now_ms())
        yield
        event.done_ms = now_ms()
        if until_calm:
            self.clients.wait_calm()
        event.ended_ms = now_ms()
        self.events.append(event)

    def partitions(self) -> list[dict[str, Any]]:
        told = subprocess.run(["kcat", "-L", "-J", "-m", "60", "-b", self.trio.bootstrap], capture_output=True, check=True)
        return [partition for topic in json.loads(told.stdout)["topics"] for partition in topic["partitions"]]

    def start(self, node: int) -> None:
        self.trio.start(node)
        wait_until("all replicas are in sync", lambda: all(len(p["isrs"]) == len(p["replicas"]) for p in self.partitions()), 180, 0.5)

    def elect(self, node: int) -> None:
        with self.event("return", node):
            self.trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
        assert all(p["leader"] == p["replicas"][0]["id"] for p in self.partitions()), "one request brings all leaders back"

    def rest(self, node: int) -> None:
        """Begins by bringing back the broker of an earlier crash."""
        for dead in [other for other, broker in self.trio.brokers.items() if not broker.alive()]:
            self.start(dead)
            self.clients.wait_calm()
            self.elect(dead)
        with self.event("rest", node, until_calm=False):
            self.busy_cores.append(controllers.busy_cores(REST_S))
        time.sleep(self.chance.uniform(0, 2))  # so that the next event comes at any time between two heartbeats

    def restart(self, node: int) -> None:
        self.rest(node)
        with self.event("stop", node, until_calm=False):
            self.trio.stop(node)
        with self.event("start", node):
            self.start(node)
        self.elect(node)

    def crash(self, node: int) -> None:
        self.rest(node)
        with self.event("crash", node):
            self.trio.kill(node)

    def samples(self) -> list[dict[str, Any]]:
        """The figures of each event. Reading the logs takes a core, so this comes after the last one."""
        records = self.quorum.records(self.trio.jvm)
        topic_id, = (r["data"]["topicId"] for r in records if r["type"] == "TopicRecord" and r["data"]["name"] == TOPIC)
        moves = [r for r in records if r["type"] == "PartitionChangeRecord" and r["data"].get("leader", -2) >= 0]
        logs = [broker.log() for broker in self.trio.brokers.values()]

        def sample(event: Event) -> dict[str, Any]:
            operations = {client: self.clients.between(client, event.begun_ms, event.ended_ms) for client in CLIENTS}
            moved = [r for r in moves if event.begun_ms <= r["timestamp"] < event.ended_ms]
            slowest = max(operations["producer"], key=lambda operation: operation.wait_ms)
            longest = {client: max((operation.wait_ms for operation in operations[client]), default=0) for client in CLIENTS}
            split = phases.split(slowest, TOPIC, [r for r in moved if r["data"]["topicId"] == topic_id], self.commits, logs)
            times_ms = {**longest, **split, "took": event.done_ms - event.begun_ms,
                        "leaders": self.commits.time_of(moved[-1]["offset"]) - event.begun_ms if moved else 0}
            drawn = {"crash.curve": self.curve(event)} if event.name == "crash" else {}
            return {f"{event.name}.{name}_s": ms / 1000 for name, ms in times_ms.items()} | drawn
        return [sample(event) for event in self.events]

    def curve(self, event: Event) -> list[tuple[int, int]]:
        operations = self.clients.between("producer", event.begun_ms - BEFORE_MS, event.ended_ms)
        return summarise(event.broker, [(each.due_ms, each.wait_ms) for each in operations], event.begun_ms, BUCKET_MS).curve
