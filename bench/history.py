#!/usr/bin/env python3
"""Compares the time and the memory of `hayward history` with those of a controller's start on the same log.

    bench/history.py [--megabytes 100] [--runs 5] [--logs partitions,topics,churn,configs,acls]

A controller writes each log, without a snapshot. Then the start and each view of the history take turns. The history has no filter
and goes to /dev/null, and the page cache is warm. Prints a table of the medians. Needs a release build of `hayward`.
"""
import argparse
import itertools
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import watch  # noqa: E402
from tests.harness import processes, wire  # noqa: E402
from tests.harness.incidents import create_topics, set_config  # noqa: E402
from tests.harness.large_cluster import ALLOW, CREATE_ACLS, LITERAL, READ, TIMEOUT, TOPIC, array, request  # noqa: E402
from tests.harness.model_brokers import ModelBrokers  # noqa: E402

SETTINGS = {"metadata.log.max.record.bytes.between.snapshots": 1 << 30, "broker.session.timeout.ms": 3_600_000,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
VIEWS: dict[str, list[str]] = {"list": [], "--json": ["--json"], "--net": ["--net"], "--undo": ["--undo"]}
DELETE_TOPICS, PER_REQUEST = (20, 4), 2000


def large_topics() -> Iterator[bytes]:
    for first in itertools.count(0, 50):
        yield create_topics(range(first, first + 50), 100, 3)


def small_topics() -> Iterator[bytes]:
    for first in itertools.count(0, PER_REQUEST):
        yield create_topics(range(first, first + PER_REQUEST), 1, 3)


def configs() -> Iterator[bytes]:
    """Every record is a change."""
    yield create_topics(range(PER_REQUEST), 3, 3)
    for value in itertools.count(1000):
        yield set_config(range(PER_REQUEST), str(value))


def acls() -> Iterator[bytes]:
    def acl(i: int) -> bytes:
        resource = bytes([TOPIC]) + wire.text(f"topic-of-team-{i // 3}") + bytes([LITERAL])
        return resource + wire.text(f"User:application-{i}") + wire.text("*") + bytes([READ, ALLOW])
    for first in itertools.count(0, PER_REQUEST):
        yield request(CREATE_ACLS, array(map(acl, range(first, first + PER_REQUEST))))


def short_lived_topics() -> Iterator[bytes]:
    """The log is long, but the metadata stays small."""
    for first in itertools.count(0, 500):
        names = range(first, first + 500)
        yield create_topics(names, 10, 3)
        yield request(DELETE_TOPICS, wire.varint(len(names) + 1), *(wire.text(f"topic-of-team-{i}") for i in names), TIMEOUT)


LOGS: dict[str, Callable[[], Iterator[bytes]]] = {"partitions": large_topics, "topics": small_topics, "churn": short_lived_topics,
                                                  "configs": configs, "acls": acls}


def peak_mb(pid: int) -> float:
    """The most resident memory that the process has had; 0 after its end."""
    _, found, rest = pathlib.Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")
    return int(rest.split()[0]) * 1024 / 1e6 if found else 0


def start(controller: Any) -> tuple[float, float]:
    """Returns the seconds until it is active, and its peak."""
    begun = time.monotonic()
    controller.start()
    watch.wait_active(controller.port, controller.alive)
    return time.monotonic() - begun, peak_mb(controller.process.pid)


def history(controller: processes.Hayward, flags: list[str]) -> tuple[float, float]:
    """The peak is polled, because that of getrusage() includes the memory of this script."""
    command = [str(processes.HAYWARD), "history", "--from", str(controller.data), "--since-offset", "0", *flags]
    begun, peak = time.monotonic(), 0.0
    child = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    while child.poll() is None:
        peak = max(peak, peak_mb(child.pid))
        time.sleep(0.002)
    assert child.returncode == 0, command
    return time.monotonic() - begun, peak


def fill(controller: processes.Hayward, requests: Iterator[bytes], megabytes: float) -> None:
    controller.format()
    start(controller)
    ModelBrokers([(controller.host, controller.port)], range(1, 13), processes.CLUSTER_ID, 0.1).start_and_wait().stop()
    size = 0
    while size < megabytes * 1e6:
        wire.ask(controller.port, next(requests), 120)
        before, size = size, sum(path.stat().st_size for path in controller.segments())
        assert size > before, controller.log()
    controller.stop()


def measure(controller: processes.Hayward, runs: int) -> list[str]:
    samples: dict[str, list[tuple[float, float]]] = {name: [] for name in ("start", *VIEWS)}
    for _ in range(runs):
        samples["start"].append(start(controller))
        controller.stop()
        for name, flags in VIEWS.items():
            samples[name].append(history(controller, flags))
    (seconds, memory), *views = [[statistics.median(column) for column in zip(*each)] for each in samples.values()]
    return [f"{seconds:.2f} s, {memory:.0f} MB", *(f"{s / seconds:.1f}, {mb / memory:.1f}" for s, mb in views)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--megabytes", type=float, default=100)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--logs", default=",".join(LOGS))
    parser.add_argument("--keep", type=pathlib.Path, help="keep the logs in this folder, and use those that it has")
    arguments = parser.parse_args()
    print("| log | start |", " | ".join(VIEWS), "|\n|---|" + "--:|" * (len(VIEWS) + 1))
    with tempfile.TemporaryDirectory(prefix="hayward-history-") as temporary:
        for name in arguments.logs.split(","):
            controller = processes.Hayward((arguments.keep or pathlib.Path(temporary)) / name, settings=SETTINGS)
            try:
                if not controller.data.exists():
                    fill(controller, LOGS[name](), arguments.megabytes)
                print("|", " | ".join([name, *measure(controller, arguments.runs)]), "|", flush=True)
            finally:
                controller.kill()


if __name__ == "__main__":
    main()
