"""The test command selects the right tests, loses no failure, and says how to repeat each one."""
import pathlib
import subprocess

import pytest

from tests.harness.children import Child
from tests.harness.processes import wait_until
from tests.runner import googletest, python_tests
from tests.runner.job import ROOT, Failure, Job
from tests.runner.repeats import FailedTests, Repeat, selection_of
from tests.runner.schedule import Schedule, costliest
from tests.runner.selection import ALL, LONG, QUICK, Selection

EXAMPLE = """
#include <gtest/gtest.h>
#include <cstdlib>
TEST(Lease, Ends) { std::puts("a line of a passing test"); }
TEST(Lease, EndsLate) {
  SCOPED_TRACE("HAYWARD_SEED=17");
  EXPECT_EQ(1 + 1, 3);
}
TEST(Lease, IsRenewed) {}
TEST(Log, Crashes) { std::abort(); }
TEST(Net, HasIpv6) { GTEST_SKIP() << "not on this machine"; }
class Disk : public testing::TestWithParam<int> {};
TEST_P(Disk, Syncs) {}
INSTANTIATE_TEST_SUITE_P(Sizes, Disk, testing::Values(1, 2));
"""


@pytest.fixture(scope="module")
def example(tmp_path_factory):
    folder = tmp_path_factory.mktemp("example")
    (folder / "example.cc").write_text(EXAMPLE)
    subprocess.run(["g++", "example.cc", "-o", "test_example", "-lgtest", "-lgtest_main"], cwd=folder, check=True)
    return googletest.Program(folder / "test_example", [folder / "example.cc"])


@pytest.fixture(autouse=True)
def no_variables(monkeypatch):
    monkeypatch.setattr("os.environ", {"PATH": "/usr/bin:/bin"})


@pytest.fixture(autouse=True)
def unwatched_children(monkeypatch):
    """The example programs crash on purpose, and it is the job that must notice."""
    monkeypatch.setattr("subprocess.Popen", Child.__base__)


def run_example(example, logs, *names, fail_fast=False):
    job, = googletest.jobs_of("unit", example, Selection(QUICK, {"unit": list(names)}), fail_fast)
    job.patient = False
    Schedule([job], logs).run()
    return job


def shell_job(name, script):
    return Job("unit", name, lambda job: job.count(job.run(["sh", "-c", script], 600)), cores=0)


def has_ended(pid_file):
    try:
        return pathlib.Path(f"/proc/{int(pid_file.read_text())}/stat").read_text().split()[2] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True


@pytest.mark.parametrize("name, expected", [
    ("is_renewed", ["Lease.IsRenewed"]),
    ("test_example:Lease.Ends", ["Lease.Ends"]),
    ("Sizes/Disk", ["Sizes/Disk.Syncs/0", "Sizes/Disk.Syncs/1"]),
    ("disk", ["Sizes/Disk.Syncs/0", "Sizes/Disk.Syncs/1"]),
    ("test_example:Sizes/Disk.Syncs/1", ["Sizes/Disk.Syncs/1"])])
def test_a_name_selects_its_tests(example, tmp_path, name, expected):
    assert example.may_have(name)
    job = run_example(example, tmp_path, name)
    assert job.passed == [f"test_example:{test}" for test in expected] and not job.failures


def test_a_name_that_selects_nothing_is_reported_and_builds_nothing(example):
    selection = Selection(QUICK, {"unit": ["Lease", "Snapshot"]})
    assert len(selection.tests("unit", example.tests())) == 3
    assert selection.not_found() == ["Snapshot"]
    assert not example.may_have("Snapshot")


def test_only_a_failure_has_details_and_its_command_has_the_seed(example, tmp_path, capsys):
    job = run_example(example, tmp_path, "Lease")
    shown = capsys.readouterr().out
    assert "2 passed, 1 failed" in shown and "1 + 1" in shown and "a line of a passing test" not in shown
    assert Repeat.of(QUICK, job, job.failures[0]).command() == "HAYWARD_SEED=17 tools/test.sh test_example:Lease.EndsLate"
    run_example(example, tmp_path, "IsRenewed")
    assert len(capsys.readouterr().out.splitlines()) == 1


def test_a_crash_names_its_test_and_loses_no_earlier_failure(example, tmp_path):
    job = run_example(example, tmp_path)
    assert [failure.name for failure in job.failures] == ["test_example:Lease.EndsLate", "test_example:Log.Crashes"]
    assert job.failures[1].reason == "ended with signal 6" and len(job.passed) == 2


