"""`hayward recover` and `hayward backup` refuse what is unsafe, and can be repeated after a crash at any step."""
import fcntl
import os
import random
import shutil
import socket
import subprocess

import pytest

from tests.conftest import Cluster
from tests.harness import certificates, commands, scrape, wire
from tests.harness.login import login_settings
from tests.harness.processes import CLUSTER_ID, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum, directory_id
from tests.harness.recovery_guide import (FollowingBackup, contents, flip_bit, follow_guide, hayward, interruptions, kill, log_bytes, lose,
                                          stop_after_bootstrap, with_fault)
from tests.harness.security import login
from tests.harness.single_voter import QUIET, SNAPSHOTS, create, refuse, register_broker, restore, succeed
from tests.harness.slow_disk import FOR_EVER_MS, SlowDisks

SEGMENT = "__cluster_metadata-0/00000000000000000000.log"


@pytest.fixture(scope="module")
def past(tmp_path_factory):
    """Directories of one voter: `old`, and two ways in which it went on in the same epoch, `newer` and `forked`."""
    maker = Cluster(tmp_path_factory.mktemp("past"), None)
    try:
        node = maker.hayward(settings=QUIET)
        register_broker((node.host, node.port))
        for name in ("old", "newer", "forked"):
            create(node, name)
            node.stop()
            shutil.copytree(node.data, maker.folder / name)
            restore(maker.folder / "old", node.data)
            node.start().wait_ready()
    finally:
        maker.end()
    return maker.folder, node.port


