"""Many brokers download the snapshot of one voter."""
import os
import time

from bench.common import crowd, messages, servers, watch
from bench.scale.lab import Lab
from tests.harness import processes


def downloads(at: Lab, size: int) -> None:
    """Loopback is faster than any network. So in the first download, which shows the memory and warms Java up, the brokers read
    nothing for a second. The rate is that of the later downloads. The client can be their limit, so they also note the CPU times."""
    with at.server({"metadata.log.max.record.bytes.between.snapshots": 30 * at.sizes.downloaded_partitions}) as server:
        at.create(server, at.sizes.downloaded_partitions // 100, 100, 1, brokers=3)
        watch.wait_idle(server.process.pid, 3)
        file = max(processes.wait_until("there is a snapshot", lambda: list(server.metadata_log.glob("*[1-9]*-*.checkpoint")), servers.LONG_S))
        end, snapshot_epoch = map(int, file.stem.split("-"))
        length, epoch = file.stat().st_size, servers.describe(server.port)["epoch"]

        def download(broker: int) -> crowd.Script:
            position = 0
            while position < length:
                position += messages.snapshot_piece((yield messages.fetch_snapshot(broker, epoch, (end, snapshot_epoch), position)))
            assert position == length

        # The file exists a moment before the controller serves it. An error response is shorter than these 1,000 bytes.
        first = messages.fetch_snapshot(20_000, epoch, (end, snapshot_epoch), 0)
        processes.wait_until("the snapshot is served", lambda: len(crowd.ask_all(server.port, [first])[0]) > 1000, servers.LONG_S)
        servers.reset_peak(server)
        brokers, before = range(20_000, 20_000 + size), watch.resident_mb(server.process.pid)
        crowd.run(server.port, map(download, brokers), kept_bytes=200, read_from=time.monotonic() + 1)
        megabytes = size * length / 2**20
        for _ in range(at.sizes.repeats):
            server_cpu, client_cpu = watch.CpuClock(server.process.pid), watch.CpuClock(os.getpid())
            crowd.run(server.port, map(download, brokers), kept_bytes=200)
            cpu_s, seconds = server_cpu.used()
            at.note(mb_per_s=megabytes / seconds, cpu_us=1e6 * cpu_s / megabytes, client_percent=100 * client_cpu.share())
        at.note(added_mb=servers.peak_mb(server) - before, snapshot_mb=length / 2**20)
