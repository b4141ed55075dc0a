"""The test command selects the right tests, loses no failure, and says how to repeat each one. It runs here in a small project that has
the real runner, CMake functions and pytest settings."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import pytest

from tests.harness.children import Child
from tests.harness.processes import ROOT, wait_until
from tests.runner import commands, record, stages

pytestmark = pytest.mark.quick
COPIED = ("setup.cfg", "cmake", "tests/__init__.py", "tests/run.py", "tests/conftest.py", "tests/harness", "tests/runner")
FILES = {
    "CMakePresets.json": json.dumps({"version": 6, "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build"}]}),
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
project(example CXX)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
enable_testing()
foreach(target hayward hayward-sim hostile_requests sleeper)
  add_custom_target(${target})
endforeach()
add_subdirectory(bench)
add_subdirectory(tests)
""",
    "tests/CMakeLists.txt": """include(AddTest)
add_subdirectory(conformance)
add_executable(test_example example.cc)
target_link_libraries(test_example gtest gtest_main)
target_include_directories(test_example PRIVATE ..)
hayward_add_googletest(test_example)
hayward_add_test(sleeper LABELS unit long real_time COMMAND sh sleeper.sh)
include(PythonTests)
get_property(programs GLOBAL PROPERTY HAYWARD_PROGRAMS)
file(GENERATE OUTPUT programs.txt CONTENT "${programs}")
""",
    "sleeper.sh": """test -z "$SLEEP" || sh -c 'echo $$ > child.new; mv child.new child; exec sleep 600'\n""",
    ".gitignore": "build\nhome\n.venv\n__pycache__\n",
    "tests/example.h": '#include "tests/lease.h"\n',
    "tests/example.cc": """#include <gtest/gtest.h>
#include "tests/example.h"
bool is_set(const char* name) { return std::getenv(name) != nullptr; }
TEST(Lease, Ends) { std::puts("a line of a passing test"); }
TEST(Lease, EndsLate) {
  SCOPED_TRACE("HAYWARD_SEED=17");
  EXPECT_FALSE(is_set("BUG"));
}
TEST(Lease, IsRenewed) { std::puts("REPEATED Lease.IsRenewed: it was late"); }
TEST(Log, Crashes) { if (is_set("CRASH")) std::abort(); }
TEST(Net, HasIpv6) {
  RecordProperty("may_skip", "no IPv6 here");
  GTEST_SKIP() << (is_set("SKIP") ? "for no reason" : "no IPv6 here");
}
class Disk : public testing::TestWithParam<int> {};
TEST_P(Disk, Syncs) {}
INSTANTIATE_TEST_SUITE_P(Sizes, Disk, testing::Values(1, 2));
""",
    "tests/interop/test_values.py": """import os, pytest
@pytest.mark.quick
@pytest.mark.parametrize("value", ["good", "bad 4.4", "new"])
def test_value(value): assert value == "good" or "BUG" not in os.environ, "HAYWARD_SEEDS=5 differs"
@pytest.mark.may_skip("no loop device")
def test_left_out(): pytest.skip("for no reason" if "SKIP" in os.environ else "no loop device here")
@pytest.mark.slow
def test_slow(): pass
@pytest.mark.long
def test_long(): pass
""",
    "tests/interop/test_kubelet.py": "import pytest\n@pytest.mark.long\n@pytest.mark.parametrize('n', range(7))\ndef test_roll(n): pass\n",
    "tests/soak/test_soak.py": "def test_soak(): pass\n",
    **dict.fromkeys(("bench/CMakeLists.txt", "tests/conformance/CMakeLists.txt", "tests/compatibility/empty", "tests/differential/empty",
                     "tests/kafka_suite/all.txt", "tests/kafka_suite/__main__.py", "tests/harness/prepare.py", "tests/tidy/tidy.py",
                     "tests/tidy/linters.py", "tests/lease.h"), ""),
    "tools/install_dependencies.sh": "#!/bin/sh\n"}
