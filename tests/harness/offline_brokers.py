"""Mock brokers whose partitions have no leader, for `hayward replicas elect`."""
import struct
from typing import Callable

from tests.harness import wire
from tests.harness.mock_brokers import NO_ERROR, NO_THROTTLE, MockBrokers, Request, Topic, read_numbers, structs
from tests.harness.wire import numbers, text

FETCH, LIST_OFFSETS, ELECT, PRODUCERS, DESCRIBE_PARTITIONS = 1, 2, 43, 61, 75
OUT_OF_RANGE, LATEST = 1, -1
PARTITION_EPOCH, LOG_EPOCH = 20, 17


class OfflineBrokers(MockBrokers):
    """Each partition has the replicas 1, 2 and 3, with 10, 60 and 30 records of one leader epoch."""

    def __init__(self, topics: int = 1, partitions: int = 1, before: Callable[[Request], None] = lambda request: None) -> None:
        super().__init__([1, 2, 3], {f"topic-{number}": Topic([1, 2, 3], partitions) for number in range(topics)}, before)
        self.ends, self.fetch_error = {1: 10, 2: 60, 3: 30}, 0
        self.transactions: dict[int, int] = {}  # for each producer id, where its open transaction starts, or -1
        self.producers_error = 0
        self.orders = {(name, index): [1, 2, 3] for name in self.topics for index in range(partitions)}
        self.leaders = dict.fromkeys(self.orders, -1)
        self.versions |= {FETCH: 12, LIST_OFFSETS: 7, ELECT: 2, PRODUCERS: 0, DESCRIBE_PARTITIONS: 0}
        self.more_handlers = {FETCH: self.fetch, LIST_OFFSETS: self.list_offsets, ELECT: self.elect,
                              PRODUCERS: self.producers, DESCRIBE_PARTITIONS: self.describe}

    def partitions(self, name: str) -> bytes:
        return structs(struct.pack(">hiii", 0, index, self.leaders[name, index], PARTITION_EPOCH)
                       + numbers(self.orders[name, index]) + numbers([]) * 2
                       for index in range(self.topics[name].partitions))

    def describe(self, r: wire.Reader, request: Request) -> bytes:
        """One page with everything. No partition has an ISR, eligible replicas or a last leader."""
        def topic(name: str) -> bytes:
            partitions = (struct.pack(">hiii", 0, index, -1, PARTITION_EPOCH) + numbers(self.orders[name, index]) + numbers([]) * 4
                          for index in range(self.topics[name].partitions))
            return bytes(2) + text(name) + bytes(17) + structs(partitions) + bytes(4)
        return NO_THROTTLE + structs(map(topic, r.array(r.text))) + b"\xff"

    def list_offsets(self, r: wire.Reader, request: Request) -> bytes:
        def partition() -> bytes:
            index, _, timestamp = map(r.take, "iiq")
            return struct.pack(">ihqqi", index, 0, -1, *((self.ends[request.broker], PARTITION_EPOCH) if timestamp == LATEST else (0, LOG_EPOCH)))
        replica, _ = map(r.take, "ib")
        assert replica == -2
        return NO_THROTTLE + structs(r.array(lambda: text(r.text()) + structs(r.array(partition))))

    def fetch(self, r: wire.Reader, request: Request) -> bytes:
        def partition() -> bytes:
            index, _, _, epoch, _, _ = map(r.take, "iiqiqi")
            error = self.fetch_error or (OUT_OF_RANGE if epoch > LOG_EPOCH else 0)
            # The diverging epoch is a tagged field of 13 bytes, and structs() adds the last of them.
            diverging = b"" if error else bytes([1, 0, 13]) + struct.pack(">iq", epoch, self.ends[request.broker] if epoch == LOG_EPOCH else 0)
            return struct.pack(">ihqqqbib", index, error, 0, 0, 0, 0, -1, 0) + diverging
        replica, *_ = map(r.take, "iiiibii")
        assert replica == -2
        return NO_THROTTLE + bytes(6) + structs(r.array(lambda: text(r.text()) + structs(r.array(partition))))

    def producers(self, r: wire.Reader, request: Request) -> bytes:
        states = structs(struct.pack(">qiiqiq", producer, 0, 0, 0, 0, start) for producer, start in self.transactions.items())
        answer = struct.pack(">hb", self.producers_error, 0) + states
        asked = r.array(lambda: (r.text(), read_numbers(r)))
        return NO_THROTTLE + structs(text(name) + self.topics[name].each(b"", answer, indexes) for name, indexes in asked)

    def reassign(self, r: wire.Reader, request: Request) -> bytes:
        r.take("i")
        asked = r.array(lambda: (r.text(), dict(r.array(lambda: (r.take("i"), read_numbers(r))))))
        self.orders |= {(name, index): order for name, orders in asked for index, order in orders.items()}
        return NO_THROTTLE + NO_ERROR + structs(text(name) + self.topics[name].each(b"", NO_ERROR, orders) for name, orders in asked)

    def elect(self, r: wire.Reader, request: Request) -> bytes:
        assert r.take("b") == 1
        asked = r.array(lambda: (r.text(), read_numbers(r)))
        self.leaders |= {(name, index): self.orders[name, index][0] for name, indexes in asked for index in indexes}
        return NO_THROTTLE + bytes(2) + structs(text(name) + self.topics[name].each(b"", NO_ERROR, indexes) for name, indexes in asked)
