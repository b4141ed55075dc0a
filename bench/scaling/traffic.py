"""One voter under requests: writes, brokers that follow the log, and brokers that download a snapshot. Also the floor."""
import os
import ssl
import time
from typing import Any

from bench import controllers, watch
from bench.scaling import crowd, lab, messages
from bench.scaling.lab import Lab
from tests.harness import processes

TOPICS_PER_S = 200


def writes(at: Lab, _: int) -> None:
    count = at.sizes.requests
    with at.server() as server:
        isr = list(lab.add_brokers(server.port, range(3)).items())
        at.create(server, 15 * count, 2, 64)  # the same warm-up for all kinds, because it leaves topics behind
        watch.wait_idle(server.process.pid, 5)
        phase = at.create(server, count, 1, 1)
        at.note("create_one", 0, phase["latency_us"]["p50"] / 1000, phase["ok"])
        with watch.CpuTrace(server.process.pid, 0.005) as cpu:
            phase = at.create(server, 8 * count, 10, 16)
        at.note("create_many_cpu", 0, 1e6 * cpu.during(phase) / (10 * phase["ok"]), phase["ok"])
        note_create_many(at, phase)
        alter_in_bulk(at, server, isr, count)


def note_create_many(at: Lab, phase: dict[str, Any]) -> None:
    at.note("create_many", 0, 10 * phase["rate_per_s"], phase["ok"])
    at.note("create_many_generator", 0, 100 * phase["generator"]["cpu_share"])


def alter_in_bulk(at: Lab, server: Any, isr: list[tuple[int, int]], partitions: int) -> None:
    """The first half is a warm-up."""
    topic = messages.created_id(crowd.ask_all(server.port, [messages.create_topics(["bulk"], partitions, dict(isr))])[0])
    at.note_percentile("partitions.alter", partitions, alter_repeatedly(server.port, topic, partitions, isr, range(100))[50:])


def alter_repeatedly(port: int, topic: bytes, partitions: int, isr: list[tuple[int, int]], epochs: range,
                     tls: ssl.SSLContext | None = None) -> list[float]:
    """A follower leaves the ISR of all partitions of a leader, and comes back. Returns the milliseconds of each request."""
    took_ms = []

    def leader() -> crowd.Script:
        for epoch in epochs:
            request = messages.alter_partitions(topic, partitions, isr[:2 + epoch % 2], epoch)
            begun = time.monotonic()
            messages.altered((yield request))
            took_ms.append(1000 * (time.monotonic() - begun))
    crowd.run(port, [leader()], tls=tls)
    return took_ms


def fetches(at: Lab, size: int) -> None:
    """The probe is not in the process that receives the records, so its heartbeats do not wait for that process."""
    took_ms: list[float] = []

    def creator() -> crowd.Script:
        for number in range(int(at.sizes.seconds * TOPICS_PER_S)):
            yield begun + number / TOPICS_PER_S
            sent = time.monotonic()
            messages.created_id((yield messages.create_topics([f"topic-{number}"], 10)))
            took_ms.append(1000 * (time.monotonic() - sent))
            if sent > begun + at.sizes.seconds:
                return

    def all_follow() -> bool:
        assert load.poll() is None, f"the load has ended: {load.communicate()}"
        told = lab.describe(server.port)
        ends = [observer["end"] for observer in told["observers"].values()]
        return len(ends) == size and min(ends) >= told["high_watermark"] >= end_before + 2 * size

    # Java's warm-up makes the log long. A snapshot after it keeps the download of the new brokers small.
    with at.server({"metadata.log.max.record.bytes.between.snapshots": 1 << 19}) as server:
        probe = lab.Probe(server.port)
        at.warm_up(server)
        end_before = lab.describe(server.port)["high_watermark"]
        with at.bench.loading(server, "--brokers", size, "--observers", size, "--first-id", 10_000, "--rate", size / 2,
                              "--duration", lab.LONG_S, "--give-up", lab.LONG_S) as load:
            processes.wait_until("all brokers follow the log", all_follow, lab.LONG_S, 0.2)
            begun, cpu = time.monotonic(), watch.CpuClock(server.process.pid)
            crowd.run(server.port, [creator()], probe.scripts())
            at.note("brokers.fetch_cpu", size, 100 * cpu.share())
        at.note_percentile("brokers.fetch_heartbeats", size, probe.ms())
        at.note_percentile("brokers.fetch_heartbeats_p99", size, probe.ms(), 99)
        at.note_percentile("brokers.fetch_create", size, took_ms)


