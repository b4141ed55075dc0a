#!/usr/bin/env python3
"""Lets a catalogue of mishaps happen to a cluster with Hayward's controllers and to one with Java's, and compares the costs.

    bench/bad_days.py --if-different 3 --manual             all mishaps; also writes the table into bench/bad-days.md
    bench/bad_days.py --only broker-killed --repeats 5      --list has the names
    bench/bad_days.py --only disk-hangs --update --manual   replaces one row of the last results, and keeps the others
    bench/bad_days.py --if-different 3 --resume             continues the last run, until each row that differs has three samples

Writes bad-days.{json,md} after each mishap, and the servers' logs to bad-days-logs (see --out). The exit code is 1 if a mishap
could not be measured, or if a record with acks=all was lost. bench/bad-days.md explains the method and the columns.

Needs root for its own namespaces and loop devices, a release build, and what the interop tests need.
"""
import argparse
import contextlib
import dataclasses
import json
import pathlib
import signal
import sys
import tempfile
import time
import traceback
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import busy, controllers, results  # noqa: E402
from bench.mishaps import report  # noqa: E402
from bench.mishaps.catalogue import CATALOGUE, Mishap  # noqa: E402
from bench.mishaps.cluster import RunningCluster  # noqa: E402
from bench.mishaps.observation import Observation  # noqa: E402
from bench.mishaps.outcome import Outcome  # noqa: E402
from tests.harness import kafka_jars  # noqa: E402
from tests.harness.machine import Machine  # noqa: E402

MANUAL = ROOT / "bench/bad-days.md"


