"""A combined node whose voter loses its log stops as a whole, so that its service manager and its operator notice."""
import shutil

import pytest

from tests.harness.combined import CombinedNodes


@pytest.mark.slow(reason="CI keeps standalone/test_deleted_log.py")
def test_the_node_stops_when_the_log_of_its_voter_is_deleted(cluster):
    node = CombinedNodes(cluster, ["hayward"]).nodes[1]
    shutil.rmtree(node.metadata_log)
    node.wait_for_exit(1)
    assert "the log was deleted, moved or replaced" in node.log()
