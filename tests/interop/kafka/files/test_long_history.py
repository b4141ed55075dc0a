"""With default settings, the history outlasts the retention of the log, and other programs can still use the directory."""
import os
import subprocess

import pytest

from tests.harness import wire
from tests.harness.commands import on_small_disk
from tests.harness.incidents import create_topics, set_config
from tests.harness.processes import HAYWARD, open_to_others, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import flip_bit, hayward
from tests.harness.single_voter import end_of, register_broker, single_voter, snapshots, succeed

HISTORY = ("history", "--topic", "topic-of-team-100")


def three_megabytes(number):
    return set_config(range(100), "0" * 30000 + str(number), "flush.ms")


def history_files(node, kind="log"):
    return sorted(node.metadata_log.glob(f"*.{kind}.*.history"))


@pytest.mark.slow
def test_a_change_can_be_undone_after_retention_has_removed_it(cluster, tmp_path):
    quorum = Quorum(cluster, None, ["hayward"] * 3)
    register_broker(*quorum.addresses)
    for request in (create_topics(range(101)), set_config([100], None), *map(three_megabytes, range(60))):  # a segment is closed
        wire.ask(quorum.leader().port, request, 60)
    wait_until(quorum.logs, lambda: all(map(history_files, quorum.nodes.values())), 180, 0.5)
    assert not [path for each in quorum.nodes.values() for path in open_to_others(each.data) if path.suffix in (".log", ".checkpoint", ".history")]
    first_leader = quorum.leader().node_id
    quorum.replace(first_leader, "java", 180)
    quorum.replace(first_leader, "hayward")
    nodes, node = quorum.nodes.values(), quorum.nodes[first_leader]
    assert all(end_of(each.segments()[0]) > 0 for each in nodes)

    live = ("--controller", quorum.bootstrap, "--timeout-ms", 60000)
    for source in (live, ("--from", node.data)):
        told = succeed(*HISTORY, "--since", "1d", *source)
        assert told["complete"] and [change["old"] for change in told["changes"]] == [None, "-1"]
        assert "retention.ms: -1 -> (none)" in hayward("explain", "topic-of-team-100", *source).stdout
    base, = history_files(quorum.leader(), "checkpoint")
    assert succeed(*HISTORY, "--since-offset", end_of(base), *live)["log_start"]["offset"] == end_of(base)
    assert succeed(*HISTORY, "--since", "1d", "--undo", "--apply", "--yes", *live)["restored"] == 1
    assert history_files(node)[0].name.encode() not in subprocess.run([HAYWARD, "pack", node.data], capture_output=True, check=True).stdout
    assert hayward("inspect", base).returncode == 0

    small = tmp_path / "small"
    told = hayward(*HISTORY, "--since", "1d", *live, before=on_small_disk(small), env={**os.environ, "TMPDIR": small})
    assert told.returncode == 0 and "Set TMPDIR" in told.stderr and "(none) -> -1" in told.stdout and "far enough" in told.stdout, told

    for each in nodes:
        flip_bit(history_files(each)[0], 70)
    for source in (live, ("--from", node.data)):
        told = hayward(*HISTORY, "--since", "1d", *source)
        assert told.returncode == 0 and "damaged" in told.stderr and "does not reach back far enough" in told.stdout, told
    assert "lacks the start of the range" in hayward(*HISTORY, "--since", "1d", "--undo", "--apply", "--dry-run", *live).stderr
    assert all(each.alive() for each in nodes)


def test_explain_reads_the_end_of_a_segment_that_is_too_large_to_copy(cluster):
    """Java's segments grow to 1 GiB. The test removes the old snapshots, as retention would."""
    node = single_voter(cluster, {"metadata.log.segment.bytes": 1 << 30, "metadata.max.retention.bytes": -1})
    for request in (create_topics(range(101)), *map(three_megabytes, range(90))):
        wire.ask(node.port, request, 60)
    before_the_wipe = snapshots(node)[-1]
    for request in (set_config([100], None), *map(three_megabytes, range(10))):
        wire.ask(node.port, request, 60)
    wiped_at = succeed(*HISTORY, "--from", node.data)["changes"][-1]["offset"]
    wait_until(node.log, lambda: end_of(snapshots(node)[-1]) > wiped_at)
    node.stop()
    for snapshot in set(node.metadata_log.glob("*.checkpoint")) - {before_the_wipe, snapshots(node)[-1]}:
        snapshot.unlink()
    node.start().wait_ready()
    assert node.segments()[0].stat().st_size > 256 << 20
    explain = ("explain", "topic-of-team-100", "--controller", node.bootstrap, "--timeout-ms", 60000)
    assert "retention.ms: -1 -> (none)" in hayward(*explain).stdout

    node.stop()
    for snapshot in snapshots(node)[:-1]:
        snapshot.unlink()
    node.start().wait_ready()
    told = hayward(*explain)
    assert told.returncode == 0 and "they have more than 256 MiB. Use --from" in told.stderr, told
    assert "retention.ms: -1 -> (none)" in hayward(*explain[:2], "--from", node.data).stdout
