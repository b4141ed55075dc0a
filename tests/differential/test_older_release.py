"""Runs the scenarios of test_differential.py with Java's controller of Kafka 4.3.1, in clusters with the
metadata.version of Kafka 4.3. By default, it runs two scenarios whose responses changed in Kafka 4.4. With
HAYWARD_LONG=1, it runs all scenarios."""
import pytest

from tests.differential import scenarios, scenarios_partitions, scenarios_restart
from tests.differential.comparison import PATIENT, assert_same, run
from tests.differential.hosted import Host
from tests.harness import kafka_jars
from tests.harness.jvm import Jvm

pytestmark = pytest.mark.slow(reason="CI keeps brokers of two releases, and a quorum with the oldest and the newest")
OLDER = "4.3.1"
# Topic settings that Kafka 4.3.1 does not list.
NEW_KEYS = {"errors.deadletterqueue.group.enable", "max.decompressed.message.bytes", "remote.copy.lag.bytes", "remote.copy.lag.ms"}
# What Kafka 4.4 changed. The key is a scenario and the number of its step, or "records". Hayward answers like Kafka 4.4 at
# every metadata.version.
NEW = {("create_partitions", step): "one request may add at most 10,000 partitions" for step in (16, 17, "records")}
NEW.update({("configs", 27): "the text names the allowed range"})
NEW.update({("config_edges", step): "the text names the allowed range" for step in (63, 65, 66, 67)})
NEW.update({("features", step): "levels 31 to 33 are known" for step in (10, 11, 12)})
NEW.update({("read_only", step): "version 5 of ApiVersions, the request UnregisterController, and the new levels" for step in range(2, 11)})
CHANGED = [scenarios.configs, scenarios.features]
ALL = [*scenarios.SCENARIOS, *scenarios_partitions.SCENARIOS, *scenarios_restart.SCENARIOS]
ALL.remove(scenarios.controller_registration)  # has requests that 4.3.1 cannot decode


@pytest.fixture(scope="module")
def older(tmp_path_factory):
    try:
        jvm = Jvm(OLDER)
    except kafka_jars.Unavailable as reason:
        pytest.skip(f"LEFT OUT: {reason}")
    host = Host(jvm, tmp_path_factory.mktemp("older"))
    yield host
    host.stop()
    jvm.stop()


def without_new_keys(value):
    if isinstance(value, dict):
        return {key: without_new_keys(item) for key, item in value.items()}
    if isinstance(value, list):
        return [without_new_keys(item) for item in value if not (isinstance(item, dict) and item.get("name") in NEW_KEYS)]
    return value


@pytest.mark.parametrize("scenario", [s if s in CHANGED else pytest.param(s, marks=pytest.mark.long) for s in ALL], ids=lambda s: s.__name__)
def test_scenarios_have_the_same_results_as_in_an_older_kafka_release(cluster, older, scenario):
    ours = cluster.hayward(format=False, start=False, settings=PATIENT)
    ours.format("--release-version", "4.3")
    hayward = run(scenario, ours.start().wait_ready(), "hayward", older.jvm)
    java = run(scenario, older.controller(cluster, settings=PATIENT), "java", older.jvm)
    hayward.steps = [(what, without_new_keys(answer)) for what, answer in hayward.steps]
    for step in [step for name, step in NEW if name == scenario.__name__]:
        if step == "records":
            allowed = [record for record in java.records() if record["data"].get("partitionId", 0) < 4]  # the others are from step 16
            java.records = lambda: allowed
        else:
            hayward.steps[step], hayward.texts[step] = java.steps[step], java.texts.get(step, [])
    assert_same(hayward, java, scenario.__name__)
