"""Quorums on a network with failures. test_network.py runs these tests in a separate network namespace; pytest does
not collect them."""
import subprocess
import time

import pytest

from tests.harness import model_brokers, quorum as quorums
from tests.harness.islands import Islands
from tests.harness.processes import CLUSTER_ID, LONG, wait_until
from tests.harness.stalls import repeat_after_stall

IDS = [quorums.FIRST_ID + i for i in range(3)]
ISOLATED_S = 180 if LONG else 5  # longer than every raft timeout
TAKES_S = 10 if LONG else 60  # enough time to get a new leader: the followers' fetch timeout (2 s), and one or two elections


@pytest.fixture
def net(cluster, jvm):
    """Three Hayward controllers, each in its own network namespace, and two simulated brokers. The attributes are
    .islands, .quorum and .creator."""
    class Net:
        islands = Islands(IDS)
    brokers = None
    try:
        def make(kind, folder, **options):
            node = options["node_id"]
            (folder / "data").mkdir(parents=True)  # in memory, because a busy disk can delay writes and cause elections, too
            subprocess.run(["mount", "-t", "tmpfs", "none", str(folder / "data")], check=True)
            return quorums.make(kind, folder, host=Net.islands.hosts[node], inside=Net.islands.inside[node], **options)
        Net.quorum = quorums.Quorum(cluster, jvm, ["hayward"] * 3, make=make, hosts=Net.islands.hosts)
        brokers = model_brokers.ModelBrokers(Net.quorum.addresses, [1, 2], CLUSTER_ID).start_and_wait()
        Net.creator = Net.quorum.creator("made")
        Net.creator.create()
        Net.quorum.wait_caught_up()
        yield Net
    finally:
        if brokers:
            brokers.stop()
        Net.islands.end()


def roles(quorum):
    """(id of the leader, ids of the two followers)"""
    leader = quorum.leader().node_id
    return leader, [n for n in IDS if n != leader]


def create_on(net, *nodes, timeout_s=TAKES_S):
    """The time in seconds until one of `nodes` acknowledges a new topic."""
    ports, begun = {net.quorum.ports[n] for n in nodes}, time.monotonic()
    while net.creator.create(timeout_s)[1] not in ports:
        assert time.monotonic() - begun < timeout_s
    return time.monotonic() - begun


def leads(net, node):
    told = quorums.wire.ask(net.quorum.ports[node], quorums.wire.describe_quorum(), 60, net.quorum.host(node))
    return told is not None and quorums.wire.described(told)["error"] == 0


def healed(net):
    """Repairs the network and checks that all nodes form one quorum again, that no acknowledged topic is lost, and
    that no broker was fenced. Returns the description of the quorum (see wire.described)."""
    net.islands.heal()
    told = net.quorum.wait_caught_up(timeout=60)
    net.creator.create()
    net.quorum.wait_caught_up()
    net.creator.receive_remaining_responses()
    net.compared = net.quorum.check_logs(net.creator.acknowledged)
    net.fences = [r for r in net.quorum.records(net.quorum.jvm, "BrokerRegistrationChangeRecord") if r["data"].get("fenced") == 1]
    assert not net.fences, "the brokers heartbeat to whoever leads"
    return told


class Unexpected(AssertionError):
    """An election or a slow write. Unlike a lost topic, this can also be the fault of a busy machine."""


def expect(condition, what):
    if not condition:
        raise Unexpected(what)


def is_unexpected(problem):
    return isinstance(problem, Unexpected)


def leadership(net):
    """(id of the leader, epoch)"""
    told = wait_until("somebody leads", net.quorum.describe)
    return told["leader"], told["epoch"]


def write_during_isolation(net):
    """Creates topics for ISOLATED_S. Returns the longest time for one of them."""
    until, slowest_s = time.monotonic() + ISOLATED_S, 0
    while time.monotonic() < until:
        slowest_s = max(slowest_s, create_on(net, *IDS))
        time.sleep(0.2)
    return slowest_s


