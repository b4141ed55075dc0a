"""The measurements of side_by_side.py. Each function measures one kind of server and returns figures by name.

If the load generator was the limit, not the server, the figure that ends in `_limited` is 1. A figure that ends in `_curve`
is a list of [percentile, us].
"""
import time

from bench import controllers, warm_up, watch
from bench.warm_up import BROKERS

ENDLESS_LEASES = {"broker.session.timeout.ms": 86_400_000}
KILLED, KILLED_TOPICS, TOPIC_PARTITIONS = 40, 2000, 100
LEADERLESS_BROKERS, LEADERLESS_TOPICS = 30, 300


class Durations:
    """How long the measurements take, in seconds. They are shorter with --quick."""

    def __init__(self, quick):
        self.steady = 3 if quick else 5
        self.idle_after, self.idle_sample = (2, 3) if quick else (5, 5)
        self.create_share = 0.5 if quick else 1


def start_and_idle(bench, kind, durations):
    with bench.server(kind) as server:
        listening_s, ready_s = bench.start(server)
        time.sleep(durations.idle_after)
        pid = server.process.pid
        memory_mb, cpu = watch.resident_mb(pid), watch.CpuClock(pid)
        time.sleep(durations.idle_sample)
        return {"listening_ms": listening_s * 1000, "ready_ms": ready_s * 1000, "idle_memory_mb": memory_mb,
                "idle_cpu_percent": 100 * cpu.share()}


def heartbeats(bench, kind, durations, rate, tls=False):
    """Sends `rate` heartbeats per second, or uses a closed loop if `rate` is 0. The first steady phase is a warm-up,
    the second is measured."""
    name = ("tls_" if tls else "") + (f"heartbeats_{rate // 1000}k" if rate else "heartbeats_closed")
    with bench.warm_server(kind, warm_up.with_heartbeats, tls=tls) as server:
        with bench.loading(server, "--phases", "register,unfence,steady,steady", "--brokers", BROKERS, "--rate", rate,
                           "--duration", durations.steady) as load:
            time.sleep(durations.steady + 1)
            cpu = watch.CpuClock(server.process.pid)
            time.sleep(durations.steady - 1.5)
            cpu_s, seconds = cpu.used()
            report = controllers.finish(load)
        warm_up.unregister(bench, server)
        phase = report.phases["steady"]
        latency = phase["latency_us"]
        server_cpu = cpu_s / seconds
        # If the rate was not reached although the server was not busy, the load generator or another program was the
        # limit.
        starved = phase["rate_per_s"] < 0.99 * rate and server_cpu < 0.9
        figures = {f"{name}_per_s": phase["rate_per_s"], f"{name}_failures": report.failures,
                   f"{name}_p50_us": latency["p50"], f"{name}_p99_us": latency["p99"], f"{name}_p99_9_us": latency["p99_9"],
                   f"{name}_server_cpu": server_cpu, f"{name}_generator_cpu": phase["generator"]["cpu_share"],
                   f"{name}_limited": int(starved or report.generator_limited("steady")), f"{name}_curve": phase["curve_us"],
                   ("tls_" if tls else "") + "registrations_300_ms": report.phases["register"]["seconds"] * 1000}
        # An overloaded server is still busy with requests of the warm-up during the measurement. This makes its CPU
        # time per heartbeat wrong, so the results do not contain this figure.
        if phase["rate_per_s"] > 0.95 * rate:
            figures[f"{name}_cpu_us"] = 1e6 * server_cpu / phase["rate_per_s"]
        return figures


def heartbeats_and_tls(bench, kind, durations):
    """Measures 10,000 heartbeats per second, first without TLS and then with TLS, and compares the CPU times. The speed
    of a virtual machine changes from minute to minute, so the two measurements directly follow each other."""
    plain = heartbeats(bench, kind, durations, 10_000)
    if kind == "floor":
        return plain
    tls = heartbeats(bench, kind, durations, 10_000, tls=True)
    figures = {**plain, **tls}
    # For an overloaded server, heartbeats() returns no CPU time per heartbeat. Then the ratio cannot be computed.
    if "tls_heartbeats_10k_cpu_us" in figures and "heartbeats_10k_cpu_us" in figures:
        figures["tls_cpu_ratio"] = figures["tls_heartbeats_10k_cpu_us"] / figures["heartbeats_10k_cpu_us"]
    return figures


def create_one(bench, kind, durations):
    """Measures the time of a synced write, for comparison. Then one client creates topics with one partition each."""
    sync = watch.measure_sync_time(bench.folder, rounds=300)
    with bench.warm_server(kind, warm_up.with_topics, large=True, settings=ENDLESS_LEASES) as server:
        report = warm_up.create(bench, server, int(600 * durations.create_share), partitions=1, clients=1)
        latency = report.phases["create"]["latency_us"]
        return {"create_one_p50_us": latency["p50"], "create_one_p99_us": latency["p99"], "sync_us": min(sync.values()),
                "write_fdatasync_us": sync["fdatasync_us"], "create_one_per_sync": latency["p50"] / sync["fdatasync_us"],
                "create_one_curve": report.phases["create"]["curve_us"]}