def test_a_program_stops_at_its_first_failure(example, tmp_path):
    job = run_example(example, tmp_path, fail_fast=True)
    assert (len(job.passed), len(job.failures), job.skipped) == (1, 1, [])


def test_the_first_failure_stops_all_jobs_and_their_processes(tmp_path):
    child = tmp_path / "child"
    slow = shell_job("slow", f"sleep 600 & echo $! > {child}.new; mv {child}.new {child}; wait")
    failing = shell_job("failing", f"until [ -e {child} ]; do sleep 0.05; done; exit 3")
    later = shell_job("later", "true")
    failing.cores = later.cores = 1000
    schedule = Schedule([slow, failing, later], tmp_path, fail_fast=True)
    schedule.run()
    assert failing.failures == [Failure("failing", "ended with exit code 3")]
    assert slow.stopped and not slow.failures and not slow.passed
    assert schedule.waiting == [later]
    wait_until("the child of the stopped job has ended", lambda: has_ended(child))


def test_a_skip_in_cpp_has_its_reason(example, tmp_path):
    job = run_example(example, tmp_path, "HasIpv6")
    assert job.skip_reasons == ["test_example:Net.HasIpv6: not on this machine"] and job.has_unlisted_skip


def test_without_a_terminal_a_line_says_what_is_running_once_a_minute(tmp_path, capsys):
    job = shell_job("release", "echo '[12/405] Building'")
    job(tmp_path)
    schedule = Schedule([], tmp_path)
    schedule.running = {None: job}
    schedule.show_running()
    assert capsys.readouterr().out == ""
    schedule.shown_at -= 60
    schedule.show_running()
    schedule.show_running()
    line, = capsys.readouterr().out.splitlines()
    assert line.startswith("running ") and line.endswith("release 12/405")


def test_the_summary_names_the_costliest_jobs_and_files():
    jobs = [Job("interop", name, None) for name in ("cheap", "one.py", "pytest")]
    for job, files in zip(jobs, ({"cheap.py": 1}, {"one.py": 20}, {"a.py": 30, "b.py": 40})):
        job.cpu_seconds_of_files.update(files)
        job.cpu_seconds = sum(files.values())
    assert [line.strip() for line in costliest(jobs)] == [
        "The jobs with the most CPU time:", "70 s  interop: pytest", "20 s  interop: one.py",
        "The Python files with the most CPU time:", "40 s  b.py", "30 s  a.py"]


def test_the_report_of_pytest_has_the_pages_and_the_cpu_time_of_running_children(tmp_path):
    (tmp_path / "conftest.py").write_text(
        "from tests.runner.usage import Usage\n"
        "def pytest_configure(config): config.pluginmanager.register(Usage())\n")
    (tmp_path / "busy.py").write_text("import sys, time\nwhile time.process_time() < 0.3: pass\nprint(flush=True)\nsys.stdin.read()\n")
    (tmp_path / "test_guide.py").write_text(
        "import pathlib, subprocess, sys\n"
        "kept = [pathlib.Path('imported.md').read_text()]\n"
        "def test_steps():\n"
        "    kept.append(subprocess.Popen([sys.executable, 'busy.py'], stdin=subprocess.PIPE, stdout=subprocess.PIPE))\n"
        "    assert kept[-1].stdout.readline() and open('followed.md')\n")
    for page in ("imported.md", "followed.md", "other.md"):
        (tmp_path / page).touch()
    subprocess.run([*python_tests.PYTEST, "--junitxml=report.xml"], cwd=tmp_path, env={"PYTHONPATH": str(ROOT)}, check=True)
    job = Job("interop", "pytest", None)
    python_tests.count_report(job, tmp_path / "report.xml")
    assert job.pages == {"imported.md", "followed.md"} and job.cpu_seconds_of_files["test_guide.py"] > 0.2


def test_a_command_that_hangs_fails(tmp_path):
    job = Job("unit", "hanging", lambda job: job.count(job.run(["sleep", "600"], 0.1)))
    Schedule([job], tmp_path).run()
    assert job.failures == [Failure("hanging", "did not end in time")]


