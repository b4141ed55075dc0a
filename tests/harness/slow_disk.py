"""Makes the disks of Hayward's controllers slow, or lets them hang. The controllers use the epoll backend, because a
preloaded library cannot delay io_uring."""
import os
import pathlib
import subprocess

from tests.harness import quorum
from tests.harness.processes import free_port

FOR_EVER_MS = 3_600_000


class SlowDisks:
    """Pass `make` to a Quorum. `http` has the HTTP port of each of Hayward's nodes."""

    def __init__(self, folder):
        self.folder, self.library, self.http = folder, folder / "slow_disk.so", {}
        source = pathlib.Path(__file__).with_suffix(".c")
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", self.library, source], check=True)

    def file(self, node):
        return self.folder / f"sync-delay-{node}"

    def make(self, kind, folder, settings, node_id, **options):
        if kind == "hayward":
            self.http[node_id] = free_port()
            settings = {**settings, "hayward.io.backend": "epoll", "hayward.http.listener": f"127.0.0.1:{self.http[node_id]}"}
            options["inside"] = ["env", f"LD_PRELOAD={self.library}", f"SLOW_DISK_FILE={self.file(node_id)}"]
        return quorum.make(kind, folder, settings=settings, node_id=node_id, **options)

    def delay(self, node, sync_ms):
        """From now on, each sync of this node takes `sync_ms` longer. This also applies to a sync that has begun."""
        self.file(node).touch()
        os.truncate(self.file(node), sync_ms)
