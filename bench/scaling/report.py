"""The table and the plots. The name of a figure begins with the unit of its size, if it has one."""
import json
import math
import pathlib
import statistics
from typing import Any

from bench import busy, goals, ratios, results, svg

KINDS = {"hayward": "Hayward", "baseline": "baseline", "java": "Java, linger 0", "floor": "floor"}
RESTART = {"restart": "restart (ms)", "restart_cpu": "restart (ms of CPU)", "resident": "resident after the restart (MB)"}
FENCE = {"fence": "fence all brokers (ms)", "fence_cpu": "fence all brokers (ms of CPU)", "peak": "peak while all are fenced (MB)"}
FILL = {"create": "create them (ms)", **RESTART}
CRASH_PARTS = {"leaders": "new leaders", "all": "all records"}
CRASH = {"": "until committed (ms)", "_work": "the same without the detector's wait of 50 ms", "_floor": "floor for the same bytes (ms)",
         "_ratio": "time without that wait, divided by the floor", "_from_first": "from the first record until committed (ms)",
         "_size": "size (MB)"}
COLD_STARTS = {"cold": "cold start", "cold_snapshot": "cold start with a snapshot", "cold_tls": "cold start with mutual TLS"}
COLD = {"": "until all are unfenced (ms)", "_floor": "floor for the same bytes (ms)", "_ratio": "time divided by the floor",
        "_size": "bytes that the floor sends (MB)", "_carried": "bytes over loopback (MB)", "_cpu": "CPU (ms)", "_peak": "peak memory (MB)",
        "_fences": "fences of living brokers", "_failures": "failures that the brokers have counted",
        "_generator": "the generator's CPU (ms)", "_heartbeats": "others' heartbeats, p99 (ms)",
        "_heartbeats_max": "others' heartbeats, longest (ms)"}
# The most that these figures may be.
BOUNDS = {**{f"brokers.{start}{name}": bound for start in ("cold", "cold_snapshot")
             for name, bound in (("_fences", 0), ("_heartbeats", 50), ("_peak", 100), ("_ratio", 2))}, "replicas.leaders_ratio": 4}
BY_UNIT = {
    "partitions": {**FILL, "written": "written to create them (MB)", **FENCE, "heartbeats": "others' heartbeats meanwhile, p99.9 (ms)",
                   "quorum_p50": "three voters: CreateTopics, p50 (ms)", "quorum_p99_9": "three voters: CreateTopics, p99.9 (ms)",
                   "failover": "leader killed, median (ms)", "failover_max": "leader killed, longest (ms)",
                   "failover_snapshot": "leader killed during a snapshot (ms)",
                   "failover_storm": "leader killed while 10 brokers are removed (ms)", "alter": "one AlterPartition, p50 (ms)"},
    "brokers": {"create": "CreateTopics of 10 partitions, p50 (ms)", **RESTART, **FENCE,
                "fetch_heartbeats": "all fetch, 200 topics/s: heartbeats, p50 (ms)",
                "fetch_heartbeats_p99": "all fetch, 200 topics/s: heartbeats, p99 (ms)",
                "fetch_create": "all fetch, 200 topics/s: CreateTopics, p50 (ms)", "fetch_cpu": "all fetch, 200 topics/s: CPU (% of a core)",
                "download_memory": "all download a snapshot: added memory (MB)", "download_rate": "all download a snapshot (MB/s)",
                "download_cpu": "all download a snapshot: CPU (us per MB)",
                "download_client": "all download a snapshot: the client's CPU (% of a core)",
                "download_size": "size of that snapshot (MB)", "tls_fenced": "failover with mutual TLS: fenced brokers",
                "tls_connected": "failover with mutual TLS: all connected (ms)", "tls_cpu": "failover with mutual TLS (ms of CPU)",
                "tls_peak": "failover with mutual TLS: peak (MB)",
                **{start + name: f"{what}: {title}" for start, what in COLD_STARTS.items() for name, title in COLD.items()}},
    "topics": FILL, "ACLs": {**FILL, "describe": "DescribeAcls of all (ms)", "describe_cpu": "DescribeAcls of all (ms of CPU)"},
    "replicas": {"first": "crash: until the first record is in the leader's log (ms)",
                 **{part + name: f"crash, {what}: {title}" for part, what in CRASH_PARTS.items() for name, title in CRASH.items()}},
    "sixths": {"leader": "mixed load: the leader's memory (MB)", "follower": "mixed load: a follower's memory (MB)"}}
