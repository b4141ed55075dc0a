"""Requests that bring partitions to their minimum ISR without a JVM, and a comparison of the page with `hayward status`."""
import json
import re
import struct

from tests.harness import wire
from tests.harness.commands import run
from tests.harness.large_cluster import REASSIGN, TIMEOUT, array, numbers, request
from tests.harness.model_brokers import HEARTBEAT
from tests.harness.processes import wait_until
from tests.harness.reports import page

TOPIC, BROKER = 2, 4


def create(node, name, *partitions):
    """Each partition is the list of its replicas."""
    assignments = array(struct.pack(">i", index) + numbers(*replicas) for index, replicas in enumerate(partitions))
    body = array([wire.text(name) + struct.pack(">ih", -1, -1) + assignments + array([])])
    assert wire.created(wire.ask(node.port, request(wire.CREATE_TOPICS, body, TIMEOUT, b"\0"), 120)) == wire.NONE


def set_minimum(node, kind, name, value):
    config = wire.text("min.insync.replicas") + b"\0" + wire.text(str(value))
    answer = wire.ask(node.port, request((44, 1), array([bytes([kind]) + wire.text(str(name)) + array([config])]), b"\0"), 120)
    assert answer[10:12] == b"\0\0", answer


def move(node, topic, *replicas):
    """Begins to move partition 0. Model brokers never end a move."""
    partitions = array([struct.pack(">i", 0) + numbers(*replicas)])
    assert wire.ask(node.port, request(REASSIGN, TIMEOUT, array([wire.text(topic) + partitions])), 120)


def fence(node, brokers, *ids):
    """`brokers` are ModelBrokers that have been stopped."""
    for each in ids:
        assert wire.ask(node.port, request(HEARTBEAT, struct.pack(">iqq??", each, brokers.epochs[each], brokers.offset, True, False)), 120)


def agreed_problems(node, http_port, *kinds):
    """Waits until the page and the command, in JSON and in text, have the same problems of these kinds. Returns their texts."""
    seen = {}

    def agree():
        shown, told = page(http_port), run("status", "--json", "--controller", node.bootstrap)
        text = run("status", "--controller", node.bootstrap).stdout
        seen.update(page=shown["problems"], json=told.stdout, text=text)
        if told.returncode != 0:
            return False
        told = json.loads(told.stdout)
        lines = [("PROBLEM" if each["severe"] else "WARNING", each["text"]) for each in shown["problems"]]
        return ([each["kind"] for each in shown["problems"]] == list(kinds) and shown["problems"] == told["problems"] == told["all_problems"]
                and lines == re.findall(r"^(PROBLEM|WARNING): +(.*)$", text, re.M)
                and all(shown[key] == told[key] for key in ("min_isr", "role", "stale"))
                and [each["state_text"] for each in shown["brokers"]] == [each["state_text"] for each in told["brokers"]])
    wait_until(lambda: f"both have {kinds}: {seen}", agree, 90, 0.2)
    return [each["text"] for each in seen["page"]]
