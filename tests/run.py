#!/usr/bin/env python3
"""The test command: builds what each stage needs, runs the stages, adds up what passed, failed and was skipped.

Stages: tidy, unit (g++ release, hostile requests, clang-tidy), interop (real Kafka), sanitize (clang, address + undefined, with short
fuzzing), threads (clang, thread sanitizer). A stage that cannot be built counts as failed.

A stage consists of jobs, and the jobs of all stages share the cores (see Schedule).
"""
import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import xml.etree.ElementTree

import skips
from kafka_suite import results as kafka_results

ROOT = pathlib.Path(__file__).resolve().parents[1]
STAGES = ("tidy", "unit", "interop", "sanitize", "threads")
CORES = os.cpu_count() or 1
FUZZ_BYTES = 100_000  # maximum size of a fuzzer's input: room for three of the longest strings in Kafka's protocol (32,767 bytes)
# These tests have threads and use the real time, so they must not wait long for a core. Only these tests run with the thread
# sanitizer.
THREADED = ("test_ring", "test_net", "test_log", "test_driver", "test_oauth", "test_shards")
# These tests use a real ring. They run once with io_uring and once with epoll.
ON_BOTH_BACKENDS = ("test_log", "test_net", "test_shards")
# The targets of each build, and options for cmake. Simulations are slow with the address sanitizer, so only
# test_sim_cluster runs with it. This simulator also runs the code that the other simulators test.
BUILDS = {"release": ((), ()), "tsan": (THREADED, ()), "asan": (
    ("tests/unit/all", "tests/fuzz/all", "tests/hostile/all", "test_sim_cluster"), ("-DHAYWARD_FUZZ=ON", "-DHAYWARD_MUTANTS=ON"))}


class Job:
    """A part of a stage. `work(job)` runs commands, counts results, and may return jobs that can begin now.

    A job keeps `cores` cores busy. The result of a patient job does not depend on its speed. So it has the lowest
    priority, and uses the CPU time that other jobs leave, for example while they wait for Kafka."""

    def __init__(self, stage, name, work, cores=1, patient=False):
        self.stage, self.name, self.work, self.cores, self.patient = stage, name, work, cores, patient
        self.passed = self.failed = self.skipped = 0
        self.notes, self.output, self.ended = [], tempfile.TemporaryFile("w+", errors="replace"), threading.Event()
        self.seconds = self.cpu_seconds = 0

    def __call__(self):
        begun = time.monotonic()
        try:
            return self.work(self) or []
        except Exception:
            self.output.write(traceback.format_exc())
            self.fail("could not run")
            return []
        finally:
            self.seconds = time.monotonic() - begun
            self.ended.set()

    def run(self, command, timeout, **environment):
        """Returns the exit code, or None if the command did not end within `timeout` s."""
        command = [str(word) for word in (*(("nice", "-n", "19") if self.patient else ()), *command)]
        self.output.write(f"+ {' '.join(command)}\n")
        self.output.flush()
        process = subprocess.Popen(command, cwd=ROOT, stdout=self.output, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
                                   env={**os.environ, **environment})
        late = threading.Event()
        timer = threading.Timer(timeout, lambda: (late.set(), process.kill()))
        timer.start()
        _, status, used = os.wait4(process.pid, 0)
        timer.cancel()
        process.returncode = os.waitstatus_to_exitcode(status)
        self.cpu_seconds += used.ru_utime + used.ru_stime
        if late.is_set():
            self.output.write(f"did not end within {timeout} s\n")
            return None
        return process.returncode

    def count(self, code):
        """Counts a command that writes no test report as one test. `code` is its exit code."""
        if code == 0:
            self.passed += 1
        else:
            self.fail(f"ended with {code} (see its output)")

    def skip(self, test, reason=None):
        if os.environ.get("CI") and not skips.is_allowed(test, reason):
            self.fail(f"{test} was skipped, but tests/skips.py does not allow it: {reason or 'see its output'}")
        else:
            self.skipped += 1

    def fail(self, note):
        self.failed += 1
        self.notes.append(note)