@pytest.mark.parametrize("in_ci", [False, True])
def test_the_report_of_pytest_gives_names_that_select_its_tests(tmp_path, monkeypatch, in_ci):
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/test_broken.py").write_text("import no_such_module\n")
    (tmp_path / "tests/test_values.py").write_text(
        "import pytest\n"
        "@pytest.mark.parametrize('value', ['good', 'bad 4.4', 'new'])\n"
        "def test_value(value): assert value == 'good', 'HAYWARD_SEEDS=5 differs'\n"
        "def test_left_out(): pytest.skip('for no reason')\n")
    subprocess.run([*python_tests.PYTEST, "--continue-on-collection-errors", "--junitxml=report.xml"], cwd=tmp_path, capture_output=True)
    monkeypatch.setenv("CI", "true" if in_ci else "")
    job = Job("interop", "pytest", None)
    python_tests.count_report(job, tmp_path / "report.xml")
    assert job.passed == ["tests/test_values.py::test_value[good]"]
    assert [Repeat.of(ALL, job, failure).command() for failure in job.failures] == [
        "tools/test.sh --only interop tests/test_broken.py",
        "HAYWARD_SEEDS=5 tools/test.sh --only interop 'tests/test_values.py::test_value[bad 4.4]'",
        "HAYWARD_SEEDS=5 tools/test.sh --only interop 'tests/test_values.py::test_value[5]'",
        *(["tools/test.sh --only interop tests/test_values.py::test_left_out"] if in_ci else [])]


@pytest.mark.parametrize("reason, fails", [("in the long form only", True), ("only with HAYWARD_OTHER_SYSTEMS=1", True), ("no IPv6 here", False)])
def test_an_unlisted_skip_that_ci_would_repeat_fails_everywhere(monkeypatch, reason, fails):
    monkeypatch.setenv("CI", "")
    job = Job("interop", "pytest", None)
    job.skip("test_new", "tests.test_new", f"LEFT OUT: {reason}")
    assert (len(job.failures), len(job.skipped)) == (fails, not fails)


def commands_after(folder, form, passed=(), failures=(), whole=("test_example:",)):
    """The commands that --failed stands for after a run with one job."""
    job = Job("unit", "test_example", None, whole={"unit": list(whole)})
    job.passed, job.failures = list(passed), list(failures)
    FailedTests(folder / "failed.json").update(form, [job])
    return [repeat.command() for repeat in FailedTests(folder / "failed.json").repeats]


def test_a_failed_test_is_remembered_until_it_passes_in_its_form(tmp_path):
    both = ["tools/test.sh --only unit one", "tools/test.sh --only unit two"]
    assert commands_after(tmp_path, ALL, failures=[Failure("one"), Failure("two")]) == both
    assert selection_of(*FailedTests(tmp_path / "failed.json").groups()).names == {"unit": ["one", "two"]}
    assert commands_after(tmp_path, QUICK, passed=["one"]) == both, "the quick form may lack the seed that failed"
    assert commands_after(tmp_path, ALL, passed=["one"]) == both[1:]
    assert commands_after(tmp_path, LONG, passed=["two"]) == []


def test_another_seed_does_not_settle_a_failure(tmp_path, monkeypatch):
    remembered = commands_after(tmp_path, QUICK, failures=[Failure("one", seed="HAYWARD_SEED=9")])
    assert remembered == ["HAYWARD_SEED=9 tools/test.sh one"]
    monkeypatch.setenv("HAYWARD_SEED", "1")
    assert commands_after(tmp_path, QUICK, passed=["one"]) == remembered
    monkeypatch.setenv("HAYWARD_SEED", "9")
    assert commands_after(tmp_path, QUICK, passed=["one"]) == []


def test_one_test_does_not_settle_the_failure_of_a_whole_program(tmp_path):
    assert commands_after(tmp_path, QUICK, failures=[Failure(None, "has a leak")]) == ["tools/test.sh test_example:"]
    assert commands_after(tmp_path, QUICK, passed=["test_example:A.B"], whole=["test_example:A.B"]) == ["tools/test.sh test_example:"]
    assert commands_after(tmp_path, QUICK, passed=["test_example:A.B", "test_example:A.C"]) == []


def test_the_long_form_can_run_each_test_of_a_program_as_a_job(example, tmp_path, monkeypatch):
    monkeypatch.setattr(googletest, "TEST_BY_TEST", (example.name,))
    jobs = googletest.jobs_of("unit", example, Selection(LONG, {"unit": []}), False)
    for job in jobs:
        job.patient = False
    Schedule(list(jobs), tmp_path).run()
    assert [[*job.passed, *job.skipped, *(failure.name for failure in job.failures)] for job in jobs] == [[test] for test in example.tests()]
