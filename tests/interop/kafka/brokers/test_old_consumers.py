"""Real consumers go on reading when one preferred election moves all their partitions. Three voters have the default
settings. Old releases of librdkafka can silently stop reading a partition if its leader epoch rises again and again."""
import collections
import contextlib
import subprocess
import zlib

from tests.harness.old_consumers import RELEASES, Consumer
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward
from tests.harness.trio import Trio

PARTITIONS = 150


def write_to_each_partition(trio, topic, value):
    """librdkafka chooses the partition by the CRC-32 of the key."""
    keys = {zlib.crc32(str(key).encode()) % PARTITIONS: key for key in range(100 * PARTITIONS)}
    lines = "".join(f"{keys[partition]}:{value}\n" for partition in range(PARTITIONS))
    subprocess.run(["kcat", "-P", "-b", trio.bootstrap, "-t", topic, "-K", ":"], input=lines, text=True, check=True,
                   timeout=120)


def wait_until_read(consumers, value):
    def unread():
        return {consumer.name: PARTITIONS - len(consumer.partitions_with(value)) for consumer in consumers}
    wait_until(lambda: f"the consumers read '{value}' from all partitions; unread: {unread()}",
               lambda: not any(unread().values()), 60, 0.2)


def test_consumers_read_all_partitions_after_a_preferred_election(cluster, jvm):
    trio = Trio(cluster, jvm, Quorum(cluster, jvm, ["hayward"] * 3))
    topic = trio.create([(1, 2, 3), (1, 3, 2)] * (PARTITIONS // 2))
    hayward("replicas", "demote", 1, "--yes", "--bootstrap-server", trio.bootstrap, check=True)
    trio.wait_for(topic, lambda parts: all(part["leader"] in (2, 3) for part in parts.values()))
    since = trio.end_offset()
    write_to_each_partition(trio, topic, "before")
    with contextlib.ExitStack() as stack:
        consumers = [stack.enter_context(Consumer(each, trio.bootstrap, topic, cluster.folder)) for each in RELEASES]
        wait_until_read(consumers, "before")
        trio.wait_in_sync(topic)
        hayward("replicas", "restore", 1, "--yes", "--bootstrap-server", trio.bootstrap, check=True)

        trio.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
        trio.wait_for(topic, lambda parts: all(part["leader"] == 1 for part in parts.values()))
        write_to_each_partition(trio, topic, "after")
        wait_until_read(consumers, "after")

    changes = [record["data"] for record in trio.records("PartitionChangeRecord", topic, since)]
    new_epochs = collections.Counter(change["partitionId"] for change in changes if change.get("leader", -2) != -2)
    assert new_epochs == dict.fromkeys(range(PARTITIONS), 1)
