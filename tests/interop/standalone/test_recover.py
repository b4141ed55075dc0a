"""`hayward recover` refuses what is unsafe, and can be repeated after a crash at any step."""
import os
import random
import socket

import pytest

from tests.harness import commands, wire
from tests.harness.processes import free_port, wait_until, write_properties
from tests.harness.quorum import Quorum, directory_id
from tests.harness.recovery_guide import contents, flip_bit, follow_guide, hayward, interruptions, kill, log_bytes, lose, with_fault
from tests.harness.single_voter import QUIET, SEGMENT, create, listing, refuse, register_broker, restore, succeed
from tests.harness.slow_disk import FOR_EVER_MS, SlowDisks


def test_an_empty_disk_leads_to_the_recovery_guide(node):
    lose(node)
    done = hayward("run", "-c", node.config)
    assert done.returncode == 3 and all(text in done.stderr for text in ("hayward format", "hayward recover", "operating/recovery.md")), done


def test_nothing_changes_without_consent(node, tmp_path):
    before = contents(tmp_path)
    plan = succeed(*node.recover, "--dry-run")
    assert not plan["done"] and plan["topics"] == 2 and [c["node"] for c in plan["copies"] if c["chosen"]] == [1]
    assert "* node 1" in follow_guide(tmp_path, "Recover every controller", node=node, answer="no", code=2)
    refuse(tmp_path, "not confirmed", "recover", "-c", node.config, "--from", node.copy, code=2)
    assert contents(tmp_path) == before


def test_wrong_and_missing_copies_are_refused(node, tmp_path):
    refuse(tmp_path, "expected the cluster id", *node.recover, "-t", directory_id())
    refuse(tmp_path, "different histories", *node.recover, node.past / "forked")
    refuse(tmp_path, "found neither", *node.recover, tmp_path / "absent")
    refuse(tmp_path, "--without-brokers 1", *node.recover[:-2], "--without-brokers", 2)
    write_properties(node.copy / "meta.properties", {"version": 1, "cluster.id": directory_id(), "node.id": 1})
    refuse(tmp_path, "expected the cluster id", *node.recover)
    write_properties(node.config, {**node.settings, "node.id": 7})
    refuse(tmp_path, "expected node.id 7", *node.recover)
    lose(node)
    refuse(tmp_path, "expected the id of a voter", *node.recover)


def test_a_higher_epoch_does_not_hide_what_a_broker_has(node, tmp_path):
    succeed(*node.recover[:-2], "--without-brokers", 1, "--standalone")
    refuse(tmp_path, "different histories", *node.recover)
    assert succeed(*node.recover, "--ignore-own-log")["topics"] == 2


def test_a_raised_epoch_in_the_last_batch_is_damage(node, tmp_path):
    """The copy has no flush mark, and the node's own log has one."""
    for directory in (node.copy, node.data):
        data, end = (directory / SEGMENT).read_bytes(), 0
        while end < len(data):
            last, end = end, end + 12 + int.from_bytes(data[end + 8:end + 12], "big")
        flip_bit(directory / SEGMENT, last + 14)
        refuse(tmp_path, "is damaged: expected epoch", *node.recover)
        flip_bit(directory / SEGMENT, last + 14)


def test_damage_is_refused(node, tmp_path):
    segment = node.copy / SEGMENT
    size = segment.stat().st_size
    for position in [*range(24), *random.Random(1).sample(range(size), 20)]:
        flip_bit(segment, position)
        refuse(tmp_path, str(node.copy), *node.recover, node.past / "newer")
        flip_bit(segment, position)
    flip_bit(segment, 9)  # a length that points beyond the end of the file is no torn end
    refuse(tmp_path, "is damaged", *node.recover, "--accept-torn-end")
    flip_bit(segment, 9)
    os.truncate(segment, size - 5)
    refuse(tmp_path, "incomplete batch", *node.recover)
    os.truncate(node.data / SEGMENT, 0)
    refuse(tmp_path, "--ignore-own-log", *node.recover, "--accept-torn-end")
    succeed(*node.recover, "--accept-torn-end", "--ignore-own-log")
    assert create(node.start().wait_ready(), "old")


