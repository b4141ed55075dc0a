#!/usr/bin/env python3
"""Counts the needless elections of three Hayward controllers on a bad machine, and measures their idle CPU time.

    bench/steady_leader.py --minutes 30 --busy-cores

First, a quorum with default settings runs without clients, for the CPU time. Then a second quorum is disturbed, while a
client creates topics: about every 3 s, the leader, a follower or all nodes are stopped for 100 ms; a relay delays the bytes
between the nodes by 0 to 50 ms in each direction; each sync takes 300 ms longer, which needs the epoll backend.

Writes build/results/steady-leader.{json,md} (or --out). Exits with 1 if there was an election.
"""
import argparse
import contextlib
import ctypes
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from bench import controllers, results  # noqa: E402
from tests.harness import model_brokers, processes, quorum, relay, slow_disk  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402

PAUSE_S, JITTER_S, SYNC_MS = 0.1, 0.05, 300


def cpu_seconds(pid: int) -> float:
    """The CPU time of all threads. /proc counts in ticks of 10 ms, which is too coarse here."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def idle_cpu_percent(folder: pathlib.Path, seconds: float) -> dict[str, float]:
    cluster = Cluster(folder, None)
    try:
        voters = quorum.Quorum(cluster, None, ["hayward"] * 3)
        leader = voters.wait_caught_up()["leader"]
        time.sleep(1)
        begun = time.monotonic()
        before = {n: cpu_seconds(node.process.pid) for n, node in voters.nodes.items()}
        time.sleep(seconds)
        used = {n: round(100 * (cpu_seconds(node.process.pid) - before[n]) / (time.monotonic() - begun), 3)
                for n, node in voters.nodes.items()}
        return {"leader": used.pop(leader), "follower": max(used.values())}
    finally:
        cluster.end()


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
        for _ in range(busy_cores):
            stack.callback(stack.enter_context(subprocess.Popen([sys.executable, "-c", "while True: pass"])).kill)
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


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=30, help="how long the quorum is disturbed; default: %(default)s")
    parser.add_argument("--idle-seconds", type=float, default=30, help="how long the CPU time is measured; default: %(default)s")
    parser.add_argument("--busy-cores", action="store_true", help="also run an endless loop for each core")
    results.add_options(parser, "steady-leader")
    options = parser.parse_args()
    load_before, busy = controllers.load_average(), len(os.sched_getaffinity(0)) if options.busy_cores else 0
    with tempfile.TemporaryDirectory() as folder:
        idle = idle_cpu_percent(pathlib.Path(folder) / "idle", options.idle_seconds)
        counts = soak(pathlib.Path(folder), options.minutes, busy)
    conditions = results.conditions(load_before, minutes=options.minutes, busy_cores=busy, note=options.note)
    text = (f"{counts['elections']} elections in {options.minutes:g} minutes with {counts['pauses']} pauses of {PAUSE_S * 1000:g} ms, "
            f"{JITTER_S * 1000:g} ms of jitter, syncs of {SYNC_MS} ms and {busy} endless loops. A voter missed the leader "
            f"{counts['suspicions']} times, and {counts['topics']} topics were created. In {options.idle_seconds:g} idle seconds, "
            f"the leader used {idle['leader']} % of a core, and a follower at most {idle['follower']} %. "
            + results.conditions_text("bench/steady_leader.py", conditions))
    results.write(options.out, {"conditions": conditions, "idle_cpu_percent": idle, **counts},
                  f"# A quorum on a bad machine\n\n{results.paragraph(text)}\n")
    return 1 if counts["elections"] else 0


if __name__ == "__main__":
    sys.exit(main())
