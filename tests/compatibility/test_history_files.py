"""The history that an earlier build has stored can be read, whole, from the directory and from a controller that runs on it."""
import shutil

import pytest

from tests.compatibility.history_files import RETENTIONS, SETTINGS
from tests.compatibility.directories import STORED
from tests.harness.recovery_guide import check_that_java_starts
from tests.harness.single_voter import end_of, succeed

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("name", ["format-6"])
def test_the_history_opens_whole(cluster, name):
    node = cluster.hayward(start=False, format=False, settings=SETTINGS)
    shutil.copytree(STORED / name / "archived/data", node.data)
    check_that_java_starts(cluster, node)
    node.start().wait_ready()
    base, = node.metadata_log.glob("*.checkpoint.*.history")
    assert end_of(node.segments()[0]) > end_of(base)
    for source in (("--from", node.data), ("--controller", node.bootstrap, "--timeout-ms", 60000)):
        changes = succeed("history", "--topic", "topic-of-team-0", *source)["changes"]
        assert [change["new"] for change in changes[1:]] == RETENTIONS
        later = succeed("history", "--topic", "topic-of-team-0", "--since-offset", end_of(base), *source)
        assert later["log_start"]["offset"] == end_of(base)
        assert later["changes"] == [change for change in changes if change["offset"] >= end_of(base)]
