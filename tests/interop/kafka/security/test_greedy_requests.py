"""One client sends requests that need much time or memory. The heartbeats of other clients are still answered, the
memory stays limited, and the client's own connection stays open, unless no response can list the errors of its items."""
import json
import socket
import struct
import subprocess
import time

import pytest

from tests.harness import processes, wire
from tests.harness.cpu_waits import CpuWaits

MIB = 1 << 20
BROKERS = 150
HEARTBEATS_PER_S = 500
# The limit is generous, and does not include the waits for a CPU on a busy machine. docs/internals/decisions/0013 has exact figures.
LONGEST_WAIT_MS = 250
# The controller's memory may grow by three times the request's size and by this room, because the allocator keeps some
# freed memory.
MEMORY_ROOM_KB = 64 * 1024
CREATE_TOPICS, API_VERSIONS = (19, 7), (18, 0)
UNKNOWN_SERVER_ERROR = -1
UNANSWERED = {"DescribeConfigs, one node 100,000 times", "DescribeConfigs, 60,000 groups", "DeleteTopics, 15 MB", "DeleteTopics, 98 MB",
              "ElectLeaders, 1 MB", "ElectLeaders, 15 MB", "ElectLeaders, 98 MB", "CreateTopics, 100 MB"}


def array(item, count):
    """A compact array that repeats one item `count` times."""
    return wire.varint(count + 1) + item * count


def registration(features, cluster_id=processes.CLUSTER_ID):
    names = b"".join(wire.text(f"f{i}") + struct.pack(">hh", 0, 1) + b"\0" for i in range(features))
    return (struct.pack(">i", 7) + wire.text(cluster_id) + b"\1" * 16 + b"\1" + wire.varint(features + 1) + names + b"\0\0" +
            b"\2" + b"\7" * 16 + struct.pack(">q", -1) + b"\0")


