"""What the parts of this benchmark share: their sizes, the controllers of one kind, and brokers that show what others notice."""
import contextlib
import dataclasses
import itertools
import math
import time
from collections.abc import Iterator
from typing import Any

from bench.common import controllers, crowd, messages, servers, watch
from bench.common.results import Part
from tests.harness import model_brokers, processes, wire

DEFAULTS = {servers.SESSION: 9000, "metadata.max.idle.interval.ms": 500}  # of the settings that Lab.voters() changes


@dataclasses.dataclass
class Sizes:
    """Beside the size that a part is named for."""
    cold_partitions: int = 200_000
    downloaded_partitions: int = 30_000
    warm_up_topics: int = 200
    repeats: int = 3  # of restarts, crashes and downloads with one server


TINY = Sizes(200, 1000, 2, 1)


class Lab:
    def __init__(self, bench: controllers.Bench, part: Part, kind: str, sizes: Sizes) -> None:
        self.bench, self.part, self.kind, self.sizes = bench, part, kind, sizes
        self.first_ids = itertools.count(10_000, 10_000)

    def note(self, **figures: float) -> None:
        self.part.note(self.kind, figures)

    @contextlib.contextmanager
    def voters(self, count: int, settings: dict[str, Any] | None = None, encrypted: bool = False) -> Iterator[servers.Voters]:
        """A running quorum. Unless `settings` say otherwise, leases do not end, and an idle log does not grow."""
        chosen = {**servers.ENDLESS_LEASES, "metadata.max.idle.interval.ms": 0, **(settings or {})}
        with self.bench.cluster(self.kind) as cluster:
            yield servers.Voters(cluster, None, [self.kind] * count, settings=chosen, make=self.bench.make, encrypted=encrypted)

    @contextlib.contextmanager
    def server(self, settings: dict[str, Any] | None = None) -> Iterator[Any]:
        with self.voters(1, settings) as voters:
            yield voters.active()

    def create(self, server: Any, topics: int, partitions: int, clients: int, brokers: int = 1) -> dict[str, Any]:
        """Adds `brokers`, because each load needs one of its own, and creates topics. Returns the report of that phase."""
        report = self.bench.load(server, "--phases", "register,unfence,create", "--brokers", brokers, "--first-id", next(self.first_ids),
                                 "--topics", topics, "--partitions", partitions, "--replication-factor", 3, "--clients", clients,
                                 "--give-up", servers.LONG_S, timeout_s=servers.LONG_S)
        phase = report.phases["create"]
        assert phase["ok"] == topics, f"expected {topics} new topics, found {phase['ok']}; errors: {phase['errors']}"
        return phase

    def warm_up(self, server: Any) -> None:
        """Lets Java compile its code. It needs three brokers, and leaves no topic behind."""
        def churn(name: str) -> crowd.Script:
            for _ in range(self.sizes.warm_up_topics):
                messages.created_id((yield messages.create_topics([name], 5)))
                messages.deleted((yield messages.delete_topic(name)))
        if self.kind == "java":
            crowd.run(server.port, [churn(f"warm-{n}") for n in range(16)])
            watch.wait_idle(server.process.pid, 3)

    def restart(self, server: Any, session_ms: int | None = None) -> None:
        """Measures restarts. The last one can set a new session timeout."""
        for left in reversed(range(1 if self.kind == "java" else self.sizes.repeats)):
            server.stop()
            if session_ms and left == 0:
                processes.write_properties(server.config, {**server.settings, servers.SESSION: session_ms})
            self.note(restart_s=self.bench.start(server, servers.LONG_S)[1], resident_mb=watch.resident_mb(server.process.pid))


def percentile(values: list[float], percent: float) -> float:
    return sorted(values)[math.ceil(round(len(values) * percent / 100, 6)) - 1]


class Sampler:
    """20 more brokers that send 1,000 heartbeats per second together. Latency counts from when a heartbeat was due.
    A response with an error ends the measurement, unless the sampler `counts_errors`."""

    def __init__(self, port: int, counts_errors: bool = False) -> None:
        self.counts_errors, self.errors = counts_errors, 0
        self.epochs = servers.add_brokers(port, range(1, 21))
        self.samples: list[tuple[float, float]] = []

    def scripts(self) -> list[crowd.Script]:
        def beat(broker: int, epoch: int, due: float) -> crowd.Script:
            request = model_brokers.heartbeat(broker, epoch, epoch)
            while True:
                yield due
                error = wire.error_after_throttle_time((yield request))
                assert self.counts_errors or not error, f"expected a heartbeat without an error, found the error code {error}"
                self.errors += error != 0
                self.samples.append((due, time.monotonic()))
                due += 0.02
        now = time.monotonic()
        return [beat(broker, epoch, now + broker / 1000) for broker, epoch in self.epochs.items()]

    def ms(self, begin: float = 0, end: float = math.inf) -> list[float]:
        """The latencies in a span of time. A span between two heartbeats gets the nearest one."""
        chosen = [(due, done) for due, done in self.samples if done >= begin and due <= end]
        return [1000 * (done - due) for due, done in chosen or [min(self.samples, key=lambda sample: abs(sample[0] - end))]]
