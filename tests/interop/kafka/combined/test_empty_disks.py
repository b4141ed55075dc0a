"""A start script formats each empty volume with the same --initial-controllers, so the metadata directory gets its old id again."""
import pathlib
import shutil
import subprocess
from collections.abc import Callable

import pytest

from tests.harness import commands, kafka_jars, wire
from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNode, CombinedNodes
from tests.harness.processes import wait_until
from tests.harness.replicas import Replicas
from tests.harness.trio import BROKER, consume

slow = pytest.mark.slow(reason="CI keeps the last test, and the empty disk with ELR in brokers/test_new_disks.py")

DEFAULTS = {"log.cleaner.enable": None}  # the harness turns the cleaner off, but its file shows that a directory has been used
WARNING = "a log directory of this node is empty"


def with_separate_metadata(node: CombinedNode) -> None:
    node.configure({"metadata.log.dir": node.data, "log.dirs": node.folder / "partitions"})


def start_with_topic(cluster: Cluster, kind: str, prepare: Callable[[CombinedNode], None] = lambda node: None) -> tuple[CombinedNodes, str]:
    nodes = CombinedNodes(cluster, [kind] * 3, dynamic=True, settings=DEFAULTS, prepare=prepare)
    return nodes, nodes.write((1, 2))


def id_of(directory: pathlib.Path) -> str:
    return (directory / "meta.properties").read_text().partition("directory.id=")[2].split()[0]


def identity(node: CombinedNode) -> str:
    return f"{node.node_id}@{node.controller_address}:{id_of(node.data)}"


def format_again(nodes: CombinedNodes, node: CombinedNode) -> None:
    voters = [identity(each) for each in nodes.nodes.values()]
    for folder in {node.data, node.settings["log.dirs"]}:
        shutil.rmtree(folder)
    node.format(nodes.jvm, "--initial-controllers", ",".join(voters))
    assert identity(node) in voters


def start_empty(nodes: CombinedNodes, node: CombinedNode) -> None:
    format_again(nodes, node)
    nodes.start(node.node_id)


def ports(nodes: CombinedNodes) -> list[int]:
    return [node.controller_port for node in nodes.nodes.values() if node.alive()]


def expect_record(nodes: CombinedNodes, topic: str) -> None:
    nodes.wait_in_sync(topic)
    wait_until(f"{topic} has its record", lambda: consume(nodes, topic) == ["kept"], 60, 0.3)


def expect_offline(nodes: CombinedNodes, topic: str) -> None:
    wait_until("the empty log is reported", lambda: "new-disk--" in str(nodes.records("PartitionChangeRecord", topic)), 60, 0.3)
    nodes.wait_for(topic, lambda parts: parts[0]["leader"] is None)


def follow_the_advice(cluster: Cluster, nodes: CombinedNodes, topic: str) -> None:
    expect_offline(nodes, topic)
    assert "run `hayward replicas elect`" in nodes.nodes[1].log().partition(WARNING)[2].partition("\n")[0]
    Replicas(nodes.jvm, nodes.bootstrap, cluster.folder).follow("elect", TOPIC=topic)
    expect_record(nodes, topic)


def lose_the_last_leader(nodes: CombinedNodes, topic: str, unregister: bool = False) -> None:
    """Node 2 keeps the record, but is not in sync when node 1 loses its disk."""
    nodes.stop(2)
    nodes.wait_for(topic, lambda parts: parts[0]["isr"] == [1])
    nodes.kill(1)
    nodes.start(2)
    nodes.wait_for(topic, lambda parts: parts[0]["leader"] is None)
    if unregister:
        commands.unregister_broker(ports(nodes), 1)
    start_empty(nodes, nodes.nodes[1])


@slow
@pytest.mark.parametrize("kind, unregister", [("hayward", False), ("hayward", True), ("java", False)])
def test_the_old_id_heals_from_a_living_replica_and_only_java_elects_it_as_the_last_one(cluster: Cluster, kind: str, unregister: bool) -> None:
    nodes, topic = start_with_topic(cluster, kind)
    nodes.kill(1)
    nodes.wait_for(topic, lambda parts: parts[0]["isr"] == [2])
    start_empty(nodes, nodes.nodes[1])
    nodes.wait_in_sync(topic)
    nodes.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    nodes.wait_for(topic, lambda parts: parts[0]["leader"] == 1)
    wait_until("node 1 serves the record", lambda: consume(nodes, topic) == ["kept"], 60, 0.3)

    lose_the_last_leader(nodes, topic, unregister)  # this needs the vote of node 1
    if kind == "hayward":
        follow_the_advice(cluster, nodes, topic)
    else:
        nodes.wait_in_sync(topic)
        assert consume(nodes, topic) == []


