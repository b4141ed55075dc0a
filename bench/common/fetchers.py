"""Reads the metadata log as brokers do."""
from typing import Any

from bench.common import messages
from tests.harness import wire

MAX_WAIT_MS = 500  # as in Kafka's brokers


def partition_of(answer: bytes) -> Any:
    """Reads a response to wire.fetch() up to the high watermark."""
    reader = messages.succeeded(messages.body(answer))
    reader.take("i"), reader.varint(), reader.take("16s"), reader.varint(), reader.take("i")  # the session, the topic and the partition
    return messages.succeeded(reader)


def fetched(answer: bytes) -> tuple[bytes, int]:
    """The complete batches in a response to wire.fetch(), and the offset behind them (0 if there are none)."""
    reader = partition_of(answer)
    reader.take("24s"), reader.varint(), reader.take("i")  # three offsets, no transactions, and a replica
    records, position, end = reader.take(f"{max(0, reader.varint() - 1)}s"), 0, 0
    while (behind := position + 12 + int.from_bytes(records[position + 8:position + 12], "big")) <= len(records):
        end = int.from_bytes(records[position:position + 8], "big") + int.from_bytes(records[position + 23:position + 27], "big") + 1
        position = behind
    return records[:position], end


def batches_between(port: int, epoch: int, begin: int, end: int) -> bytes:
    """Reads as a client that is no replica, so the controller does not remember it."""
    parts = []
    while begin < end:
        records, behind = fetched(wire.ask(port, wire.fetch(-1, epoch, begin, 0), 30))
        assert records, f"expected records at offset {begin}, found none"
        parts.append(records)
        begin = behind
    return b"".join(parts)
