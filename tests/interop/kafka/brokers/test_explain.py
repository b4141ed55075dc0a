"""`hayward explain` shows as much history of a running quorum as of its directory, also what lies before a snapshot."""
import itertools

import pytest

from tests.harness import min_isr
from tests.harness.commands import run_until
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import flip_bit, hayward, kill, log_bytes, lose
from tests.harness.single_voter import QUIET, SNAPSHOTS, create, end_of, grow_until_next_snapshot, register_broker, single_voter, succeed

KINDS = ["hayward", pytest.param("java", marks=pytest.mark.long)]


def histories(node, topic):
    """The history from the running node, and from its directory."""
    sources = (("--bootstrap-controller", node.bootstrap), ("--from", node.data))
    return [{key: told[key] for key in ("history_start", "history")} for told in (succeed("explain", topic, *each) for each in sources)]


@pytest.mark.parametrize("dynamic", [False, True], ids=["static", "dynamic"])
@pytest.mark.parametrize("kind", KINDS)
def test_the_history_begins_with_the_log(cluster, jvm, kind, dynamic):
    quorum = Quorum(cluster, jvm, [kind], dynamic=dynamic, settings={**QUIET, **SNAPSHOTS})
    node = quorum.leader()
    register_broker(*quorum.addresses)
    create(node, "early")
    grow_until_next_snapshot(node, "first")
    node.stop()  # so the log has two epochs
    node.start().wait_ready()
    grow_until_next_snapshot(node, "second")
    running, stored = histories(node, "early")
    assert running == stored and running["history_start"] == 0 and running["history"]
    created, = succeed("history", "--controller", node.bootstrap, "--topic", "early")["changes"]
    again = succeed("history", "--controller", node.bootstrap, "--since", created["time_ms"])
    assert again["complete"] and created in again["changes"]
    wait_until("a short range needs no old records", lambda: succeed(
        "history", "--controller", node.bootstrap, "--since", "now")["log_start"]["offset"] > 0, 60)
    wait_until("without a history, the newest snapshot is enough", lambda: succeed(
        "explain", "early", "--bootstrap-controller", node.bootstrap, "--history", 0)["history_start"] > 0, 60)


def test_the_history_begins_with_the_oldest_snapshot(cluster, tmp_path):
    """The log of a recovered node begins at a snapshot, as it does after retention."""
    node = single_voter(cluster, SNAPSHOTS)
    create(node, "early")
    grow_until_next_snapshot(node, "first")
    numbers = itertools.count()

    def backup_with_a_topic_after_its_snapshot():
        topic = f"more-{next(numbers)}"
        create(node, topic)
        succeed("backup", tmp_path / topic, "--bootstrap-controller", node.bootstrap)
        return log_bytes(tmp_path / topic) and list((tmp_path / topic).glob("*/*.checkpoint"))
    oldest, = wait_until(node.log, backup_with_a_topic_after_its_snapshot, 60)
    lose(node)
    succeed("recover", "-c", node.config, "--yes", "--from", oldest.parent, "--without-brokers", "all")
    node.start().wait_ready()
    grow_until_next_snapshot(node, "second")
    running, stored = histories(node, "early")
    assert running == stored and running["history_start"] == end_of(oldest)
    told = succeed("history", "--controller", node.bootstrap, "--since", "1h")
    assert not told["complete"] and told["log_start"]["offset"] == end_of(oldest) and "does not reach back" in told["warnings"][0]


def test_damage_before_the_snapshot_only_shortens_the_history(cluster):
    """Only the command checks these bytes, so the node goes on. Its next start continues from the snapshot."""
    node = single_voter(cluster, SNAPSHOTS)
    create(node, "early")
    for turn in ("first", "second"):  # the first snapshot may have begun before the topic
        grow_until_next_snapshot(node, turn)
    node.stop()  # so the old batches are not in memory
    create(node.start().wait_ready(), "late")
    flip_bit(node.segments()[0], log_bytes(node.data).index(b"early"))
    done = hayward("explain", "early", "--bootstrap-controller", node.bootstrap)
    assert done.returncode == 0 and "from the snapshot" in done.stdout and "is left out" in done.stderr, done
    assert create(node, "late")
    kill(node)
    assert create(node.start().wait_ready(), "early") and create(node, "late")


def test_who_cannot_write_under_javas_controller(cluster):
    node = cluster.java(settings={"broker.session.timeout.ms": 600000})
    brokers = ModelBrokers([(node.host, node.port)], [1, 2, 3], CLUSTER_ID).start_and_wait()
    brokers.stop()
    min_isr.create(node, "orders", [1, 2, 3], [1, 3, 2])
    min_isr.set_minimum(node, min_isr.TOPIC, "orders", 2)
    min_isr.fence(node, brokers, 2, 3)
    outage = "PROBLEM:   producers with acks=all cannot write to 2 partitions below the minimum ISR, for example in orders. Consumers get no"
    told = run_until(0, outage, "status", "--controller", node.bootstrap).stdout
    assert "WARNING:   brokers 2 and 3 are fenced" in told and "min ISR:   2 of 2 partitions below it" in told
    run_until(0, "Start broker 2 or 3 with its disks.", "explain", "orders", "--controller", node.bootstrap)
