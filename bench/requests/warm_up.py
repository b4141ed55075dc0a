"""Prepares a server for a measurement. Java compiles its code while it runs, so a cold controller is several times slower
than one in production. A warm-up that leaves metadata behind is the same for all kinds of servers."""
import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from bench.common import controllers, crowd, fetchers, messages, servers, watch

Figures = dict[str, Any]
WARM_PERCENT = 10
TOPIC_OF_LOAD = re.compile(rb"(.)(load-[0-9a-f]{8}-[0-9-]+)", re.DOTALL)  # the length plus 1, the name, and perhaps more digits


def until_warm(work: Callable[[], Figures], server: Any, most_rounds: int) -> Figures:
    """Repeats the work while Java is still compiling its code, which also happens again after other work. Returns the last
    figures, with the percentage of the voters' CPU time that the compiler took in that round."""
    def clocks() -> tuple[float, float]:
        pids = server.process.pid, *server.follower_pids
        return sum(map(watch.compiler_s, pids)), sum(map(watch.cpu_s, pids))

    for _ in range(most_rounds):
        before = clocks()
        figures = work()
        compiler_s, all_s = (now - then for now, then in zip(clocks(), before))
        if 100 * compiler_s < WARM_PERCENT * all_s:
            break
    return figures | ({"compiler_percent": 100 * compiler_s / all_s} if server.kind == "java" else {})


def unregister(server: Any, brokers: Iterable[int]) -> None:
    if server.kind != "floor":
        crowd.ask_all(server.port, map(messages.unregister, brokers), 40)


@contextlib.contextmanager
def removing(server: Any, brokers: range) -> Iterator[None]:
    """Also after a failure, because the leases of these brokers would keep the next load from registering."""
    try:
        yield
    finally:
        with watch.time_limit(120):
            unregister(server, brokers)


def delete(server: Any, topics: Sequence[str]) -> None:
    for answer in crowd.ask_all(server.port, (messages.delete_topic(*topics[at:at + 100]) for at in range(0, len(topics), 100))):
        messages.deleted(answer)


def create(bench: controllers.Bench, server: Any, topics: int, partitions: int, clients: int) -> controllers.LoadReport:
    """Creates topics. Each load needs new brokers, because the earlier ones still have their leases."""
    count = max(3, bench.threads)
    server.brokers = range(server.brokers.stop, server.brokers.stop + count)
    return bench.load(server, "--phases", "register,unfence,create", "--brokers", count, "--first-id", server.brokers.start,
                      "--topics", topics, "--partitions", partitions, "--replication-factor", 3, "--clients", clients)


def create_and_delete(bench: controllers.Bench, server: Any, topics: int, partitions: int, clients: int, trace_s: float = 0.005) -> dict[str, Any]:
    """Afterwards, the server has the same metadata as before. Returns the phase `create`, with `all_cpu_s` of the server
    and its followers in it. Their clocks are read every `trace_s`."""
    since = None if server.kind == "floor" else servers.describe(server.port)["high_watermark"]
    with watch.CpuTrace(server.process.pid, trace_s, server.follower_pids) as cpu:
        report = create(bench, server, topics, partitions, clients)
    phase = report.phases["create"]
    if since is not None:
        quorum = servers.describe(server.port)
        log = fetchers.batches_between(server.port, quorum["epoch"], since, quorum["high_watermark"])
        names = [name[:size[0] - 1].decode() for size, name in TOPIC_OF_LOAD.findall(log)]
        delete(server, names)
        unregister(server, server.brokers)
        for pid in (server.process.pid, *server.follower_pids):
            watch.wait_idle(pid, 5, 0.2 if server.kind == "java" else 0.02)
        assert len(names) == topics, f"expected {topics} new topics in the log, found {len(names)}; errors: {phase['errors']}"
    return {**phase, "all_cpu_s": cpu.during(phase, with_others=True), "failures": report.failures}


def create_topics(bench: controllers.Bench, server: Any, topics: int) -> None:
    """So many topics stay."""
    if server.kind != "floor":
        create(bench, server, topics, partitions=2, clients=64)
        create_and_delete(bench, server, topics // 5, partitions=10, clients=64)
