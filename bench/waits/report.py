"""Makes the tables of applications.py."""
import collections
import math
import statistics
from collections.abc import Iterable, Iterator
from typing import Any

from bench import busy, controllers, results
from bench.waits.clients import CLIENTS
from bench.waits.phases import PHASES

EVENTS = ("rest", "stop", "start", "return", "crash")
Sample = dict[str, Any]


def seconds(values_ms: Iterable[float]) -> str:
    values = sorted(value / 1000 for value in values_ms)
    return f"{statistics.median(values):.2f} ({values[0]:.2f} to {values[-1]:.2f})"


def longest_waits(samples: list[Sample]) -> list[str]:
    return [seconds(max(sample["waits_ms"][client], default=0) for sample in samples) for client in CLIENTS]


def percentiles(samples: list[Sample]) -> list[str]:
    pooled = [sorted(wait for sample in samples for wait in sample["waits_ms"][client]) for client in CLIENTS]
    return [f"{waits[math.ceil(0.99 * len(waits)) - 1] / 1000:.2f} of {len(waits)}" if waits else "-" for waits in pooled]


def phases(samples: list[Sample]) -> list[str]:
    return [f"{statistics.mean(sample['phases_ms'][phase] for sample in samples) / 1000:.2f}" for phase in PHASES]


def durations(samples: list[Sample]) -> list[str]:
    return [seconds(sample[key] for sample in samples) for key in ("took_ms", "leaders_ms")]


TABLES = [("The longest wait of each event: median (range).", CLIENTS, longest_waits),
          ("The p99 of all operations during these events, and their number.", CLIENTS, percentiles),
          ("What the producer's slowest record waited for: means.", PHASES, phases),
          ("How long the event took. A start ends when all replicas are in sync, and a return with the response.",
           ("until it ended", "until the last new leader was committed"), durations)]


def whole_restarts(turns: list[dict[str, Any]]) -> Iterator[str]:
    times_ms = collections.defaultdict(list)
    for turn in turns:
        for stop, start in zip(turn["samples"], turn["samples"][1:]):
            if stop["event"] == "stop":
                times_ms[turn["partitions"], turn["kind"]].append(stop["took_ms"] + start["took_ms"])
    yield from ("", "From SIGTERM until all replicas are in sync again.", "", "| partitions | controller | restart |", "|--:|---|--:|")
    yield from (f"| {size} | {controllers.NAMES[kind]} | {seconds(values)} |" for (size, kind), values in times_ms.items())


def markdown(turns: list[dict[str, Any]], conditions: str) -> str:
    rows = collections.defaultdict(list)
    for turn in turns:
        for sample in turn["samples"]:
            rows[turn["partitions"], EVENTS.index(sample["event"]), turn["kind"]].append(sample)
    cores = max(statistics.median(turn["busy_cores"]) for turn in turns)
    lines = ["# What applications feel", "", results.paragraph(
        f"All figures are seconds. {conditions} {busy.notice([turn['others'] for turn in turns])} At rest, the busiest turn used {cores:.1f} cores.")]
    for title, columns, cells in TABLES:
        lines += ["", title, "", f"| partitions | event | controller | samples | {' | '.join(columns)} |",
                  "|--:|---|---|--:|" + "--:|" * len(columns)]
        lines += [f"| {size} | {EVENTS[event]} | {controllers.NAMES[kind]} | {len(samples)} | {' | '.join(cells(samples))} |"
                  for (size, event, kind), samples in sorted(rows.items())]
    return "\n".join([*lines, *whole_restarts(turns)]) + "\n"
