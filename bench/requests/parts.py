"""Latency and throughput of heartbeats and changes, with model brokers."""
import contextlib
import functools
from collections.abc import Callable, Iterator
from typing import Any

from bench.common import controllers, servers
from bench.common.session import Session
from bench.requests import changes, heartbeats, shards, trios
from bench.requests.sizes import TINY, Sizes
from bench.requests.warm_up import Figures

Prepare = Callable[[controllers.Bench, Any, Sizes], None]
Measure = Callable[[controllers.Bench, Any, Sizes], Figures]


@contextlib.contextmanager
def one_voter(bench: controllers.Bench, kind: str, _: Sizes, settings: dict[str, Any] | None = None) -> Iterator[Any]:
    """It is paused while the others are measured, so its leases must not end."""
    with bench.server(kind, {**servers.ENDLESS_LEASES, **(settings or {})}) as server:
        bench.start(server)
        server.warm_for = set()
        yield server


@contextlib.contextmanager
def full_voter(bench: controllers.Bench, kind: str, sizes: Sizes) -> Iterator[Any]:
    with one_voter(bench, kind, sizes, {"metadata.log.max.snapshot.interval.ms": round(500 * sizes.seconds)}) as server:
        if kind != "floor":
            heartbeats.fill(server, sizes.snapshot_partitions)
        yield server


def three_voters(bench: controllers.Bench, kind: str, _: Sizes) -> contextlib.AbstractContextManager[trios.Trio]:
    return trios.running(bench, kind)


def take_turns(start: Callable[..., Any], prepare: Prepare, measure: Measure, repeats: int, session: Session, name: str, sizes: Sizes) -> None:
    """Parts with the same `start` share their servers, because Java needs minutes to become warm."""
    for kind in session.turns(list(controllers.NAMES), repeats):
        with session.step(name, kind) as part, session.bench.kept((start, kind), lambda: start(session.bench, kind, sizes)) as server:
            if prepare.__module__ not in server.warm_for:
                prepare(session.bench, server, sizes)
                server.warm_for.add(prepare.__module__)
            part.note(kind, measure(session.bench, server, sizes))


def working(start: Callable[..., Any], with_work: Measure, session: Session, name: str, sizes: Sizes) -> None:
    """The floor can do no work, so it only answers the heartbeats."""
    def measure(bench: controllers.Bench, server: Any, sizes: Sizes) -> Figures:
        return heartbeats.at_one_rate(bench, server, sizes) if server.kind == "floor" else with_work(bench, server, sizes)
    take_turns(start, heartbeats.prepare, measure, 3, session, name, sizes)


def divide(session: Session, name: str, sizes: Sizes) -> None:
    for kind in session.turns(("hayward", "baseline"), 3):
        with session.step(name, kind) as part:
            for count in shards.COUNTS:
                part.note(kind, shards.measure(session.bench, kind, sizes, count))


PARTS: dict[str, Callable[[Session, str, Sizes], None]] = {
    "curve": functools.partial(take_turns, one_voter, heartbeats.prepare, heartbeats.curve, 3),
    "new-topics": functools.partial(working, one_voter, heartbeats.with_new_topics),
    "fence": functools.partial(working, one_voter, heartbeats.with_fence),
    "snapshot": functools.partial(working, full_voter, heartbeats.with_snapshots),
    "curve-tls": functools.partial(take_turns, three_voters, heartbeats.prepare, heartbeats.curve, 3),
    "changes": functools.partial(take_turns, three_voters, changes.prepare, changes.measure, 5),
    "shards": divide}


def measure(session: Session, names: list[str]) -> None:
    for name in names:
        PARTS[name](session, name, TINY if session.options.tiny else Sizes())
