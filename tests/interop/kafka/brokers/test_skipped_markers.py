"""Shows KAFKA-20734, of which docs/operating/failures.md warns: it depends on the broker's release, and not on the controller."""
import confluent_kafka
import pytest

from tests.harness import kafka_jars, wire
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.trio import consume, knows

pytestmark = pytest.mark.slow(reason="it shows a fault of Kafka's brokers, of which the manual warns")
LAST_SOUND, FIRST_FAULTY = "4.2.2", "4.3.1"
PATIENCE_S = 120


def write(producer, topic, value):
    producer.begin_transaction()
    producer.produce(topic, value)
    assert producer.flush(PATIENCE_S) == 0


def wait_for_leader(broker, topics, leader):
    def leaders():
        partitions = wire.listed(wire.ask(broker.port, wire.metadata(), PATIENCE_S))[1]
        return {partitions[topic, 0][0] for topic in topics}
    wait_until(lambda: f"the leader is {leader}, and not {leaders()}", lambda: leaders() == {leader})


@pytest.mark.parametrize("kind, version", [
    ("hayward", LAST_SOUND), ("java", FIRST_FAULTY), ("java", kafka_jars.DEFAULT_VERSION), ("hayward", kafka_jars.DEFAULT_VERSION)])
def test_a_transaction_ends_while_its_partition_has_no_leader(cluster, jvm, kind, version):
    controller = getattr(cluster, kind)(start=False, format=False)
    jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", controller.config, "--standalone", "--release-version", "4.2")
    controller.start().wait_ready()
    coordinator = cluster.broker(controller, 1, version=version)
    producers = {topic: confluent_kafka.Producer({"bootstrap.servers": coordinator.bootstrap, "transactional.id": topic,
                                                  "transaction.timeout.ms": 600_000}) for topic in ("aborted", "committed")}
    for producer in producers.values():
        producer.init_transactions(PATIENCE_S)  # this creates the log of transactions on the only broker
    leader = cluster.broker(controller, 2, version=version)
    for topic, producer in producers.items():
        jvm.tool("topics", "--bootstrap-server", coordinator.bootstrap, "--create", "--topic", topic, "--replica-assignment", 2)
        wait_until(f"both brokers know {topic}", lambda: knows(coordinator, topic) and knows(leader, topic))
        write(producer, topic, "first")

    leader.stop()
    wait_for_leader(coordinator, producers, -1)
    producers["aborted"].abort_transaction(PATIENCE_S)
    producers["committed"].commit_transaction(PATIENCE_S)
    since = len(leader.log())
    leader.start().wait_running(since=since)
    wait_for_leader(coordinator, producers, 2)

    write(producers["committed"], "committed", "undone")
    producers["committed"].abort_transaction(PATIENCE_S)
    for topic, producer in producers.items():
        write(producer, topic, "last")
        producer.commit_transaction(PATIENCE_S)
        wait_until(f"{topic} has its last marker", lambda: "last" in consume(coordinator, topic))
    has_first = {topic: "first" in consume(coordinator, topic) for topic in producers}
    is_sound = version == LAST_SOUND
    assert has_first == {"aborted": not is_sound, "committed": is_sound}
    assert ("Couldn't find leader endpoint for partitions" in coordinator.log()) != is_sound
