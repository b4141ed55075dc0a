"""An election and a stop directly after the active controller has changed give the same result as at any other time. There are three
voters, and broker 3 sends heartbeats so seldom that the new leader usually has only its fetches."""
import collections

from tests.harness import wire
from tests.harness.processes import wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward
from tests.harness.trio import Trio

PARTITIONS, SESSION_S = 12, 60
SELDOM = {"broker.heartbeat.interval.ms": SESSION_S * 1000 // 4}


def fail_over(quorum):
    successor = next(node for node in quorum.nodes if node != quorum.leader().node_id)
    wait_until(quorum.logs, lambda: hayward("quorum", "transfer", successor, "--controller", quorum.bootstrap).returncode == 0, 60, 0.2)


def new_leaders(trio, topic, since):
    changes = [record for record in trio.records("PartitionChangeRecord", topic, since) if record["data"].get("leader", -2) >= 0]
    assert len({record["timestamp"] for record in changes}) == 1, "they are in one batch"
    return collections.Counter(record["data"]["leader"] for record in changes)


def test_planned_work_does_not_wait_for_heartbeats(cluster, jvm):
    def slow_down(broker):
        if broker.node_id == 3:
            write_properties(broker.config, {**broker.settings, **SELDOM})

    quorum = Quorum(cluster, jvm, ["hayward"] * 3, settings={"broker.session.timeout.ms": SESSION_S * 1000})
    trio = Trio(cluster, jvm, quorum, prepare=slow_down)
    elected = trio.create([(3, 1, 2)] * PARTITIONS)
    inherited = trio.create([(1, 2, 3), (1, 3, 2)] * (PARTITIONS // 2))
    hayward("replicas", "demote", 3, "--yes", "--bootstrap-server", trio.bootstrap, check=True)
    trio.wait_for(elected, lambda parts: all(part["leader"] == 1 for part in parts.values()))
    hayward("replicas", "restore", 3, "--yes", "--bootstrap-server", trio.bootstrap, check=True)
    since = trio.end_offset()

    fail_over(quorum)
    assert wire.ask(quorum.leader().port, wire.elect_preferred(elected, range(PARTITIONS)), 60)
    assert new_leaders(trio, elected, since) == {3: PARTITIONS}
    fail_over(quorum)
    quorum.wait_caught_up(2, 3)
    trio.stop(1)
    assert new_leaders(trio, inherited, since) == {2: PARTITIONS // 2, 3: PARTITIONS // 2}
