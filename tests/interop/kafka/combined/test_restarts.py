"""A broker never loads its partitions from older metadata than it has acted on (invariant B1).

In each test, megabytes of metadata and then a topic are newer than the last snapshot, and the links are slow. A broker
that took an early fetch for the last one would not know the topic."""
import contextlib
import shutil
import signal
import subprocess

import pytest

from tests.harness import certificates, commands, kafka_jars, wire
from tests.harness.combined import CombinedNode, CombinedNodes
from tests.harness.processes import wait_until
from tests.harness.recovery_guide import follow_guide
from tests.harness.slow_links import SlowLinks, write_metadata
from tests.harness.trio import BROKER, consume

RECORDS = [str(number) for number in range(100)]
ALARMS = ("must drop records", "lost metadata", "broker ahead")


@pytest.fixture
def links():
    made = SlowLinks()
    yield made
    made.close()


def write_recent_topic(nodes, links, replicas):
    write_metadata(nodes, replicas[0], megabytes=4)
    topic = nodes.create([replicas])
    subprocess.run(["kcat", "-P", "-b", nodes.bootstrap, "-t", topic, "-X", "acks=all"], input="\n".join(RECORDS),
                   text=True, check=True, timeout=120)
    links.is_slow = True
    return topic


def start(node, links):
    node.wait_running(since=links.start(node))
    if isinstance(node, CombinedNode):
        assert (node.child() is not None) == (node.kind == "hayward" and not node.overlay)


def assert_nothing_is_lost(nodes, topic):
    nodes.wait_in_sync(topic)
    strays = [stray for node in nodes.brokers.values() for stray in node.data.glob("*-stray")]
    assert not strays, f"the topic has {len(consume(nodes, topic))} of {len(RECORDS)} records"
    wait_until(lambda: f"all records are read: {consume(nodes, topic)}", lambda: consume(nodes, topic) == RECORDS)
    assert not [alarm for node in nodes.nodes.values() for alarm in ALARMS if alarm in node.log()]


@pytest.mark.slow(reason="CI keeps the simulator, and the first switch on the newest release")
def test_all_nodes_stop_and_one_starts_early(cluster, links):
    authority = certificates.Authority(cluster.folder / "keys")
    nodes = CombinedNodes(cluster, ["hayward"] * 3, prepare=links.prepare,
                          settings=certificates.node(authority.sign("node"), authority.trust))
    topic, first = write_recent_topic(nodes, links, (1, 2, 3)), nodes.nodes[1]
    for node in nodes.nodes.values():
        node.signal(signal.SIGTERM)
    for number, node in nodes.nodes.items():
        with contextlib.suppress(subprocess.TimeoutExpired):  # a late broker has no quorum that would let it stop
            node.process.wait(30)
        nodes.kill(number)
    links.received, since = 0, links.start(first)
    nodes.start(2, 3)
    first.wait_running(since=since)
    assert_nothing_is_lost(nodes, topic)
    assert links.received < 1_000_000, "as under Java, a restart downloads nothing again"


@pytest.mark.parametrize("version", [*(pytest.param(older, marks=pytest.mark.slow) for older in (kafka_jars.OLDEST, *kafka_jars.RELEASES[:-1])),
                                     kafka_jars.DEFAULT_VERSION])
def test_the_first_switch(cluster, links, version):
    nodes = CombinedNodes(cluster, ["java"], version=version, prepare=links.prepare)
    topic = write_recent_topic(nodes, links, (1,))
    nodes.stop(1)
    nodes.nodes[1].kind = "hayward"
    start(nodes.nodes[1], links)
    assert_nothing_is_lost(nodes, topic)


@pytest.mark.slow
def test_the_way_back_and_forth_leaves_an_outdated_copy(cluster, links):
    nodes = CombinedNodes(cluster, ["hayward"], prepare=links.prepare)
    nodes.stop(1)
    nodes.nodes[1].run("java")
    topic = write_recent_topic(nodes, links, (1,))
    for nodes.nodes[1].kind in ("hayward", "java"):
        nodes.stop(1)
        assert "behind its broker" not in commands.run("check", "-c", nodes.nodes[1].config).stdout
        start(nodes.nodes[1], links)
        assert_nothing_is_lost(nodes, topic)


def cut_the_power(node):
    """The copy is never synced, so it can end anywhere."""
    with max(node.broker_copy.glob("*.log")).open("r+b") as segment:
        segment.truncate(100_000)


def damage_the_copy(node):
    with max(node.broker_copy.glob("*.log")).open("r+b") as segment:
        segment.seek(500)
        segment.write(b"damage")


def crash_while_the_copy_is_rebuilt(node):
    """The kernel refuses to let a file grow beyond 1 MB, which ends the start in the middle of the copy."""
    command = node.command
    node.command = lambda: ["prlimit", "--fsize=1000000", *command()]
    node.start(stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).wait_for_exit(1)
    node.command = command
    assert [segment.stat().st_size for segment in node.broker_copy.glob("*.log")] == [1_000_000]


