"""What was written against a release keeps working."""
import subprocess

from tests.compatibility import interface
from tests.harness.processes import ROOT, Hayward


def test_nothing_that_was_released_is_missing(tmp_path):
    wanted = interface.released() - set(interface.names(ROOT))
    assert sorted(wanted - interface.observe(tmp_path, wanted)) == []


def test_the_list_has_only_grown():
    changes = subprocess.check_output(["git", "log", "--format=", "--patch", "--no-color", interface.LIST], cwd=ROOT, text=True)
    ever = {line[1:] for line in changes.splitlines() if line.startswith("+") and not line.startswith("+++")}
    assert ever and sorted(ever - interface.released()) == []


def test_the_default_level_of_format_is_4_4(tmp_path):
    assert "4.4-IV" in Hayward(tmp_path).format().stdout
