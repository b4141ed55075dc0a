"""`hayward quorum refill` replaces one disk of a static quorum while the other voters run."""
import json
import os
import shutil
import signal
import struct
import subprocess

import pytest

from tests.harness import certificates, commands, incidents, model_brokers, wire
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import contents, flip_bit, follow_guide, hayward, interruptions, kill, log_bytes, lose, set_epoch
from tests.harness.single_voter import SNAPSHOTS, end_of, grow_until_next_snapshot, refuse, register_broker, restore, snapshots, succeed
from tests.harness.topic_writer import TopicWriter

# A leader stays although no follower fetches, and a broker that has registered stays unfenced.
PATIENT = {"controller.quorum.fetch.timeout.ms": 600000, "broker.session.timeout.ms": 600000}


def refill(node, *options):
    return ("quorum", "refill", "-c", node.config, "--timeout-ms", 60000, *options)


def is_refused(node, text, *options, code=3):
    """The command waits for its whole timeout before it refuses, so the timeout is short. No attempt may change a file."""
    before = contents(node.data)
    commands.run_until(code, text, "quorum", "refill", "-c", node.config, "--timeout-ms", 200, *options)
    assert contents(node.data) == before


def interrupt_download(node, stop):
    tracer = ["strace", "-o", os.devnull, "-e", "trace=fsync", "-e", f"inject=fsync:signal={stop.name}:when=2"]
    command = subprocess.Popen([*tracer, HAYWARD, *map(str, refill(node))])
    command.allow(-stop)
    assert command.wait(120) == -stop


def in_roles(quorum):
    """The leader, and then the followers."""
    leader = quorum.wait_caught_up()["leader"]
    return sorted(quorum.nodes.values(), key=lambda node: node.node_id != leader)


def wait_silent(quorum, node):
    def age_ms(told):
        return told["voters"][told["leader"]]["fetched_ms"] - told["voters"][node.node_id]["fetched_ms"]
    wait_until(quorum.logs, lambda: (told := quorum.describe()) and age_ms(told) > 1000)


def topics_in(directory):
    return b"".join(path.read_bytes() for path in directory.glob("__cluster_metadata-0/*") if path.suffix in (".log", ".checkpoint"))


def grants_vote(port, voter, candidate, epoch):
    """Asks with a Vote v0, for a candidate with the longest log that is possible in this epoch."""
    partition = struct.pack(">iiiiq", 0, epoch, candidate, epoch - 1, 1 << 40) + b"\0"
    request = wire.frame((52, 0), wire.text(CLUSTER_ID) + b"\2" + wire.text("__cluster_metadata") + b"\2" + partition + b"\0\0")
    answer = wire.Reader(wait_until(voter.log, lambda: wire.ask(port, request, 60)))
    answer.take("i"), answer.tags()
    assert answer.take("h") == 0

    def granted():
        _, error, _, _ = (answer.take(kind) for kind in "ihii")
        assert error == 0
        return bool(answer.take("b"))
    (_, (vote,)), = answer.array(lambda: (answer.text(), answer.array(granted)))
    return vote


def test_the_guide_replaces_a_disk_under_load_with_tls_and_snapshots(cluster):
    authority = certificates.Authority(cluster.folder / "authority")
    settings = {**certificates.node(authority.sign("controller"), authority.trust), **SNAPSHOTS, "broker.session.timeout.ms": 600000}
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=settings, encrypted=True)
    register_broker(*quorum.addresses)
    writer = TopicWriter(quorum, "written", 0.01)
    wait_until(quorum.logs, lambda: len(writer.creator.acknowledged) > 20 and all(map(snapshots, quorum.nodes.values())))
    lost = quorum.leader()
    lose(lost)
    before = list(writer.creator.acknowledged)
    quorum.wait_caught_up()
    assert f"Start node {lost.node_id}" in follow_guide(cluster.folder, "Replace one voter", 2, node=lost)
    assert snapshots(lost) and [name for name in before if name.encode() not in topics_in(lost.data)] == []
    assert sorted(path.name for path in lost.data.iterdir()) == [".lock", "__cluster_metadata-0", "meta.properties"]

    kill(quorum.leader())  # so the new disk is needed for every election and commit
    quorum.start(lost.node_id)
    count = len(writer.creator.acknowledged)
    wait_until(quorum.logs, lambda: len(writer.creator.acknowledged) > count + 5)
    acknowledged = writer.stop()
    leader = quorum.wait_caught_up()["leader"]
    for name in acknowledged:
        request = wire.create_topics(name, validate_only=True)
        wait_until(f"{name} exists", lambda sent=request: any(
            (answer := wire.ask(quorum.open_ports[node], sent)) and wire.created(answer) == 36 for node in (leader, *quorum.living())))


