"""Compares `hayward inspect` with Kafka's own decoder: both must show the same records with the same fields, in files
of Java's and of Hayward's controller."""
import json
import os
import subprocess

import pytest

from tests.harness.processes import HAYWARD, wait_until


def inspect(*args, exit_code=0):
    done = subprocess.run([str(HAYWARD), "inspect", *map(str, args)], capture_output=True, text=True, timeout=60)
    assert done.returncode == exit_code, f"exit {done.returncode}\n{done.stdout[-3000:]}\n{done.stderr}"
    return done.stdout


def inspect_json(*args, exit_code=0):
    return json.loads(inspect("--json", *args, exit_code=exit_code))


def flat(told, path):
    """The records of one file in the form of jvm.records()."""
    [file] = [f for f in told["files"] if f["file"] == str(path)]
    records = []
    for batch in file.get("batches", []):
        for record in batch["records"]:
            told_record = {"offset": record["offset"], "epoch": batch["epoch"], "batch": batch["base_offset"],
                           "timestamp": batch["timestamp_ms"], "type": record["type"], "data": record["data"]}
            if batch["control"]:
                told_record["control"] = True
            else:
                told_record["version"] = record["version"]
            records.append(told_record)
    return records


def without_jvm_gaps(records):
    """Removes the parts of control records that jvm.records() does not show correctly. For the header and the footer of
    a snapshot, jvm.records() shows no content. For a LeaderChange of version 0, it shows directory ids, which this
    version does not have. It also removes the keys of SCRAM, which `inspect` hides."""
    for record in records:
        if record["type"] == "UserScramCredentialRecord":
            del record["data"]["storedKey"], record["data"]["serverKey"]
        if record["type"] in ("SNAPSHOT_HEADER", "SNAPSHOT_FOOTER"):
            record.pop("data", None)
        if record["type"] == "LEADER_CHANGE" and record["data"]["version"] == 0:
            for voter in record["data"]["voters"] + record["data"]["grantingVoters"]:
                voter.pop("voterDirectoryId", None)
    return records


def write_most_record_types(cluster, jvm, controller, users):
    """Makes the controller write records of most types. With `users`, quotas and SCRAM credentials are among them."""
    broker = cluster.broker(controller)
    at = ("--bootstrap-server", broker.bootstrap)
    for topic in ("kept", "gone"):
        jvm.tool("topics", *at, "--create", "--topic", topic, "--partitions", 3, "--config", "retention.ms=1000")
    wait_until("the broker has heard of the topic", lambda: "gone" in jvm.tool("topics", *at, "--list").out.split(), 60)
    jvm.tool("topics", *at, "--delete", "--topic", "gone")
    for settings in ("request_percentage=12.5", "SCRAM-SHA-256=[iterations=4096,password=secret]") if users else ():
        jvm.tool("configs", *at, "--alter", "--entity-type", "users", "--entity-name", "al\"ice \u20ac", "--add-config", settings)
    jvm.tool("configs", *at, "--alter", "--entity-type", "brokers", "--entity-default", "--add-config", "log.cleaner.threads=1")
    jvm.tool("console-producer", *at, "--topic", "kept", stdin="one\n")
    assert broker.stop() in (0, 143)


EVERYONES_TYPES = {"LEADER_CHANGE", "SNAPSHOT_HEADER", "SNAPSHOT_FOOTER", "KRAFT_VERSION", "KRAFT_VOTERS", "FeatureLevelRecord",
                   "RegisterControllerRecord", "RegisterBrokerRecord", "BrokerRegistrationChangeRecord", "TopicRecord",
                   "PartitionRecord", "PartitionChangeRecord", "RemoveTopicRecord", "ConfigRecord", "ProducerIdsRecord"}


def compare_everything(jvm, controller, types_wanted):
    """Compares every log and checkpoint file of a directory that no process writes to."""
    told = inspect_json("--records", controller.data)
    assert told["faults"] == []
    files = [*controller.segments(), *sorted(controller.metadata_log.glob("*.checkpoint"))]
    types = set()
    for path in files:
        expected = without_jvm_gaps(jvm.records(path))
        assert without_jvm_gaps(flat(told, path)) == expected, path
        alone = inspect_json(path)
        assert without_jvm_gaps(flat(alone, path)) == expected, path
        types |= {record["type"] for record in expected}
    assert types >= types_wanted, types_wanted - types
    return told


def check_summary(told, controller):
    facts = {f["kind"]: f for f in told["files"]}
    assert facts["meta.properties"]["node_id"] == controller.node_id
    assert facts["quorum state"]["epoch"] >= 1
    assert facts["metadata log"]["start_offset"] == 0
    assert facts["metadata log"]["last_epoch"] == facts["epochs"]["epochs"][-1]["epoch"]


