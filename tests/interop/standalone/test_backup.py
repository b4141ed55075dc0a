"""`hayward backup` refuses what is unsafe, follows the leader, and can be repeated after a crash at any step."""
import os

import pytest

from tests.harness import certificates, scrape
from tests.harness.login import login_settings
from tests.harness.processes import free_port, wait_until, write_properties
from tests.harness.quorum import Quorum, directory_id
from tests.harness.recovery_guide import FollowingBackup, contents, hayward, interruptions, kill, log_bytes, lose
from tests.harness.security import login
from tests.harness.single_voter import QUIET, SEGMENT, SNAPSHOTS, create, refuse, register_broker, restore, succeed


def test_backup_keeps_its_history(cluster, node, tmp_path):
    backup = tmp_path / "backup"
    command = ("backup", backup, "--bootstrap-controller", node.bootstrap)
    refuse(tmp_path, "expected a leader", *command, "--timeout-ms", 100, code=4)
    create(node.start().wait_ready(), "one")
    assert not succeed(*command, "--dry-run")["done"] and not backup.exists()
    refuse(node.copy, "expected a backup or an empty", "backup", node.copy, *command[2:])
    running = hayward("backup", node.data, *command[2:])
    assert running.returncode == 3 and "found the log directory of a node" in running.stderr, running
    succeed(*command)
    assert hayward("inspect", backup).returncode == 0
    with open(backup / SEGMENT, "ab") as segment:
        segment.write(b"half a batch")
    create(node, "two")
    succeed(*command)
    assert b"two" in log_bytes(backup) and log_bytes(node.data).startswith(log_bytes(backup))
    assert all(path.stat().st_mode & 0o077 == 0 for path in (backup, *backup.rglob("*")))
    refuse(backup, "expected the cluster id", *command, "-t", directory_id())
    kill(node)
    restore(node.past / "old", node.data)
    node.start().wait_ready()
    for topic in "abc":  # the leader is behind the backup, reaches it, and passes it
        create(node, topic)
        refuse(backup, "different histories", *command)
    node.stop()
    create(node.start().wait_ready(), "later")
    succeed("backup", tmp_path / "later", *command[2:])
    kill(node)
    restore(node.past / "old", node.data)
    create(node.start().wait_ready(), "old")
    follower = FollowingBackup(cluster, node.bootstrap)
    restore(tmp_path / "later", follower.data)
    follower.start().wait_for_log("trying again: expected a leader in epoch")
    assert follower.stop() == 0 and contents(follower.data) == contents(tmp_path / "later")
    os.truncate(backup / SEGMENT, 100)
    refuse(backup, "is damaged", *command)


@pytest.mark.slow(reason="CI keeps the unit tests that cut the power before each sync")
def test_backup_can_be_repeated_after_a_crash_at_any_step(node, tmp_path):
    """The backup appends a segment, and then replaces its old segment by a snapshot."""
    backup, earlier = tmp_path / "backup", tmp_path / "earlier"
    where = ("--bootstrap-controller", node.bootstrap, "--segment-bytes", 1)
    create(node.start().wait_ready(), "one")
    succeed("backup", earlier, *where)
    node.stop()
    write_properties(node.config, {**node.settings, **SNAPSHOTS})
    node.start().wait_ready()
    for number in range(10):
        create(node, f"topic-{number}")
    wait_until("a snapshot exists", lambda: list(node.metadata_log.glob("*[1-9].checkpoint")))
    end = succeed("backup", tmp_path / "fresh", *where)["end_offset"]
    for start in (None, earlier):
        steps = [succeed("backup", backup, *where)["end_offset"]
                 for _ in interruptions(("backup", backup, *where), lambda: restore(start, backup))]
        assert len(steps) > 15 and min(steps) >= end
    assert not (backup / SEGMENT).exists()
    lose(node)
    assert succeed(*node.recover[:-1], backup, "--without-brokers", "all")["topics"] == 12
    assert create(node.start().wait_ready(), "topic-9")
    # Now the leader's log begins after the end of the earlier backup.
    lose(node)
    succeed(*node.recover[:-1], tmp_path / "fresh", "--without-brokers", "all")
    create(node.start().wait_ready(), "last")
    old = log_bytes(earlier)
    assert succeed("backup", earlier, *where)["end_offset"] > end and log_bytes(earlier / "replaced.1") == old


