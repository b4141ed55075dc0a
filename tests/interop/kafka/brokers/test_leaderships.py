"""Who leads when a real broker leaves, returns, and is retired. The steps share one cluster, because brokers start slowly."""
import collections
import json
import subprocess
import time

from tests.harness.processes import wait_until, write_properties
from tests.harness.recovery_guide import hayward
from tests.harness.replicas import Replicas
from tests.harness.trio import Trio, consume

CHECK_S, CROWDED = 1, 100
SETTINGS = {"broker.session.timeout.ms": 600000, "auto.leader.rebalance.enable": "false",
            "leader.imbalance.check.interval.seconds": CHECK_S}
PLACED = [f"placed-{number}" for number in range(6)]


def kcat(trio, *arguments, **options):
    return subprocess.run(["kcat", "-b", trio.brokers[2].bootstrap, *arguments], capture_output=True, text=True, check=True,
                          timeout=120, **options).stdout


def partitions(trio, topics):
    return [p for t in json.loads(kcat(trio, "-L", "-J", "-m", "60"))["topics"] if t["topic"] in topics for p in t["partitions"]]


def leaders(trio, topics):
    return collections.Counter(partition["leader"] for partition in partitions(trio, topics))


def wait_for_leaders(trio, topics, expected):
    wait_until(lambda: f"{expected}, not {leaders(trio, topics)}", lambda: leaders(trio, topics) == expected, 120, 0.3)


def use_one_directory(broker):
    """With several, a broker reports where new replicas are, and can repeat that seconds later. Such a report replaces a
    leader that is shutting down, in a batch of its own."""
    write_properties(broker.config, {**broker.settings, "log.dirs": broker.data})


def check_one_batch(trio, since):
    times = {r["timestamp"] for r in trio.records("PartitionChangeRecord", since=since) if r["data"].get("leader", -2) >= 0}
    assert len(times) == 1


def leave_and_return_without_rebalancing(trio, crowded):
    since = trio.end_offset()
    trio.stop(1)
    check_one_batch(trio, since)
    wait_for_leaders(trio, PLACED, {2: 18, 3: 18})
    wait_for_leaders(trio, [crowded], {2: CROWDED})
    trio.start(1)
    trio.wait_all_in_sync()
    time.sleep(3 * CHECK_S)
    assert 1 not in leaders(trio, [*PLACED, crowded])
    since = trio.end_offset()
    told = trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    assert "Successfully completed" in told.out and told.out.count(crowded) == CROWDED
    check_one_batch(trio, since)


def leave_and_return_with_rebalancing(trio, crowded):
    controller = trio.controller
    controller.stop()
    write_properties(controller.config, {**controller.settings, "auto.leader.rebalance.enable": "true",
                                         "hayward.leader.election.spread": "true"})
    controller.start().wait_ready()
    topics, balanced = [*PLACED, crowded], {1: CROWDED + 12, 2: 12, 3: 12}
    wait_for_leaders(trio, topics, balanced)
    trio.wait_all_in_sync()
    trio.stop(1)
    wait_until("broker 1 leads nothing", lambda: 1 not in leaders(trio, topics), 60, 0.3)
    counts = leaders(trio, topics)
    assert abs(counts[2] - counts[3]) <= 12, counts  # 12 partitions have only one other replica
    trio.start(1)
    wait_for_leaders(trio, topics, balanced)
    trio.wait_all_in_sync()


def retire_broker_3(trio, folder):
    replicas = Replicas(trio.jvm, trio.brokers[2].bootstrap, folder)

    def holders(topics):
        return {replica["id"] for partition in partitions(trio, topics) for replica in partition["replicas"]}

    for partition in "012":
        kcat(trio, "-P", "-t", PLACED[0], "-p", partition, "-X", "enable.idempotence=true", input=partition)
    assert "No replica is left on broker 3" in replicas.follow("drain", NODE=3)
    wait_until("the broker has reported its cordon", lambda: any(
        r["data"].get("cordonedLogDirs") for r in trio.records("BrokerRegistrationChangeRecord")), 60, 0.5)
    trio.tool("topics", "--create", "--topic", "new", "--partitions", 3, "--replication-factor", 2)
    assert wait_until("the new topic is known", lambda: holders(["new"]), 60) == {1, 2}
    assert holders(PLACED) == {1, 2}
    trio.stop(3)
    assert "Broker 3 has no mark" in replicas.follow("unregister", NODE=3)
    status = json.loads(hayward("status", "--json", "--controller", trio.controller.bootstrap).stdout)
    assert [broker["id"] for broker in status["brokers"]] == [1, 2]
    del trio.brokers[3]
    wait_until("all messages can be read", lambda: sorted(consume(trio, PLACED[0])) == list("012"), 60, 0.5)


def test_a_broker_leaves_returns_and_is_retired(cluster, jvm):
    trio = Trio(cluster, jvm, cluster.hayward(settings=SETTINGS), settings={"replica.lag.time.max.ms": 600000},
                prepare=use_one_directory)
    for topic in PLACED:
        trio.tool("topics", "--create", "--topic", topic, "--partitions", 6, "--replication-factor", 2)
    wait_for_leaders(trio, PLACED, {1: 12, 2: 12, 3: 12})
    crowded = trio.create([(1, 2, 3)] * CROWDED)  # one neighbour is the next replica of all of them
    leave_and_return_without_rebalancing(trio, crowded)
    leave_and_return_with_rebalancing(trio, crowded)
    trio.tool("topics", "--delete", "--topic", crowded)
    retire_broker_3(trio, cluster.folder)
