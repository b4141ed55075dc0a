"""The measurements of side_by_side.py with three voters, mutual TLS and the authorizer (trios.py).

The voters and the load share the cores, which distorts latencies and rates. So each row also has CPU times."""
import contextlib
import functools
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

from bench import controllers, rows, trios, warm_up, watch
from bench.scaling import crash, crowd, lab, messages, traffic
from tests.harness import certificates, processes

Figures = dict[str, Any]
Work = Callable[[controllers.Bench, trios.Trio, rows.Durations], Figures]
NAME, JAVA = "three voters", "java_linger_0"
KINDS = ("hayward", "baseline", JAVA, "floor")
ISR_BROKERS, FIRST_WATCHED = range(3), 7000
JAVA_WARM_UP_S = 240
WARM_PERCENT, WARM_UP_ROUNDS, MEASURED_ROUNDS = 10, 10, 3


@contextlib.contextmanager
def removing_brokers(bench: controllers.Bench, trio: trios.Trio, brokers: range) -> Iterator[None]:
    """Also after a failure, because their leases would keep the next load from registering."""
    try:
        yield
    finally:
        with watch.time_limit(30):
            warm_up.unregister(bench, trio, brokers)


@contextlib.contextmanager
def with_lines(bench: controllers.Bench, trio: trios.Trio, count: int) -> Iterator[None]:
    """Hayward keeps a line to each real broker, but the brokers of the load have no port. So as many idle brokers have one."""
    ids = range(FIRST_WATCHED, FIRST_WATCHED + count if trio.kind in rows.BUILDS else 0)
    with contextlib.ExitStack() as stack, removing_brokers(bench, trio, ids):
        brokers = [stack.enter_context(contextlib.closing(crash.Broker(node, trio.port, reserves_port=False))) for node in ids]
        for broker in brokers:
            broker.has_ended.set()  # its lease lasts without heartbeats
        processes.wait_until("each broker has a line", lambda: all(broker.has_line() for broker in brokers))
        yield


def heartbeats(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> Figures:
    with with_lines(bench, trio, sizes.brokers), removing_brokers(bench, trio, range(warm_up.FIRST_ID, warm_up.FIRST_ID + sizes.brokers)):
        return dict(rows.heartbeats_on(bench, trio, sizes, 10_000))


def connect(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> Figures:
    with removing_brokers(bench, trio, range(warm_up.FIRST_ID, warm_up.FIRST_ID + sizes.brokers)):
        return dict(rows.connect_on(bench, trio, sizes.brokers, warm_up.FIRST_ID))


def create_one(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> Figures:
    phase = warm_up.create_and_delete(bench, trio, 5 * sizes.one_client_topics, partitions=1, clients=1, trace_s=0.02)
    return {"create_one_per_s": phase["rate_per_s"], "create_one_failures": phase["failures"], "create_one_curve": phase["curve_us"],
            **{f"create_one_{p}_us": phase["latency_us"][p] for p in ("p50", "p99")},
            "create_one_cpu_us": 1e6 * phase["cpu_s"] / phase["ok"], "create_one_all_cpu_us": 1e6 * phase["all_cpu_s"] / phase["ok"]}


def alter(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> Figures:
    """The first requests are a warm-up. The CPU times include one handshake."""
    name, tls = f"bulk-{time.monotonic_ns()}", certificates.context(bench.admin)
    tls.set_ecdh_curve("prime256v1")  # some systems prefer P-384, which is much slower
    warm, measured = range(10), range(10, 60)
    with removing_brokers(bench, trio, ISR_BROKERS):
        isr = list(lab.add_brokers(trio.port, ISR_BROKERS).items())
        topic = messages.created_id(crowd.ask_all(trio.port, [messages.create_topics([name], sizes.altered_partitions, dict(isr))])[0])
        traffic.alter_repeatedly(trio.tls_port, topic, sizes.altered_partitions, isr, warm, tls)
        clocks = [watch.CpuClock(pid) for pid in trio.pids]
        took_ms = traffic.alter_repeatedly(trio.tls_port, topic, sizes.altered_partitions, isr, measured, tls)
        cpu_ms = [1000 * clock.used()[0] / len(measured) for clock in clocks]
        if trio.kind != "floor":
            messages.deleted(crowd.ask_all(trio.port, [messages.delete_topic(name)])[0])
    return {"alter_p50_ms": statistics.median(took_ms), "alter_cpu_ms": cpu_ms[0], "alter_all_cpu_ms": sum(cpu_ms)}


def until_warm(work: Work, bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations, most_rounds: int) -> tuple[Figures, float]:
    """Repeats the work while Java is still compiling its code, which also happens again after other work. Returns the last
    figures, and the percentage of the voters' CPU time that the compiler took in that round."""
    def clocks() -> tuple[float, float]:
        return sum(map(watch.compiler_s, trio.pids)), sum(map(watch.cpu_s, trio.pids))

    for _ in range(most_rounds):
        before = clocks()
        figures = work(bench, trio, sizes)
        compiler_s, all_s = (now - then for now, then in zip(clocks(), before))
        if 100 * compiler_s < WARM_PERCENT * all_s:
            break
    return figures, 100 * compiler_s / all_s


def prepare(bench: controllers.Bench, trio: trios.Trio, sizes: rows.Durations) -> None:
    """Java repeats each measurement until it has compiled that code. Replication alone needs thousands of commits for this,
    and is several times slower before."""
    for brokers in (10, 30, 100) if trio.kind == JAVA else ():  # a cold Java needs longer for 300 handshakes than the load waits
        bench.load(trio, "--brokers", brokers, "--duration", 1)
        warm_up.unregister(bench, trio)
    warm_up.send_heartbeats(bench, trio, sizes.brokers)
    warm_up.create_topics(bench, trio, sizes.resident_topics)
    for work in (create_one, rows.create_many_on, alter, connect, heartbeats) if trio.kind == JAVA else ():
        until_warm(work, bench, trio, sizes, WARM_UP_ROUNDS)


def measure(name: str, work: Work, bench: controllers.Bench, kind: str, sizes: rows.Durations) -> Figures:
    @contextlib.contextmanager
    def new() -> Iterator[trios.Trio]:
        with trios.running(bench, kind) as trio:
            prepare(bench, trio, sizes)
            yield trio

    with bench.kept((NAME, kind), new) as trio:
        figures, percent = until_warm(work, bench, trio, sizes, MEASURED_ROUNDS)
    # A refused request is cheap, so its time must not become a result.
    failures = {figure: count for figure, count in figures.items() if figure.endswith("_failures") and count}
    assert not failures, f"expected that every request succeeds, found {failures}"
    if kind == JAVA:
        figures[f"{name}_compiler_percent"] = percent
    return {f"production_{figure}": value for figure, value in figures.items()}


ROWS = (  # as in rows.py
    (f"{NAME}: heartbeats, 10,000/s", KINDS, functools.partial(measure, "heartbeats", heartbeats), 4.5),
    (f"{NAME}: 300 brokers connect", KINDS, functools.partial(measure, "connect", connect), 1.5),
    (f"{NAME}: create, one client", KINDS, functools.partial(measure, "create_one", create_one), 2.5),
    (f"{NAME}: create, 16 clients", KINDS, functools.partial(measure, "create_many", rows.create_many_on), 5),
    (f"{NAME}: AlterPartition", KINDS, functools.partial(measure, "alter", alter), 1.5),
)
