"""A directory that a release has refilled opens, whole, in this build, and afterwards in Java's controller."""
import shutil

import pytest

from tests.compatibility.directories import MANY_SNAPSHOTS, SETTINGS, STORED, VOTER_PORTS, hayward, run_until_snapshot, state
from tests.compatibility.refilled import REFILLED, SECOND, started, voter
from tests.harness.processes import Hayward, JavaController, free_port

pytestmark = pytest.mark.quick


def old_log(directory):
    return {path.relative_to(directory): path.read_bytes() for path in directory.glob("replaced.1/**/*") if path.is_file()}


@pytest.mark.parametrize("name", ["format-5", "format-6"])
def test_the_refilled_directory_opens_whole(jvm, tmp_path, name):
    """The second voter always starts with an empty disk, so the metadata can only come from the refilled one."""
    stored, ports = STORED / name / "refilled", {node: free_port() for node in VOTER_PORTS}
    data = shutil.copytree(stored / "data", tmp_path / str(REFILLED) / "data")
    hayward("inspect", data)
    expected = state(jvm, stored / "state.checkpoint")
    assert any("second-kept" in record for record in expected)
    for kind in (Hayward, JavaController):
        with started(voter(tmp_path / kind.__name__, ports, SECOND, SETTINGS)):
            assert state(jvm, run_until_snapshot(voter(tmp_path, ports, REFILLED, MANY_SNAPSHOTS, kind), jvm)) == expected
    assert old_log(data) == old_log(stored / "data") != {}
