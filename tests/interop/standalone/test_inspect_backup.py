"""`hayward inspect` fails for a backup exactly if `hayward recover` refuses it."""
import json
import os
import random
import shutil

import pytest

from tests.harness.processes import LONG, wait_until
from tests.harness.recovery_guide import FollowingBackup, flip_bit, hayward, kill
from tests.harness.single_voter import SNAPSHOTS, create, grow_until_next_snapshot, restore, single_voter, succeed

CHANGES = {
    "deleted": lambda path, at: path.unlink(),
    "emptied": lambda path, at: os.truncate(path, 0),
    "shortened": os.truncate,
    "spoiled": flip_bit,
    "extended": lambda path, at: path.write_bytes(path.read_bytes() + path.read_bytes()[:at % 60 + 1]),
}


@pytest.mark.parametrize("has_snapshot", [False, True], ids=["segments", "snapshot"])
def test_inspect_and_recover_agree_on_damaged_backups(cluster, tmp_path, has_snapshot):
    node, intact, backup = single_voter(cluster, SNAPSHOTS if has_snapshot else {}), tmp_path / "intact", tmp_path / "backup"
    if has_snapshot:
        grow_until_next_snapshot(node, "early")
    for number in range(4):
        create(node, f"topic-{number}")
        succeed("backup", intact, "--bootstrap-controller", node.bootstrap, "--segment-bytes", 1)
    kill(node)
    files = sorted(path.relative_to(intact) for path in intact.rglob("*") if path.is_file() and path.stat().st_size > 0)
    assert any(name.suffix == ".checkpoint" for name in files) == has_snapshot
    formatted = shutil.copytree(node.data, tmp_path / "formatted", ignore=shutil.ignore_patterns("__cluster_metadata-0"))

    def is_accepted(changes):
        restore(intact, backup)
        restore(formatted, node.data)
        for name, change, at in changes:
            CHANGES[change](backup / name, at)
        inspected = hayward("inspect", backup, "--json")
        recovered = hayward("recover", "-c", node.config, "--from", backup, "--without-brokers", "all", "--yes")
        assert (inspected.returncode, recovered.returncode) in ((0, 0), (1, 3)), (changes, inspected, recovered)
        assert bool(json.loads(inspected.stdout)["faults"]) == bool(inspected.returncode)
        assert hayward("inspect", backup / "__cluster_metadata-0").returncode == inspected.returncode or not (backup / "backup.properties").exists()
        return inspected.returncode == 0

    assert is_accepted([])
    if not has_snapshot:
        assert not is_accepted([(name, "deleted", 0) for name in files if name.suffix == ".log"])
    rng = random.Random(int(os.environ.get("HAYWARD_SEED", 1)))

    def changed(name, change):
        return name, change, rng.randrange((intact / name).stat().st_size)

    cases = [[changed(name, change)] for name in files for change in CHANGES for _ in range(10 if LONG else 1)]
    cases += [[changed(name, rng.choice(list(CHANGES))) for name in rng.sample(files, 2)] for _ in range(200 if LONG else 20)]
    size = (intact / "backup.properties").stat().st_size
    cases += [[("backup.properties", change, size - 5)] for change in ("shortened", "spoiled")]  # within the cluster id
    assert {is_accepted(changes) for changes in cases} == {True, False}


def test_a_backup_that_is_being_written_passes(cluster):
    node = single_voter(cluster, {**SNAPSHOTS, "metadata.max.idle.interval.ms": 20})
    backup = FollowingBackup(cluster, node.bootstrap, "--segment-bytes", "2000").start()
    backup.wait_for_log("is complete")
    seen = set()

    def has_replaced_its_files():
        inspected = hayward("inspect", backup.data)
        assert inspected.returncode == 0, inspected
        seen.update(backup.data.glob("*/*.checkpoint"))
        return len(seen) > 3
    wait_until(backup.log, has_replaced_its_files, 120)
