"""The least time in which three voters on this machine can commit a number of bytes.

This process is the leader. It sends the bytes over loopback to two other processes. Each of the three appends them to a file of
its own with one write and one fdatasync, and the two others then send one byte back. The time ends when the leader's sync and the
first acknowledgement are there, because that is a majority. Nothing is computed, decoded or checked."""
import contextlib
import multiprocessing
import os
import pathlib
import select
import socket
import statistics
import tempfile
import time

TRIES = 9


def append(fd: int, data: bytes | bytearray) -> None:
    os.write(fd, data)
    os.fdatasync(fd)


def follow(folder: pathlib.Path, address: tuple[str, int], size: int) -> None:
    data = bytearray(size)
    with socket.create_connection(address) as leader, tempfile.TemporaryFile(dir=folder) as file:
        while leader.recv_into(data, size, socket.MSG_WAITALL) == size:
            append(file.fileno(), data)
            leader.sendall(b"\0")


def milliseconds(folder: pathlib.Path, size: int) -> float:
    """The median of several tries."""
    data, took_ms = os.urandom(size), []
    with socket.create_server(("127.0.0.1", 0)) as listener, tempfile.TemporaryFile(dir=folder) as file, contextlib.ExitStack() as stack:
        for _ in range(2):
            process = multiprocessing.get_context("fork").Process(target=follow, args=(folder, listener.getsockname(), size))
            process.start()
            stack.callback(process.join)
            stack.callback(process.kill)
        followers = [stack.enter_context(listener.accept()[0]) for _ in range(2)]
        for follower in followers:
            follower.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for _ in range(TRIES):
            begun = time.monotonic()
            for follower in followers:
                follower.sendall(data)
            append(file.fileno(), data)
            select.select(followers, [], [])
            took_ms.append(1000 * (time.monotonic() - begun))
            assert all(follower.recv(1) for follower in followers), "a follower of the floor has ended"
    return statistics.median(took_ms)
