"""What `hayward recover` makes of the brokers' answers, of folders, and of a copy with two histories. The brokers are imitations."""
import shutil
import struct

import pytest

from tests.harness import one_step
from tests.harness.imitated_brokers import REBOOTSTRAP_REQUIRED, register
from tests.harness.processes import CLUSTER_ID, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import contents, flip_bit, follow_guide, hayward, kill, log_bytes, lose
from tests.harness.single_voter import QUIET, SNAPSHOTS, create, end_of, refuse, register_broker, snapshots, succeed

SEGMENT = "__cluster_metadata-0/00000000000000000000.log"


def lost_voter(cluster, brokers, count):
    """Returns a voter without a disk, and the command that recovers it from a backup."""
    node, backup = cluster.hayward(settings=QUIET), cluster.folder / "copies/backup"
    register(node, brokers, range(1, count + 1))
    brokers.end = succeed("backup", backup, "--bootstrap-controller", node.bootstrap)["end_offset"]
    lose(node)
    return node, ("recover", "-c", node.config, "--yes", "--from", backup)


def follow(node, server, folder):
    """Makes the copy of the broker whose id is the name of the folder."""
    server.end = succeed("backup", folder, "--bootstrap-controller", node.bootstrap)["end_offset"]
    (folder / "backup.properties").unlink()
    write_properties(folder / "meta.properties", {"version": 1, "node.id": folder.name, "cluster.id": CLUSTER_ID})


def batches_of(data):
    while data:
        size = 12 + int.from_bytes(data[8:12], "big")
        yield data[:size]
        data = data[size:]


def test_one_backup_is_enough_for_300_brokers(cluster, brokers):
    _, recover = lost_voter(cluster, brokers, 300)
    plan = succeed(*recover)
    assert [answer["end_offset"] for answer in plan["brokers"]] == [brokers.end] * 300 and not plan["warnings"]


def test_a_broker_must_answer_and_know_no_more(cluster, brokers, tmp_path):
    _, recover = lost_voter(cluster, brokers, 2)
    brokers.error = REBOOTSTRAP_REQUIRED
    refuse(tmp_path, "belongs to another broker or cluster", *recover)
    refuse(tmp_path, "--replicas", *recover)
    brokers.error, brokers.highest_version = 0, 4
    brokers.end += 3
    refuse(tmp_path, "has applied 3 records more", *recover)
    refuse(tmp_path, "--without-brokers 1,2", *recover, "--without-brokers", 1)
    assert "This loses 3 records" in str(succeed(*recover, "--without-brokers", "1,2", "--dry-run")["warnings"])
    brokers.end = 0
    refuse(tmp_path, "names no offset", *recover)


def test_a_restore_is_rehearsed_while_the_quorum_runs(cluster, brokers, tmp_path):
    quorum = Quorum(cluster, None, ["hayward"] * 3)
    register(quorum.leader(), brokers, [1])
    follow_guide(tmp_path, "Make a backup", controllers=quorum.bootstrap)
    backup = tmp_path / "backup"
    register(quorum.leader(), brokers, [2])  # the backup lacks this record
    brokers.end = succeed("backup", tmp_path / "newer", "--bootstrap-controller", quorum.bootstrap)["end_offset"]
    before = contents(backup)
    for node in quorum.nodes.values():
        names = set(node.data.iterdir())
        told = follow_guide(tmp_path, "Rehearse a restore", node=node)
        assert "Answers from 1 of 1 broker" in told and "A real run needs all controllers stopped" in told
        assert set(node.data.iterdir()) == names and contents(backup) == before
    recover = ("recover", "-c", node.config, "--ignore-own-log", "--from", backup)
    plan = succeed(*recover, "--dry-run")
    assert plan["quorum_runs"] and not plan["done"]
    refuse(backup, "another process uses", *recover, "--yes")
    brokers.error = REBOOTSTRAP_REQUIRED
    refuse(backup, "broker 1 does not answer", *recover, "--dry-run")
    brokers.error = 0
    kill(*quorum.nodes.values())
    refuse(backup, "the newest copy is behind", *recover, "--dry-run")
    (backup / SEGMENT).unlink()
    quorum.start().wait_caught_up()
    follow_guide(tmp_path, "Rehearse a restore", node=node, code=3)


