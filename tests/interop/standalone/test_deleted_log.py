"""A controller stops when somebody takes its log away, because a write to a deleted file succeeds."""
import re
import shutil
import subprocess
import time

import pytest

from tests.harness import commands
from tests.harness.hanging_disk import HangingDisks
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import follow_guide, kill, lose
from tests.harness.single_voter import QUIET, SEGMENT, create, single_voter, snapshots

CAUSE = "the log was deleted, moved or replaced while this controller was writing to it"
SOME_CHECKS_S = 2.5  # a controller looks for its log once a second


def delete_directory(node):
    shutil.rmtree(node.data)


def delete_partition(node):
    shutil.rmtree(node.metadata_log)


def delete_segment(node):
    node.segments()[-1].unlink()


def move_away(node):
    node.data.rename(node.folder / "moved")


def replace_by_copy(node):
    """All names stay. The node is paused, so that it cannot see the moment without a directory."""
    node.pause()
    node.wait_paused()
    move_away(node)
    shutil.copytree(node.folder / "moved", node.data)
    node.resume()


def assert_stops(node):
    node.wait_for_exit(1)
    assert CAUSE in node.log().splitlines()[-1] and str(node.metadata_log) in node.log().splitlines()[-1]


@pytest.mark.parametrize("mishap, leads, backend", [
    (delete_directory, True, "io_uring"), (delete_directory, False, "epoll"), (delete_partition, False, "io_uring"),
    (delete_segment, True, "epoll"), (move_away, True, "epoll"), (replace_by_copy, False, "io_uring")])
def test_a_voter_stops_and_the_runbook_brings_it_back(cluster, with_brokers, mishap, leads, backend):
    quorum = with_brokers(["hayward"] * 3, settings={"hayward.io.backend": backend})
    leader = quorum.wait_caught_up()["leader"]
    node, other, _ = sorted(quorum.nodes.values(), key=lambda each: (each.node_id == leader) != leads)
    node.process.allow(1)
    mishap(node)
    assert_stops(node)
    quorum.creator().create()
    commands.run_until(1, str(node.node_id), "quorum", "may-stop", other.node_id, "--bootstrap-controller", quorum.bootstrap)
    kill(node)
    shutil.rmtree(node.data, ignore_errors=True)
    if (node.folder / "moved").exists():
        (node.folder / "moved").rename(node.data)
    else:
        follow_guide(cluster.folder, "One voter on servers: static quorum", node=node, patience=60)
    quorum.start(node.node_id).wait_caught_up(*quorum.voters)


def test_a_controller_that_writes_nothing_stops_too(cluster):
    node = single_voter(cluster, QUIET)  # without these settings, it writes twice a second
    node.process.allow(1)
    delete_directory(node)
    assert_stops(node)


def test_links_and_the_care_of_files_stop_nobody(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, start=False)
    first, second, _ = quorum.nodes.values()
    first.data.symlink_to(first.data.rename(first.folder / "volume"))
    second.metadata_log.mkdir(exist_ok=True)
    second.metadata_log.symlink_to(second.metadata_log.rename(second.folder / "volume"))
    quorum.start().wait_caught_up()
    for node in quorum.nodes.values():
        subprocess.run(["cp", "-RLl", node.data, node.folder / "backup"], check=True)
        node.segments()[-1].touch()
        node.segments()[-1].chmod(0o600)
    time.sleep(SOME_CHECKS_S)
    for node in quorum.nodes.values():
        shutil.rmtree(node.folder / "backup")
    time.sleep(SOME_CHECKS_S)
    assert len(quorum.living()) == 3, quorum.logs()


def test_a_hanging_disk_is_no_proof_and_blocks_nothing(cluster):
    with HangingDisks(cluster.folder).mount(cluster) as disks:
        node = single_voter(cluster, {"log.dirs": disks.mounted / "node-1"})
        disks.hang("lookup")
        wait_until("the check hangs", lambda: disks.has_hung(1))
        time.sleep(SOME_CHECKS_S)
        assert commands.run("quorum", "status", "--bootstrap-controller", node.bootstrap).returncode == 0
        disks.hang("failing lookup")
        time.sleep(SOME_CHECKS_S)
        disks.hang("")
        assert not create(node, "afterwards")


def test_a_snapshot_replaces_the_log_during_a_check(with_brokers):
    """With these settings, each append begins a segment, and an empty voter gets a snapshot."""
    quorum = with_brokers(["hayward"] * 3, settings={"metadata.log.segment.ms": 1, "metadata.log.max.snapshot.interval.ms": 500})
    wait_until("all have a snapshot", lambda: all(map(snapshots, quorum.nodes.values())))
    node = min(quorum.nodes.values(), key=lambda each: each is quorum.leader())
    lose(node)
    quorum.format(node)
    # Each check has a new thread, whose first call is delayed. The main thread makes its own at the start, if the segment exists.
    node.metadata_log.mkdir(exist_ok=True)
    (node.data / SEGMENT).touch()
    calls, trace = "?stat,newfstatat,statx", node.folder / "trace"
    node.inside = ["strace", "-Df", "-o", trace, "-P", node.data / SEGMENT, "-e", f"trace={calls}", "-e", f"inject={calls}:delay_enter=5s:when=1"]
    quorum.start(node.node_id).wait_caught_up()
    wait_until(lambda: f"a check misses the old segment: {trace.read_text()}", lambda: re.search("ENOENT.*DELAYED", trace.read_text()))
    time.sleep(SOME_CHECKS_S)
    assert len(quorum.living()) == 3, quorum.logs()
