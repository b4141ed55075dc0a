#!/usr/bin/env python3
"""Measures three combined nodes, with Hayward and with Java as their controllers: a killed or frozen node, a rolling restart, and the memory.

    bench/combined.py [--rounds 5] [--kinds hayward,java]

The nodes have a static quorum and default timeouts, and the producer is that of broker_crash.py. In each round, the JVM of a follower
and then that of the leader gets SIGKILL, and then all nodes are restarted in turn. A restart lasts until the node's replicas are in sync.
After all rounds, the leading node freezes three times for each round, with ten calm seconds before each freeze.
The memory is the proportional set size of a node's processes, with the whole heap in use, as on a broker that has run for a while.

Writes combined.{json,md} (see --out). Needs a release build, and the packages of `tools/install_dependencies.sh demo`.
"""
import argparse
import collections
import itertools
import pathlib
import random
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results  # noqa: E402
from bench.crash_trial import KAFKA_DEFAULTS, TOPIC, Producer, crash, measure_kinds, restore  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402
from tests.harness.combined import CombinedNode, CombinedNodes  # noqa: E402
from tests.harness.trio import consume  # noqa: E402

Samples = dict[str, list[float]]
LOST = "acknowledged records that were lost"


def memory_mb(node: CombinedNode) -> float:
    assert node.process
    texts = [pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in (node.process.pid, node.child()) if pid]
    return sum(int(text.partition("\nPss:")[2].split()[0]) for text in texts) * 1024 / 1e6


def measure_round(nodes: CombinedNodes, producer: Producer, chance: random.Random, samples: Samples) -> None:
    for role in ("follower", "leader"):
        restore(nodes, TOPIC)
        producer.wait_calm()
        time.sleep(chance.uniform(0, 2))  # so that the kill comes at any time between two heartbeats
        leader = nodes.describe()["leader"]
        victim = chance.choice([node for node in nodes.nodes if (node == leader) == (role == "leader")])
        samples[f"the producer's longest wait after the kill of a {role}, s"].append(crash(nodes, producer, victim).longest_wait_ms / 1000)
    restore(nodes, TOPIC)
    producer.wait_calm()
    samples["memory of a node, MB"] += map(memory_mb, nodes.nodes.values())
    begun, first = time.monotonic(), len(producer.records)
    for node in nodes.nodes:
        nodes.stop(node)
        nodes.start(node)
        nodes.wait_in_sync(TOPIC)
    samples["a rolling restart of all nodes, s"].append(time.monotonic() - begun)
    producer.wait_calm()
    samples["the producer's longest wait in that restart, s"].append(max(wait for _, wait in producer.records[first:]) / 1000)


def measure_kind(kind: str, cluster: Cluster, rounds: int) -> Samples:
    nodes = CombinedNodes(cluster, [kind] * 3, settings=KAFKA_DEFAULTS,
                          prepare=lambda node: node.options.extend([f"-Xms{node.heap}", "-XX:+AlwaysPreTouch"]))
    nodes.create(list(itertools.permutations(nodes.nodes)), "min.insync.replicas=2", name=TOPIC)
    producer, chance = Producer(nodes, TOPIC, cluster.folder / "producer.out"), random.Random(1)
    samples: Samples = collections.defaultdict(list)
    try:
        for number in range(1, rounds + 1):
            measure_round(nodes, producer, chance, samples)
            print(f"{kind}, round {number} of {rounds}:", *(f"{values[-1]:.2f}" for values in samples.values()), file=sys.stderr, flush=True)
        for number in range(3 * rounds):
            time.sleep(10)
            samples["from a freeze of the leader until the other brokers know a new topic, s"].append(nodes.freeze_leader(f"frozen-{number}"))
    finally:
        producer.process.kill()
        producer.process.wait()
    samples[LOST].append(len({*range(len(producer.records)), *producer.ahead} - set(map(int, consume(nodes, TOPIC)))))
    return samples


def markdown(runs: dict[str, Samples], conditions: str) -> str:
    lines = ["# Combined nodes", "", results.paragraph(f"Each cell has the median and the range. {conditions}"), "",
             f"| | samples | {' | '.join(controllers.NAMES[kind] for kind in runs)} |", "|---|--:|" + "--:|" * len(runs)]
    for row, first in next(iter(runs.values())).items():
        cells = [f"{statistics.median(run[row]):.3g} ({min(run[row]):.3g} to {max(run[row]):.3g})" for run in runs.values()]
        lines.append(f"| {row} | {len(first)} | {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5, help="for each kind; default: %(default)s")
    parser.add_argument("--kinds", default="hayward,java", help="kinds of controllers; default: %(default)s")
    results.add_options(parser, "combined")
    options = parser.parse_args()
    if options.rounds < 1 or not set(options.kinds.split(",")) <= {"hayward", "java"}:
        parser.error("expected at least one round, and the kinds hayward or java")
    load_before = controllers.load_average()
    runs = measure_kinds(options.kinds.split(","), lambda kind, cluster: measure_kind(kind, cluster, options.rounds))
    conditions = results.conditions(load_before, note=options.note)
    results.write(options.out, {"conditions": conditions, "kinds": runs}, markdown(runs, results.conditions_text("bench/combined.py", conditions)))
    return 1 if any(run[LOST][0] for run in runs.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
