#!/usr/bin/env python3
"""Compares Hayward with Java's controller on one machine, under the same load.

First come three voters with mutual TLS and the authorizer, and Java with controller.quorum.append.linger.ms=0. Then comes one
voter, for which Java also runs with its default settings. `floor` is a minimal server with constant responses; it shows the cost
of the network, the kernel, OpenSSL, and a durable write on a majority.

    bench/side_by_side.py                                 five repeats, about 20 minutes
    bench/side_by_side.py --quick                         one repeat with shorter phases, about 6 minutes
    bench/side_by_side.py --only "three voters"           only those, about 9 minutes
    bench/side_by_side.py --baseline OLD/hayward          also another build
    bench/side_by_side.py --shards 1,2,4,8 --threads 6    on a machine with 16 cores
    bench/side_by_side.py --long                          also more rates, shards, and 200,000 and 30,000 partitions (15 minutes more)

Writes build/results/side-by-side.{md,json} (or --out) and percentile plots after each row, so an interrupted run has results, too.
All servers are warm (warm_up.py). They take turns, and each repeat begins with another one. The tables have medians, and the range
of each ratio. Needs what the interop tests need, 11,000 open files,
and a release build: `cmake --build build --target hayward floor`.
"""
import argparse
import atexit
import contextlib
import dataclasses
import datetime
import json
import pathlib
import resource
import signal
import statistics
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import busy, controllers, goals, production, ratios, results, rows, side_by_side_report, svg, watch  # noqa: E402
from tests.harness import children  # noqa: E402

RESULTS = results.FOLDER / "side-by-side"
PLOTS = (("production_heartbeats_10k_curve", "Three voters, mTLS: heartbeats of 300 brokers, 10,000 per second", "production-heartbeats"),
         ("production_create_one_curve", "Three voters, mTLS: CreateTopics, one client, one partition, RF 3", "production-create-topics"),
         ("heartbeats_10k_curve", "Heartbeats of 300 brokers, 10,000 per second", "heartbeats-10k"),
         ("heartbeats_30k_curve", "Heartbeats of 300 brokers, 30,000 per second", "heartbeats-30k"),
         ("create_one_curve", "CreateTopics, one client, one partition, RF 3", "create-topics"),
         ("death_living_curve", "Heartbeats of 300 brokers while 40 others with 200,000 partitions are killed", "death"))
LIMIT_S, LONG_LIMIT_S = 150, 900  # for one measurement with its warm-up
JAVA_WARM_UP_S = 85  # of one kind of Java, for all rows


def say(text):
    print(f"{datetime.datetime.now():%H:%M:%S} {text}", file=sys.stderr, flush=True)


class Findings:
    """All that a run has measured so far."""

    def __init__(self, kinds):
        self.kinds, self.samples, self.faults, self.busy = kinds, [], [], []

    def measure(self, bench, row, repeat, durations, limit_s):
        name, kinds, function, _ = row
        for kind in rotated(kinds, repeat):
            meter = busy.Meter()
            try:
                with watch.time_limit(limit_s):
                    self.samples.append((repeat, kind, function(bench, kind, durations)))
            except Exception as fault:  # continue with the next measurement
                self.faults.append(f"{name}, {kind}: {fault!r}"[:400])
                say(f"  {self.faults[-1]}")
            self.busy.append(meter.read(f"{name}: {controllers.NAMES.get(kind, kind)}"))
            say(f"  {self.busy[-1]['measurement']} ({self.busy[-1]['seconds']:.0f} s)")

    def by_kind(self, repeat=None):
        return {wanted: [figures for number, kind, figures in self.samples if kind == wanted and repeat in (None, number)]
                for wanted in self.kinds}

    def result(self):
        repeats = [{kind: {name: value for name, value in medians(samples).items() if not name.endswith("_curve")}
                    for kind, samples in self.by_kind(number).items()} for number in sorted({sample[0] for sample in self.samples})]
        compared = {name: {figure: dataclasses.asdict(ratio) for _, figure, _, _ in side_by_side_report.PRODUCTION_ROWS + side_by_side_report.ROWS
                           if (ratio := side_by_side_report.ratio(repeats, others, figure))}
                    for name, others in (("java_best", ratios.JAVA), ("baseline", ["baseline"]), ("floor", ["floor"]))}
        return {"faults": self.faults, "medians": {kind: medians(samples) for kind, samples in self.by_kind().items()},
                "samples": self.by_kind(), "repeats": repeats, "times_better": compared, "busy": self.busy,
                "goals": goals.judged(side_by_side_report.goals_of(repeats))}


