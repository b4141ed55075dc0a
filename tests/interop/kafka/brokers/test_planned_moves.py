"""Real brokers lose and get many leaderships in steps, while the quorum's leadership passes to Java's controller in the middle."""
import collections
import concurrent.futures
import socket
import struct

import pytest

from tests.harness import wire
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward
from tests.harness.trio import PATIENT_CONTROLLER, Load, Trio

pytestmark = pytest.mark.slow(reason="CI keeps the simulators, the soak and test_leaderships.py")
PARTITIONS, HAYWARD, JAVA = 210, 3001, 3003


def lead_with(quorum, node):
    wait_until(quorum.logs, lambda: quorum.leader().node_id == node or
               hayward("quorum", "transfer", node, "--controller", quorum.bootstrap).returncode == 0, 60, 0.2)


def hand_over_after(quorum, text, action):
    """Returns what `action` returns."""
    first = quorum.nodes[HAYWARD]
    since = len(first.log())
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        done = thread.submit(action)
        first.wait_for_log(text, 60, since)
        lead_with(quorum, JAVA)
        return done.result()


def take_back(quorum):
    quorum.replace(JAVA, "java")
    lead_with(quorum, HAYWARD)


def batches_by_epoch(trio, since):
    """How many new leaders each batch has."""
    found = collections.defaultdict(collections.Counter)
    for record in trio.records("PartitionChangeRecord", since=since):
        if record["data"].get("leader", -2) >= 0:
            found[record["epoch"]][record["timestamp"]] += 1
    assert sum(sum(batches.values()) for batches in found.values()) == PARTITIONS
    return list(found.values())


def test_java_completes_what_hayward_has_begun(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward", "hayward", "java"], settings={**PATIENT_CONTROLLER, "hayward.leader.moves.per.step": 2})
    trio = Trio(cluster, jvm, quorum)
    topic = trio.create([(1, 2, 3), (1, 3, 2)] * (PARTITIONS // 2), "min.insync.replicas=2")
    take_back(quorum)
    with Load(trio, topic, rate=20) as load:
        since = trio.end_offset()
        hand_over_after(quorum, "began a controlled shutdown", lambda: trio.stop(1))
        assert len(batches_by_epoch(trio, since)) >= 2
        trio.start(1)
        trio.wait_in_sync(topic)
        take_back(quorum)
        since = trio.end_offset()
        hand_over_after(quorum, "ElectLeaders by", lambda: trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions"))
        assert len(batches_by_epoch(trio, since)) >= 2
        take_back(quorum)

        # Java would not notice that the client has left, so the election must go on.
        for command in ("demote", "restore"):
            hayward("replicas", command, 1, "--yes", "--bootstrap-server", trio.bootstrap, check=True)
        since = trio.end_offset()
        with socket.create_connection(("127.0.0.1", quorum.leader().port)) as client:
            client.sendall(wire.frame((43, 2), struct.pack(">bbib", 0, 0, 15_000, 0)))
            trio.wait_for(topic, lambda parts: any(part["leader"] == 1 for part in parts.values()))
        trio.wait_for(topic, lambda parts: all(part["leader"] == 1 for part in parts.values()))
        assert len(batches_by_epoch(trio, since)[0]) > 10
        load.goes_on()
