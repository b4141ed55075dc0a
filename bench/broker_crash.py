#!/usr/bin/env python3
"""Measures how long a producer waits when a broker is killed, with Hayward's controllers and with Java's.

    bench/broker_crash.py [--kills 20] [--kinds hayward,java] [--broker-setting replica.fetch.backoff.ms=100]

The controllers and three real brokers run on this machine, with default timeouts. Java's producer writes 100 records per
second with acks=all to six partitions with three replicas. Each broker in turn gets SIGKILL. When the producer has recovered,
the broker is started again and gets its leaderships back. At the end, every acknowledged record is read back.

Writes broker-crash.{json,md,svg} (see --out). Needs a release build, and the packages of `tools/install_dependencies.sh demo`.
"""
import argparse
import dataclasses
import itertools
import math
import pathlib
import statistics
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results, svg  # noqa: E402
from bench.crash_trial import BEFORE_MS, Kill, Producer, Run, crash, measure, measure_kinds, start_brokers  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402
from tests.harness.quorum import Quorum  # noqa: E402
from tests.harness.trio import Trio  # noqa: E402


def measure_kind(kind: str, cluster: Cluster, options: argparse.Namespace) -> Run:
    trio = start_brokers(cluster, Quorum(cluster, cluster.jvm, [kind] * options.controllers), dict(options.broker_setting))
    numbers = itertools.count(1)

    def crash_and_tell(trio: Trio, producer: Producer, node: int) -> Kill:
        kill = crash(trio, producer, node)
        print(f"{kind}, kill {next(numbers)} of {options.kills}: {kill.longest_wait_ms} ms", file=sys.stderr, flush=True)
        return kill
    return measure(trio, options.kills, crash_and_tell)


def plot(runs: dict[str, Run]) -> str:
    """Draws each kill as a thin line, and the median kill as a thick one."""
    points = [point for run in runs.values() for kill in run.kills for point in kill.curve]
    last_s, top_s = (math.ceil(max(values) / 1000) for values in zip(*points))
    right, bottom = svg.WIDTH - svg.RIGHT, svg.HEIGHT - svg.BOTTOM

    def x(ms: int) -> float:
        return round(svg.LEFT + (ms + BEFORE_MS) / (last_s * 1000 + BEFORE_MS) * (right - svg.LEFT), 1)

    def y(ms: int) -> float:
        return round(bottom - ms / (top_s * 1000) * (bottom - svg.TOP), 1)

    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {svg.WIDTH} {svg.HEIGHT}" font-family="sans-serif" font-size="12">',
           f'<rect width="{svg.WIDTH}" height="{svg.HEIGHT}" fill="#fff"/>',
           f'<text x="{svg.LEFT}" y="22" font-size="15">How long a record waits when one of three brokers is killed (6 partitions, acks=all)</text>',
           f'<text x="{(svg.LEFT + right) // 2}" y="{svg.HEIGHT - 12}" text-anchor="middle">when the record was sent; '
           'one line for each kill, the median is thick</text>']
    for s in range(0, top_s + 1, 1 + top_s // 8):
        out.append(f'<path d="M{svg.LEFT} {y(s * 1000)}H{right}" stroke="#ddd"/>'
                   f'<text x="{svg.LEFT - 8}" y="{y(s * 1000)}" dy="4" text-anchor="end">{s} s</text>')
    for s in range(0, last_s + 1, 1 + last_s // 10):
        label = f"{s} s" if s else "kill -9"
        out.append(f'<path d="M{x(s * 1000)} {svg.TOP}V{bottom}" stroke="#eee"/>'
                   f'<text x="{x(s * 1000)}" y="{bottom + 18}" text-anchor="middle">{label}</text>')
    for number, (kind, run) in enumerate(runs.items()):
        colour = svg.COLOURS[number]
        for kill in run.kills:
            style = 'stroke-width="2.5"' if kill is run.median_kill() else 'opacity="0.2"'
            line = " ".join(f"{x(at)},{y(wait)}" for at, wait in kill.curve)
            out.append(f'<polyline points="{line}" fill="none" stroke="{colour}" {style}/>')
        median_s = statistics.median(kill.longest_wait_ms for kill in run.kills) / 1000
        out.append(f'<text x="{right + 12}" y="{svg.TOP + 14 + 22 * number}" font-size="14" fill="{colour}">'
                   f'{controllers.NAMES[kind]}: {median_s:.2f} s</text>')
    return "\n".join([*out, "</svg>", ""])


def markdown(runs: dict[str, Run], conditions: str) -> str:
    lines = ["# A broker is killed", "", results.paragraph(f"The longest wait of a record after each kill, in seconds. {conditions}"), "",
             "| controller | kills | median | shortest | longest | acknowledged records | lost |", "|---|" + "--:|" * 6]
    for kind, run in runs.items():
        waits = [kill.longest_wait_ms / 1000 for kill in run.kills]
        lines.append(f"| {controllers.NAMES[kind]} | {len(waits)} | {statistics.median(waits):.2f} | {min(waits):.2f} | {max(waits):.2f} | "
                     f"{run.acknowledged} | {run.lost} |")
    return "\n".join(lines) + "\n"


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kills", type=int, default=20, help="for each kind; default: %(default)s")
    parser.add_argument("--kinds", default="hayward,java", help="kinds of controllers; default: %(default)s")
    parser.add_argument("--controllers", type=int, default=3, choices=(1, 3, 5), help="default: %(default)s")
    parser.add_argument("--broker-setting", type=setting, action="append", default=[], metavar="KEY=VALUE", help="can be repeated")
    results.add_options(parser, "broker-crash")
    options = parser.parse_args()
    if options.kills < 1 or not set(options.kinds.split(",")) <= {"hayward", "java"}:
        parser.error("expected at least one kill, and the kinds hayward or java")
    load_before = controllers.load_average()
    runs = measure_kinds(options.kinds.split(","), lambda kind, cluster: measure_kind(kind, cluster, options))
    changed = "".join(f" Brokers have `{key}={value}`." for key, value in options.broker_setting)
    conditions = results.conditions(load_before, note=f"Controllers: {options.controllers}.{changed} {options.note}".strip())
    result = {"conditions": conditions, "kinds": {kind: dataclasses.asdict(run) for kind, run in runs.items()}}
    results.write(options.out, result, markdown(runs, results.conditions_text("bench/broker_crash.py", conditions)))
    options.out.with_suffix(".svg").write_text(plot(runs))
    return 1 if any(run.lost for run in runs.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
