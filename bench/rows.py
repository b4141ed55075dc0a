"""The measurements of side_by_side.py. Each function measures one kind of server and returns figures by name.

If the load generator was the limit, not the server, the figure that ends in `_limited` is 1. A figure that ends in `_curve`
is a list of [percentile, us].
"""
import concurrent.futures
import contextlib
import statistics
import time

from bench import controllers, fetchers, warm_up, watch
from bench.warm_up import BROKERS
from tests.harness import processes

ENDLESS_LEASES = {"broker.session.timeout.ms": 86_400_000}
KILLED, KILLED_TOPICS, TOPIC_PARTITIONS = 40, 2000, 100
LEADERLESS_BROKERS, LEADERLESS_TOPICS = 30, 300
USUAL_BROKERS, NEW_BROKERS = range(warm_up.FIRST_ID, warm_up.FIRST_ID + BROKERS), range(5000, 5000 + BROKERS)
FETCHING_BROKERS, HEARTBEAT_S = range(10_000, 15_000), 2
ONE_CLIENT_TOPICS, LOAD_TOPICS, MOST_LOADS = 200, 4000, 25


class Durations:
    """How long the measurements take, in seconds. They are shorter with --quick. The sizes are smaller with --tiny."""

    def __init__(self, quick, seconds=None, tiny=False):
        self.brokers, self.altered_partitions = (10, 10) if tiny else (BROKERS, 1000)
        self.one_client_topics, self.load_topics, self.resident_topics = (4, 50, 50) if tiny else (ONE_CLIENT_TOPICS, LOAD_TOPICS, warm_up.TOPICS)
        self.steady = seconds or (1 if quick else 1.5)
        self.idle_after, self.idle_sample = 2, self.steady


@contextlib.contextmanager
def with_brokers(bench, kind, *groups, **options):
    """The warm server for heartbeats. These groups of brokers are removed afterwards, also after a failure."""
    with bench.warm_server(kind, warm_up.with_heartbeats, **options) as server:
        try:
            yield server
        finally:
            with watch.time_limit(30):
                warm_up.unregister(bench, server, [broker for group in groups for broker in group])


def wait_unfenced(bench, server, load, offset, brokers):
    """Waits until a load that began at `offset` has written two records for each broker, or has ended."""
    processes.wait_until("the brokers are unfenced", lambda: load.poll() is not None or
                         warm_up.describe(bench, server)["high_watermark"] >= offset + 2 * brokers, 60, 0.1)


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
    with with_brokers(bench, kind, USUAL_BROKERS, tls=tls) as server:
        return heartbeats_on(bench, server, durations, rate, tls)


