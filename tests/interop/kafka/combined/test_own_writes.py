"""A client changes metadata through a broker, and reads it on the same connection as soon as the response has come.
Under Java, too, that is a race. So the tests count the stale reads of both controllers."""
import contextlib
import itertools
import math
import os

import pytest

from tests.harness import beside, kafka_jars, own_writes
from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNodes
from tests.harness.login import Connection
from tests.harness.own_writes import OPEN

TRIES, WARM_UP, TURN = 100, 20, 10


def stale_reads(brokers_of):
    """The clusters take turns, because the machine's load decides the race, and other tests change that load.
    A broker that has just rested is faster, so a turn has several tries."""
    changes = {"new_topic": own_writes.new_topic([[1]]), "new_partition": own_writes.SECOND_PARTITION,
               "topic_config": own_writes.CONFIG, "deleted_topic": own_writes.DELETION, "acl": own_writes.ACL, "quota": own_writes.QUOTA,
               "password": own_writes.PASSWORD}
    stale = {kind: dict.fromkeys(changes, 0) for kind in brokers_of}
    for first, (kind, brokers), place in itertools.product(range(-WARM_UP, TRIES, TURN), brokers_of.items(), range(TURN)):
        number = first + place
        name = f"own-{number % 1000:03}"
        with Connection(brokers[number % len(brokers)].port) as connection:
            for row, change in changes.items():
                change.make(connection, name)
                stale[kind][row] += not change.shows(connection, name) and number >= 0
    return stale


def exceeds(count, other):
    """By chance, two counts differ by about the root of their sum. One burst of load can also spoil a whole turn."""
    return count - other > TURN + 2 * math.sqrt(count + other)


def start(cluster, shape, kind, version, settings=OPEN):
    if shape != "dedicated":
        return list(CombinedNodes(cluster, [kind] * int(shape), settings=settings, version=version).nodes.values())
    controller = cluster.java(settings=settings) if kind == "java" else cluster.hayward(settings={**settings, "hayward.shards": 2})
    return [cluster.broker(controller, settings=OPEN, version=version)]


@pytest.mark.slow
@pytest.mark.parametrize("shape, version, busy", [
    ("1", kafka_jars.DEFAULT_VERSION, None),
    pytest.param("1", kafka_jars.DEFAULT_VERSION, "cores", marks=pytest.mark.alone),
    pytest.param("1", kafka_jars.DEFAULT_VERSION, "disk", marks=pytest.mark.alone),
    ("1", kafka_jars.OLDEST, None), ("3", kafka_jars.DEFAULT_VERSION, None),
    ("dedicated", kafka_jars.DEFAULT_VERSION, None)])
def test_a_client_reads_its_own_changes_as_often_as_under_java(tmp_path, jvm, tell, shape, version, busy):
    with contextlib.ExitStack() as cleanup:
        brokers_of = {}
        for kind in ("java", "hayward"):
            cluster = Cluster(tmp_path / kind, jvm)
            cleanup.callback(cluster.end)
            brokers_of[kind] = start(cluster, shape, kind, version)
        if busy == "cores":
            beside.compute(cleanup, len(os.sched_getaffinity(0)), own_sessions=True)
        elif busy == "disk":
            beside.write_to_disk(cleanup, tmp_path)
        stale = stale_reads(brokers_of)
    tell(tries_of_each_change=TRIES, **stale)
    assert not [row for row, count in stale["java"].items() if exceeds(stale["hayward"][row], count)], stale
    assert not exceeds(sum(stale["hayward"].values()), sum(stale["java"].values())), stale


@pytest.mark.parametrize("shape", ["1", "dedicated", pytest.param("3", marks=pytest.mark.slow)])
def test_the_fetch_of_the_broker_ends_the_wait(cluster, shape):
    for broker in start(cluster, shape, "hayward", kafka_jars.DEFAULT_VERSION, {**OPEN, **own_writes.ENDLESS_LINGER}):
        own_writes.change_a_topic(broker)