def figures(net):
    """The figures of a healed quorum for tell()."""
    return {"acknowledged_topics": len(net.creator.acknowledged), "lost": 0, "offsets_compared": net.compared, "fences_expected": 0,
            "fences_seen": len(net.fences)}


def test_an_isolated_leader_is_replaced(net, tell):
    """cases.md row 65: The other nodes elect a new leader. The isolated leader resigns by itself (check quorum) and
    acknowledges nothing."""
    def story():
        old, before = leadership(net)
        others = [node for node in IDS if node != old]
        net.islands.isolate(old)
        took_s = create_on(net, *others)
        wait_until("the old leader gives up", lambda: not leads(net, old))
        net.creator.receive_remaining_responses()
        told = healed(net)
        expect(told["leader"] in others and told["epoch"] > before, f"the old leader {old} stays replaced: {told}")
        return took_s
    took_s = repeat_after_stall(story, only_if=is_unexpected)
    tell(isolations=1, replaced_after_s=round(took_s, 1), **figures(net))


def test_an_isolated_follower_causes_no_election(net, tell):
    """cases.md row 73: The isolated follower cannot win a pre-vote, so its epoch does not grow. When it returns,
    leader and epoch are the same as before (KIP-996)."""
    def story():
        before = leadership(net)
        net.islands.isolate(next(node for node in IDS if node != before[0]))
        slowest_s = write_during_isolation(net)
        healed(net)
        expect(slowest_s < 2, f"a write took {slowest_s} s")
        expect(leadership(net) == before, "there was an election")
        time.sleep(3)
        expect(leadership(net) == before, "an election followed later")
        return slowest_s
    slowest_s = repeat_after_stall(story, only_if=is_unexpected)
    tell(isolations=1, isolated_s=ISOLATED_S, slowest_write_s=round(slowest_s, 2), epochs_more=0, **figures(net))


@pytest.mark.parametrize("to_leader", [True, False], ids=["its requests are lost", "the answers are lost"])
def test_one_way_packet_loss_at_a_follower_causes_no_election(net, tell, to_leader):
    """Packets between the leader and one follower are lost in one direction. The other follower still works, so there
    must be no new leader."""
    def story():
        before = leadership(net)
        leader, follower = before[0], next(node for node in IDS if node != before[0])
        net.islands.cut(*((follower, leader) if to_leader else (leader, follower)))
        write_during_isolation(net)
        healed(net)
        expect(leadership(net) == before, "there was an election")
    repeat_after_stall(story, only_if=is_unexpected)
    tell(ways_cut=1, cut_s=ISOLATED_S, epochs_more=0, **figures(net))


def test_a_leader_that_can_only_receive_is_replaced(net, tell):
    """All packets from the leader to the other voters are lost, and all packets to the leader arrive. The leader must
    be replaced."""
    old, others = roles(net.quorum)
    for other in others:
        net.islands.cut(old, other)
    took_s = create_on(net, *others, timeout_s=60)
    assert healed(net)["leader"] in IDS
    tell(ways_cut=2, replaced_after_s=round(took_s, 1), **figures(net))


def test_no_topic_is_acknowledged_while_all_controllers_are_isolated(net, tell):
    """No controller reaches another one, so there is no leader. When the network works again, a leader serves
    requests."""
    for node in IDS:
        net.islands.isolate(node)
    wait_until("nobody leads", lambda: not any(leads(net, node) for node in IDS), 60)
    net.creator.receive_remaining_responses()
    count = len(net.creator.acknowledged)
    with pytest.raises(TimeoutError):
        net.creator.create(3)
    assert len(net.creator.acknowledged) == count
    net.islands.heal()
    took_s = create_on(net, *IDS, timeout_s=60)
    healed(net)
    tell(isolations=3, serves_again_after_s=round(took_s, 1), **figures(net))
