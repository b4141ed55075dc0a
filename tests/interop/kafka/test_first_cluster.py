"""The one real cluster of the quick form: three voters and an unmodified broker, all with their default settings."""
import pytest

from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum, fencings

pytestmark = pytest.mark.quick


def produce(jvm, broker, topic, record):
    jvm.tool("console-producer", "--bootstrap-server", broker.bootstrap, "--topic", topic, "--sync", stdin=f"{record}\n")


def consume(jvm, broker, topic):
    """The first record of the topic."""
    return jvm.tool("console-consumer", "--bootstrap-server", broker.bootstrap, "--topic", topic, "--partition", 0, "--offset", "earliest",
                    "--max-messages", 1).out.strip()


def test_records_survive_the_crashes_of_the_leader_and_of_the_broker(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True)
    broker = cluster.broker(quorum, settings=quorum.quorum_properties)
    broker.create_topic(jvm, "before")
    produce(jvm, broker, "before", "first record")
    assert consume(jvm, broker, "before") == "first record"

    crashed = quorum.leader()
    crashed.kill()
    broker.create_topic(jvm, "after")
    produce(jvm, broker, "after", "second record")
    assert quorum.leader() is not crashed
    quorum.start(crashed.node_id)

    broker.kill()
    wait_until("the crashed broker is fenced", lambda: broker.node_id in fencings(quorum.records(jvm)), 120, 0.2)
    logged = len(broker.log())
    broker.start().wait_running(since=logged)
    assert consume(jvm, broker, "before") == "first record"
    assert consume(jvm, broker, "after") == "second record"
    assert quorum.check_logs(["before", "after"]) > 0
