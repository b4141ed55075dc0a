"""The directory of a release's combined node opens, whole, in this build, and afterwards under Java."""
import shutil

import pytest

from tests.compatibility.combined import SETTINGS, TOPICS
from tests.compatibility.directories import STORED, hayward
from tests.harness.combined import CombinedNode
from tests.harness.processes import wait_until
from tests.harness.trio import consume

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("name", ["format-6"])
def test_the_directory_of_a_combined_node_opens_whole(cluster, name):
    node = CombinedNode(cluster.folder / "node", settings=SETTINGS)
    cluster.started.append(node)
    shutil.unpack_archive(STORED / name / "combined.tar.gz", node.data)
    plan = hayward("recover", "-c", node.config, "--from", node.broker_copy.parent, "--ignore-own-log", "--dry-run")
    assert "with 2 topics" in plan, "the broker's copy can still replace the voter's log"
    for kind in ("hayward", "java"):
        node.run(kind)
        assert (node.child() is not None) == (kind == "hayward")
        wait_until(node.log, lambda: [consume(node, topic) for topic in TOPICS] == [[topic] for topic in TOPICS])
        assert node.stop() in (0, 143) and not list(node.data.glob("*-stray"))
