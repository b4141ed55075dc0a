"""Real brokers return on new disks after all replicas of a partition have failed (invariant C29)."""
import shutil
import subprocess
import time

import pytest

from tests.harness import wire
from tests.harness.commands import run_until
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.quorum import Quorum
from tests.harness.replicas import Replicas
from tests.harness.trio import PATIENT_CONTROLLER, Trio, consume

VALUES = [f"{number:01000}" for number in range(1000)]


@pytest.fixture(params=["with_elr", pytest.param("without_elr", marks=pytest.mark.slow)])
def site(request, cluster, jvm):
    """The brokers describe one partition in each response, so that `replicas elect` must follow their cursors."""
    trio = Trio(cluster, jvm, cluster.hayward(settings=PATIENT_CONTROLLER), {"max.request.partition.size.limit": 1})
    if request.param == "without_elr":
        trio.tool("features", "downgrade", "--feature", "eligible.leader.replicas.version=0")
    return trio


def filled(trio, name, replicas, *configs):
    trio.create([replicas], "min.insync.replicas=2", *configs, name=name)
    subprocess.run(["kcat", "-P", "-b", trio.bootstrap, "-t", name, "-X", "acks=all"], input="\n".join(VALUES), text=True, check=True, timeout=120)
    wait_until("the brokers have reported their directories", lambda: not any(each.startswith("AAAA") for each in stored(trio, name, "directories")))


def stored(trio, topic, field):
    records = trio.records("PartitionRecord", topic) + trio.records("PartitionChangeRecord", topic)
    return [record["data"][field] for record in records if record["data"].get(field) is not None][-1]


def kill_in_turn(trio, *nodes):
    for node in nodes:
        since = trio.end_offset()
        trio.kill(node)
        wait_until(f"broker {node} is fenced", lambda: node in trio.fences(since), 60, 0.3)


def give_new_disks(trio, node, copies=False, only_of=None):
    """Each new disk gets its own directory id. With `only_of`, only the disk with that topic is replaced."""
    broker = trio.brokers[node]
    disks = [broker.folder / name for name in ("data", "second") if only_of is None or (broker.folder / name / f"{only_of}-0").exists()]
    for disk in disks:
        shutil.rmtree(disk.with_suffix(".old"), ignore_errors=True)
        disk.rename(disk.with_suffix(".old"))
    trio.jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", broker.config, "--ignore-formatted")
    for disk in disks if copies else []:
        shutil.copytree(disk.with_suffix(".old"), disk, ignore=shutil.ignore_patterns("meta.properties"), dirs_exist_ok=True)


def expect_offline(trio, topic):
    wait_until("the new directory is reported", lambda: stored(trio, topic, "directories")[0].startswith("new-disk--"))
    assert stored(trio, topic, "leader") == -1


def expect_whole(trio, topic, leader, values):
    trio.wait_for(topic, lambda parts: parts[0]["leader"] == leader and len(parts[0]["isr"]) == len(parts[0]["replicas"]))
    wait_until(f"{topic} has its records", lambda: consume(trio, topic) == values, 60, 0.3)


def test_an_empty_disk_waits_for_an_unclean_election_unless_no_replica_has_records(site, cluster, jvm):
    for name, replicas in {"orders": (1, 2), "plain": (1, 2), "alone": (1,), "both-lost": (1, 3)}.items():
        filled(site, name, replicas)
    filled(site, "unclean", (1, 3), "unclean.leader.election.enable=true")
    kill_in_turn(site, 2, 3, 1)
    site.start(2)
    give_new_disks(site, 1)
    give_new_disks(site, 3)
    site.start(3)
    wait_until("the election does not wait for the periodic scan", lambda: stored(site, "unclean", "leader") == 3, 60, 0.3)
    assert stored(site, "both-lost", "leader") == -1
    site.start(1)
    expect_whole(site, "alone", 1, [])
    expect_whole(site, "both-lost", 1, [])
    site.controller.stop()
    site.controller.start().wait_ready()
    advice = run_until(0, "Restart broker 1 with its missing disk", "explain", "orders", "--controller", site.controller.bootstrap).stdout
    assert "hayward replicas elect" in advice
    run_until(0, "first restart broker 1 with the missing disks", "status", "--controller", site.controller.bootstrap)
    expect_offline(site, "orders")
    expect_offline(site, "plain")

    Replicas(jvm, site.bootstrap, cluster.folder).follow("elect", TOPIC="orders")
    expect_whole(site, "orders", 2, VALUES)
    site.tool("leader-election", "--election-type", "unclean", "--all-topic-partitions")
    expect_whole(site, "plain", 2, VALUES)
    site.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    expect_whole(site, "orders", 1, VALUES)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["new_disks", "one_disk_left_out"])