def test_inspect_shows_a_log_written_by_java(cluster, jvm):
    java = cluster.java()
    write_most_record_types(cluster, jvm, java, users=True)
    assert java.stop() in (0, 143)
    told = compare_everything(jvm, java, EVERYONES_TYPES | {"ClientQuotaRecord", "UserScramCredentialRecord"})
    check_summary(told, java)

    # Filters.
    offsets = [r["offset"] for r in flat(told, java.segments()[0])]
    topics = [r for r in java.records(jvm, "TopicRecord")]
    chosen = flat(inspect_json("--type", "TOPIC_RECORD", java.metadata_log), java.segments()[0])
    assert [r["offset"] for r in chosen] == [r["offset"] for r in topics]
    chosen = flat(inspect_json("--from", 3, "--to", 7, java.metadata_log), java.segments()[0])
    assert [r["offset"] for r in chosen] == [o for o in offsets if 3 <= o <= 7]
    inspect("--type", "Nonsense", java.metadata_log, exit_code=2)
    assert "TopicRecord v0" in inspect("--type", "Topic", java.metadata_log)

    # A changed byte in the middle is reported, and the records after it are shown.
    segment = java.segments()[0]
    content = bytearray(segment.read_bytes())
    batch_end = 0
    while batch_end <= len(content) // 2:
        batch_end += 12 + int.from_bytes(content[batch_end + 8:batch_end + 12], "big")
    content[batch_end - 1] ^= 0x10  # the checksum does not cover the first bytes of a batch
    copy = java.folder / segment.name
    copy.write_bytes(content)
    told = inspect_json(copy, exit_code=1)
    [fault] = told["faults"]
    assert fault["file"] == str(copy) and 0 < fault["position"] <= len(content) // 2
    left = [r["offset"] for r in flat(told, copy)]
    assert left == [o for o in offsets if o in left] and left[-1] == offsets[-1] and left[0] == 0


def test_inspect_shows_a_log_written_by_hayward(cluster, jvm):
    hayward = cluster.hayward()
    write_most_record_types(cluster, jvm, hayward, users=False)
    assert hayward.stop() in (0, 143)
    told = compare_everything(jvm, hayward, EVERYONES_TYPES)
    check_summary(told, hayward)
    [mark] = [f for f in told["files"] if f["kind"] == "flush mark"]
    assert mark["compared_with_log"] == "matches"


def holds_lock(controller):
    """Whether a process holds the lock of the data directory. Java deletes the lock file when it stops, so a missing
    file means that no process holds the lock."""
    return any(f["held"] for f in inspect_json(controller.data)["files"] if f["kind"] == "lock")


def state_of(folder):
    return {str(p): (p.stat().st_ino, p.stat().st_mode) for p in folder.rglob("*")}


def test_inspect_does_not_delete_the_lock_of_a_running_controller(cluster, jvm):
    """cases.md row 58 (KAFKA-19334): Java's inspection tool deletes the lock file of the running server."""
    for controller in (cluster.hayward(), cluster.java()):
        wait_until("it leads", lambda: controller.records(jvm, "LEADER_CHANGE"), 60)
        inode = os.stat(controller.data / ".lock").st_ino
        for _ in range(2):
            told = inspect_json("--records", controller.data)
            assert told["faults"] == []
            assert holds_lock(controller)
        assert os.stat(controller.data / ".lock").st_ino == inode
        assert controller.alive() and holds_lock(controller)
        # After the inspections, a second server still cannot use the same data directory.
        second = type(controller)(controller.folder, port=controller.port)
        if controller.name == "hayward":
            done = subprocess.run(second.command(), capture_output=True, text=True, timeout=60)
            assert done.returncode == 3, done.stderr
        controller.stop()
        assert not holds_lock(controller)


@pytest.mark.slow
def test_inspect_reports_no_damage_while_records_are_written(cluster):
    """While the controller writes a batch, the file contains only a part of it. This is not reported as damage."""
    hayward = cluster.hayward()
    command = [HAYWARD, "load", "--controller", hayward.bootstrap, "--phases", "register,unfence,create", "--topics", "200",
               "--partitions", "500", "--quiet", "--keep-brokers"]
    inspections = 0
    for first_id in range(1000, 11000, 1000):  # on a slow machine, one inspection can take as long as the whole load
        with subprocess.Popen([*command, "--first-id", str(first_id)], stdout=subprocess.DEVNULL) as load:
            while load.poll() is None:
                assert inspect_json("--records", hayward.data)["faults"] == []
                inspections += 1
        assert load.returncode == 0
        if inspections > 3:
            break
    assert inspections > 3


def test_inspect_changes_nothing_and_refuses_wrong_paths(cluster, jvm):
    hayward = cluster.hayward(start=False)
    before = state_of(hayward.folder)
    assert "no damage found" in inspect(hayward.data)
    assert "FeatureLevelRecord" in inspect("--records", hayward.data)
    assert state_of(hayward.folder) == before
    inspect(hayward.folder / "nowhere", exit_code=2)
    inspect(hayward.config, exit_code=2)
    inspect(exit_code=2)