BUSY_CHILD = """import atexit, subprocess, sys
def test_busy():
    work = "import time\\nwhile time.process_time() < 2: pass\\nprint(flush=True)\\ninput()"
    child = subprocess.Popen([sys.executable, "-c", work], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    atexit.register(child.communicate, b"\\n")
    child.stdout.readline()
"""


class Project:
    def __init__(self, folder):
        self.folder = folder

    def start(self, *arguments, **variables):
        """The command and its programs fail on purpose, so the harness must not watch them."""
        return Child.__base__([sys.executable, "tests/run.py", *arguments], cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, env={"PATH": os.environ["PATH"], "HOME": str(self.folder / "home"), **variables})

    def run(self, expected_exit, *arguments, **variables):
        with self.start(*arguments, **variables) as process:
            output = process.communicate(timeout=600)[0]
        assert process.returncode == expected_exit, output
        return output

    def last_line(self, *arguments, **variables):
        return self.run(0, *arguments, **variables).splitlines()[-1]

    def commit(self):
        subprocess.run("git -c user.name=test -c user.email=test@example.invalid commit -q --allow-empty -m next", shell=True, cwd=self.folder,
                       check=True)
        return subprocess.check_output(["git", "describe", "--always"], cwd=self.folder, text=True).strip()


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    folder = tmp_path_factory.mktemp("project")
    (folder / "tests").mkdir()
    for name in COPIED:
        if (ROOT / name).is_dir():
            shutil.copytree(ROOT / name, folder / name, ignore=shutil.ignore_patterns("test_*"))
        else:
            shutil.copy(ROOT / name, folder / name)
    for name, text in FILES.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    (folder / "tools/install_dependencies.sh").chmod(0o755)
    (folder / ".venv").symlink_to(sys.prefix)
    subprocess.run(["git", "init", "-q"], cwd=folder, check=True)
    return Project(folder)


@pytest.fixture
def project(built):
    shutil.rmtree(built.folder / "home", ignore_errors=True)
    for name in "build/failed-tests.json", "child", "tests/interop/test_broken.py":
        (built.folder / name).unlink(missing_ok=True)
    return built


def commands_in(output):
    return [line.strip() for line in output.splitlines() if line.startswith("       ") and "tools/test.sh" in line]


def has_ended(pid_file):
    try:
        return pathlib.Path(f"/proc/{int(pid_file.read_text())}/stat").read_text().split()[2] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True


@pytest.mark.parametrize("arguments, expected", [
    ([], "9 passed, 0 failed, 1 skipped"),
    (["--only", "interop"], "5 passed, 0 failed, 1 skipped"),
    (["--long", "--only", "interop", "tests/interop"], "12 passed, 0 failed, 1 skipped"),
    (["tests/interop"], "4 passed, 0 failed, 1 skipped"),
    (["--only", "unit", "is_renewed", "Sizes/Disk"], "3 passed, 0 failed, 0 skipped"),
    (["--only", "unit", "test_example:Lease.Ends"], "1 passed, 0 failed, 0 skipped"),
    (["--only", "unit", "test_example:Sizes/Disk.Syncs/1"], "1 passed, 0 failed, 0 skipped"),
    (["linters"], "1 passed, 0 failed, 0 skipped")], ids=str)
def test_forms_and_names_select_their_tests(project, arguments, expected):
    assert project.last_line(*arguments, CI="true") == expected


def test_the_summary_has_the_cpu_time_of_stages_and_files_with_that_of_running_children(project):
    (project.folder / "tests/interop/test_broken.py").write_text(BUSY_CHILD)
    seconds = {name: int(number) for number, name in re.findall(r"^ +(\d+) s  (.+)", project.run(0, "--only", "interop", "--only", "unit"), re.M)}
    assert seconds["interop"] >= seconds["tests/interop/test_broken.py"] >= 2 > seconds["tests/interop/test_values.py"]
    assert {"build: build", "unit", "unit: test_example"} <= seconds.keys()


