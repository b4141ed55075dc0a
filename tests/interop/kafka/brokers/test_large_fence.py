"""A leader must learn that a follower is fenced no later than that it has left the ISR. Otherwise it goes on waiting for it.

A slow disk hides a divided fence, because one commit then has all its batches. So the controllers' files are in memory."""
import pathlib
import subprocess
import tempfile

import pytest

from tests.harness.cluster import Cluster
from tests.harness.quorum import Quorum
from tests.harness.trio import Trio

pytestmark = pytest.mark.slow(reason="CI keeps the simulators, the soak, test_leaderships.py and test_leases.py")
PARTITIONS = 3000


@pytest.fixture
def in_memory(jvm):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        cluster = Cluster(pathlib.Path(folder), jvm)
        yield cluster
        cluster.end()


def test_a_record_that_waits_for_a_frozen_follower_is_acknowledged_at_its_fence(cluster, in_memory, jvm):
    trio = Trio(cluster, jvm, Quorum(in_memory, jvm, ["hayward"] * 3), {"replica.lag.time.max.ms": 600_000})
    topic = trio.create([(1, 2)] * PARTITIONS)

    def produce(timeout_s):
        """Any second attempt would wake the leader."""
        subprocess.run(["kcat", "-P", "-b", trio.brokers[1].bootstrap, "-t", topic, "-p", "0", "-X", "request.timeout.ms=300000",
                        "-X", "socket.timeout.ms=300000"], input=b"record", check=True, timeout=timeout_s)
    produce(180)
    trio.brokers[2].pause()
    produce(45)