def test_the_advice_for_a_damaged_quorum_state_repairs_the_only_voter(node, tmp_path):
    (node.metadata_log / "quorum-state").write_text("damaged")
    refused = hayward("run", "-c", node.config)
    assert refused.returncode == 3 and "docs/operating/recovery.md#repair-a-single-file" in refused.stdout + refused.stderr
    follow_guide(tmp_path, "Recover every controller", node=node)
    assert create(node.start().wait_ready(), "newer")


def test_running_controllers_are_refused(cluster, node):
    other = cluster.hayward(start=False, format=False, name="other", node_id=3001)
    recover = ("recover", "-c", other.config, "--yes", "--standalone", "--from", node.copy)
    create(node.start().wait_ready(), "old")
    refuse(other.folder, "another process uses", *node.recover)
    refuse(other.folder, "expected no leader", *recover, "--assume-down", node.bootstrap)
    node.pause()
    refuse(other.folder, "accepts connections", *recover)
    refuse(other.folder, "accepts connections", *recover, "--dry-run")  # without a leader, this is no rehearsal
    refuse(other.folder, "another process uses", *node.recover, "--dry-run", "--ignore-own-log", "--assume-down", node.bootstrap)
    kill(node)
    with socket.create_server((node.host, node.port)):
        succeed(*recover, "--assume-down", node.bootstrap)
    assert create(other.start().wait_ready(), "newer")


def test_settings_of_a_container_that_has_formatted_its_volume(node):
    lose(node)
    node.format()
    succeed("recover", "--container", *node.recover[3:], env={**os.environ, **commands.container_variables(node.settings)})
    assert create(node.start().wait_ready(), "newer")


def test_other_users_cannot_read_a_recovered_log(node):
    lose(node)
    succeed(*node.recover, umask=0)
    assert {path.stat().st_mode & 0o777 for path in node.data.rglob("*") if path.is_file()} == {0o640}


def test_root_leaves_the_directory_of_another_user_alone(node, tmp_path):
    if os.geteuid() == 0:
        os.chown(node.data, 1000, 1000)
    before = contents(tmp_path)
    done = with_fault("geteuid", "retval=0", *node.recover)
    assert done.returncode == 3 and "Run the command as that user" in done.stderr and contents(tmp_path) == before, done


def test_a_file_system_that_cannot_exchange_folders(node, tmp_path):
    old = contents(node.metadata_log)
    for _ in range(2):
        done = with_fault("renameat2", "error=EINVAL", *node.recover)
        assert done.returncode == 1 and "move it elsewhere" in done.stderr, done
        assert contents(node.metadata_log) == old and not list(node.data.glob("replaced.*"))
    node.metadata_log.rename(tmp_path / "elsewhere")
    assert with_fault("renameat2", "error=EINVAL", *node.recover).returncode == 0
    assert create(node.start().wait_ready(), "newer")


def test_slow_work_shows_its_progress(node):
    done = with_fault("fsync", "delay_exit=2100000:when=1", *node.recover)
    assert done.returncode == 0 and f"copying the bytes of {node.copy}" in done.stderr, done


def test_a_static_quorum_gets_new_ids_and_addresses(cluster, tmp_path):
    """The two followers are a majority, so a topic can be acknowledged before the leader has written it. This is why the
    guide collects the copies of all survivors."""
    disks = SlowDisks(cluster.folder)
    old = Quorum(cluster, None, ["hayward"] * 3, settings=QUIET, make=disks.make)
    register_broker(*old.addresses)
    creator = old.creator("kept")
    leader = old.leader()
    disks.delay(leader.node_id, FOR_EVER_MS)
    creator.create()
    kill(*old.nodes.values())
    assert creator.acknowledged[0].encode() not in log_bytes(leader.data)
    copies = [voter.data for voter in old.nodes.values()]
    ports = {node_id: free_port() for node_id in (7, 8, 9)}
    voters = {**QUIET, "controller.quorum.bootstrap.servers": "",
              "controller.quorum.voters": ",".join(f"{node_id}@127.0.0.1:{port}" for node_id, port in ports.items())}
    new = [cluster.hayward(start=False, format=False, name=f"new-{node_id}", node_id=node_id, port=port, settings=voters)
           for node_id, port in ports.items()]
    for voter in new:
        plan = succeed("recover", "-c", voter.config, "--yes", "--from", *copies, "--without-brokers", 1, "--accept-torn-end")
        assert plan["voters"] == list(ports)
    for voter in new:
        voter.start()
    creator_of_new = wire.Creator([(voter.host, voter.port) for voter in new], "later")
    creator_of_new.create(120)
    for topic in (*creator.acknowledged, *creator_of_new.acknowledged):
        wait_until(f"all have {topic}", lambda: all(topic.encode() in log_bytes(voter.data) for voter in new), 120)


