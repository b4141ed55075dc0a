"""The latency of heartbeats: at each rate up to saturation, and at one rate while the controller works. All brokers also fetch the log."""
import concurrent.futures
import contextlib
import itertools
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from bench.common import controllers, crowd, messages, servers, watch
from bench.requests import warm_up
from bench.requests.sizes import Sizes
from bench.requests.warm_up import Figures
from tests.harness import processes

PERCENTILES = ("p50", "p99", "p99_9", "p99_99")
FIRST_ID = 10_000
OWNERS = range(40)  # the brokers that have the partitions
TOPIC_PARTITIONS, TOPICS_PER_S, CREATORS = 100, 100, 10
AT_ONCE, AFTER_CATCHING_UP = ("--phases", "register,unfence"), ("--phases", "register,unfence,steady", "--rate", "1000")
Work = Callable[[Callable[[], bool]], Figures]  # runs beside the heartbeats, and can ask whether they go on


def sweep(bench: controllers.Bench, server: Any, sizes: Sizes, rates: Sequence[int], seconds: float, work: Work | None = None,
          phases: Sequence[str] = AT_ONCE) -> Figures:
    """Returns the figures of each rate that was tried, and those of the work."""
    def has_begun() -> bool:
        return ended.done() or servers.describe(server.port)["high_watermark"] >= offset + 2 * sizes.brokers

    offset, figures = servers.describe(server.port)["high_watermark"] if work else 0, {}
    with warm_up.removing(server, range(FIRST_ID, FIRST_ID + sizes.brokers)), watch.CpuTrace(server.process.pid, 0.25) as cpu, \
            concurrent.futures.ThreadPoolExecutor(1) as thread, \
            bench.loading(server, *phases, "--brokers", sizes.brokers, "--observers", sizes.brokers, "--from-end",
                          "--first-id", FIRST_ID, "--sweep", ",".join(map(str, rates)), "--duration", seconds, "--give-up", 120) as load:
        ended = thread.submit(controllers.finish, load, servers.LONG_S)
        if work:
            processes.wait_until("the brokers are unfenced", has_begun, 300, 0.1)
            figures = work(lambda: not ended.done())
        report = ended.result()
    for rate in rates:
        if phase := report.phases.get(f"sweep/{rate}"):
            found = {f"{name}_ms": phase["latency_us"][name] / 1000 for name in PERCENTILES} | {
                "answered_per_s": phase["rate_per_s"], "cpu_us": 1e6 * cpu.during(phase) / max(1, phase["ok"]), "failed": phase["sent"] - phase["ok"],
                "is_saturated": phase["unanswered"] > 0, "generator_is_limit": phase["generator"]["is_limit"]}
            figures |= {f"{rate}.{name}": value for name, value in found.items()}
    return figures | {"highest_per_s": report.sweep["highest_rate_per_s"] or 0}


def prepare(bench: controllers.Bench, server: Any, sizes: Sizes) -> None:
    """A cold Java needs longer for a thousand handshakes than the load waits, so its first loads are small."""
    if server.kind != "java":
        return
    for brokers in (10, 100):
        with warm_up.removing(server, range(FIRST_ID, FIRST_ID + brokers)):
            bench.load(server, "--brokers", brokers, "--observers", brokers, "--first-id", FIRST_ID, "--duration", sizes.seconds / 6)
    warm_up.until_warm(lambda: sweep(bench, server, sizes, [sizes.busy_rate], sizes.seconds / 2), server, 10)


def curve(bench: controllers.Bench, server: Any, sizes: Sizes) -> Figures:
    """With TLS, the brokers need longer to read each other's registrations than the sweep waits by itself."""
    phases = AFTER_CATCHING_UP if server.client_file else AT_ONCE
    return warm_up.until_warm(lambda: sweep(bench, server, sizes, sizes.rates, sizes.seconds, phases=phases), server, 1)


def at_one_rate(bench: controllers.Bench, server: Any, sizes: Sizes, work: Work | None = None) -> Figures:
    figures = sweep(bench, server, sizes, [sizes.busy_rate], sizes.seconds, work)
    return {name.rpartition(".")[2]: value for name, value in figures.items()}


@contextlib.contextmanager
def deleting(server: Any) -> Iterator[list[str]]:
    """The topics in the list are deleted at the end."""
    names: list[str] = []
    yield names
    warm_up.delete(server, names)
    watch.wait_idle(server.process.pid)


def with_new_topics(bench: controllers.Bench, server: Any, sizes: Sizes) -> Figures:
    """The replicas are on other brokers than those of the load, which can then be removed at once."""
    def work(goes_on: Callable[[], bool]) -> Figures:
        def creator() -> crowd.Script:
            for number in numbers:
                yield begun + number / TOPICS_PER_S
                if not goes_on():
                    return
                names.append(f"new-{number}")
                messages.created_id((yield messages.create_topics(names[-1:], 10, OWNERS[:3])))
        begun, numbers = time.monotonic(), itertools.count()
        crowd.run(server.port, [creator() for _ in range(CREATORS)])
        return {"topics_per_s": len(names) / (time.monotonic() - begun)}

    with warm_up.removing(server, OWNERS[:3]), deleting(server) as names:  # Java cannot unregister a broker with so many partitions
        servers.add_brokers(server.port, OWNERS[:3])
        return at_one_rate(bench, server, sizes, work)


def with_fence(bench: controllers.Bench, server: Any, sizes: Sizes) -> Figures:
    """A broker asks to be fenced, so that both controllers begin at the same moment of the measurement."""
    def work(_: Callable[[], bool]) -> Figures:
        time.sleep(1 + sizes.seconds / 3)
        before = servers.describe(server.port)["high_watermark"]
        crowd.ask_all(server.port, [messages.fence_me(victim, epochs[victim])])
        processes.wait_until("the fence is committed", lambda: servers.describe(server.port)["high_watermark"] > before + sizes.fenced_replicas)
        return {}

    victim, *survivors = brokers = OWNERS[:6]
    with warm_up.removing(server, brokers), deleting(server) as names:
        epochs = servers.add_brokers(server.port, brokers)
        names += (f"fenced-{number}" for number in range(sizes.fenced_replicas // TOPIC_PARTITIONS))
        for answer in crowd.ask_all(server.port, (messages.topic_with(victim, survivors, name, TOPIC_PARTITIONS) for name in names), 8):
            messages.created_id(answer)
        watch.wait_idle(server.process.pid)
        return at_one_rate(bench, server, sizes, work)


def fill(server: Any, partitions: int) -> None:
    servers.add_brokers(server.port, OWNERS)
    names = [f"topic-{number}" for number in range(partitions // TOPIC_PARTITIONS)]
    for answer in crowd.ask_all(server.port, (messages.create_topics(names[at:at + 20], TOPIC_PARTITIONS) for at in range(0, len(names), 20))):
        messages.created_id(answer)


def with_snapshots(bench: controllers.Bench, server: Any, sizes: Sizes) -> Figures:
    """The server has been filled, and its timer starts the snapshots."""
    def work(goes_on: Callable[[], bool]) -> Figures:
        seen = set(server.metadata_log.glob("*.checkpoint"))
        earlier = len(seen)
        while goes_on():
            time.sleep(0.2)
            seen.update(server.metadata_log.glob("*.checkpoint"))
        return {"snapshots": len(seen) - earlier}

    return at_one_rate(bench, server, sizes, work)