class Schedule:
    """Runs jobs in parallel, and starts them in the given order. Patient jobs and other jobs have separate limits: each
    of the two groups may occupy all cores."""

    def __init__(self, jobs):
        self.waiting, self.running, self.ended = jobs, {}, []

    def next(self, patient):
        """The job that can begin now, or None."""
        occupied = sum(job.cores for job in self.running.values() if job.patient == patient)
        job = next((job for job in self.waiting if job.patient == patient), None)
        return job if job and (occupied == 0 or occupied + job.cores <= CORES) else None

    def run(self):
        with concurrent.futures.ThreadPoolExecutor(2 * CORES + 1) as threads:
            while self.waiting or self.running:
                while job := self.next(False) or self.next(True):
                    self.waiting.remove(job)
                    self.running[threads.submit(job)] = job
                    print(f".. {job.stage}: {job.name}", flush=True)
                for future in concurrent.futures.wait(self.running, return_when=concurrent.futures.FIRST_COMPLETED).done:
                    self.ended.append(self.running.pop(future))
                    self.waiting += future.result()
                    self.show(self.ended[-1])

    @staticmethod
    def show(job):
        job.output.seek(0)
        print(f"== {job.stage}: {job.name}: {job.passed} passed, {job.failed} failed, {job.skipped} skipped, "
              f"{job.seconds:.0f} s, {job.cpu_seconds:.0f} s of CPU")
        print(job.output.read(), end="", flush=True)
        job.output.close()


def build(preset, tests):
    """The work of a job that builds a preset. `tests(folder)` returns the jobs that need this build."""
    def work(job):
        folder = ROOT / ("build" if preset == "release" else f"build-{preset}")
        targets, options = BUILDS[preset]
        for command in (["cmake", "--preset", preset, "-DHAYWARD_TESTS=ON", "-DCMAKE_COMPILE_WARNING_AS_ERROR=ON", *options],
                        ["cmake", "--build", folder, *(("--target", *targets) if targets else ()), "--", "--quiet"]):
            # For ccache: preprocess each file once, not twice, and accept precompiled headers.
            if job.run(command, 5400, CCACHE_DEPEND="1", CCACHE_SLOPPINESS="pch_defines,time_macros") != 0:
                job.fail("does not build")
                return []
        return tests(folder)
    return work


def gtest(program, backend):
    def work(job):
        report = program.with_name(f"{program.name}-{backend}.json")
        report.unlink(missing_ok=True)
        with tempfile.TemporaryDirectory() as folder:  # a new folder, because some tests use constant file names
            code = job.run([program, "--gtest_brief=1", f"--gtest_output=json:{report}"], 3600, HAYWARD_TEST_BACKEND=backend, TEST_TMPDIR=folder)
        if not report.exists():
            job.fail(f"ended with {code} and no report")
            return
        tests = [test for suite in json.loads(report.read_text())["testsuites"] for test in suite["testsuite"]]
        failed = [f"{test['classname']}.{test['name']} failed" for test in tests if "failures" in test]
        skipped = [f"{test['classname']}.{test['name']}" for test in tests if test.get("result") in ("SKIPPED", "SUPPRESSED")]
        job.passed, job.failed, job.notes = len(tests) - len(failed) - len(skipped), len(failed), failed
        for test in skipped:
            job.skip(test)
        if code != 0 and not failed:
            job.fail(f"ended with {code} though no test failed")
    return work


def programs(stage, folder):
    """The jobs for the GoogleTest programs of a build. The simulators take the longest, so they begin first."""
    found = sorted((p for p in (folder / "tests").glob("**/test_*") if p.is_file() and os.access(p, os.X_OK)),
                   key=lambda p: ("sim" not in p.name, p))

    def backends(name):
        if stage == "threads" and name == "test_log":
            return ("epoll",)  # with io_uring, the log has no threads that this stage could check
        return ("io_uring", "epoll") if name in ON_BOTH_BACKENDS else ("io_uring",)

    return [Job(stage, f"{program.name} with {backend}", gtest(program, backend), patient=program.name not in THREADED)
            for program in found for backend in backends(program.name)]


