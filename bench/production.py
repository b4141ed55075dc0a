"""The measurements of side_by_side.py with three voters, mutual TLS and the authorizer (trios.py).

The voters and the load share the cores, which distorts latencies and rates. So each row also has CPU times."""
import contextlib
import statistics
import time
from collections.abc import Iterator
from typing import Any

from bench import controllers, rows, trios, warm_up, watch
from bench.scaling import crowd, lab, messages, traffic
from tests.harness import certificates

Figures = dict[str, Any]
NAME = "three voters"
KINDS = ("hayward", "baseline", "java_linger_0", "floor")
ISR_BROKERS = range(3)
JAVA_WARM_UP_S = 150


def prepare(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> None:
    """Java's leader and followers get each kind of request until they have compiled their code."""
    is_java = trio.kind == "java_linger_0"
    for brokers in (10, 30, 100) if is_java else ():  # a cold Java needs longer for 300 handshakes than the load waits
        bench.load(trio, "--brokers", brokers, "--duration", 1)
        warm_up.unregister(bench, trio)
    warm_up.send_heartbeats(bench, trio, sizes.brokers)
    warm_up.create_topics(bench, trio, sizes.resident_topics)
    for _ in range(3 if is_java else 0):
        warm_up.create_and_delete(bench, trio, sizes.load_topics // 2, partitions=10, clients=16)
    for _ in range(3 if is_java else 0):
        alter_on(bench, trio, sizes)
    for pid in trio.follower_pids if is_java else ():
        watch.wait_idle(pid, window_s=0.2)


@contextlib.contextmanager
def warm_trio(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Iterator[trios.Trio]:
    @contextlib.contextmanager
    def new() -> Iterator[trios.Trio]:
        with trios.running(bench, kind) as trio:
            prepare(bench, trio, sizes)
            yield trio

    with bench.kept((NAME, kind), new) as trio:
        yield trio


@contextlib.contextmanager
def with_brokers(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Iterator[trios.Trio]:
    """The brokers of one load are removed afterwards, also after a failure."""
    with warm_trio(bench, kind, sizes) as trio:
        try:
            yield trio
        finally:
            with watch.time_limit(30):
                warm_up.unregister(bench, trio, range(warm_up.FIRST_ID, warm_up.FIRST_ID + sizes.brokers))


def named(figures: Figures) -> Figures:
    """A refused request is cheap, so its time must not become a result."""
    failures = {name: count for name, count in figures.items() if name.endswith("_failures") and count}
    assert not failures, f"expected that every request succeeds, found {failures}"
    return {f"production_{name}": value for name, value in figures.items()}


def heartbeats(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Figures:
    with with_brokers(bench, kind, sizes) as trio:
        return named(rows.heartbeats_on(bench, trio, sizes, 10_000))


def connect(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Figures:
    with with_brokers(bench, kind, sizes) as trio:
        return named(rows.connect_on(bench, trio, sizes.brokers, warm_up.FIRST_ID))


def create_one(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Figures:
    with warm_trio(bench, kind, sizes) as trio:
        phase = warm_up.create_and_delete(bench, trio, sizes.one_client_topics, partitions=1, clients=1, trace_s=0.01)
    return named({"create_one_per_s": phase["rate_per_s"], "create_one_failures": phase["failures"], "create_one_curve": phase["curve_us"],
                  **{f"create_one_{p}_us": phase["latency_us"][p] for p in ("p50", "p99")},
                  "create_one_cpu_us": 1e6 * phase["cpu_s"] / phase["ok"], "create_one_all_cpu_us": 1e6 * phase["all_cpu_s"] / phase["ok"]})


def create_many(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Figures:
    with warm_trio(bench, kind, sizes) as trio:
        return named(rows.create_many_on(bench, trio, sizes))


def alter_on(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> Figures:
    """The first requests are a warm-up. The CPU times include one handshake."""
    name, tls = f"bulk-{time.monotonic_ns()}", certificates.context(bench.admin)
    tls.set_ecdh_curve("prime256v1")  # some systems prefer P-384, which is much slower
    isr = list(lab.add_brokers(trio.port, ISR_BROKERS).items())
    topic = messages.created_id(crowd.ask_all(trio.port, [messages.create_topics([name], sizes.altered_partitions, dict(isr))])[0])
    warm, measured = range(10), range(10, 60)
    traffic.alter_repeatedly(trio.tls_port, topic, sizes.altered_partitions, isr, warm, tls)
    clocks = [watch.CpuClock(pid) for pid in (trio.process.pid, *trio.follower_pids)]
    took_ms = traffic.alter_repeatedly(trio.tls_port, topic, sizes.altered_partitions, isr, measured, tls)
    cpu_ms = [1000 * clock.used()[0] / len(measured) for clock in clocks]
    if trio.kind != "floor":
        messages.deleted(crowd.ask_all(trio.port, [messages.delete_topic(name)])[0])
    warm_up.unregister(bench, trio, ISR_BROKERS)
    return {"alter_p50_ms": statistics.median(took_ms), "alter_cpu_ms": cpu_ms[0], "alter_all_cpu_ms": sum(cpu_ms)}


def alter(bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Figures:
    with warm_trio(bench, kind, sizes) as trio:
        return named(alter_on(bench, trio, sizes))


ROWS = (  # as in rows.py
    (f"{NAME}: heartbeats, 10,000/s", KINDS, heartbeats, 4.5),
    (f"{NAME}: 300 brokers connect", KINDS, connect, 1.5),
    (f"{NAME}: create, one client", KINDS, create_one, 1.5),
    (f"{NAME}: create, 16 clients", KINDS, create_many, 6),
    (f"{NAME}: AlterPartition", KINDS, alter, 1.5),
)
