"""Requests that Java's controller answers wrongly or with the error -1, and Hayward properly (docs/internals/differences.md).
The random scripts must recognize the known faults, and no others."""
import pytest

from tests.differential import mixed
from tests.differential.comparison import wait_until_registered
from tests.differential.scenarios import alter
from tests.differential.scenarios_partitions import reassign
from tests.differential.side import Side, create, heartbeat, running, topic
from tests.harness.processes import wait_until

SETTINGS = {"broker.session.timeout.ms": 600_000, "broker.heartbeat.interval.ms": 120_000, "hayward.broker.crash.detection": "off"}
TOPIC, BROKER_LOGGER = 2, 8
UNKNOWN_SERVER_ERROR, INVALID_CONFIG, STALE_BROKER_EPOCH = -1, 40, 77


def wait_until_active(side):
    wait_until(f"{side.name} is active", lambda: heartbeat(side, 999, 1)["errorCode"] == STALE_BROKER_EPOCH, 120)
    return side


@pytest.fixture
def java(cluster, host):
    return wait_until_active(Side("java", host.controller(cluster, settings=SETTINGS), cluster.jvm))


@pytest.fixture
def hayward(cluster):
    return wait_until_active(Side("hayward", cluster.hayward(settings=SETTINGS), cluster.jvm))


def set_config(side, kind, name, key, value):
    resource = {"resourceType": kind, "resourceName": name, "configs": [{"name": key, "configOperation": 0, "value": value}]}
    return side.rpc("set config", 44, 1, {"resources": [resource], "validateOnly": False})["responses"][0]["errorCode"]


def delete_a_topic_after_its_elr_was_cleared(side):
    epochs = running(side, 1, 2)
    create(side, topic("t", {0: [1, 2]}, configs=[("min.insync.replicas", "2")]))
    heartbeat(side, 1, epochs[1], want_fence=True)
    set_config(side, TOPIC, "t", "min.insync.replicas", "1")
    side.rpc("delete", 20, 5, {"topicNames": ["t"], "timeoutMs": 60000})


def remove_the_last_known_leader_from_the_replicas(side):
    """Broker 2 is the last leader during a reassignment, which is then canceled."""
    epochs = running(side, 1, 2, 3)
    ids = create(side, topic("t", {0: [1]}, configs=[("unclean.leader.election.enable", "true")]))
    reassign(side, {"t": {0: [2, 3]}})
    alter(side, 1, epochs[1], ids["t"], partition_epoch=1, isr=[(1, epochs[1]), (2, epochs[2])])
    for broker in (3, 1, 2):
        heartbeat(side, broker, epochs[broker], want_fence=True)
    reassign(side, {"t": {0: None}})
    heartbeat(side, 2, epochs[2])


def unregister(side):
    mixed.Mixed(side, None, None).unregister(1)


def register_again(side):
    """The controller restarts first, because this ends the session of the fenced broker."""
    side.controller.stop()
    side.controller.start().wait_ready()
    mixed.Mixed(wait_until_active(side), None, None).register(1)


@pytest.mark.parametrize("prepare, change", [(delete_a_topic_after_its_elr_was_cleared, unregister),
                                             (delete_a_topic_after_its_elr_was_cleared, register_again),
                                             (remove_the_last_known_leader_from_the_replicas, register_again)])
def test_only_java_resigns(java, hayward, prepare, change):
    prepare(java)
    with pytest.raises(mixed.JavaResigned):
        change(java)
    prepare(hayward)
    change(hayward)
    assert {answer["response"]["errorCode"] for what, answer in hayward.steps if "register" in what} == {0}


def test_an_unknown_fault_fails_the_script(java, monkeypatch):
    monkeypatch.setattr(mixed, "JAVA_FAULTS", mixed.JAVA_FAULTS[1:])
    delete_a_topic_after_its_elr_was_cleared(java)
    with pytest.raises(AssertionError, match="without a known fault"):
        unregister(java)


def describe_a_new_topic_with_an_old_name(side, restarts):
    script = mixed.Mixed(side, None, None)
    script.name, script.step = lambda: "t", "the deletion"
    running(side, 1)
    create(side, topic("t", {0: [1]}, configs=[("retention.ms", "1000")]))
    script.describe_configs()
    script.delete()
    create(side, topic("t", {0: [1]}))
    if restarts:
        side.controller.stop()
        side.controller.start().wait_ready()
        wait_until_registered(side)
    script.describe_configs()
    return {each["name"]: each["value"] for each in side.steps[-1][1]["response"]["results"][0]["configs"]}


def test_only_java_keeps_the_configs_of_a_deleted_topic(java, hayward):
    with pytest.raises(mixed.JavaKeptConfigs, match="the deletion"):
        describe_a_new_topic_with_an_old_name(java, restarts=True)
    assert describe_a_new_topic_with_an_old_name(hayward, restarts=True)["retention.ms"] != "1000"


def test_a_deletion_without_that_fault_stays_in_the_script(java):
    assert describe_a_new_topic_with_an_old_name(java, restarts=False)["retention.ms"] != "1000"


def test_null_is_no_level_of_a_logger(java, hayward):
    assert set_config(java, BROKER_LOGGER, "3000", "root", None) == UNKNOWN_SERVER_ERROR
    assert set_config(hayward, BROKER_LOGGER, "3000", "root", None) == INVALID_CONFIG
