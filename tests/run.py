#!/usr/bin/env python3
"""Installs and builds what the tests need, and runs them. The last line is "N passed, N failed, N skipped".

Without options, it runs the quick form: the unit tests, the simulators with fewer seeds, the compatibility tests, and one real cluster.

Stages: tidy, unit (g++ release, hostile requests, clang-tidy), interop (real Kafka), sanitize (clang, address + undefined, and the
fuzzers), threads (clang, thread sanitizer). A stage that cannot be built counts as failed.

The long form takes hours. So it records each job that has passed for the present source, and the next run goes on with the rest.

The exit code is 1 after a failure or an interruption, and 3 if nothing has failed, but jobs are still missing.

examples:
  tools/test.sh LeaseTable                        all tests with this text in their name
  tools/test.sh tests/interop/kafka/quorum -x     a folder of Python tests, until the first failure
  HAYWARD_SEED=7 tools/test.sh test_sim_quorum    one seed of a simulator
  tools/test.sh --long fuzz_log                   one job, by the name in its line of the output
  tools/test.sh --long --minutes 120              the next two hours of the long form
"""
import argparse
import math
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from tests.harness.kafka_jars import cache_dir  # noqa: E402
from tests.runner import googletest, long_only  # noqa: E402
from tests.runner.job import CORES, ROOT  # noqa: E402
from tests.runner.plan import Plan  # noqa: E402
from tests.runner.record import Record  # noqa: E402
from tests.runner.repeats import FailedTests, Repeat, selection_of, variables_of_this_run  # noqa: E402
from tests.runner.schedule import Schedule, costliest, duration  # noqa: E402
from tests.runner.selection import ALL, LONG, QUICK, STAGES, Selection, simplified  # noqa: E402
from tests.runner.source import Source  # noqa: E402

EXIT_NOT_COMPLETE = 3


def names_for(argument):
    """A path is accepted as the shell completes it. A C++ file stands for its tests."""
    file, separator, function = argument.partition("::")
    if "/" not in file or not os.path.exists(file) or not (path := pathlib.Path(file).resolve()).is_relative_to(ROOT):
        return [argument]
    if path.suffix == ".cc":
        return googletest.tests_in(path) or [argument]
    return [f"{path.relative_to(ROOT)}{'/' if path.is_dir() else ''}{separator}{function}"]


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tools/test.sh", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only the C++ and Python tests whose names contain one of these texts")
    parser.add_argument("--all", action="store_true", help="run all stages, as CI does")
    parser.add_argument("--only", choices=STAGES, action="append", help="run this stage only, as in --all or --long (may be repeated)")
    parser.add_argument("--long", action="store_true", help="the long form: every test, more seeds, longer loads and fuzzing")
    parser.add_argument("--minutes", type=float, default=math.inf, metavar="N", help="stop after this time")
    parser.add_argument("--first", action="append", default=[], metavar="JOB",
                        help="with --long: begin with the jobs whose names contain this text (may be repeated)")
    of_record = parser.add_mutually_exclusive_group()
    of_record.add_argument("--missing", action="store_true", help="with --long: run nothing, and say what the record lacks")
    of_record.add_argument("--again", action="store_true", help="with --long: discard the record of this source, and begin anew")
    parser.add_argument("-x", "--fail-fast", action="store_true", help="stop at the first failure")
    parser.add_argument("--failed", action="store_true", help="run the tests that have failed, and have not passed since")
    arguments = parser.parse_intermixed_args()
    if arguments.failed and (arguments.names or arguments.all or arguments.only or arguments.long):
        parser.error("--failed chooses the tests itself, so it cannot be combined with names, --all, --only or --long")
    if (arguments.missing or arguments.again) and (not arguments.long or arguments.names or arguments.only):
        parser.error("--missing and --again are about the whole record, so they need --long, and cannot be combined with names or --only")
    if arguments.first and (not arguments.long or arguments.names):
        parser.error("--first orders the jobs of the record, so it needs --long, and cannot be combined with names")
    if not arguments.minutes > 0:
        parser.error("--minutes must be above 0")
    if not all(map(simplified, arguments.names)):
        parser.error("an empty name would select every test")
    arguments.names = [name for argument in arguments.names for name in names_for(argument)]
    return arguments


def record_for(selection: Selection) -> Record | None:
    """Only whole jobs of the long form are recorded."""
    if selection.form != LONG or not all(map(selection.is_whole, selection.names)):
        return None
    if variables := variables_of_this_run():
        print(f"The record of the long form is not used, because {min(variables)} changes what the tests do.")
        return None
    if not (ROOT / ".git").exists():
        print("The long form keeps no record here, because only a clone of git can list its source.")
        return None
    return Record(cache_dir().resolve() / "long-form", Source(ROOT))


def plan_of(record: Record, fail_fast: bool) -> Plan:
    """Also loads the record. It must know what is missing in all stages, even if only some of them run."""
    plan = Plan(Selection(LONG, dict.fromkeys(STAGES, [])), fail_fast)
    record.load(plan.first_jobs())
    return plan


def show_missing(selection: Selection) -> int:
    if not (record := record_for(selection)):
        return 1
    plan_of(record, False)
    print(*record.summary(), sep="\n")
    return EXIT_NOT_COMPLETE if record.missing() else 0


