"""Changes of metadata on three voters (trios.py). The voters and the load share the cores, so each kind of work also has its CPU time."""
import ssl
import statistics
import time

from bench.common import controllers, crowd, messages, servers, watch
from bench.requests import warm_up
from bench.requests.sizes import Sizes
from bench.requests.trios import Trio
from bench.requests.warm_up import Figures

ISR_BROKERS, FIRST_ID = range(3), 1000
LEAST_SECONDS, MOST_LOADS = 1.5, 25


def connect(bench: controllers.Bench, trio: Trio, sizes: Sizes) -> Figures:
    """For the floor, nearly all of this CPU time is that of the handshakes in OpenSSL."""
    with warm_up.removing(trio, range(FIRST_ID, FIRST_ID + sizes.connecting_brokers)):
        cpu = watch.CpuClock(trio.process.pid)
        report = bench.load(trio, "--phases", "register,unfence", "--brokers", sizes.connecting_brokers, "--first-id", FIRST_ID)
        cpu_s, seconds = cpu.used()
    return {"ms": 1000 * seconds, "cpu_ms": 1000 * cpu_s, "failed": report.failures}


def create_one(bench: controllers.Bench, trio: Trio, sizes: Sizes) -> Figures:
    phase = warm_up.create_and_delete(bench, trio, sizes.one_client_topics, partitions=1, clients=1, trace_s=0.02)
    return {"failed": phase["failures"], **{f"{name}_ms": phase["latency_us"][name] / 1000 for name in ("p50", "p99")}}


def create_many(bench: controllers.Bench, trio: Trio, sizes: Sizes) -> Figures:
    """One load takes Java seconds, but is too short to measure Hayward. So a server repeats the load until it has worked long
    enough. The topics are deleted after each load, so each has the same work and the same metadata. The deletion, and what a
    server does in the background after the last response, do not count."""
    def total(key: str) -> float:
        return float(sum(phase[key] for phase in phases))

    phases: list[Figures] = []
    while total("seconds") < min(LEAST_SECONDS, sizes.seconds / 10) and len(phases) < MOST_LOADS:
        phases.append(warm_up.create_and_delete(bench, trio, sizes.many_clients_topics, partitions=10, clients=16))
    return {"per_s": 10 * total("ok") / total("seconds"), "cpu_us": 1e6 * total("all_cpu_s") / (10 * total("ok")), "failed": total("failures")}


def alter_repeatedly(port: int, topic: bytes, partitions: int, isr: list[tuple[int, int]], epochs: range,
                     tls: ssl.SSLContext | None = None) -> list[float]:
    """A follower leaves the ISR of all partitions of a leader, and comes back. Returns the milliseconds of each request."""
    took_ms = []

    def leader() -> crowd.Script:
        for epoch in epochs:
            request = messages.alter_partitions(topic, partitions, isr[:2 + epoch % 2], epoch)
            begun = time.monotonic()
            messages.altered((yield request))
            took_ms.append(1000 * (time.monotonic() - begun))
    crowd.run(port, [leader()], tls=tls)
    return took_ms


def alter(bench: controllers.Bench, trio: Trio, sizes: Sizes) -> Figures:
    """The first requests are a warm-up. The CPU time includes one handshake."""
    name, tls = f"bulk-{time.monotonic_ns()}", bench.client_tls()
    warm, measured = range(10), range(10, 60)
    with warm_up.removing(trio, ISR_BROKERS):
        isr = list(servers.add_brokers(trio.port, ISR_BROKERS).items())
        topic = messages.created_id(crowd.ask_all(trio.port, [messages.create_topics([name], sizes.altered_partitions, dict(isr))])[0])
        alter_repeatedly(trio.tls_port, topic, sizes.altered_partitions, isr, warm, tls)
        clocks = [watch.CpuClock(pid) for pid in trio.pids]
        took_ms = alter_repeatedly(trio.tls_port, topic, sizes.altered_partitions, isr, measured, tls)
        cpu_ms = sum(1000 * clock.used()[0] / len(measured) for clock in clocks)
        warm_up.delete(trio, [name] * (trio.kind != "floor"))
    return {"p50_ms": statistics.median(took_ms), "cpu_ms": cpu_ms}


WORKS = {"create_one": create_one, "create_many": create_many, "alter": alter, "connect": connect}


def prepare(bench: controllers.Bench, trio: Trio, sizes: Sizes) -> None:
    """Replication alone needs thousands of commits until Java has compiled it, and is several times slower before."""
    warm_up.create_topics(bench, trio, sizes.resident_topics)
    for work in WORKS.values() if trio.kind == "java" else ():
        warm_up.until_warm(lambda: work(bench, trio, sizes), trio, 10)


def measure(bench: controllers.Bench, trio: Trio, sizes: Sizes) -> Figures:
    figures = {f"{name}.{figure}": value for name, work in WORKS.items()
               for figure, value in warm_up.until_warm(lambda: work(bench, trio, sizes), trio, 3).items()}
    # A refused request is cheap, so its time must not become a result.
    failures = {figure: count for figure, count in figures.items() if figure.endswith(".failed") and count}
    assert not failures, f"expected that every request succeeds, found {failures}"
    return figures
