"""`hayward quorum transfer` moves the leadership while a client writes, also to a Java controller."""
import subprocess

import pytest

from tests.harness.processes import HAYWARD, wait_until
from tests.harness.stalls import repeat_after_stall
from tests.harness.topic_writer import TopicWriter


def transfer(quorum, *arguments):
    return subprocess.run([HAYWARD, "quorum", "transfer", *map(str, arguments), "--bootstrap-controller", quorum.bootstrap],
                          capture_output=True, text=True, timeout=90)


def move(quorum, *arguments):
    """Returns the tool's output, and who has led since the last try began."""
    def hand_over():
        told = quorum.wait_caught_up()
        done = transfer(quorum, *arguments)
        assert done.returncode == 0, done.stderr + quorum.logs()
        return told, done.stdout
    told, said = repeat_after_stall(hand_over, quorum.nodes.values())
    return said, [told["leader"], *quorum.leaders(told["epoch"])]


def refusal(quorum, *arguments):
    done = transfer(quorum, *arguments)
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stderr


def test_each_voter_gets_the_leadership(with_brokers):
    quorum = with_brokers(["hayward"] * 3)
    writer = TopicWriter(quorum, "written")
    for node in [*quorum.voters, *reversed(quorum.voters)]:
        said, leaders = move(quorum, node)
        assert f"{node} is the leader" in said and node in leaders

    def dry_run_changes_nothing(told):
        assert "nothing was changed" in move(quorum, "--dry-run")[0]
        assert quorum.wait_caught_up()["epoch"] == told["epoch"]
    quorum.repeat_after_election(dry_run_changes_nothing)
    _, leaders = move(quorum)
    assert len(set(leaders)) > 1
    assert quorum.check_logs(writer.stop()) > 0

    old = quorum.nodes[leaders[0]]

    def refusals_change_nothing(told):
        assert "expected a voter, found 99" in refusal(quorum, 99)
        old.kill()
        wait_until("the tool refuses", lambda: "it does not fetch" in refusal(quorum, old.node_id), 60, 0.5)
        assert "has not caught up" in refusal(quorum, old.node_id, "--force")
        assert quorum.wait_caught_up()["epoch"] == told["epoch"]
    quorum.repeat_after_election(refusals_change_nothing)


@pytest.mark.parametrize("dynamic", [False, True], ids=["static", "dynamic"])
def test_a_java_voter_gets_the_leadership(with_brokers, dynamic):
    quorum = with_brokers(["hayward"] * 3, dynamic=dynamic)
    leader = quorum.leader()
    java = max(node for node in quorum.voters if node != leader.node_id)
    quorum.replace(java, "java", timeout=120)
    writer = TopicWriter(quorum, "written")

    def hand_over(told):
        if told["leader"] == java:  # it has won an election by itself
            quorum.replace(java, "java", timeout=120)
        assert java in move(quorum, java)[1]
        wait_until(quorum.logs, lambda: any(f"handing over to controller {java}" in node.log() for node in quorum.nodes.values()), 10)
    quorum.repeat_after_election(hand_over)
    quorum.creator("by-java").create()
    assert quorum.check_logs(writer.stop()) > 0

    def java_does_not_hand_over(_):
        move(quorum, java)  # this changes nothing if it still leads
        assert "SIGTERM" in refusal(quorum, min(set(quorum.voters) - {java}), "--force")
    quorum.repeat_after_election(java_does_not_hand_over)


def test_two_java_voters_of_four_do_not_take_the_leadership_from_the_chosen_one(with_brokers):
    """The chosen voter needs the vote of a Java voter, which refuses pre-votes until it is ready to win itself."""
    quorum = with_brokers(["hayward"] * 4)
    leader = quorum.leader().node_id
    other, *javas = (node for node in quorum.voters if node != leader)
    for java in javas:
        quorum.replace(java, "java", timeout=120)

    def back_and_forth(told):
        for _ in range(10):
            if told["leader"] in javas:  # it has won an election by itself
                quorum.replace(told["leader"], "java", timeout=120)
                told = quorum.wait_caught_up()
        for chosen in (other, leader, other, leader, javas[0]):
            quorum.wait_caught_up()
            done = transfer(quorum, chosen)
            assert done.returncode == 0 and f"{chosen} is the leader" in done.stdout, done.stderr
    quorum.repeat_after_election(back_and_forth)
    assert any("hands over to this node" in quorum.nodes[node].log() for node in (leader, other)), "the pre-vote is skipped"
