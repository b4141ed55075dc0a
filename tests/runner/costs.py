"""Adds up the CPU time of a run. On a few cores, that decides how long the run takes."""
import collections
import re

from tests.runner.ctest import ROOT
from tests.runner.reports import Result

TIMED = ROOT / "tests/runner/timed.sh"
CPU_TIME = re.compile(r"^CPU time: (\d+)\W(\d+) s user, (\d+)\W(\d+) s system$", re.M)  # the decimal mark depends on the locale
COSTLIEST = 20


def cpu_seconds_in(output: str) -> float:
    """The last line of timed.sh counts, because a test may have run that script itself."""
    return sum(int(user + user_ms) + int(system + system_ms) for user, user_ms, system, system_ms in CPU_TIME.findall(output)[-1:]) / 1000


class Costs:
    def __init__(self) -> None:
        self.stages: collections.Counter[str] = collections.Counter()
        self.files: collections.Counter[str] = collections.Counter()

    def add_step(self, title: str, output: str) -> None:
        self.stages["configure" if title.startswith("configure") else title] += cpu_seconds_in(output)

    def add_test(self, result: Result, output: str) -> None:
        self.stages[result.test.stage] += cpu_seconds_in(output)
        self.files.update(result.cpu_seconds or {result.test.title: cpu_seconds_in(output)})

    def summary(self) -> list[str]:
        tables = {"CPU time of the builds and stages:": self.stages.most_common(),
                  "CPU time of the costliest Python files and programs:": self.files.most_common(COSTLIEST)}
        return [line for heading, rows in tables.items() if rows for line in (heading, *(f"{seconds:6.0f} s  {name}" for name, seconds in rows))]
