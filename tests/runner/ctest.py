"""Lists and runs the tests that CMake has registered with CTest (cmake/AddTest.cmake)."""
import dataclasses
import json
import pathlib
import re
import subprocess
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[2]
STAGES = ("tidy", "unit", "interop", "sanitize", "threads")
START = re.compile(r" +Start +(\d+): (\S+)")
OUTPUT = re.compile(r"(\d+): (.*)")
RESULT = re.compile(r" *\d+/\d+ Test +#(\d+): \S+ [.* ]*(.*?) +([\d.]+) sec")


@dataclasses.dataclass(frozen=True)
class Test:
    """A program, a linter or a run of pytest. Its cases are in its JUnit report."""
    folder: pathlib.Path
    name: str
    labels: frozenset[str]
    number: int = 0

    @property
    def stage(self) -> str:
        return next(stage for stage in STAGES if stage in self.labels)

    @property
    def title(self) -> str:
        return f"{self.stage}: {self.name}"

    @property
    def program(self) -> str:
        return self.name.partition(".")[0]

    @property
    def is_googletest(self) -> bool:
        return self.name.startswith("test_")

    @property
    def is_pytest(self) -> bool:
        return self.name.startswith(("pytest.", "tests/"))

    @property
    def report(self) -> pathlib.Path:
        return self.folder / "test-reports" / (re.sub(r"\W", "_", self.name) + ".xml")


def tests_of(folder: pathlib.Path) -> list[Test]:
    listed = subprocess.run(["ctest", "--test-dir", folder, "--show-only=json-v1"], capture_output=True, text=True, check=True).stdout
    return [Test(folder, test["name"], frozenset(next(each["value"] for each in test["properties"] if each["name"] == "LABELS")), number)
            for number, test in enumerate(json.loads(listed)["tests"], 1)]


def command(tests: list[Test], slots: int) -> list[object]:
    return ["ctest", "--test-dir", tests[0].folder, "--verbose", "-j", slots, "-I", "0,0,0," + ",".join(str(test.number) for test in tests)]


class Output:
    """Sorts the lines of `ctest --verbose` by their tests, and calls ended(test, status, seconds, output) for each."""

    def __init__(self, tests: list[Test], ended: Callable[[Test, str, float, str], None]) -> None:
        self.waiting, self.ended = {test.name: test for test in tests}, ended
        self.running: dict[str, tuple[Test, list[str]]] = {}

    def add(self, line: str) -> None:
        if (found := OUTPUT.fullmatch(line)) and found[1] in self.running:
            self.running[found[1]][1].append(found[2] + "\n")
        elif (found := START.fullmatch(line)) and found[2] in self.waiting:
            self.running[found[1]] = self.waiting.pop(found[2]), []
        elif (found := RESULT.fullmatch(line)) and found[1] in self.running:
            test, lines = self.running.pop(found[1])
            self.ended(test, found[2].partition("***")[0], float(found[3]), "".join(lines))
