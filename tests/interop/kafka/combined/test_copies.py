"""`hayward recover` works with the tarballs, listings and copies of combined nodes, whose directories also hold partitions."""
import contextlib
import shutil
import signal
import subprocess

import pytest

from tests.harness.combined import CombinedNodes
from tests.harness.commands import run_until
from tests.harness.kafka_3 import hayward
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.recovery_guide import follow_guide
from tests.harness.trio import consume

ONLY_A_BACKUP = "Only a backup is left"


@pytest.mark.slow
def test_a_tarball_has_the_records_that_only_the_broker_of_a_node_has_fetched(cluster, jvm):
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    leader = nodes.describe()["leader"]
    last, *lost = sorted(nodes.nodes.values(), key=lambda node: node.node_id == leader)
    last.signal_child(signal.SIGSTOP)
    topic = nodes.write([node.node_id for node in (last, *lost)])
    nodes.kill(1, 2, 3)
    assert topic not in str(last.records(jvm, "TopicRecord"))
    for node in lost:
        shutil.rmtree(node.data)
    tarball = subprocess.check_output([HAYWARD, "pack", last.data], timeout=120)
    assert topic.encode() not in subprocess.check_output(["tar", "-t"], input=tarball), "the partitions are left out"
    for node in nodes.nodes.values():
        subprocess.run([HAYWARD, "recover", "-c", node.config, "--from", "-", "--yes", "--without-brokers", f"{lost[0].node_id},{lost[1].node_id}"],
                       input=tarball, check=True, timeout=120)
    nodes.start(1, 2, 3)
    nodes.wait_in_sync(topic)
    assert consume(nodes, topic) == ["kept"]


@contextlib.contextmanager
def controllers_alone(cluster, nodes):
    """The settings of an old backup must be repaired before a broker acts on them."""
    controllers = [node.controller_alone().start() for node in nodes.nodes.values()]
    cluster.started.extend(controllers)
    run_until(0, "leader", "quorum", "status", "--controller", nodes.controllers)
    yield
    for alone in controllers:
        assert alone.stop() == 0


@pytest.mark.slow
@pytest.mark.parametrize("quorum, count", [("static", 3), ("dynamic", 1)])
def test_listings_keep_the_topics_that_are_newer_than_the_backup(cluster, tmp_path, quorum, count):
    nodes = CombinedNodes(cluster, ["hayward"] * count, dynamic=quorum == "dynamic")
    first, *others = nodes.nodes.values()
    topics = [nodes.write(nodes.nodes)]
    follow_guide(tmp_path, "Make a backup", controllers=nodes.controllers)
    topics += [nodes.write(nodes.nodes), nodes.write((count,))]
    assert f"Answers from {count} of {count}" in follow_guide(tmp_path, "Rehearse a restore", node=first)
    nodes.kill(*nodes.nodes)
    (tmp_path / "listings").mkdir()
    for node in nodes.nodes.values():
        for folder in list(node.data.glob("__cluster_metadata-*")):
            folder.rename(node.folder / folder.name)
        follow_guide(tmp_path, ONLY_A_BACKUP, node=node)
    advice = follow_guide(tmp_path, ONLY_A_BACKUP, 1, node=first)
    assert "an empty directory" not in advice and "run the controllers alone" in advice, advice
    shutil.copytree(first.data, tmp_path / "first", ignore=shutil.ignore_patterns("t-*", "__cluster_metadata-1"))
    for node in others:
        follow_guide(tmp_path, ONLY_A_BACKUP, 2, node=node)
    with controllers_alone(cluster, nodes):
        nodes.jvm.tool("configs", "--bootstrap-controller", nodes.controllers, "--alter", "--topic", topics[0], "--add-config", "retention.ms=-1")
    nodes.start(*nodes.nodes)
    assert "retention.ms=-1" in nodes.tool("configs", "--describe", "--topic", topics[0]).out
    nodes.wait_all_in_sync()
    assert [consume(nodes, topic) for topic in topics] == [["kept"]] * 3


@pytest.mark.slow
def test_the_advice_works_if_a_copy_seems_outdated_because_of_a_deleted_topic(cluster, tmp_path):
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    kept, deleted = nodes.write((1, 2, 3)), nodes.write((1, 2, 3))
    absent, *others = nodes.nodes.values()
    nodes.stop(1)
    nodes.tool("topics", "--delete", "--topic", deleted)
    wait_until("the running brokers delete the topic", lambda: not any((node.data / f"{deleted}-0").exists() for node in others))
    nodes.kill(2, 3)
    for node in nodes.nodes.values():
        shutil.copytree(node.data, tmp_path / "copies" / node.name, ignore=shutil.ignore_patterns("t-*"))
    recover = ("recover", "--from", tmp_path / "copies", "--yes", "-c")
    refusal = hayward(*recover, absent.config, code=3)
    assert f"seems outdated: it lacks the topic of {absent.data}/{deleted}-0" in refusal and "add --without-brokers 1" in refusal
    assert "seems outdated" in hayward(*recover, absent.config, "--without-brokers", 1)
    for node in others:
        assert "seems outdated" not in hayward(*recover, node.config)
    nodes.start(1, 2, 3)
    nodes.wait_in_sync(kept)
    assert consume(nodes, kept) == ["kept"] and nodes.tool("topics", "--list").out.split() == [kept]
    assert not (absent.data / f"{deleted}-0").exists()


def test_a_pure_controller_does_not_advise_emptying_its_combined_peers(cluster):
    nodes = CombinedNodes(cluster, ["hayward"] * 3)
    nodes.write((1, 2, 3))
    nodes.kill(1, 2, 3)
    pure = nodes.nodes[1]
    pure.configure({"process.roles": "controller", "listeners": f"CONTROLLER://{pure.controller_address}", "log.dirs": pure.folder / "new"})
    assert "Do not empty" in hayward("recover", "-c", pure.config, "--from", nodes.nodes[2].data, "--without-brokers", "all", "--yes")
