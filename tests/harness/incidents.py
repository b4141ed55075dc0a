"""Changes of many topics at once, for the tests and benchmarks of `hayward history`."""
import struct
from collections.abc import Iterable

from tests.harness import wire
from tests.harness.large_cluster import TIMEOUT, TOPIC, array, request

ALTER_CONFIGS, BROKER = (44, 1), 4


def topic_name(number: int) -> bytes:
    return bytes(wire.text(f"topic-of-team-{number}"))


def create_topics(numbers: Iterable[int], partitions: int = 1, replicas: int = 1) -> bytes:
    """The topics keep their records forever."""
    rest = struct.pack(">ih", partitions, replicas) + array([]) + array([wire.text("retention.ms") + wire.text("-1")])
    return request(wire.CREATE_TOPICS, array(topic_name(number) + rest for number in numbers), TIMEOUT, b"\0")


def alter(resources: Iterable[bytes], key: str, value: str | None) -> bytes:
    """None removes the config."""
    change = array([wire.text(key) + (b"\1\0" if value is None else b"\0" + wire.text(value))])
    return request(ALTER_CONFIGS, array(resource + change for resource in resources), b"\0")


def set_config(numbers: Iterable[int], value: str | None, key: str = "retention.ms") -> bytes:
    return alter((bytes([TOPIC]) + topic_name(number) for number in numbers), key, value)


def set_default(key: str, value: str) -> bytes:
    return alter([bytes([BROKER]) + wire.text("")], key, value)
