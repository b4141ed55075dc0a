"""A FUSE file system whose syncs hang on request. Unlike slow_disk.py, it also works with io_uring."""
import contextlib
import errno
import fnmatch
import subprocess
import sys
import time

import fuse

from tests.harness import quorum
from tests.harness.processes import ROOT, wait_until
from tests.harness.volatile_disk import VolatileDisk


class FileSystem(VolatileDisk):
    def fsync(self, path, only_data, fd):
        while fnmatch.fnmatch(path, (self.synced / "pattern").read_text()):
            (self.synced / f"hangs-{path.removeprefix(self.files).split('/')[1]}").touch()
            time.sleep(0.1)

    def getattr(self, path, fd=None):
        while path.endswith(".log") and (pattern := (self.synced / "pattern").read_text()).endswith("lookup"):
            if pattern == "failing lookup":
                raise fuse.FuseOSError(errno.EIO)
            (self.synced / f"hangs-{path.removeprefix(self.files).split('/')[1]}").touch()
            time.sleep(0.1)
        return super().getattr(path, fd)

    def statfs(self, path):
        while (self.synced / "pattern").read_text() == "statfs":
            (self.synced / f"hangs-{path.removeprefix(self.files).split('/')[1]}").touch()
            time.sleep(0.1)
        return {}  # the size is unknown


class HangingDisks:
    """Pass `make` to a Quorum. The files of each node are in a folder that is named node-ID."""

    def __init__(self, folder):
        self.folder, self.files, self.mounted = folder, folder / "files", folder / "mounted"

    def make(self, kind, folder, settings, node_id, **options):
        settings = {**settings, "log.dirs": self.mounted / f"node-{node_id}"}
        return quorum.make(kind, folder, settings=settings, node_id=node_id, **options)

    def hang(self, pattern):
        """From now on, exactly the syncs of the paths that match this pattern hang. With "statfs", the question for free space hangs.
        With "lookup", the question for a segment's attributes hangs, and with "failing lookup", it gets an error."""
        (self.folder / "next-pattern").write_text(pattern)
        (self.folder / "next-pattern").replace(self.folder / "pattern")

    def has_hung(self, node):
        return (self.folder / f"hangs-node-{node}").exists()

    @contextlib.contextmanager
    def mount(self, cluster):
        """Ends the processes of `cluster` before it removes the file system."""
        self.files.mkdir()
        self.mounted.mkdir()
        self.hang("")
        with subprocess.Popen([sys.executable, "-m", __name__, self.files, self.folder, self.mounted], cwd=ROOT) as server:
            try:
                wait_until("the file system is mounted", lambda: self.mounted.is_mount() or server.poll() is not None, 60)
                assert self.mounted.is_mount(), "this test needs the permission to use /dev/fuse"
                yield self
            finally:
                self.hang("")  # a process cannot end while its sync hangs
                cluster.end()
                server.terminate()


if __name__ == "__main__":
    fuse.FUSE(FileSystem(*sys.argv[1:3]), sys.argv[3], foreground=True, direct_io=True)
