"""Requests of many megabytes: many small items, one repeated item, or few large items.

They are built from plain bytes, because Kafka's own codec needs several times their size in memory.
"""
import os
import struct

from tests.harness import model_brokers, wire

DELETE_TOPICS, DESCRIBE_CONFIGS, ELECT_LEADERS = (20, 1), (32, 1), (43, 1)
DESCRIBE_QUORUM, REGISTRATION = (55, 0), (62, 4)
CONTROLLER = b"\4"  # the resource type BROKER, which is also used for controllers
TIMEOUT = struct.pack(">i", 5000)


def classic(data):
    """A string in the encoding that Kafka used before its flexible encoding."""
    return struct.pack(">h", len(data)) + data


def filled(item, size):
    """An array that repeats `item` as often as `size` allows."""
    count = size // len(item)
    return struct.pack(">i", count) + item * count


def compact_array(items):
    return wire.varint(len(items) + 1) + b"".join(items)


def delete_topics(size, name):
    return wire.classic_frame(DELETE_TOPICS, filled(classic(name), size) + TIMEOUT)


def elect_leaders(size):
    """Each item of the request has a different topic."""
    topics = [classic(b"%08d" % i) + struct.pack(">ii", 1, 0) for i in range(size // 18)]
    return wire.classic_frame(ELECT_LEADERS, struct.pack(">bi", 0, len(topics)) + b"".join(topics) + TIMEOUT)


def describe_quorum(size):
    topic = wire.text("a") + b"\2" + struct.pack(">i", 0) + b"\0\0"
    return wire.frame(DESCRIBE_QUORUM, compact_array([topic] * (size // len(topic))) + b"\0")


def describe_configs(size, node):
    """Asks for the configuration of the same controller again and again."""
    resource = CONTROLLER + classic(str(node).encode()) + struct.pack(">i", -1)
    return wire.classic_frame(DESCRIBE_CONFIGS, filled(resource, size) + b"\1")


def registration(cluster_id, features=0, listeners=1, host=b"127.0.0.1", directories=1):
    """Registers broker 77."""
    address = wire.text(host) + struct.pack(">Hh", 1024, 0) + b"\0"
    names = [*model_brokers.FEATURES, *((b"f%d" % i, 0, 1) for i in range(features))]
    return wire.frame(REGISTRATION, b"".join([
        struct.pack(">i", 77), wire.text(cluster_id), os.urandom(16),
        compact_array([wire.text(b"L%d" % i) + address for i in range(listeners)]),
        compact_array([wire.text(name) + struct.pack(">hh", low, high) + b"\0" for name, low, high in names]),
        b"\0" + b"\0",  # no rack, not migrating
        wire.varint(directories + 1), os.urandom(16 * directories), struct.pack(">q", -1), b"\0"]))
