"""Follows "Combined nodes" in docs/operating/recovery.md. The directories also hold partitions, whose records must survive."""
import shlex
import shutil
import signal

import pytest

from tests.harness import commands
from tests.harness.combined import CombinedNodes
from tests.harness.migration_guide import STEP, follow
from tests.harness.processes import ROOT
from tests.harness.recovery_guide import follow_guide
from tests.harness.trio import consume

GUIDE = dict(STEP.findall((ROOT / "docs/operating/recovery.md").read_text()))


def succeed(*arguments, **options):
    done = commands.run(*arguments, **options)
    assert done.returncode == 0, done
    return done.stdout


def damage(node, folder=None, position=500):
    with max((folder or node.metadata_log).glob("*.log")).open("r+b") as segment:
        segment.seek(position)
        segment.write(b"damage")


def lose(node):
    shutil.rmtree(node.metadata_log)


def recover_from_own_broker(node):
    return commands.run(*shlex.split(GUIDE["own-copy"].replace("DIRECTORY", str(node.data)))[1:], "--yes", cwd=node.folder)


@pytest.mark.parametrize("quorum, fault", [pytest.param("static", damage, marks=pytest.mark.slow),
                                           pytest.param("static", lose, marks=pytest.mark.slow), ("dynamic", lose)])
def test_the_only_voter_gets_its_log_back_from_its_broker(cluster, quorum, fault):
    nodes = CombinedNodes(cluster, ["hayward"], dynamic=quorum == "dynamic")
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.stop(1)
    fault(node)
    assert commands.run("check", "-c", node.config).returncode == 3
    for _ in range(2):  # as a service manager would
        node.start().wait_for_exit(1)
    recovered = recover_from_own_broker(node)
    assert "hayward recover" in node.log() and recovered.returncode == 0, recovered
    for node.kind in ("java", "hayward"):
        nodes.start(1)
        assert consume(nodes, topic) == ["kept"]
        nodes.stop(1)


@pytest.mark.slow
@pytest.mark.parametrize("quorum, voter", [("dynamic", "empty"), ("static", "empty"), ("static", "old")])
def test_a_damaged_copy_stops_the_only_voter_just_if_that_has_lost_records(cluster, tmp_path, quorum, voter):
    nodes = CombinedNodes(cluster, ["hayward"], dynamic=quorum == "dynamic")
    follow_guide(tmp_path, "Make a backup", controllers=nodes.controllers)
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.kill(1)
    shutil.copytree(node.metadata_log, tmp_path / "old")
    for position in (2, 500):  # the offset of the first batch seems far ahead, and then records are damaged
        damage(node, node.broker_copy, position)
        succeed("check", "-c", node.config)
    nodes.start(1)
    assert not list(node.data.rglob("replaced.*"))
    nodes.stop(1)
    damage(node, node.broker_copy)
    lose(node)
    if voter == "old":
        (tmp_path / "old").rename(node.metadata_log)
    node.start().wait_for_exit(1)
    assert 'follow "Only a backup is left"' in node.log() and commands.run("check", "-c", node.config).returncode == 3
    assert "damaged, so it is not used" in succeed("recover", "-c", node.config, "--from", tmp_path / "backup", "--without-brokers=1", "--dry-run")
    for name in ("listings", "moved"):
        (tmp_path / name).mkdir()
    for folder in list(node.data.glob("__cluster_metadata-*")):
        shutil.move(folder, tmp_path / "moved")
    shutil.copy(node.data / "meta.properties", tmp_path / "moved")
    for block in (0, 1):
        follow_guide(tmp_path, "Only a backup is left", block, node=node, backup="moved" if voter == "old" else "backup")
    nodes.start(1)
    assert consume(nodes, topic) == ["kept"]


@pytest.mark.slow
def test_two_voters_refill_a_third_that_sets_its_damaged_copy_aside(cluster):
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.stop(1)
    damage(node, node.broker_copy)
    lose(node)
    segment = max(node.broker_copy.glob("*.log"))
    damaged, aside = segment.read_bytes(), node.broker_copy.parent / "replaced.1"
    nodes.start(1)
    assert f"It is kept in {aside}" in node.log() and next(aside.rglob(segment.name)).read_bytes() == damaged
    assert consume(nodes, topic) == ["kept"]