def test_a_history_that_no_broker_has_followed_is_refused(cluster, brokers, tmp_path):
    node, recover = lost_voter(cluster, brokers, 1)
    succeed(*recover)
    register(node.start().wait_ready(), brokers, (2, 3, 4))
    kill(node)
    assert not succeed(*recover, "--dry-run")["warnings"], "the backup shows that this log continues that of the brokers"
    refuse(tmp_path, "no copy shows that broker 1 or 2 or 3 or 4 has the history", *recover[:-2])
    assert "this plan loses the right history" in str(succeed(*recover[:-2], "--without-brokers", "all")["warnings"])


def test_the_log_of_controllers_that_have_started_empty_does_not_replace_that_of_the_survivor(cluster, brokers, tmp_path):
    node, _ = lost_voter(cluster, brokers, 1)
    succeed("recover", "-c", node.config, "--yes", "--from", cluster.folder / "copies")
    empty = cluster.hayward(name="empty", settings=QUIET)
    succeed("backup", tmp_path / "of-empty", "--bootstrap-controller", empty.bootstrap)
    kill(empty)
    refuse(node.data, "the newest copy has no brokers", "recover", "-c", node.config, "--yes", "--ignore-own-log", "--from", tmp_path / "of-empty")


@pytest.mark.parametrize("has_own_history", [False, True], ids=["cut_off", "old_disk"])
def test_a_broker_that_is_behind_the_others_stops_the_recovery_until_its_copy_is_compared(cluster, brokers, slow_broker, tmp_path, has_own_history):
    node, copies = cluster.hayward(settings=QUIET), tmp_path / "copies"
    register(node, brokers, [1])
    register(node, slow_broker, [2])
    shutil.copytree(node.data, tmp_path / "image")
    register(node, brokers, [3])
    follow(node, slow_broker, copies / "2")
    if has_own_history:
        lose(node)
        shutil.copytree(tmp_path / "image", node.data, dirs_exist_ok=True)
        node.start().wait_ready()
    register(node, brokers, range(4, 14))
    follow(node, brokers, copies / "1")
    lose(node)
    recover = ("recover", "-c", node.config, "--ignore-own-log", "--dry-run", "--from")
    refuse(tmp_path, "broker 2 has the history of the newest one", *recover, copies / "1")
    [warning] = succeed(*recover, copies / "1", "--without-brokers", 2)["warnings"]
    assert warning.startswith("No copy shows that broker 2 has the history")
    if has_own_history:
        refuse(tmp_path, "#if-brokers-have-followed-the-wrong-controllers", *recover, copies)
        refuse(tmp_path, "broker 2 has the history of the newest one", *recover, copies / "1", tmp_path / "image")
    else:
        assert succeed(*recover, copies)["warnings"] == []
        slow_broker.end += 4  # so its copy is outdated
        refuse(tmp_path, "broker 2 has the history of the newest one", *recover, copies)
        slow_broker.end = brokers.end + 10
        assert "No copy shows" not in str(succeed(*recover, copies / "1", "--without-brokers", 2)["warnings"])
        slow_broker.end = brokers.end - 3  # it has missed the last commits
        assert succeed(*recover, copies / "1")["warnings"] == []


