"""A plug-in of pytest that adds to its report what each file has used: CPU time, and the pages of the manual."""
import collections
import contextlib
import os
import pathlib
import sys
from collections.abc import Iterator

import pytest

from tests.runner.source import is_page

CPU_SECONDS, PAGE = PROPERTIES = ("file_cpu_seconds", "page_read")


def cpu_seconds_with_descendants() -> float:
    """getrusage() would miss the children that are still running, such as the JVM that all files share."""
    children, ticks = collections.defaultdict(list), {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):  # the process has just ended
            fields = pathlib.Path("/proc", pid, "stat").read_bytes().rpartition(b")")[2].split()
            children[int(fields[1])].append(int(pid))
            ticks[int(pid)] = sum(map(int, fields[11:15]))  # its own times, and those of the children that it has waited for
    family = [os.getpid()]
    for member in family:
        family += children.pop(member, [])
    return sum(ticks.get(member, 0) for member in family) / os.sysconf("SC_CLK_TCK")


class Usage:
    def __init__(self) -> None:
        self.pages: set[str] = set()
        self.cpu_seconds = 0.0
        sys.addaudithook(self.notice)

    def notice(self, event: str, arguments: tuple[object, ...]) -> None:
        if event == "open" and is_page(path := str(arguments[0])):
            self.pages.add(os.path.basename(path))

    def pytest_collection_finish(self) -> None:
        self.cpu_seconds = cpu_seconds_with_descendants()

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_teardown(self, item: pytest.Item, nextitem: pytest.Item | None) -> Iterator[None]:
        yield
        if nextitem is None or nextitem.path != item.path:
            before, self.cpu_seconds = self.cpu_seconds, cpu_seconds_with_descendants()
            item.user_properties += [(CPU_SECONDS, round(self.cpu_seconds - before, 2)), *((PAGE, page) for page in sorted(self.pages))]
            self.pages.clear()
