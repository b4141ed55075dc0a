"""Drained and demoted brokers, with three voters and default settings. The steps share one cluster, because brokers start slowly."""
import json
import subprocess

import pytest

from tests.harness.commands import run_until
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.replicas import Replicas
from tests.harness.reports import logged
from tests.harness.trio import BROKER, Trio, consume, knows

pytestmark = pytest.mark.slow(reason="CI keeps test_replicas.py, which drains, demotes and restores real brokers under load")


def partitions(trio):
    """All partitions as broker 2 knows them, by topic and index."""
    listing = subprocess.run(["kcat", "-b", trio.brokers[2].bootstrap, "-L", "-J", "-m", "60"], capture_output=True, text=True,
                             check=True, timeout=120).stdout
    return {(topic["topic"], partition["partition"]): {"leader": partition["leader"],
                                                       "replicas": [replica["id"] for replica in partition["replicas"]],
                                                       "isr": {replica["id"] for replica in partition["isrs"]}}
            for topic in json.loads(listing)["topics"] for partition in topic["partitions"]}


def wait_for_all(trio, what, condition):
    wait_until(lambda: f"{what}: {partitions(trio)}", lambda: all(map(condition, partitions(trio).values())), 90, 0.2)


def wait_until_broker_1_only_follows(trio):
    wait_for_all(trio, "all replicas are in sync, and broker 1 leads nothing",
                 lambda partition: partition["leader"] in (2, 3) and partition["isr"] == set(partition["replicas"]))


def create(trio, topic, factor):
    """Lets the controller place six partitions, and returns them."""
    trio.tool("topics", "--create", "--topic", topic, "--partitions", 6, "--replication-factor", factor)
    wait_until(f"{topic} is known", lambda: (topic, 5) in partitions(trio), 60, 0.1)
    return [partition for (name, _), partition in partitions(trio).items() if name == topic]


def change_cluster_config(trio, *arguments):
    trio.tool("configs", "--alter", "--entity-type", "brokers", "--entity-default", *arguments)


def request_preferred_elections(trio):
    return trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=False)


def produce(trio, topic, value):
    subprocess.run(["kcat", "-b", trio.bootstrap, "-P", "-t", topic, "-p", "0", "-X", "enable.idempotence=true"], input=value,
                   text=True, check=True, timeout=120)


def demote_broker_1(trio, quorum):
    before = create(trio, "old", 3)
    assert [partition["leader"] for partition in before].count(1) == 2
    change_cluster_config(trio, "--add-config", "hayward.demote.1=true")
    logged(quorum.leader(), "broker 1 got the mark hayward.demote.1")
    wait_until_broker_1_only_follows(trio)
    assert [partitions(trio)["old", index]["replicas"] for index in range(6)] == [partition["replicas"] for partition in before]


def fail_over_and_restart_broker_1(trio, quorum):
    since = trio.end_offset()
    old_leader = quorum.leader()
    old_leader.kill()
    quorum.leader()
    old_leader.start().wait_ready()
    trio.stop(1)
    trio.start(1)
    logged(quorum.leader(), "broker 1 registered with the mark hayward.demote.1", "`hayward replicas restore 1`")
    assert sorted(partition["replicas"] for partition in create(trio, "new", 3)) == [[2, 3, 1]] * 3 + [[3, 2, 1]] * 3
    assert sorted(partition["replicas"] for partition in create(trio, "one-copy", 1)) == [[2]] * 3 + [[3]] * 3
    trio.tool("topics", "--delete", "--topic", "one-copy")
    wait_until_broker_1_only_follows(trio)
    refused = request_preferred_elections(trio)
    assert refused.exit != 0 and "The preferred leader is demoted." in refused.out + refused.err, refused
    changes = trio.records("PartitionChangeRecord", since=since) + trio.records("PartitionRecord", since=since)
    assert changes and not [change for change in changes if change["data"].get("leader") == 1]


