"""Notices whether other work disturbs a measurement: other programs on this machine, or other guests of its host (steal time).

The kernel's own threads do not count, because the benchmark's disk and network use them. Programs in another container are not seen."""
import os
import pathlib
import time
from typing import Any

from bench import watch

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

    def read(self, measurement: str) -> dict[str, Any]:
        others_s, steal_s = (max(0, now - before) / watch.TICKS_PER_S for now, before in zip(self.ticks(), self.before))
        return {"measurement": measurement, "seconds": time.monotonic() - self.begun, "others_s": others_s, "steal_s": steal_s}


def cores(reading: dict[str, Any]) -> float:
    return float((reading["others_s"] + reading["steal_s"]) / reading["seconds"])


def notice(readings: list[dict[str, Any]]) -> str:
    """One paragraph for the top of a report."""
    if not readings:
        return "It is not known whether the machine was quiet."
    seconds, others_s, steal_s = (sum(reading[key] for reading in readings) for key in ("seconds", "others_s", "steal_s"))
    average = f"On average, other programs used {others_s / seconds:.2f} cores, and steal time was {steal_s / seconds:.2f} cores."
    disturbed = [reading for reading in readings if cores(reading) > MOST_CORES and reading["others_s"] + reading["steal_s"] > LEAST_S]
    if not disturbed:
        return f"The machine was quiet during all {len(readings)} measurements. {average}"
    worst = max(disturbed, key=cores)
    return (f"**The machine was busy with other work during {len(disturbed)} of {len(readings)} measurements,** so their times and rates "
            f"may be wrong. It lost the most, {cores(worst):.2f} cores, during \"{worst['measurement']}\". {average}")