TITLES = {"create_one": "CreateTopics, one client, p50 (ms)", "create_many": "CreateTopics, 16 clients (partitions/s)",
          "create_many_cpu": "CreateTopics, 16 clients: CPU (us per partition)",
          "create_many_generator": "CreateTopics, 16 clients: the generator's CPU (% of a core)",
          **{f"{unit}.{name}": title for unit, titles in BY_UNIT.items() for name, title in titles.items()}}
PLOTS = {"partitions": ("create", "restart", "fence", "quorum_p99_9", "resident", "peak"), "brokers": ("create", "fence_cpu", "resident", "peak")}
WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM, LEGEND = 400, 230, 65, 45, 30, 45, 30

Figures = list[dict[str, Any]]


def number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"


def of_all_rounds(figures: Figures) -> Figures:
    """One figure for each name, size and kind. Its value is the median of the rounds."""
    groups: dict[tuple[str, int, str], Figures] = {}
    for figure in figures:
        groups.setdefault((figure["name"], figure["size"], figure["kind"]), []).append(figure)
    return [{**group[0], "value": statistics.median(f["value"] for f in group), "samples": sum(f["samples"] for f in group),
             "rounds": [f["value"] for f in group]} for group in groups.values()]


def cell(figure: dict[str, Any]) -> str:
    rounds = figure.get("rounds", [])
    spread = f"{number(min(rounds))} to {number(max(rounds))}; " if len(rounds) > 1 else ""
    return f"{number(figure['value'])} ({spread}{figure['samples']:,})"


def table(figures: Figures) -> list[str]:
    kinds = [kind for kind in KINDS if any(f["kind"] == kind for f in figures)]
    cells = {(f["name"], f["size"], f["kind"]): cell(f) for f in figures}
    lines = [f"| what | size | {' | '.join(KINDS[kind] for kind in kinds)} |", "|---|--:|" + "--:|" * len(kinds)]
    for name, title in TITLES.items():
        unit = name.rpartition(".")[0]
        for size in sorted({f["size"] for f in figures if f["name"] == name}):
            label = {"": "", "sixths": f"part {size} of 6"}.get(unit, f"{size:,} {unit}")
            lines.append(f"| {title} | {label} | {' | '.join(cells.get((name, size, kind), '-') for kind in kinds)} |")
    return lines


def goals_of(figures: Figures) -> list[goals.Goal]:
    ours = sorted((f for f in figures if f["kind"] == "hayward"), key=lambda f: f["size"])
    found = [goals.Goal(f"{f['size']:,} {name.partition('.')[0]}, {TITLES[name]}", ratios.spread(f.get("rounds", [f["value"]])), bound)
             for name, bound in BOUNDS.items() for f in ours if f["name"] == name]
    alter = {f["kind"]: f for f in figures if f["name"] == "partitions.alter"}
    if "hayward" in alter and "java" in alter:
        lead = ratios.spread([alter["java"]["value"] / ms for ms in alter["hayward"].get("rounds", [alter["hayward"]["value"]])])
        found.append(goals.Goal(f"AlterPartition of {alter['java']['size']:,} partitions, one voter: times Java's speed", lead, 10, True))
    return found