def greedy_requests(node_id):
    """Yields (name, API, body) of each request. Makes only one at a time, because some of them are large."""
    node = b"\4" + wire.text(str(node_id)) + b"\0\0"  # the resource type BROKER, the node's id, and null: all keys
    yield "DescribeConfigs, one node 20,000 times", (32, 4), array(node, 20_000) + b"\1\0\0"
    yield "DescribeConfigs, one node 100,000 times", (32, 4), array(node, 100_000) + b"\1\0\0"
    groups = b"".join(b"\x20" + wire.text(f"g{i}") + b"\0\0" for i in range(60_000))
    yield "DescribeConfigs, 60,000 groups", (32, 4), wire.varint(60_001) + groups + b"\1\0\0"
    for megabytes in (1, 15, 98):
        size = megabytes * 1_000_000
        yield f"DescribeQuorum, {megabytes} MB", (55, 2), array(b"\1\1\0", size // 3) + b"\0"
        topic = b"\0" + b"\7" * 16 + b"\0"
        yield f"DeleteTopics, {megabytes} MB", (20, 6), array(topic, size // 18) + struct.pack(">i", 60000) + b"\0"
        partitions = array(b"\0\0\0\1", size // 4)
        yield (f"ElectLeaders, {megabytes} MB", (43, 2),
               b"\0\2" + wire.text("t") + partitions + b"\0" + struct.pack(">i", 60000) + b"\0")
    yield "BrokerRegistration, 200,000 features", (62, 4), registration(200_000)
    yield "CreateTopics, 100 MB", CREATE_TOPICS, b"\0" * (100 * MIB - 200)
    yield "Envelope, 100 MB", (58, 0), b"\0" * (100 * MIB - 200)


class Memory:
    """Reads the resident memory of a process in kB. restart() resets the peak (VmHWM) and returns the current value."""

    def __init__(self, controller):
        self.proc = f"/proc/{controller.process.pid}"

    def read(self, field):
        with open(f"{self.proc}/status") as f:
            return int(next(line for line in f if line.startswith(field)).split()[1])

    def restart(self):
        with open(f"{self.proc}/clear_refs", "w") as f:
            f.write("5")
        return self.read("VmRSS")


def ask(connection, api, body):
    """The response without its size; None if the connection was closed."""
    connection.sendall(wire.frame(api, body))
    try:
        return wire.receive(connection, struct.unpack(">i", wire.receive(connection, 4))[0])
    except (ConnectionError, socket.timeout):
        return None


class Heartbeats:
    """Simulated brokers that send heartbeats during a test."""

    def __init__(self, controller, seconds):
        self.load = subprocess.Popen(
            [str(processes.HAYWARD), "load", "--controller", controller.bootstrap, "--json", "-", "--quiet", "--keep-brokers", "--phases",
             "register,unfence,steady", "--brokers", str(BROKERS), "--rate", str(HEARTBEATS_PER_S), "--duration", str(seconds)],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.seconds, self.controller = seconds, controller

    def have_begun(self):
        done = subprocess.run([str(processes.HAYWARD), "status", "--controller", self.controller.bootstrap, "--json"],
                              capture_output=True, text=True)
        return done.returncode == 0 and sum(broker["state"] == "unfenced" for broker in json.loads(done.stdout)["brokers"]) == BROKERS

    def result(self):
        out, err = self.load.communicate(timeout=self.seconds + 120)
        assert self.load.returncode == 0, out + err
        report = json.loads(out)
        return report, next(p for p in report["phases"] if p["name"] == "steady")


@pytest.mark.parametrize("shards", [1, 2])
def test_heartbeats_are_answered_during_expensive_requests(tmp_path, shards, tell):
    controller = processes.Hayward(tmp_path / "c", settings={"hayward.shards": shards})
    controller.format()
    controller.start().wait_ready()
    try:
        memory = Memory(controller)
        heartbeats = Heartbeats(controller, 7)
        slowest = {}
        with CpuWaits([controller.process.pid, heartbeats.load.pid]) as waits:
            processes.wait_until("the brokers are unfenced", heartbeats.have_begun, 60, 0.1)
            for name, api, body in greedy_requests(controller.node_id):
                resident = memory.restart()
                with socket.create_connection(("127.0.0.1", controller.port), timeout=120) as s:
                    begun = time.monotonic()
                    answer = ask(s, api, body)
                    slowest[name] = round(time.monotonic() - begun, 2)
                    assert (answer is None) == (name in UNANSWERED), name
                    assert answer is None or ask(s, API_VERSIONS, b"") is not None, f"{name}: the connection does not live on"
                grown = memory.read("VmHWM") - resident
                assert grown < 3 * len(body) // 1024 + MEMORY_ROOM_KB, f"{name}: {grown} kB for {len(body)} bytes"
            report, steady = heartbeats.result()
        assert steady["errors"] == {} and steady["unanswered"] == 0 and report["failures"] == 0, steady
        longest_s = steady["latency_us"]["max"] / 1e6
        assert longest_s - waits.longest_s(longest_s) < LONGEST_WAIT_MS / 1000, steady
        tell(shards=shards, longest_wait_us=steady["latency_us"]["max"], **{k: v for k, v in slowest.items()})
    finally:
        controller.kill()


def test_a_broker_returns_the_error_of_the_controller_immediately(live):
    """If the controller closed the connection, a Java broker would send the Envelope again and again. The controller returns
    an error instead, so the client gets its answer immediately."""
    entries = [{"entity": [{"entityType": "user", "entityName": f"{i}-{'x' * 30000}"}],
                "ops": [{"key": "producer_byte_rate", "value": 1024.0, "remove": False}]} for i in range(700)]
    begun = time.monotonic()
    answer = live.jvm.rpc(live.broker_1.port, 49, 1, {"entries": entries, "validateOnly": False}, timeout_ms=50000)
    assert {e["errorCode"] for e in answer["response"]["entries"]} == {UNKNOWN_SERVER_ERROR}
    assert time.monotonic() - begun < 30, "the broker has tried again until it gave up"
    few = live.jvm.rpc(live.broker_1.port, 49, 1, {"entries": entries[:1], "validateOnly": True}, timeout_ms=50000)
    assert few["response"]["entries"][0]["errorCode"] == 0, "and goes on"