def run_jobs(selection, fail_fast, deadline, record, first):
    """Returns the schedule, after its end."""
    os.environ["HAYWARD_LONG"] = "1" if selection.form == LONG else ""
    os.environ["HAYWARD_QUICK"] = "1" if selection.form == QUICK else ""
    os.environ[long_only.VARIABLE] = "1" if selection.form == ALL and selection.is_whole("interop") else ""
    plan = plan_of(record, fail_fast) if record else Plan(selection, fail_fast)
    if plan.needs_all_packages() and subprocess.run([ROOT / "tools/install_dependencies.sh", "test"]).returncode != 0:
        sys.exit(1)
    if shutil.which("java") is None or shutil.which("mvn") is None:
        print("LEFT OUT: java or mvn is missing, so the tests with real Kafka cannot run")
    options = (ROOT / "build/test-logs", fail_fast, deadline)
    schedule = record.schedule(selection.names, *options, first) if record else Schedule(plan.first_jobs(), *options)
    for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, schedule.interrupt)
    schedule.run()
    return schedule


def cpu_seconds_of_children():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class Runs:
    """The runs of one command. There are several if --failed must repeat different seeds."""

    def __init__(self, fail_fast, minutes=math.inf):
        self.fail_fast, self.failed_tests = fail_fast, FailedTests(ROOT / "build/failed-tests.json")
        self.jobs, self.problems, self.stopped, self.begun = [], [], False, time.monotonic()
        self.cpu_seconds_before = cpu_seconds_of_children()  # tools/test.sh may have installed packages
        self.deadline, self.is_unfinished, self.summary_of_record = self.begun + 60 * minutes, False, []

    def run(self, selection, repeated=(), again=False, first=()):
        if record := record_for(selection):
            record.lock()
            if again:
                record.discard()
            if new := [path for path, stamp in record.source.stamps.items() if stamp.is_new]:
                print(f"note: git does not know {new[0]}. Add it before a long run, because adding it begins a new record.", flush=True)
        schedule = run_jobs(selection, self.fail_fast, self.deadline, record, first)
        self.is_unfinished |= schedule.is_out_of_time
        if record:
            record = record.of_present_source()
            self.is_unfinished |= bool(record.missing(selection.names))
            self.summary_of_record = record.summary()
        self.jobs += schedule.ended
        self.stopped = schedule.stopped_at is not None
        failures = [(job, failure) for job in schedule.ended for failure in job.failures]
        for job, failure in failures:
            what = " ".join(filter(None, (failure.name, *failure.reason.split())))
            self.problems += [f"FAILED {job.title}: {what}", f"       {Repeat.of(selection.form, job, failure).command()}"]
        if schedule.is_out_of_time:
            print("The run was stopped, because its time was up.")
        elif self.stopped:
            self.problems.append("The run was interrupted." if schedule.interrupted else "The run was stopped at the first failure.")
        is_complete = not self.stopped and not any(job.stage == "build" for job, _ in failures)
        if is_complete and not failures:
            self.problems += [f"No test has {name!r} in its name." for name in selection.not_found()]
        self.failed_tests.update(selection.form, schedule.ended, repeated if is_complete else ())

    def repeat_failures(self):
        own = variables_of_this_run()
        for repeats in self.failed_tests.groups():
            for name in variables_of_this_run():
                del os.environ[name]
            os.environ.update(own | repeats[0].environment())
            self.run(selection_of(repeats), repeats)
            if self.stopped:
                break

    def report(self):
        """Returns the exit code."""
        seconds = time.monotonic() - self.begun
        cpu_seconds = cpu_seconds_of_children() - self.cpu_seconds_before
        busy = cpu_seconds / CORES / seconds
        passed, failed, skipped = (sum(len(getattr(job, what)) for job in self.jobs) for what in ("passed", "failures", "skipped"))
        took = f"It took {duration(seconds)} minutes; {CORES} cores were busy for {busy:.0%} of this time ({cpu_seconds / 60:.1f} minutes of CPU)."
        print(*costliest(self.jobs), took, sep="\n")
        repeated = [f"  {job.title}: {line}" for job in self.jobs for line in job.repeated]
        print(f"Failures that were repeated or excused: {len(repeated)}", *repeated, sep="\n")
        print(*self.summary_of_record, *self.problems, f"{passed} passed, {failed} failed, {skipped} skipped", sep="\n")
        if self.is_unfinished and not self.problems:
            return EXIT_NOT_COMPLETE
        return 1 if self.problems or not (passed or self.summary_of_record) else 0


def main():
    arguments = parse_arguments()
    if arguments.missing:
        return show_missing(Selection.of(arguments))
    runs = Runs(arguments.fail_fast, arguments.minutes)
    if not arguments.failed:
        runs.run(Selection.of(arguments), again=arguments.again, first=arguments.first)
    elif runs.failed_tests.repeats:
        runs.repeat_failures()
    else:
        print("No test has failed.\n0 passed, 0 failed, 0 skipped")
        return 0
    return runs.report()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except BrokenPipeError:  # nobody reads the output any more, and the jobs have been ended
        os._exit(1)