def hostile_requests(stage, folder, *options):
    """Sends requests that try to use up all time and memory. For each fault, the program prints how to repeat it."""
    return Job(stage, "hostile requests", lambda job: job.count(job.run([folder / "tests/hostile/hostile_requests", *options], 14400)), patient=True)


def fuzz(fuzzer, folder, seconds):
    def work(job):
        corpus = ROOT / "tests" / "fuzz" / "corpus" / fuzzer.name.removeprefix("fuzz_")
        scratch = folder / "corpus" / fuzzer.name
        scratch.mkdir(parents=True, exist_ok=True)
        job.count(job.run([fuzzer, scratch, *([corpus] if corpus.exists() else []), f"-max_total_time={seconds}", "-print_final_stats=0",
                           "-verbosity=0", f"-max_len={FUZZ_BYTES}", f"-artifact_prefix={scratch}/", "-rss_limit_mb=2048", "-timeout=10"], seconds + 120))
    return work


def count_pytest_report(job, report):
    """Also counts the reports of tests that run pytest themselves. They name them in the property `nested_report`."""
    for case in xml.etree.ElementTree.parse(report).iter("testcase"):
        test = f"{case.get('classname')}.{case.get('name')}"
        if case.find("failure") is not None or case.find("error") is not None:
            job.fail(f"{test} failed")
        elif (skipped := case.find("skipped")) is not None:
            job.skip(test, skipped.get("message", ""))
        else:
            job.passed += 1
        for nested in case.iterfind("properties/property[@name='nested_report']"):
            count_pytest_report(job, nested.get("value"))


def script(stage, name, *command, **options):
    return Job(stage, name, lambda job: job.count(job.run([sys.executable, *command], 3600)), **options)


def pytest(name, folder, preparation, long, *options):
    """The job for the tests with Kafka that `options` select."""
    def work(job):
        preparation.ended.wait()
        report = folder / f"pytest-{name}.xml"
        report.unlink(missing_ok=True)
        # If a test runs for more than ten minutes, pytest prints its stack, which shows where it hangs.
        code = job.run([sys.executable, "-m", "pytest", "-q", "-ra", "--durations=30", "-p", "no:cacheprovider", f"--junitxml={report}",
                        "-o", "junit_family=xunit1", "-o", "faulthandler_timeout=600", *options,
                        "tests/compatibility", "tests/conformance", "tests/interop", "tests/differential"],
                       43200 if long else 3600, HAYWARD_BUILD=str(folder))
        if not report.exists():
            job.fail("pytest gave no report")
            return
        count_pytest_report(job, report)
        if code != 0 and job.failed == 0:
            job.fail(f"ended with {code} though no test failed")
        if long:
            job.run([sys.executable, "tests/long_forms.py", *folder.glob("pytest-*.xml")], 60)
    return Job("interop", name, work, CORES)


def kafka_suite(folder, preparation, long):
    """The job for Apache Kafka's own tests. It waits most of the time, so it runs beside the other tests with Kafka."""
    def work(job):
        preparation.ended.wait()
        if shutil.which("mvn") is None:
            job.skip("tests.kafka_suite", "mvn is missing")
            return
        report = folder / "kafka-suite" / "results.jsonl"
        report.unlink(missing_ok=True)
        code = job.run([sys.executable, "-m", "tests.kafka_suite", *(["--all"] if long else [])], 14400 if long else 1800,
                       HAYWARD_BUILD=str(folder))
        results = kafka_results.Results(report)
        job.passed = sum(kafka_results.kind(case) in (kafka_results.PASSED, kafka_results.WITHOUT_PLUGIN) for case in results.cases.values())
        for case in results.failures():
            job.fail(f"{kafka_results.title(case)} failed")
        if code != 0 and job.failed == 0:
            job.fail(f"ended with {code} though no test failed")
    return Job("interop", "Kafka's own tests", work, CORES if long else 0)


