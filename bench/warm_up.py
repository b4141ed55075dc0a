"""Prepares a server for a measurement. Java compiles its code while it runs, so a cold controller is several times slower
than one in production. A warm-up that leaves metadata behind is the same for all kinds of servers."""
import re
from collections.abc import Sequence
from typing import Any

from bench import controllers, fetchers, ratios, watch
from bench.scaling import crowd, messages
from tests.harness import wire

BROKERS, FIRST_ID = 300, 1000
JAVA_ROUNDS, ROUND_SECONDS = 4, 4.0
TOPICS = 15_000
TOPIC_OF_LOAD = re.compile(rb"(.)(load-[0-9a-f]{8}-[0-9-]+)", re.DOTALL)  # the length plus 1, the name, and perhaps more digits


def describe(bench: controllers.Bench, server: Any) -> dict[str, Any]:
    return wire.described(wire.ask(server.port, wire.describe_quorum(), 30, tls=server.tls))


def unregister(bench: controllers.Bench, server: Any, brokers: Sequence[int] = range(FIRST_ID, FIRST_ID + BROKERS)) -> None:
    """Removes the brokers of a load, so that their leases do not end during the next one."""
    if server.kind == "floor":
        return
    numbers = iter(brokers)

    def client() -> crowd.Script:
        for broker in numbers:
            yield messages.unregister(broker)

    crowd.run(server.port, [client() for _ in range(40)], tls=server.tls)


def start(bench: controllers.Bench, server: Any) -> None:
    if server.kind == "floor":
        server.start()
        watch.wait_listening(server.port, server.alive)
    else:
        bench.start(server)


def with_heartbeats(bench: controllers.Bench, server: Any) -> None:
    start(bench, server)
    send_heartbeats(bench, server, BROKERS)


def send_heartbeats(bench: controllers.Bench, server: Any, brokers: int) -> None:
    """Brokers connect, register and send heartbeats as fast as they can."""
    for seconds in [ROUND_SECONDS] * JAVA_ROUNDS if server.kind in ratios.JAVA else [0.2]:
        bench.load(server, "--brokers", brokers, "--duration", seconds)
        unregister(bench, server, range(FIRST_ID, FIRST_ID + brokers))
    watch.wait_idle(server.process.pid, window_s=0.2)


def create(bench: controllers.Bench, server: Any, topics: int, partitions: int, clients: int) -> controllers.LoadReport:
    """Creates topics. Each load needs new brokers, because the earlier ones still have their leases."""
    count = max(3, bench.threads)
    server.brokers = range(server.brokers.stop, server.brokers.stop + count)
    return bench.load(server, "--phases", "register,unfence,create", "--brokers", count, "--first-id", server.brokers.start,
                      "--topics", topics, "--partitions", partitions, "--replication-factor", 3, "--clients", clients)


def create_and_delete(bench: controllers.Bench, server: Any, topics: int, partitions: int, clients: int, trace_s: float = 0.005) -> dict[str, Any]:
    """Afterwards, the server has the same metadata as before. Returns the phase `create`, with the server's `cpu_s` in it,
    and `all_cpu_s` with its followers. Their clocks are read every `trace_s`."""
    since = None if server.kind == "floor" else describe(bench, server)["high_watermark"]
    with watch.CpuTrace(server.process.pid, trace_s, server.follower_pids) as cpu:
        report = create(bench, server, topics, partitions, clients)
    phase = report.phases["create"]
    if since is not None:
        quorum = describe(bench, server)
        log = fetchers.batches_between(server.port, quorum["epoch"], since, quorum["high_watermark"])
        names = [name[:size[0] - 1].decode() for size, name in TOPIC_OF_LOAD.findall(log)]
        for answer in crowd.ask_all(server.port, (messages.delete_topic(*names[at:at + 1000]) for at in range(0, len(names), 1000))):
            messages.deleted(answer)
        unregister(bench, server, server.brokers)
        for pid in (server.process.pid, *server.follower_pids):
            watch.wait_idle(pid, 5, 0.2 if server.kind in ratios.JAVA else 0.02)
        assert len(names) == topics, f"expected {topics} new topics in the log, found {len(names)}; errors: {phase['errors']}"
    return {**phase, "cpu_s": cpu.during(phase), "all_cpu_s": cpu.during(phase, with_others=True), "failures": report.failures}


def with_topics(bench: controllers.Bench, server: Any) -> None:
    """Starts the server, and creates topics."""
    server.brokers = range(FIRST_ID, FIRST_ID)
    start(bench, server)
    create_topics(bench, server, TOPICS)


def create_topics(bench: controllers.Bench, server: Any, topics: int) -> None:
    """So many topics stay."""
    if server.kind != "floor":
        create(bench, server, topics, partitions=2, clients=64)
        create_and_delete(bench, server, topics // 5, partitions=10, clients=64)
