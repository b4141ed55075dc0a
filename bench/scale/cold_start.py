"""After a power cut, all brokers start at once. Each registers, and reads the metadata log until it may be unfenced.

The controller is one voter with default settings. It has just started, too, so Java is not warm. The brokers of the sampler
are in another process, and show what a broker that is already running would notice."""
import concurrent.futures
import pathlib
import subprocess
import time
from typing import Any

from bench.common import controllers, crowd, log_records, messages, servers
from bench.scale.lab import DEFAULTS, Lab, Sampler, percentile
from bench.scale import growth
from tests.harness import processes

FENCED_TAG, FENCE, UNFENCE = 0, b"\x01", b"\xff"


def loopback_bytes() -> int:
    """Of all programs, in both directions, and with the headers of TCP."""
    return int(pathlib.Path("/proc/net/dev").read_text().split(" lo:")[1].split()[0])


def newest_snapshot(server: Any) -> tuple[int, int]:
    """Its end offset and its size."""
    files = [file for file in server.metadata_log.glob("*.checkpoint") if int(file.name[:20]) > 0]
    return (int(max(files).name[:20]), max(files).stat().st_size) if files else (0, 0)


def read_log(server: Any, since: int, until: int) -> tuple[int, int]:
    """Returns how often an unfenced broker was fenced, and the bytes up to the last registration. A broker that has not
    registered since the offset `since` counts as unfenced."""
    fenced: set[int] = set()
    fences = log_bytes = registered_bytes = 0
    for batch in log_records.batches(server, since):
        log_bytes += len(batch)
        for offset, kind, record in log_records.records(batch):
            if offset >= until:
                return fences, registered_bytes
            if kind == log_records.REGISTER_BROKER:
                fenced.add(record.take("i"))
                registered_bytes = log_bytes
            elif kind == log_records.BROKER_CHANGE:
                broker, _ = record.take("i"), record.take("q")
                change = log_records.tagged_fields(record).get(FENCED_TAG)
                if change == UNFENCE:
                    fenced.discard(broker)
                elif change == FENCE and broker not in fenced:
                    fenced.add(broker)
                    fences += 1
    return fences, registered_bytes


def floor_ms(connections: int, bytes_each: int) -> float:
    """See bench/floor/transfer.h."""
    return float(subprocess.run([controllers.FLOOR, "--transfer", str(connections), str(bytes_each)], check=True, stdout=subprocess.PIPE).stdout)


def start_brokers(at: Lab, server: Any, sampler: Sampler, size: int, open_port: int | None = None) -> None:
    """The floor sends each broker the snapshot, and the log up to the last registration. A broker is unfenced as soon as it
    has read its own, so if the loopback has carried less than that, the floor sends only as much. The sampler uses
    `open_port`, if the server's own port has TLS."""
    def wait() -> crowd.Script:
        while not ended.done() or not sampler.samples:
            yield time.monotonic() + 0.01

    port = open_port or server.port
    snapshot_end, snapshot_bytes = newest_snapshot(server)
    begun, carried = time.monotonic(), loopback_bytes()
    with concurrent.futures.ThreadPoolExecutor(1) as thread, \
            at.bench.loading(server, "--brokers", size, "--observers", size, "--first-id", 10_000,
                             "--phases", "register,unfence", "--give-up", servers.LONG_S) as load:
        ended = thread.submit(controllers.finish, load, servers.LONG_S)
        crowd.run(port, [wait()], sampler.scripts())
    carried, peak_mb = loopback_bytes() - carried, servers.peak_mb(server)
    until = servers.describe(port)["high_watermark"]  # from now on, the brokers are really dead
    server.kill()
    report = ended.result()
    phase = report.phases["unfence"]
    took_ms = phase["begin_ms"] + 1000 * (phase["seconds"] - begun)
    fences, log_bytes = read_log(server, snapshot_end, until)
    bytes_each = min(snapshot_bytes + log_bytes, carried // size)
    waits_ms = sampler.ms(begun, begun + took_ms / 1000)  # afterwards, the load closes all its connections
    at.note(unfenced_s=took_ms / 1000, peak_mb=peak_mb, fences=fences, failures=report.failures + sampler.errors,
            heartbeats_p99_ms=percentile(waits_ms, 99))
    if at.kind == "hayward" and not open_port:
        at.part.note("floor", {"unfenced_s": floor_ms(size, bytes_each) / 1000})


def empty(at: Lab, size: int) -> None:
    with at.server(DEFAULTS) as server:
        start_brokers(at, server, Sampler(server.port, counts_errors=True), size)


def with_tls(at: Lab, size: int) -> None:
    """Each broker needs two handshakes. The floor and the sampler use no TLS."""
    with at.voters(1, {**DEFAULTS, **at.bench.certificates}, encrypted=True) as voters:
        server = voters.active()
        server.client_file, port = at.bench.client_file, voters.open_ports[server.node_id]
        start_brokers(at, server, Sampler(port, counts_errors=True), size, port)


def with_snapshot(at: Lab, size: int) -> None:
    """The partitions are on the brokers of the sampler, so none of them changes. The controller restarts from the snapshot."""
    interval = "metadata.log.max.snapshot.interval.ms"
    names = [f"topic-{number}" for number in range(at.sizes.cold_partitions // growth.TOPIC_PARTITIONS)]
    with at.server({**DEFAULTS, **servers.ENDLESS_LEASES, interval: 500}) as server:
        sampler = Sampler(server.port, counts_errors=True)
        requests = (messages.create_topics(names[first:first + 20], growth.TOPIC_PARTITIONS) for first in range(0, len(names), 20))
        for answer in crowd.ask_all(server.port, requests):
            messages.created_id(answer)
        filled = servers.describe(server.port)["high_watermark"]
        processes.wait_until("a snapshot has all partitions", lambda: newest_snapshot(server)[0] >= filled, servers.LONG_S)
        server.stop()
        processes.write_properties(server.config, {key: value for key, value in server.settings.items() if key not in (interval, servers.SESSION)})
        at.bench.start(server, servers.LONG_S)
        start_brokers(at, server, sampler, size)
