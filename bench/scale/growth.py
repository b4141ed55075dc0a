"""One voter that is empty, or has many partitions, topics or ACLs. Each function fills one cluster for all its figures."""
import bisect
import math
import time
from typing import Any

from bench.common import crowd, messages, servers, watch
from bench.scale.lab import Lab, Sampler, percentile
from tests.harness import wire

TOPIC_PARTITIONS, BROKERS = 100, 40


def start(at: Lab, idle_s: int) -> None:
    with at.bench.server(at.kind) as server:
        ready_s = at.bench.start(server)[1]
        time.sleep(idle_s)
        cpu = watch.CpuClock(server.process.pid)
        time.sleep(idle_s)
        at.note(start_s=ready_s, resident_mb=watch.resident_mb(server.process.pid), cpu_percent=100 * cpu.share())


def restart_and_fence(at: Lab, server: Any, partitions: int) -> None:
    """After a restart, the leases of all brokers end together. The fencing is over when each partition has got a record
    and the controller has become quiet."""
    expected = servers.describe(server.port)["high_watermark"] + partitions
    at.restart(server, session_ms=1500)
    servers.reset_peak(server)
    sampler = Sampler(server.port)
    readings: list[tuple[float, float, int]] = []  # the time, the CPU time and the high watermark

    def is_quiet(seconds: float, most_cpu_s: float) -> bool:
        now, cpu_s, end = readings[-1]
        later = bisect.bisect(readings, (now - seconds,))
        return later > 0 and readings[later - 1][2] == end >= expected and cpu_s - readings[later - 1][1] < most_cpu_s

    def observe() -> crowd.Script:
        while not readings or not (is_quiet(0.5, 0.35) or is_quiet(10, math.inf)) or not sampler.samples:
            end = wire.described((yield wire.describe_quorum()))["high_watermark"]
            readings.append((time.monotonic(), servers.cpu_s(server), end))
            yield time.monotonic() + 0.01

    crowd.run(server.port, [observe()], sampler.scripts())
    last = next(reading for reading in readings if reading[2] == readings[-1][2])
    first = max(reading for reading in readings if reading[2] == readings[0][2] and reading <= last)
    at.note(fence_s=last[0] - first[0], peak_mb=servers.peak_mb(server), heartbeats_p99_9_ms=percentile(sampler.ms(first[0], last[0]), 99.9))


def partitions(at: Lab, size: int) -> None:
    with at.server() as server:
        servers.add_brokers(server.port, range(100, 99 + BROKERS))
        at.warm_up(server)
        at.note(create_s=at.create(server, size // TOPIC_PARTITIONS, TOPIC_PARTITIONS, 4)["seconds"])
        servers.settle(server)
        if at.kind == "java":  # while it fences the brokers, it answers other heartbeats with REQUEST_TIMED_OUT
            at.restart(server)
        else:
            restart_and_fence(at, server, size)


def in_thousands(size: int) -> list[range]:
    return [range(first, min(size, first + 1000)) for first in range(0, size, 1000)]


def topics(at: Lab, size: int) -> None:
    requests = iter([messages.create_topics((f"topic-{n}" for n in part), 1) for part in in_thousands(size)])

    def client() -> crowd.Script:
        for request in requests:
            messages.created_id((yield request))

    with at.server() as server:
        servers.add_brokers(server.port, range(BROKERS))
        at.warm_up(server)
        begun = time.monotonic()
        crowd.run(server.port, [client(), client()], kept_bytes=200)
        at.note(create_s=time.monotonic() - begun)
        servers.settle(server)
        at.restart(server)


AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


def acls(at: Lab, size: int) -> None:
    requests = [messages.acls(part) for part in in_thousands(size)]
    with at.server(AUTHORIZER) as server:
        begun = time.monotonic()
        for answer in crowd.ask_all(server.port, requests, 2):
            messages.first_succeeded(answer)
        at.note(create_s=time.monotonic() - begun)
        servers.settle(server)
        at.restart(server)


def describe_acls(at: Lab, size: int) -> None:
    """One client asks for all ACLs, again and again. Java's first ten answers are a warm-up."""
    def describe() -> crowd.Script:
        found.append(messages.described_resources((yield messages.describe_acls())))

    found: list[int] = []
    with at.server(AUTHORIZER) as server:
        for answer in crowd.ask_all(server.port, map(messages.acls, in_thousands(size)), 2):
            messages.first_succeeded(answer)
        while found.count(size) < (10 if at.kind == "java" else 1):  # Java's authorizer learns of an ACL after the response
            crowd.run(server.port, [describe()], kept_bytes=200)
        servers.settle(server)
        watch.wait_idle(server.process.pid, 5, 0.2)
        for _ in range(at.sizes.repeats):
            cpu_s = servers.cpu_s(server)
            crowd.run(server.port, [describe()], kept_bytes=200)
            assert found[-1] == size, f"expected {size} ACLs in the response, found {found[-1]}"
            at.note(cpu_ms=1000 * (servers.cpu_s(server) - cpu_s))