@pytest.fixture
def node(cluster, past):
    """A stopped voter with the log `old`. Its `copy` is from broker 1 and has the log `newer`."""
    node = cluster.hayward(start=False, format=False, port=past[1], settings=QUIET)
    kill(node)  # waits until the port, which the previous test used too, is closed
    node.past, node.copy = past[0], cluster.folder / "copies/1"
    restore(node.past / "old", node.data)
    restore(node.past / "newer", node.copy)
    write_properties(node.copy / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": 1})
    (node.copy / "__cluster_metadata-0/flush-mark").unlink()
    node.recover = ("recover", "-c", node.config, "--yes", "--from", node.copy)
    return node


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


def listing(folder, broker, **topics):
    disk = folder / f"disk-{broker}"
    for topic, topic_id in topics.items():
        (disk / f"{topic}-1").mkdir(parents=True)
        (disk / f"{topic}-1/partition.metadata").write_text(f"version: 0\ntopic_id: {topic_id}")
    write_properties(disk / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": broker})
    path = folder / f"listing-{broker}"
    path.write_text(hayward("list-replicas", disk, check=True).stdout)
    return path


def test_wrong_listings_are_refused(node, tmp_path):
    one, two = (listing(tmp_path, broker, found=directory_id()) for broker in (1, 2))
    refuse(tmp_path, "--without-brokers 1", *node.recover, "--replicas", two)
    refuse(tmp_path, "one id for the topic found", *node.recover, "--replicas", one, two)
    refuse(tmp_path, "found two", *node.recover, "--replicas", one, one)
    flip_bit(two, 60)
    refuse(tmp_path, "damaged file", *node.recover, "--replicas", one, two)
    write_properties(node.config, {**node.settings, "unclean.leader.election.enable": "true"})
    plan = succeed(*node.recover, "--replicas", one)
    assert plan["adopted"] == ["found"]
    assert "1 of 2 partitions of found" in str(plan["warnings"]) and "turned off for found" in str(plan["warnings"])
    assert create(node.start().wait_ready(), "found")
    node.stop()
    refuse(tmp_path, "is older than", *node.recover, "--replicas", one)


SAVED_LISTINGS = {
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "two terminals": lambda text: text.replace("\n", "\r\r\n").encode(),
    "with standard error": lambda text: f"reading the bytes of /data/0.log: 1 of 2\n{text}Connection closed.\n".encode(),
    "PowerShell": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "byte order mark": lambda text: text.encode("utf-8-sig"),
    "pasted": lambda text: ("  " + text.replace("\n", " \n\n  ")).rstrip().encode(),
}


def test_a_listing_survives_terminals_and_editors(node, tmp_path):
    path = listing(tmp_path, 1, found=directory_id())
    text, plan = path.read_text(), (*node.recover, "--dry-run", "--replicas", path)
    for name, save in SAVED_LISTINGS.items():
        path.write_bytes(save(text))
        assert succeed(*plan)["adopted"] == ["found"], name
        path.write_bytes(save(text.replace("found 1", "found 2")))
        refuse(tmp_path, "damaged file", *plan)
    path.write_text(text + text)
    refuse(tmp_path, "expected one listing, found several", *plan)


def test_a_replica_is_listed_once(tmp_path):
    """The metadata.log.dir is one of the log.dirs, and the replica is on its way to another disk."""
    listing(tmp_path, 1, found=directory_id())
    first, second = tmp_path / "disk-1", shutil.copytree(tmp_path / "disk-1", tmp_path / "second")
    (second / "found-1").rename(second / f"found-1.{'0' * 32}-future")
    lines = hayward("list-replicas", first, second, f"{first}/", check=True).stdout.splitlines()
    assert [line.split()[0] for line in lines[1:]] == ["directory", "replica", "directory", "end"]
    assert "replica found 1" in hayward("list-replicas", second, check=True).stdout


def test_a_disk_that_is_mounted_read_only_is_listed(tmp_path):
    listing(tmp_path, 1, found=directory_id())
    disk = tmp_path / "disk-1"
    read_only = ("unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', disk)
    if (tried := subprocess.run([*read_only, "true"], capture_output=True, text=True)).returncode != 0:
        pytest.skip(f"LEFT OUT, no mount namespaces here: {tried.stderr.strip()}")
    with open(disk / ".lock", "w") as lock:
        assert "replica found 1" in hayward("list-replicas", disk, before=read_only, check=True).stdout
        fcntl.lockf(lock, fcntl.LOCK_EX)  # as a running broker does
        done = hayward("list-replicas", disk, before=read_only)
        assert done.returncode == 3 and "another process uses" in done.stderr


@pytest.mark.parametrize("cluster_id", ["shop cluster", "a  1 2 \\u0041=#:!", "Köln\t商店\nend 😀"])
def test_any_cluster_id_is_restored(cluster, tmp_path, cluster_id):
    node = cluster.hayward(start=False, format=False, settings=QUIET)
    hayward("format", "-t", cluster_id, "-c", node.config, "--standalone", check=True)
    stop_after_bootstrap(node.start()).start().wait_ready()
    succeed("backup", tmp_path / "backup", "--bootstrap-controller", node.bootstrap)
    path, disk = listing(tmp_path, 1, found=directory_id()), tmp_path / "disk-1"
    meta = (node.data / "meta.properties").read_text()
    (disk / "meta.properties").write_text(meta.replace(f"node.id={node.node_id}", "node.id=1"))
    lose(node)
    path.write_text(hayward("list-replicas", disk, check=True).stdout)
    plan = succeed("recover", "-c", node.config, "--yes", "--from", tmp_path / "backup", "--replicas", path, "-t", cluster_id)
    assert plan["cluster_id"] == cluster_id and plan["adopted"] == ["found"]
    node.start().wait_ready()
    assert succeed("backup", tmp_path / "again", "--bootstrap-controller", node.bootstrap)["cluster_id"] == cluster_id


@pytest.mark.parametrize("elr, warning", [(1, "min.insync.replicas=2, the default of the cluster"),
                                          (0, "min.insync.replicas=1, unless the brokers' own settings")])
def test_the_plan_says_which_configs_an_adopted_topic_lacks(cluster, tmp_path, elr, warning):
    node = cluster.hayward(start=False, format=False, settings={**QUIET, "min.insync.replicas": 2})
    hayward("format", "-t", CLUSTER_ID, "-c", node.config, "--standalone", "--feature", f"eligible.leader.replicas.version={elr}", check=True)
    stop_after_bootstrap(node.start())
    recover = ("recover", "-c", node.config, "--dry-run", "--replicas")
    warnings = "\n".join(succeed(*recover, listing(tmp_path, 1, found=directory_id()))["warnings"])
    assert warning in warnings and "remote.storage.enable=true on it before the brokers start" in warnings
    (tmp_path / "disk-2").mkdir()
    assert "dopted" not in str(succeed(*recover, listing(tmp_path, 2))["warnings"])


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
        refuse(node.copy, "found nothing", "explain", unknown, "--from", node.copy, code=2)
