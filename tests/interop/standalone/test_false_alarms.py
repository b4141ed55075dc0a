"""Nodes and requests that do not belong to a healthy quorum. They must not stop it, or make it advise a recovery."""
import os
import struct
import threading

import pytest

from tests.harness import wire
from tests.harness.processes import CLUSTER_ID, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward, log_bytes

FIRST_BATCH_END = 3


def epoch_of(controller):
    def leads():
        answer = wire.ask(controller.port, wire.describe_quorum())
        return answer and wire.described(answer)["error"] == 0 and wire.described(answer)["epoch"]
    return wait_until(controller.log, leads)


def keep_only_the_first_batch(controller):
    """This is the state after a crash directly after the first election."""
    controller.kill()
    segment = controller.segments()[0]
    _, length = struct.unpack_from(">qi", segment.read_bytes())
    os.truncate(segment, struct.calcsize(">qi") + length)
    for mark in controller.data.rglob("flush-mark"):
        mark.unlink()


def wait_for_a_snapshot(controller):
    controller.kill()
    write_properties(controller.config, {**controller.settings, "metadata.log.max.snapshot.interval.ms": 1000})
    controller.start()
    wait_until(controller.log, lambda: len(list(controller.metadata_log.glob("*.checkpoint"))) > 1)


# If its first epoch ends where the voters' second batch begins, the stray looks most like a later leader of theirs.
@pytest.mark.parametrize("short_first_epoch", [False, True])
def test_a_stray_standalone_controller_does_not_stop_the_voters(cluster, short_first_epoch):
    stray = cluster.hayward(name="stray", node_id=3004)
    if short_first_epoch:
        wait_until(stray.log, lambda: "active controller" in stray.log())
        keep_only_the_first_batch(stray)
        stray.start()
    while epoch_of(stray) < 20:
        stray.kill()
        stray.start()
    if short_first_epoch:
        wait_for_a_snapshot(stray)
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True)
    wait_until("each voter has metadata", lambda: quorum.wait_caught_up()["high_watermark"] > FIRST_BATCH_END)
    wait_until("the leader has written it too", lambda: all(b"metadata.version" in log_bytes(node.data) for node in quorum.nodes.values()))

    # The first voter to return finds no other node than the stray.
    quorum.extra["controller.quorum.bootstrap.servers"] = f"{quorum.bootstrap},{stray.bootstrap}"
    for node in quorum.voters:
        quorum.nodes[node].kill()
        quorum.nodes[node] = quorum.new(node, "hayward")
    quorum.start(3001).nodes[3001].wait_for_log("controller 3004")
    quorum.start(3002, 3003).wait_caught_up()

    old = quorum.leader()
    old.kill()
    quorum.start(old.node_id).wait_caught_up()
    for node in quorum.nodes.values():
        assert "following controller 3004" not in node.log() and "two histories" not in node.log(), quorum.logs()


class Fetchers(threading.Thread):
    """Fetches from the leader again and again. `offsets` has the fetch offset for each broker id; None stands for the
    high watermark."""

    def __init__(self, quorum, offsets):
        super().__init__(daemon=True)
        self.quorum, self.offsets, self.ended = quorum, offsets, threading.Event()

    def run(self):
        while not self.ended.wait(0.1):
            if told := self.quorum.describe():
                for broker, offset in self.offsets.items():
                    request = wire.fetch(broker, told["epoch"], offset or told["high_watermark"], max_wait_ms=1)
                    wire.ask(self.quorum.ports[told["leader"]], request)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.join()


def test_fetches_beyond_the_end_of_the_log_do_not_block_healthy_brokers(with_brokers):
    quorum = with_brokers(["hayward"] * 3)

    def command(*arguments):
        return hayward("quorum", *arguments, "--bootstrap-controller", quorum.bootstrap)

    def may_stop(broker):
        return command("may-stop", broker, "--broker", "--cluster-id", CLUSTER_ID)

    with Fetchers(quorum, {1: None}):
        with Fetchers(quorum, {2: 10**9}):
            counts = "(brokers ahead: 1, brokers that agree with the leader: 1)"
            alarm = wait_until(quorum.logs, lambda: counts in (text := command("status").stderr) and text, 60, 0.2)
            assert "broker ahead: broker 2" in alarm and "hayward recover" not in alarm
            wait_until(lambda: may_stop(1), lambda: may_stop(1).returncode == 0, 60, 0.2)
            wait_until(lambda: may_stop(2), lambda: "must not be stopped now: broker ahead" in may_stop(2).stdout, 60, 0.2)
        wait_until("the alarm has ended", lambda: command("status").returncode == 0, 60, 0.5)