@slow
@pytest.mark.parametrize("version", [kafka_jars.OLDEST, *kafka_jars.RELEASES])
def test_the_last_leader_dies_with_the_quorum_and_its_next_starts_are_interrupted(cluster: Cluster, version: str) -> None:
    """The metadata still names the dead broker as the leader. Each release must create the cleaner's file only after it has loaded its logs."""
    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=True, settings=DEFAULTS, version=version)
    node, topic, single = nodes.nodes[1], nodes.write((1, 2)), nodes.write((1,))
    assert (nodes.nodes[3].data / "cleaner-offset-checkpoint").exists()  # this node has no replica
    nodes.stop(2)
    nodes.wait_for(topic, lambda parts: parts[0]["isr"] == [1])
    nodes.kill(1, 3)
    format_again(nodes, node)
    since = len(node.log())
    node.start().wait_for_log("Waiting for the controller to acknowledge that we are caught up", 180, since)
    nodes.kill(1)

    nodes.start(1, 3)  # node 2 lacks the newest metadata, and would get the vote of the empty node
    nodes.start(2)
    wait_until("the broker has created an empty log", (node.data / f"{topic}-0").exists)
    nodes.kill(1)
    nodes.start(1)
    nodes.wait_for(single, lambda parts: parts[0]["leader"] == 1)
    follow_the_advice(cluster, nodes, topic)


@slow
def test_two_nodes_are_emptied_after_all_were_killed(cluster: Cluster) -> None:
    """Which partitions wait for an election depends on the order in which the brokers return."""
    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=True, settings=DEFAULTS)
    topics = [nodes.write(replicas) for replicas in ((1, 2, 3), (2, 1, 3), (3, 1, 2))]
    nodes.kill(1, 2, 3)
    for node in (1, 2):
        format_again(nodes, nodes.nodes[node])
    since = len(nodes.nodes[3].log())
    nodes.nodes[3].start().wait_for_log("ready on CONTROLLER", 180, since)  # as the manual says, the node with its disk starts first
    nodes.start(1, 2)
    nodes.nodes[3].wait_running(since=since)
    for topic in topics:
        nodes.wait_for(topic, lambda parts: parts[0]["leader"] or "new-disk--" in str(nodes.records("PartitionChangeRecord", topic)))
        if nodes.partitions(topic)[0]["leader"] is None:
            Replicas(nodes.jvm, nodes.bootstrap, cluster.folder).follow("elect", TOPIC=topic)
        expect_record(nodes, topic)


@slow
def test_a_node_that_has_missed_its_first_topic_leads_it(cluster: Cluster) -> None:
    """As after a loss, the metadata names node 1 as the last leader, and it has no folder. The other nodes have other layouts."""
    def lay_out(node: CombinedNode) -> None:
        if node.node_id == 2:
            node.configure({"log.dirs": f"{node.data},{node.folder / 'second'}"})
        if node.node_id == 3:
            with_separate_metadata(node)

    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=True, settings=DEFAULTS, prepare=lay_out)
    node = nodes.nodes[1]
    node.pause()  # only the JVM, so the quorum keeps its leader, and the broker its session
    node.wait_paused()
    request = wire.assigned_topic("first", [(1, 2), (1, 3)])
    assert 0 in [wire.created(wire.ask(port, request, 60)) for port in ports(nodes)]
    nodes.kill(1, 2, 3)
    assert not (node.data / "first-0").exists()

    nodes.start(1, 2, 3)
    nodes.wait_in_sync("first")
    nodes.wait_for("first", lambda parts: all(part["leader"] for part in parts.values()))
    assert not any(WARNING in each.log() for each in nodes.nodes.values())


@slow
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


@slow
def test_javas_controller_accepts_the_report(cluster: Cluster) -> None:
    """It elects the empty replica all the same, but the node must not wait for ever during a switch."""
    nodes = CombinedNodes(cluster, ["hayward", "java", "java"], dynamic=True, settings=DEFAULTS)
    topic = nodes.write((1, 2))
    lose_the_last_leader(nodes, topic)
    assert WARNING in nodes.nodes[1].log() and nodes.describe()["leader"] != 1


def test_the_only_voter_reports_to_itself_and_its_old_disk_returns(cluster: Cluster) -> None:
    """Here a script restores meta.properties, in a static quorum."""
    nodes = CombinedNodes(cluster, ["hayward"], settings=DEFAULTS, prepare=with_separate_metadata)
    node = nodes.nodes[1]
    quorum = {key: node.settings.get(key, "") for key in nodes.quorum_properties}
    nodes.brokers[2] = cluster.broker(node, 2, settings={**BROKER, **quorum})
    topic, disk = nodes.create([(1, 2)]), node.settings["log.dirs"]
    nodes.stop(2)
    subprocess.run(["kcat", "-P", "-b", node.bootstrap, "-t", topic], input=b"kept\n", check=True, timeout=120)
    nodes.kill(1)
    old = disk.rename(node.folder / "old")
    disk.mkdir()
    shutil.copy(old / "meta.properties", disk)
    nodes.start(1, 2)
    expect_offline(nodes, topic)

    nodes.stop(1)
    shutil.rmtree(disk)
    old.rename(disk)
    nodes.start(1)
    Replicas(nodes.jvm, nodes.bootstrap, cluster.folder)("elect --force")
    expect_record(nodes, topic)
