"""A quorum whose disks hang or are slow: who leads, and what operators see."""
import json
import re
import subprocess

import pytest

from tests.harness import scrape
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.prometheus import Prometheus
from tests.harness.slow_disk import FOR_EVER_MS, SlowDisks
from tests.harness.stalls import repeat_after_stall


@pytest.fixture
def disks(cluster):
    return SlowDisks(cluster.folder)


def may_stop(quorum, node):
    return subprocess.run([HAYWARD, "quorum", "may-stop", str(node), "--bootstrap-controller", quorum.bootstrap],
                          capture_output=True, text=True, timeout=60)


def problems(port):
    status, text = scrape.get(port, "/status.json")
    return "; ".join(problem["text"] for problem in json.loads(text)["problems"]) if status == 200 else "no page"


def test_a_leader_whose_disk_hangs_hands_over(cluster, jvm, with_brokers, disks):
    quorum = with_brokers(["hayward"] * 3, make=disks.make)
    broker = cluster.broker(quorum, 7, settings=quorum.quorum_properties)
    creator = quorum.creator()
    creator.create()

    def hands_over():  # on a busy machine, the leader can also lose its role for another reason
        for node in quorum.voters:
            disks.delay(node, 0)
        leader = quorum.nodes[quorum.wait_caught_up()["leader"]]
        disks.delay(leader.node_id, FOR_EVER_MS)
        wait_until(quorum.logs, lambda: quorum.leader() is not leader, 60, 0.2)
        leader.wait_for_log("other voters write faster", 10)
        return leader
    old = repeat_after_stall(hands_over)
    assert re.search(r"no longer leader .* a write to the metadata log has taken \d+ ms", old.log())
    http = disks.http[old.node_id]
    prometheus = Prometheus(cluster.folder / "prometheus", http).start()
    cluster.started.append(prometheus)

    new = quorum.leader()
    assert new is not old
    creator.create()
    broker.create_topic(jvm, "through-the-broker")
    third = next(node for node in quorum.voters if node not in (old.node_id, new.node_id))
    assert may_stop(quorum, third).returncode == 1
    wait_until("the node with the bad disk may stop", lambda: may_stop(quorum, old.node_id).returncode == 0, 60)
    wait_until(lambda: problems(http), lambda: "a write to the disk of this node has taken" in problems(http), 60)
    prometheus.wait_for_log("ready to receive web requests")
    wait_until("the alert fires", lambda: "ControllerDiskHangs" in prometheus.firing(), 60, 0.5)

    disks.delay(old.node_id, 0)
    old.wait_for_log("the slow write has ended")
    wait_until("the age is back to 0", lambda: scrape.metrics(http)["hayward_open_write_age_seconds"] == 0, 60, 0.5)
    assert quorum.check_logs([*creator.acknowledged, "through-the-broker"]) > 0


def test_no_follower_may_stop_while_the_leader_waits_for_its_disk(with_brokers, disks):
    """With a long fetch timeout, the leader does not hand over during the test."""
    quorum = with_brokers(["hayward"] * 3, make=disks.make, settings={"controller.quorum.fetch.timeout.ms": 600_000})
    leader = quorum.wait_caught_up()["leader"]
    follower = next(node for node in quorum.voters if node != leader)
    wait_until("the follower may stop", lambda: may_stop(quorum, follower).returncode == 0, 60, 0.2)
    disks.delay(leader, FOR_EVER_MS)
    reason, http = f"{leader} has waited for its disk", disks.http[follower]
    wait_until("the command names the disk", lambda: reason in may_stop(quorum, follower).stdout, 60, 0.2)
    assert may_stop(quorum, follower).returncode == 1
    wait_until("/may-stop names the disk", lambda: reason in scrape.get(http, "/may-stop")[1], 60, 0.2)
    wait_until(lambda: problems(http), lambda: reason in problems(http), 60, 0.2)


def test_a_quorum_with_slow_disks_gets_a_leader_and_keeps_it(with_brokers, disks):
    """With the long lease, no broker is fenced while the slow election goes on."""
    quorum = with_brokers(["hayward"] * 3, make=disks.make, settings={"broker.session.timeout.ms": 600_000})
    quorum.wait_caught_up()
    for node in quorum.voters:
        disks.delay(node, 500)
    quorum.leader().kill()
    creator = quorum.creator()
    creator.create(90)
    epoch = quorum.wait_caught_up()["epoch"]
    for _ in range(10):
        creator.create()
    assert quorum.wait_caught_up()["epoch"] == epoch, quorum.logs()