def test_a_change_selects_the_tests_that_it_can_affect(project, request):
    request.addfinalizer(project.commit)  # the other tests expect a clean tree, whatever files they add
    request.addfinalizer(lambda: subprocess.run(["git", "read-tree", "--empty"], cwd=project.folder, check=True))

    def after_changing(*paths):
        subprocess.run(["git", "add", "-A"], cwd=project.folder, check=True)
        project.commit()
        for path in paths:
            with open(project.folder / path, "a") as file:
                file.write("\n")
        return project.last_line("--changed")
    assert after_changing() == "0 passed, 0 failed, 0 skipped"
    assert after_changing("tests/unused.h") == "2 passed, 0 failed, 0 skipped", "only the linters run"
    assert after_changing("tests/lease.h") == "8 passed, 0 failed, 1 skipped"
    assert after_changing("tests/conftest.py") == "6 passed, 0 failed, 1 skipped"
    assert after_changing("tests/interop/test_kubelet.py") == "2 passed, 0 failed, 0 skipped", "it has only tests of the long form"
    assert "git cannot list the changes" in project.run(1, "--changed", "no-such-branch")


def test_several_chosen_files_run_at_the_same_time(project):
    files = [project.folder / f"tests/interop/test_worker_{number}.py" for number in range(stages.CORES + 1)]
    for file in files:
        file.write_text("def test_worker(worker_id): assert worker_id != 'master'\n")
    try:
        assert project.last_line("test_worker") == f"{len(files)} passed, 0 failed, 0 skipped"
    finally:
        for file in files:
            file.unlink()


def test_a_name_that_selects_nothing_is_reported_and_builds_nothing(project):
    output = project.run(1, "Snapshot")
    assert "No test has 'Snapshot' in its name." in output and "build:" not in output


def test_a_build_that_fails_counts_as_a_failure(project):
    program = project.folder / "tests/CMakeLists.txt"
    program.write_text(FILES["tests/CMakeLists.txt"] + "hayward_add_test(unknown LABELS unit all COMMAND true)\n")
    output = project.run(1, "unknown")
    program.write_text(FILES["tests/CMakeLists.txt"])
    assert output.endswith("FAILED build: build\n0 passed, 1 failed, 0 skipped\n")


def test_only_a_failure_has_details_and_the_summary_has_its_command_and_the_repeats(project):
    output = project.run(1, "--only", "unit", "Lease", BUG="1")
    assert 'is_set("BUG")' in output and "a line of a passing test" not in output
    assert commands_in(output) == ["HAYWARD_SEED=17 tools/test.sh --only unit test_example:Lease.EndsLate"]
    assert "repeated or excused: 1\n  unit: test_example: Lease.IsRenewed: it was late\n" in output


def test_a_crash_names_its_case_and_loses_no_earlier_failure(project):
    output = project.run(1, "--only", "unit", "test_example", BUG="1", CRASH="1")
    assert [command.split()[-1] for command in commands_in(output)] == ["test_example:Lease.EndsLate", "test_example:Log.Crashes"]
    assert "has ended its program (Subprocess aborted)" in output
    assert output.endswith("2 passed, 2 failed, 0 skipped\n")


def test_failures_of_pytest_have_commands_that_select_them(project):
    (project.folder / "tests/interop/test_broken.py").write_text("import no_such_module\n")
    assert commands_in(project.run(1, "tests/interop", BUG="1")) == [
        "tools/test.sh tests/interop/test_broken.py",
        "HAYWARD_SEEDS=5 tools/test.sh 'tests/interop/test_values.py::test_value[bad 4.4]'",
        "HAYWARD_SEEDS=5 tools/test.sh 'tests/interop/test_values.py::test_value[5]'"]


@pytest.mark.parametrize("text", ["", "import os\ndef test_exit(): os._exit(0)\n"], ids=["no test", "no report"])
def test_a_file_of_the_long_form_fails_without_results(project, text):
    (project.folder / "tests/interop/test_broken.py").write_text(text)
    assert project.run(1, "--long", "--only", "interop", "tests/interop/test_broken.py").endswith("0 passed, 1 failed, 0 skipped\n")


