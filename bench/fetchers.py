"""Reads the metadata log as brokers do.

The observers of `hayward load` begin at the start of the log, and follow it while all brokers register. With thousands of brokers,
that takes minutes. The fetchers here begin at the end of the log, as the brokers of a cluster that has been running for a while."""
import contextlib
import functools
import select
import socket
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from bench.scaling import messages
from tests.harness import wire

MAX_WAIT_MS = 500  # as in Kafka's brokers


def partition_of(answer: bytes) -> Any:
    """Reads a response to wire.fetch() up to the high watermark."""
    reader = messages.succeeded(messages.body(answer))
    reader.take("i"), reader.varint(), reader.take("16s"), reader.varint(), reader.take("i")  # the session, the topic and the partition
    return messages.succeeded(reader)


@functools.lru_cache(maxsize=8)  # most brokers get the same response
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


@contextlib.contextmanager
def connected(port: int, brokers: Iterable[int]) -> Iterator[dict[int, socket.socket]]:
    """A connection for each broker."""
    with contextlib.ExitStack() as stack:
        yield {broker: stack.enter_context(socket.create_connection(("127.0.0.1", port))) for broker in brokers}


def follow(connections: dict[int, socket.socket], quorum: dict[str, Any], goes_on: Callable[[], bool]) -> list[float]:
    """Each broker fetches from the high watermark of `quorum` on. Returns the times of all responses. This shares the cores with
    the server, so it does without the generators of scaling/crowd.py, which cost more."""
    brokers = {connection.fileno(): broker for broker, connection in connections.items()}
    offsets = dict.fromkeys(connections, quorum["high_watermark"])
    moments = []

    def fetch(broker: int) -> None:
        connections[broker].sendall(wire.fetch(broker, quorum["epoch"], offsets[broker], MAX_WAIT_MS))

    with select.epoll() as poller:
        for fd, broker in brokers.items():
            poller.register(fd, select.EPOLLIN)
            fetch(broker)
        while goes_on():
            for fd, _ in poller.poll(0.05):
                broker = brokers[fd]
                data = connections[broker].recv(1 << 16)
                data += wire.receive(connections[broker], 4 - len(data))
                data += wire.receive(connections[broker], 4 + int.from_bytes(data[:4], "big") - len(data))
                offsets[broker] = fetched(data[4:])[1] or offsets[broker]
                fetch(broker)
                moments.append(time.monotonic())
    return moments
