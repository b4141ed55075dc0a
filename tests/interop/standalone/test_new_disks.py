"""What the commands say and do while a controller with a new disk comes back."""
import pytest

from tests.harness.processes import CLUSTER_ID, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import lose
from tests.harness.single_voter import succeed

LOW, HIGH = "BBBBBBBBBBBBBBBBBBBBBA", "ZZZZZZZZZZZZZZZZZZZZZA"


@pytest.mark.parametrize("old, new", [(LOW, HIGH), (HIGH, LOW)])
def test_a_node_is_added_although_the_leader_still_lists_its_old_directory(cluster, old, new):
    quorum = Quorum(cluster, None, ["hayward"], dynamic=True)
    node, where = quorum.prepare("hayward"), ("--controller", quorum.address(3001))

    def start_with(directory):
        quorum.format(node, "--no-initial-controllers")
        write_properties(node.data / "meta.properties",
                         {"version": 1, "cluster.id": CLUSTER_ID, "node.id": node.node_id, "directory.id": directory})
        node.start()
        wait_until(quorum.logs, lambda: any(
            (observer["directory_id"], observer["state"]) == (directory, "current")
            for observer in succeed("quorum", "replication", *where)["observers"]))

    start_with(old)
    lose(node)
    start_with(new)
    assert len(succeed("quorum", "replication", *where)["observers"]) == 2
    told = succeed("quorum", "add", "-c", node.config, *where, "--patience-ms", 60000)
    assert [voter["directory_id"] for voter in told["voters"] if voter["id"] == node.node_id] == [new]
