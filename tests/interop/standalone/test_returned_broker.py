"""What a broker leads after its restart: its old partitions, and new ones. Three voters, and simulated brokers."""
import base64
import collections
import json
import struct
import subprocess

import pytest

from tests.harness import wire
from tests.harness.admin import array
from tests.harness.model_brokers import HEARTBEAT, ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until
from tests.harness.quorum import Quorum

ALTER_PARTITION = (56, 2)


class Brokers:
    """The brokers 1, 2 and 3. A replica that has left its ISR stays behind until catch_up() names it."""

    def __init__(self, quorum):
        self.quorum, self.running = quorum, {}

    def start(self, node):
        broker = ModelBrokers(self.quorum.addresses, [node], CLUSTER_ID)
        broker.registrations[node] = registration(node, CLUSTER_ID, port=free_port(), directory=bytes([node]) * 16)
        self.running[node] = broker.start_and_wait()

    def restart(self, node):
        broker = self.running[node]
        broker.stop()
        for want_fence, want_shut_down in ((True, False), (True, True)):
            body = struct.pack(">iqq??", node, broker.epochs[node], broker.offset, want_fence, want_shut_down)
            wait_until(f"broker {node} stops", lambda: broker.to_leader(wire.frame(HEARTBEAT, body + b"\0"), 9), 60)
        self.start(node)

    def catch_up(self, leader, partitions):
        """Reports in one request that all replicas of these partitions of one topic are in sync."""
        items = [struct.pack(">ii", p["partitionId"], p["leaderEpoch"]) + wire.numbers(p["replicas"]) + struct.pack(">bi", 0, p["partitionEpoch"])
                 for p in partitions]
        topic = base64.urlsafe_b64decode(partitions[0]["topicId"] + "==") + array(*items)
        broker = self.running[leader]
        request = wire.frame(ALTER_PARTITION, struct.pack(">iq", leader, broker.epochs[leader]) + array(topic) + b"\0")
        wait_until("the controller has the new ISRs", lambda: broker.to_leader(request, 9), 60)


@pytest.fixture
def start(cluster, jvm):
    started = []

    def start(settings=None):
        brokers = Brokers(Quorum(cluster, jvm, ["hayward"] * 3, settings=settings))
        started.append(brokers)
        for node in (1, 2, 3):
            brokers.start(node)
        return brokers.quorum, brokers
    yield start
    for brokers in started:
        for broker in brokers.running.values():
            broker.stop()


def create(quorum, request):
    def exists():
        answer = wire.ask(quorum.leader().port, request, 10)
        return answer and wire.created(answer) in (wire.NONE, wire.TOPIC_EXISTS)
    wait_until("the topic exists", exists, 60)


def partitions(quorum):
    """All partitions in the order of their creation, with their current leaders and epochs."""
    shown = json.loads(subprocess.check_output([HAYWARD, "inspect", "--json", "--records", quorum.leader().data], timeout=60))
    records = [record for file in shown["files"] for batch in file.get("batches", []) for record in batch["records"]]
    found = {}
    for record in records:
        data = record["data"]
        if record["type"] == "PartitionRecord":
            found[data["topicId"], data["partitionId"]] = data
        elif record["type"] == "PartitionChangeRecord":
            partition = found[data["topicId"], data["partitionId"]]
            partition["partitionEpoch"] += 1
            if "leader" in data:
                partition["leader"] = data["leader"]
                partition["leaderEpoch"] += 1
    return list(found.values())


def test_a_replica_that_stays_behind_delays_only_its_own_partition(start):
    quorum, brokers = start({"leader.imbalance.check.interval.seconds": 1})  # the default is five minutes
    create(quorum, wire.assigned_topic("orders", [(1, 3), (1, 3), (1, 3), (2, 3)]))
    brokers.restart(1)
    brokers.restart(2)
    brokers.catch_up(3, partitions(quorum)[1:])

    # Broker 2 has no replica that is behind. So its partition shows when the first check has run, without a clock.
    def leaders_after_a_check():
        leaders = [partition["leader"] for partition in partitions(quorum)]
        return leaders[-1] == 2 and leaders
    assert wait_until("broker 2 leads again", leaders_after_a_check, 60, 0.1) == [3, 1, 1, 2]


def test_a_broker_that_has_just_restarted_gets_its_even_share_of_new_topics(start, tell):
    quorum, brokers = start()
    create(quorum, wire.create_topics("old", partitions=900, replication_factor=3))
    brokers.restart(1)
    assert {partition["leader"] for partition in partitions(quorum)} == {2, 3}
    for number in range(300):
        create(quorum, wire.create_topics(f"new-{number}", replication_factor=3))
    preferred = collections.Counter(partition["replicas"][0] for partition in partitions(quorum)[900:])
    tell(preferred_leaderships_of_the_restarted_broker=preferred[1])
    # Chance alone leaves these bounds in less than one of a million runs.
    assert preferred.total() == 300 and all(55 <= preferred[node] <= 145 for node in (1, 2, 3)), preferred
