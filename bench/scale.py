#!/usr/bin/env python3
"""Draws time and memory from 20,000 to 2,000,000 partitions and from 50 to 5,000 brokers, and prints all figures as a table.

    bench/scale.py --baseline OLD/hayward                       this build, another build, Java and the floor
    bench/scale.py --largest --rounds 3 --baseline OLD/hayward  the largest sizes of the main rows, with medians and ranges
    bench/scale.py --rows cold,cold_snapshot,cold_tls           thousands of brokers start at once
    bench/scale.py --kinds hayward --rows mixed --minutes 60    memory under an hour of mixed load
    bench/scale.py --kinds java --rows tls --add                adds figures to the last results, or replaces them

Writes build/results/scale.{md,json} (or --out) and two plots after each measurement. If one fails, the others still run,
and the exit status is 1. Java comes last and gets as far as its time allows, which is no failure. Needs a release build
(`cmake --build build --target hayward floor`; in the folder build, or in $HAYWARD_BUILD), 11,000 open files, and 4 GB of
memory, or 14 GB with Java.
"""
import argparse
import dataclasses
import json
import pathlib
import resource
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import busy, controllers, results, watch  # noqa: E402
from bench.scaling import cold_start, crash, growth, lab, report, three_voters, traffic  # noqa: E402
from tests.harness import processes  # noqa: E402

Measurement = Callable[[lab.Lab, int], None]
# The rows of --largest, with the seconds that one build needs on two cores. Java gets furthest in this order.
MAIN_ROWS = {"downloads": 9, "describe": 6, "crash": 7, "writes": 3, "acls": 7, "topics": 9, "partitions": 22}


def rows(sizes: lab.Sizes) -> dict[str, tuple[Measurement, tuple[int, ...]]]:
    return {"writes": (traffic.writes, (0,)), "partitions": (growth.partitions, sizes.partitions),
            "brokers": (growth.brokers, sizes.brokers), "fetches": (traffic.fetches, (sizes.observers,)),
            "failover": (three_voters.failover, (0,)), "downloads": (traffic.downloads, (sizes.observers,)),
            "topics": (growth.topics, sizes.topics), "acls": (growth.acls, sizes.acls),
            "describe": (growth.describe_acls, (sizes.described_acls,)), "crash": (crash.crash, (sizes.crashed_replicas,)),
            "cold": (cold_start.empty, sizes.cold_brokers), "cold_snapshot": (cold_start.with_snapshot, (sizes.snapshot_brokers,)),
            "cold_tls": (cold_start.with_tls, sizes.cold_brokers[-1:]),
            "tls": (three_voters.tls_failover, sizes.brokers[-1:]), "mixed": (three_voters.mixed, (0,))}


def plan(options: argparse.Namespace, sizes: lab.Sizes) -> Iterator[tuple[str, str, Measurement, int]]:
    """The two builds take turns, because the speed of a machine changes, and each round begins with the other one.
    Java has one round, and does the largest of three sizes last."""
    known = rows(sizes)
    steps = [(row, known[row][0], size) for row in options.rows for size in known[row][1]]
    if "floor" in options.kinds:
        yield "floor", "floor", traffic.floor, 0
    for number in range(options.rounds):
        builds = ("baseline", "hayward") if number % 2 else ("hayward", "baseline")
        yield from ((kind, *step) for step in steps for kind in builds if kind in options.kinds)
    if "java" in options.kinds:
        yield from (("java", *step) for step in sorted(steps, key=lambda step: step[2] in known[step[0]][1][2:]))


def attempt(measurement: Measurement, at: lab.Lab, size: int, seconds: float) -> str | None:
    """Returns why the measurement is incomplete, or None."""
    try:
        with watch.time_limit(seconds):
            measurement(at, size)
        return None
    except Exception as fault:  # the other measurements still run
        return repr(fault)[:400]


