"""Kafka formats and runs a cluster whose id is empty, for example after `-t "$UNSET"`. Such a cluster can be restored, too."""
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import wait_until, write_properties
from tests.harness.quorum import directory_id
from tests.harness.recovery_guide import hayward, log_bytes, lose
from tests.harness.single_voter import QUIET, create, refuse, succeed


def test_a_cluster_with_an_empty_id_is_restored(cluster, tmp_path):
    first = cluster.hayward(start=False, format=False, settings=QUIET)
    voter = f"{first.node_id}@{first.bootstrap}:{directory_id()}"
    formatted = hayward("format", "-t", "", "-c", first.config, "--initial-controllers", voter, check=True)
    assert "warning: the cluster id is empty" in formatted.stderr
    first.start().wait_ready()
    ModelBrokers([(first.host, first.port)], [1], "").start_and_wait().stop()
    create(first, "precious")
    backup = ("backup", tmp_path / "backup", "--controller", first.bootstrap)
    assert succeed(*backup)["cluster_id"] == ""
    refuse(tmp_path / "backup", "expected the cluster id", *backup, "-t", "other")
    assert hayward("explain", "precious", "--controller", first.bootstrap).stderr == ""
    lose(first)

    disk, listing = tmp_path / "disk", tmp_path / "listing"
    disk.mkdir()
    write_properties(disk / "meta.properties", {"version": 1, "cluster.id": "", "node.id": 1})
    listing.write_text(hayward("list-replicas", disk, check=True).stdout)
    recover = ("recover", "-c", first.config, "--yes", "--from", tmp_path / "backup", "--standalone", "--without-brokers", "all")
    refuse(tmp_path, "expected the cluster id other", *recover, "-t", "other")
    assert succeed(*recover, "--replicas", listing, "--dry-run")["cluster_id"] == ""
    succeed(*recover)
    assert create(first.start().wait_ready(), "precious")

    second = cluster.hayward(start=False, format=False, name="second", node_id=3001, settings={
        **QUIET, **first.quorum_properties, "controller.quorum.auto.join.enable": "true"})
    hayward("format", "-t", "", "-c", second.config, "--no-initial-controllers", check=True)
    second.start()
    wait_until(second.log, lambda: b"precious" in log_bytes(second.data), 60)
    succeed(*backup)
