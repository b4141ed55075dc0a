#!/usr/bin/env python3
"""Times `hayward history --undo --apply` after one request has wiped the retention of many topics, with three voters of each program.

The floor is that request itself. The first runs only warm the controllers up."""
import argparse
import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from tests.harness import wire  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402
from tests.harness.incidents import create_topics, set_config  # noqa: E402
from tests.harness.jvm import Jvm  # noqa: E402
from tests.harness.quorum import Quorum  # noqa: E402
from tests.harness.single_voter import register_broker, succeed  # noqa: E402

WARM_UP_RUNS = 10


def wipe_and_undo(quorum: Quorum, topics: int) -> tuple[float, float]:
    since, port, wipe = quorum.wait_caught_up()["high_watermark"], quorum.leader().port, set_config(range(topics), None)
    begun = time.monotonic()
    wire.ask(port, wipe, 60)
    wiped = time.monotonic()
    told = succeed("history", "--since-offset", since, "--undo", "--apply", "--yes", "--controller", quorum.bootstrap)
    assert told["restored"] == topics, told
    return time.monotonic() - wiped, wiped - begun


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--topics", type=int, default=1000)
    parser.add_argument("--runs", type=int, default=9)
    arguments = parser.parse_args()
    print("| controllers | undo | floor |\n|---|--:|--:|")
    for kind in ("hayward", "java"):
        with tempfile.TemporaryDirectory(prefix="hayward-undo-") as folder:
            cluster = Cluster(pathlib.Path(folder), Jvm())
            try:
                quorum = Quorum(cluster, cluster.jvm, [kind] * 3, settings={"broker.session.timeout.ms": 3_600_000})
                register_broker(*quorum.addresses)
                wire.ask(quorum.leader().port, create_topics(range(arguments.topics)), 60)
                samples = [wipe_and_undo(quorum, arguments.topics) for _ in range(WARM_UP_RUNS + arguments.runs)][WARM_UP_RUNS:]
                print(f"| {kind} |", *(f"{statistics.median(column) * 1000:.0f} ms |" for column in zip(*samples)), flush=True)
            finally:
                cluster.end()
                cluster.jvm.stop()


if __name__ == "__main__":
    main()
