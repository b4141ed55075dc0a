"""What leaves the log is set aside and can be brought back (invariant S9), and a damaged snapshot is replaced (S8)."""
import os
import shutil

from tests.harness import wire
from tests.harness.processes import wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import check_that_java_starts, flip_bit, follow_guide, hayward, kill, log_bytes
from tests.harness.single_voter import (QUIET, SNAPSHOTS, create, end_of, grow_until_next_snapshot, refuse, register_broker, restore, single_voter,
                                        snapshots, succeed)
from tests.harness.stalls import repeat_after_stall


def test_an_accepted_loss_names_its_topics_and_erases_nothing(cluster, jvm):
    node = single_voter(cluster, {})
    for topic in ("kept", "damaged", "orders", "payments"):
        create(node, topic)
    node.stop()
    flip_bit(node.segments()[0], log_bytes(node.data).index(b"damaged"))
    before = log_bytes(node.data)
    refusal = hayward("run", "-c", node.config)
    assert refusal.returncode == 3 and "topics: orders, payments." in refusal.stderr, refusal
    plain = node.command
    node.command = lambda: [*plain(), "--accept-data-loss"]
    assert create(node.start().wait_ready(), "kept")
    node.stop()
    kill(node)
    aside, = node.metadata_log.glob("*.aside")
    assert aside.stat().st_mode & 0o777 == 0o600
    assert str(aside) in node.log() and "topics: orders, payments" in node.log() and "No action" not in node.log()
    assert log_bytes(node.data)[:len(before) - aside.stat().st_size] + aside.read_bytes() == before
    assert "payments" in hayward("inspect", "--records", aside).stdout and hayward("inspect", node.data).returncode == 0
    refuse(node.data, "is damaged", "recover", "-c", node.config, "--yes", "--from", aside, "--ignore-own-log")
    shutil.copy(aside, node.metadata_log / "00000000000000000099-0000000009.checkpoint.2.aside")
    (node.metadata_log / "aside-ages").write_text(f"{aside.name} 1000\n")
    assert len(list(check_that_java_starts(cluster, node).glob("*.aside"))) == 2
    write_properties(node.config, {**node.settings, "hayward.set.aside.bytes": 0})
    node.start().wait_for_log("set aside earlier were erased")
    assert not list(node.metadata_log.glob("*.aside"))


def test_files_expire_while_the_quorum_works_whatever_their_dates_are(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings={"hayward.set.aside.ms": 500})  # the default is a week
    quorum.wait_caught_up()
    kill(*quorum.nodes.values())
    node, other, _ = quorum.nodes.values()
    aside = node.metadata_log / "00000000000000000000.log.1.aside"
    shutil.copy(node.segments()[0], aside)
    os.utime(aside, (0, 0))
    since = len(node.log())
    node.start().wait_for_log("no leader for", since=since)
    assert aside.exists()
    quorum.start(other.node_id)
    node.wait_for_log(f"{aside} was erased, because it was set aside for longer than hayward.set.aside.ms=500")
    wait_until(node.log, lambda: not list(node.metadata_log.glob("*aside*")), 60)


def test_a_truncated_log_can_be_brought_back(cluster, tmp_path):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=QUIET)
    register_broker(*quorum.addresses)

    def leader_alone_has_a_topic():
        quorum.wait_caught_up()
        leader = quorum.leader()
        others = [node for node in quorum.nodes.values() if node is not leader]
        kill(*others)
        wire.ask(leader.port, wire.create_topics("only-here"), 1)
        kill(leader)
        appended = b"only-here" in log_bytes(leader.data)  # on a slow machine, the leader may have resigned before
        quorum.start(*(node.node_id for node in others)).wait_caught_up()
        quorum.start(leader.node_id)
        assert appended, quorum.logs()
        return leader

    node = repeat_after_stall(leader_alone_has_a_topic)
    wait_until(node.log, lambda: b"only-here" not in log_bytes(node.data), 60)
    quorum.creator("later").create()
    quorum.wait_caught_up()
    kill(*quorum.nodes.values())
    follow_guide(tmp_path, "Collect the copies", node=node)
    aside, = (path for path in tmp_path.glob("copies/*/*/*.aside") if b"only-here" in path.read_bytes())
    for voter in quorum.nodes.values():
        assert "only-here" in follow_guide(tmp_path, "Use what was set aside", node=voter, FILE=aside)
        assert b"later" not in log_bytes(voter.data)
    quorum.start().wait_caught_up()
    assert succeed("explain", "only-here", "--bootstrap-controller", quorum.bootstrap)["findings"]


