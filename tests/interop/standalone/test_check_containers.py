"""`hayward check` warns if the switch would erase a container's data or add a voter, and tells a quorum of two voters what to do."""
import pathlib
import re
import sys
from typing import Any

import pytest

from tests.harness import commands
from tests.harness.processes import CLUSTER_ID, Hayward
from tests.harness.quorum import Quorum

ROOT_OF_CONTAINER = 'mkdir "$0/upper" "$0/work" "$0/image"; mount -t overlay -o "lowerdir=$0/image,upperdir=$0/upper,workdir=$0/work" none "$0/root"'
EMPTY_DIR = "pods/1/volumes/kubernetes.io~empty-dir/data"


def volume(source: str, at: str = "my data") -> str:
    return f'mkdir -p "$0/{source}" "$0/root/{at}"; mount --bind "$0/{source}" "$0/root/{at}"'


@pytest.mark.parametrize("mounts, place", [
    ([ROOT_OF_CONTAINER], "the container's own files"),
    ([ROOT_OF_CONTAINER, volume("volume", at="my")], "the container's own files"),
    ([ROOT_OF_CONTAINER, volume(EMPTY_DIR)], "an emptyDir"),
    (['mount -t tmpfs none "$0/root"'], "memory (tmpfs)"),
    ([ROOT_OF_CONTAINER, volume("volume")], None),
    ([volume(EMPTY_DIR, at="tmp"), volume("pods/1/volumes/kubernetes.io~csi/data")], None),
], ids=["no volume", "volume elsewhere", "emptyDir", "tmpfs", "volume", "claim beside an emptyDir"])
def test_data_outside_a_persistent_volume_is_found(tmp_path: pathlib.Path, mounts: list[str], place: str | None) -> None:
    node = Hayward(tmp_path / "node")
    node.format()
    data = tmp_path / "root/my data/kafka"
    (tmp_path / "root").mkdir()
    script = [*mounts, 'mkdir -p "$0/root/my data"; cp -r "$0/node/data" "$0/root/my data/kafka"; exec "$@"']
    done = commands.run("check", "-c", node.config, "--override", f"log.dirs={data}",
                        inside=["unshare", "-rm", "sh", "-ec", "; ".join(script), str(tmp_path)])
    is_lost = place == "an emptyDir"  # elsewhere, the node may be restarted in place
    assert done.returncode == (3 if is_lost else 0) and f"replayed {data}" in done.stdout, done
    assert re.findall(r"^\w+ +volume +(.*), and not on a persistent volume", done.stdout, re.M) == ([f"{data} is in {place}"] if place else [])
    assert ("or it is lost.\n\nThis node can switch" in done.stdout) == (bool(place) and not is_lost)


@pytest.mark.parametrize("mounts, code", [([ROOT_OF_CONTAINER], 3), ([ROOT_OF_CONTAINER, volume("volume")], 0)], ids=["no volume", "volume"])
def test_the_first_process_of_a_container_needs_a_volume(tmp_path: pathlib.Path, mounts: list[str], code: int) -> None:
    """The shell is process 1, and holds the lock as a controller does."""
    node = Hayward(tmp_path / "node")
    node.format()
    (tmp_path / "root").mkdir()
    lock = f"{sys.executable} -c 'import fcntl, struct; fcntl.fcntl(9, fcntl.F_OFD_SETLK, struct.pack(\"hhqqi4x\", fcntl.F_WRLCK, 0, 0, 0, 0))'"
    script = [*mounts, 'mkdir -p "$0/root/my data"; cp -r "$0/node/data" "$0/root/my data/kafka"',
              'exec 9> "$0/root/my data/kafka/.lock"', lock, '"$@" 9>&- || exit']
    done = commands.run("check", "-c", node.config, "--override", f"log.dirs={tmp_path}/root/my data/kafka",
                        inside=["unshare", "-rmpf", "--mount-proc", "sh", "-ec", "; ".join(script), str(tmp_path)])
    assert done.returncode == code and bool(re.search(r"^problem +volume", done.stdout, re.M)) == bool(code), done


def test_a_quorum_of_two_is_told_how_to_switch(cluster: Any) -> None:
    quorum = Quorum(cluster, None, ["hayward"] * 2)
    first, second = quorum.nodes.values()
    told = commands.run_until(1, "a quorum of two needs both voters", "check", "-c", first.config).stdout
    flag, = re.findall(r"check again with (\S+)\.", told)
    assert "This node can switch" in commands.run("check", "-c", first.config, flag).stdout
    first.stop()
    first.start().wait_ready()
    commands.run_until(0, "2 of 2 up to date", "quorum", "status", "--bootstrap-controller", second.bootstrap)


def test_two_living_voters_of_three_are_told_to_wait(cluster: Any) -> None:
    first, _, third = Quorum(cluster, None, ["hayward"] * 3).nodes.values()
    third.stop()
    told = commands.run_until(4, f"bring {third.node_id} up to date first", "check", "-c", first.config).stdout
    assert "--skip-voters" not in told


@pytest.mark.parametrize("joins", ["true", "false"])
def test_check_says_whether_a_new_node_would_join_the_voters(cluster: Any, joins: str) -> None:
    settings = {"controller.quorum.auto.join.enable": joins}
    voter = cluster.hayward(settings=settings)
    new = cluster.hayward(start=False, format=False, name="new", node_id=3001, settings={**voter.quorum_properties, **settings})
    assert commands.run("format", "-t", CLUSTER_ID, "-c", new.config, "--no-initial-controllers").returncode == 0
    for node in (voter, new):
        assert ("will join the voters" in commands.run("check", "-c", node.config).stdout) == (node is new and joins == "true")
