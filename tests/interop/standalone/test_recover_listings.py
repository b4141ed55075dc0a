"""`hayward list-replicas` lists the disks of a broker, and `hayward recover` adopts the topics of such listings."""
import fcntl
import shutil
import subprocess

import pytest

from tests.harness.processes import CLUSTER_ID, write_properties
from tests.harness.quorum import directory_id
from tests.harness.recovery_guide import flip_bit, hayward, lose, stop_after_bootstrap
from tests.harness.single_voter import QUIET, create, listing, refuse, succeed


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
