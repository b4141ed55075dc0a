"""Three controllers on a bad machine keep their leader.

All cores are busy, and a client creates topics. About every 3 s, the leader, a follower or all nodes are stopped for 100 ms. A relay delays the
bytes between the nodes by 0 to 50 ms in each direction. Each sync takes 300 ms longer, which needs the epoll backend."""
import contextlib
import os
import pathlib
import random
import time

import pytest

from tests.harness import beside, model_brokers, processes, quorum, relay, slow_disk
from tests.harness.cluster import Cluster

PAUSE_S, JITTER_S, SYNC_MS = 0.1, 0.05, 300


def pause_some(voters: quorum.Quorum) -> None:
    nodes, leader = list(voters.nodes.values()), voters.leader(120)
    chosen = random.choice([[leader], [random.choice([node for node in nodes if node is not leader])], nodes])
    for node in chosen:
        node.pause()
    time.sleep(PAUSE_S)
    for node in chosen:
        node.resume()


def soak(folder: pathlib.Path, minutes: float, busy_cores: int) -> dict[str, int]:
    with contextlib.ExitStack() as stack:
        cluster, disks = Cluster(folder, None), slow_disk.SlowDisks(folder)
        stack.callback(cluster.end)
        voters = relay.RelayedQuorum(cluster, None, ["hayward"] * 3, make=disks.make)
        stack.callback(voters.close)
        stack.callback(model_brokers.ModelBrokers(voters.addresses, [1], processes.CLUSTER_ID).start_and_wait().stop)
        epoch, creator, pauses = voters.wait_caught_up()["epoch"], voters.creator(), 0
        voters.jitter_s = JITTER_S
        for node in voters.nodes:
            disks.delay(node, SYNC_MS)
        beside.compute(stack, busy_cores)
        end = time.monotonic() + 60 * minutes
        while pauses == 0 or time.monotonic() < end:
            creator.create(120)
            time.sleep(random.uniform(0, 5))
            pause_some(voters)
            pauses += 1
        creator.create(120)
        elections = processes.wait_until("somebody leads", voters.describe, 120)["epoch"] - epoch
        suspicions = sum(node.log().count("has been silent for") for node in voters.nodes.values())
    return {"elections": elections, "pauses": pauses, "suspicions": suspicions, "topics": len(creator.acknowledged)}


@pytest.mark.alone
@pytest.mark.long
def test_a_bad_machine_causes_no_election(tmp_path, tell):
    counts = soak(tmp_path, 3, len(os.sched_getaffinity(0)))
    tell(**counts)
    assert counts["elections"] == 0