def test_a_log_that_a_snapshot_has_replaced_can_be_brought_back(cluster, tmp_path):
    """The node starts as if it had crashed right after the download of a snapshot with another history."""
    node = single_voter(cluster, SNAPSHOTS)
    grow_until_next_snapshot(node, "common")
    node.stop()
    shutil.copytree(node.data, tmp_path / "common")
    node.start().wait_ready()
    for turn in range(4):
        grow_until_next_snapshot(node, f"other-{turn}")
    node.stop()
    foreign = shutil.copy(snapshots(node)[-1], tmp_path)
    restore(tmp_path / "common", node.data)
    create(node.start().wait_ready(), "own")
    node.stop()
    before = log_bytes(node.data)
    shutil.copy(foreign, node.metadata_log)
    assert create(node.start().wait_ready(), "other-1-0")
    kill(node)
    aside, = node.metadata_log.glob("*.checkpoint.1.aside")
    follow_guide(tmp_path, "Use what was set aside", node=node, FILE=aside)
    assert log_bytes(node.data) == before
    assert create(node.start().wait_ready(), "own") and not create(node, "other-1-0")


def test_an_idle_leader_replaces_its_damaged_snapshot(cluster, tmp_path):
    node = single_voter(cluster, {"metadata.log.max.record.bytes.between.snapshots": 1})
    create(node, "one")
    where = ("--bootstrap-controller", node.bootstrap, "--timeout-ms", 60000)
    wait_until(node.log, lambda: snapshots(node) and end_of(snapshots(node)[-1]) == wire.described(
        wire.ask(node.port, wire.describe_quorum(), 30))["high_watermark"], 60)
    damaged = snapshots(node)[-1]
    damaged.chmod(0o600)
    flip_bit(damaged, 200)
    # The leader offers a snapshot only after it has synced the directory. Until then, a backup gets the one before.
    folders = (tmp_path / f"backup-{number}" for number in range(10000))
    wait_until(node.log, lambda: succeed("backup", next(folders), *where) and snapshots(node)[-1] != damaged, 60, 0.2)


def test_a_leader_replaces_the_damaged_snapshot_that_its_first_commit_needs(cluster, jvm):
    """The only other running voter is Java's, and lacks records that the leader has only in its snapshot."""
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True, settings={**QUIET, **SNAPSHOTS})
    register_broker(*quorum.addresses)
    quorum.wait_caught_up()
    node, behind, other = quorum.nodes.values()
    behind.stop()
    missed = quorum.wait_caught_up()["high_watermark"] + 10
    creator = quorum.creator("missed")
    wait_until(node.log, lambda: creator.create() and snapshots(node) and end_of(snapshots(node)[-1]) >= missed, 120, 0.05)
    kill(node, other)
    flip_bit(node.segments()[0], 70)  # the start then removes everything before the newest snapshot
    quorum.start(node.node_id)
    wait_until(node.log, lambda: wire.ask(node.port, wire.describe_quorum()), 60)
    damaged, = snapshots(node)
    damaged.chmod(0o600)
    flip_bit(damaged, 200)
    java = quorum.replace(behind.node_id, "java", timeout=180)
    assert (java.metadata_log / damaged.name).read_bytes() == damaged.read_bytes()
    assert hayward("inspect", damaged).returncode == 0 and creator.acknowledged[0].encode() in damaged.read_bytes()
    quorum.creator("later").create()