def test_backup_follows_a_new_leader_over_tls(cluster, tmp_path):
    authority = certificates.Authority(tmp_path)
    quorum = Quorum(cluster, None, ["hayward"] * 3, encrypted=True,
                    settings={**QUIET, **certificates.node(authority.sign("node"), authority.trust)})
    register_broker(*quorum.addresses)
    backup = FollowingBackup(cluster, quorum.bootstrap, "--command-config", str(quorum.nodes[3001].config)).start()
    backup.wait_for_log("is complete")
    leader = quorum.leader()
    lose(leader)
    creator = quorum.creator("followed")
    creator.create()
    wait_until(backup.log, lambda: creator.acknowledged[0].encode() in log_bytes(backup.data), 90)
    assert backup.stop() == 0
    lose(*quorum.living().values())
    source = ("--yes", "--from", backup.data, "--without-brokers", "all")
    refuse(leader.folder, "found a static one", "recover", "-c", leader.config, *source, "--standalone")
    for voter in quorum.nodes.values():
        assert succeed("recover", "-c", voter.config, *source)["topics"] > 0
    quorum.start().wait_caught_up()


def test_a_following_backup_outlives_the_quorum_and_restores_it(cluster, tmp_path):
    node, http = cluster.hayward(start=False, settings=QUIET), free_port()
    command = ("backup", tmp_path / "other", "--bootstrap-controller", node.bootstrap, "--follow")
    backup = FollowingBackup(cluster, node.bootstrap, "--http-listener", f"127.0.0.1:{http}").start()

    def metric(name):
        return scrape.metrics(http)[f"hayward_backup_{name}"]

    def wait_for_topic(topic):
        create(node, topic)
        wait_until(backup.log, lambda: topic.encode() in log_bytes(backup.data) and metric("lag_seconds") < 1.5)

    assert metric("end_offset") == 0
    refuse(node.data, "expected a leader", *command, "--timeout-ms", 100, code=4)
    refuse(node.data, "--http-listener: expected host:port", *command, "--http-listener", 9405, code=2)
    node.start().wait_for_log("active controller")
    node.stop()  # so the backup gets a higher epoch than an empty controller has
    node.start().wait_ready()
    register_broker((node.host, node.port))
    wait_for_topic("precious")
    lose(node)
    before = contents(backup.data)
    node.format()
    node.start()
    backup.wait_for_log("trying again: expected a leader in epoch")
    wait_until("the empty leader does not count", lambda: metric("lag_seconds") > 2)
    assert metric("end_offset") > 0 and contents(backup.data) == before
    assert backup.stop() == 0
    backup.start()
    assert metric("lag_seconds") > 2, "a restart does not make the backup look current"
    lose(node)
    succeed("recover", "-c", node.config, "--yes", "--from", backup.data, "--without-brokers", "all")
    assert create(node.start().wait_ready(), "precious")
    wait_for_topic("later")
    assert metric("lag_records") == 0 and not (backup.data / "replaced.1").exists()


def test_backup_logs_in_with_sasl(node, tmp_path):
    write_properties(node.config, {**node.settings, **login_settings("node"), "super.users": "User:node"})
    node.start().wait_for_log("active controller")
    client, backup = tmp_path / "client.properties", tmp_path / "backup"
    command = ("backup", backup, "--bootstrap-controller", node.bootstrap, "--command-config", client)
    for user, reason in (("stranger", "Invalid username or password"), ("broker", "AUTHORIZATION_FAILED")):
        write_properties(client, login(user))
        wait_until(lambda: str(hayward(*command, "--timeout-ms", 500)),
                   lambda: reason in hayward(*command, "--timeout-ms", 500).stderr, 60)
        assert not log_bytes(backup)
    write_properties(client, login("node"))
    succeed(*command)
    assert b"old" in log_bytes(backup) and log_bytes(node.data).startswith(log_bytes(backup))
