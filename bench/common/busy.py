"""Notices whether other work disturbs a measurement: other programs on this machine, or other guests of its host (steal time).

The kernel's own threads do not count, because the benchmark's disk and network use them. Programs in another container are not seen."""
import os
import pathlib
import time

from bench.common import watch

MOST_CORES = 0.1  # that others may use during a measurement
LEAST_S = 0.05  # /proc counts in steps of 10 ms, so less than this means nothing
KERNEL_THREAD = 0x00200000


def ticks_of_others(proc: pathlib.Path, own_pid: int) -> int:
    """The CPU time of all programs but this one and its descendants. A program that has ended counts for its parent."""
    parents, ticks = {}, {}
    for path in proc.glob("[0-9]*/stat"):
        try:
            fields = path.read_bytes().rsplit(b")", 1)[1].split()
        except (OSError, IndexError):  # the process has just ended
            continue
        pid = int(path.parent.name)
        parents[pid] = int(fields[1])
        ticks[pid] = 0 if int(fields[6]) & KERNEL_THREAD else sum(map(int, fields[11:15]))

    def is_own(pid: int) -> bool:
        return pid == own_pid or (pid in parents and is_own(parents[pid]))
    return sum(used for pid, used in ticks.items() if not is_own(pid))


class Meter:
    """Measures from its creation on."""

    def __init__(self, proc: pathlib.Path = pathlib.Path("/proc")) -> None:
        self.proc = proc
        self.begun, self.before = time.monotonic(), self.ticks()

    def ticks(self) -> tuple[int, int]:
        return ticks_of_others(self.proc, os.getpid()), int((self.proc / "stat").read_text().split()[8])

    def read(self) -> dict[str, float]:
        others_s, steal_s = (max(0, now - before) / watch.TICKS_PER_S for now, before in zip(self.ticks(), self.before))
        return {"seconds": time.monotonic() - self.begun, "others_s": others_s, "steal_s": steal_s}


def is_disturbed(reading: dict[str, float]) -> bool:
    return reading["others_s"] + reading["steal_s"] > max(LEAST_S, MOST_CORES * reading["seconds"])
