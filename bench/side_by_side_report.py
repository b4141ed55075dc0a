"""Formats the results of side_by_side.py as tables of the goals, three voters, one voter and shards, with their conditions."""
import math
import re
import textwrap

from bench import busy, controllers, goals, ratios, results

HEARTBEATS = "heartbeats, 300 brokers"
ABOUT_HEARTBEATS = re.compile("heartbeats_|fetching_|_living_")
COMPILING = "part of Java's CPU time in its compiler; little if it is warm"
PRODUCTION_ROWS = [(what, f"production_{figure}", unit, digits) for what, figure, unit, digits in (
    (f"{HEARTBEATS}, 10,000/s: p50", "heartbeats_10k_p50_us", "us", 0),
    ("p99", "heartbeats_10k_p99_us", "us", 0),
    ("p99.9", "heartbeats_10k_p99_9_us", "us", 0),
    ("leader's CPU per heartbeat", "heartbeats_10k_cpu_us", "us", 1),
    (COMPILING, "heartbeats_compiler_percent", "%", 0),
    ("CreateTopics, one client, 1 partition, RF 3", "create_one_per_s", "/s", 0),
    ("p50", "create_one_p50_us", "us", 0),
    ("p99", "create_one_p99_us", "us", 0),
    ("leader's CPU per topic", "create_one_cpu_us", "us", 0),
    ("CPU of all three per topic", "create_one_all_cpu_us", "us", 0),
    (COMPILING, "create_one_compiler_percent", "%", 0),
    ("CreateTopics, 16 clients, 10 partitions, RF 3", "create_many_partitions_per_s", "partitions/s", 0),
    ("leader's CPU per partition", "create_many_cpu_us", "us", 2),
    ("CPU of all three per partition", "create_many_all_cpu_us", "us", 2),
    (COMPILING, "create_many_compiler_percent", "%", 0),
    ("AlterPartition of 1,000 partitions: p50", "alter_p50_ms", "ms", 2),
    ("leader's CPU per request", "alter_cpu_ms", "ms", 2),
    ("CPU of all three per request", "alter_all_cpu_ms", "ms", 2),
    (COMPILING, "alter_compiler_percent", "%", 0),
    ("300 brokers connect until unfenced: total", "tls_connect_300_ms", "ms", 0),
    ("leader's CPU", "tls_connect_300_cpu_ms", "ms", 0),
    (COMPILING, "connect_compiler_percent", "%", 0))]