def rotated(kinds, repeat):
    """No kind is always the first, or always follows the same row."""
    first = repeat % len(kinds)
    return kinds[first:] + kinds[:first]


def medians(samples):
    """The median of each figure, over all samples that have it. For curves: the median of each point."""
    figures = {}
    for sample in samples:
        for name, value in sample.items():
            figures.setdefault(name, []).append(value)
    return {name: median_curve(v) if name.endswith("_curve") else statistics.median(v) for name, v in figures.items()}


def median_curve(curves):
    return [[points[0][0], statistics.median(us for _, us in points)] for points in zip(*curves)]


def conditions(options, variants):
    return results.conditions(
        controllers.load_average(), busy_cores_before=controllers.busy_cores(1), variants=variants,
        java_options=" ".join(controllers.JAVA_OPTIONS), settings=options.set, threads=options.threads, build="release",
        repeats=options.repeats, quick=options.quick, tiny=options.tiny, long_repeats=options.long_repeats if options.long else 0,
        seconds=rows.Durations(options.quick, options.seconds).steady)


def write(result, out):
    out.parent.mkdir(parents=True, exist_ok=True)
    out.with_suffix(".json").write_text(json.dumps(result, indent=1) + "\n")
    plots = []
    for figure, title, suffix in PLOTS:
        curves = {controllers.NAMES[kind]: m[figure] for kind, m in result["medians"].items() if figure in m and kind in controllers.NAMES}
        if curves:
            path = out.with_name(f"{out.name}-{suffix}.svg")
            path.write_text(svg.percentile_plot(title, curves))
            plots.append((title, path.name))
    table = side_by_side_report.markdown(result, plots)
    out.with_suffix(".md").write_text(table)
    return table


def parse():
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--repeats", type=int, default=5)
    arguments.add_argument("--quick", action="store_true", help="one repeat, shorter phases")
    arguments.add_argument("--long", action="store_true", help="also more rates, shards, and the measurements with 200,000 and 30,000 partitions")
    arguments.add_argument("--long-repeats", type=int, default=1, help="repeats of those with partitions; default: %(default)s")
    arguments.add_argument("--only", help="only measurements whose name contains this text")
    arguments.add_argument("--tiny", action="store_true", help="tiny sizes for three voters, to try the command")
    arguments.add_argument("--kinds", help=f"some of {','.join(controllers.NAMES)}; default: all")
    arguments.add_argument("--baseline", type=pathlib.Path, help="the program `hayward` of another build")
    arguments.add_argument("--shards", help="numbers of shards to compare, or none; default: 1,2 with --long or --only")
    arguments.add_argument("--seconds", type=float, help="of each measured phase; default: 1.5, and 1 with --quick")
    arguments.add_argument("--threads", type=int, default=1, help="threads of the load generator")
    arguments.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting for Hayward; may be repeated")
    arguments.add_argument("--out", type=pathlib.Path, default=RESULTS)
    arguments.add_argument("--folder", help="parent of the servers' directories; default: the temporary directory")
    options = arguments.parse_args()
    if options.quick:
        options.repeats = 1
    options.kinds = options.kinds.split(",") if options.kinds else [k for k in controllers.NAMES if k != "baseline" or options.baseline]
    if not set(options.kinds) <= set(controllers.NAMES):
        arguments.error(f"expected some of {','.join(controllers.NAMES)}, found {','.join(options.kinds)}")
    if "baseline" in options.kinds and not (options.baseline and options.baseline.is_file()):
        arguments.error(f"expected a program after --baseline, found {options.baseline}")
    options.shards = options.shards or ("1,2" if options.long or options.only else "none")
    shards = [] if options.shards == "none" else options.shards.split(",")
    if not all(count.isdecimal() and 1 <= int(count) <= 64 for count in shards):
        arguments.error(f"expected numbers from 1 to 64 or none after --shards, found {options.shards}")
    options.shards = sorted({int(count) for count in shards})
    if min(options.repeats, options.threads) < 1 or (options.seconds is not None and not options.seconds > 0):
        arguments.error("expected numbers above 0 after --repeats, --threads and --seconds")
    return options


