"""What a release has stored opens, whole, in this build, and afterwards in Java's controller."""
import json
import shutil
import subprocess

import pytest

from tests.compatibility.directories import MANY_SNAPSHOTS, STORED, run_until_snapshot, snapshots, state
from tests.harness.processes import HAYWARD, ROOT, Hayward, JavaController

# The stored formats (docs/internals/formats.md), each with the record types that its release did not know.
FORMATS = {"format-1": {"UnregisterControllerRecord"}, "format-2": set(), "format-3": set(), "format-4": set(), "format-5": set(),
           "format-6": set()}
pytestmark = [pytest.mark.quick, pytest.mark.parametrize("name", FORMATS)]


def test_the_stored_log_has_every_record_type(jvm, name):
    schemas = [json.loads(path.read_text()) for path in (ROOT / "schemas/records").glob("*.json")]
    stored = {record["type"] for record in jvm.records(*(STORED / name).glob("data/*/*.log"))}
    assert {schema["name"] for schema in schemas if schema["type"] == "metadata"} - stored == FORMATS[name]
    assert {"LEADER_CHANGE", "KRAFT_VERSION", "KRAFT_VOTERS"} <= stored


@pytest.mark.parametrize("with_snapshot", [True, False])
def test_the_directory_opens_whole(jvm, tmp_path, name, with_snapshot):
    controller = Hayward(tmp_path, settings=MANY_SNAPSHOTS)
    shutil.copytree(STORED / name / "data", controller.data)
    subprocess.run([HAYWARD, "inspect", controller.data], check=True)
    for snapshot in [] if with_snapshot else snapshots(controller)[1:]:
        snapshot.unlink()
    log, expected = controller.segments()[0].read_bytes(), state(jvm, STORED / name / "state.checkpoint")
    assert any("second-kept" in record for record in expected)
    assert state(jvm, run_until_snapshot(controller, jvm)) == expected
    assert controller.segments()[0].read_bytes().startswith(log)
    if with_snapshot:
        assert state(jvm, run_until_snapshot(JavaController(tmp_path, port=controller.port, settings=MANY_SNAPSHOTS), jvm)) == expected
    for aside in (STORED / name).glob("data/*/*aside*"):
        assert (controller.metadata_log / aside.name).read_bytes() == aside.read_bytes()
