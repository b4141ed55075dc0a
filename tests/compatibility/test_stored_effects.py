"""The marks, the rules for topics, the switches and the ages that a release has stored still take effect."""
import shutil

import pytest

from tests.compatibility.directories import SETTINGS, STORED, SWITCHES, aside_age_ms, snapshots
from tests.harness import model_brokers, wire
from tests.harness.processes import CLUSTER_ID, active, wait_until

pytestmark = pytest.mark.quick
POLICY_VIOLATION = 44


@pytest.fixture(params=["format-4", "format-5", "format-6"])
def stored(request, cluster):
    """stored(settings) makes a controller for a copy of the stored directory."""
    shutil.copytree(STORED / request.param / "data", cluster.folder / "controller/data")
    return lambda settings: cluster.hayward(start=False, format=False, settings={**SETTINGS, **settings})


@pytest.fixture(params=["snapshot", "log"])
def controller(request, stored, jvm):
    controller = stored({})
    for snapshot in snapshots(controller)[1:] if request.param == "log" else []:
        snapshot.unlink()
    controller.start().wait_ready()
    wait_until(controller.log, lambda: active(controller, jvm))
    return controller


def test_the_marks_keep_partitions_and_leaderships_away(jvm, controller):
    model_brokers.ModelBrokers([(controller.host, controller.port)], [21, 22], CLUSTER_ID).start_and_wait().stop()
    assert wire.created(wire.ask(controller.port, wire.create_topics("placed", 12, 3, 60000), 60)) == wire.NONE
    partitions = [record["data"] for record in controller.records(jvm, "PartitionRecord")[-12:]]
    assert {broker for partition in partitions for broker in partition["replicas"]} == {11, 21, 22}, "broker 1 is drained"
    assert {partition["leader"] for partition in partitions} == {21, 22}, "broker 11 is demoted"


def test_the_rules_refuse_topics(jvm, controller):
    for rule, topic in {"name.pattern": ("Upper", 1, 2), "max.partitions": ("wide", 13, 2), "min.replication.factor": ("single", 1, 1)}.items():
        answer = wire.ask(controller.port, wire.create_topics(*topic, 60000), 60)
        assert wire.created(answer) == POLICY_VIOLATION and f"hayward.topics.{rule}=".encode() in answer
    deletion, = jvm.rpc(controller.port, 20, 5, {"topicNames": ["first-kept"], "timeoutMs": 60000})["response"]["responses"]
    assert deletion["errorCode"] == POLICY_VIOLATION and "hayward.topics.protected=" in deletion["errorMessage"]


@pytest.mark.parametrize("stored", ["format-5", "format-6"], indirect=True)
def test_the_switches_override_the_defaults(controller):
    for name, value in SWITCHES.items():
        controller.wait_for_log(f"{name} is now {value}")


def test_the_set_aside_file_keeps_its_age(stored):
    controller = stored({"hayward.set.aside.ms": 60_000})
    stored_ms = aside_age_ms(controller)
    controller.start()
    wait_until(controller.log, lambda: aside_age_ms(controller) != stored_ms)
    assert aside_age_ms(controller) > stored_ms > 0
    controller.stop()
    assert "will be erased when" not in controller.log(), "this is said of a file without an age"