def say(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


class Results:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options, self.load_before = options, controllers.load_average()
        self.outcomes: dict[str, dict[str, list[Outcome]]] = {}
        self.problems: list[str] = []
        self.conditions = results.conditions(self.load_before, note=options.note)  # this starts a JVM, so it is done only once
        if options.update or options.resume:
            for name, kinds in json.loads(options.out.with_suffix(".json").read_text())["outcomes"].items():
                self.outcomes[name] = {kind: [Outcome(**fields) for fields in outcomes] for kind, outcomes in kinds.items()
                                       if options.resume or name not in options.only or kind not in options.kinds}

    def add(self, mishap: Mishap, kind: str, outcome: Outcome) -> None:
        self.outcomes.setdefault(mishap.name, {}).setdefault(kind, []).append(outcome)
        self.save()

    def is_due(self, mishap: Mishap, kind: str, number: int) -> bool:
        """Whether the sample with this number, from 1 on, is wanted and missing. Once a row has differed, it gets all its samples."""
        kinds = self.outcomes.get(mishap.name, {})
        if mishap.name not in self.options.only or len(kinds.get(kind, ())) >= number:
            return False
        first = {each: outcomes[:self.options.repeats] for each, outcomes in kinds.items()}
        return bool(number <= self.options.repeats) or report.differs(mishap, first)

    @contextlib.contextmanager
    def noting_failure(self, what: str) -> Iterator[None]:
        """One failure must not cost the other results."""
        try:
            yield
        except Exception:
            self.problems.append(f"{what}: {traceback.format_exc()}")
            say(self.problems[-1])

    def text(self) -> str:
        readings = [outcome.other_work for kinds in self.outcomes.values() for outcomes in kinds.values() for outcome in outcomes
                    if outcome.other_work]
        # The load average would show only the cluster's own work, and only that of the last run.
        conditions = {key: value for key, value in self.conditions.items() if not key.startswith("load_average")}
        head = ("Each cell is Hayward / Java, and waits are in seconds. "
                + ("Brokers and producers have short timeouts. " if self.options.short_timeouts else "")
                + f"{results.conditions_text('bench/bad_days.py', conditions)} {busy.notice(readings)}")
        shown = [mishap for mishap in CATALOGUE if mishap.name in (*self.options.only, *self.outcomes)]
        return f"{results.paragraph(head)}\n\n{report.tables(shown, self.outcomes)}"

    def save(self) -> None:
        self.conditions["load_average_after"] = controllers.load_average()
        result = {"conditions": self.conditions, "outcomes": self.outcomes, "problems": self.problems}
        self.options.out.parent.mkdir(parents=True, exist_ok=True)
        self.options.out.with_suffix(".json").write_text(json.dumps(result, indent=1, default=dataclasses.asdict) + "\n")
        self.options.out.with_suffix(".md").write_text(f"# Bad days\n\n{self.text()}")


def measure(mishap: Mishap, cluster: RunningCluster, found: Results, is_last: bool) -> bool:
    """Returns whether the cluster is fit for the next mishap."""
    what, measured = f"{cluster.kind}, {mishap.name}", False
    with found.noting_failure(what), contextlib.ExitStack() as cleanup:
        day, meter = Observation(cluster, cleanup), busy.Meter()
        mishap.happen(day)
        day.finish()
        day.outcome.other_work = meter.read(what)
        measured = True
    if not measured:
        return False
    with found.noting_failure(f"{what}, reading back"):
        day.read_back()
    found.add(mishap, cluster.kind, day.outcome)
    say(f"{what}: {report.summarize([day.outcome])} {day.outcome.remark}")
    if day.outcome.recovered and not is_last:
        with found.noting_failure(f"{what}, healing"):
            cluster.heal(day.outcome.healthy_fenced)
            return True
    return False


def run_catalogue(kind: str, mishaps: list[Mishap], machine: Machine, found: Results) -> None:
    """Uses one cluster for as long as it heals. If a cluster does not start, this kind is given up."""
    left, out = list(mishaps), found.options.out
    while left:
        count = len(left)
        with found.noting_failure(f"{kind}, the cluster"), contextlib.ExitStack() as cleanup:
            say(f"{kind}: starting a cluster")
            folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
            cluster = RunningCluster(kind, machine, folder, out.with_name(f"{out.name}-logs") / time.strftime(f"%H%M%S-{kind}"), cleanup,
                                     found.options.short_timeouts)
            while left and measure(left.pop(0), cluster, found, is_last=not left):
                pass
        if len(left) == count:
            return


def parse_options() -> argparse.Namespace:
    def words(text: str) -> list[str]:
        return text.split(",")
    names = [mishap.name for mishap in CATALOGUE]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--list", action="store_true", help="print the names of the mishaps")
    parser.add_argument("--only", type=words, default=names, metavar="NAME,...", help="default: all mishaps")
    parser.add_argument("--repeats", type=int, default=1, help="each repeat has new clusters, and the kinds take turns; default: 1")
    parser.add_argument("--if-different", type=int, default=0, metavar="N",
                        help="if one controller is worse in a row after the repeats, go on until it has N samples")
    parser.add_argument("--kinds", type=words, default="hayward,java", help="kinds of controllers; default: %(default)s")
    earlier = parser.add_mutually_exclusive_group()
    earlier.add_argument("--update", action="store_true", help="keep the results in --out for all other mishaps and kinds")
    earlier.add_argument("--resume", action="store_true", help="keep all results in --out, and take only the samples that they lack")
    parser.add_argument("--manual", action="store_true", help="write the table into bench/bad-days.md")
    parser.add_argument("--short-timeouts", action="store_true",
                        help="give brokers and producers the settings of docs/operating/failures.md")
    results.add_options(parser, "bad-days")
    options = parser.parse_args()
    if unknown := sorted(set(options.only) - set(names)):
        parser.error(f"there is no mishap {unknown[0]}; see --list")
    if options.repeats < 1 or not set(options.kinds) <= {"hayward", "java"}:
        parser.error("expected at least one repeat, and the kinds hayward or java")
    if options.short_timeouts and (options.manual or options.update or options.resume):
        parser.error("--short-timeouts cannot be combined with --manual, --update or --resume, because their tables are for the default settings")
    if (options.update or options.resume) and not options.out.with_suffix(".json").exists():
        parser.error(f"--update and --resume need the results of an earlier run in {options.out.with_suffix('.json')}")
    return options


def main() -> int:
    options = parse_options()
    if options.list:
        print("\n".join(f"{mishap.name:34}{mishap.title}" for mishap in CATALOGUE))
        return 0
    kafka_jars.lib()  # a download needs the machine's own network
    try:
        machine = Machine()
    except PermissionError:
        sys.exit("bench/bad_days.py cannot make its own namespaces; run it as root")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that disks are thawed and servers are ended
    found = Results(options)
    try:
        for number in range(1, max(options.repeats, options.if_different) + 1):
            for kind in options.kinds:
                run_catalogue(kind, [mishap for mishap in CATALOGUE if found.is_due(mishap, kind, number)], machine, found)
    finally:
        machine.end()
        found.save()
    print(found.text())
    if options.manual:
        MANUAL.write_text(report.fill(MANUAL.read_text(), found.text()))
    lost = any(outcome.lost.get("all") for kinds in found.outcomes.values() for outcomes in kinds.values() for outcome in outcomes)
    return 1 if found.problems or lost else 0


if __name__ == "__main__":
    sys.exit(main())
