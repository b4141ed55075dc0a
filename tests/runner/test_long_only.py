"""What CI leaves out is in the long form."""
import os
import subprocess

import pytest

from tests.runner import long_only, python_tests
from tests.runner.job import ROOT


def collected(files, **variables):
    listed = subprocess.run([*python_tests.PYTEST, "--collect-only", *files], cwd=ROOT, capture_output=True, text=True,
                            env={**os.environ, "HAYWARD_LONG": "", long_only.VARIABLE: "", **variables})
    assert listed.returncode == 0, listed.stdout + listed.stderr
    return {line for line in listed.stdout.splitlines() if "::" in line}


def test_each_entry_moves_tests_from_ci_to_the_long_form():
    files = sorted({entry.partition("::")[0] for entry in long_only.ENTRIES})
    moved = collected(files) - collected(files, **{long_only.VARIABLE: "1"})
    assert [entry for entry in long_only.ENTRIES if not any(long_only.selects(entry, test) for test in moved)] == []
    assert moved - collected(files, HAYWARD_LONG="1") == set()
    assert [test for test in moved if test.startswith(python_tests.IN_QUICK_FORM)] == [], "the promises to users stay in CI"


@pytest.mark.parametrize("entry, expected", [
    ("a.py", ["test_it[x]", "test_it[y]", "test_it_again"]), ("a.py::test_it", ["test_it[x]", "test_it[y]"]), ("a.py::*[y]", ["test_it[y]"])])
def test_an_entry_selects_whole_names(entry, expected):
    assert [test for test in ("test_it[x]", "test_it[y]", "test_it_again") if long_only.selects(entry, f"a.py::{test}")] == expected