ROWS = [  # label, name of the figure, unit, decimal places
    (f"{HEARTBEATS}, closed loop: served", "heartbeats_closed_per_s", "/s", 0),
    (f"{HEARTBEATS}, 10,000/s: p50", "heartbeats_10k_p50_us", "us", 0),
    ("p99", "heartbeats_10k_p99_us", "us", 0),
    ("p99.9", "heartbeats_10k_p99_9_us", "us", 0),
    ("server's CPU per heartbeat", "heartbeats_10k_cpu_us", "us", 1),
    (f"{HEARTBEATS}, 30,000/s: served", "heartbeats_30k_per_s", "/s", 0),
    ("p50", "heartbeats_30k_p50_us", "us", 0),
    ("p99", "heartbeats_30k_p99_us", "us", 0),
    ("p99.9", "heartbeats_30k_p99_9_us", "us", 0),
    ("server's CPU per heartbeat", "heartbeats_30k_cpu_us", "us", 1),
    (f"{HEARTBEATS}, 100,000/s: served", "heartbeats_100k_per_s", "/s", 0),
    ("p50", "heartbeats_100k_p50_us", "us", 0),
    ("p99.9", "heartbeats_100k_p99_9_us", "us", 0),
    ("server's CPU per heartbeat", "heartbeats_100k_cpu_us", "us", 1),
    (f"{HEARTBEATS}, 10,000/s with TLS: p50", "tls_heartbeats_10k_p50_us", "us", 0),
    ("p99.9", "tls_heartbeats_10k_p99_9_us", "us", 0),
    ("server's CPU per heartbeat", "tls_heartbeats_10k_cpu_us", "us", 1),
    ("heartbeats every 2 s, 5,000 brokers that fetch: p50", "fetching_p50_us", "us", 0),
    ("p99", "fetching_p99_us", "us", 0),
    ("p99.9", "fetching_p99_9_us", "us", 0),
    ("server's CPU", "fetching_cpu_percent", "% of a core", 1),
    ("answered fetches", "fetching_fetches_per_s", "/s", 0),
    ("heartbeats that failed or were not answered", "fetching_failures", "", 0),
    ("300 brokers connect with client certificates until unfenced: total", "tls_connect_300_ms", "ms", 0),
    ("server's CPU", "tls_connect_300_cpu_ms", "ms", 0),
    ("heartbeats of 300 others during that: p99.9", "tls_connect_living_p99_9_us", "us", 0),
    ("of these, failed or not answered", "tls_connect_living_errors", "", 0),
    ("300 registrations at the same time: total", "registrations_300_ms", "ms", 1),
    ("CreateTopics, one client, 1 partition, RF 3: p50", "create_one_p50_us", "us", 0),
    ("p99", "create_one_p99_us", "us", 0),
    ("p50 divided by the time of a write + fdatasync of 4 KiB", "create_one_per_sync", "", 2),
    ("CreateTopics, 16 clients, 10 partitions, RF 3", "create_many_partitions_per_s", "partitions/s", 0),
    ("server's CPU per partition", "create_many_cpu_us", "us", 2),
    ("generator's CPU", "create_many_generator_cpu", "cores", 2),
    ("40 brokers with 200,000 partitions are killed: from the end of their sessions to the last change", "death_last_change_ms", "ms", 0),
    ("partitions that got a new leader", "death_moved", "", 0),
    ("partitions without a living replica, which got none", "death_leaderless", "", 0),
    ("to the last fenced broker", "death_last_fenced_ms", "ms", 0),
    ("heartbeats of the other 300 brokers during that: p99.9", "death_living_p99_9_us", "us", 0),
    ("of these, failed or not answered", "death_living_errors", "", 0),
    ("resident memory with 200,000 partitions", "memory_200k_mb", "MB", 0),
    ("restart with 200,000 partitions: until active", "restart_200k_ms", "ms", 0),
    ("resident memory after the restart", "restart_memory_200k_mb", "MB", 0),
    ("300 brokers are unfenced while 30,000 partitions have no leader: total", "unfence_300_ms", "ms", 1),
    ("average time of one heartbeat", "unfence_mean_us", "us", 0),
    ("longest heartbeat", "unfence_max_us", "us", 0),
    ("start until listening", "listening_ms", "ms", 0),
    ("start until active", "ready_ms", "ms", 0),
    ("resident memory, idle", "idle_memory_mb", "MB", 1),
    ("CPU, idle (% of a core)", "idle_cpu_percent", "%", 2),
]
# These describe the load, so neither more nor less is better.
WITHOUT_RATIO = ("heartbeats_30k_per_s", "heartbeats_100k_per_s", "fetching_fetches_per_s", "create_many_generator_cpu", "death_moved",
                 "death_leaderless")
SHORT_TABLE = ("heartbeats_closed_per_s", "heartbeats_10k_p99_us", "fetching_p99_us", "fetching_cpu_percent", "create_one_p50_us",
               "create_many_partitions_per_s", "ready_ms", "idle_memory_mb")
VARIANT_COLUMNS = {"heartbeats_closed_per_s": ("closed loop (/s)", 0), "heartbeats_10k_p50_us": ("10,000/s: p50 (us)", 0),
                   "heartbeats_10k_p99_us": ("p99 (us)", 0), "heartbeats_10k_cpu_us": ("CPU per heartbeat (us)", 1)}


def _number(value, digits):
    if value is None:
        return "-"
    return "-" if math.isnan(value) else f"{value:,.{digits}f}"


