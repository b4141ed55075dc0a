"""Kills a Kafka broker under load, once with Hayward's controllers and once with Java's, and shows how long a producer waits.

Three controllers, three unmodified brokers and the producer run on 127.0.0.1, with Kafka's default timeouts. Kafka comes from
Maven Central, and is kept in ~/.cache/hayward. Ctrl+C ends all processes, and deletes their data.

The exit code is 1 if the demo has failed or an acknowledged record was lost, and 2 for a wrong option.
"""
import argparse
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
# Ctrl+C can come during the imports, and is no error.
sys.excepthook = lambda kind, *details: None if kind is KeyboardInterrupt else sys.__excepthook__(kind, *details)

from bench.common import crash_trial  # noqa: E402
from bench.demo import display, guard, playground  # noqa: E402
from tests.harness import children, kafka_jars, processes  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402
from tests.harness.jvm import Jvm, compile_classes  # noqa: E402
from tests.harness.quorum import Quorum  # noqa: E402
from tests.harness.trio import REPLICAS_EVERYWHERE, Trio  # noqa: E402

FAILURES = (AssertionError, RuntimeError, OSError, subprocess.SubprocessError, kafka_jars.Unavailable)


def measure(kind: str, cluster: Cluster, kills: int) -> tuple[Trio, crash_trial.Run]:
    display.heading(f"With {display.NAMES[kind]} controllers")
    print("Starting three controllers ...")
    quorum = Quorum(cluster, cluster.jvm, [kind] * 3, make=playground.make_controller)
    leader = quorum.leader()
    if kind == "hayward":
        print(f"You can watch on the status page: {playground.page(leader)}")
    print(f"Starting three brokers of Apache Kafka {kafka_jars.DEFAULT_VERSION} ...")
    trio = crash_trial.start_brokers(cluster, quorum, REPLICAS_EVERYWHERE)
    print(f"Starting a producer that writes {1000 // crash_trial.INTERVAL_MS} records per second to six partitions, acks=all ...")
    return trio, crash_trial.measure(trio, kills, display.crash_live)


def has_reported_ends() -> bool:
    """The quorum hides the crash of one controller, but the demo must not."""
    if ends := children.take_unasked_ends():
        print(f"error: {ends}", file=sys.stderr)
    return bool(ends)


def play(folder: pathlib.Path, kills: int, keep: bool) -> int:
    begun, jvm = time.monotonic(), Jvm()
    ours, theirs = Cluster(folder / "hayward", jvm), Cluster(folder / "java", jvm)
    trio, with_hayward = measure("hayward", ours, kills)
    if keep:  # six brokers would need too much memory, and would disturb the measurement
        for node in [node for node, broker in trio.brokers.items() if broker.alive()]:
            trio.stop(node)
    else:
        ours.end()
    _, with_java = measure("java", theirs, kills)
    theirs.end()
    display.results({"hayward": with_hayward, "java": with_java}, time.monotonic() - begun)
    if has_reported_ends() or with_hayward.lost or with_java.lost:
        return 1
    if not keep:
        print("\nTo keep Hayward's cluster running and try it yourself: tools/demo.sh --keep")
        return 0
    playground.Playground(folder, trio).serve()


def explain_failure(folder: pathlib.Path, kills: int, keep: bool) -> int:
    try:
        return play(folder, kills, keep)
    except FAILURES as failure:
        print(f"error: the demo has failed. It needs Java 17 or newer, and 4 GB of memory.\n{failure}", file=sys.stderr)
        has_reported_ends()
        return 1


def main() -> int:
    parser = argparse.ArgumentParser("tools/demo.sh", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("--keep", action="store_true", help="afterwards, keep Hayward's cluster running, and say what to try next")
    parser.add_argument("--kills", type=int, default=1, metavar="N", help="kill N brokers with each kind of controller (default: %(default)s)")
    parser.add_argument("--check-options", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.kills < 1:
        parser.error(f"argument --kills: expected at least 1, found {options.kills}")
    if options.check_options:
        return 0
    try:
        processes.HAYWARD.stat()
        print(f"Getting Apache Kafka {kafka_jars.DEFAULT_VERSION} from Maven Central, unless it is in {kafka_jars.cache_dir()} ...")
        compile_classes(kafka_jars.DEFAULT_VERSION)
    except FAILURES as failure:
        print(f"error: the demo needs a build of Hayward, a JDK 17 or newer, and Maven with access to Maven Central.\n{failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return guard.run(lambda folder: explain_failure(folder, options.kills, options.keep))


if __name__ == "__main__":
    sys.exit(main())