def test_a_skip_that_its_test_has_not_declared_fails_in_ci(project):
    assert project.last_line("left_out", "Net.", "Ends_Late", SKIP="1") == "1 passed, 0 failed, 2 skipped"
    assert project.run(1, "left_out", "HasIpv6", SKIP="1", CI="true").endswith("0 passed, 2 failed, 0 skipped\n")


def test_the_first_failure_ends_the_run(project):
    output = project.run(1, "--long", "-x", "test_example", "sleeper", "--only", "unit", BUG="1", SLEEP="1", CI="true")
    assert output.endswith("The run was stopped at the first failure.\n1 passed, 1 failed, 0 skipped\n")


def test_a_failure_is_remembered_until_it_passes_in_its_form_with_its_seed(project):
    project.run(1, "--only", "unit", "Lease", BUG="1")
    project.run(0, "EndsLate")
    project.run(0, "--only", "unit", "EndsLate", HAYWARD_SEED="1")
    assert project.run(1, "--failed", BUG="1").endswith("0 passed, 1 failed, 0 skipped\n")
    assert project.last_line("--failed") == "1 passed, 0 failed, 0 skipped"
    assert "No test has failed." in project.run(0, "--failed")


def test_the_long_form_goes_on_with_what_is_missing_and_names_the_commits(project):
    long, first = ("--long", "--only", "unit"), project.commit()
    with project.start(*long, SLEEP="1") as process:
        wait_until("the last test runs", lambda: (project.folder / "child").exists() or process.poll() is not None, 600)
        process.send_signal(signal.SIGINT)
        output = process.communicate(timeout=60)[0]
    assert process.returncode == 1 and "The run was interrupted." in output and "Missing in unit: sleeper\n" in output
    wait_until("the child of the stopped test has ended", lambda: has_ended(project.folder / "child"))
    second = project.commit()
    output = project.run(0, *long)
    assert f"Passed at {second} in unit: sleeper\n" in output and f"Passed at {first} in unit: " in output
    assert output.endswith("1 passed, 0 failed, 0 skipped\n")
    assert project.last_line(*long) == "7 passed, 0 failed, 1 skipped", "now those run that have passed at an earlier commit"
    assert project.last_line(*long) == "0 passed, 0 failed, 0 skipped"


def test_the_record_keeps_a_failure_and_counts_neither_a_part_nor_an_unexpected_skip(project):
    long = "--long", "--only", "unit"
    project.run(1, *long, "test_example", BUG="1")
    project.run(0, *long, "test_example", HAYWARD_SEED="1")
    project.run(0, *long, "Lease")
    output = project.run(3, *long, SKIP="1")
    assert "Missing in unit: test_example\n" in output
    assert "test_example:Lease.EndsLate failed HAYWARD_SEED=17" in project.run(0, *long)


def test_the_named_tests_come_first_and_an_unknown_name_runs_nothing(project):
    long = "--long", "--only", "interop", "--first"
    assert project.run(1, *long, "kubelt").endswith("--first: no test has 'kubelt' in its name.\n0 passed, 0 failed, 0 skipped\n")
    ended = [line for line in project.run(0, *long, "kubelet.py.3").splitlines() if line.startswith("ok      interop")]
    assert "test_kubelet.py.3" in ended[0] and len(ended) > 1


def test_a_run_whose_time_is_up_has_not_failed(project):
    assert "its time was up" in project.run(3, "--long", "--only", "unit", "--minutes", "0.02", SLEEP="1")


def test_a_damaged_record_is_not_overwritten(tmp_path):
    (tmp_path / "record").write_text("{")
    with pytest.raises(SystemExit, match="--again"):
        record.LongRecord(tmp_path / "record", "unknown").missing([])


def test_the_progress_says_what_is_running(tmp_path):
    running = commands.Commands(tmp_path, print)
    running.steps["build: build"] = ["[11/405] Building\n", "[12/405] Building\n"]
    assert running.status().endswith("  build: build 12/405")
