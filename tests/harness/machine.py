"""The namespaces in which a test bed lives, and disks that can fail. The real machine's network, names and file systems are never
touched, and no route leads out."""
import contextlib
import ctypes
import fcntl
import os
import pathlib
import socket
import struct
import subprocess
import tempfile
from collections.abc import Iterator

from tests.harness.hosts_file import Names
from tests.harness.islands import CLONE_NEWNET
from tests.harness.jvm import Jvm
from tests.harness.processes import wait_until

CLONE_NEWNS = 0x20000
SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2  # an ioctl of ext4 and XFS
# A user namespace cannot mount a loop device, so root stays what it is.
AS_ROOT = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
HAS_DISKS = os.access("/dev/loop-control", os.W_OK)


def run(*command: object) -> None:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, f"{command}: {done.stderr}"


def shut_down(folder: pathlib.Path) -> None:
    """The file system of this folder loses all writes that have not reached its device."""
    assert folder.is_mount(), "this would shut down the file system around this folder"
    descriptor = os.open(folder, os.O_RDONLY)
    fcntl.ioctl(descriptor, SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
    os.close(descriptor)


def unmount(folder: pathlib.Path) -> None:
    """io_uring closes the files of an ended process a moment later."""
    wait_until(f"{folder} is unmounted", lambda: subprocess.run(["umount", folder], capture_output=True).returncode == 0, 60, 0.1)


class Disk:
    """An ext4 file system of its own, mounted at `folder` until `cleanup` is closed. It needs the real root user."""

    def __init__(self, folder: pathlib.Path, cleanup: contextlib.ExitStack, size: str = "1G") -> None:
        self.folder, self.image = folder, folder.with_suffix(".image")
        folder.mkdir(parents=True)
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", self.image, size)
        cleanup.callback(self.image.unlink)
        run("mount", "-o", "loop", self.image, folder)
        cleanup.callback(unmount, folder)

    def cut_power(self) -> None:
        """Drops all that has not reached the device, and mounts the disk again. Its processes must have ended."""
        shut_down(self.folder)
        unmount(self.folder)
        run("mount", "-o", "loop", self.image, self.folder)

    @contextlib.contextmanager
    def full(self) -> Iterator[None]:
        assert self.folder.is_mount(), "this would fill the file system around this folder"
        ballast = self.folder / "ballast"
        subprocess.run(["fallocate", "--length", "1T", ballast], capture_output=True)  # it takes what it can get
        with open(ballast, "ab", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(1024))
        try:
            yield
        finally:
            ballast.unlink()

    @contextlib.contextmanager
    def hanging(self) -> Iterator[None]:
        assert self.folder.is_mount(), "fsfreeze would freeze the file system around this folder"
        run("fsfreeze", "--freeze", self.folder)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.folder)


class ToolsJvm(Jvm):
    """Each of Kafka's tools normally has a new JVM, so it knows no old addresses."""

    def start(self) -> None:
        no_cache = "-Dsun.net.inetaddr.ttl=0"
        if no_cache not in self.command:
            self.command.insert(1, no_cache)
        super().start()


class Machine:
    """Moves this process into a new network namespace and a new mount namespace, for good. Make it before the first thread.
    From then on, this process and its children know only the names that are given to resolve()."""

    def __init__(self) -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        run("mount", "--make-rprivate", "/")
        run("ip", "link", "set", "lo", "up")
        self.folder = tempfile.TemporaryDirectory()
        self.names, sources = Names(pathlib.Path(self.folder.name)), pathlib.Path(self.folder.name, "nsswitch.conf")
        sources.write_text("hosts: files\n")  # a missing name must not look like a broken name server
        self.resolve({})
        run("mount", "--bind", self.names.file, "/etc/hosts")
        run("mount", "--bind", sources, "/etc/nsswitch.conf")
        self.jvm = ToolsJvm()

    def resolve(self, names: dict[str, str]) -> None:
        self.names.resolve({socket.gethostname(): "127.0.0.1", **names})

    def end(self) -> None:
        self.jvm.stop()
        self.folder.cleanup()