def create_many(bench, kind, durations):
    with bench.warm_server(kind, warm_up.with_topics, large=True, settings=ENDLESS_LEASES) as server:
        report = warm_up.create(bench, server, int(8000 * durations.create_share), partitions=10, clients=16)
        phase = report.phases["create"]
        return {"create_many_partitions_per_s": 10 * phase["rate_per_s"], "create_many_p50_us": phase["latency_us"]["p50"],
                "create_many_p99_us": phase["latency_us"]["p99"], "create_many_failures": report.failures,
                "create_many_limited": int(phase["generator"]["cpu_share"] > 0.9),
                "create_many_generator_cpu": phase["generator"]["cpu_share"]}


def death(bench, kind, durations):
    """40 brokers with 200,000 partitions are killed while 300 others send one heartbeat per second each. Then the
    controller restarts."""
    with bench.server(kind, large=True) as server:
        warm_up.with_heartbeats(bench, server)
        report = bench.load(server, "--phases", "register,unfence,create,kill", "--brokers", BROKERS + KILLED,
                            "--kill", KILLED, "--survivors", 33, "--topics", KILLED_TOPICS, "--partitions", TOPIC_PARTITIONS,
                            "--replication-factor", 3, "--clients", 4, "--heartbeat-interval", 1, "--give-up", 120)
        kill, living = report.phases["kill"], report.phases["kill/heartbeats"]
        figures = {"death_last_change_ms": kill["details"].get("last_change_ms", float("nan")),
                   "death_last_fenced_ms": kill["details"].get("last_fenced_ms", float("nan")),
                   "death_moved": kill["details"]["moved"], "death_leaderless": kill["details"]["leaderless"],
                   "death_unsettled": kill["unanswered"], "death_too_early": kill["errors"].get("TOO_EARLY", 0),
                   "death_living_p50_us": living["latency_us"]["p50"], "death_living_p99_9_us": living["latency_us"]["p99_9"],
                   "death_living_max_us": living["latency_us"]["max"],
                   "death_living_errors": sum(living["errors"].values()) + living["unanswered"],
                   "death_living_curve": living["curve_us"],
                   "memory_200k_mb": watch.resident_mb(server.process.pid)}
        server.stop()
        _, ready_s = bench.start(server)
        return {**figures, "restart_200k_ms": ready_s * 1000, "restart_memory_200k_mb": watch.resident_mb(server.process.pid)}


def unfence(bench, kind, durations):
    """300 brokers register and are unfenced while 30,000 partitions have no leader and no living replica."""
    with bench.server(kind, large=True) as server:
        warm_up.with_heartbeats(bench, server)
        bench.load(server, "--phases", "register,unfence,create,kill", "--brokers", LEADERLESS_BROKERS,
                   "--kill", LEADERLESS_BROKERS, "--survivors", 0, "--topics", LEADERLESS_TOPICS,
                   "--partitions", TOPIC_PARTITIONS, "--replication-factor", 3, "--clients", 4, "--give-up", 120)
        report = bench.load(server, "--phases", "register,unfence", "--brokers", BROKERS, "--first-id", 5000, "--give-up", 120)
        phase = report.phases["unfence"]
        return {"unfence_300_ms": phase["seconds"] * 1000, "unfence_mean_us": phase["latency_us"]["mean"],
                "unfence_max_us": phase["latency_us"]["max"], "unfence_failures": report.failures}


def connect_with_tls(bench, kind, durations):
    """300 brokers connect with client certificates, register and are unfenced, while 300 others send heartbeats."""
    with bench.warm_server(kind, warm_up.with_heartbeats, tls=True) as server:
        with bench.loading(server, "--phases", "register,unfence,steady", "--brokers", BROKERS, "--rate", BROKERS,
                           "--duration", 2 * durations.steady) as load:
            time.sleep(durations.steady)
            begun = time.monotonic()
            newcomers = bench.load(server, "--phases", "register,unfence", "--brokers", BROKERS, "--first-id", 5000)
            seconds = time.monotonic() - begun
            report = controllers.finish(load)
        warm_up.unregister(bench, server)
        warm_up.unregister(bench, server, range(5000, 5000 + BROKERS))
        living = report.phases["steady"]
        return {"tls_connect_300_ms": seconds * 1000, "tls_connect_failures": newcomers.failures,
                "tls_connect_living_errors": sum(living["errors"].values()) + living["unanswered"],
                "tls_connect_living_p50_us": living["latency_us"]["p50"],
                "tls_connect_living_p99_9_us": living["latency_us"]["p99_9"]}


CONTROLLERS = ("hayward", "hayward_epoll", "java", "java_linger_0")
ALL = (*CONTROLLERS, "floor")
# Each entry: the name of the measurement, the kinds of controllers to measure, the function that measures them.
SHORT = (
    ("start and idle", CONTROLLERS, start_and_idle),
    ("heartbeats, closed loop", ALL, lambda b, k, d: heartbeats(b, k, d, 0)),
    ("heartbeats, 10,000/s, without and with TLS", ALL, heartbeats_and_tls),
    ("heartbeats, 30,000/s", ALL, lambda b, k, d: heartbeats(b, k, d, 30_000)),
    ("heartbeats, 100,000/s", ("hayward", "floor"), lambda b, k, d: heartbeats(b, k, d, 100_000)),
    ("300 brokers connect with TLS", CONTROLLERS, connect_with_tls),
    ("create, one client", CONTROLLERS, create_one),
    ("create, 16 clients", CONTROLLERS, create_many),
)
LONG = (
    ("death of 40 brokers", CONTROLLERS, death),
    ("unfencing with 30,000 leaderless partitions", CONTROLLERS, unfence),
)
