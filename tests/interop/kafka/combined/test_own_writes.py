"""A client changes metadata through a broker, and reads it on the same connection as soon as the response has come.
Under Java, too, that is a race. So the tests count the stale reads of both controllers."""
import struct

import pytest

from tests.harness import admin, kafka_jars, wire
from tests.harness.admin import array
from tests.harness.combined import CombinedNodes
from tests.harness.large_cluster import DESCRIBE_ACLS, NULL, acl_filter, request
from tests.harness.login import Connection
from tests.harness.wire import text

TRIES, WARM_UP, TIMEOUT = 100, 20, struct.pack(">i", 30_000)
OPEN = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


def partitions(connection, topic):
    return sum(name == topic for name, _ in wire.listed(connection.ask(wire.metadata()))[1])


# Each function makes a change, and returns whether the broker shows it.
def new_topic(connection, name):
    assert wire.created(connection.ask(wire.create_topics(name, timeout_ms=30_000))) == wire.NONE
    return partitions(connection, name) == 1


def new_partition(connection, name):
    admin.change(connection, (37, 3), array(text(name) + struct.pack(">i", 2) + NULL) + TIMEOUT + b"\0", True)
    return partitions(connection, name) == 2


def topic_config(connection, name):
    value = f"1{name[-3:]}000000".encode()
    admin.change(connection, (44, 1), array(b"\2" + text(name) + array(text("retention.ms") + b"\0" + text(value))) + b"\0")
    return value in connection.ask(request((32, 4), array(b"\2" + text(name) + b"\2" + text("retention.ms")), b"\0\0"))


def deleted_topic(connection, name):
    admin.change(connection, (20, 5), b"\2" + text(name) + TIMEOUT, True)
    return partitions(connection, name) == 0


def acl(connection, name):
    admin.set_right(connection, name, admin.ALTER, True)
    return name.encode() in connection.ask(request(DESCRIBE_ACLS, acl_filter(f"User:{name}")))


def quota(connection, name):
    operation = text("producer_byte_rate") + struct.pack(">d?", 1024, False)
    admin.change(connection, (49, 1), array(array(text("user") + text(name)) + array(operation)) + b"\0")
    return name.encode() in connection.ask(request((48, 1), array(text("user") + b"\0" + text(name)), b"\0"))


def password(connection, name):
    admin.set_password(connection, name, "secret")
    return struct.pack(">i", admin.ITERATIONS) in connection.ask(request((50, 0), array(text(name))))


CHANGES = (new_topic, new_partition, topic_config, deleted_topic, acl, quota, password)


def stale_reads(brokers, prefix):
    stale = dict.fromkeys((change.__name__ for change in CHANGES), 0)
    for number in range(-WARM_UP, TRIES):
        with Connection(brokers[number % len(brokers)].port) as connection:
            for change in CHANGES:
                stale[change.__name__] += not change(connection, f"{prefix}-{number % 1000:03}") and number >= 0
    return stale


def start(cluster, shape, kind, version):
    if shape != "dedicated":
        return list(CombinedNodes(cluster, [kind] * int(shape), settings=OPEN, version=version).nodes.values())
    controller = cluster.java(settings=OPEN) if kind == "java" else cluster.hayward(settings={**OPEN, "hayward.shards": 2})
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