def ratio(repeats, others, figure):
    return None if figure in WITHOUT_RATIO else ratios.times_better(repeats, others, figure)


def goals_of(repeats):
    def times_floor(figure):
        return ratios.times_better(repeats, ["hayward"], figure, kind="floor")

    found = []
    for prefix, voters in (("production_", "three voters"), ("", "one voter")):
        rate = f"{prefix}create_many_partitions_per_s"
        found += [goals.Goal(f"{voters}: {what}", *rest) for what, *rest in (
            ("heartbeats, 10,000/s: times the floor's CPU", times_floor(f"{prefix}heartbeats_10k_cpu_us"), 1.2),
            ("CreateTopics, 16 clients: times Java's rate (this or the next)", ratio(repeats, ratios.JAVA, rate), 20, True),
            ("CreateTopics, 16 clients: share of the floor's rate", ratio(repeats, ["floor"], rate), 2 / 3, True),
            ("AlterPartition of 1,000 partitions: times Java's speed", ratio(repeats, ratios.JAVA, f"{prefix}alter_p50_ms"), 10, True),
            ("300 brokers connect with mTLS: times the CPU of bare OpenSSL", times_floor(f"{prefix}tls_connect_300_cpu_ms"), 1.2))]
    return found


def _line(*cells):
    return "| " + " | ".join(cells) + " |"


def _limited(figure, medians):
    """Marks figures for which the load generator was the limit in most repeats."""
    for end in ("per_s", "p50_us", "p99_us", "p99_9_us", "partitions_per_s"):
        if figure.endswith("_" + end) and medians.get(figure.removesuffix(end) + "limited", 0) > 0:
            return " (g)"
    return ""


def least_favourable(repeats):
    """The figure about heartbeats in which Hayward has the least lead over Java's best, or None."""
    leads = {figure: lead.median for _, figure, _, _ in ROWS
             if ABOUT_HEARTBEATS.search(figure) and (lead := ratio(repeats, ratios.JAVA, figure))}
    return min(leads, key=leads.get, default=None)


def short_table(repeats):
    """Empty unless both Hayward and Java were measured."""
    lines, worst, group = [], least_favourable(repeats), ""
    for what, figure, unit, digits in ROWS:
        group = what.partition(":")[0] if ":" in what and not what.startswith("heartbeats of") else group
        lead = ratio(repeats, ratios.JAVA, figure)
        if lead and figure in (*SHORT_TABLE, worst):
            is_part = ABOUT_HEARTBEATS.search(figure) and not what.startswith(group)
            label = (f"{group}: {what}" if is_part else what) + f" ({unit})" * bool(unit)
            values = (_number(ratios.of_best(repeats, kinds, figure).median, digits) for kinds in (["hayward"], ratios.JAVA))
            lines.append(_line(label + "; **the least favourable heartbeat row**" * (figure == worst), *values, ratios.text(lead)))
    return lines and [_line("measurement", "Hayward", "Java's best", "times better"), "|---|--:|--:|--:|", *lines]


def table(medians, repeats, rows):
    kinds = [kind for kind in controllers.NAMES if any(figure in medians.get(kind, ()) for _, figure, _, _ in rows)]
    rivals = {name: others for name, others in (("Java's best", ratios.JAVA), ("baseline", ["baseline"]), ("floor", ["floor"]))
              if set(others) & set(kinds) and "hayward" in kinds}
    lines = [_line("measurement", "unit", *map(controllers.NAMES.get, kinds), *(f"times better than {name}" for name in rivals)),
             "|---|---|" + "--:|" * (len(kinds) + len(rivals))]
    for what, figure, unit, digits in rows:
        if any(figure in medians[kind] for kind in kinds):
            cells = [_number(medians[kind].get(figure), digits) + _limited(figure, medians[kind]) for kind in kinds]
            lines.append(_line(what, unit, *cells, *(ratios.text(ratio(repeats, others, figure)) for others in rivals.values())))
    return kinds and lines


