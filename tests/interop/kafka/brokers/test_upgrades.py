"""Upgrades a cluster of Kafka 4.3 to 4.4 as operators do it, while a client produces: first the brokers one by one,
then the finalized features. A Java controller replaces one of the Hayward controllers."""
import re

import pytest

from tests.harness.jvm import ToolFailed
from tests.harness.mixed_releases import Mixed
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.trio import PATIENT_CONTROLLER, Load

pytestmark = pytest.mark.slow(reason="CI keeps a new metadata.version in test_versions.py, and Kafka's test of features")
OLD, NEW = "4.3.1", "4.4.0"


def refused(cluster, *arguments):
    """The error text of kafka-features, which must refuse this command."""
    try:
        told = cluster.tool("features", *arguments)
    except ToolFailed as reason:
        return str(reason)
    raise AssertionError(f"{arguments} was accepted: {told}")


def finalized(cluster, feature):
    told = cluster.tool("features", "describe").out
    return re.search(rf"Feature: {re.escape(feature)}\s.*FinalizedVersionLevel: (\S+)", told)[1]


def roll(cluster, topic, node, version):
    """Stops the broker by an orderly shutdown, and starts it with the other version."""
    cluster.stop(node)
    cluster.brokers[node].version = version
    cluster.start(node)
    cluster.wait_in_sync(topic)


def test_an_upgrade_from_kafka_4_3_to_4_4_under_load(fetched, cluster, jvm, tell):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True, settings=PATIENT_CONTROLLER, format_flags=("--release-version", "4.3"))
    mixed = Mixed(cluster, jvm, quorum, {1: OLD, 2: OLD})
    topic = mixed.create([(1, 2), (2, 1)])
    with Load(mixed, topic) as load:
        roll(mixed, topic, 1, NEW)
        assert "Broker 2 only supports versions 7-30" in refused(mixed, "upgrade", "--release-version", "4.4")
        roll(mixed, topic, 2, NEW)
        leader = quorum.leader()
        java = next(n for n in quorum.voters if n != leader.node_id)
        quorum.replace(java, "java")

        # Level 31 of metadata.version has the same record formats as level 30, so a downgrade is possible.
        mixed.tool("features", "upgrade", "--feature", "metadata.version=31")
        mixed.tool("features", "downgrade", "--feature", "metadata.version=30")
        mixed.tool("features", "upgrade", "--release-version", "4.4")
        wait_until("the brokers know the new level", lambda: finalized(mixed, "metadata.version") == "4.4-IV2", 60, 0.2)
        wait_until("the brokers know the new share.version", lambda: finalized(mixed, "share.version") == "2", 60, 0.2)
        assert "Unsupported metadata.version downgrade from 33 to 30" in refused(mixed, "downgrade", "--release-version", "4.3")
        load.goes_on()

        creator = quorum.creator("upgraded")
        quorum.make_lead(java, creator)
        creator.create()
        hayward = next(n for n in quorum.voters if n != java)
        quorum.make_lead(hayward, creator)
        creator.create()
        creator.receive_remaining_responses()
        compared = quorum.check_logs(creator.acknowledged)
        load.goes_on()
        leave_for_good(mixed, quorum, java)
    tell(acknowledged_records=len(load.acknowledged()), lost=0, offsets_compared=compared)


def leave_for_good(mixed, quorum, node):
    """Kafka's tool removes the controller from the voters and forgets its registration."""
    quorum.nodes[node].stop()
    quorum.read_directory(node)
    told = mixed.tool("metadata-quorum", "remove-controller", "--controller-id", node, "--controller-directory-id",
                      quorum.directories[node], "--unregister")
    assert f"Unregistered KRaft controller {node}" in told.out, told
    gone = quorum.records(mixed.jvm, "UnregisterControllerRecord")
    assert [record["data"]["controllerId"] for record in gone] == [node]
    assert node not in wait_until(quorum.logs, quorum.describe)["voters"]
