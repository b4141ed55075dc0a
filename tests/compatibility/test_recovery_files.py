"""The set-aside file, the backup, the listing and the packed copies that a release has written are still good for a recovery."""
import json
import re
import shutil

import pytest

from tests.compatibility.directories import (LISTED_DIRECTORY_ID, LISTED_TOPIC_ID, MANY_SNAPSHOTS, SETTINGS, STORED, hayward,
                                             run_until_snapshot, state)
from tests.harness.processes import Hayward

pytestmark = pytest.mark.quick


@pytest.fixture(params=["format-3", "format-4", "format-5", "format-6"])
def stored(request, tmp_path):
    return shutil.copytree(STORED / request.param, tmp_path / "stored")


@pytest.fixture
def controller(tmp_path):
    """A controller with an empty disk."""
    return Hayward(tmp_path / "controller", settings=MANY_SNAPSHOTS)


def recover(controller, *sources, stdin=None):
    """Returns the plan that was carried out."""
    flags = ("--standalone", "--without-brokers", "all", "--yes", "--json")
    return json.loads(hayward("recover", "-c", controller.config, *sources, *flags, stdin=stdin))


def test_the_set_aside_file_brings_its_topic_back(jvm, stored, controller):
    aside, = stored.glob("data/*/*.aside")
    recover(controller, "--from", aside)
    recovered, without_topic = set(state(jvm, run_until_snapshot(controller, jvm))), set(state(jvm, stored / "state.checkpoint"))
    assert recovered > without_topic
    added = dict(json.loads(record) for record in recovered - without_topic)
    assert added.keys() == {"TopicRecord", "PartitionRecord"}
    assert added["TopicRecord"]["name"] == "set-aside"


def test_the_backup_has_all_metadata(jvm, stored, controller):
    recover(controller, "--from", stored / "backup")
    assert state(jvm, run_until_snapshot(controller, jvm)) == state(jvm, stored / "state.checkpoint")


@pytest.mark.parametrize("name", ["format-5/data.tar", "format-5/backup.tar", "format-6/data.tar", "format-6/backup.tar"])
def test_the_packed_copy_has_all_metadata(jvm, controller, name):
    with open(STORED / name, "rb") as stream:
        recover(controller, "--from", "-", stdin=stream)
    assert state(jvm, run_until_snapshot(controller, jvm)) == state(jvm, (STORED / name).with_name("state.checkpoint"))


def test_the_backup_can_be_brought_up_to_date(stored):
    def end_of_backup():
        return json.loads(hayward("explain", "second-kept", "--from", stored / "backup", "--json"))["end_offset"]

    old_end, controller = end_of_backup(), Hayward(stored, settings=SETTINGS)
    try:
        controller.start().wait_ready()
        hayward("backup", stored / "backup", "--bootstrap-controller", controller.bootstrap, "--timeout-ms", 120_000)
    finally:
        controller.kill()
    assert end_of_backup() > old_end
    assert not list(stored.glob("backup/replaced.*"))


def test_the_topic_of_the_listing_is_adopted(jvm, stored, controller):
    plan = recover(controller, "--from", stored / "backup", "--replicas", stored / "listing")
    assert plan["adopted"] == ["listed"]
    gaps = re.findall(r"^gap (\d+)$", (stored / "listing").read_text(), re.M)
    assert re.findall(r"records of listed-0 from offset (\d+) on are missing", " ".join(plan["warnings"])) == gaps
    records = jvm.records(run_until_snapshot(controller, jvm))
    topics = {record["data"]["name"]: record["data"]["topicId"] for record in records if record["type"] == "TopicRecord"}
    assert topics.keys() == {"first-kept", "second-kept", "listed"}
    assert topics["listed"] == LISTED_TOPIC_ID
    partition, = (record["data"] for record in records if record["type"] == "PartitionRecord" and record["data"]["topicId"] == LISTED_TOPIC_ID)
    assert (partition["partitionId"], partition["replicas"], partition["directories"]) == (0, [1], [LISTED_DIRECTORY_ID])
