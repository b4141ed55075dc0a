"""Quorums of three real processes of Hayward and Java in any combination. The leader is killed again and again, and
each node leads once. No acknowledged topic is lost, and all logs are the same."""
import pathlib
import statistics
import time

import pytest

from tests.harness import hostile_raft
from tests.harness.processes import LONG, wait_until
from tests.harness.quorum import Quorum, fencings
from tests.harness.topic_writer import TopicWriter
from tests.harness.trio import CONTROLLER, PATIENT_CONTROLLER, Load, Trio

KILLS = 100 if LONG else 6
BETWEEN_S = 4.0 if LONG else 0.5  # pause after the killed node has returned
MEDIAN_MS = 1500  # a generous limit for any machine; bench/failover.py measures the time


def kill_the_leader(quorum, creator):
    """Kills the leader, and returns how many milliseconds later another node has acknowledged a topic. Before the
    function returns, it starts the killed node again and waits until this node has caught up."""
    leader = quorum.leader()
    begun = time.monotonic()
    leader.kill()
    creator.create()
    took_ms = (time.monotonic() - begun) * 1000
    quorum.start(leader.node_id)
    quorum.wait_caught_up()
    time.sleep(BETWEEN_S)
    return took_ms


def test_killed_leaders_lose_no_record_and_fence_no_broker(cluster, jvm, tell):
    """Three Hayward controllers, three real brokers, and a producer with acks=all. No record is lost and no broker is
    fenced."""
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, settings=CONTROLLER if LONG else PATIENT_CONTROLLER)
    trio = Trio(cluster, jvm, quorum)
    topic = trio.create([(1, 2, 3), (2, 3, 1), (3, 1, 2)])
    creator = quorum.creator("made")
    with Load(trio, topic) as load:
        since = trio.end_offset()
        took_ms = []
        for _ in range(KILLS):
            took_ms.append(kill_the_leader(quorum, creator))
            load.goes_on()
        assert statistics.median(took_ms) < MEDIAN_MS, took_ms
        creator.receive_remaining_responses()
        fences = trio.fences(since)
        assert not fences, "a lease is not lost with the leader"
    last = creator.acknowledged[-1]
    wait_until("the brokers know the last topic", lambda: last in trio.tool("topics", "--list").out.split(), 30)
    for broker in trio.brokers.values():
        broker.kill()
    compared = quorum.check_logs(creator.acknowledged)
    assert compared > 3 * len(creator.acknowledged)
    tell(kills=len(took_ms), next_topic_median_ms=round(statistics.median(took_ms)), next_topic_most_ms=round(max(took_ms)),
         acknowledged_topics=len(creator.acknowledged), acknowledged_records=len(load.acknowledged()), lost=0,
         offsets_compared=compared, fences_expected=0, fences_seen=len(fences))


@pytest.mark.parametrize("kinds", [["hayward", "hayward", "java"], ["hayward", "java", "java"]], ids=["2+1", "1+2"])
@pytest.mark.parametrize("dynamic", [False, True], ids=["static", "dynamic"])
def test_each_controller_of_a_mixed_quorum_leads(with_brokers, tell, kinds, dynamic):
    """A client creates topics all the time. At the end the leader is killed a few more times."""
    if dynamic == (kinds.count("java") == 2) and not LONG:
        pytest.skip("LEFT OUT, in the long form only: the other two of these four are much the same")
    quorum = with_brokers(kinds, dynamic=dynamic)
    writer = TopicWriter(quorum, "written")
    creator = quorum.creator("made")
    for node in quorum.voters:
        quorum.make_lead(node, creator)
        creator.create()
    took_ms = [kill_the_leader(quorum, creator) for _ in range(20 if LONG else 2)]
    acknowledged = writer.stop()
    creator.receive_remaining_responses()
    compared = quorum.check_logs(acknowledged + creator.acknowledged)
    assert compared > 0
    fences = fencings(quorum.records(quorum.jvm))
    assert not fences, "the brokers heartbeat to whoever leads"
    tell(made_to_lead=len(quorum.voters), kills=len(took_ms), next_topic_median_ms=round(statistics.median(took_ms)),
         next_topic_most_ms=round(max(took_ms)), slowest_write_s=round(writer.slowest_s, 1),
         acknowledged_topics=len(acknowledged + creator.acknowledged), lost=0, offsets_compared=compared,
         fences_expected=0, fences_seen=len(fences))
    assert writer.slowest_s < 20, "no failover takes longer than Java's"