def test_the_copy_of_a_broker_that_ends_before_the_newest_one_begins_is_no_proof(cluster, brokers, slow_broker, tmp_path):
    node, copies = cluster.hayward(settings={**QUIET, **SNAPSHOTS}), tmp_path / "copies"
    register(node, brokers, [1])
    register(node, slow_broker, [2])
    follow(node, slow_broker, copies / "2")
    register(node, brokers, range(3, 30))
    snapshot = wait_until(node.log, lambda: [path for path in snapshots(node) if end_of(path) > slow_broker.end + 5])[-1]
    follow(node, brokers, copies / "1")
    shutil.rmtree(copies / "1/__cluster_metadata-0")  # only a snapshot is left of the older records
    (copies / "1/__cluster_metadata-0").mkdir()
    shutil.copy(snapshot, copies / "1/__cluster_metadata-0")
    brokers.end = end_of(snapshot)
    lose(node)
    recover = ("recover", "-c", node.config, "--dry-run", "--from", copies)
    for slow_broker.error in (0, REBOOTSTRAP_REQUIRED):  # it answers, or it does not
        refuse(tmp_path, "The broker's copy ends before the newest one begins", *recover)
        assert "this plan loses the right history" in str(succeed(*recover, "--without-brokers", 2)["warnings"])


def test_a_folder_stands_for_its_copies(cluster, brokers, tmp_path):
    _, (*recover, backup) = lost_voter(cluster, brokers, 1)
    shutil.copytree(backup, backup.parent / "second copy")
    (backup.parent / "lost+found").mkdir()
    (backup.parent / "notes.txt").touch()
    assert len(succeed(*recover, backup.parent, "--dry-run")["copies"]) == 2
    refuse(tmp_path, "expected listings, found no file", *recover, backup, "--replicas", backup.parent / "lost+found")
    (backup.parent / "not copied yet").mkdir()
    refuse(tmp_path, "not copied yet: expected a backup", *recover, backup.parent)


def test_a_copy_is_used_up_to_its_break(cluster, tmp_path):
    """A broker in epoch 2 has got records of epoch 1 from an emptied controller. No checksum covers an offset or an epoch."""
    node, copy = cluster.hayward(settings=QUIET), tmp_path / "copy"
    register_broker((node.host, node.port))
    kill(node)
    create(node.start().wait_ready(), "kept")
    kill(node)
    whole = log_bytes(node.data)
    shutil.copytree(node.data, copy)
    lose(node)
    (copy / "__cluster_metadata-0/flush-mark").unlink()
    write_properties(copy / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": 1})
    recover = ("recover", "-c", node.config, "--yes", "--from", copy)
    end = succeed(*recover, "--dry-run")["copies"][0]["end_offset"]

    *before, _, last = batches_of(whole)
    epoch_at = sum(map(len, before)) + 15
    flip_bit(copy / SEGMENT, epoch_at)
    refuse(tmp_path, "is damaged", *recover, "--accept-break")
    (copy / SEGMENT).write_bytes(whole + struct.pack(">q", end) + last[8:12] + struct.pack(">i", 1) + last[16:])
    refuse(tmp_path, f"has a break at offset {end}", *recover)
    assert "stop each broker that has them. Later, follow" in str(succeed(*recover, "--accept-break")["warnings"])
    assert log_bytes(node.data) == whole and create(node.start().wait_ready(), "kept")


def test_empty_voters_follow_a_recovered_one_in_a_very_high_epoch(cluster):
    """Each recovery adds more than a thousand epochs, and a voter refuses a request that adds ten thousand."""
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=QUIET)
    register_broker(*quorum.addresses)
    creator = quorum.creator("kept")
    creator.create()
    copy = cluster.folder / "backup"
    succeed("backup", copy, "--bootstrap-controller", quorum.bootstrap)
    lose(*quorum.nodes.values())
    for _ in range(7):
        hayward("recover", "-c", quorum.nodes[3001].config, "--from", copy, "--without-brokers", 1, "--yes", check=True)
    one_step.start_all(quorum)
    assert quorum.describe()["epoch"] > 10000
    assert all(creator.acknowledged[0].encode() in log_bytes(node.data) for node in quorum.nodes.values())
