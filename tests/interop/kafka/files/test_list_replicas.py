"""`hayward list-replicas` predicts where a broker's logs end after its start. Kafka's LogManager writes the logs, the test
damages them, and the LogManager then says what it makes of them. HAYWARD_SEED chooses other logs."""
import collections
import json
import os
import pathlib
import random
import re
import shutil
import subprocess

import pytest

from tests.harness import kafka_jars
from tests.harness.jvm import SOURCES
from tests.harness.processes import CLUSTER_ID, LONG, write_properties
from tests.harness.quorum import directory_id
from tests.harness.recovery_guide import contents, flip_bit, hayward, stop_after_bootstrap
from tests.harness.single_voter import QUIET, succeed

DISKS = 200  # for each seed
SEEDS = [int(os.environ["HAYWARD_SEED"])] if "HAYWARD_SEED" in os.environ else range(1, 11 if LONG else 2)
CLEAN_SHUTDOWN, RECOVERY_POINTS, LOG_STARTS = ".kafka_cleanshutdown", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint"
ROLL = {"do": "roll"}


@pytest.fixture(scope="module")
def start_broker(jvm):
    """A function that loads a directory as a broker does, writes to it, and stops cleanly. Returns the state of each log."""
    command = kafka_jars.java(str(pathlib.Path(__file__).with_name("BrokerDisks.java")),
                              options=[f"-Dlog4j2.configurationFile={SOURCES}/log4j2.properties"])
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as java:
        def start(disk, write=None, tiered=False):
            print(json.dumps({"directory": str(disk), "write": write or {}, "tiered": tiered}), file=java.stdin, flush=True)
            return json.loads(java.stdout.readline())
        yield start


