#!/usr/bin/env python3
"""Installs and builds what the tests need, and runs them. The last line is "N passed, N failed, N skipped".

Without options, it runs the quick form: the unit tests, the simulators with fewer seeds, the compatibility tests, and one real cluster.

Stages: tidy, unit (g++ release, hostile requests, clang-tidy), interop (real Kafka), sanitize (clang, address + undefined, and the
fuzzers), threads (clang, thread sanitizer). A stage that cannot be built counts as failed.

The long form takes hours. So it records the commit at which each test has passed, and the next run goes on with the rest.

The exit code is 1 after a failure or an interruption, and 3 if nothing has failed, but tests are still missing.

examples:
  tools/test.sh --changed main                    the tests for what this branch has changed
  tools/test.sh LeaseTable                        all tests with this text in their name
  tools/test.sh tests/interop/kafka/quorum -x     a folder of Python tests, until the first failure
  HAYWARD_SEED=7 tools/test.sh test_sim_quorum    one seed of a simulator
  tools/test.sh --long fuzz_log                   one test, by the name in its line of the output
  tools/test.sh --long --minutes 120              the next two hours of the long form
"""
import argparse
import asyncio
import itertools
import math
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from tests.harness.kafka_jars import cache_dir  # noqa: E402
from tests.runner import changes, ctest, names  # noqa: E402
from tests.runner.commands import Commands, duration, show_status  # noqa: E402
from tests.runner.ctest import ROOT, STAGES  # noqa: E402
from tests.runner.record import LongRecord, Repeat, load_repeats, present_commit, save_repeats, variables_of_this_run  # noqa: E402
from tests.runner.stages import CORES, Selection, Stages, folder_of, presets_of  # noqa: E402

EXIT_NOT_COMPLETE = 3
FAILED_TESTS = ROOT / "build/failed-tests.json"


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tools/test.sh", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only the C++ and Python tests whose names contain one of these texts")
    parser.add_argument("--all", action="store_true", help="run what CI runs: all stages but threads")
    parser.add_argument("--changed", nargs="?", const="HEAD", metavar="REV",
                        help="run the tests of --all for the changes since REV (default: HEAD); the sanitizers only with --all or --only")
    parser.add_argument("--only", choices=STAGES, action="append", help="run this stage only, as in --all or --long (may be repeated)")
    parser.add_argument("--long", action="store_true", help="the long form: every test, more seeds, longer loads and fuzzing")
    parser.add_argument("--minutes", type=float, default=math.inf, metavar="N", help="stop after this time")
    parser.add_argument("--first", action="append", default=[], metavar="TEST",
                        help="with --long: begin each stage with the tests whose names contain this text (may be repeated)")
    of_record = parser.add_mutually_exclusive_group()
    of_record.add_argument("--missing", action="store_true", help="with --long: run nothing, and say what the record lacks")
    of_record.add_argument("--again", action="store_true", help="with --long: discard the record, and begin anew")
    parser.add_argument("-x", "--fail-fast", action="store_true", help="stop at the first failure")
    parser.add_argument("--failed", action="store_true", help="run the tests that have failed, and have not passed since")
    arguments = parser.parse_intermixed_args()
    if arguments.failed and (arguments.names or arguments.all or arguments.only or arguments.long):
        parser.error("--failed chooses the tests itself, so it cannot be combined with names, --all, --only or --long")
    if arguments.changed and (arguments.names or arguments.long or arguments.failed):
        parser.error("--changed chooses the tests itself, so it cannot be combined with names, --long or --failed")
    if (arguments.missing or arguments.again) and (not arguments.long or arguments.names or arguments.only):
        parser.error("--missing and --again are about the whole record, so they need --long, and cannot be combined with names or --only")
    if arguments.first and (not arguments.long or arguments.names):
        parser.error("--first orders the tests of the record, so it needs --long, and cannot be combined with names")
    if not arguments.minutes > 0:
        parser.error("--minutes must be above 0")
    if not all(map(names.simplified, arguments.names)):
        parser.error("an empty name would select every test")
    arguments.names = [name for argument in arguments.names for name in names.expanded(argument)]
    return arguments


def install_all_packages():
    if subprocess.run([ROOT / "tools/install_dependencies.sh", "test"]).returncode != 0:
        sys.exit(1)