def heartbeats_on(bench, server, durations, rate, tls=False):
    name = ("tls_" if tls else "") + (f"heartbeats_{rate // 1000}k" if rate else "heartbeats_closed")
    with watch.CpuTrace(server.process.pid) as cpu:
        report = bench.load(server, "--phases", "register,unfence,steady,steady", "--brokers", durations.brokers, "--rate", rate,
                            "--duration", durations.steady)
    phase = report.phases["steady"]
    latency = phase["latency_us"]
    server_cpu = cpu.during(phase) / phase["seconds"]
    # If the rate was not reached although the server was not busy, the load generator or another program was the
    # limit.
    starved = phase["rate_per_s"] < 0.99 * rate and server_cpu < 0.9
    figures = {f"{name}_per_s": phase["rate_per_s"], f"{name}_failures": report.failures,
               f"{name}_p50_us": latency["p50"], f"{name}_p99_us": latency["p99"], f"{name}_p99_9_us": latency["p99_9"],
               f"{name}_server_cpu": server_cpu, f"{name}_generator_cpu": phase["generator"]["cpu_share"],
               f"{name}_generator_late_p99_us": phase["generator"]["late_us"]["p99"],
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
    tls = heartbeats(bench, kind, durations, 10_000, tls=True)
    figures = {**plain, **tls}
    # For an overloaded server, heartbeats() returns no CPU time per heartbeat. Then the ratio cannot be computed.
    if "tls_heartbeats_10k_cpu_us" in figures and "heartbeats_10k_cpu_us" in figures:
        figures["tls_cpu_ratio"] = figures["tls_heartbeats_10k_cpu_us"] / figures["heartbeats_10k_cpu_us"]
    return figures


def heartbeats_and_fetches(bench, kind, durations):
    """What a large cluster does all day: each broker sends a heartbeat every 2 s, and fetches the log, which gets a no-op record
    twice a second. The fetches begin in the first steady phase, and the last one is measured. Java has more such phases, as a
    warm-up. A leader remembers its observers for minutes, so this measurement has a server of its own."""
    brokers = FETCHING_BROKERS
    with with_brokers(bench, kind, brokers, settings=ENDLESS_LEASES) as server, fetchers.connected(server.port, brokers) as connections:
        offset = warm_up.describe(bench, server)["high_watermark"]
        phases = 2 if kind in BUILDS else 3 if hasattr(server, "has_served_fetches") else 8
        server.has_served_fetches = True
        with watch.CpuTrace(server.process.pid) as cpu, concurrent.futures.ThreadPoolExecutor(1) as thread, \
                bench.loading(server, "--phases", "register,unfence" + ",steady" * phases, "--brokers", len(brokers),
                              "--first-id", brokers.start, "--rate", len(brokers) / HEARTBEAT_S,
                              "--duration", max(HEARTBEAT_S, durations.steady)) as load:
            ended = thread.submit(controllers.finish, load)
            wait_unfenced(bench, server, load, offset, len(brokers))
            moments = fetchers.follow(connections, warm_up.describe(bench, server), lambda: not ended.done())
            report = ended.result()
    phase = report.phases["steady"]
    begin, latency = phase["begin_ms"] / 1000, phase["latency_us"]
    assert moments and moments[0] < begin, "the brokers did not fetch yet when the measured phase began"
    return {"fetching_p50_us": latency["p50"], "fetching_p99_us": latency["p99"], "fetching_p99_9_us": latency["p99_9"],
            "fetching_failures": sum(phase["errors"].values()) + phase["unanswered"],
            "fetching_cpu_percent": 100 * cpu.during(phase) / phase["seconds"],
            "fetching_fetches_per_s": sum(begin <= moment < begin + phase["seconds"] for moment in moments) / phase["seconds"],
            "fetching_limited": int(report.generator_limited("steady"))}


def create_one(bench, kind, durations):
    """Measures the time of a synced write, for comparison. Then one client creates topics with one partition each."""
    sync = watch.measure_sync_time(bench.folder, rounds=300)
    with bench.warm_server(kind, warm_up.with_topics, large=True, settings=ENDLESS_LEASES) as server:
        phase = warm_up.create_and_delete(bench, server, durations.one_client_topics, partitions=1, clients=1, trace_s=1)
        latency = phase["latency_us"]
        return {"create_one_p50_us": latency["p50"], "create_one_p99_us": latency["p99"], "sync_us": min(sync.values()),
                "write_fdatasync_us": sync["fdatasync_us"], "create_one_per_sync": latency["p50"] / sync["fdatasync_us"],
                "create_one_curve": phase["curve_us"]}


def create_many(bench, kind, durations):
    """One load takes Java seconds, but is too short to measure Hayward. So a server repeats the load until it has worked long
    enough. The topics are deleted after each load, so each has the same work and the same metadata. The deletion, and what a
    server does in the background after the last response, do not count."""
    with bench.warm_server(kind, warm_up.with_topics, large=True, settings=ENDLESS_LEASES) as server:
        return create_many_on(bench, server, durations)


def create_many_on(bench, server, durations):
    phases = []

    def total(key):
        return sum(phase[key] for phase in phases)

    while total("seconds") < durations.steady and len(phases) < MOST_LOADS:
        phases.append(warm_up.create_and_delete(bench, server, durations.load_topics, partitions=10, clients=16))
    generator_cpu = statistics.median(phase["generator"]["cpu_share"] for phase in phases)
    return {"create_many_partitions_per_s": 10 * total("ok") / total("seconds"), "create_many_failures": total("failures"),
            **{f"create_many_{p}_us": statistics.median(phase["latency_us"][p] for phase in phases) for p in ("p50", "p99")},
            "create_many_cpu_us": 1e6 * total("cpu_s") / (10 * total("ok")), "create_many_loads": len(phases),
            "create_many_all_cpu_us": 1e6 * total("all_cpu_s") / (10 * total("ok")),
            "create_many_limited": int(generator_cpu > 0.9), "create_many_generator_cpu": generator_cpu}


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


def connect_on(bench, server, brokers, first_id):
    """For the floor, nearly all of this CPU time is that of the handshakes in OpenSSL."""
    cpu = watch.CpuClock(server.process.pid)
    report = bench.load(server, "--phases", "register,unfence", "--brokers", brokers, "--first-id", first_id)
    cpu_s, seconds = cpu.used()
    return {"tls_connect_300_ms": seconds * 1000, "tls_connect_300_cpu_ms": cpu_s * 1000, "tls_connect_failures": report.failures}


def connect_with_tls(bench, kind, durations):
    """300 brokers connect with client certificates, register and are unfenced, while 300 others send heartbeats."""
    with with_brokers(bench, kind, USUAL_BROKERS, NEW_BROKERS, tls=True) as server:
        offset = warm_up.describe(bench, server)["high_watermark"]
        with bench.loading(server, "--phases", "register,unfence,steady", "--brokers", BROKERS, "--rate", BROKERS,
                           "--duration", max(3, 2 * durations.steady)) as load:
            wait_unfenced(bench, server, load, offset, BROKERS)
            time.sleep(0.2)  # no-op records can end that wait a moment early
            newcomers = connect_on(bench, server, BROKERS, NEW_BROKERS.start)
            report = controllers.finish(load)
        living = report.phases["steady"]
        return {**newcomers, "tls_connect_living_errors": sum(living["errors"].values()) + living["unanswered"],
                "tls_connect_living_p50_us": living["latency_us"]["p50"],
                "tls_connect_living_p99_9_us": living["latency_us"]["p99_9"]}


BUILDS = ("hayward", "hayward_epoll", "baseline")
CONTROLLERS = (*BUILDS, "java", "java_linger_0")
ALL = (*CONTROLLERS, "floor")
# Each entry: the name of the measurement, the kinds of controllers to measure, the function that measures them, and the seconds
# that one kind needs on average, for the estimate.
SHORT = (
    ("start and idle", CONTROLLERS, start_and_idle, 4.7),
    ("heartbeats, 10,000/s, without and with TLS", ALL, heartbeats_and_tls, 6.5),
    ("300 brokers connect with TLS", ALL, connect_with_tls, 4.3),
    # Java's default backlog is too short for 5,000 brokers that connect at once, and the floor serves no fetches.
    ("heartbeats of 5,000 brokers that fetch", (*BUILDS, "java_linger_0"), heartbeats_and_fetches, 7.5),
    ("create, 16 clients", ALL, create_many, 5),
)
# On two cores, these mostly show the limits of the machine, or little that three voters do not show.
MORE = (
    ("heartbeats, closed loop", ALL, lambda b, k, d: heartbeats(b, k, d, 0), 3.4),
    ("heartbeats, 30,000/s", ALL, lambda b, k, d: heartbeats(b, k, d, 30_000), 3.4),
    ("heartbeats, 100,000/s", ("hayward", "baseline", "floor"), lambda b, k, d: heartbeats(b, k, d, 100_000), 3.1),
    ("create, one client", ALL, create_one, 2.2),
)
LONG = (
    ("death of 40 brokers", CONTROLLERS, death, 60),
    ("unfencing with 30,000 leaderless partitions", CONTROLLERS, unfence, 60),
)


def of_variants(kinds):
    """The measurements for controllers.variants()."""
    return (("shards, closed loop", tuple(kinds), lambda b, k, d: heartbeats(b, k, d, 0), 3.1),
            ("shards, 10,000/s", tuple(kinds), lambda b, k, d: heartbeats(b, k, d, 10_000), 3.1))
