"""A client changes metadata through a broker, and reads it on the same connection as soon as the response has come.
Under Java, too, that is a race. So the tests count the stale reads of both controllers."""
import pytest

from tests.harness import kafka_jars, own_writes
from tests.harness.combined import CombinedNodes
from tests.harness.login import Connection
from tests.harness.own_writes import OPEN

TRIES, WARM_UP = 100, 20


def stale_reads(brokers, prefix):
    changes = {"new_topic": own_writes.new_topic([[brokers[0].node_id]]), "new_partition": own_writes.SECOND_PARTITION,
               "topic_config": own_writes.CONFIG, "deleted_topic": own_writes.DELETION, "acl": own_writes.ACL, "quota": own_writes.QUOTA,
               "password": own_writes.PASSWORD}
    stale = dict.fromkeys(changes, 0)
    for number in range(-WARM_UP, TRIES):
        name = f"{prefix}-{number % 1000:03}"
        with Connection(brokers[number % len(brokers)].port) as connection:
            for kind, change in changes.items():
                change.make(connection, name)
                stale[kind] += not change.shows(connection, name) and number >= 0
    return stale


def start(cluster, shape, kind, version, settings=OPEN):
    if shape != "dedicated":
        return list(CombinedNodes(cluster, [kind] * int(shape), settings=settings, version=version).nodes.values())
    controller = cluster.java(settings=settings) if kind == "java" else cluster.hayward(settings={**settings, "hayward.shards": 2})
    return [cluster.broker(controller, name=f"broker-of-{kind}", settings=OPEN, version=version)]


@pytest.mark.parametrize("shape, version", [("1", kafka_jars.DEFAULT_VERSION), pytest.param("1", kafka_jars.OLDEST, marks=pytest.mark.slow),
                                            pytest.param("3", kafka_jars.DEFAULT_VERSION, marks=pytest.mark.slow),
                                            pytest.param("dedicated", kafka_jars.DEFAULT_VERSION, marks=pytest.mark.slow)])
def test_a_client_reads_its_own_changes_as_often_as_under_java(cluster, tell, shape, version):
    stale = {}
    for kind in ("java", "hayward"):
        stale[kind] = stale_reads(start(cluster, shape, kind, version), kind)
        cluster.end()
        cluster.started.clear()
    tell(tries_of_each_change=TRIES, **stale)
    assert all(stale["hayward"][change] <= count + TRIES // 10 for change, count in stale["java"].items()), stale


@pytest.mark.parametrize("shape", ["1", "dedicated", pytest.param("3", marks=pytest.mark.slow)])
def test_the_fetch_of_the_broker_ends_the_wait(cluster, shape):
    for broker in start(cluster, shape, "hayward", kafka_jars.DEFAULT_VERSION, {**OPEN, **own_writes.ENDLESS_LINGER}):
        own_writes.change_a_topic(broker)