def new_disk(path, broker=1):
    path.mkdir()
    write_properties(path / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": broker, "directory.id": directory_id()})
    return path


def append(epoch, records=10, **more):
    return {"do": "append", "epoch": epoch, "records": records, **more}


def random_history(dice):
    """The steps that write one log, and whether compaction has left gaps in it."""
    steps, epoch, compacted = [], 0, dice.random() < 0.2
    if dice.random() < 0.2:
        epoch = dice.randrange(3)
        steps.append({"do": "follow-tiered", "epoch": epoch, "end": 30})
    elif dice.random() < 0.2:
        steps += [append(0, 3, magic=dice.randrange(2), gzip=dice.random() < 0.5) for _ in range(3)]
    for _ in range(dice.choice([0, 1, 8, 16, 16, 24])):
        step = dice.choices(["append", "roll", "lead", "delete"], [12, 5, 3, 0.7])[0]
        epoch += step == "lead" or dice.random() < 0.2
        steps.append({"do": step, "epoch": epoch, "records": dice.randint(1, 5), "gzip": dice.random() < 0.2,
                      "skip": dice.randrange(4) if compacted else 0, "percent": dice.choice([30, 60, 100])})
    return steps, compacted


def batches_of(segment):
    data, batches = segment.read_bytes(), []
    while data:
        size = 12 + int.from_bytes(data[8:12], "big")
        batches.append(data[:size])
        data = data[size:]
    return batches


class Accidents:
    """What can happen to a disk with one replica. Each public method is one accident."""

    def __init__(self, dice, disk, topic):
        self._dice, self._disk, self._topic, self._folder = dice, disk, topic, disk / f"{topic}-0"

    def _segments(self):
        return sorted(self._folder.glob("*.log"))

    def _any_segment(self):
        segments = self._segments() + sorted(self._folder.glob("*.log.swap"))
        return self._dice.choice([segment for segment in segments if segment.stat().st_size and segment.suffix == ".log"] or segments)

    def _set_offset(self, name, offset):
        (self._disk / name).write_text(f"0\n2\nanother 0 7\n{self._topic} 0 {offset}\n")

    def power_cut(self):
        (self._disk / CLEAN_SHUTDOWN).unlink()
        self._set_offset(RECOVERY_POINTS, self._dice.choice([0, int(self._any_segment().name[:20]), self._dice.randrange(60)]))

    def interrupted_compaction(self):
        """It has reached any step of replacing some segments by one."""
        segments = self._segments()
        first = self._dice.randrange(len(segments))
        old = segments[first:first + self._dice.randint(1, 3)]
        batches = [batch for segment in old for batch in batches_of(segment)]
        kept = [batch for batch in batches if self._dice.random() < 0.7]
        log, index = self._dice.choice([("cleaned", "cleaned"), ("swap", "cleaned"), ("swap", "swap"), ("swap", "swap")])
        old[0].with_suffix(f".log.{log}").write_bytes(b"".join(kept))
        old[0].with_suffix(f".index.{index}").touch()
        for segment in old[:self._dice.randint(0, len(old)) if index == "swap" else 0]:
            segment.rename(f"{segment}.deleted")

    def cut_between_batches(self):
        segment = self._any_segment()
        batches = batches_of(segment)
        segment.write_bytes(b"".join(batches[:self._dice.randrange(len(batches) or 1)]))

    def flipped_bit(self):
        """It is in the last byte of a batch, so only the checksum shows it."""
        segment = self._any_segment()
        if batches := batches_of(segment):
            flip_bit(segment, len(b"".join(batches[:self._dice.randint(1, len(batches))])) - 1)

    def torn_segment(self):
        segment = self._any_segment()
        os.truncate(segment, self._dice.randint(0, segment.stat().st_size))

    def zeros_in_segment(self):
        segment = self._any_segment()
        data = segment.read_bytes()
        segment.write_bytes(data[:self._dice.randint(0, len(data))].ljust(len(data), b"\0"))

    def preallocated_segment(self):
        segment = self._any_segment()
        os.truncate(segment, segment.stat().st_size + 4096)

    def missing_index(self):
        self._any_segment().with_suffix(".index").unlink(missing_ok=True)

    def missing_epochs(self):
        (self._folder / "leader-epoch-checkpoint").unlink(missing_ok=True)

    def damaged_epochs(self):
        (self._folder / "leader-epoch-checkpoint").write_bytes(bytes(12))

    def later_log_start(self):
        self._set_offset(LOG_STARTS, self._dice.randrange(60))

    def damaged_offsets(self):
        path = self._disk / self._dice.choice([RECOVERY_POINTS, LOG_STARTS])
        path.write_text(self._dice.choice(["", "\0" * 12, f"0\n2\n{self._topic} 0 40\n", f"1\n1\n{self._topic} 0 40\n"]))

    def missing_last_segments(self):
        for segment in self._segments()[-self._dice.randint(1, 2):]:
            segment.unlink()

    def deleted_twin(self):
        shutil.copytree(self._folder, f"{self._folder}.{self._dice.getrandbits(128):032x}-delete")

    def only_future_replica(self):
        self._folder.rename(f"{self._folder}.{self._dice.getrandbits(128):032x}-future")


# The order matters, because some accidents need whole batches, or a segment.
CHANCES = {"power_cut": 0.65, "deleted_twin": 0.05, "interrupted_compaction": 0.2, "cut_between_batches": 0.1, "flipped_bit": 0.2,
           "torn_segment": 0.25, "zeros_in_segment": 0.1, "preallocated_segment": 0.1, "missing_index": 0.2, "missing_epochs": 0.1,
           "damaged_epochs": 0.02, "later_log_start": 0.1, "damaged_offsets": 0.05, "missing_last_segments": 0.05, "only_future_replica": 0.05}
HARMLESS = {"power_cut", "missing_index", "missing_epochs", "later_log_start", "deleted_twin", "only_future_replica"}
BREAK_BATCHES = {"flipped_bit", "torn_segment", "zeros_in_segment", "preallocated_segment"}


def list_and_follow_advice(disk):
    """Returns the listing, and whether the disk needed a repair."""
    for repairs in range(5):
        before = contents(disk)
        done = hayward("list-replicas", disk)
        assert contents(disk) == before
        if done.returncode == 0:
            return done.stdout, repairs > 0
        assert done.returncode == 3, done
        if advice := re.search(r"(/\S+) is damaged, .* Delete this file", done.stderr):
            os.remove(advice[1])
        else:
            subprocess.run(re.search("truncate .*", done.stderr)[0], shell=True, check=True)
    raise AssertionError(f"the advice does not help: {done.stderr}")


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_listings_agree_with_kafka(start_broker, tmp_path, seed):
    dice, seen, differences = random.Random(seed), collections.Counter(), []
    histories = {f"topic.{number}": random_history(dice) for number in range(DISKS)}
    source = new_disk(tmp_path / "source")
    written = start_broker(source, {topic: steps for topic, (steps, _) in histories.items()}, tiered=True)
    assert written.keys() == histories.keys(), written
    for topic, (_, compacted) in histories.items():
        disk = new_disk(tmp_path / topic)
        (source / f"{topic}-0").rename(disk / f"{topic}-0")
        for name in (CLEAN_SHUTDOWN, RECOVERY_POINTS, LOG_STARTS):
            shutil.copy(source / name, disk)
        accidents = [name for name, chance in CHANCES.items() if dice.random() < chance]
        for name in accidents:
            getattr(Accidents(dice, disk, topic), name)()
        story = f"HAYWARD_SEED={seed}: {topic} after {accidents}"
        listing, repaired = list_and_follow_advice(disk)
        if HARMLESS.issuperset(accidents):
            assert not repaired and (compacted or "\ngap " not in listing), story
        loaded = start_broker(disk, tiered=True)
        if "failure" in loaded:  # the broker does not start, because it has stumbled over damage in a segment that it trusts
            assert "Corrupt" in loaded["failure"] and BREAK_BATCHES.intersection(accidents), f"{story}: {loaded}"
            seen["not loaded"] += 1
            continue
        kafka = loaded[topic]
        listed = [(int(epoch), int(end)) for epoch, end in re.findall(rf"^replica {topic} 0 \S+ (\S+) (\S+)", listing, re.M)]
        if listed != [(max(kafka["epoch"], kafka["batch_epoch"]), kafka["end"])]:
            differences.append(f"{story}: listed {listed}, Kafka has {kafka}")
        seen.update({"repaired": repaired, "shorter": kafka["end"] < written[topic]["end"],
                     "epoch only in the checkpoint": kafka["epoch"] > kafka["batch_epoch"]})
    print(f"seed {seed}: {dict(seen)}")
    assert not differences, "\n".join([f"{len(differences)} differences", *differences])
    assert seen["repaired"] and seen["shorter"] and seen["epoch only in the checkpoint"] and seen["not loaded"] < DISKS / 10


def tear_first_segment(disk):
    (disk / CLEAN_SHUTDOWN).unlink()
    (disk / RECOVERY_POINTS).write_text("0\n1\norders 0 0\n")
    os.truncate(disk / "orders-0/00000000000000000000.log", 100)


def empty_first_segment(disk):
    tear_first_segment(disk)
    os.truncate(disk / "orders-0/00000000000000000000.log", 0)


# The replica on broker 1, what then happens to its disk, and the replica on broker 2, which must lead.
ELECTIONS = {
    "tiered": ([append(0), append(1)], None, [{"do": "follow-tiered", "epoch": 2, "end": 30}]),
    "torn": ([append(0), ROLL, append(0), append(0)], tear_first_segment, [append(0), ROLL, append(0)]),
    "emptied by retention": ([append(0), append(1)], None, [append(0), append(1), append(2), {"do": "delete", "percent": 100}]),
    "gap": ([append(0), ROLL, append(0)], empty_first_segment, [append(0), ROLL, append(0)]),
}


@pytest.mark.parametrize("case", ELECTIONS)
def test_the_replica_with_the_newest_records_leads(start_broker, cluster, jvm, tmp_path, case):
    worse, accident, better = ELECTIONS[case]
    node = stop_after_bootstrap(cluster.hayward(settings=QUIET))
    disks = [new_disk(tmp_path / f"disk-{broker}", broker) for broker in (1, 2)]
    for disk, steps in zip(disks, (worse, better)):
        assert "orders" in start_broker(disk, {"orders": steps}, tiered=True)
    shutil.copy(disks[0] / "orders-0/partition.metadata", disks[1] / "orders-0")
    if accident:
        accident(disks[0])
    for disk in disks:
        disk.with_suffix(".txt").write_text(hayward("list-replicas", disk, check=True).stdout)
    plan = succeed("recover", "-c", node.config, "--yes", "--replicas", *(disk.with_suffix(".txt") for disk in disks))
    partition, = (record["data"] for record in jvm.records(*node.segments()) if record["type"] == "PartitionRecord")
    assert partition["replicas"] == [1, 2] and partition["eligibleLeaderReplicas"] == [2]
    assert ("On broker 1, records of orders-0 from offset 0 on are missing" in str(plan["warnings"])) == (case == "gap")


def test_compaction_leaves_no_gap_in_the_listing(start_broker, tmp_path):
    disk = new_disk(tmp_path / "disk")
    start_broker(disk, {"orders": [append(0), ROLL, append(0)]})
    empty_first_segment(disk)
    assert "\ngap 0\n" in hayward("list-replicas", disk, check=True).stdout
    (disk / "cleaner-offset-checkpoint").write_text("0\n1\norders 0 10\n")
    assert "\ngap " not in hayward("list-replicas", disk, check=True).stdout


def test_the_configs_that_the_plan_names_can_be_set_before_the_brokers_start(start_broker, cluster, jvm, tmp_path):
    node = stop_after_bootstrap(cluster.hayward(settings={**QUIET, "remote.log.storage.system.enable": "true"}))
    disk, listing = new_disk(tmp_path / "disk"), tmp_path / "listing"
    start_broker(disk, {"orders": [{"do": "follow-tiered", "epoch": 2, "end": 30}, append(2)]}, tiered=True)
    listing.write_text(hayward("list-replicas", disk, check=True).stdout)
    plan = succeed("recover", "-c", node.config, "--yes", "--replicas", listing)
    assert "min.insync.replicas=1, the default of the cluster" in str(plan["warnings"])
    node.start().wait_ready()
    jvm.tool("configs", "--bootstrap-controller", node.bootstrap, "--alter", "--entity-type", "topics", "--entity-name", "orders",
             "--add-config", "remote.storage.enable=true,min.insync.replicas=2")
    partition, = succeed("explain", "orders-0", "--bootstrap-controller", node.bootstrap)["findings"]
    assert partition["start"] == [1]
    assert start_broker(disk, tiered=True)["orders"]["start"] == 0
    assert start_broker(disk, tiered=False)["orders"]["start"] == 30  # without the config, the remote records are out of reach