def test_each_voter_without_a_copy_is_named(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=QUIET)
    first, second, third = quorum.nodes.values()
    wait_until(quorum.logs, lambda: all(b"metadata.version" in log_bytes(voter.data) for voter in (first, second, third)))
    kill(first, second, third)

    def warning(*voters):
        plan = succeed("recover", "-c", first.config, "--dry-run", "--accept-torn-end", "--without-brokers", "all",
                       "--from", *(voter.data for voter in voters))
        return "".join(text for text in plan["warnings"] if "no copy" in text)
    assert warning(first) == "There is no copy from the voters 3002,3003. They must never start on their old logs."
    assert warning(first, second) == "There is no copy from voter 3003. It must never start on its old log."
    assert warning(first, second, third) == ""


def test_status_names_a_recovery_as_the_reason_for_the_leader(node):
    succeed(*node.recover)
    create(node.start().wait_ready(), "newer")
    assert "rebuilt by `hayward recover`" in hayward("quorum", "status", "--bootstrap-controller", node.bootstrap).stdout


def test_errors_without_a_leader_are_readable(node, tmp_path):
    wrong_port = f"{node.host}:{node.port + 65536}"
    for command in (("quorum", "status"), ("quorum", "transfer"), ("quorum", "may-stop", 1), ("backup", tmp_path / "b"), ("explain", "old")):
        def complaint():
            done = hayward(*command, "--bootstrap-controller", f"{node.bootstrap},{wrong_port}", "--timeout-ms", 100)
            assert done.returncode == 4 and "\\u00" not in done.stderr, done
            return f". {node.bootstrap}: " in done.stderr and f'expected host:port, found "{wrong_port}"' in done.stderr and done.stderr
        assert ("--from DIRECTORY" in wait_until(f"{command} names both addresses", complaint, 60)) == (command[0] == "explain")
    assert len(hayward("quorum", "may-stop", "x").stderr) < 200


@pytest.mark.slow(reason="CI keeps the unit tests that cut the power before each sync")
@pytest.mark.parametrize("survivor", [True, False], ids=["survivor", "new-voter-with-listing"])
def test_recover_can_be_repeated_after_a_crash_at_any_step(node, tmp_path, survivor):
    extra = () if survivor else ("--standalone", "--replicas", listing(tmp_path, 1, found=directory_id()))
    old = log_bytes(node.data) if survivor else b""
    steps = 0
    for step in interruptions((*node.recover, *extra), lambda: restore(survivor and node.past / "old", node.data)):
        assert log_bytes(node.data) == old or log_bytes(node.data).startswith(log_bytes(node.copy)), step
        assert log_bytes(node.data) or not (node.data / "meta.properties").exists(), step
        succeed(*node.recover, *extra)
        assert not survivor or old in map(log_bytes, node.data.glob("replaced.*")), step
        assert log_bytes(node.data).startswith(log_bytes(node.copy)), step
        if step.startswith("rename"):
            assert create(node.start().wait_ready(), "newer" if survivor else "found"), step
            kill(node)
        steps += 1
    assert steps > 30


def test_explain_tells_topics_from_partitions_and_leaves_no_files(node, tmp_path):
    create(node.start().wait_ready(), "old-0")
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    for asked, meant in (("old", "old-0"), ("old-0", "old-0-0"), ("old-0-0", "old-0-0")):
        told = succeed("explain", asked, "--bootstrap-controller", node.bootstrap, env={**os.environ, "TMPDIR": str(temporary)})
        assert [finding["subject"] for finding in told["findings"]] == [meant] and not contents(temporary)
    told = succeed("explain", "--broker", 1, "--from", node.copy, "--history", 1)
    assert told["omitted"] > 0 and [event["state"].split(",")[0] for event in told["history"]] == ["active"]
    for unknown in ("old-1", "other", "--broker=9"):
        refuse(node.copy, "in the metadata from offset 0 to", "explain", unknown, "--from", node.copy, code=2)
