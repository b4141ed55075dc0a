"""Finds the tests and cases that the names on the command line mean.

A case is called PROGRAM:Suite.Test in C++, and FILE::function[parameters] in Python."""
import collections
import dataclasses
import pathlib
import re
import subprocess
import sys
from collections.abc import Sequence

from tests.runner.ctest import ROOT, Test

DEFINITION = re.compile(r"\bTEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\s*\)")
NO_TESTS = 5  # the exit code of pytest
PYTEST = (sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--color=no")


def simplified(text: str) -> str:
    return text.lower().replace("_", "").replace(" ", "")


def contains(case: str, name: str) -> bool:
    """Case, spaces and underscores do not count, so `lost data` finds both LostData and lost_data."""
    return simplified(name) in simplified(case)


def matching(name: str, cases: list[str]) -> list[str]:
    return [name] if name in cases else [case for case in cases if contains(case, name)]


def means_whole(name: str, test: Test) -> bool:
    """Whether `name` is this test, its program, its file or its folder."""
    return f"{test.name}.".startswith(name.removesuffix(":") + ("" if name.endswith("/") else "."))


def cases_in(source: pathlib.Path) -> list[str]:
    return [f"{suite}.{test}" for suite, test in DEFINITION.findall(source.read_text())]


def expanded(argument: str) -> list[str]:
    """A path is accepted as the shell completes it. A C++ file stands for its cases."""
    file, separator, function = argument.partition("::")
    if "/" not in file or not (path := pathlib.Path(file).resolve()).exists() or not path.is_relative_to(ROOT):
        return [argument]
    if path.suffix == ".cc":
        return cases_in(path) or [argument]
    return [f"{path.relative_to(ROOT)}{'/' if path.is_dir() else ''}{separator}{function}"]


@dataclasses.dataclass
class Program:
    path: pathlib.Path
    sources: list[pathlib.Path]

    @property
    def name(self) -> str:
        return self.path.name

    def may_have(self, name: str) -> bool:
        """Whether `name` may select a case of this program. The sources tell this, so other programs need not be built."""
        parts = re.split("[:/]", name)  # a case with parameters is called Prefix/Suite.Test/Value
        texts = [name, *(part for part in parts if re.fullmatch(r"\w+\.\w*", part)), *(parts[1:] if re.fullmatch(r"[A-Z]\w*/\w+", name) else ())]
        return any(contains(f"{self.name}:{case}", text) for source in self.sources for case in cases_in(source) for text in texts)

    def cases(self) -> list[str]:
        cases, suite = [], ""
        for line in subprocess.check_output([self.path, "--gtest_list_tests"], text=True, errors="replace").splitlines():
            if line.startswith("  "):
                cases.append(f"{self.name}:{suite}{line.split()[0]}")
            else:
                suite = line.partition(" ")[0]
        return cases


def programs_of(folder: pathlib.Path) -> list[Program]:
    """The GoogleTest programs that a configured build can make (cmake/AddTest.cmake)."""
    lines = [line.split(";") for line in dict.fromkeys((folder / "tests/programs.txt").read_text().splitlines())]
    return [Program(pathlib.Path(path), [pathlib.Path(base, source) for source in sources if source.endswith(".cc")])
            for path, base, *sources in lines]


def googletest_filter(chosen: set[str], cases: list[str]) -> str:
    """A variable has a limited length, so a whole suite is written as a pattern."""
    suites = collections.defaultdict(list)
    for case in cases:
        suites[case.partition(":")[2].partition(".")[0]].append(case)
    patterns = ([f"{suite}.*"] if chosen.issuperset(own) else [case.partition(":")[2] for case in own if case in chosen]
                for suite, own in suites.items())
    return ":".join(pattern for of_suite in patterns for pattern in of_suite)


def python_cases(*options: str, paths: Sequence[str] = ("tests",)) -> list[str]:
    """A file that cannot be imported stands for its cases."""
    listed = subprocess.run([*PYTEST, "-rE", "--collect-only", *options, *paths], cwd=ROOT, capture_output=True, text=True)
    cases = re.findall(r"^tests/\S+\.py::.*$", listed.stdout, re.M) + re.findall(r"^ERROR (tests/\S+)", listed.stdout, re.M)
    if not cases and listed.returncode != NO_TESTS:
        sys.exit(f"pytest cannot list the tests:\n{listed.stdout}{listed.stderr}")
    return cases
