"""The firewall and the disks that the mishaps disturb. Both exist only in namespaces of this process, so the machine's own
network and file systems are never touched.

All servers listen on loopback. Each runs with its node id as its group id, by which the firewall knows its packets.
"""
import contextlib
import ctypes
import os
import pathlib
import re
import subprocess
import time
from collections.abc import Iterator, Sequence

from tests.harness.processes import Broker, Controller

Server = Broker | Controller
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def run(*command: object, stdin: str = "") -> str:
    done = subprocess.run(list(map(str, command)), input=stdin, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


def in_group(node_id: int) -> list[str]:
    """The words to put before the command of a server."""
    return ["setpriv", f"--regid={node_id}", "--clear-groups"]


def pid_of(server: Server) -> int:
    process: subprocess.Popen[bytes] | None = server.process
    assert process, f"{server.name} was never started"
    return process.pid


class Disk:
    """An ext4 file system of its own, mounted at `folder` until `cleanup` is closed."""

    def __init__(self, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.folder, image = folder, folder.with_suffix(".image")
        folder.mkdir(parents=True)
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "1G")
        run("mount", "-o", "loop", image, folder)
        cleanup.callback(run, "umount", folder)

    def hang(self, seconds: float) -> None:
        assert self.folder.is_mount(), "fsfreeze would freeze the file system around this folder"
        run("fsfreeze", "--freeze", self.folder)
        try:
            time.sleep(seconds)
        finally:
            run("fsfreeze", "--unfreeze", self.folder)


class Machine:
    """Moves this process into a new network namespace and a new mount namespace. Make it before the first thread."""

    def __init__(self) -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        run("mount", "--make-rprivate", "/")
        run("ip", "link", "set", "lo", "up")

    @contextlib.contextmanager
    def firewall(self, rules: list[str]) -> Iterator[None]:
        """All rules begin at the same moment, and end at the same moment."""
        run("iptables-restore", stdin="\n".join(["*filter", *rules, "COMMIT", ""]))
        try:
            yield
        finally:
            run("iptables", "--flush")

    def refuse(self, some: Sequence[Server], others: Sequence[Server], seconds: float) -> int:
        """Resets the connections between the two groups, and refuses new ones for this time. Returns how many it has reset."""
        pairs = [pair for one in some for other in others for pair in ((one, other), (other, one))]
        links = {(pid_of(client), server.port) for client, server in pairs}
        sockets = re.findall(r":(\d+) +\S+:(\d+) .*pid=(\d+)", run("ss", "-Htnp", "state", "established"))
        chosen = [f"( sport = {own} and dport = {peer} )" for own, peer, pid in sockets if (int(pid), int(peer)) in links]
        assert chosen, "these servers have no connections"
        with self.firewall([f"-A OUTPUT -p tcp --syn --dport {server.port} -m owner --gid-owner {client.node_id} "
                            "-j REJECT --reject-with tcp-reset" for client, server in pairs]):
            reset = run("ss", "-HtnK", " or ".join(chosen)).splitlines()
            assert reset, "ss cannot reset connections; the kernel needs CONFIG_INET_DIAG_DESTROY"
            time.sleep(seconds)
        return len(reset)

    def unplug(self, server: Server, seconds: float) -> None:
        """Drops the server's packets for this time. Nobody gets an error, as with a loose cable."""
        with self.firewall([f"-A INPUT -p tcp --dport {server.port} -j DROP", f"-A INPUT -p tcp --sport {server.port} -j DROP",
                            f"-A OUTPUT -p tcp ! --sport {server.port} -m owner --gid-owner {server.node_id} -j DROP"]):
            time.sleep(seconds)
