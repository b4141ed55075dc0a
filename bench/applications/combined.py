"""Three combined nodes with a static quorum and default timeouts, under one producer.

In each round, the JVM of a follower and then that of the leader gets SIGKILL, and then all nodes are restarted in turn. A restart lasts until
the node's replicas are in sync. After all rounds, the leading node freezes once for each round, with ten calm seconds before each freeze.
The memory is the proportional set size of a node's processes, with the whole heap in use, as on a broker that has run for a while."""
import itertools
import pathlib
import random
import time
from collections.abc import Callable

from bench.common.crash_trial import KAFKA_DEFAULTS, TOPIC, Producer, crash, restore
from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNode, CombinedNodes
from tests.harness.trio import consume

Note = Callable[[dict[str, float]], None]


def memory_mb(node: CombinedNode) -> float:
    assert node.process
    texts = [pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in (node.process.pid, node.child()) if pid]
    return sum(int(text.partition("\nPss:")[2].split()[0]) for text in texts) * 1024 / 1e6


def measure_round(nodes: CombinedNodes, producer: Producer, chance: random.Random, note: Note) -> None:
    for role in ("follower", "leader"):
        restore(nodes, TOPIC)
        producer.wait_calm()
        time.sleep(chance.uniform(0, 2))  # so that the kill comes at any time between two heartbeats
        leader = nodes.describe()["leader"]
        victim = chance.choice([node for node in nodes.nodes if (node == leader) == (role == "leader")])
        note({f"{role}_killed_s": crash(nodes, producer, victim).longest_wait_ms / 1000})
    restore(nodes, TOPIC)
    producer.wait_calm()
    for each in nodes.nodes.values():
        note({"memory_mb": memory_mb(each)})
    begun, first = time.monotonic(), len(producer.records)
    for node in nodes.nodes:
        nodes.stop(node)
        nodes.start(node)
        nodes.wait_in_sync(TOPIC)
    note({"roll_s": time.monotonic() - begun})
    producer.wait_calm()
    note({"roll_wait_s": max(wait for _, wait in producer.records[first:]) / 1000})


def measure(kind: str, cluster: Cluster, rounds: int, note: Note) -> None:
    nodes = CombinedNodes(cluster, [kind] * 3, settings=KAFKA_DEFAULTS,
                          prepare=lambda node: node.options.extend([f"-Xms{node.heap}", "-XX:+AlwaysPreTouch"]))
    nodes.create(list(itertools.permutations(nodes.nodes)), "min.insync.replicas=2", name=TOPIC)
    producer, chance = Producer(nodes, TOPIC, cluster.folder / "producer.out"), random.Random(1)
    try:
        for _ in range(rounds):
            measure_round(nodes, producer, chance, note)
        for number in range(rounds):
            time.sleep(10)
            note({"frozen_s": nodes.freeze_leader(f"frozen-{number}")})
    finally:
        producer.stop()
    lost = producer.acknowledged() - set(map(int, consume(nodes, TOPIC)))
    assert not lost, f"expected every acknowledged record, found that {len(lost)} are lost"
