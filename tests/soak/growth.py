"""Follows the memory and the open files of processes, to find leaks."""
import dataclasses
import os
import pathlib
import re
import statistics
import time

FEWEST_SAMPLES = 8
# The allocator keeps some freed memory, and the number of connections changes with the role and with each election.
ALLOWED_MIB, ALLOWED_FILES = 16, 20


def early_and_late(samples: list[float]) -> tuple[float, float]:
    """The medians of the second and the last quarter. In the first one, a process still fills its caches."""
    quarter = len(samples) // 4
    return statistics.median(samples[quarter:2 * quarter]), statistics.median(samples[-quarter:])


@dataclasses.dataclass
class Life:
    """The samples of one process. Only anonymous memory counts, because the kernel can drop the pages of files."""
    name: str
    times: list[float] = dataclasses.field(default_factory=list)
    mib: list[float] = dataclasses.field(default_factory=list)
    files: list[float] = dataclasses.field(default_factory=list)

    def has_grown(self) -> bool:
        (early_mib, late_mib), (early_files, late_files) = early_and_late(self.mib), early_and_late(self.files)
        return late_mib > early_mib + ALLOWED_MIB or late_files > early_files + ALLOWED_FILES

    def __str__(self) -> str:
        return "{}, watched for {:.0f} s: from {:.1f} to {:.1f} MiB, and from {:.0f} to {:.0f} open files".format(
            self.name, self.times[-1] - self.times[0], *early_and_late(self.mib), *early_and_late(self.files))


class Growth:
    def __init__(self) -> None:
        self.lives: dict[tuple[str, int], Life] = {}

    def sample(self, name: str, pid: int) -> None:
        life = self.lives.setdefault((name, pid), Life(name))
        life.times.append(time.monotonic())
        life.mib.append(int(re.findall(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) / 1024)
        life.files.append(len(os.listdir(f"/proc/{pid}/fd")))

    def long_lives(self) -> list[Life]:
        return [life for life in self.lives.values() if len(life.times) >= FEWEST_SAMPLES]

    def longest_lives(self) -> list[Life]:
        """The longest life under each name."""
        return list({life.name: life for life in sorted(self.long_lives(), key=lambda life: len(life.times))}.values())

    def check(self) -> None:
        grown = [str(life) for life in self.long_lives() if life.has_grown()]
        assert not grown, f"these processes have grown: {grown}"
