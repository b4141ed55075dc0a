#!/usr/bin/env python3
"""Measures how long applications wait while brokers restart or crash, with Hayward's controllers and with Java's.

    bench/applications.py [--partitions 6,300,1500] [--repeats 2] [--kinds hayward,java]

Three controllers and three real brokers run on this machine, with default timeouts and Java's quick compiler. Java's producer,
librdkafka's producer and transactions write to random partitions of one topic, and a consumer in a group reads a small one.
Each broker in turn gets SIGTERM (stop), is started again at once (start), and gets its leaderships back from one call of
kafka-leader-election.sh (return). Then each gets SIGKILL (crash). The kinds take turns, and each turn has a new cluster.

Writes applications.{json,md} (see --out). Needs a release build, and the packages of `tools/install_dependencies.sh test`.
"""
import argparse
import contextlib
import functools
import itertools
import pathlib
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from bench import busy, controllers, results  # noqa: E402
from bench.broker_crash import setting  # noqa: E402
from bench.crash_trial import measure_kinds  # noqa: E402
from bench.waits import report  # noqa: E402
from bench.waits.lab import Lab  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402


def measure(options: argparse.Namespace, partitions: int, kind: str, cluster: Cluster) -> dict[str, Any]:
    with contextlib.ExitStack() as cleanup:
        lab, meter = Lab(cluster, cleanup, kind, partitions, dict(options.setting), dict(options.broker_setting), options.heap_gb), busy.Meter()
        victims = itertools.cycle([1] if options.heap_gb else lab.trio.brokers)
        for disturb in [lab.restart] * options.restarts + [lab.crash] * options.kills:
            disturb(next(victims))
        name = f"{kind} with {partitions} partitions"
        turn = {"kind": kind, "partitions": partitions, "busy_cores": lab.busy_cores, "others": meter.read(name), "samples": lab.samples()}
    print(f"{name} is done", file=sys.stderr, flush=True)
    return turn


def sizes(text: str) -> list[int]:
    return [int(word) for word in text.split(",")]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--partitions", type=sizes, default="6,300,1500", help="sizes of the topic; default: %(default)s")
    parser.add_argument("--kinds", default="hayward,java", help="kinds of controllers; default: %(default)s")
    parser.add_argument("--repeats", type=int, default=1, help="turns of each kind and size; default: %(default)s")
    parser.add_argument("--restarts", type=int, default=3, help="in each turn; default: %(default)s")
    parser.add_argument("--kills", type=int, default=3, help="in each turn; default: %(default)s")
    parser.add_argument("--heap-gb", type=int, default=0, help="give broker 1 so much used heap, and disturb only that broker")
    parser.add_argument("--setting", type=setting, action="append", default=[], metavar="KEY=VALUE", help="of the controllers; can be repeated")
    parser.add_argument("--broker-setting", type=setting, action="append", default=[], metavar="KEY=VALUE", help="can be repeated")
    results.add_options(parser, "applications")
    options = parser.parse_args()
    kinds = options.kinds.split(",")
    if min(*options.partitions, options.repeats, max(options.restarts, options.kills)) < 1 or not set(kinds) <= {"hayward", "java"}:
        parser.error("expected at least one partition and one event, and the kinds hayward or java")
    load_before = controllers.load_average()
    turns = [turn for partitions in options.partitions for _ in range(options.repeats)
             for turn in measure_kinds(kinds, functools.partial(measure, options, partitions)).values()]
    conditions = results.conditions(load_before, note=options.note)
    command = " ".join(["bench/applications.py", *sys.argv[1:]])
    results.write(options.out, {"conditions": conditions, "turns": turns}, report.markdown(turns, results.conditions_text(command, conditions)))


if __name__ == "__main__":
    main()
