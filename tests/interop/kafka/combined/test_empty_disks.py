"""A start script formats each empty volume with the same --initial-controllers, so the metadata directory gets its old id again."""
import pathlib
import shutil
from collections.abc import Callable

import pytest

from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNode, CombinedNodes
from tests.harness.processes import wait_until
from tests.harness.trio import consume

pytestmark = pytest.mark.slow(reason="CI keeps the simulator, and the empty disk with ELR in brokers/test_new_disks.py")


def with_separate_metadata(node: CombinedNode) -> None:
    node.configure({"metadata.log.dir": node.data, "log.dirs": node.folder / "partitions"})


def start_with_topic(cluster: Cluster, kind: str, prepare: Callable[[CombinedNode], None] = lambda node: None) -> tuple[CombinedNodes, str]:
    nodes = CombinedNodes(cluster, [kind] * 3, dynamic=True, prepare=prepare)
    return nodes, nodes.write((1, 2))


def id_of(directory: pathlib.Path) -> str:
    return (directory / "meta.properties").read_text().partition("directory.id=")[2].split()[0]


def identity(node: CombinedNode) -> str:
    return f"{node.node_id}@{node.controller_address}:{id_of(node.data)}"


def start_empty(nodes: CombinedNodes, node: CombinedNode) -> None:
    voters = [identity(each) for each in nodes.nodes.values()]
    for folder in {node.data, node.settings["log.dirs"]}:
        shutil.rmtree(folder)
    node.format(nodes.jvm, "--initial-controllers", ",".join(voters))
    assert identity(node) in voters
    nodes.start(node.node_id)


def lose_the_last_leader(nodes: CombinedNodes, topic: str) -> None:
    """Node 2 keeps the record, but is not in sync when node 1 loses its disk."""
    nodes.stop(2)
    nodes.wait_for(topic, lambda parts: parts[0]["isr"] == [1])
    nodes.kill(1)
    nodes.start(2)
    nodes.wait_for(topic, lambda parts: parts[0]["leader"] is None)
    start_empty(nodes, nodes.nodes[1])


@pytest.mark.parametrize("kind", ["hayward", "java"])
def test_the_old_id_heals_from_a_living_replica_but_hides_the_loss_of_the_last_one(cluster: Cluster, kind: str) -> None:
    nodes, topic = start_with_topic(cluster, kind)
    nodes.kill(1)
    nodes.wait_for(topic, lambda parts: parts[0]["isr"] == [2])
    start_empty(nodes, nodes.nodes[1])
    nodes.wait_in_sync(topic)
    nodes.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    nodes.wait_for(topic, lambda parts: parts[0]["leader"] == 1)
    wait_until("node 1 serves the record", lambda: consume(nodes, topic) == ["kept"], 60, 0.3)

    lose_the_last_leader(nodes, topic)  # this needs the vote of node 1
    nodes.wait_in_sync(topic)
    assert consume(nodes, topic) == []


@pytest.mark.parametrize("kind", ["hayward", "java"])
def test_the_loss_is_seen_if_the_metadata_has_its_own_directory(cluster: Cluster, kind: str) -> None:
    """Java stores the new id like any other. It elects the empty replica at once, or else in the unclean election."""
    nodes, topic = start_with_topic(cluster, kind, with_separate_metadata)
    lose_the_last_leader(nodes, topic)
    stored = "new-disk--" if kind == "hayward" else id_of(nodes.nodes[1].settings["log.dirs"])
    wait_until("the new directory is reported", lambda: stored in str(nodes.records("PartitionChangeRecord", topic)), 60, 0.3)
    assert kind == "java" or nodes.partitions(topic)[0]["leader"] is None
    nodes.tool("leader-election", "--election-type", "unclean", "--all-topic-partitions")
    nodes.wait_in_sync(topic)
    expected = ["kept"] if kind == "hayward" else []
    wait_until(lambda: f"{consume(nodes, topic)} is {expected}", lambda: consume(nodes, topic) == expected, 60, 0.3)
