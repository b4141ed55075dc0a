"""The jobs for GoogleTest programs."""
import dataclasses
import json
import pathlib
import re
import subprocess
import tempfile

from tests.runner.job import Job, ending
from tests.runner.selection import LONG, contains

# These tests have threads and use the real time, so they must not wait long for a core. Only these tests run with the thread
# sanitizer.
THREADED = ("test_ring", "test_net", "test_log", "test_driver", "test_oauth", "test_shards")
IN_REAL_TIME = (*THREADED, "test_http")
# These tests use a real ring. They run once with io_uring and once with epoll.
ON_BOTH_BACKENDS = ("test_log", "test_net", "test_shards")
# The other tests of the log have a simulated disk and no threads, so only the long form repeats them with epoll.
ON_A_REAL_DISK = ["test_log:RealLog.*"]
# A stopped job begins anew. In the long form, these programs can take hours with the sanitizers, so each test is a job of its own.
TEST_BY_TEST = ("test_sim_cluster",)
DEFINITION = re.compile(r"\bTEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\s*\)")
PASSED_TEST = r"^\[ RUN      \] .*\n(?:(?!\[ RUN      \] ).*\n)*?\[       OK \] .*\n|^\[(?:-{10}|={10})\].*\n\n?"


def tests_in(source):
    return [f"{suite}.{test}" for suite, test in DEFINITION.findall(source.read_text())]


@dataclasses.dataclass
class Program:
    path: pathlib.Path
    sources: list

    @property
    def name(self):
        return self.path.name

    def may_have(self, name):
        """Whether `name` may select a test of this program. The sources tell this, so other programs need not be built."""
        defined = [test for source in self.sources for test in tests_in(source)]
        parts = re.split("[:/]", name)  # a test with parameters is called Prefix/Suite.Test/Value
        texts = [name, *(part for part in parts if re.fullmatch(r"\w+\.\w*", part)), *(parts[1:] if re.fullmatch(r"[A-Z]\w*/\w+", name) else ())]
        return any(contains(f"{self.name}:{test}", text) for test in defined for text in texts)

    def tests(self):
        """None if the program fails before its first test."""
        listed = subprocess.run([self.path, "--gtest_list_tests"], capture_output=True, text=True, errors="replace")
        if listed.returncode != 0:
            return None
        tests, suite = [], ""
        for line in listed.stdout.splitlines():
            word = line.partition("#")[0].strip()
            if line.startswith("  "):
                tests.append(f"{self.name}:{suite}{word}")
            else:
                suite = word
        return tests


def programs_of(folder):
    """The programs that a configured build can make (see hayward_register_test). The simulators take the longest, so they come first."""
    programs = []
    for line in (folder / "tests/programs.txt").read_text().splitlines():
        path, source_folder, *sources = line.split(";")
        programs.append(Program(pathlib.Path(path), [pathlib.Path(source_folder, source) for source in sources if source.endswith(".cc")]))
    return sorted(programs, key=lambda program: ("sim" not in program.name, program.path))


def reason_to_skip(test: str, output: str) -> str:
    """The report of GoogleTest 1.12 has no reasons."""
    of_test = output.partition(f"[ RUN      ] {test}\n")[2].partition("[  SKIPPED ]")[0]
    return of_test.partition(": Skipped\n")[2].strip() or "it gives no reason"


def count_report(job, program, report, fail_fast):
    for suite in json.loads(report.read_text())["testsuites"]:
        for test in suite["testsuite"]:
            short = f"{test['classname']}.{test['name']}"
            name = f"{program.name}:{short}"
            if "failures" in test:
                job.fail(name, message=" ".join(failure["failure"] for failure in test["failures"]))
                if fail_fast:  # the report calls all later tests skipped
                    return
            elif test.get("result") in ("SKIPPED", "SUPPRESSED"):
                job.skip(name, short, reason_to_skip(short, job.output()))
            else:
                job.passed.append(name)


def count_crash(job, program, code):
    """A program that crashes writes no report. Its output tells which test was running."""
    output = job.output()
    job.passed += [f"{program.name}:{test}" for test in re.findall(r"^\[       OK \] (\S+)", output, re.M)]
    for test in re.findall(r"^\[  FAILED  \] ([^\s,]+).* ms\)$", output, re.M):
        job.fail(f"{program.name}:{test}")
    _, began, last = output.rpartition("[ RUN      ] ")
    job.fail(f"{program.name}:{last.split()[0]}" if began else None, ending(code), last)


def work_of(program, backend, chosen, fail_fast):
    """`chosen` is None for all tests."""
    def work(job):
        job.noise = PASSED_TEST
        report = program.path.with_name(f"{job.log.stem}.json")
        report.unlink(missing_ok=True)
        options = [f"--gtest_output=json:{report}", "--gtest_color=no", *(["--gtest_fail_fast"] if fail_fast else [])]
        if chosen:
            options.append("--gtest_filter=" + ":".join(test.partition(":")[2] for test in chosen))
        with tempfile.TemporaryDirectory() as folder:  # a test that crashes does not remove its files
            code = job.run([program.path, *options], 3600, HAYWARD_TEST_BACKEND=backend, TEST_TMPDIR=folder)
        if not report.exists():
            count_crash(job, program, code)
            return
        count_report(job, program, report, fail_fast)
        if code != 0 and not job.failures:
            job.fail(None, f"{ending(code)}, though no test failed")
        if not (job.passed or job.failures or job.skipped):
            job.fail(None, "has run no test")
    return work


def jobs_of(stage, program, selection, fail_fast):
    if program.name in TEST_BY_TEST and selection.form == LONG and selection.is_whole(stage) and (parts := program.tests()):
        return [Job(stage, test, work_of(program, "io_uring", [test], fail_fast), patient=True, whole={stage: [test]}) for test in parts]
    tests = None if selection.is_whole(stage) else program.tests()
    chosen = tests and selection.tests(stage, tests)
    if chosen == []:
        return []
    if chosen == tests:
        chosen = None
    whole = {stage: chosen or [f"{program.name}:"]}
    if stage == "threads" and program.name == "test_log":
        backends = ("epoll",)  # with io_uring, the log has no threads that this stage could check
    else:
        backends = ("io_uring", "epoll") if program.name in ON_BOTH_BACKENDS else ("io_uring",)
    is_shortened = program.name == "test_log" and selection.is_whole(stage) and selection.form != LONG
    tests_with = {"io_uring": chosen, "epoll": ON_A_REAL_DISK if is_shortened else chosen}
    return [Job(stage, f"{program.name} with {backend}" if program.name in ON_BOTH_BACKENDS else program.name,
                work_of(program, backend, tests_with[backend], fail_fast), patient=program.name not in IN_REAL_TIME, whole=whole)
            for backend in backends]