def panel(figures: Figures, unit: str) -> list[str]:
    """Both axes are logarithmic."""
    sizes = sorted({f["size"] for f in figures})
    low = math.floor(math.log10(min(f["value"] for f in figures)))
    high = max(low + 1, math.ceil(math.log10(max(f["value"] for f in figures))))

    def x(size: int) -> float:
        return round(LEFT + (WIDTH - LEFT - RIGHT) * math.log(size / sizes[0]) / (math.log(sizes[-1] / sizes[0]) or 1), 1)

    def y(value: float) -> float:
        return round(HEIGHT - BOTTOM - (HEIGHT - TOP - BOTTOM) * (math.log10(value) - low) / (high - low), 1)

    out = [f'<text x="{LEFT}" y="18" font-size="14">{TITLES[figures[0]["name"]]}</text>',
           f'<text x="{(LEFT + WIDTH - RIGHT) / 2}" y="{HEIGHT - 12}" text-anchor="middle">{unit}</text>']
    for tick in (10.0 ** power for power in range(low, high + 1)):
        out.append(f'<path d="M{LEFT} {y(tick)}H{WIDTH - RIGHT}" stroke="#ddd"/>'
                   f'<text x="{LEFT - 8}" y="{y(tick)}" dy="4" text-anchor="end">{number(tick)}</text>')
    out += [f'<text x="{x(size)}" y="{HEIGHT - BOTTOM + 17}" text-anchor="middle">{size:,}</text>' for size in sizes]
    for kind, colour in zip(KINDS, svg.COLOURS):
        if points := sorted((x(f["size"]), y(f["value"])) for f in figures if f["kind"] == kind):
            out.append(f'<polyline points="{" ".join(f"{a},{b}" for a, b in points)}" fill="none" stroke="{colour}" stroke-width="2"/>')
            out += [f'<circle cx="{a}" cy="{b}" r="3" fill="{colour}"/>' for a, b in points]
    return out


def plot(figures: Figures, unit: str) -> str | None:
    groups = [group for name in PLOTS[unit] if (group := [f for f in figures if f["name"] == f"{unit}.{name}" and f["value"] > 0])]
    if not groups:
        return None
    height = LEGEND + HEIGHT * math.ceil(len(groups) / 2)
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {2 * WIDTH} {height}" font-family="sans-serif" font-size="12">',
           f'<rect width="{2 * WIDTH}" height="{height}" fill="#fff"/>']
    drawn = {f["kind"] for group in groups for f in group}
    for place, (kind, colour) in enumerate(pair for pair in zip(KINDS, svg.COLOURS) if pair[0] in drawn):
        out.append(f'<text x="{LEFT + 130 * place}" y="20" font-size="14" font-weight="bold" fill="{colour}">{KINDS[kind]}</text>')
    for place, group in enumerate(groups):
        out += [f'<g transform="translate({place % 2 * WIDTH} {LEGEND + place // 2 * HEIGHT})">', *panel(group, unit), "</g>"]
    return "\n".join([*out, "</svg>", ""])


def write(out: pathlib.Path, result: dict[str, Any]) -> str:
    """Writes all files, and returns the Markdown text."""
    out.parent.mkdir(parents=True, exist_ok=True)
    sizes = result["conditions"]["sizes"]
    head = (f"{results.conditions_text('bench/scale.py', result['conditions'])} The number of samples is in brackets. "
            "After several rounds, a figure is their median, and the brackets also have their range. The replication "
            f"factor is 3. While the brokers vary, there are {sizes['fenced_partitions']:,} partitions, as in the snapshot "
            "of a cold start. Failovers and the mixed load "
            f"({sizes['minutes']} minutes) have three voters. Java has a heap of up to 4 GB. It is warmed up for topics, AlterPartition, "
            "DescribeAcls, downloads and the crash, but not for creating ACLs, TLS, an empty quorum's failover, the cold start, or the "
            "fencing, which follows a restart.")
    result["goals"] = goals.judged(goals_of(result["figures"]))
    lines = ["# Time and memory as the cluster grows", "", results.paragraph(busy.notice(result.get("busy", []))), "",
             results.paragraph(head), "", *goals.table(result["goals"]), *[""] * bool(result["goals"]), *table(result["figures"]), ""]
    lines += [f"- Incomplete: {step}: {reason}" for step, reason in result["incomplete"].items()]
    for unit in PLOTS:
        if drawing := plot(result["figures"], unit):
            out.with_name(f"{out.name}-{unit}.svg").write_text(drawing)
            lines += ["", f"![Time and memory by {unit}]({out.name}-{unit}.svg)"]
    text = "\n".join(lines) + "\n"
    out.with_suffix(".json").write_text(json.dumps(result, indent=1) + "\n")
    out.with_suffix(".md").write_text(text)
    return text
