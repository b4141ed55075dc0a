"""The tables and plots of this benchmark."""
import functools
import math
from collections.abc import Callable

from bench.common import svg, tables
from bench.common.controllers import NAMES
from bench.common.results import Part, Parts
from bench.requests import shards
from bench.requests.heartbeats import PERCENTILES

CURVES = {"curve": "one voter without TLS", "curve-tls": "three voters with mTLS"}
WORKS = {"new-topics": "100 new topics a second", "snapshot": "snapshots of 1,000,000 partitions", "fence": "a fence of 50,000 replicas"}
LATENCIES = [name.replace("_", ".") for name in PERCENTILES]


def rates(part: Part, kind: str) -> list[int]:
    """Those that every repeat has reached."""
    return sorted(int(figure.partition(".")[0]) for figure in part.samples
                  if figure.endswith(".p50_ms") and len(part.values(figure, kind)) == len(part.values("highest_per_s", kind)) > 0)


def point(part: Part, kind: str, prefix: str) -> list[str]:
    remarks = [text for figure, text in (("is_saturated", "saturated"), ("generator_is_limit", "g")) if part.median(prefix + figure, kind) >= 0.5]
    if failed := sum(part.values(prefix + "failed", kind)):
        remarks.append(f"{failed:,} failed")
    return [NAMES[kind], tables.number(part.median(prefix + "answered_per_s", kind)),
            *(tables.cell(part.values(f"{prefix}{name}_ms", kind)) for name in PERCENTILES),
            tables.number(part.median(prefix + "cpu_us", kind)), ", ".join(remarks)]


def curve(name: str, parts: Parts) -> str:
    points = sorted((rate, place, kind) for place, kind in enumerate(NAMES) for rate in rates(parts[name], kind))
    return tables.table(["intended", "server", "answered", *LATENCIES, "CPU", "remarks"],
                        ([f"{rate:,}", *point(parts[name], kind, f"{rate}.")] for rate, _, kind in points), 2)


def working(parts: Parts) -> str:
    return tables.table(["meanwhile", "server", "answered", *LATENCIES, "CPU", "remarks"],
                        ([title, *point(parts[name], kind, "")] for name, title in WORKS.items() if name in parts
                         for kind in NAMES if parts[name].values("p50_ms", kind)), 2)


def divided(parts: Parts) -> str:
    rows = [(f"{count} {'shard' if count == 1 else 'shards'}: {title}", "shards", f"{count}.{figure}")
            for count in shards.COUNTS for title, figure in (("the busiest thread", "busiest_us"), ("all threads", "all_us"))]
    return tables.side_by_side(parts, rows)


def plot(name: str, parts: Parts) -> str:
    part = parts[name]
    lines = {percentile: {kind: [(rate, part.median(f"{rate}.{percentile}_ms", kind)) for rate in rates(part, kind)] for kind in NAMES}
             for percentile in PERCENTILES}
    every_rate, every_ms = zip(*(each for by_kind in lines.values() for line in by_kind.values() for each in line))
    across = svg.Axis({rate: f"{rate / 1000:g}k" for rate in sorted(set(every_rate))}, True)
    powers = range(math.floor(math.log10(min(every_ms))), math.floor(math.log10(max(every_ms))) + 2)
    up = svg.Axis({10.0 ** power: f"{10.0 ** power:g} ms" if power < 3 else f"{10 ** (power - 3)} s" for power in powers}, True)
    dotted = 'stroke-width="2" style="marker:url(#dot)"'
    panels = [svg.panel(title, 400, 200, across, up, [(kind, line, dotted) for kind, line in reversed(by_kind.items()) if line])
              for title, by_kind in zip(LATENCIES, lines.values())]
    return svg.document(f"Latency by heartbeats per second: 1,000 fetching brokers, {CURVES[name]}",
                        {kind: title for kind, title in NAMES.items() if rates(part, kind)}, panels, 2, 400, 200)


TABLES: dict[str, Callable[[Parts], str]] = {
    **{name: functools.partial(curve, name) for name in CURVES},
    "highest": functools.partial(tables.side_by_side, rows=[(title, name, "highest_per_s") for name, title in CURVES.items()]),
    "working": working,
    "work": functools.partial(tables.side_by_side, rows=[
        ("topics that were created per second", "new-topics", "topics_per_s"), ("snapshots that were completed", "snapshot", "snapshots")]),
    "changes": functools.partial(tables.side_by_side, rows=[(title, "changes", figure) for title, figure in (
        ("**CreateTopics, one client,** 1 partition: p50 (ms)", "create_one.p50_ms"), ("p99", "create_one.p99_ms"),
        ("**CreateTopics, 16 clients,** 10 partitions (partitions/s)", "create_many.per_s"),
        ("CPU of all three per partition (µs)", "create_many.cpu_us"),
        ("**AlterPartition** of 1,000 partitions: p50 (ms)", "alter.p50_ms"), ("CPU of all three per request (ms)", "alter.cpu_ms"),
        ("**300 brokers connect,** until unfenced (ms)", "connect.ms"), ("the leader's CPU (ms)", "connect.cpu_ms"))]),
    "shards": divided}
PLOTS = {"heartbeats": functools.partial(plot, "curve"), "heartbeats-tls": functools.partial(plot, "curve-tls")}