def downloads(at: Lab, size: int) -> None:
    """Loopback is faster than any network. So in the first download, which shows the memory and warms Java up, the brokers read
    nothing for a second. The rate is that of the later downloads. The client can be their limit, so they also note the CPU times."""
    with at.server({"metadata.log.max.record.bytes.between.snapshots": 30 * at.sizes.snapshot_partitions}) as server:
        at.create(server, at.sizes.snapshot_partitions // 100, 100, 1, brokers=3)
        watch.wait_idle(server.process.pid, 3)
        file = max(processes.wait_until("there is a snapshot", lambda: list(server.metadata_log.glob("*[1-9]*-*.checkpoint")), lab.LONG_S))
        end, snapshot_epoch = map(int, file.stem.split("-"))
        length, epoch = file.stat().st_size, lab.describe(server.port)["epoch"]

        def download(broker: int) -> crowd.Script:
            position = 0
            while position < length:
                position += messages.snapshot_piece((yield messages.fetch_snapshot(broker, epoch, (end, snapshot_epoch), position)))
            assert position == length

        # The file exists a moment before the controller serves it. An error response is shorter than these 1,000 bytes.
        first = messages.fetch_snapshot(20_000, epoch, (end, snapshot_epoch), 0)
        processes.wait_until("the snapshot is served", lambda: len(crowd.ask_all(server.port, [first])[0]) > 1000, lab.LONG_S)
        lab.reset_peak(server)
        brokers, before = range(20_000, 20_000 + size), watch.resident_mb(server.process.pid)
        crowd.run(server.port, map(download, brokers), kept_bytes=200, read_from=time.monotonic() + 1)
        samples, megabytes = [], size * length / 2**20
        for _ in range(at.sizes.repeats * (3 if at.kind == "java" else 1)):  # Java has only one round
            server_cpu, client_cpu = watch.CpuClock(server.process.pid), watch.CpuClock(os.getpid())
            crowd.run(server.port, map(download, brokers), kept_bytes=200)
            cpu_s, seconds = server_cpu.used()
            samples.append((megabytes / seconds, 1e6 * cpu_s / megabytes, 100 * client_cpu.share()))
        for name, values in zip(("rate", "cpu", "client"), zip(*samples)):
            at.note_percentile(f"brokers.download_{name}", size, list(values))
        at.note("brokers.download_memory", size, lab.peak_mb(server) - before)
        at.note("brokers.download_size", size, length / 2**20)


def floor(at: Lab, _: int) -> None:
    """A server with constant responses. A write costs its round trip and one durable append."""
    def wait() -> crowd.Script:
        while not probe.samples:
            yield time.monotonic() + at.sizes.seconds

    server = controllers.Floor(at.folder / "server").start()
    try:
        watch.wait_listening(server.port, server.alive)
        phase = at.create(server, at.sizes.requests, 1, 1)
        at.note("create_one", 0, phase["latency_us"]["p50"] / 1000, phase["ok"])
        note_create_many(at, at.create(server, 8 * at.sizes.requests, 10, 16))
        alter_in_bulk(at, server, list(lab.add_brokers(server.port, range(3)).items()), at.sizes.requests)
        probe = lab.Probe(server.port)
        crowd.run(server.port, [wait()], probe.scripts())
        at.note_percentile("brokers.fetch_heartbeats", at.sizes.observers, probe.ms())
        at.note_percentile("brokers.fetch_heartbeats_p99", at.sizes.observers, probe.ms(), 99)
        for size in at.sizes.partitions:
            at.note_percentile("partitions.heartbeats", size, probe.ms(), 99.9)
    finally:
        server.kill()
