"""Quorums of three real processes of Hayward and Java in any combination. The leader is killed again and again, and
each node leads once. No acknowledged topic is lost, and all logs are the same."""
import statistics
import time

import pytest

from tests.harness import hostile_raft
from tests.harness.cpu_waits import Stopwatch
from tests.harness.processes import LONG
from tests.harness.quorum import Quorum, fencings
from tests.harness.stalls import Stalls, no_needless_election
from tests.harness.topic_writer import TopicWriter

BETWEEN_S = 4.0 if LONG else 0.5  # pause after the killed node has returned


def kill_the_leader(quorum, creator):
    """Kills the leader, and returns a stopwatch with the time until another node has acknowledged a topic. Before the
    function returns, it starts the killed node again and waits until this node has caught up."""
    leader = quorum.leader()
    with Stopwatch(node for node in quorum.nodes.values() if node is not leader) as watch:
        leader.kill()
        creator.create()
    quorum.start(leader.node_id)
    quorum.wait_caught_up()
    time.sleep(BETWEEN_S)
    return watch


@pytest.mark.parametrize("dynamic, kinds", [
    pytest.param(False, ["hayward", "hayward", "java"], id="static-2+1", marks=pytest.mark.long),
    pytest.param(False, ["hayward", "java", "java"], id="static-1+2"),
    pytest.param(True, ["hayward", "hayward", "java"], id="dynamic-2+1"),
    pytest.param(True, ["hayward", "java", "java"], id="dynamic-1+2", marks=pytest.mark.long)])
def test_each_controller_of_a_mixed_quorum_leads(with_brokers, tell, kinds, dynamic):
    """A client creates topics all the time. At the end the leader is killed a few more times."""
    quorum = with_brokers(kinds, dynamic=dynamic)
    writer = TopicWriter(quorum, "written", 0.05 if LONG else 0.2)
    creator = quorum.creator("made")
    for node in quorum.voters:
        quorum.make_lead(node, creator)
        creator.create()
    took_ms = [kill_the_leader(quorum, creator).elapsed_s * 1000 for _ in range(20 if LONG else 2)]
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
        creator.receive_remaining_responses()
        frozen = quorum.leader()
        frozen.pause()
        # Until the signal takes effect, the leader can still commit a topic, which it may acknowledge later.
        frozen.wait_paused()
        with Stopwatch(node for node in quorum.nodes.values() if node is not frozen) as watch:
            while creator.create()[1] == frozen.port:  # ignore responses that the old leader sent before it was paused
                pass
        took_s.append(round(watch.elapsed_s, 1))
        assert watch.own_s < 10
        unanswered = [creator.names[port] for port in creator.ports if port.address[1] == frozen.port and port.waits]
        with Stalls() as stalls:
            frozen.resume()
            quorum.wait_caught_up()
            creator.receive_remaining_responses(60)
            leads_again = quorum.leader() is frozen
        assert not set(unanswered) & set(creator.acknowledged), "the frozen one acknowledged what it could not commit"
        assert not leads_again or stalls.excuse("the old leader leads again"), "it leads again only if its successor was stalled"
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
    leader.wait_for_log("ready on", 60, since)
    assert leader.stop() == 0


def test_a_leader_that_stops_is_replaced_without_a_timeout(with_brokers):
    quorum = with_brokers(["hayward"] * 3)
    creator = quorum.creator("made")
    creator.create()
    for _ in range(3):
        quorum.wait_caught_up()
        leader = quorum.leader()
        with Stopwatch(quorum.nodes.values()) as watch:
            leader.signal(15)
            while creator.create()[1] == leader.port:
                pass
        assert leader.process.wait(60) in (0, 143), leader.log()[-2000:]
        assert watch.own_s < 2, "no timer had to run out"
        quorum.start(leader.node_id)
    quorum.wait_caught_up()
    quorum.check_logs(creator.acknowledged)


def test_forged_raft_requests_change_nothing_in_a_quorum(with_brokers, jvm):
    """cases.md row 97: The forged requests go to the leader, to the followers and to an observer. The processes, the
    leader and the epoch stay the same, and writes continue."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True)
    observer = quorum.join("hayward")
    quorum.creator("before").create()
    processes = {node.node_id: node.process.pid for node in quorum.nodes.values()}
    for node in quorum.nodes.values():
        others = [voter for voter in quorum.voters if voter != node.node_id]
        with no_needless_election(quorum) as told:
            for key, version, body in hostile_raft.requests(node.node_id, told["epoch"], strangers=(77, 88), voters=others):
                answer = jvm.rpc(node.port, key, version, body)
                assert "response" in answer or answer.get("closed"), (key, body, answer)
    assert observer.alive() and {node.node_id: node.process.pid for node in quorum.living().values()} == processes
    quorum.creator("after").create()
