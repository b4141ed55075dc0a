"""The requests that tests/harness/wire.py and `hayward load` do not have, and checks of their responses."""
import os
import struct
from collections.abc import Iterable, Sequence
from typing import Any

from tests.harness import model_brokers, processes, wire

TIMEOUT = struct.pack(">i", 120_000)


def array(items: Iterable[bytes], end: bytes = b"\0") -> bytes:
    """`end` follows each item. A struct ends with its empty list of tagged fields."""
    listed = [item + end for item in items]
    return wire.varint(len(listed) + 1) + b"".join(listed)


def body(answer: bytes) -> Any:
    """A reader that stands behind the header and the throttle time."""
    return wire.Reader(answer[9:])


def succeeded(reader: Any) -> Any:
    error = reader.take("h")
    assert error == 0, f"expected a response without an error, found the error code {error}"
    return reader


def first_succeeded(answer: bytes) -> None:
    """For a response that is an array of results which begin with an error code."""
    reader = body(answer)
    reader.varint()
    succeeded(reader)


def register(broker: int) -> bytes:
    """The broker has no listener, so the controller probes no port."""
    features = array(wire.text(name) + struct.pack(">hh", low, high) for name, low, high in model_brokers.FEATURES)
    return wire.frame(model_brokers.REGISTER, struct.pack(">i", broker) + wire.text(processes.CLUSTER_ID) + os.urandom(16) + b"\1" +
                      features + b"\0\0\2" + os.urandom(16) + struct.pack(">qb", -1, 0))


def is_fenced(answer: bytes) -> bool:
    succeeded(body(answer))
    return bool(answer[12])


def fence_me(broker: int, epoch: int) -> bytes:
    return wire.frame(model_brokers.HEARTBEAT, struct.pack(">iqq??", broker, epoch, epoch, True, False) + b"\0")


def unregister(broker: int) -> bytes:
    return wire.frame((64, 0), struct.pack(">ib", broker, 0))


def create_topics(names: Iterable[str], partitions: int, replicas: Iterable[int] = ()) -> bytes:
    """Without `replicas`, the controller places three."""
    shape = struct.pack(">ih", partitions, 3) + b"\1"
    if replicas:
        ids = array((struct.pack(">i", broker) for broker in replicas), b"")
        shape = struct.pack(">ih", -1, -1) + array(struct.pack(">i", index) + ids for index in range(partitions))
    return wire.frame(wire.CREATE_TOPICS, array(wire.text(name) + shape + b"\1" for name in names) + TIMEOUT + b"\0\0")


def topic_with(victim: int, survivors: Sequence[int], name: str, partitions: int) -> bytes:
    """The victim has a replica of each partition, and leads every third."""
    def replicas(index: int) -> list[int]:
        others = [survivors[(index + step) % len(survivors)] for step in range(2)]
        return [*others[:index % 3], victim, *others[index % 3:]]
    return wire.assigned_topic(name, [replicas(index) for index in range(partitions)])


def created_id(answer: bytes) -> bytes:
    reader = body(answer)
    reader.varint(), reader.text()
    topic = reader.take("16s")
    succeeded(reader)
    return topic


def delete_topic(*names: str) -> bytes:
    return wire.frame((20, 5), array(map(wire.text, names), b"") + TIMEOUT + b"\0")


def deleted(answer: bytes) -> None:
    reader = body(answer)
    reader.varint(), reader.text()
    succeeded(reader)


def acls(numbers: Iterable[int]) -> bytes:
    """Each ACL allows one of 1,000 users to read a topic of its own."""
    entries = (b"\2" + wire.text(f"topic-{n}") + b"\3" + wire.text(f"User:u{n % 1000}") + wire.text("*") + b"\3\3" for n in numbers)
    return wire.frame((30, 3), array(entries) + b"\0")


def describe_acls() -> bytes:
    """The filter matches all ACLs."""
    return wire.frame((29, 3), b"\1\0\1\0\0\1\1\0")


def described_resources(answer: bytes) -> int:
    """The number of resources with ACLs. The beginning of the response is enough."""
    reader = succeeded(body(answer))
    reader.text()
    return reader.varint() - 1


def alter_partitions(topic: bytes, partitions: int, isr: list[tuple[int, int]], partition_epoch: int) -> bytes:
    """`isr` has the ids and epochs of brokers, the leader first."""
    change = struct.pack(">i", 0) + array(struct.pack(">iq", *member) for member in isr) + struct.pack(">bi", 0, partition_epoch)
    changes = array(struct.pack(">i", index) + change for index in range(partitions))
    return wire.frame((56, 3), struct.pack(">iq", *isr[0]) + array([topic + changes]) + b"\0")


def altered(answer: bytes) -> None:
    reader = succeeded(body(answer))
    reader.varint(), reader.uuid(), reader.varint(), reader.take("i")
    succeeded(reader)


def fetch(replica: int, epoch: int, offset: int) -> bytes:
    topics = array([(1).to_bytes(16, "big") + array([struct.pack(">iiqiqi", 0, epoch, offset, epoch, -1, 0)])])
    return wire.frame((1, 13), struct.pack(">iiiibii", replica, 0, 0, 1 << 20, 0, 0, -1) + topics + b"\1\1\0")


def fetch_snapshot(replica: int, epoch: int, snapshot: tuple[int, int], position: int) -> bytes:
    topics = array([wire.text("__cluster_metadata") + array([struct.pack(">iiqibq", 0, epoch, *snapshot, 0, position)])])
    return wire.frame((59, 0), struct.pack(">ii", replica, 1 << 20) + topics + b"\0")


def snapshot_piece(answer: bytes) -> int:
    """The length of the piece. The beginning of the response is enough."""
    reader = succeeded(body(answer))
    reader.varint(), reader.text(), reader.varint(), reader.take("i")
    succeeded(reader).take("29s")  # the id, the size and the position
    return reader.varint() - 1
