#!/usr/bin/env python3
"""Installs and builds what the tests need, and runs them. The last line is "N passed, N failed, N skipped".

Without options, it runs the quick form: the unit tests, the simulators with fewer seeds, the compatibility tests, and one real cluster.

Stages: tidy, unit (g++ release, hostile requests, clang-tidy), interop (real Kafka), sanitize (clang, address + undefined, with short
fuzzing), threads (clang, thread sanitizer). A stage that cannot be built counts as failed.

examples:
  tools/test.sh LeaseTable                        all tests with this text in their name
  tools/test.sh tests/interop/kafka/quorum -x     a folder of Python tests, until the first failure
  HAYWARD_SEED=7 tools/test.sh test_sim_quorum    one seed of a simulator
  tools/test.sh --only sanitize fuzz_log          one job, by the name in its line of the output
"""
import argparse
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from tests.runner.job import CORES, ROOT  # noqa: E402
from tests.runner.plan import Plan  # noqa: E402
from tests.runner.schedule import Schedule, duration  # noqa: E402
from tests.runner.selection import LONG, QUICK, STAGES, FailedTests, Selection, command_that_repeats  # noqa: E402


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tools/test.sh", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only the C++ and Python tests whose names contain one of these texts")
    parser.add_argument("--all", action="store_true", help="run all stages, as CI does")
    parser.add_argument("--only", choices=STAGES, action="append", help="run this stage only, in full (may be repeated)")
    parser.add_argument("--long", action="store_true", help="the long forms: more seeds, longer loads and fuzzing")
    parser.add_argument("-x", "--fail-fast", action="store_true", help="stop at the first failure")
    parser.add_argument("--failed", action="store_true", help="run the tests that have failed, and have not passed since")
    arguments = parser.parse_intermixed_args()
    if arguments.failed and (arguments.names or arguments.all or arguments.only or arguments.long):
        parser.error("--failed chooses the tests itself, so it cannot be combined with names, --all, --only or --long")
    return arguments


def run(selection, fail_fast):
    """Returns the schedule, after its end."""
    os.environ["HAYWARD_LONG"] = "1" if selection.form == LONG else ""
    os.environ["HAYWARD_QUICK"] = "1" if selection.form == QUICK else ""
    plan = Plan(selection, fail_fast)
    if plan.needs_all_packages() and subprocess.run([ROOT / "tools/install_dependencies.sh", "test"]).returncode != 0:
        sys.exit(1)
    if shutil.which("java") is None or shutil.which("mvn") is None:
        print("LEFT OUT: java or mvn is missing, so the tests with real Kafka cannot run")
    schedule = Schedule(plan.first_jobs(), ROOT / "build/test-logs", fail_fast)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, schedule.interrupt)
    schedule.run()
    seconds, used = time.monotonic() - schedule.begun, resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"It took {duration(seconds)} minutes; {CORES} cores were busy for {(used.ru_utime + used.ru_stime) / CORES / seconds:.0%} of this time.")
    return schedule


def main():
    arguments = parse_arguments()
    failed_tests = FailedTests(ROOT / "build/failed-tests.json")
    selection = failed_tests.selection() if arguments.failed else Selection.of(arguments)
    if not selection.names:
        print("No test has failed.\n0 passed, 0 failed, 0 skipped")
        return 0
    schedule = run(selection, arguments.fail_fast)
    jobs = schedule.ended
    has_seen_all_tests = not schedule.stopped_at and not any(job.failures for job in jobs if job.name == "build")
    not_found = selection.not_found() if has_seen_all_tests else []
    failed_tests.update(selection.form, jobs, not_found)
    for job in jobs:
        for failure in job.failures:
            print(f"FAILED {job.title}: {failure.name} {' '.join(failure.reason.split())}")
            print(f"       {command_that_repeats(selection.form, job.stage, failure)}")
    for name in not_found:
        print(f"No test has {name!r} in its name.")
    if schedule.stopped_at:
        print("The run was interrupted." if schedule.interrupted else "The run was stopped at the first failure.")
    passed, failed, skipped = (sum(len(getattr(job, what)) for job in jobs) for what in ("passed", "failures", "skipped"))
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or not_found or schedule.interrupted or not (passed or selection.found) else 0


if __name__ == "__main__":
    sys.exit(main())
