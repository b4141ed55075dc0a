"""The tables and the plot of this benchmark."""
import functools
import math
from collections.abc import Callable

from bench.common import svg, tables
from bench.common.controllers import NAMES
from bench.common.crash_trial import BEFORE_MS
from bench.common.results import Part, Parts

CLIENTS = {"producer": "Java's producer", "librdkafka": "librdkafka", "consumer": "consumer", "transactions": "transactions"}
PHASES = {"detection": "the detection", "commit": "the commit", "brokers": "the brokers", "retries": "retries"}
LARGE, SMALL = "1,500 partitions, heap of 6 GB", "6 partitions, heap of 1 GB"
BOTH = ("hayward", "java")
CHANGES = {"config": "a topic's config", "acl": "an ACL", "quota": "a quota", "password": "a SCRAM user",
           "together": "quotas of eight clients together", "admin": "an ACL, by Java's admin client", "paused": "a topic after a pause",
           "topic": "topics in a row", "deletion": "deletions in a row", "elsewhere": "a config, read at another broker"}
LAYOUTS = {"changes-busy": "busy", "changes-disk": "busy disk", "changes-crowd": "200 more brokers", "changes-combined": "combined",
           "changes-combined-busy": "combined and busy"}


def by_event(columns: dict[str, str], events: list[tuple[str, str, str]], parts: Parts) -> str:
    """Each event has a title, its part and its name."""
    return tables.table(["event", "controller", *columns.values(), "samples"],
                        ([title, NAMES[kind], *(tables.cell(parts[name].values(f"{event}.{column}_s", kind)) for column in columns), str(count)]
                         for title, name, event in events if name in parts
                         for kind in NAMES if (count := len(parts[name].values(f"{event}.took_s", kind)))), 2)


def plot(parts: Parts) -> str:
    """Draws each kill as a thin line, and the median kill as a thick one."""
    part = parts["crash"]
    curves = part.samples["crash.curve"]
    last_s, top_s = (math.ceil(max(values) / 2000) * 2 for values in zip(*(point for kills in curves.values() for kill in kills for point in kill)))
    across = svg.Axis({-BEFORE_MS: "", **{1000 * s: f"{s} s" if s else "kill -9" for s in range(0, last_s + 1, 2)}})
    lines = [(kind, kill, 'stroke-width="2.5"' if place == len(kills) // 2 else 'opacity="0.2"')
             for kind, kills in curves.items() for place, kill in enumerate(sorted(kills, key=lambda kill: max(wait for _, wait in kill)))]
    panel = svg.panel("By the time at which a record was sent. Each kill has a line, and the median is thick.", 800, 280, across,
                      svg.Axis({1000 * s: f"{s} s" for s in range(0, top_s + 1, 2)}), lines)
    return svg.document(f"How long a record waits when one of three brokers is killed ({LARGE})",
                        {kind: f"{NAMES[kind]}: {tables.number(part.median('crash.producer_s', kind))} s" for kind in curves}, [panel], 1, 800, 280)


def changes(parts: Parts) -> str:
    part = parts["changes"]
    return tables.table(
        ["change", "Hayward (ms)", "Java (ms)", "ratio", "stale reads: Hayward (%)", "Java (%)", "samples"],
        ([title, *(tables.cell(part.values(f"{row}.ms", kind)) for kind in BOTH),
          tables.number(part.median(f"{row}.ms", "java") / part.median(f"{row}.ms", "hayward")),
          *(tables.cell(part.values(f"{row}.stale", kind)) for kind in BOTH), tables.samples(part, f"{row}.ms")]
         for row, title in CHANGES.items() if f"{row}.ms" in part.samples))


def changes_elsewhere(parts: Parts) -> str:
    """Each cell has the milliseconds and the stale reads."""
    def cell(part: Part, row: str, kind: str) -> str:
        if not part.values(f"{row}.ms", kind):
            return "-"
        return f"{tables.number(part.median(f'{row}.ms', kind))}; {part.median(f'{row}.stale', kind):.0f}"

    found = {title: parts[name] for name, title in LAYOUTS.items() if name in parts}
    return tables.table(["change", *(column for title in found for column in (f"{title}: Hayward", "Java"))],
                        ([title, *(cell(part, row, kind) for part in found.values() for kind in BOTH)] for row, title in CHANGES.items() if found))


def own_errors(parts: Parts) -> str:
    kills = parts["changes-kills"].samples["errors"]
    return tables.table(["controller", "kills", "errors for the client's own topic"],
                        ([NAMES[kind], str(len(errors)), str(sum(errors))] for kind, errors in kills.items()))


KILLS = [(f"`kill -9`: {LARGE}", "crash", "crash"), (f"`kill -9`: {SMALL}", "small-crash", "crash")]
TABLES: dict[str, Callable[[Parts], str]] = {
    "changes": changes, "changes-elsewhere": changes_elsewhere, "changes-kills": own_errors,
    "crash": functools.partial(by_event, CLIENTS, [*KILLS, (f"at rest: {LARGE}", "crash", "rest")]),
    "phases": functools.partial(by_event, PHASES, KILLS),
    "restart": functools.partial(by_event, {**CLIENTS, "took": "duration"},
                                 [(title, "restart", event) for event, title in (("stop", "SIGTERM"), ("start", "start"), ("return", "return"))]),
    "combined": functools.partial(tables.side_by_side, rows=[(title, "combined", figure) for title, figure in (
        ("the producer's longest wait after `kill -9` of a follower (s)", "follower_killed_s"),
        ("the same for the node that leads the quorum (s)", "leader_killed_s"),
        ("from a freeze of that node until the other brokers know a new topic (s)", "frozen_s"),
        ("a rolling restart of all three nodes (s)", "roll_s"), ("the producer's longest wait in that restart (s)", "roll_wait_s"),
        ("memory of a node (MB)", "memory_mb"))])}
PLOTS = {"broker-crash": plot}
