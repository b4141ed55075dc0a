"""The requests that the mishaps send to controllers. They need no JVM, so any thread can send them at an exact moment."""
import struct

from tests.harness import wire
from tests.harness.admin import ALLOW, LITERAL, array
from tests.harness.wire import text

TOPIC, BROKER, READ, ANY = 2, 4, 3, 1
NULL = b"\0"
TIMEOUT = struct.pack(">i", 60_000)


def frame(api: tuple[int, int], body: bytes) -> bytes:
    return bytes(wire.frame(api, body + b"\0"))


def set_quota(value: int) -> bytes:
    """Changes the quota of a user who does not exist. This is one record, and almost no work for the brokers."""
    operation = text("producer_byte_rate") + struct.pack(">d?", value, False)
    return frame((49, 1), array(array(text("user") + text("nobody")) + array(operation)) + b"\0")


def set_cluster_config(key: str, value: str | None) -> bytes:
    """None removes the config."""
    config = text(key) + (b"\1\0" if value is None else b"\0" + text(value))
    return frame((44, 1), array(bytes([BROKER]) + text("") + array(config)) + b"\0")


def create_acls(numbers: range) -> bytes:
    return frame((30, 3), array(*(bytes([TOPIC]) + text(f"topic-{n}") + bytes([LITERAL]) + text(f"User:user-{n}") + text("*")
                                  + bytes([READ, ALLOW]) for n in numbers)))


def describe_all_acls() -> bytes:
    return frame((29, 3), bytes([ANY]) + NULL + bytes([ANY]) + NULL + NULL + bytes([ANY, ANY]))


def create_topic(name: str, partitions: int, broker: int) -> bytes:
    """Each partition has one replica, on this broker."""
    assignments = array(*(struct.pack(">iBi", partition, 2, broker) for partition in range(partitions)))
    return frame(wire.CREATE_TOPICS, array(text(name) + struct.pack(">ih", -1, -1) + assignments + array()) + TIMEOUT + b"\0")


def delete_topics(names: list[str]) -> bytes:
    return frame((20, 5), wire.varint(len(names) + 1) + b"".join(map(text, names)) + TIMEOUT)


def unregister_broker(broker: int) -> bytes:
    return frame((64, 0), struct.pack(">i", broker))


def error(response: bytes) -> int:
    """For the responses that begin with a throttle time and an error code."""
    return int(struct.unpack_from(">h", response, 9)[0])


def first_error(response: bytes, after_name: bool = False) -> int:
    """For the responses that begin with a throttle time and a list of results."""
    reader = wire.Reader(response[9:])
    reader.varint()
    if after_name:
        reader.text()
    return int(reader.take("h"))
