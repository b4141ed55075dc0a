"""With default settings, the history outlasts the retention of the log, and other programs can still use the directory."""
import subprocess

from tests.harness import wire
from tests.harness.incidents import create_topics, set_config
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.recovery_guide import check_that_java_starts, flip_bit, hayward
from tests.harness.single_voter import end_of, single_voter, succeed


def test_a_change_can_be_undone_after_retention_has_removed_it(cluster):
    node = single_voter(cluster, {})
    wire.ask(node.port, create_topics(range(101)), 60)
    wire.ask(node.port, set_config([100], None), 60)
    for number in range(60):  # 180 MB, so that a segment is closed
        wire.ask(node.port, set_config(range(100), "0" * 30000 + str(number), "flush.ms"), 60)
    wait_until(node.log, lambda: list(node.metadata_log.glob("*.log.*.history")), 180, 0.5)
    archived, = node.metadata_log.glob("*.log.*.history")
    assert end_of(node.segments()[0]) > 0
    node.stop()
    check_that_java_starts(cluster, node)
    node.start().wait_ready()

    history, live = ("history", "--topic", "topic-of-team-100"), ("--controller", node.bootstrap, "--timeout-ms", 60000)
    base, = node.metadata_log.glob("*.checkpoint.*.history")
    for source in (live, ("--from", node.data)):
        told = succeed(*history, "--since", "1d", *source)
        assert told["complete"] and [change["old"] for change in told["changes"]] == [None, "-1"]
        assert "retention.ms: -1 -> (none)" in hayward("explain", "topic-of-team-100", *source).stdout
    assert succeed(*history, "--since-offset", end_of(base), *live)["log_start"]["offset"] == end_of(base)
    assert succeed(*history, "--since", "1d", "--undo", "--apply", "--yes", *live)["restored"] == 1
    assert archived.name.encode() not in subprocess.run([HAYWARD, "pack", node.data], capture_output=True, check=True).stdout
    assert hayward("inspect", base).returncode == 0

    flip_bit(archived, 70)
    for source in (live, ("--from", node.data)):
        told = hayward(*history, "--since", "1d", *source)
        assert told.returncode == 0 and "damaged" in told.stderr and "does not reach back far enough" in told.stdout, told
    assert "lacks the start of the range" in hayward(*history, "--since", "1d", "--undo", "--apply", "--dry-run", *live).stderr