def jobs_of(stages, long):
    """The jobs that can begin immediately."""
    def prepare(job):
        if job.run([sys.executable, "-m", "tests.harness.prepare"], 1800) != 0 and shutil.which("mvn"):
            job.fail("cannot get the releases of Kafka, so the tests with real Kafka cannot run")
    preparation = Job("interop", "releases of Kafka", prepare, cores=0)  # it mostly waits for downloads

    def release(folder):
        # Without --long, a heartbeat may wait for 60 ms instead of 20 ms, because the test machine may be slow or busy.
        hostile = ("--sizes=1,250,33000,1048576,16000000,100000000", "--random-seconds=600",
                   f"--report={folder}/hostile-requests.md") if long else ("--step-ms=60",)
        # Most tests with Kafka wait most of the time, so there are more processes than cores.
        kafka = [kafka_suite(folder, preparation, long),
                 pytest("together", folder, preparation, long, "-m", "not alone", "-n", CORES + 1, "--dist", "loadfile"),
                 pytest("alone", folder, preparation, long, "-m", "alone")]
        clang_tidy = script("unit", "clang-tidy", "tests/tidy/linters.py", "--clang-tidy", folder, patient=True)
        return [*(kafka if "interop" in stages else []),
                *([hostile_requests("unit", folder, *hostile), clang_tidy, *programs("unit", folder)] if "unit" in stages else [])]

    def asan(folder):
        fuzzers = sorted(p for p in (folder / "tests" / "fuzz").glob("fuzz_*") if p.is_file())
        # hostile_requests forks a child for each trial. This is slow with the address sanitizer, so there are fewer trials.
        return [hostile_requests("sanitize", folder, "--only-random", "--random=300", "--sizes=1,33000"), *programs("sanitize", folder),
                *(Job("sanitize", fuzzer.name, fuzz(fuzzer, folder, 600 if long else 5)) for fuzzer in fuzzers)]

    def tsan(folder):
        return programs("threads", folder)

    wanted = {
        "tidy": [script("tidy", "house rules", "tests/tidy/tidy.py", cores=0), script("tidy", "linters", "tests/tidy/linters.py", cores=0)],
        "interop": [preparation],
        "unit or interop": [Job("build", "release", build("release", release), CORES)],
        "sanitize": [Job("build", "asan", build("asan", asan), CORES, patient=True)],
        "threads": [Job("build", "tsan", build("tsan", tsan), CORES, patient=True)]}
    return [job for needed_by, jobs in wanted.items() if set(needed_by.split()) & set(stages) for job in jobs]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=STAGES, action="append", help="run this stage only (may be repeated)")
    parser.add_argument("--long", action="store_true", help="the long forms: more seeds, longer loads and fuzzing")
    arguments = parser.parse_args()
    os.environ["HAYWARD_LONG"] = "1" if arguments.long else ""
    if shutil.which("java") is None or shutil.which("mvn") is None:
        print("LEFT OUT: java or mvn is missing, so the tests with real Kafka cannot run")
    begun, schedule = time.monotonic(), Schedule(jobs_of(arguments.only or STAGES, arguments.long))
    schedule.run()
    seconds, used = time.monotonic() - begun, resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"{seconds:.0f} s; {CORES} cores were busy for {(used.ru_utime + used.ru_stime) / CORES / seconds:.0%} of this time")
    for job in schedule.ended:
        for note in job.notes:
            print(f"FAILED {job.stage}: {job.name}:", re.sub(r"\s+", " ", note))
    passed, failed, skipped = (sum(getattr(job, what) for job in schedule.ended) for what in ("passed", "failed", "skipped"))
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
