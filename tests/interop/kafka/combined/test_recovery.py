"""Follows "Combined nodes" in docs/operating/recovery.md. The directories also hold partitions, whose records must survive."""
import shlex
import shutil
import signal

import pytest

from tests.harness import commands
from tests.harness.combined import CombinedNodes
from tests.harness.migration_guide import STEP, follow
from tests.harness.processes import HAYWARD, ROOT, Process
from tests.harness.trio import consume

GUIDE = dict(STEP.findall((ROOT / "docs/operating/recovery.md").read_text()))


def succeed(*arguments, **options):
    done = commands.run(*arguments, **options)
    assert done.returncode == 0, done
    return done.stdout


def damage(node):
    with node.segments()[-1].open("r+b") as segment:
        segment.seek(500)
        segment.write(b"damage")


def test_the_only_voter_gets_its_log_back_from_its_broker(cluster):
    nodes = CombinedNodes(cluster, ["hayward"], dynamic=True)
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.stop(1)
    damage(node)
    node.start().wait_for_exit(1)
    succeed(*shlex.split(GUIDE["own-copy"].replace("DIRECTORY", str(node.data)))[1:], "--yes", cwd=node.folder)
    for node.kind in ("java", "hayward"):
        nodes.start(1)
        assert consume(nodes, topic) == ["kept"]
        nodes.stop(1)


def test_one_voter_is_repaired_and_refilled(cluster):
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.stop(1)
    damage(node)
    alone = Process("alone", node.folder)
    alone.command = lambda: [HAYWARD, "run", "-c", node.config, "--accept-data-loss"]
    cluster.started.append(alone.start())
    follow("wait", CONTROLLERS=nodes.controllers)
    assert alone.stop() == 0
    nodes.start(1)
    nodes.stop(1)
    assert "__cluster_metadata-1/replaced.1" in succeed("quorum", "refill", "-c", node.config)
    nodes.start(1)
    assert consume(nodes, topic) == ["kept"]


@pytest.mark.parametrize("quorum", ["static", "dynamic"])
def test_two_disks_are_lost_while_the_last_voter_is_behind_its_broker(cluster, jvm, tmp_path, quorum):
    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=quorum == "dynamic")
    leader = nodes.describe()["leader"]
    last, *lost = sorted(nodes.nodes.values(), key=lambda node: node.node_id == leader)
    last.signal_child(signal.SIGSTOP)
    topic = nodes.write((1, 2, 3))
    nodes.kill(1, 2, 3)
    assert topic not in str(last.records(jvm, "TopicRecord"))
    for node in lost:
        shutil.rmtree(node.data)
    shutil.copytree(last.data, tmp_path / "copies/last", ignore=shutil.ignore_patterns("t-*"))
    recover = ("recover", "--from", tmp_path / "copies", "--without-brokers", ",".join(str(node.node_id) for node in lost), "--yes", "-c")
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
    nodes.wait_in_sync(topic)
    assert consume(nodes, topic) == ["kept"]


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
