"""tools/test.sh --changed finds tests for each folder of this repository."""
import pytest

from tests.runner import changes

pytestmark = pytest.mark.quick
# These hold unrelated parts, so each of their folders needs a row of its own.
PARENTS = (".", "engine/core", "tools", "tools/commands", "tools/server")


def test_each_folder_has_a_row_and_each_row_a_folder():
    above = [changes.folders_above(path) for path in changes.git("ls-files")]
    needed = {folder for folders in above for folder, parent in zip(folders, folders[1:]) if parent in PARENTS}
    assert needed - {*PARENTS, *changes.WORDS} == set(), "add these to WORDS in tests/runner/changes.py"
    assert changes.WORDS.keys() - set().union(*above) == set(), "remove these from WORDS in tests/runner/changes.py"


def test_each_word_names_a_test():
    files = list(filter(changes.PYTHON_TEST.fullmatch, changes.texts("*.py")))
    assert [word for words in changes.WORDS.values() for word in words.split() if not any(word in file for file in files)] == []


@pytest.mark.parametrize("changed, chosen", [
    ("tools/commands/replicas/plan/cluster.cc", "tests/interop/kafka/brokers/test_replicas.py"),
    ("tests/harness/cpu_waits.py", "tests/runner/test_stalls.py"),
    ("tests/differential/Controllers.java", "tests/differential/test_tiered.py"),
    ("tests/interop/systems/real_networks.py", "tests/interop/systems/test_real_networks.py"),
    ("tests/compatibility/testdata/format-1/new", "tests/compatibility/test_directories.py")])
def test_rows_imports_and_names_of_files_choose_the_python_tests(changed, chosen):
    assert chosen in changes.python_files([changed])


def test_a_changed_test_chooses_only_itself():
    assert changes.python_files(["tests/runner/test_changes.py"]) == {"tests/runner/test_changes.py"}
