"""A late broker may have missed a partition's new leader, so Hayward ignores its answers to probes for a while after one.
Tests and benchmarks wait for the end of that time, because their own preparations would otherwise decide the result."""
import time

REMEMBERED_S = 63
CONFIRMED_S = 5


def wait_until_confirmed():
    """This is enough if Hayward leads and a standby survives. Each broker's next heartbeat says what it has applied, and the standbys
    ask the leader for that every second."""
    time.sleep(CONFIRMED_S)


def wait_until_forgotten(records):
    """`records` are the end of the metadata log."""
    times = [record["timestamp"] / 1000 for record in records
             if record["type"] in ("PartitionRecord", "PartitionChangeRecord") and record["data"].get("leader", -2) != -2]
    time.sleep(max(0, max(times, default=0) + REMEMBERED_S + 1 - time.time()))