def test_the_node_gets_no_second_vote_and_keeps_its_damaged_log(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=PATIENT)
    leader, other, node = in_roles(quorum)
    is_in_use = hayward(*refill(node))
    assert is_in_use.returncode == 3 and "another process uses this directory" in is_in_use.stderr
    elsewhere = cluster.hayward(start=False, format=False, name="elsewhere", port=node.port, node_id=node.node_id, settings=quorum.quorum_properties)
    is_refused(elsewhere, f"{node.bootstrap} accepts connections")

    kill(node)
    flip_bit(node.segments()[0], 70)
    damaged, identity, before = log_bytes(node.data), (node.data / "meta.properties").read_text(), contents(node.data)
    is_refused(node, "expected the cluster id", "--cluster-id", "another")
    assert not succeed(*refill(node, "--dry-run"))["done"] and contents(node.data) == before
    (node.data / "meta.properties").write_text(identity.replace(CLUSTER_ID, ""))
    refuse(node.data, "found one with an empty id", *refill(node))
    (node.data / "meta.properties").write_text(identity)
    for stop in (signal.SIGKILL, signal.SIGTERM):  # the copy contains credentials, and only SIGKILL may leave it behind
        interrupt_download(node, stop)
        assert (node.data / "unfinished-refill").exists() == (stop == signal.SIGKILL)
    done = commands.run("quorum", "refill", "--container", "--json", "--timeout-ms", 60000, **commands.container_variables(node.settings))
    assert done.returncode == 0, done
    told = json.loads(done.stdout)
    assert (told["cluster_id"], told["leader"], told["old_log"]) == (CLUSTER_ID, leader.node_id, str(node.data / "replaced.1"))
    assert log_bytes(node.data / "replaced.1") == damaged
    assert identity.split("directory.id=")[1][:22] in (node.data / "meta.properties").read_text()

    kill(leader, other)
    is_refused(node, "hayward recover", code=4)
    quorum.start(node.node_id)
    assert not grants_vote(node.port, node, other.node_id, told["epoch"])
    assert grants_vote(node.port, node, other.node_id, told["epoch"] + 1)


def test_the_other_voters_must_confirm_the_leader_and_its_whole_log(cluster):
    """The third voter moves to a port at which only the command finds it, and reaches nobody itself."""
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=PATIENT)
    leader, third, node = in_roles(quorum)
    epoch = quorum.describe()["epoch"]
    kill(third)
    lose(node)
    wire.ask(leader.port, model_brokers.registration(1, CLUSTER_ID), 0.1)
    wait_until(quorum.logs, lambda: (told := quorum.describe()) and told["voters"][leader.node_id]["end"] > told["high_watermark"])
    wait_silent(quorum, node)
    is_refused(node, f"found no answer from {third.node_id}")
    is_refused(node, f"expected 2 other voters in the leader's epoch {epoch}, found 1", "--assume-down", third.bootstrap)

    def move_third(*others):
        port = free_port()
        voters = ",".join([f"{third.node_id}@127.0.0.1:{port}", *(f"{other.node_id}@127.0.0.1:{free_port()}" for other in others)])
        voters_of_node = quorum.quorum_properties["controller.quorum.voters"].replace(third.bootstrap, f"127.0.0.1:{port}")
        write_properties(node.config, {**node.settings, "controller.quorum.voters": voters_of_node})
        moved = cluster.hayward(start=False, format=False, name=third.folder.name, port=port, node_id=third.node_id,
                                settings={"controller.quorum.voters": voters, "controller.quorum.bootstrap.servers": ""})
        return moved.start().wait_ready()

    moved = move_third(leader, node)
    commands.run_until(3, "expected that the leader commits its log up to", "quorum", "refill", "-c", node.config, "--timeout-ms", 200)
    assert [path.name for path in node.data.iterdir()] == [".lock"]

    assert grants_vote(moved.port, moved, node.node_id, epoch + 1)
    is_refused(node, f"found {third.node_id} in epoch {epoch + 1}")

    lose(moved)
    quorum.format(third)
    alone = move_third()
    wait_until(alone.log, lambda: (answer := wire.ask(alone.port, wire.describe_quorum())) and wire.described(answer)["high_watermark"] > 0)
    is_refused(node, "two histories")


@pytest.mark.long
def test_two_of_five_disks_are_replaced_one_after_the_other(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 5, settings=PATIENT)
    *_, first, second = in_roles(quorum)
    lose(first, second)
    wait_silent(quorum, first)
    is_refused(first, f"add --assume-down {second.bootstrap}")
    succeed(*refill(first, "--assume-down", second.bootstrap))
    quorum.start(first.node_id)
    succeed(*refill(second))
    quorum.start(second.node_id)
    commands.run_until(0, "5 of 5 up to date", "quorum", "status", "--controller", quorum.bootstrap)