def test_an_empty_disk_does_not_lead_after_a_power_cut_of_all_nodes(cluster, jvm, fault):
    """The broker already waits when the controllers return, so it reports its directories within its predecessor's session."""
    quorum = Quorum(cluster, jvm, ["hayward"] * 3)
    trio = Trio(cluster, jvm, quorum, {"broker.heartbeat.interval.ms": 2000})  # Kafka's default
    filled(trio, "orders", (1, 2))
    kill_in_turn(trio, 2)
    for voter in quorum.nodes.values():
        voter.kill()
    trio.kill(1, 3)
    broker = trio.brokers[1]
    if fault == "new_disks":
        give_new_disks(trio, 1)
    else:
        other, = (broker.folder / name for name in ("data", "second") if not (broker.folder / name / "orders-0").exists())
        broker.config.write_text(broker.config.read_text() + f"\nlog.dirs={other}\n")
    since = len(broker.log())
    broker.start()
    wait_until("the broker waits", lambda: "Waiting for the controller to acknowledge that we are caught up" in broker.log()[since:], 120)
    quorum.start()
    broker.wait_running(since=since)
    trio.start(2, 3)
    expect_offline(trio, "orders")
    Replicas(jvm, trio.bootstrap, cluster.folder).follow("elect", TOPIC="orders")
    expect_whole(trio, "orders", 2, VALUES)


@pytest.mark.slow
def test_logs_that_were_copied_to_a_new_disk_lead_again(site, cluster, jvm):
    """After a clean shutdown, the copy proves itself. After a crash, the logs must be compared."""
    filled(site, "orders", (1, 2))
    kill_in_turn(site, 2)
    site.stop(1)
    give_new_disks(site, 1, copies=True)
    site.start(1, 2)
    expect_whole(site, "orders", 1, VALUES)

    kill_in_turn(site, 2)
    subprocess.run(["kcat", "-P", "-b", site.brokers[1].bootstrap, "-t", "orders", "-X", "acks=1"], input="last", text=True, check=True, timeout=120)
    kill_in_turn(site, 1)
    give_new_disks(site, 1, copies=True, only_of="orders")
    site.start(1, 2)
    expect_offline(site, "orders")
    Replicas(jvm, site.bootstrap, cluster.folder)("elect --force")
    expect_whole(site, "orders", 1, [*VALUES, "last"])


@pytest.mark.slow
def test_the_old_disk_can_return_after_a_start_without_it(cluster, jvm):
    trio = Trio(cluster, jvm, cluster.hayward(settings=PATIENT_CONTROLLER))
    filled(trio, "orders", (1, 2))
    kill_in_turn(trio, 2, 1)
    give_new_disks(trio, 1)
    trio.start(1)
    expect_offline(trio, "orders")
    trio.stop(1)
    for old in list(trio.brokers[1].folder.glob("*.old")):
        shutil.rmtree(old.with_suffix(""))
        old.rename(old.with_suffix(""))
    trio.start(1, 2)
    expect_whole(trio, "orders", 1, VALUES)


@pytest.mark.slow
def test_javas_controller_takes_over_a_partition_that_waits(site, cluster, jvm):
    """After a reassignment, Java stores the new directory of the last leader, and its next election takes that empty replica."""
    topics = ("orders", "reassigned")
    for topic in topics:
        filled(site, topic, (1, 2))
    kill_in_turn(site, 2, 1)
    give_new_disks(site, 1)
    site.start(1, 2)
    for topic in topics:
        expect_offline(site, topic)
    time.sleep(5)  # the broker answers the placeholder with one more report, which Java would store
    site.controller.stop()
    site.controller = cluster.java(format=False, name="controller", port=site.controller.port, settings=PATIENT_CONTROLLER)
    site.create([(1, 2)])
    expect_offline(site, "orders")
    assert wire.ask(int(site.brokers[2].bootstrap.rsplit(":", 1)[1]), wire.reassign("reassigned", [2, 1]), 60)
    wait_until("Java stores the new directory", lambda: "new-disk--" not in str(stored(site, "reassigned", "directories")))

    replicas = Replicas(jvm, site.bootstrap, cluster.folder)
    assert "stop broker 1 now" in replicas("elect", 1)
    assert [each["problems"] for each in replicas.json("elect --force", 1)["plan"]["elections"]] == [["worse_successor"]] * 2
    site.stop(1)
    replicas("elect --topic orders --topic reassigned --partition 0")
    site.start(1)
    for topic in topics:
        expect_whole(site, topic, 2, VALUES)
    wait_until("the placeholder is gone", lambda: not stored(site, "orders", "directories")[0].startswith("new-disk--"))
    site.stop(2)
    site.wait_for("orders", lambda parts: parts[0]["leader"] == 1)
