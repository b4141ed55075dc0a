"""The largest operations that a user may ask for. Each is atomic, whatever happens at the same time."""
import collections
import contextlib
import random
import shutil

import pytest

from tests.differential.side import Side, create, running, topic
from tests.harness import wire
from tests.harness.processes import active, wait_until

PARTITIONS = 9998  # a topic with so many partitions needs 9999 records; the limit is 10,000
KILLS = 4


def wait_active(controller, jvm):
    def answers():
        with contextlib.suppress(AssertionError, KeyError):  # the socket of the killed process can still exist for a moment
            return active(controller, jvm)
    wait_until("the controller is active", answers)


def test_a_large_operation_is_atomic_if_the_controller_is_killed(cluster, jvm):
    """cases.md row 34 (KAFKA-14204)."""
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 600000})
    wait_active(controller, jvm)
    side = Side("controller", controller, jvm)
    running(side, 1)
    epoch = side.epoch()
    assert create(side, topic("whole", partitions=PARTITIONS, factor=1)) and side.epoch() == epoch
    create(side, topic("too-many", partitions=PARTITIONS + 2, factor=1))
    random.seed(14204)
    for i in range(KILLS):
        body = {"topics": [topic(f"killed-{i}", partitions=PARTITIONS, factor=1)], "timeoutMs": 5000, "validateOnly": False}
        with contextlib.suppress(AssertionError):  # the response can take longer than timeout_ms
            jvm.rpc(controller.port, 19, 7, body, timeout_ms=random.randrange(1, 80))
        controller.kill()
        controller.start().wait_ready()
        wait_active(controller, jvm)
    records = controller.records(jvm)
    names = {r["data"]["topicId"]: r["data"]["name"] for r in records if r["type"] == "TopicRecord"}
    written = collections.Counter(names[r["data"]["topicId"]] for r in records if r["type"] == "PartitionRecord")
    assert written["whole"] == PARTITIONS and "too-many" not in written
    assert set(written.values()) == {PARTITIONS}, written
    assert set(written) == set(names.values()), "no topic without its partitions"


@pytest.mark.slow
def test_no_snapshot_ends_within_a_large_batch(with_brokers, jvm):
    """cases.md row 55: An atomic operation is written as one batch; if it is too large for a batch, it is refused. This
    test writes such a large batch that the controller then writes a snapshot. The snapshot must have the whole
    batch. A Java voter that has lost all its files loads the snapshot and continues from there."""
    quorum = with_brokers(["hayward", "java", "hayward"], settings={"metadata.log.max.record.bytes.between.snapshots": 4_000_000})
    creator = quorum.creator("made")
    quorum.make_lead(quorum.voters[0], creator)
    creator.create()
    java = quorum.nodes[quorum.voters[1]]
    java.stop()
    shutil.rmtree(java.data)
    creator.create()
    leader = quorum.leader()  # fast failover cannot replace it, because only one other voter runs
    entries = [{"entity": [{"entityType": "user", "entityName": f"{i}-{'x' * 30000}"}],
                "ops": [{"key": "producer_byte_rate", "value": 1024.0 + i, "remove": False}]} for i in range(300)]
    for count, error in ((300, 44), (250, 0)):  # 9 MB are refused, 7.5 MB are accepted
        answer = jvm.rpc(leader.port, 49, 1, {"entries": entries[:count], "validateOnly": False}, timeout_ms=100000)
        assert {e["errorCode"] for e in answer["response"]["entries"]} == {error}
    ends = [r for r in leader.records(jvm) if r["type"] == "ClientQuotaRecord"]
    assert len(ends) == 250 and len({r["batch"] for r in ends}) == 1
    made, = wait_until("a snapshot", lambda: [p for p in leader.metadata_log.glob("*.checkpoint") if int(p.name[:20]) > 0], 60)
    name = made.name
    # The large batch takes many steps, so the periodic NoOpRecord can come before the snapshot begins.
    assert int(name[:20]) > ends[-1]["offset"]
    assert {r["type"] for r in leader.records(jvm) if ends[-1]["offset"] < r["offset"] < int(name[:20])} <= {"NoOpRecord"}
    quorum.format(java)
    quorum.start(java.node_id)
    quorum.wait_caught_up(java.node_id)
    assert (java.metadata_log / name).read_bytes() == made.read_bytes()
    assert java.records(jvm)[0]["offset"] >= ends[-1]["offset"] + 1, "what the snapshot holds was not fetched record by record"
    creator.create()
    quorum.wait_caught_up()
    quorum.make_lead(java.node_id, creator)
    creator.create()
    creator.receive_remaining_responses()
    quorum.wait_caught_up()
    assert quorum.check_logs(creator.acknowledged) > 0


def test_kafkas_client_deletes_a_topic_that_takes_several_steps(with_brokers, cluster, jvm):
    """A real broker forwards the request. It starts after the topic was created, so it has none of its replicas."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True, settings={"broker.session.timeout.ms": 600000})

    def created():  # if the leader changes, the first request may or may not be committed
        answer = wire.ask(quorum.leader().port, wire.create_topics("large0", 2500, 2, 60000), 60)
        assert wire.created(answer) in (wire.NONE, wire.TOPIC_EXISTS, wire.NOT_CONTROLLER)
        return wire.created(answer) != wire.NOT_CONTROLLER
    wait_until("the topic is created", created)
    broker = cluster.broker(quorum, node_id=3)
    config = {"bootstrap.servers": broker.bootstrap}

    def deleted():  # the client may first try the simulated brokers, which accept no connections
        return jvm.call("admin", config=config, timeout_ms=2000, call="deleteTopics", name="large", count=1)["error"]
    wait_until("the topic is gone", lambda: deleted() in ("NONE", "UnknownTopicOrPartitionException"), 120)
    assert len(quorum.records(jvm, "RemoveTopicRecord")) == 1
    quorum.leader().kill()
    wait_until("the next leader has replayed the deletion",
               lambda: (answer := wire.ask(quorum.leader().port, wire.create_topics("large0", validate_only=True))) and wire.created(answer) == 0, 60)
