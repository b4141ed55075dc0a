"""Followers stand still while a new leader has its head start. They must all go on afterwards, also if the active controller fails in between."""
import collections
import concurrent.futures

import pytest

from tests.harness import kafka_jars, scrape
from tests.harness.combined import CombinedNodes
from tests.harness.processes import free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward
from tests.harness.trio import Load, Trio

PARTITIONS = 210
ALL_PARTITIONS = ("--repeating-keys", 100_000)
ALERT_S = 60  # as docs/reference/upgrading.md advises


def export_failed_partitions(broker):
    broker.metrics_port, command, rules = free_port(), broker.command, broker.folder / "exporter.yml"
    rules.write_text('includeObjectNames: ["kafka.server:type=ReplicaFetcherManager,name=FailedPartitionsCount,*"]\n'
                     'rules: [{pattern: ".*Value", name: failed_partitions}]\n')
    option = f"-javaagent:{scrape.exporter_jar()}=127.0.0.1:{broker.metrics_port}:{rules}"
    if hasattr(broker, "options"):
        broker.options.append(option)
    else:
        broker.command = lambda: ["env", f"JAVA_TOOL_OPTIONS={option}", *command()]


def failed_partitions(trio):
    return sum(scrape.metrics(broker.metrics_port)["failed_partitions"] for broker in trio.brokers.values())


def create_topic(trio):
    return trio.create([(1, 2, 3), (1, 3, 2)] * (PARTITIONS // 2), "min.insync.replicas=3")


def move_away_and_back(trio, topic, load, fault=None):
    """On the way back, while followers stand still, calls the active controller's method `fault`."""
    since = trio.end_offset()
    for command in ("demote", "restore"):
        hayward("replicas", command, 1, "--yes", "--bootstrap-server", trio.bootstrap, check=True)
    wait_until("all followers fetch after the demotion", lambda: failed_partitions(trio) == 0, ALERT_S, 0.1)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        election = thread.submit(trio.tool, "leader-election", "--election-type", "preferred", "--all-topic-partitions")
        wait_until("a follower waits for the second epoch", lambda: failed_partitions(trio) > 0, 30, 0.05)
        if fault:
            leader = trio.controller.leader()
            getattr(leader, fault)()
            if leader.frozen:
                wait_until("all followers fetch without that controller", lambda: failed_partitions(trio) == 0, ALERT_S, 0.1)
                leader.resume()  # the forwarding broker would outwait the tool
        election.result()
    trio.wait_for(topic, lambda parts: all(part["leader"] == 1 for part in parts.values()))
    wait_until("all followers fetch after the election", lambda: failed_partitions(trio) == 0, ALERT_S, 0.1)
    load.goes_on()
    changes = [record["data"] for record in trio.records("PartitionChangeRecord", topic, since)]
    assert not [change for change in changes if change.get("isr")], "no follower has left an ISR"
    assert 2 in collections.Counter(change["partitionId"] for change in changes if change.get("leader") == 1).values()


@pytest.mark.parametrize("fault", ["kill", "stop", "pause"])
def test_the_active_controller_fails_during_a_head_start(cluster, jvm, fault):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3)
    trio = Trio(cluster, jvm, quorum, prepare=export_failed_partitions)
    topic = create_topic(trio)
    with Load(trio, topic, 50, ALL_PARTITIONS) as load:
        move_away_and_back(trio, topic, load, fault)


@pytest.mark.parametrize("version", [kafka_jars.OLDEST, kafka_jars.DEFAULT_VERSION])
def test_combined_nodes_get_a_head_start(cluster, version):
    nodes = CombinedNodes(cluster, ["hayward"] * 3, version=version, prepare=export_failed_partitions)
    topic = create_topic(nodes)
    with Load(nodes, topic, 50, ALL_PARTITIONS) as load:
        move_away_and_back(nodes, topic, load)
