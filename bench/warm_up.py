"""Prepares a server for a measurement. Java compiles its code while it runs, so a cold controller is several times slower
than one in production. A warm-up that leaves metadata behind is the same for all kinds of servers."""
import concurrent.futures
import struct
from typing import Any, Iterable

from bench import controllers, watch
from tests.harness import certificates, wire

BROKERS, FIRST_ID = 300, 1000
JAVA_ROUNDS, ROUND_SECONDS = 4, 4.0
TOPICS = 15_000
UNREGISTER_BROKER = (64, 0)


def unregister(bench: controllers.Bench, server: Any, brokers: Iterable[int] = range(FIRST_ID, FIRST_ID + BROKERS)) -> None:
    """Removes the brokers of a load, so that their leases do not end during the next one."""
    if isinstance(server, controllers.Floor):
        return
    tls = certificates.context(bench.admin) if server.client_file else None

    def ask(broker: int) -> bytes | None:
        return wire.ask(server.port, wire.frame(UNREGISTER_BROKER, struct.pack(">ib", broker, 0)), 30, tls=tls)

    with concurrent.futures.ThreadPoolExecutor(40) as threads:
        assert all(threads.map(ask, brokers)), "a broker was not unregistered"


def with_heartbeats(bench: controllers.Bench, server: Any) -> None:
    """Starts the server. Then brokers connect, register and send heartbeats as fast as they can."""
    if isinstance(server, controllers.Floor):
        server.start()
        watch.wait_listening(server.port, server.alive)
    else:
        bench.start(server)
    for seconds in [ROUND_SECONDS] * JAVA_ROUNDS if isinstance(server, controllers.BenchJava) else [0.2]:
        bench.load(server, "--brokers", BROKERS, "--duration", seconds)
        unregister(bench, server)
    watch.wait_idle(server.process.pid)


def create(bench: controllers.Bench, server: Any, topics: int, partitions: int, clients: int) -> controllers.LoadReport:
    """Creates topics. Each load needs three new brokers, because the earlier ones still have their leases."""
    server.next_id += 3
    return bench.load(server, "--phases", "register,unfence,create", "--brokers", 3, "--first-id", server.next_id, "--topics", topics,
                      "--partitions", partitions, "--replication-factor", 3, "--clients", clients)


def with_topics(bench: controllers.Bench, server: Any) -> None:
    """Starts the server, and creates topics."""
    bench.start(server)
    server.next_id = FIRST_ID
    create(bench, server, TOPICS, partitions=2, clients=64)
    watch.wait_idle(server.process.pid)
