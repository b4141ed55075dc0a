"""`hayward quorum transfer` moves the leadership while a client writes, also to a Java controller."""
import subprocess

import pytest

from tests.harness.processes import HAYWARD, wait_until
from tests.harness.topic_writer import TopicWriter


def transfer(quorum, *arguments):
    return subprocess.run([HAYWARD, "quorum", "transfer", *map(str, arguments), "--bootstrap-controller", quorum.bootstrap],
                          capture_output=True, text=True, timeout=90)


def move(quorum, *arguments):
    """On a busy machine, a voter can be behind for a moment, or be too slow to win. So this tries three times."""
    for _ in range(3):
        quorum.wait_caught_up()
        if (done := transfer(quorum, *arguments)).returncode == 0:
            return done.stdout
        print(done.stderr)
    raise AssertionError(done.stderr + quorum.logs())


def refusal(quorum, *arguments):
    done = transfer(quorum, *arguments)
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stderr


def test_each_voter_gets_the_leadership(with_brokers):
    quorum = with_brokers(["hayward"] * 3)
    writer = TopicWriter(quorum, "written")
    for node in [*quorum.voters, *reversed(quorum.voters)]:
        assert f"{node} is the leader" in move(quorum, node)
        assert quorum.leader().node_id == node
    old = quorum.leader()
    assert "nothing was changed" in move(quorum, "--dry-run")
    assert quorum.leader() is old
    move(quorum)
    assert quorum.leader() is not old
    assert quorum.check_logs(writer.stop()) > 0

    epoch = quorum.wait_caught_up()["epoch"]
    assert "expected a voter, found 99" in refusal(quorum, 99)
    old.kill()
    wait_until("the tool refuses", lambda: "it does not fetch" in refusal(quorum, old.node_id), 30, 0.5)
    assert "has not caught up" in refusal(quorum, old.node_id, "--force")
    assert quorum.wait_caught_up()["epoch"] == epoch


@pytest.mark.parametrize("dynamic", [False, True], ids=["static", "dynamic"])
def test_a_java_voter_gets_the_leadership(with_brokers, dynamic):
    quorum = with_brokers(["hayward"] * 3, dynamic=dynamic)
    java = max(node for node in quorum.voters if node != quorum.leader().node_id)
    quorum.replace(java, "java", timeout=120)
    writer = TopicWriter(quorum, "written")
    move(quorum, java)
    assert quorum.leader().node_id == java
    wait_until("the transfer is logged", lambda: any(f"handing over to controller {java}" in node.log() for node in quorum.nodes.values()))
    quorum.creator("by-java").create()
    assert quorum.check_logs(writer.stop()) > 0
    assert "SIGTERM" in refusal(quorum, min(set(quorum.voters) - {java}), "--force")
