"""One voter with more and more partitions, brokers, topics or ACLs. Each function fills one cluster for all its figures."""
import bisect
import math
import time
from typing import Any

from bench import watch
from bench.scaling import crowd, lab, messages
from bench.scaling.lab import Lab
from tests.harness import wire

TOPIC_PARTITIONS, BROKERS = 100, 40


def restart_and_fence(at: Lab, server: Any, unit: str, size: int, partitions: int) -> None:
    """After a restart, the leases of all brokers end together. The fencing is over when each partition has got a record
    and the controller has become quiet. While the brokers vary, there is no probe, because it would add CPU time."""
    expected = lab.describe(server.port)["high_watermark"] + partitions
    at.restart(server, unit, size, session_ms=4000 if at.kind == "java" else 1500)
    lab.reset_peak(server)
    probe = lab.Probe(server.port) if unit == "partitions" else None
    readings: list[tuple[float, float, int]] = []  # the time, the CPU time and the high watermark

    def is_quiet(seconds: float, most_cpu_s: float) -> bool:
        now, cpu_s, end = readings[-1]
        later = bisect.bisect(readings, (now - seconds,))
        return later > 0 and readings[later - 1][2] == end >= expected and cpu_s - readings[later - 1][1] < most_cpu_s

    def observe() -> crowd.Script:
        while not readings or not (is_quiet(0.5, 0.35) or is_quiet(10, math.inf)) or (probe and not probe.samples):
            end = wire.described((yield wire.describe_quorum()))["high_watermark"]
            readings.append((time.monotonic(), lab.cpu_s(server), end))
            yield time.monotonic() + 0.01

    crowd.run(server.port, [observe()], probe.scripts() if probe else ())
    last = next(reading for reading in readings if reading[2] == readings[-1][2])
    first = max(reading for reading in readings if reading[2] == readings[0][2] and reading <= last)
    at.note(f"{unit}.fence", size, 1000 * (last[0] - first[0]))
    at.note(f"{unit}.fence_cpu", size, 1000 * (last[1] - first[1]))
    at.note(f"{unit}.peak", size, lab.peak_mb(server))
    if probe:
        at.note_percentile("partitions.heartbeats", size, probe.ms(first[0], last[0]), 99.9)


def partitions(at: Lab, size: int) -> None:
    with at.server() as server:
        lab.add_brokers(server.port, range(100, 99 + BROKERS))
        at.warm_up(server)
        before = lab.proc_number(server, "io", "write_bytes")
        at.note("partitions.create", size, 1000 * at.create(server, size // TOPIC_PARTITIONS, TOPIC_PARTITIONS, 4)["seconds"])
        lab.settle(server)
        at.note("partitions.written", size, (lab.proc_number(server, "io", "write_bytes") - before) / 2**20)
        restart_and_fence(at, server, "partitions", size, size)


def brokers(at: Lab, size: int) -> None:
    with at.server() as server:
        lab.add_brokers(server.port, range(1_000_000, 1_000_000 + size - 2))  # each of the two loads adds one
        at.warm_up(server)
        at.create(server, (at.sizes.fenced_partitions - 10 * at.sizes.requests) // TOPIC_PARTITIONS, TOPIC_PARTITIONS, 4)
        phase = at.create(server, at.sizes.requests, 10, 1)
        at.note("brokers.create", size, phase["latency_us"]["p50"] / 1000, phase["ok"])
        lab.settle(server)
        restart_and_fence(at, server, "brokers", size, at.sizes.fenced_partitions)


def in_thousands(size: int) -> list[range]:
    return [range(first, min(size, first + 1000)) for first in range(0, size, 1000)]


def topics(at: Lab, size: int) -> None:
    requests = iter([messages.create_topics((f"topic-{n}" for n in part), 1) for part in in_thousands(size)])

    def client() -> crowd.Script:
        for request in requests:
            messages.created_id((yield request))

    with at.server() as server:
        lab.add_brokers(server.port, range(BROKERS))
        at.warm_up(server)
        begun = time.monotonic()
        crowd.run(server.port, [client(), client()], kept_bytes=200)
        at.note("topics.create", size, 1000 * (time.monotonic() - begun))
        lab.settle(server)
        at.restart(server, "topics", size)


AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


def acls(at: Lab, size: int) -> None:
    requests = [messages.acls(part) for part in in_thousands(size)]
    with at.server(AUTHORIZER) as server:
        begun = time.monotonic()
        for answer in crowd.ask_all(server.port, requests, 2):
            messages.first_succeeded(answer)
        at.note("ACLs.create", size, 1000 * (time.monotonic() - begun))
        lab.settle(server)
        at.restart(server, "ACLs", size)


def describe_acls(at: Lab, size: int) -> None:
    """One client asks for all ACLs, again and again. Java's first ten answers are a warm-up."""
    def describe() -> crowd.Script:
        begun = time.monotonic()
        found.append(messages.described_resources((yield messages.describe_acls())))
        took_ms.append(1000 * (time.monotonic() - begun))

    found: list[int] = []
    took_ms: list[float] = []
    with at.server(AUTHORIZER) as server:
        for answer in crowd.ask_all(server.port, map(messages.acls, in_thousands(size)), 2):
            messages.first_succeeded(answer)
        while found.count(size) < (10 if at.kind == "java" else 1):  # Java's authorizer learns of an ACL after the response
            crowd.run(server.port, [describe()], kept_bytes=200)
        lab.settle(server)
        watch.wait_idle(server.process.pid, 5, 0.2)
        count, cpu_s = 2 * at.sizes.repeats - 1, lab.cpu_s(server)
        for _ in range(count):
            crowd.run(server.port, [describe()], kept_bytes=200)
        at.note("ACLs.describe_cpu", size, 1000 * (lab.cpu_s(server) - cpu_s) / count, count)
        assert found[-count:] == [size] * count, f"expected {size} ACLs in each response, found {found[-count:]}"
        at.note_percentile("ACLs.describe", size, took_ms[-count:])
