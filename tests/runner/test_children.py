"""A test fails if Hayward ends in a way that it has not asked for. The examples run in a pytest of their own."""
import subprocess
import sys
import xml.etree.ElementTree

import pytest

from tests.harness.processes import ROOT
from tests.runner import example_ends, names

pytestmark = pytest.mark.quick
EXAMPLES = [name for name in vars(example_ends) if name.startswith("test_")]
WITHOUT_CORE_FILES = ("prlimit", "--core=0")
SCRIPT = """
import pathlib, sys
from tests.harness.cluster import Cluster
cluster = Cluster(pathlib.Path(sys.argv[1]), None)
controller = cluster.hayward()
controller.signal(int(sys.argv[2]))
controller.process.wait()
cluster.end()
"""


@pytest.fixture(scope="module")
def problems(tmp_path_factory):
    """What pytest says about each example. The text is empty if the example has passed."""
    folder = tmp_path_factory.mktemp("examples")
    done = subprocess.run([*WITHOUT_CORE_FILES, *names.PYTEST, f"--junitxml={folder}/report.xml", f"--basetemp={folder}/files",
                           example_ends.__file__], cwd=ROOT, capture_output=True, text=True, timeout=600)
    assert done.returncode == 1, done
    return {case.get("name"): "".join(case.itertext()) for case in xml.etree.ElementTree.parse(folder / "report.xml").iter("testcase")}


@pytest.mark.parametrize("name", EXAMPLES)
def test_only_an_end_that_nobody_asked_for_fails_a_test(problems, name):
    if end := getattr(example_ends, name).__doc__:
        assert problems[name].startswith("Nobody has asked") and f"to end with {end}" in problems[name]
    else:
        assert problems[name] == ""


def test_the_failure_has_the_log_of_the_process_that_has_ended(problems):
    assert problems["test_a_restart_after_a_crash"].count("ready on") == 1


@pytest.mark.parametrize("number, exit_code", [(6, 1), (9, 0)], ids=["SIGABRT", "SIGKILL"])
def test_a_crash_fails_a_script_without_pytest(tmp_path, number, exit_code):
    done = subprocess.run([*WITHOUT_CORE_FILES, sys.executable, "-c", SCRIPT, tmp_path, str(number)], cwd=ROOT, capture_output=True,
                          text=True, timeout=600)
    assert (done.returncode, "to end with signal 6" in done.stderr) == (exit_code, bool(exit_code)), done
