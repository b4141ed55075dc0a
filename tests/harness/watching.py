"""`hayward watch` as a process, and a way to spoil a decision in a log."""
import json
import pathlib
import re
import signal
import struct
from collections.abc import Callable, Sequence
from typing import Any

from tests.harness import scrape, wire
from tests.harness.processes import HAYWARD, Process, wait_until


class Watch(Process):
    """`command_line` replaces the whole command."""

    is_hayward = False  # its exit code is a result

    def __init__(self, folder: pathlib.Path, *arguments: object, command_line: Sequence[str] = ()) -> None:
        super().__init__("watch", folder / "watch")
        self.command_line = list(command_line) or [str(HAYWARD), "watch", *map(str, arguments)]
        self.output = self.folder / "report"
        self.port, self.prefix = 0, ""

    def command(self) -> list[str]:
        return self.command_line

    def begin(self) -> "Watch":
        with self.output.open("w") as output:
            self.start(stdout=output)
        self.wait_for_log("Ctrl+C")
        port, self.prefix = re.findall(r"http://127\.0\.0\.1:(\d+)(/\w+/)", self.log())[-1]
        self.port = int(port)
        return self

    def get(self, path: str) -> str:
        status, text = scrape.get(self.port, self.prefix + path)
        assert status == 200, f"{text}\n{self.log()}"
        return str(text)

    def wait_for(self, path: str, condition: Callable[[Any], object], timeout_s: float = 90) -> Any:
        """Returns the first JSON of this route that passes the condition."""
        seen = []

        def passes() -> object:
            seen.append(json.loads(self.get(path)))
            return condition(seen[-1])
        wait_until(lambda: f"{path} passes: {seen[-1]}\n{self.log()}", passes, timeout_s, 0.2)
        return seen[-1]

    def end(self) -> tuple[int, str]:
        """Returns the exit code and the report after Ctrl+C."""
        self.signal(signal.SIGINT)
        return self.process.wait(60), self.output.read_text()


def spoil_election(segment: pathlib.Path, elected: int, instead: int) -> None:
    """In the first change of a partition that elects the broker, names another leader. The checksum stays valid."""
    data = bytearray(segment.read_bytes())
    field = b"\1\4" + struct.pack(">i", elected)  # the tag of the leader, and its size
    change = re.search(rb"\x01\x05[\0-\2].{20}[\1-\7](?:\0.{2,20}?)?(" + re.escape(field) + rb")", data, re.S)
    assert change, f"{segment} elects {elected} nowhere"
    struct.pack_into(">i", data, change.start(1) + 2, instead)
    start = end = 0
    while end <= change.start():
        start, end = end, end + 12 + struct.unpack_from(">i", data, end + 8)[0]
    struct.pack_into(">I", data, start + 17, wire.crc32c(data[start + 21:end]))
    segment.write_bytes(data)
