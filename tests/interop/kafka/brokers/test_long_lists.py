"""Real clients send very long requests through a real broker, and get what they get from Java's controller.
With HAYWARD_TEST_CONTROLLER=java, the same tests pass against Java's controller."""
import collections
import importlib
import struct
import sys

import pytest

from tests.conftest import Cluster
from tests.harness import wire
from tests.harness.large_cluster import TIMEOUT, TIMEOUT_S, array, numbers, request
from tests.harness.model_brokers import ModelBrokers
from tests.harness.other_systems import cached, run
from tests.harness.processes import CLUSTER_ID, wait_until

TOPICS, PREFIX = 10_000, "t" * 86
CONFIGS = {"retention.ms": "1000", "segment.ms": "1000", "cleanup.policy": "delete", "delete.retention.ms": "1000",
           "retention.bytes": "1000", "max.message.bytes": "1000", "compression.type": "lz4"}
KAFKA_PYTHON = "3.0.13"
DELETE_TOPICS, ALTER_QUOTAS, UNKNOWN_TOPIC, POLICY_VIOLATION = 20, 49, 3, 44
pytestmark = pytest.mark.filterwarnings("ignore:(read|open)_text is deprecated")  # kafka-python uses these


@pytest.fixture(scope="module")
def kafka():
    folder = cached(f"kafka-python-{KAFKA_PYTHON}", lambda to: run(
        sys.executable, "-m", "pip", "install", "--target", to, "--no-deps", "--only-binary", ":all:", f"kafka-python=={KAFKA_PYTHON}"))
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        yield importlib.import_module("kafka")


def create_topics(controller, prefix, count, configs):
    """The replicas are on a simulated broker, so that the real one needs no logs for them."""
    rest = struct.pack(">ih", -1, -1) + array([struct.pack(">i", 0) + numbers(1)]) + array(wire.text(k) + wire.text(v) for k, v in configs.items())
    for first in range(0, count, 1000):
        topics = array(wire.text(f"{prefix}{i}") + rest for i in range(first, first + 1000))
        assert wire.created(wire.ask(controller.port, request(wire.CREATE_TOPICS, topics, TIMEOUT, b"\0"), TIMEOUT_S)) == wire.NONE


@pytest.fixture(scope="module")
def broker(tmp_path_factory, jvm):
    maker = Cluster(tmp_path_factory.mktemp("long"), jvm)
    try:
        controller = maker.hayward()
        model = ModelBrokers([(controller.host, controller.port)], [1], CLUSTER_ID).start_and_wait()
        for prefix, count, configs in ((f"m{PREFIX[1:]}", TOPICS, {"retention.ms": "1000"}), (PREFIX, TOPICS, CONFIGS), ("plain", 11_000, {})):
            create_topics(controller, prefix, count, configs)
        model.stop()
        broker = maker.broker(controller, node_id=2)
        wait_until("clients no longer find the simulated broker", lambda: [each["brokerId"] for each in jvm.rpc(
            broker.port, 60, 0, {"includeClusterAuthorizedOperations": False})["response"]["brokers"]] == [2], 120, 0.5)
        yield broker
    finally:
        maker.end()


def admin(jvm, broker, call, **fields):
    return jvm.call("admin", 2 * TIMEOUT_S, call=call, config={"bootstrap.servers": broker.bootstrap}, timeout_ms=TIMEOUT_S * 1000, **fields)


def retention(jvm, broker, topic):
    resource = {"resourceType": 2, "resourceName": topic, "configurationKeys": ["retention.ms"]}
    result, = jvm.rpc(broker.port, 32, 4, {"resources": [resource], "includeSynonyms": False, "includeDocumentation": False})["response"]["results"]
    return result["errorCode"] or result["configs"][0]["value"]


def test_kafka_python_learns_that_too_many_topics_were_not_created(broker, kafka):
    topics = {f"new{i}": {"num_partitions": 1, "replication_factor": 1, "configs": dict(list(CONFIGS.items())[:3])} for i in range(4000)}
    client = kafka.KafkaAdminClient(bootstrap_servers=broker.bootstrap, request_timeout_ms=TIMEOUT_S * 1000)
    try:
        with pytest.raises(kafka.errors.PolicyViolationError):
            client.create_topics(topics)
        assert [topic["error_code"] for topic in client.create_topics(topics, raise_errors=False)["topics"]] == [POLICY_VIOLATION] * 4000
    finally:
        client.close()


def test_mirrormaker_syncs_the_one_config_that_has_changed(broker, jvm):
    prefix = f"m{PREFIX[1:]}"
    assert admin(jvm, broker, "syncConfigs", name=prefix, count=TOPICS, key="retention.ms", value="1000") == {"error": "NONE"}
    wait_until("the broker has the change", lambda: retention(jvm, broker, f"{prefix}0") == "10000", 60, 0.2)
    assert retention(jvm, broker, f"{prefix}1") == "1000"


def test_topics_with_long_names_and_many_configs_are_deleted_at_once(broker, jvm):
    assert admin(jvm, broker, "deleteTopics", name=PREFIX, count=TOPICS) == {"error": "NONE"}
    for topic in (f"{PREFIX}0", f"{PREFIX}{TOPICS - 1}"):
        wait_until("the broker has read the deletion", lambda: retention(jvm, broker, topic) == UNKNOWN_TOPIC, 120, 0.2)


def test_a_deletion_counts_the_topics_that_exist(broker, jvm):
    def delete(count):
        body = {"topicNames": [f"plain{i}" for i in range(count)], "timeoutMs": TIMEOUT_S * 1000}
        answer = jvm.rpc(broker.port, DELETE_TOPICS, 5, body, timeout_ms=TIMEOUT_S * 1000)["response"]
        return collections.Counter(topic["errorCode"] for topic in answer["responses"])
    first = delete(11_000)
    assert first[wire.NONE] == 10_000 and first.total() == 11_000, first
    assert delete(13_000) == {wire.NONE: 1000, UNKNOWN_TOPIC: 12_000}


def test_unchanged_quotas_do_not_count(broker, jvm):
    entries = [{"entity": [{"entityType": "user", "entityName": f"u{i}"}], "ops": [{"key": "producer_byte_rate", "value": 1024.0, "remove": False}]}
               for i in range(12_000)]
    for count in (6000, 12_000, 12_000):
        answer = jvm.rpc(broker.port, ALTER_QUOTAS, 1, {"entries": entries[:count], "validateOnly": False}, timeout_ms=TIMEOUT_S * 1000)
        assert [entry["errorCode"] for entry in answer["response"]["entries"]] == [wire.NONE] * count
