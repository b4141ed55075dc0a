#!/usr/bin/env python3
"""Measures the longest step of three voters while they do work that grows with the cluster.

    bench/long_work.py [--partitions 2000000] [--topics 400] [--shards 2]

Creates the topics (replication factor 3), restarts a follower, and deletes all topics with one request. For each of
these phases, it reports the CPU time of the longest step on the leader and on a follower, and the number of elections.
Ends with status 1 if there was an election. Needs a release build of `hayward` (in the folder build, or in
$HAYWARD_BUILD), and for the default size about 2.5 GB of memory.
"""
import argparse
import pathlib
import struct
import sys
import tempfile
import time
import types
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results  # noqa: E402
from tests.harness import model_brokers, processes, quorum, scrape, wire  # noqa: E402

BROKERS = 12
DELETE_TOPICS = (20, 5)
TIMEOUT_S = 120
LONGEST = "hayward_longest_step_cpu_seconds"
PARTITIONS = "kafka_controller_kafkacontroller_globalpartitioncount"

Metrics = dict[str, float]


def longest_step_ms(before: Metrics, after: Metrics) -> float:
    """The longest step between two readings. If an earlier step was longer, the histogram gives an upper bound."""
    def added(name: str) -> float:
        return after[name] - before.get(name, 0)
    bounds = [float(name.split('"')[1]) for name in after
              if name.startswith("hayward_step_cpu_seconds_bucket") and added(name) == added("hayward_step_cpu_seconds_count")]
    return round(1000 * min(after[LONGEST], *bounds), 1)


class Voters:
    def __init__(self, folder: pathlib.Path, shards: int) -> None:
        self.quorum = quorum.Quorum(types.SimpleNamespace(folder=folder, started=[]), None, ["hayward"] * 3,
                                    settings={"hayward.shards": shards}, start=False)
        self.http = {node: processes.free_port() for node in self.quorum.nodes}
        self.before: dict[int, Metrics] = {}
        for node, process in self.quorum.nodes.items():
            process.settings["hayward.http.listener"] = f"127.0.0.1:{self.http[node]}"
            processes.write_properties(process.config, process.settings)

    def metrics(self) -> dict[int, Metrics]:
        return {node: scrape.metrics(port) for node, port in self.http.items()}

    def ask(self, request: bytes) -> bytes:
        answer: bytes | None = wire.ask(self.quorum.leader().port, request, TIMEOUT_S)
        if answer is None:
            raise SystemExit(f"the leader did not answer:\n{self.quorum.logs()}")
        return answer

    def create(self, names: list[str], partitions: int) -> None:
        for name in names:
            if error := wire.created(self.ask(wire.create_topics(name, partitions, 3, TIMEOUT_S * 1000))):
                raise SystemExit(f"CreateTopics of {name} failed with error {error}")

    def restart_follower(self) -> None:
        leader = self.quorum.leader().node_id
        node = next(node for node in self.quorum.nodes if node != leader)
        self.quorum.nodes[node].kill()
        self.before[node] = {}
        self.quorum.start(node)

    def delete(self, names: list[str]) -> None:
        body = wire.varint(len(names) + 1) + b"".join(map(wire.text, names)) + struct.pack(">i", TIMEOUT_S * 1000) + b"\0"
        self.ask(wire.frame(DELETE_TOPICS, body))

    def measure(self, work: Callable[[], None], partitions: int) -> dict[str, float]:
        """Does the work, and waits until all voters have this number of partitions."""
        self.before, first = self.metrics(), self.quorum.wait_caught_up()
        begun = time.monotonic()
        work()
        processes.wait_until(f"all voters have {partitions} partitions",
                             lambda: all(found.get(PARTITIONS) == partitions for found in self.metrics().values()), TIMEOUT_S, 0.2)
        seconds = time.monotonic() - begun
        time.sleep(2)  # snapshots and the freeing of memory continue
        longest = {node: longest_step_ms(self.before[node], after) for node, after in self.metrics().items()}
        return {"seconds": round(seconds, 1), "leader_step_ms": longest.pop(first["leader"]),
                "follower_step_ms": max(longest.values()), "elections": self.quorum.wait_caught_up()["epoch"] - first["epoch"]}


def run(voters: Voters, topics: int, each: int) -> dict[str, dict[str, float]]:
    names = [f"topic-{i}" for i in range(topics)]
    voters.quorum.start()
    brokers = model_brokers.ModelBrokers(voters.quorum.addresses, range(1, BROKERS + 1), processes.CLUSTER_ID).start_and_wait()
    try:
        return {"creation": voters.measure(lambda: voters.create(names, each), topics * each),
                "restart of a voter": voters.measure(voters.restart_follower, topics * each),
                "deletion": voters.measure(lambda: voters.delete(names), 0)}
    finally:
        brokers.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--partitions", type=int, default=2_000_000, help="in all topics together")
    parser.add_argument("--topics", type=int, default=400)
    parser.add_argument("--shards", type=int, default=2)
    results.add_options(parser, "long-work")
    arguments = parser.parse_args()
    if arguments.topics < 1 or not 1 <= (each := arguments.partitions // arguments.topics) < 10_000:
        parser.error("expected 1 to 9,999 partitions for each topic")
    load_average = controllers.load_average()
    with tempfile.TemporaryDirectory(prefix="hayward-long-work-") as temporary:
        voters = Voters(pathlib.Path(temporary), arguments.shards)
        try:
            phases = run(voters, arguments.topics, each)
        finally:
            for process in voters.quorum.nodes.values():
                process.kill()
    conditions = results.conditions(load_average, note=arguments.note, topics=arguments.topics,
                                    partitions=arguments.topics * each, shards=arguments.shards)
    lines = [f"# Long work: {arguments.topics} topics with {each} partitions each", "",
             results.paragraph(results.conditions_text("bench/long_work.py", conditions)), "",
             "| phase | seconds | longest step of the leader, at most (ms of CPU) | of a follower | elections |", "|---|--:|--:|--:|--:|"]
    lines += [f"| {name} | {' | '.join(map(str, phase.values()))} |" for name, phase in phases.items()]
    results.write(arguments.out, {"conditions": conditions, "phases": phases}, "\n".join(lines) + "\n")
    return 1 if any(phase["elections"] for phase in phases.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