def parse() -> argparse.Namespace:
    def numbers(text: str) -> tuple[int, ...]:
        return tuple(sorted({int(word) for word in text.split(",")}))

    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--baseline", type=pathlib.Path, help="the program `hayward` of another build")
    parser.add_argument("--kinds", help=f"some of {','.join(report.KINDS)}; default: all")
    parser.add_argument("--rows", help=f"some of {','.join(rows(lab.TINY))}; default: all")
    parser.add_argument("--largest", action="store_true", help=f"only the largest size of each row; without --rows: {','.join(MAIN_ROWS)}")
    parser.add_argument("--rounds", type=int, default=1, help="how often the builds do each measurement; default: %(default)s")
    parser.add_argument("--partitions", type=numbers, help="other sizes, separated by commas")
    parser.add_argument("--brokers", type=numbers, help="other sizes, separated by commas")
    parser.add_argument("--cold-brokers", type=numbers, help="other sizes of the cold start, separated by commas")
    parser.add_argument("--minutes", type=float, help=f"of the mixed load; default: {lab.Sizes.minutes}")
    parser.add_argument("--repeats", type=int, help=f"of restarts, failovers, crashes and downloads; default: {lab.Sizes.repeats}, and 1 for Java")
    parser.add_argument("--tiny", action="store_true", help="tiny sizes, to try the command")
    parser.add_argument("--limit", type=float, default=180, help="seconds for one measurement; default: %(default)s")
    parser.add_argument("--java-limit", type=float, default=60, help="the same for Java; default: %(default)s")
    parser.add_argument("--java-seconds", type=float, default=300, help="for all of Java's measurements; default: %(default)s")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting for both builds; may be repeated")
    parser.add_argument("--add", action="store_true", help="keep the figures in --out that this run does not measure")
    parser.add_argument("--folder", help="parent of the controllers' directories; default: the temporary directory")
    results.add_options(parser, "scale")
    options = parser.parse_args()
    options.rows = options.rows.split(",") if options.rows else list(MAIN_ROWS) if options.largest else list(rows(lab.TINY))
    options.kinds = options.kinds.split(",") if options.kinds else [k for k in report.KINDS if k != "baseline" or options.baseline]
    for chosen, known in ((options.rows, list(rows(lab.TINY))), (options.kinds, list(report.KINDS))):
        if not set(chosen) <= set(known):
            parser.error(f"expected some of {','.join(known)}, found {','.join(chosen)}")
    if "baseline" in options.kinds and not (options.baseline and options.baseline.is_file()):
        parser.error(f"expected a program after --baseline, found {options.baseline}")
    if any(size < 100 or size % 100 for size in options.partitions or ()) or min((*(options.brokers or ()), *(options.cold_brokers or ()), 4)) < 4:
        parser.error("expected partitions in multiples of 100, and at least 4 brokers")
    if options.rounds < 1:
        parser.error(f"expected at least one round, found {options.rounds}")
    return options


def say_estimate(options: argparse.Namespace, steps: list[tuple[str, str, Measurement, int]]) -> None:
    text = f"Measurements: {len(steps)}."
    if options.largest and not options.tiny and set(options.rows) <= set(MAIN_ROWS):
        seconds = sum(MAIN_ROWS[row] for kind, row, _, _ in steps if kind in ("hayward", "baseline"))
        text += f" Hayward needs about {seconds / 60:.1f} minutes." if seconds else ""
    if "java" in options.kinds:
        text += f" Java gets at most {options.java_seconds / 60:.1f} minutes."
    print(text, file=sys.stderr, flush=True)


def main() -> int:
    options = parse()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the controllers are ended, too
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    given = {name: vars(options)[name] for name in ("partitions", "brokers", "cold_brokers", "minutes", "repeats") if vars(options)[name]}
    sizes = dataclasses.replace(lab.TINY if options.tiny else lab.Sizes(), **given)
    if options.largest:
        sizes = dataclasses.replace(sizes, partitions=sizes.partitions[-1:], brokers=sizes.brokers[-1:],
                                    topics=sizes.topics[-1:], acls=sizes.acls[-1:], cold_brokers=sizes.cold_brokers[-1:])
    saved = options.out.with_suffix(".json")
    result = json.loads(saved.read_text()) if options.add and saved.exists() else {"figures": [], "incomplete": {}}
    if "conditions" in result and "mixed" not in options.rows:
        sizes.minutes = result["conditions"]["sizes"]["minutes"]
    result["conditions"] = results.conditions(controllers.load_average(), note=options.note, sizes=dataclasses.asdict(sizes), settings=options.set)
    java_left, failed = options.java_seconds, False
    steps, earlier = list(plan(options, sizes)), result["figures"]
    measured: report.Figures = []
    reasons: dict[str, str] = {}
    say_estimate(options, steps)
    for kind, row, measurement, size in steps:
        meter = busy.Meter()
        step, begun = f"{row} {size or ''}".strip() + f", {report.KINDS[kind]}", time.monotonic()
        seconds = min(options.java_limit, java_left) if kind == "java" else options.limit
        with tempfile.TemporaryDirectory(prefix="hayward-scale-", dir=options.folder) as folder:
            binary = options.baseline.resolve() if kind == "baseline" else processes.HAYWARD
            at = lab.Lab(kind, binary, pathlib.Path(folder), sizes, dict(pair.split("=", 1) for pair in options.set))
            more = 60 * sizes.minutes if row == "mixed" else 0
            reason = attempt(measurement, at, size, seconds + more) if seconds > 0 else "not tried, because Java's time was used up"
        took_s = time.monotonic() - begun
        java_left -= took_s if kind == "java" else 0
        print(f"{time.strftime('%H:%M:%S')} {step}: {reason or 'done'} ({took_s:.0f} s)", file=sys.stderr, flush=True)
        measured += at.figures
        result["figures"] = list({(f["name"], f["size"], f["kind"]): f for f in earlier + report.of_all_rounds(measured)}.values())
        result.setdefault("busy", []).append(meter.read(step))
        if step not in reasons:  # a failure in an earlier round stays in the report
            result["incomplete"].pop(step, None)
        if reason:
            result["incomplete"][step] = reasons[step] = reason
            failed = failed or kind != "java"
        result["conditions"]["load_average_after"] = controllers.load_average()
        report.write(options.out, result)
    print(report.write(options.out, result))
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
