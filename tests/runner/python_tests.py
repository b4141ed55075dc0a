"""The jobs of the stage interop: the tests in Python, and Apache Kafka's own tests."""
import fractions
import json
import re
import shutil
import subprocess
import sys
import xml.etree.ElementTree

from tests.kafka_suite import results as kafka_results
from tests.runner import usage
from tests.runner.job import CORES, ROOT, Job, ending
from tests.runner.selection import ALL, LONG, QUICK, contains

STAGE = "interop"
FOLDERS = ("tests/compatibility", "tests/conformance", "tests/interop", "tests/differential", "tests/runner")
SOAK = "tests/soak"  # it mostly waits, so it has a job of its own, which runs beside the others
# These tests need only the program `hayward`, the newest release of Kafka, and the packages of the quick form.
IN_QUICK_FORM = ("tests/interop/kafka/test_first_cluster.py", "tests/compatibility", "tests/runner")
# A stopped job begins anew. In the long form, a test of these files takes up to half an hour, so each is a job of its own.
TEST_BY_TEST = ("tests/interop/systems/test_network.py", "tests/interop/systems/test_kubelet.py")
KAFKA_SUITE = "kafka_suite"
PYTEST = (sys.executable, "-m", "pytest", "-q", "-rs", "-p", "no:cacheprovider", "--color=no")


def collect(*options):
    """Returns the names of all tests, and the files that cannot be imported."""
    listed = subprocess.run([*PYTEST, "-rE", "--collect-only", *options, *FOLDERS, SOAK], cwd=ROOT, capture_output=True, text=True)
    lines = listed.stdout.splitlines()
    tests = [line for line in lines if line.startswith("tests/") and "::" in line.split()[0]]
    if not tests:
        sys.exit(f"pytest cannot list the tests:\n{listed.stdout}{listed.stderr}")
    return tests, [line.split()[1] for line in lines if line.startswith("ERROR tests/")]


def parts_of_the_long_form() -> list[tuple[str, fractions.Fraction]]:
    """The files or tests that are jobs, each with the cores that it occupies."""
    tests, broken = collect()
    alone = {test.partition("::")[0] for test in collect("-m", "alone")[0]}
    parts = {}
    for test in (*broken, *tests):
        file = test.partition("::")[0]
        at_once = 1 if file in alone else CORES if file in TEST_BY_TEST else CORES + 1
        if not file.startswith(SOAK):
            parts[test if file in TEST_BY_TEST else file] = fractions.Fraction(CORES, at_once)
    # pytest lists no test of a file that skips itself as a whole.
    files = {str(path.relative_to(ROOT)) for folder in FOLDERS for path in (ROOT / folder).rglob("test_*.py")}
    return [*parts.items(), *((file, fractions.Fraction(CORES)) for file in sorted(files - {part.partition("::")[0] for part in parts}))]


def choose(selection):
    """Nobody knows the tests of a file that cannot be imported. So it is chosen, and fails, if a name may mean any Python test."""
    names = selection.names_of_tests(STAGE)
    if not names:
        return []
    tests, broken = collect()
    chosen = selection.tests(STAGE, tests)
    if chosen or any(contains(file, name.partition("::")[0]) for file in broken for name in names):
        return chosen + broken
    return []


def count_report(job, report, outer=None):
    """Also counts the reports of tests that run pytest themselves. They name them in the property `nested_report`. Only the
    `outer` test can repeat their tests."""
    for case in xml.etree.ElementTree.parse(report).iter("testcase"):
        module, function = case.get("classname"), case.get("name")
        if function is None:  # the test was interrupted
            continue
        name = outer or (f"{module.replace('.', '/')}.py::{function}" if module else f"{function.replace('.', '/')}.py")
        if problems := [*case.iter("failure"), *case.iter("error")]:
            message = problems[0].get("message", "")
            if seed := re.search(r"HAYWARD_SEEDS=(\d+)", message):  # with this variable, a test with a new seed gets that seed's name
                name = re.sub(r"new\d*\]$", f"{seed[1]}]", name)
            job.fail(name, f"failed in {function}" if outer else "failed", message)
        elif (skipped := case.find("skipped")) is not None:
            job.skip(name, f"{module}.{function}", skipped.get("message", "") + (f" ({function})" if outer else ""))
        else:
            job.passed.append(name)
        for repeat in case.iterfind("properties/property[@name='repeated']"):
            job.repeated.append(f"{name}{f', {function}' if outer else ''}: {repeat.get('value')}")
        job.pages.update(page.get("value") for page in case.iterfind(f"properties/property[@name='{usage.PAGE}']"))
        for cost in () if outer else case.iterfind(f"properties/property[@name='{usage.CPU_SECONDS}']"):
            job.cpu_seconds_of_files[name.partition("::")[0]] += float(cost.get("value"))
        for nested in case.iterfind("properties/property[@name='nested_report']"):
            count_report(job, nested.get("value"), name)


