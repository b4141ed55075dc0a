"""`hayward backup` takes no log of empty or old controllers, and is not misled by the harmless events that look the same."""
import shutil

from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, wait_until, write_properties
from tests.harness.recovery_guide import FollowingBackup, hayward, kill, log_bytes, lose
from tests.harness.single_voter import QUIET, SNAPSHOTS, create, grow_until_next_snapshot, refuse, register_broker, restore, single_voter, succeed


def test_two_histories_are_refused_in_any_order(cluster, tmp_path):
    """Both leaders have the same id and epoch, and neither commits anything new."""
    real, backup = single_voter(cluster, {}), tmp_path / "backups/one"
    create(real, "precious")
    empty = cluster.hayward(name="empty", settings=QUIET)
    empty.wait_for_log("active controller")
    wait_until(empty.log, lambda: b"metadata.version" in log_bytes(empty.data))
    backup.parent.mkdir()
    for first, second in ((empty, real), (real, empty)):
        command = ("backup", backup, "--controller", f"{first.bootstrap},{second.bootstrap}")
        refuse(backup.parent, "two histories: the leaders", *command)
    refuse(backup.parent, "two histories: the leaders", *command, "--follow", "--timeout-ms", 60000)
    # One leader can have two addresses.
    succeed("backup", backup, "--controller", f"{real.bootstrap},localhost:{real.port}")
    assert b"precious" in log_bytes(backup)
    service = FollowingBackup(cluster, f"{empty.bootstrap},{real.bootstrap}").start()
    service.wait_for_log("trying again: nothing is copied")
    kill(empty)
    service.wait_for_log("is complete")
    assert b"precious" in log_bytes(service.data)


def test_a_replaced_leader_is_passed_over(cluster, tmp_path):
    """The old leader still believes that it leads, and has committed nothing since its successor began."""
    old = single_voter(cluster, {})
    create(old, "before")
    succeed("backup", tmp_path / "copy", "--controller", old.bootstrap)
    old.pause()
    new = cluster.hayward(start=False, format=False, name="new", node_id=3001, settings=QUIET)
    succeed("recover", "-c", new.config, "--from", tmp_path / "copy", "--standalone", "--without-brokers", "all", "--yes",
            "--assume-down", old.bootstrap)
    old.resume()
    create(new.start().wait_ready(), "after")
    command = ("backup", tmp_path / "backup", "--controller", f"{old.bootstrap},{new.bootstrap}")
    done = hayward(*command)
    assert (done.returncode, done.stderr) == (0, "") and b"after" in log_bytes(tmp_path / "backup"), done
    create(old, "forked")
    refuse(tmp_path / "backup", "two histories", *command)


def test_a_snapshot_of_empty_or_old_controllers_replaces_no_backup(cluster, tmp_path):
    """Their log begins after the end of the backup, so no batch can be compared."""
    node, backup = single_voter(cluster, SNAPSHOTS), tmp_path / "backup"
    where = ("--controller", node.bootstrap)

    def run_until_the_log_begins_after(end):
        while True:
            grow_until_next_snapshot(node, f"topic-{len(log_bytes(node.data))}")
            shutil.rmtree(tmp_path / "short", ignore_errors=True)
            succeed("backup", tmp_path / "short", *where)
            if max((int(path.name[:20]) for path in tmp_path.glob("short/*/*.checkpoint")), default=0) > end:
                break
        lose(node)
        succeed("recover", "-c", node.config, "--from", tmp_path / "short", "--without-brokers", "all", "--yes")
        create(node.start().wait_ready(), "last")

    create(node, "precious")
    node.stop()
    shutil.copytree(node.data, tmp_path / "old")
    create(node.start().wait_ready(), "precious")
    node.stop()
    write_properties(node.config, {**node.settings, "broker.session.timeout.ms": 1000})  # lets the broker register again
    node.start().wait_ready()
    register_broker((node.host, node.port))
    write_properties(node.config, node.settings)
    end = succeed("backup", backup, *where)["end_offset"]
    kill(node)
    restore(tmp_path / "old", node.data)
    create(node.start().wait_ready(), "precious")
    run_until_the_log_begins_after(end)
    refuse(backup, "an older registration of broker 1", "backup", backup, *where)
    lose(node)
    node.format()
    node.start().wait_ready()
    ModelBrokers([(node.host, node.port)], [2], CLUSTER_ID).start_and_wait().stop()
    run_until_the_log_begins_after(end)
    refuse(backup, "none of the backup's brokers and topics", "backup", backup, *where)
