"""A client changes metadata through a real broker, and reads each change as soon as its response has come.

Under both controllers, that read is a race with the broker's own fetch of the metadata. So each figure has its number of stale reads."""
import concurrent.futures
import contextlib
import dataclasses
import pathlib
import random
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator, Mapping

from bench.applications.combined import Note
from bench.common import controllers
from bench.common.crash_trial import KAFKA_DEFAULTS
from tests.harness import beside, kafka_jars, own_writes, wire
from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNodes
from tests.harness.login import Connection
from tests.harness.processes import HAYWARD, Broker, wait_until
from tests.harness.quorum import Quorum

Settings = Mapping[str, str]  # of the controllers
PAUSE_S = 0.05
CLIENTS = 8
BUSY_PROGRAMS = 8
CHANGES_PER_S = 30  # while controllers are killed; Java cannot do many more


@dataclasses.dataclass(frozen=True)
class Layout:
    is_combined: bool = False  # three combined nodes instead of three controllers and one broker
    is_busy: bool = False
    has_busy_disk: bool = False
    model_brokers: int = 0


def start_broker(cluster: Cluster, quorum: Quorum, node: int) -> Broker:
    broker: Broker = cluster.broker(quorum, node, settings={**KAFKA_DEFAULTS, **own_writes.OPEN, **quorum.quorum_properties})
    return broker


def start_dedicated(kind: str, cluster: Cluster, settings: Settings) -> tuple[Quorum, Broker]:
    quorum = Quorum(cluster, cluster.jvm, [kind] * 3, settings={**own_writes.OPEN, **settings})
    return quorum, start_broker(cluster, quorum, 1)


def start(kind: str, cluster: Cluster, settings: Settings, layout: Layout, cleanup: contextlib.ExitStack) -> list[Broker]:
    if layout.is_combined:
        brokers = list(CombinedNodes(cluster, [kind] * 3, settings={**KAFKA_DEFAULTS, **own_writes.OPEN, **settings}).nodes.values())
    else:
        quorum, broker = start_dedicated(kind, cluster, settings)
        brokers = [broker]
        if count := layout.model_brokers:
            brokers.append(start_broker(cluster, quorum, 2))
            beside.run(cleanup, HAYWARD, "load", "--controller", quorum.bootstrap, "--quiet", "--allow-real-brokers",
                       "--phases", "register,unfence,steady", "--brokers", count, "--observers", count, "--rate", count // 2, "--duration", 1800)
            wait_until("the model brokers fetch", lambda: len((quorum.describe() or {}).get("observers", ())) >= count + len(brokers), 60)
    beside.compute(cleanup, BUSY_PROGRAMS * layout.is_busy)
    if layout.has_busy_disk:
        beside.write_to_disk(cleanup, cluster.folder)
    return brokers


def in_a_row(change: own_writes.Change, names: list[str], writer: Broker, reader: Broker, pause_s: float = 0) -> dict[str, float]:
    """The time is the mean for one change with its read. The pauses do not count."""
    seconds, stale = 0.0, 0
    with Connection(writer.port) as writing, Connection(reader.port) as other:
        for name in names:
            time.sleep(pause_s)
            begun = time.monotonic()
            change.make(writing, name)
            stale += not change.shows(writing if reader is writer else other, name)
            seconds += time.monotonic() - begun
    return {"ms": 1000 * seconds / len(names), "stale": round(100 * stale / len(names))}


def together(names: list[str], broker: Broker) -> dict[str, float]:
    """The time is that of all clients together, for each change."""
    begun = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        done = list(pool.map(lambda own: in_a_row(own_writes.QUOTA, [f"{name}-{own}" for name in names], broker, broker), range(CLIENTS)))
    return {"ms": 1000 * (time.monotonic() - begun) / CLIENTS / len(names), "stale": round(statistics.mean(each["stale"] for each in done))}


def with_admin_client(broker: Broker, count: int) -> dict[str, float]:
    command = kafka_jars.java(str(pathlib.Path(__file__).with_name("AdminChanges.java")), broker.bootstrap, count, options=["-Dlog4j2.level=OFF"])
    ms, stale = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.split()
    return {"ms": float(ms), "stale": round(100 * int(stale) / count)}


def rows(brokers: list[Broker], prefix: str, count: int) -> Iterator[tuple[str, dict[str, float]]]:
    """Each topic has a replica of each partition on each real broker."""
    def names(what: str, how_many: int = count) -> list[str]:
        return [f"{prefix}-{what}-{number:03}" for number in range(how_many)]

    ids, first = [broker.node_id for broker in brokers], brokers[0]
    topic = own_writes.new_topic([ids[place % len(ids):] + ids[:place % len(ids)] for place in range(3)])
    for row, change in {"topic": topic, "config": own_writes.CONFIG, "acl": own_writes.ACL, "quota": own_writes.QUOTA,
                        "password": own_writes.PASSWORD, "deletion": own_writes.DELETION}.items():
        yield row, in_a_row(change, names("a"), first, first)
    yield "paused", in_a_row(topic, names("b", count // 2), first, first, PAUSE_S)
    if len(brokers) > 1:
        yield "elsewhere", in_a_row(own_writes.CONFIG, names("b", count // 2), first, brokers[1])
    yield "together", together(names("b", count // 4), first)


def wait_for_rest() -> None:
    """A broker can still be at work for the previous row."""
    deadline = time.monotonic() + 2
    while time.monotonic() < deadline and controllers.busy_cores(0.2) > 0.5:
        pass


def measure(layout: Layout, kind: str, cluster: Cluster, settings: Settings, is_tiny: bool, note: Note) -> None:
    count = 4 if is_tiny else 100
    with contextlib.ExitStack() as cleanup:
        brokers = start(kind, cluster, settings, layout, cleanup)
        for _ in rows(brokers, "warm", max(4, count // 4)):
            pass
        wait_for_rest()
        for row, figures in rows(brokers, "own", count):
            note({f"{row}.{name}": value for name, value in figures.items()})
            wait_for_rest()
        note({f"admin.{name}": value for name, value in with_admin_client(brokers[0], count).items()})


def create_topics(broker: Broker, errors: list[int], stop: threading.Event) -> None:
    """Appends the error code of each response. Each name is new, and the client repeats no request."""
    with Connection(broker.port) as connection:
        while not stop.is_set():
            due = time.monotonic() + 1 / CHANGES_PER_S
            errors.append(wire.created(connection.ask(wire.create_topics(f"topic-{len(errors)}", timeout_ms=30_000))))
            stop.wait(due - time.monotonic())


def measure_kills(kind: str, cluster: Cluster, settings: Settings, is_tiny: bool, note: Note) -> None:
    """If the controller dies between a commit and its response, the broker repeats the request, and the topic exists already."""
    quorum, broker = start_dedicated(kind, cluster, settings)
    errors: list[int] = []
    chance = random.Random(1)

    def wait_for_responses(count: int) -> None:
        wanted = len(errors) + count
        wait_until("the client gets responses", lambda: len(errors) >= wanted, 120, 0.01)

    for _ in range(1 if is_tiny else 30):
        stop, since, leader = threading.Event(), len(errors), quorum.leader()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            client = pool.submit(create_topics, broker, errors, stop)
            try:
                wait_for_responses(15)
                time.sleep(chance.uniform(0, 0.1))
                leader.kill()
                wait_for_responses(3)
            finally:
                stop.set()
            client.result()
        note({"errors": sum(error != wire.NONE for error in errors[since:])})
        quorum.replace(leader.node_id, kind)
