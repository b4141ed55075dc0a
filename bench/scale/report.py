"""The tables of this benchmark."""
import functools
from collections.abc import Callable

from bench.common import tables
from bench.common.results import Parts

RESTART = (("restart (s)", "restart_s"), ("resident memory after it (MB)", "resident_mb"))
FILL = ((": create them (s)", "create_s"), *RESTART)
FENCE = (("fence all 40 brokers (s)", "fence_s"), ("other brokers' heartbeats meanwhile: p99.9 (ms)", "heartbeats_p99_9_ms"),
         ("peak memory meanwhile (MB)", "peak_mb"))
COLD = ((": until all are unfenced (s)", "unfenced_s"), ("other brokers' heartbeats: p99 (ms)", "heartbeats_p99_ms"),
        ("fences of living brokers", "fences"), ("peak memory (MB)", "peak_mb"))
HOST = ((": iowait (% of all cores)", "iowait_percent"), ("its share of the load average", "load"), ("CPU pressure (%)", "cpu_pressure_percent"),
        ("I/O pressure (%)", "io_pressure_percent"), ("wake-ups per second", "wake_ups"), ("threads", "threads"),
        ("locked memory (kB)", "locked_kb"), ("writes to the disk (kB/s)", "written_kb"))


def group(title: str, part: str, *figures: tuple[str, str]) -> list[tables.Row]:
    return [(f"**{title}**" * (place == 0) + text, part, figure) for place, (text, figure) in enumerate(figures)]


ROWS = {
    "sizes": [*group("An empty controller", "start", (": start until active (s)", "start_s"), ("resident memory (MB)", "resident_mb"),
                     ("CPU while idle (% of a core)", "cpu_percent")),
              *group("200,000 partitions", "partitions", *FILL, *FENCE), *group("2,000,000 partitions", "most-partitions", *FILL, *FENCE),
              *group("400,000 topics", "topics", *FILL), *group("250,000 ACLs", "acls", *FILL),
              *group("DescribeAcls", "describe", (" of 150,000 ACLs (ms of CPU)", "cpu_ms"))],
    "host": [row for state in ("idle", "busy") for row in group(state.title(), "host", *((text, f"{state}_{figure}") for text, figure in HOST))],
    "crash": group("Until the last new leader is committed", "crash", (" (ms)", "leaders_ms"), ("the same, from the first record", "from_first_ms"),
                   ("until the whole fence is committed", "all_ms")),
    "downloads": group("All downloads together", "downloads", (" (MB/s)", "mb_per_s"), ("the controller's CPU (µs per MB)", "cpu_us"),
                       ("the client's CPU (% of a core)", "client_percent"), ("added memory (MB)", "added_mb"),
                       ("size of the snapshot (MB)", "snapshot_mb")),
    "cold": [*group("5,000 brokers", "cold", *COLD), *group("5,000 brokers with mTLS", "cold-tls", *COLD),
             *group("500 brokers and a snapshot of 200,000 partitions", "cold-snapshot", *COLD),
             *group("A failover with 5,000 brokers and mTLS", "tls-failover", (": until all are connected (s)", "connected_s"), *COLD[2:])]}
# Each part of a cluster, the figures that it comes from, and by how much the measured cluster is larger.
SIZING = (("1,000,000 partitions, while all their brokers are fenced", [("most-partitions", "peak_mb")], 2),
          ("100,000 topics with one partition each", [("topics", "resident_mb")], 4), ("100,000 ACLs", [("acls", "resident_mb")], 2.5),
          ("1,000 brokers, while they start at once", [("cold", "peak_mb")], 5),
          ("the same with mTLS, or while they connect again after a failover", [("cold-tls", "peak_mb"), ("tls-failover", "peak_mb")], 5))


def sizing(parts: Parts) -> str:
    empty = parts["start"].median("resident_mb", "hayward")
    added = [(title, (max(parts[name].median(figure, "hayward") for name, figure in figures) - empty) / times) for title, figures, times in SIZING]
    rows = ([title, f"{tables.number(mb)} MB"] for title, mb in [("an empty controller", empty), *added])
    return tables.table(["part of the cluster", "memory"], rows)


TABLES: dict[str, Callable[[Parts], str]] = {
    **{name: functools.partial(tables.side_by_side, rows=rows) for name, rows in ROWS.items()}, "sizing": sizing}
