"""Reads memory, CPU time and state of a running controller."""
import bisect
import contextlib
import os
import pathlib
import signal
import socket
import threading
import time
from collections.abc import Sequence

from tests.harness import wire

NOT_CONTROLLER = 41
POLL_S = 0.001
TICKS_PER_S = os.sysconf("SC_CLK_TCK")


def resident_mb(pid) -> float:
    for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("VmRSS:"):
            return int(line.split()[1]) / 1024
    raise AssertionError(f"{pid} has no memory")


def cpu_s(pid) -> float:
    """Reads the CPU clock of the process, whose id Linux derives from the pid. /proc has only steps of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)


def compiler_s(pid: int) -> float:
    """The CPU time of the threads in which a JVM compiles code; 0 for another program."""
    ticks = 0
    for path in pathlib.Path(f"/proc/{pid}/task").glob("*/stat"):
        with contextlib.suppress(OSError):  # the thread has just ended
            name, _, fields = path.read_text().rpartition(")")
            ticks += sum(map(int, fields.split()[11:13])) if "CompilerThre" in name else 0
    return ticks / TICKS_PER_S


class CpuClock:
    def __init__(self, pid):
        self.pid, self.begun, self.cpu_s = pid, time.monotonic(), cpu_s(pid)

    def used(self):
        """CPU seconds and elapsed seconds since this object was created."""
        return cpu_s(self.pid) - self.cpu_s, time.monotonic() - self.begun

    def share(self):
        used, seconds = self.used()
        return used / seconds


class CpuTrace:
    """Reads the CPU clock of a process at intervals during a `with` block. The report of a load tells only afterwards when its
    phases ran, and the work before and after a phase must not count."""

    def __init__(self, pid: int, interval_s: float = 0.05, others: Sequence[int] = ()) -> None:
        self.pid, self.interval_s, self.others = pid, interval_s, others
        self.readings = [self.read()]
        self.has_ended, self.thread = threading.Event(), threading.Thread(target=self.read_on)

    def __enter__(self) -> "CpuTrace":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.has_ended.set()
        self.thread.join()
        self.readings.append(self.read())

    def read(self) -> tuple[float, float, float]:
        moment, own_s = time.monotonic(), cpu_s(self.pid)
        return moment, own_s, own_s + sum(map(cpu_s, self.others))

    def read_on(self) -> None:
        while not self.has_ended.wait(self.interval_s):
            self.readings.append(self.read())

    def at(self, moment: float, with_others: bool = False) -> float:
        later = min(max(1, bisect.bisect(self.readings, (moment,))), len(self.readings) - 1)
        (begin, first), (end, second) = ((reading[0], reading[1 + with_others]) for reading in self.readings[later - 1:later + 1])
        return first + (second - first) * (moment - begin) / (end - begin)

    def during(self, phase: dict, with_others: bool = False) -> float:
        """The CPU seconds in a phase of `hayward load`, which uses the same monotonic clock."""
        begin = phase["begin_ms"] / 1000
        return self.at(begin + phase["seconds"], with_others) - self.at(begin, with_others)


class OutOfTime(Exception):
    pass


@contextlib.contextmanager
def time_limit(seconds: float):
    """Raises OutOfTime in the `with` block if that takes longer. An outer limit is suspended meanwhile."""
    def interrupt(*_: object) -> None:
        raise OutOfTime(f"not done within {seconds:.0f} s")
    outer_handler, outer_s = signal.signal(signal.SIGALRM, interrupt), signal.setitimer(signal.ITIMER_REAL, seconds)[0]
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, outer_s)
        signal.signal(signal.SIGALRM, outer_handler)


def wait_idle(pid: int, timeout_s: int = 30, window_s: float = 0.5) -> None:
    """Waits until a process has finished its background work, for example until Java has compiled its code."""
    for _ in range(round(timeout_s / window_s)):
        clock = CpuClock(pid)
        time.sleep(window_s)
        if clock.share() < 0.2:
            return


def _poll(condition, alive, what, timeout_s=60):
    deadline = time.monotonic() + timeout_s
    while not condition():
        assert alive(), f"ended before it {what}"
        assert time.monotonic() < deadline, f"not within {timeout_s} s: {what}"
        time.sleep(POLL_S)


def wait_listening(port, alive, timeout_s=60):
    def connects():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", port)) == 0
    _poll(connects, alive, "listens", timeout_s)


def _active(port) -> bool:
    """A controller that is not active (yet) answers NOT_CONTROLLER."""
    answer = wire.ask(port, wire.create_topics("probe", validate_only=True), timeout_s=5)
    return answer is not None and wire.created(answer) != NOT_CONTROLLER


def wait_active(port, alive, timeout_s=60):
    wait_listening(port, alive, timeout_s)
    _poll(lambda: _active(port), alive, "is active", timeout_s)