def recover(node):
    done = commands.run("recover", "-c", node.config, "--yes", "--assume-down", node.settings["controller.quorum.voters"][2:])
    assert done.returncode == 0 and not node.broker_copy.exists(), done


@pytest.mark.slow
@pytest.mark.parametrize("mishap", [cut_the_power, damage_the_copy, crash_while_the_copy_is_rebuilt, recover])
def test_the_copy_of_a_single_node_is_spoiled(cluster, links, mishap):
    nodes = CombinedNodes(cluster, ["hayward"], prepare=links.prepare)
    topic = write_recent_topic(nodes, links, (1,))
    nodes.kill(1)
    mishap(nodes.nodes[1])
    start(nodes.nodes[1], links)
    assert_nothing_is_lost(nodes, topic)


def refill(node):
    own = node.settings["controller.quorum.voters"].split(",")[node.node_id - 1][2:]
    commands.run_until(0, "Done", "quorum", "refill", "-c", node.config, "--assume-down", own)


def remove_both_logs(node):
    for folder in list(node.data.glob("__cluster_metadata-*")):
        shutil.rmtree(folder)


def damage_the_small_files_of_the_copy(node):
    for name in ("quorum-state", "leader-epoch-checkpoint", "partition.metadata"):
        (node.broker_copy / name).write_bytes(bytes(40))


def upgrade_to_an_unknown_kafka(node):
    """Such a node runs plain Java, but only after it has once caught up."""
    overlay = node.overlay = node.folder / "overlay"
    (overlay / "kafka").mkdir(parents=True)
    (overlay / "kafka/kafka-version.properties").write_text("version=4.5.0")
    node.start().wait_for_exit(1)
    assert "its voter is behind its broker" in node.log()
    node.overlay = None
    node.run()
    assert node.stop() == 143
    node.overlay = overlay


def go_back_to_java(node):
    def assert_is_refused():
        checked = commands.run("check", "-c", node.config)
        assert checked.returncode == 3 and "the voter is behind its broker" in checked.stdout, checked

    assert_is_refused()
    cut_the_power(node)
    assert_is_refused()
    node.run("hayward")
    assert node.stop() in (0, 143)
    assert "behind its broker" not in commands.run("check", "-c", node.config).stdout
    node.kind = "java"


@pytest.mark.slow
@pytest.mark.parametrize("mishap", [cut_the_power, damage_the_copy, damage_the_small_files_of_the_copy, refill,
                                    remove_both_logs, upgrade_to_an_unknown_kafka, go_back_to_java])
def test_the_voter_is_behind_its_broker(cluster, jvm, links, mishap):
    """The voter's log cannot help the broker here, because it lacks the topic too."""
    nodes = CombinedNodes(cluster, ["hayward"] * 3, prepare=links.prepare)
    node = nodes.nodes[nodes.describe()["leader"] % 3 + 1]
    node.signal_child(signal.SIGSTOP)
    topic = write_recent_topic(nodes, links, (node.node_id,))
    nodes.kill(node.node_id)
    assert topic not in str(node.records(jvm, "TopicRecord"))
    mishap(node)
    start(node, links)
    assert_nothing_is_lost(nodes, topic)


@pytest.mark.slow
def test_an_uncommitted_tail_of_the_voter_does_not_reach_its_broker(cluster, links):
    nodes = CombinedNodes(cluster, ["hayward"] * 3, prepare=links.prepare)
    topic = write_recent_topic(nodes, links, (1, 2, 3))
    leader = nodes.nodes[nodes.describe()["leader"]]
    others = [number for number, node in nodes.nodes.items() if node is not leader]
    nodes.kill(*others)
    wire.ask(leader.controller_port, wire.assigned_topic("uncommitted", [[leader.node_id]]), 1)
    nodes.kill(leader.node_id)
    assert b"uncommitted" in leader.segments()[-1].read_bytes()
    for number in others:
        nodes.nodes[number].start()
    nodes.describe()
    start(leader, links)
    assert_nothing_is_lost(nodes, topic)
    assert list(leader.metadata_log.glob("*.aside")) and b"uncommitted" not in max(leader.broker_copy.glob("*.log")).read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize("version", [kafka_jars.OLDEST, kafka_jars.DEFAULT_VERSION])
def test_a_pure_broker_gets_a_new_metadata_log(cluster, links, version):
    nodes = CombinedNodes(cluster, ["hayward"], version=version, prepare=links.prepare)
    quorum = {key: nodes.controller.settings.get(key, "") for key in nodes.quorum_properties}
    broker = cluster.broker(nodes.controller, 2, start=False, settings={**BROKER, **quorum}, version=version)
    nodes.brokers[2] = broker
    nodes.start(2)
    topic = write_recent_topic(nodes, links, (2,))
    nodes.kill(2)
    follow_guide(cluster.folder, "Replace a broker's metadata log", node=broker, controllers=nodes.controllers)
    start(broker, links)
    assert_nothing_is_lost(nodes, topic)
