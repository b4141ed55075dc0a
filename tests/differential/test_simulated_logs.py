"""Java's metadata loader reads the logs of simulated clusters, and gets the state that their snapshots have."""
import pathlib
import subprocess

import pytest

from tests.harness import kafka_jars
from tests.harness.processes import HAYWARD, LONG

SIMULATOR = HAYWARD.parent / "tests/sim/cluster/hayward-sim"
# Short-lived clusters in which administrators send all requests.
SEEDS = [seed for seed in range(1, 100 if LONG else 7) if seed % 5 != 0 and seed % 7 != 0]


@pytest.mark.parametrize("release, newest_metadata_version", [pytest.param(kafka_jars.RELEASES[0], 25, marks=pytest.mark.slow),
                                                              (kafka_jars.RELEASES[-1], 33)])
def test_java_gets_the_same_state_from_the_log(jvm, tmp_path, release, newest_metadata_version):
    folders = [tmp_path / str(seed) for seed in SEEDS]
    for folder in folders:
        folder.mkdir()
        simulated = subprocess.run([SIMULATOR, "--seed", folder.name, "--metadata-version", str(newest_metadata_version), f"--save={folder}"],
                                   capture_output=True, text=True, timeout=600)
        assert simulated.returncode == 0, simulated.stdout[:2000]
    source = str(pathlib.Path(__file__).with_name("LoadSimulated.java"))
    loaded = subprocess.run(kafka_jars.java(source, *folders, version=release), capture_output=True, text=True, timeout=600)
    assert loaded.returncode == 0, loaded.stderr[-4000:]
    *differences, compared = loaded.stdout.splitlines()
    assert differences[:10] == []
    assert int(compared) == len(list(tmp_path.glob("*/*.checkpoint"))) > len(SEEDS)