def plan(options, variants):
    """The steps of the run. Each has the number of its repeat, a row with the wanted kinds, and the time limit."""
    def chosen(candidates):
        wanted = [(name, [kind for kind in kinds if kind in options.kinds or kind in variants], *rest) for name, kinds, *rest in candidates]
        return [row for row in wanted if row[1] and (options.only or "") in row[0]]
    limit_s = LIMIT_S + 10 * (options.seconds or 0)
    one_voter = rows.SHORT + (rows.MORE if options.long or options.only else ()) + rows.of_variants(variants)
    steps = [(number, row, limit_s + 3 * production.JAVA_WARM_UP_S) for number in range(options.repeats) for row in chosen(production.ROWS)]
    steps += [(number, row, limit_s) for number in range(options.repeats) for row in chosen(one_voter)]
    return steps + [(number, row, LONG_LIMIT_S) for number in range(options.long_repeats if options.long else 0) for row in chosen(rows.LONG)]


def has_three_voters(step):
    return step[1][0].startswith(production.NAME)


def warm_up_s(steps, findings):
    """For the kinds of Java that have not run yet."""
    begun = {(reading["measurement"].startswith(production.NAME), reading["measurement"].rpartition(": ")[2]) for reading in findings.busy}
    needed = {(has_three_voters(step), controllers.NAMES[kind]) for step in steps for kind in step[1][1] if kind in ratios.JAVA}
    return sum(production.JAVA_WARM_UP_S if is_trio else JAVA_WARM_UP_S for is_trio, _ in needed - begun)


def expected_s(steps, findings):
    """A measurement will take as long as the last time. The first time includes a warm-up, so then the row's own guess counts."""
    def seconds(name, kind, guess):
        earlier = [reading["seconds"] for reading in findings.busy if reading["measurement"] == f"{name}: {controllers.NAMES.get(kind, kind)}"]
        return earlier[-1] if len(earlier) > 1 else guess
    return sum(seconds(name, kind, guess) for _, (name, kinds, _, guess), _ in steps for kind in kinds)


def main():
    options = parse()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the paused servers are ended, too
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    variants = controllers.variants(options.shards if "hayward" in options.kinds else [])
    steps, findings = plan(options, variants), Findings([*controllers.NAMES, *variants])
    begun, before = time.monotonic(), conditions(options, variants)
    durations = rows.Durations(options.quick, options.seconds, options.tiny)

    def save():
        after = {"load_average_after": controllers.load_average(), "minutes": round((time.monotonic() - begun) / 60, 1)}
        return write({"conditions": {**before, **after}, **findings.result()}, options.out)

    with tempfile.TemporaryDirectory(dir=options.folder) as folder, contextlib.ExitStack() as stack:
        bench = controllers.Bench(pathlib.Path(folder), None, dict(pair.split("=", 1) for pair in options.set), options.threads,
                                  options.baseline and options.baseline.resolve(), variants)
        stack.enter_context(bench.exit_stack)
        try:
            for place, (number, row, limit_s) in enumerate(steps):
                if place > 0 and has_three_voters(steps[place - 1]) != has_three_voters(steps[place]):
                    bench.exit_stack.close()  # paused JVMs still take memory
                if place == 0 or number != steps[place - 1][0]:
                    left_s = expected_s(steps[place:], findings) + warm_up_s(steps[place:], findings)
                    say(f"repeat {number + 1}; the run needs about {left_s / 60:.0f} more minutes")
                findings.measure(bench, row, number, durations, limit_s)
                save()
        except KeyboardInterrupt:
            atexit.unregister(children.fail_script)  # Ctrl+C has also ended the servers
            findings.faults.append(f"The run was interrupted in repeat {number + 1}.")
    print(save())
    return 1 if findings.faults else 0


if __name__ == "__main__":
    sys.exit(main())