def variants_table(medians, repeats, variants):
    def cell(kind, figure, digits):
        found = ratios.of_best(repeats, [kind], figure)
        if not found:
            return "-"
        spread = f" ({_number(found.least, digits)} to {_number(found.most, digits)})" if found.repeats > 1 else ""
        return _number(found.median, digits) + spread + _limited(figure, medians[kind])

    lines = [_line(str(settings["hayward.shards"]), "yes" if settings["hayward.shards.pin"] == "true" else "no", settings["hayward.io.backend"],
                   *(cell(kind, figure, digits) for figure, (_, digits) in VARIANT_COLUMNS.items()))
             for kind, settings in variants.items() if medians.get(kind)]
    return lines and [_line("shards", "pinned", "backend", *(title for title, _ in VARIANT_COLUMNS.values())),
                      "|--:|---|---|" + "--:|" * len(VARIANT_COLUMNS), *lines]


def _conditions(c):
    settings = f" with {', '.join(c['settings'])}" if c["settings"] else ""
    return textwrap.fill(
        f"Conditions: {c['date']}, {c['minutes']} minutes; {c['cores']} cores ({c['cpu']}), kernel {c['kernel']}; "
        f"{c['hayward']}{settings}, {c['build']} build; Apache Kafka {c['kafka']} on {c['jdk']}, `{c['java_options']}` "
        f"(-Xmx4G with linger 0, and in all rows with topics; with linger 0 also socket.listen.backlog.size=4096); "
        f"load generator with {c['threads']} thread(s) on the same machine, loopback; "
        f"{c['repeats']} repeats{' (--quick)' if c['quick'] else ''}{' (--tiny)' if c.get('tiny') else ''} with phases of {c['seconds']} s, "
        f"{c['long_repeats']} for the rows with 200,000 or 30,000 "
        f"partitions. Busy cores before the run: {c.get('busy_cores_before', 'not measured')}. Load average "
        f"{c['load_average_before']} before and {c['load_average_after']} after the run.", 120, break_on_hyphens=False)


def _busy(result):
    """The total of busy cores before the run also has the programs that the run cannot see, such as those of other containers."""
    c = result["conditions"]
    before = c["busy_cores_before"] > c["cores"] / 4
    return results.paragraph(f"**The machine was busy with other work when this run began:** {c['busy_cores_before']} cores. " * before +
                             busy.notice(result["busy"]))


def markdown(result, plots):
    m, repeats = result["medians"], result["repeats"]
    sync = [m[kind]["write_fdatasync_us"] for kind in ("hayward", "java", "java_linger_0") if "write_fdatasync_us" in m[kind]]
    method = ("Measured with `bench/side_by_side.py` on one machine. The servers took turns, and never ran at the same time. Each figure is "
              "the median of the repeats. A ratio says how many times better Hayward was in the same repeat, so below 1 it was worse. Its "
              "range is in brackets. Compare the ratios; absolute figures depend on the machine. At a fixed rate, latency is measured from "
              "the time at which a request was due. (g): the load generator was the limit, not the server.")
    lines = ["# Hayward compared with Java's controller", "", _busy(result), "", results.paragraph(method), ""]
    for title, part in (("Goals", goals.table(result["goals"])),
                        ("Three voters with mutual TLS and the authorizer", table(m, repeats, PRODUCTION_ROWS)),
                        ("One voter, in short", short_table(repeats)),
                        ("Heartbeats of 300 brokers by shards, pinning and backend", variants_table(m, repeats, result["conditions"]["variants"])),
                        ("One voter, all figures", table(m, repeats, ROWS))):
        lines += [f"## {title}", *part, ""] if part else []
    if sync:
        lines += [f"One 4 KiB write and fdatasync took {min(sync):,.0f} to {max(sync):,.0f} us in the medians of this run.", ""]
    lines += ["", *(f"![{title}]({name})" for title, name in plots)] if plots else []
    if result["faults"]:
        lines += ["", "Failed measurements:", "", *(f"- {fault}" for fault in result["faults"])]
    return "\n".join([*lines, "", _conditions(result["conditions"]), ""])