class PythonTests:
    def __init__(self, selection, fail_fast):
        self.form, self.fail_fast = selection.form, fail_fast
        self.is_whole = selection.is_whole(STAGE)
        self.chosen = choose(selection)
        self.whole = {STAGE: selection.names.get(STAGE)}
        self.kafka_cases = selection.with_prefix(STAGE, f"{KAFKA_SUITE}:")
        self.has_kafka_suite = selection.has_job(STAGE, KAFKA_SUITE) or bool(self.kafka_cases)
        self.preparation = Job(STAGE, "kafka_releases", self.prepare, cores=0, whole=self.whole)  # it mostly waits for downloads
        self.preparation.is_preparation = True

    def has_tests(self):
        return self.is_whole or bool(self.chosen) or self.has_kafka_suite

    def needs_everything(self):
        """Whether the tests need more packages, programs and releases of Kafka than the quick form."""
        return self.has_kafka_suite or any(not test.startswith(IN_QUICK_FORM) for test in self.chosen)

    def first_jobs(self):
        return [self.preparation] if self.has_tests() else []

    def prepare(self, job):
        options = [] if self.needs_everything() else ["--newest"]
        if job.run([sys.executable, "-m", "tests.harness.prepare", *options], 1800) != 0 and shutil.which("mvn"):
            job.fail(None, "cannot be downloaded or started, so the tests with real Kafka cannot run")

    def jobs(self, folder):
        """The jobs that need the release build in `folder`."""
        jobs = [self.pytest("soak", folder, "-n", 2, SOAK, cores=0)] if self.is_whole and self.form != QUICK else []
        jobs += [self.kafka_suite(folder)] if self.has_kafka_suite else []
        # Most tests with Kafka wait most of the time, so there are more processes than cores.
        parallel = ("-n", CORES + 1, "--dist", "loadfile")
        if self.chosen:
            file = folder / "chosen-tests.json"
            file.write_text(json.dumps(self.chosen))
            files = dict.fromkeys(test.partition("::")[0] for test in self.chosen)
            jobs.append(self.pytest("chosen", folder, f"--chosen={file}", "--continue-on-collection-errors", *files))
        elif self.is_whole and self.form == QUICK:
            jobs.append(self.pytest("quick", folder, *parallel, *IN_QUICK_FORM))
        elif self.is_whole and self.form == ALL:
            jobs.append(self.pytest("all", folder, *parallel, *FOLDERS))
        elif self.is_whole:  # only the long form measures times
            jobs += [self.pytest(part, folder, part, cores=cores, whole={STAGE: [part]}) for part, cores in parts_of_the_long_form()]
            jobs.sort(key=lambda job: job.cores)  # the jobs that share the machine give the most results in a short time
        return jobs

    def pytest(self, name, folder, *options, cores=CORES, whole=None):
        def work(job):
            self.preparation.ended.wait()
            report = folder / ("pytest-" + re.sub(r"\W+", "-", name) + ".xml")
            report.unlink(missing_ok=True)
            # If a test runs for more than ten minutes, pytest prints its stack, which shows where it hangs.
            command = [*PYTEST, f"--junitxml={report}", "-o", "junit_family=xunit1", "-o", "faulthandler_timeout=600", *options]
            try:
                code = job.run(command + (["-x"] if self.fail_fast else []), 43200 if self.form == LONG else 7200, HAYWARD_BUILD=str(folder))
            finally:  # pytest also reports when it is interrupted
                if report.exists():
                    count_report(job, report)
            if code != 0 and not job.failures:
                job.fail(None, f"cannot be judged, because pytest {ending(code)}")
            if job.skipped and not job.passed:
                job.remark = "; ".join(re.findall(r"^SKIPPED \[\d+\] \S+ (.*)$", job.output(), re.M))
            if self.form == LONG and self.is_whole and report.exists():
                job.run([sys.executable, "tests/long_forms.py", *folder.glob("pytest-*.xml")], 60)
        return Job(STAGE, name if whole else f"pytest, {name}", work, cores, whole=whole or self.whole)

    def kafka_suite(self, folder):
        """The job for Apache Kafka's own tests. It waits most of the time, so it runs beside the other tests with Kafka."""
        def work(job):
            self.preparation.ended.wait()
            if shutil.which("mvn") is None:
                job.skip(KAFKA_SUITE, "tests.kafka_suite", "mvn is missing")
                return
            report = folder / "kafka-suite" / "results.jsonl"
            report.parent.mkdir(exist_ok=True)
            report.write_text(job.earlier_cases)
            job.file_of_cases = report
            options = self.kafka_cases or (["--all", "--jvms", 2] if self.form == LONG else [])
            options = [*options, "--resume"] if job.earlier_cases else options
            code = job.run([sys.executable, "-m", "tests.kafka_suite", *options], 14400 if self.form == LONG else 7200, HAYWARD_BUILD=str(folder))
            results = kafka_results.Results(report)
            for case in results.cases.values():
                if kafka_results.kind(case) in (kafka_results.PASSED, kafka_results.WITHOUT_PLUGIN):
                    job.passed.append(name_of(case))
            for case in results.failures():
                job.fail(name_of(case), f"failed in {kafka_results.title(case)}: {case['text'][:300]}")
            if code != 0 and not job.failures:
                job.fail(None, f"{ending(code)}, though no test failed")
            for case in results.repeated():
                job.repeated += [f"{kafka_results.title(case)}: {' '.join(text.split())[:150]}" for text in results.failed_tries[case["id"]]]
        return Job(STAGE, KAFKA_SUITE, work, CORES if self.form == LONG else 0, whole=self.whole if self.kafka_cases else None)


def name_of(case):
    if case["class"] == "control":
        return KAFKA_SUITE
    return f"{KAFKA_SUITE}:{case['class'].rpartition('.')[2]}.{case['method']}".rstrip(".")
