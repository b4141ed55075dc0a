"""What ordinary tools ask of a large cluster is done, as Java's controller does it. Kafka's Admin client sends the requests.
With HAYWARD_TEST_CONTROLLER=java, the same tests pass against Java's controller."""
import collections
import struct

import pytest

from tests.conftest import Cluster
from tests.harness import security, wire
from tests.harness.large_cluster import TIMEOUT, TIMEOUT_S, array, numbers, request
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID

TOPICS, PARTITIONS = 6000, 10
ELECT_LEADERS, PREFERRED_LEADER_NOT_AVAILABLE, ELECTION_NOT_NEEDED = 43, 80, 84


@pytest.fixture(scope="module")
def controller(tmp_path_factory, jvm):
    """All partitions have one replica, on broker 1."""
    maker = Cluster(tmp_path_factory.mktemp("large"), jvm)
    try:
        # The brokers send no further heartbeats.
        controller = maker.hayward(settings={**security.SETTINGS, "broker.session.timeout.ms": 3_600_000})
        ModelBrokers([(controller.host, controller.port)], [1, 2], CLUSTER_ID).start_and_wait().stop()
        rest = struct.pack(">ih", -1, -1) + array(struct.pack(">i", i) + numbers(1) for i in range(PARTITIONS)) + array([])
        for first in range(0, TOPICS, 500):
            topics = array(wire.text(f"topic-{i}") + rest for i in range(first, first + 500))
            assert wire.created(wire.ask(controller.port, request(wire.CREATE_TOPICS, topics, TIMEOUT, b"\0"), TIMEOUT_S)) == wire.NONE
        yield controller
    finally:
        maker.end()


@pytest.fixture
def admin(controller, jvm):
    def call(call, **fields):
        return jvm.call("admin", 2 * TIMEOUT_S, call=call, config={"bootstrap.controllers": controller.bootstrap},
                        timeout_ms=TIMEOUT_S * 1000, **fields)
    return call


def done(items=None):
    return {"error": "NONE"} if items is None else {"error": "NONE", "items": items}


def test_the_acls_of_many_users_are_deleted_at_once(admin):
    assert admin("createManyAcls", name="deleted-", count=10_000) == done()
    assert admin("deleteAclsOfUsers", name="User:u", count=12) == done(120)
    assert admin("deleteAclsOfUsers", name="User:u", count=1000) == done(9880)


def test_all_acls_can_be_repeated_with_a_few_new_ones(admin):
    """MirrorMaker does this every ten minutes."""
    assert admin("createManyAcls", name="mirrored-", count=9000) == done()
    assert admin("createManyAcls", name="mirrored-", count=16_000) == done()
    assert admin("createManyAcls", name="other-", count=10_001)["error"] == "PolicyViolationException"
    assert admin("deleteAclsOfUsers", name="User:u", count=500) == done(8000)
    assert admin("deleteAclsOfUsers", name="User:u", count=1000) == done(8000)


def test_a_plan_may_list_all_partitions_and_so_may_the_question_for_its_progress(admin):
    """A plan of kafka-reassign-partitions.sh includes the partitions that stay where they are. kafka-topics.sh --describe
    asks for the reassignments of every partition that it prints."""
    everything = {"name": "topic-", "count": TOPICS, "partitions": PARTITIONS}
    assert admin("reassign", **everything, value=1) == done()
    assert admin("reassign", name="topic-", count=1500, partitions=2, value=2) == done()
    assert admin("listReassignments", **everything) == done(3000)


def test_the_throttles_of_all_topics_are_removed_at_once(admin):
    assert admin("removeThrottles", name="topic-", count=TOPICS) == done()


def test_an_election_may_list_all_partitions(controller, jvm):
    """As kafka-leader-election.sh --path-to-json-file does. The Admin client sends this request only to brokers."""
    topics = [{"topic": f"topic-{i}", "partitions": list(range(PARTITIONS))} for i in range(TOPICS)]
    answer = jvm.rpc(controller.port, ELECT_LEADERS, 2, {"electionType": 0, "topicPartitions": topics, "timeoutMs": TIMEOUT_S * 1000},
                     forward=True, principal="admin", timeout_ms=TIMEOUT_S * 1000)["response"]
    errors = collections.Counter(partition["errorCode"] for topic in answer["replicaElectionResults"] for partition in topic["partitionResult"])
    assert errors[ELECTION_NOT_NEEDED] + errors[PREFERRED_LEADER_NOT_AVAILABLE] == TOPICS * PARTITIONS, errors