def test_a_frozen_leader_is_replaced_and_follows(with_brokers, tell):
    """The leader is stopped with SIGSTOP, and the others elect a new one. When the old leader continues, it must not
    acknowledge the requests that arrived in the meantime."""
    quorum = with_brokers(["hayward"] * 3)
    creator = quorum.creator("made")
    creator.create()
    quorum.wait_caught_up()
    took_s = []
    for _ in range(5 if LONG else 2):
        frozen = quorum.leader()
        frozen.pause()
        # Until the signal takes effect, the leader can still commit a topic, which it may acknowledge later.
        wait_until("the leader is frozen", lambda: "(stopped)" in pathlib.Path(f"/proc/{frozen.process.pid}/status").read_text())
        begun = time.monotonic()
        host, port = creator.create()
        while port == frozen.port:  # ignore responses that the old leader sent before it was paused
            host, port = creator.create()
        took_s.append(round(time.monotonic() - begun, 1))
        assert took_s[-1] < 10
        before = set(creator.acknowledged)
        frozen.resume()
        quorum.wait_caught_up()
        creator.receive_remaining_responses()
        assert len(set(creator.acknowledged) - before) == 0, "the frozen one acknowledged what it could not commit"
        assert quorum.leader() is not frozen
    compared = quorum.check_logs(creator.acknowledged)
    tell(freezes=len(took_s), replaced_after_most_s=max(took_s), acknowledged_topics=len(creator.acknowledged), lost=0,
         offsets_compared=compared)


def test_a_former_leader_can_stop_while_no_other_node_runs(cluster, jvm):
    """After its restart, the node has the resigned role in the epoch that it led before. It must be able to stop, although no
    other node is running to answer its EndQuorumEpoch requests."""
    quorum = Quorum(cluster, jvm, ["hayward"] * 3)
    leader = quorum.leader()
    quorum.wait_caught_up()
    for node in quorum.nodes.values():
        node.kill()
    since = len(leader.log())
    quorum.start(leader.node_id)
    leader.wait_for_log("ready on", 30, since)
    assert leader.stop(timeout=10) == 0


def test_a_leader_that_stops_is_replaced_without_a_timeout(with_brokers):
    quorum = with_brokers(["hayward"] * 3)
    creator = quorum.creator("made")
    creator.create()
    for _ in range(3):
        quorum.wait_caught_up()
        leader = quorum.leader()
        begun = time.monotonic()
        leader.signal(15)
        while creator.create()[1] == leader.port:
            pass
        took_s = time.monotonic() - begun
        assert leader.process.wait(30) in (0, 143), leader.log()[-2000:]
        assert took_s < 2, "no timer had to run out"
        quorum.start(leader.node_id)
    quorum.wait_caught_up()
    quorum.check_logs(creator.acknowledged)


def test_forged_raft_requests_change_nothing_in_a_quorum(with_brokers, jvm):
    """cases.md row 97: The forged requests go to the leader, to the followers and to an observer. The processes, the
    leader and the epoch stay the same, and writes continue."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True)
    observer = quorum.join("hayward")
    quorum.creator("before").create(30)
    leader = quorum.leader()
    epoch = quorum.describe()["epoch"]
    processes = {node.node_id: node.process.pid for node in quorum.nodes.values()}
    voters = list(quorum.voters)
    for node in quorum.nodes.values():
        others = [voter for voter in voters if voter != node.node_id]
        for key, version, body in hostile_raft.requests(node.node_id, epoch, strangers=(77, 88), voters=others):
            answer = jvm.rpc(node.port, key, version, body)
            assert "response" in answer or answer.get("closed"), (key, body, answer)
    assert observer.alive() and {node.node_id: node.process.pid for node in quorum.living().values()} == processes
    assert (quorum.leader().node_id, quorum.describe()["epoch"]) == (leader.node_id, epoch)
    quorum.creator("after").create(30)
