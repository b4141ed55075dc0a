"""Formats the results of side_by_side.py as a table with its conditions."""
import math
import textwrap

HEARTBEATS = "heartbeats, 300 brokers"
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
    ("300 brokers connect with client certificates until unfenced: total", "tls_connect_300_ms", "ms", 0),
    ("heartbeats of 300 others during that: p99.9", "tls_connect_living_p99_9_us", "us", 0),
    ("of these, failed or not answered", "tls_connect_living_errors", "", 0),
    ("300 registrations at the same time: total", "registrations_300_ms", "ms", 1),
    ("CreateTopics, one client, 1 partition, RF 3: p50", "create_one_p50_us", "us", 0),
    ("p99", "create_one_p99_us", "us", 0),
    ("p50 divided by the time of a write + fdatasync of 4 KiB", "create_one_per_sync", "", 2),
    ("CreateTopics, 16 clients, 10 partitions, RF 3", "create_many_partitions_per_s", "partitions/s", 0),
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
KINDS = ("hayward", "hayward_epoll", "java", "java_linger_0", "floor")


def _number(value, digits):
    if value is None:
        return "-"
    return "-" if math.isnan(value) else f"{value:,.{digits}f}"


def _ratio(ours, other):
    if not other or ours is None or math.isnan(ours) or math.isnan(other):
        return "-"
    return f"1/{other / ours:.1f}" if 0 < ours <= other / 2 else f"{ours / other:.2f}"


def _limited(figure, medians):
    """Marks figures for which the load generator was the limit in most repeats."""
    for end in ("per_s", "p50_us", "p99_us", "p99_9_us", "partitions_per_s"):
        if figure.endswith("_" + end) and medians.get(figure.removesuffix(end) + "limited", 0) > 0:
            return " (g)"
    return ""


def table(medians):
    lines = ["| measurement | unit | Hayward | Hayward, epoll | Java | Java, linger 0 | floor | Hayward / Java's best | Hayward / floor |",
             "|" + "---|" * 9]
    for what, figure, unit, digits in ROWS:
        if not any(figure in medians[kind] for kind in KINDS):
            continue
        cells = [_number(medians[kind].get(figure), digits) + _limited(figure, medians[kind]) for kind in KINDS]
        ours = medians["hayward"].get(figure)
        java = [medians[kind][figure] for kind in ("java", "java_linger_0") if figure in medians[kind]]
        best = (max if figure.endswith("_per_s") else min)(java, default=None)
        ratios = [_ratio(ours, best), _ratio(ours, medians["floor"].get(figure))]
        lines.append("| " + " | ".join([what, unit, *cells, *ratios]) + " |")
    return lines


def _conditions(c):
    settings = f" with {', '.join(c['settings'])}" if c["settings"] else ""
    return textwrap.fill(
        f"Conditions: {c['date']}, {c['minutes']} minutes; {c['cores']} cores ({c['cpu']}), kernel {c['kernel']}; "
        f"{c['hayward']}{settings}, {c['build']} build; Apache Kafka {c['kafka']} on {c['jdk']}, `{c['java_options']}` "
        f"(-Xmx4G with linger 0, and in all rows with topics); one voter; load generator with {c['threads']} thread(s) on the same machine, loopback; "
        f"{c['repeats']} repeats{' (--quick)' if c['quick'] else ''}, {c['long_repeats']} for the rows with 200,000 or 30,000 "
        f"partitions. Busy cores before the run: {c.get('busy_cores_before', 'not measured')}. Load average "
        f"{c['load_average_before']} before and {c['load_average_after']} after the run.", 120, break_on_hyphens=False)


def _busy(c):
    """Returns a warning if other programs were running, because the latencies then depend on the scheduler and the disk."""
    if c.get("busy_cores_before", c["load_average_before"]) <= c["cores"] / 4:
        return []
    return ["", "**The machine was busy with other work when this run began** (see below). This adds to the latencies of all",
            "servers, most of all where they wait for a sync of the disk. Memory figures are not affected."]


def markdown(result, plots):
    m = result["medians"]
    sync = [m[kind]["write_fdatasync_us"] for kind in ("hayward", "java", "java_linger_0") if "write_fdatasync_us" in m[kind]]
    lines = ["# Hayward compared with Java's controller", "",
             "Measured with `bench/side_by_side.py` in one run on one machine. The servers ran one after the other, never at the",
             "same time. Compare the ratios; absolute figures depend on the machine. At a fixed rate, latency is measured from",
             "the time at which a request was due. (g): the load generator was the limit, not the server.", "",
             *table(m), ""]
    if sync:
        lines += [f"One 4 KiB write and fdatasync took {min(sync):,.0f} to {max(sync):,.0f} us in the medians of this run.", ""]
    lines += ["", *(f"![{title}]({name})" for title, name in plots)] if plots else []
    if result["faults"]:
        lines += ["", "Failed measurements:", "", *(f"- {fault}" for fault in result["faults"])]
    return "\n".join([*lines, *_busy(result["conditions"]), "", _conditions(result["conditions"]), ""])