def test_a_copy_from_before_a_rollback_is_refused(cluster):
    nodes = CombinedNodes(cluster, ["hayward"])
    node = nodes.nodes[1]
    nodes.stop(1)
    node.run("java")
    partition = node.data / f"{nodes.write((1,))}-0"
    nodes.stop(1)
    assert f"it lacks the topic of {partition}" in recover_from_own_broker(node).stderr
    shutil.rmtree(partition)
    assert "the voter's log has reached epoch" in recover_from_own_broker(node).stderr


@pytest.mark.slow
def test_two_voters_take_back_a_third_that_has_kept_only_its_partitions(cluster, tmp_path):
    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=True)
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.stop(1)
    follow("remove", lambda: 1 not in nodes.describe()["voters"], NODE=1, CONTROLLERS=nodes.controllers)
    for folder in list(node.data.glob("__cluster_metadata-*")):
        folder.rename(tmp_path / folder.name)
    nodes.start(1)
    follow("add", lambda: 1 in nodes.describe()["voters"], CONFIG=node.config, CONTROLLERS=nodes.controllers)
    assert consume(nodes, topic) == ["kept"]


@pytest.mark.slow
def test_one_voter_is_repaired_and_refilled(cluster):
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.stop(1)
    damage(node)
    alone = node.controller_alone()
    cluster.started.append(alone.start())
    follow("wait", CONTROLLERS=nodes.controllers)
    assert alone.stop() == 0
    nodes.start(1)
    nodes.stop(1)
    assert "__cluster_metadata-1/replaced.1" in succeed("quorum", "refill", "-c", node.config)
    nodes.start(1)
    assert consume(nodes, topic) == ["kept"]


@pytest.mark.slow
@pytest.mark.parametrize("quorum", ["static", "dynamic"])
@pytest.mark.parametrize("partition_leader", ["kept", "lost"])
def test_two_disks_are_lost_while_the_last_voter_is_behind_its_broker(cluster, jvm, tmp_path, quorum, partition_leader):
    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=quorum == "dynamic")
    leader = nodes.describe()["leader"]
    last, *lost = sorted(nodes.nodes.values(), key=lambda node: node.node_id == leader)
    last.signal_child(signal.SIGSTOP)
    topic = nodes.write([node.node_id for node in ([last, *lost] if partition_leader == "kept" else [*lost, last])])
    nodes.kill(1, 2, 3)
    assert topic not in str(last.records(jvm, "TopicRecord"))
    for node in lost:
        shutil.rmtree(node.data)
    shutil.copytree(last.data, tmp_path / "copies/last", ignore=shutil.ignore_patterns("t-*"))
    own_log = ["--ignore-own-log"] if partition_leader == "kept" else []  # the guide has the flag, but both ways must work
    recover = ("recover", "--from", tmp_path / "copies", *own_log, "--without-brokers", ",".join(str(node.node_id) for node in lost), "--yes", "-c")
    if quorum == "static":
        for node in nodes.nodes.values():
            succeed(*recover, node.config)
        nodes.start(1, 2, 3)
    else:
        assert "would seem to have its old replicas" in commands.run(*recover, lost[0].config).stderr
        assert "Do not empty" in succeed(*recover, last.config, "--standalone")
        nodes.start(last.node_id)
        for node in lost:
            follow("format-hayward", CONFIG=node.config)
            nodes.start(node.node_id)
            follow("add", lambda: node.node_id in nodes.describe()["voters"], CONFIG=node.config, CONTROLLERS=nodes.controllers)
    if partition_leader == "lost":
        # The last node takes over by itself if the others report their new disks before their old leases end.
        assert nodes.partitions(topic)[0]["leader"] in (None, last.node_id), "an empty disk must not lead"
        succeed("replicas", "elect", "--bootstrap-server", nodes.bootstrap, "--yes")
    nodes.wait_in_sync(topic)
    assert consume(nodes, topic) == ["kept"]


@pytest.mark.slow
def test_two_nodes_with_empty_disks_do_not_outvote_the_one_that_has_the_log(cluster, jvm):
    """Start scripts often format an empty disk by themselves."""
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    topic = nodes.write((1,))
    nodes.kill(2, 3)
    for node in (nodes.nodes[2], nodes.nodes[3]):
        shutil.rmtree(node.data)
        node.format(jvm)
    nodes.start(2, 3)
    assert all(topic in str(node.records(jvm, "TopicRecord")) for node in nodes.nodes.values()) and consume(nodes, topic) == ["kept"]