@pytest.mark.long
def test_a_log_beyond_the_leaders_epoch_is_not_replaced(cluster):
    """The others have begun again with empty disks, while the only good log was stopped."""
    quorum = Quorum(cluster, None, ["hayward"] * 3, start=False)
    node, *others = quorum.nodes.values()
    for voter in quorum.nodes.values():
        set_epoch(voter, 100)
    quorum.start().wait_caught_up()
    kill(node)
    lose(*others)
    for voter in others:
        quorum.format(voter)
    quorum.start(*(voter.node_id for voter in others)).wait_caught_up()
    refuse(node.data, "expected a leader that is not behind the log of this node", *refill(node))


def test_a_log_of_another_history_is_not_replaced(cluster):
    """The others have begun again with empty disks, and have passed the end of the only good log."""
    quorum = Quorum(cluster, None, ["hayward"] * 3)
    node, *others = quorum.nodes.values()
    wait_until(node.log, lambda: b"metadata.version" in log_bytes(node.data))
    kill(node)
    epoch = quorum.wait_caught_up()["epoch"]
    lose(*others)
    for voter in others:
        quorum.format(voter)
        set_epoch(voter, epoch)
    assert quorum.start(*(voter.node_id for voter in others)).wait_caught_up()["epoch"] > epoch
    for options in ((), ("--dry-run",)):
        refuse(node.data, "expected a leader that is not behind the log of this node", *refill(node, *options))


def test_records_that_nobody_has_fetched_are_no_reason_to_recover(cluster):
    """The snapshot of the others ends within the offsets of those records, so the two logs have no batch in common."""
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings={**PATIENT, **SNAPSHOTS})
    register_broker(*quorum.addresses)
    node, *others = in_roles(quorum)
    kill(*others)
    wait_until(node.log, lambda: wire.ask(node.port, incidents.create_topics(range(700)), 0.5) or b"topic-of-team-699" in log_bytes(node.data))
    kill(node)
    for voter in others:
        write_properties(voter.config, {**voter.settings, "controller.quorum.fetch.timeout.ms": 2000})
    quorum.start(*(voter.node_id for voter in others)).wait_caught_up()
    for prefix in "ab":
        grow_until_next_snapshot(quorum.leader(), prefix)
    assert end_of(snapshots(quorum.leader())[-1]) < 2000
    old = log_bytes(node.data)
    assert succeed(*refill(node))["done"] and log_bytes(node.data / "replaced.1") == old
    quorum.start(node.node_id).wait_caught_up()


def test_other_quorums_get_their_own_advice(cluster):
    dynamic = cluster.hayward(start=False, format=False)
    is_refused(dynamic, "run `hayward quorum remove 3000`")
    single = Quorum(cluster, None, ["hayward"], start=False).nodes[3001]
    is_refused(single, "Use `hayward recover`")


@pytest.mark.long
def test_a_dynamic_quorum_with_static_settings_is_refused(cluster):
    """This is the state after an upgrade of kraft.version."""
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True, settings=PATIENT)
    *_, node = in_roles(quorum)
    lose(node)
    voters = ",".join(f"{voter}@{quorum.address(voter)}" for voter in quorum.voters)
    write_properties(node.config, {**node.settings, "controller.quorum.voters": voters})
    refuse(node.data, "A dynamic quorum tells a new disk from the old one", *refill(node))


@pytest.mark.long
@pytest.mark.parametrize("has_old_log", [False, True], ids=["empty", "old log"])
def test_an_interrupted_refill_leaves_a_whole_log_and_can_be_repeated(cluster, has_old_log):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings={**PATIENT, "metadata.max.idle.interval.ms": 0})
    leader, _, node = in_roles(quorum)
    kill(node)
    old = shutil.copytree(node.data, cluster.folder / "old") if has_old_log else None
    register_broker(*quorum.addresses)
    quorum.wait_caught_up()
    leader_end = succeed(*refill(node))["end_offset"]
    whole = log_bytes(node.data)
    assert whole == log_bytes(leader.data)
    for interruption in interruptions(refill(node), lambda: restore(old, node.data)):
        assert log_bytes(node.data) in (log_bytes(old) if old else b"", whole), interruption
        assert old or log_bytes(node.data) or not (node.data / "meta.properties").exists(), interruption
        assert succeed(*refill(node))["end_offset"] == leader_end and log_bytes(node.data) == whole, interruption
        assert not old or log_bytes(old) in map(log_bytes, node.data.glob("replaced.*")), interruption
        assert not list(node.data.glob("unfinished-*")), interruption
    quorum.start(node.node_id).wait_caught_up()
