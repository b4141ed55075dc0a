#!/usr/bin/env python3
"""Measures how long each broker is away during a rolling restart, with Hayward's controller and with Java's.

    bench/rolling_restart.py [--repeats 3] [--kinds hayward,java]

One controller and three real Kafka brokers run on this machine, with default timeouts. Every topic has a replica on each
broker. Clients create topics, consumer groups and transactions during the whole run. Each broker in turn gets SIGTERM and is
started again as soon as its process has ended. It is back when the metadata log says that it is unfenced. The next broker
follows when all replicas are in sync. Each rolling restart has a new cluster.

Writes build/results/rolling-restart.{json,md} (or --out). Needs a release build and what the interop tests need.
"""
import argparse
import collections
import pathlib
import statistics
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results  # noqa: E402
from tests.harness import jvm as jvm_module  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402
from tests.harness.client_work import ClientWork  # noqa: E402
from tests.harness.trio import REPLICAS_EVERYWHERE, Trio  # noqa: E402

DEFAULT_HEARTBEATS = {"broker.heartbeat.interval.ms": 2000}
MEASURED = {"ended_s": "the process has ended", "registered_s": "the new process is registered",
            "unfenced_s": "the broker is unfenced"}


def restart(trio, node):
    """Restarts one broker. Returns the seconds from SIGTERM until each step in MEASURED."""
    since, begun = trio.end_offset(), time.time()
    trio.stop(node)
    sample = {"broker": node, "ended_s": time.time() - begun}
    trio.start(node)
    trio.wait_all_in_sync()
    epoch = None
    for record in trio.controller.records(trio.jvm):
        data = record["data"]
        if record["offset"] < since or data.get("brokerId") != node:
            continue
        if record["type"] == "RegisterBrokerRecord":
            epoch, sample["registered_s"] = data["brokerEpoch"], record["timestamp"] / 1000 - begun
        elif data.get("fenced") == -1 and data.get("brokerEpoch") == epoch:
            sample["unfenced_s"] = record["timestamp"] / 1000 - begun
    return {key: round(value, 2) if isinstance(value, float) else value for key, value in sample.items()}


def rolling_restart(kind, folder, jvm):
    """One rolling restart of a new cluster. Returns its samples, how much the clients created, and their errors."""
    cluster = Cluster(folder, jvm)
    try:
        controller = cluster.java() if kind == "java" else cluster.hayward()
        trio = Trio(cluster, jvm, controller, {**REPLICAS_EVERYWHERE, **DEFAULT_HEARTBEATS})
        with ClientWork(jvm, trio.bootstrap, folder) as work:
            work.wait_for_each_kind()
            samples = [restart(trio, node) for node in trio.brokers]
            errors = collections.Counter(w["error"] for w in work.failed())
            return samples, len(work.done()) - len(work.failed()), errors
    finally:
        cluster.end()


def markdown(result):
    head = ("Seconds from SIGTERM to a broker until it is back, with default timeouts: median (shortest to longest). "
            "Clients repeat a failed attempt immediately.")
    lines = ["# Rolling restart of three brokers", "",
             results.paragraph(f"{head} {results.conditions_text('bench/rolling_restart.py', result['conditions'])}"), "",
             f"| controller | restarts | {' | '.join(MEASURED.values())} | topics, groups and transactions created during "
             "the restarts | failed attempts |",
             "|---|--:|" + "--:|" * (len(MEASURED) + 2)]
    for kind, found in result["kinds"].items():
        cells = []
        for key in MEASURED:
            values = sorted(s[key] for s in found["samples"])
            cells.append(f"{statistics.median(values):.1f} ({values[0]:.1f} to {values[-1]:.1f})")
        lines.append(f"| {controllers.NAMES[kind]} | {len(found['samples'])} | {' | '.join(cells)} | {found['created']} | "
                     f"{sum(found['failed'].values())} |")
    return "\n".join(lines) + "\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repeats", type=int, default=3, help="rolling restarts for each kind; default: %(default)s")
    parser.add_argument("--kinds", default="hayward,java", help="kinds of controllers; default: %(default)s")
    results.add_options(parser, "rolling-restart")
    options = parser.parse_args()
    found = {kind: {"samples": [], "created": 0, "failed": collections.Counter()} for kind in options.kinds.split(",")}
    load_before = controllers.load_average()
    jvm = jvm_module.Jvm()
    try:
        for repeat in range(options.repeats):
            for kind, total in found.items():
                with tempfile.TemporaryDirectory() as folder:
                    samples, created, failed = rolling_restart(kind, pathlib.Path(folder), jvm)
                print(f"{kind}, {repeat + 1} of {options.repeats}: {samples}, {created} created, {failed}",
                      file=sys.stderr, flush=True)
                total["samples"] += samples
                total["created"] += created
                total["failed"] += failed
    finally:
        jvm.stop()
    result = {"conditions": results.conditions(load_before, note=options.note), "kinds": found}
    results.write(options.out, result, markdown(result))


if __name__ == "__main__":
    main()