def make_broker_1_the_last_replica_in_sync(trio):
    topic = trio.create([(1, 3)])
    produce(trio, topic, "first")
    trio.stop(3)
    wait_until("broker 1 leads", lambda: partitions(trio)[topic, 0]["leader"] == 1, 60, 0.2)
    assert [key for key, partition in partitions(trio).items() if partition["leader"] != 2] == [(topic, 0)]
    produce(trio, topic, "second")
    trio.start(3)
    wait_until_broker_1_only_follows(trio)
    wait_until("both records can be read", lambda: consume(trio, topic) == ["first", "second"], 60, 0.5)


def restore_broker_1(trio, quorum):
    change_cluster_config(trio, "--delete-config", "hayward.demote.1")
    logged(quorum.leader(), "the mark hayward.demote.1 of broker 1 was removed")
    assert request_preferred_elections(trio).exit == 0
    wait_for_all(trio, "the preferred replicas lead", lambda partition: partition["leader"] == partition["replicas"][0])


def drain_broker_3(trio):
    def holders(found):
        return {replica for partition in found for replica in partition["replicas"]}

    change_cluster_config(trio, "--add-config", "hayward.drain.3=true")
    assert holders(create(trio, "two-copies", 2)) == {1, 2}
    trio.tool("topics", "--alter", "--topic", "two-copies", "--partitions", 12)
    wait_until("the added partitions are known", lambda: ("two-copies", 11) in partitions(trio), 60, 0.1)
    assert holders(partitions(trio)["two-copies", index] for index in range(12)) == {1, 2}
    assert holders(create(trio, "three-copies", 3)) == {1, 2, 3}
    assert holders(trio.partitions(trio.create([(3,)])).values()) == {3}


def retire_broker_3(trio, quorum, replicas):
    trio.tool("topics", "--delete", "--topic", "old|new|three-copies")
    wait_until("the topics that need all brokers are gone",
               lambda: not any(knows(broker, topic) for broker in trio.brokers.values() for topic in ("old", "new", "three-copies")), 60, 0.1)
    assert "No replica is left on broker 3" in replicas("drain 3")
    change_cluster_config(trio, "--add-config", "hayward.demote.3=true")
    trio.stop(3)
    del trio.brokers[3]
    trio.jvm.tool("cluster", "unregister", "--bootstrap-server", trio.brokers[1].bootstrap, "--id", 3)
    for what in ("the cordon of the drain", "the mark hayward.drain.3", "the mark hayward.demote.3"):
        wait_until(f"{what} is removed", lambda: any(f"{what} of broker 3 was removed, because the broker is unregistered" in voter.log()
                                                     for voter in quorum.nodes.values()), 60, 0.1)


def start_a_new_broker_3(cluster, trio, quorum):
    """A topic with three replicas fails if the broker is cordoned, and it leads nothing if it has a mark."""
    new = cluster.broker(quorum, 3, start=False, name="new-broker-3", settings={**BROKER, **quorum.quorum_properties}).start()
    leader = quorum.leader().node_id
    java = next(node for node in quorum.nodes if node != leader)
    quorum.replace(java, "java")
    trio.brokers[3] = new.wait_running()
    assert sorted(partition["replicas"][0] for partition in create(trio, "afterwards", 2)) == [1, 1, 2, 2, 3, 3]
    run_until(0, f"{java} is the leader", "quorum", "transfer", java, "--controller", quorum.bootstrap)
    assert all(3 in partition["isr"] for partition in create(trio, "under-java", 3))
    assert "cordoned.log.dirs" not in trio.tool("configs", "--describe", "--broker", 3).out
    assert "hayward." not in trio.tool("configs", "--describe", "--broker-defaults").out


def test_brokers_are_demoted_restored_drained_and_replaced(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True)
    trio = Trio(cluster, jvm, quorum)
    demote_broker_1(trio, quorum)
    fail_over_and_restart_broker_1(trio, quorum)
    make_broker_1_the_last_replica_in_sync(trio)
    restore_broker_1(trio, quorum)
    drain_broker_3(trio)
    retire_broker_3(trio, quorum, Replicas(jvm, trio.bootstrap, cluster.folder))
    start_a_new_broker_3(cluster, trio, quorum)
