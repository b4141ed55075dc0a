"""Model brokers that also fetch the metadata log. Only a broker that fetches can raise the alarm for lost metadata."""
import struct
import threading
from collections.abc import Iterable

from bench.common import messages
from tests.harness import model_brokers, wire
from tests.harness.processes import CLUSTER_ID, free_port

IDS = (1, 2)
DIVERGING_EPOCH, SNAPSHOT_ID = 0, 2  # tagged fields of a partition in a Fetch response
BATCH_HEADER = struct.Struct(">qii7xi")  # the first offset, the length, the epoch, and the distance to the last offset
UNCOUNTED_BYTES = 12  # the length of a batch does not include the first two fields


def fetch(broker: int, leader_epoch: int, end: int, last_epoch: int) -> bytes:
    partition = struct.pack(">iiqiqi", 0, leader_epoch, end, last_epoch, -1, 0)
    topics = messages.array([(1).to_bytes(16, "big") + messages.array([partition])])
    return wire.frame((1, 13), struct.pack(">iiiibii", broker, 0, 0, 1 << 20, 0, 0, -1) + topics + b"\1\1\0")


def fetched(answer: bytes) -> tuple[bytes, dict[int, bytes]]:
    """The records and the tagged fields of the only partition. Both are empty after an error."""
    reader = messages.body(answer)
    if reader.take("h"):
        return b"", {}
    reader.take("i"), reader.varint(), reader.uuid(), reader.varint(), reader.take("i")  # the session, the topic and the partition
    if reader.take("h"):
        return b"", {}
    reader.take("24s"), reader.varint(), reader.take("i")  # three offsets, no transactions, and a replica
    records = reader.take(f"{max(0, reader.varint() - 1)}s")
    return records, dict((reader.varint(), reader.take(f"{reader.varint()}s")) for _ in range(reader.varint()))


class FetchingBrokers(model_brokers.ModelBrokers):
    """Of its log, a broker keeps only the end and the last epoch. No broker fetches while somebody holds `fetching`."""

    def __init__(self, addresses: Iterable[tuple[str, int]]) -> None:
        super().__init__(addresses, IDS, CLUSTER_ID)
        # Controllers and `hayward recover` connect to the port of a broker, so it must not be that of another program.
        self.registrations = {broker: model_brokers.registration(broker, CLUSTER_ID, port=free_port()) for broker in IDS}
        self.logs = dict.fromkeys(IDS, (0, 0))
        self.problems: list[str] = []
        self.fetching = threading.Lock()

    def run(self) -> None:
        try:
            super().run()
        except Exception as problem:
            self.problems.append(repr(problem))

    def beat(self, node_id: int) -> bool:
        with self.fetching:
            self.follow(node_id)
        self.offset = max(self.offset, self.logs[node_id][0] - 1)
        return bool(super().beat(node_id))

    def follow(self, broker: int) -> None:
        _, port = self.addresses[0]  # it has answered the last heartbeat
        told = (answer := wire.ask(port, wire.describe_quorum())) and wire.described(answer)
        if not told or told["error"] or not (answer := wire.ask(port, fetch(broker, told["epoch"], *self.logs[broker]))):
            return
        records, tags = fetched(answer)
        # Hayward sends only committed records to brokers.
        assert DIVERGING_EPOCH not in tags, f"broker {broker} is told to truncate its log, which has the end and the epoch {self.logs[broker]}"
        if SNAPSHOT_ID in tags:
            end, epoch = struct.unpack_from(">qi", tags[SNAPSHOT_ID])
            self.logs[broker] = (end, epoch)
        position = 0
        while position + BATCH_HEADER.size <= len(records):
            offset, length, epoch, distance = BATCH_HEADER.unpack_from(records, position)
            position += UNCOUNTED_BYTES + length
            if position <= len(records):
                self.logs[broker] = (offset + distance + 1, epoch)