class Run:
    """One command. With --failed, it has a selection for each form, stage and seed."""

    def __init__(self, arguments):
        self.arguments, self.commands = arguments, Commands(ROOT / "build/test-logs", self.add)
        self.results, self.problems, self.summary, self.is_unfinished = [], [], [], False
        self.repeats, self.record = load_repeats(FAILED_TESTS), None
        self.selection, self.variables, self.task, self.times_before = None, {}, None, os.times()
        self.changed = changes.changed_since(arguments.changed) if arguments.changed else []
        self.form = "long" if arguments.long else "all" if arguments.all or arguments.only or arguments.changed else "quick"

    def stop(self, problem):
        if not self.task.cancelling():
            self.problems += [problem] if problem else []
            self.is_unfinished = True
            self.task.cancel()

    def add(self, result):
        form, is_whole = self.selection.form, result.test in self.selection.whole
        self.results.append(result)
        if self.record and is_whole:
            self.record.add(result)
        self.repeats = [repeat for repeat in self.repeats if not repeat.is_settled_by(form, self.variables, result, is_whole)]
        for failure in result.failures:
            self.repeats.append(Repeat(form, result.test.stage, failure.name, self.variables, failure.seed))
            self.problems += [f"FAILED {result.test.title}: {failure.name} {failure.reason}", f"       {self.repeats[-1].command()}"]
        save_repeats(FAILED_TESTS, self.repeats)
        if result.failures and self.arguments.fail_fast:
            self.stop("The run was stopped at the first failure.")

    async def list_tests(self, form, stages):
        tests = []
        for preset in presets_of(form, stages):
            if await self.commands.step(f"configure: {preset}", ["cmake", "--preset", preset, "-DHAYWARD_TESTS=ON"]):
                tests += [test for test in ctest.tests_of(folder_of(preset)) if test.stage in stages]
        return tests

    async def test(self, form, stages, wanted):
        self.variables = variables_of_this_run()
        os.environ.update(HAYWARD_LONG="1" if form == "long" else "", HAYWARD_QUICK="1" if form == "quick" else "")
        if self.arguments.fail_fast:
            os.environ.update(GTEST_FAIL_FAST="1", PYTEST_ADDOPTS=os.environ.get("PYTEST_ADDOPTS", "") + " -x")
        if form != "quick":
            install_all_packages()
        tests = await self.list_tests(form, stages)
        self.selection = selection = Selection.for_changes(tests, self.changed) if self.changed else Selection.of(form, tests, wanted)
        tests, self.record = selection.whole, None
        for name in self.arguments.first:
            if not any(names.contains(test.title, name) for test in tests):
                self.problems.append(f"--first: no test has {name!r} in its name.")
                return
        if form == "long" and self.variables:
            print(f"The record of the long form is not used, because {min(self.variables)} changes what the tests do.")
        elif form == "long":
            self.record = LongRecord(cache_dir().resolve() / "long-form.jsonl", present_commit())
            if self.arguments.again:
                self.record.file.unlink(missing_ok=True)
            selection.whole = tests if wanted else self.record.to_run(tests)
        try:
            if not self.arguments.missing:
                await self.run_stages(selection)
        finally:
            if self.record and not wanted:
                self.summary = self.record.summary(tests)
                self.is_unfinished |= bool(self.record.missing(tests))

    async def run_stages(self, selection):
        if needs_more := selection.needs_more_than_quick():
            install_all_packages()
        if shutil.which("java") is None or shutil.which("mvn") is None:
            print("LEFT OUT: java or mvn is missing, so the tests with real Kafka cannot run")
        await Stages(self.commands, selection, needs_more, self.arguments.first).run()
        for text in () if self.commands.failed_steps else sorted(set(selection.texts) - selection.found):
            self.problems.append(f"No test has {text!r} in its name." + ("" if selection.form == "long" else " Some exist only with --long."))
            self.repeats = [repeat for repeat in self.repeats if (repeat.form, repeat.name) != (selection.form, text) or not self.arguments.failed]
            save_repeats(FAILED_TESTS, self.repeats)

    async def repeat_failures(self):
        def group_of(repeat):
            return repeat.form, repeat.stage, sorted((repeat.variables | repeat.seed).items())
        own = variables_of_this_run()
        for (form, stage, variables), group in itertools.groupby(sorted(self.repeats, key=group_of), group_of):
            for name in variables_of_this_run():
                del os.environ[name]
            os.environ.update(own | dict(variables))
            await self.test(form, [stage], [repeat.name for repeat in group])

    async def main(self):
        arguments, loop = self.arguments, asyncio.get_running_loop()
        has_threads = arguments.long or arguments.all and arguments.changed  # CI has no time for a third build
        form, stages = self.form, arguments.only or (STAGES if has_threads else STAGES[:4] if arguments.all else STAGES[:3])
        self.task = asyncio.create_task(self.repeat_failures() if arguments.failed else self.test(form, stages, arguments.names))
        for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGHUP):  # the commands have process groups of their own
            loop.add_signal_handler(number, self.stop, "The run was interrupted.")
        if arguments.minutes < math.inf:
            loop.call_later(60 * arguments.minutes, self.stop, None)
        progress = asyncio.create_task(self.commands.show_progress())
        await asyncio.wait([self.task])
        progress.cancel()
        show_status("")
        if not self.task.cancelled():
            self.task.result()
        elif not self.problems:
            print("The run was stopped, because its time was up.")

    def report(self):
        """Returns the exit code."""
        seconds, cpu_seconds = time.monotonic() - self.commands.begun, sum(os.times()[2:4]) - sum(self.times_before[2:4])
        passed, failed, skipped = (sum(len(getattr(result, what)) for result in self.results) for what in ("passed", "failures", "skipped"))
        failed += len(self.commands.failed_steps)
        self.problems += [f"FAILED {title}" for title in self.commands.failed_steps]
        repeated = [f"  {result.test.title}: {line}" for result in self.results for line in result.repeated]
        for line in self.commands.costs.summary() if self.form != "quick" and not self.arguments.names else ():
            print(line)
        print(f"It took {duration(seconds)} minutes; {CORES} cores were busy for {cpu_seconds / CORES / seconds:.0%} of this time "
              f"({cpu_seconds / 60:.1f} minutes of CPU).", f"Failures that were repeated or excused: {len(repeated)}", *repeated, sep="\n")
        print(*self.summary, *self.problems, f"{passed} passed, {failed} failed, {skipped} skipped", sep="\n")
        if self.is_unfinished and not self.problems:
            return EXIT_NOT_COMPLETE
        return 1 if self.problems or not (passed or self.summary or self.changed) else 0


def main():
    run = Run(parse_arguments())
    if run.arguments.failed and not run.repeats or run.arguments.changed and not run.changed:
        print("No test has failed." if run.arguments.failed else f"Nothing has changed since {run.arguments.changed}.")
        print("0 passed, 0 failed, 0 skipped")
        return 0
    with tempfile.TemporaryDirectory() as folder:  # a GoogleTest program that crashes does not remove its files
        os.environ["TEST_TMPDIR"] = folder
        asyncio.run(run.main())
    return run.report()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except BrokenPipeError:  # nobody reads the output any more, and the commands have been ended
        os._exit(1)
