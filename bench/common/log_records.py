"""Reads the records in a controller's log segments, as far as the measurements need them. This needs no JVM."""
import struct
from collections.abc import Iterator
from typing import Any

from tests.harness import wire

REGISTER_BROKER, PARTITION_CHANGE, BROKER_CHANGE = 0, 5, 17
BATCH_HEADER = struct.Struct(">qi10xB34xi")  # the first offset, the length behind that field, flags, and the number of records
IS_CONTROL = 0x20


def batches(server: Any, since: int) -> Iterator[bytes]:
    """Each batch that begins at the offset `since` or later."""
    for segment in server.segments():
        data, position = segment.read_bytes(), 0
        while position + BATCH_HEADER.size <= len(data):
            offset, length, _, _ = BATCH_HEADER.unpack_from(data, position)
            if length == 0 or position + 12 + length > len(data):  # space that is reserved for later batches, or a write in progress
                break
            if offset >= since:
                yield data[position:position + 12 + length]
            position += 12 + length


def records(batch: bytes) -> Iterator[tuple[int, int, Any]]:
    """The offset and the type of each metadata record, and a reader that stands behind its version."""
    first, _, flags, count = BATCH_HEADER.unpack_from(batch)
    reader = wire.Reader(batch)
    reader.at = BATCH_HEADER.size
    for offset in range(first, first + (0 if flags & IS_CONTROL else count)):
        record = wire.Reader(reader.take(f"{reader.varint() // 2}s"))
        for _ in range(6):  # the attributes, the time, the offset, the missing key, the value's length and its frame version
            record.varint()
        kind, _ = record.varint(), record.varint()
        yield offset, kind, record


def tagged_fields(record: Any) -> dict[int, bytes]:
    """For a reader that stands behind the other fields."""
    return {record.varint(): record.take(f"{record.varint()}s") for _ in range(record.varint())}
