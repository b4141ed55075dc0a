"""What all measurements share: their sizes, the controllers of one kind, and the list of figures."""
import contextlib
import dataclasses
import itertools
import math
import pathlib
import shutil
import statistics
import subprocess
import time
import types
from collections.abc import Iterable, Iterator
from typing import Any

from bench import controllers, watch
from bench.scaling import crowd, messages
from tests.harness import model_brokers, processes, quorum, wire

SESSION = "broker.session.timeout.ms"
DEFAULTS = {SESSION: 9000, "metadata.max.idle.interval.ms": 500}  # of the settings that Lab.voters() changes
LONG_S = 3600  # the command ends a measurement that takes too long, so single waits need no limit


@dataclasses.dataclass
class Sizes:
    partitions: tuple[int, ...] = (20_000, 200_000, 2_000_000)
    brokers: tuple[int, ...] = (50, 500, 5000)
    topics: tuple[int, ...] = (40_000, 400_000)
    acls: tuple[int, ...] = (25_000, 250_000)
    fenced_partitions: int = 200_000  # while the number of brokers varies
    snapshot_partitions: int = 30_000
    observers: int = 1000
    requests: int = 1000
    repeats: int = 3
    seconds: float = 4
    minutes: float = 0.1
    crashed_replicas: int = 50_000
    described_acls: int = 150_000
    cold_brokers: tuple[int, ...] = (500, 2000, 5000)
    snapshot_brokers: int = 500


TINY = Sizes((200, 400), (5, 20), (100,), (100,), 200, 1000, 10, 10, 1, 0.5, 0.02, 300, 100, (10,), 10)


class Voters(quorum.Quorum):
    def format(self, process: Any, *flags: str) -> None:
        """Hayward also formats Java's directories, which saves a JVM."""
        binary = process.binary if isinstance(process, controllers.Build) else processes.HAYWARD
        subprocess.run([binary, "format", "-t", processes.CLUSTER_ID, "-c", process.config], check=True, capture_output=True)

    def active(self) -> Any:
        leader = self.leader(LONG_S)
        watch.wait_active(self.open_ports[leader.node_id], leader.alive, LONG_S)
        return leader


class Lab:
    def __init__(self, kind: str, binary: pathlib.Path, folder: pathlib.Path, sizes: Sizes, settings: dict[str, Any]) -> None:
        self.kind, self.binary, self.folder, self.sizes, self.settings = kind, binary, folder, sizes, settings
        self.bench = controllers.Bench(folder, None)
        self.first_ids = itertools.count(10_000, 10_000)
        self.figures: list[dict[str, Any]] = []

    def note(self, name: str, size: int, value: float, samples: int = 1) -> None:
        self.figures.append({"name": name, "size": size, "kind": self.kind, "value": value, "samples": samples})

    def note_percentile(self, name: str, size: int, values: list[float], percent: float = 50) -> None:
        self.note(name, size, sorted(values)[math.ceil(len(values) * percent / 100) - 1], len(values))

    def make(self, kind: str, folder: pathlib.Path, settings: dict[str, Any], **options: Any) -> Any:
        server: Any
        if kind == "java":
            server = controllers.BenchJava(folder, settings={**controllers.JAVA_BEST, **settings}, **options)
            server.heap = controllers.LARGE_HEAP
        else:
            server = controllers.Build(folder, settings={**self.settings, **settings}, **options)
            server.binary = self.binary
        server.client_file = None
        return server

    @contextlib.contextmanager
    def voters(self, count: int, settings: dict[str, Any] | None = None, encrypted: bool = False) -> Iterator[Voters]:
        """A running quorum. Unless `settings` say otherwise, leases do not end, and an idle log does not grow."""
        cluster = types.SimpleNamespace(folder=self.folder / "voters", started=[])
        chosen = {SESSION: 86_400_000, "metadata.max.idle.interval.ms": 0, **(settings or {})}
        try:
            yield Voters(cluster, None, [self.kind] * count, settings=chosen, make=self.make, encrypted=encrypted)
        finally:
            for process in cluster.started:
                process.kill()
            shutil.rmtree(cluster.folder, ignore_errors=True)

    @contextlib.contextmanager
    def server(self, settings: dict[str, Any] | None = None) -> Iterator[Any]:
        with self.voters(1, settings) as voters:
            yield voters.active()

    def create(self, server: Any, topics: int, partitions: int, clients: int, brokers: int = 1) -> dict[str, Any]:
        """Adds `brokers`, because each load needs one of its own, and creates topics. Returns the report of that phase."""
        report = self.bench.load(server, "--phases", "register,unfence,create", "--brokers", brokers, "--first-id", next(self.first_ids),
                                 "--topics", topics, "--partitions", partitions, "--replication-factor", 3, "--clients", clients,
                                 "--give-up", LONG_S, timeout_s=LONG_S)
        phase = report.phases["create"]
        assert phase["ok"] == topics, f"expected {topics} new topics, found {phase['ok']}; errors: {phase['errors']}"
        return phase

    def warm_up(self, server: Any) -> None:
        """Lets Java compile its code. It needs three brokers, and leaves no topic behind."""
        def churn(name: str) -> crowd.Script:
            for _ in range(self.sizes.requests // 5):
                messages.created_id((yield messages.create_topics([name], 5)))
                messages.deleted((yield messages.delete_topic(name)))
        if self.kind == "java":
            crowd.run(server.port, [churn(f"warm-{n}") for n in range(16)])
            watch.wait_idle(server.process.pid, 3)

    def restart(self, server: Any, unit: str, size: int, session_ms: int | None = None) -> None:
        """Measures restarts. The last one can set a new session timeout."""
        samples = []
        for left in reversed(range(1 if self.kind == "java" else self.sizes.repeats)):
            server.stop()
            if session_ms and left == 0:
                processes.write_properties(server.config, {**server.settings, SESSION: session_ms})
            ready_s = self.bench.start(server, LONG_S)[1]
            samples.append((1000 * ready_s, 1000 * cpu_s(server), watch.resident_mb(server.process.pid)))
        for name, values in zip(("restart", "restart_cpu", "resident"), zip(*samples)):
            self.note(f"{unit}.{name}", size, statistics.median(values), len(values))


def cpu_s(server: Any) -> float:
    return watch.cpu_s(server.process.pid)


def proc_number(server: Any, file: str, key: str) -> int:
    return int(pathlib.Path(f"/proc/{server.process.pid}/{file}").read_text().split(f"\n{key}:")[1].split()[0])


def reset_peak(server: Any) -> None:
    pathlib.Path(f"/proc/{server.process.pid}/clear_refs").write_text("5")


def peak_mb(server: Any) -> float:
    return proc_number(server, "status", "VmHWM") / 1024


def settle(server: Any) -> None:
    """Waits until the snapshot that is being written is complete."""
    processes.wait_until("no snapshot is written", lambda: not any(server.metadata_log.glob("*.checkpoint.part")), LONG_S)


def describe(port: int) -> dict[str, Any]:
    return wire.described(crowd.ask_all(port, [wire.describe_quorum()])[0])


def add_brokers(port: int, ids: Iterable[int]) -> dict[int, int]:
    """Registers and unfences brokers. Returns their epochs."""
    ids = list(ids)
    answers = crowd.ask_all(port, map(messages.register, ids), 32)
    epochs = {broker: messages.succeeded(messages.body(answer)).take("q") for broker, answer in zip(ids, answers)}
    beats = [model_brokers.heartbeat(broker, epoch, epoch) for broker, epoch in epochs.items()]
    processes.wait_until("the brokers are unfenced", lambda: not any(map(messages.is_fenced, crowd.ask_all(port, beats, 32))), LONG_S)
    return epochs


class Probe:
    """20 more brokers that send 1,000 heartbeats per second together. Latency counts from when a heartbeat was due.
    A response with an error ends the measurement, unless the probe `counts_errors`."""

    def __init__(self, port: int, counts_errors: bool = False) -> None:
        self.counts_errors, self.errors = counts_errors, 0
        self.epochs = add_brokers(port, range(1, 21))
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
