"""Counts the cases of a test from its JUnit report, and decides which skips are expected."""
import collections
import dataclasses
import os
import pathlib
import re
from xml.etree import ElementTree

from tests.runner.ctest import Test

SEED = re.compile(r"\b(HAYWARD_SEEDS?)=([\d,]*\d)")
STOPPED = "stopped"


@dataclasses.dataclass
class Failure:
    name: str  # selects what has failed
    reason: str
    message: str = ""

    @property
    def seed(self) -> dict[str, str]:
        return dict(SEED.findall(self.message)[:1])


@dataclasses.dataclass
class Result:
    test: Test
    passed: list[str] = dataclasses.field(default_factory=list)
    failures: list[Failure] = dataclasses.field(default_factory=list)
    skipped: dict[str, str] = dataclasses.field(default_factory=dict)  # with their reasons
    repeated: list[str] = dataclasses.field(default_factory=list)  # the failures that a test has repeated or excused
    is_complete: bool = True  # false after a stop or an unexpected skip
    cpu_seconds: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)  # of each Python file

    def name_of(self, case: ElementTree.Element) -> str:
        group, name = case.get("classname", ""), case.get("name", "")
        if self.test.is_googletest:
            return f"{self.test.program}:{group}.{name}"
        if self.test.is_pytest:  # a file that cannot be imported has no class
            return f"{group.replace('.', '/')}.py::{name}" if group else f"{name.replace('.', '/')}.py"
        return self.test.name

    def count(self, report: pathlib.Path, outer: str = "") -> None:
        """A test that runs pytest itself names that report in the property nested_report. Only this `outer` test can repeat its cases."""
        for case in ElementTree.parse(report).iterfind(".//testcase[@name]"):
            name = outer or self.name_of(case)
            inner = "" if case.attrib["name"] in name or not (outer or name == self.test.name) else f" in {case.get('name')}"
            if problems := [*case.iter("failure"), *case.iter("error")]:
                message = " ".join(problem.get("message", "") for problem in problems)
                if seed := SEED.search(message):  # with this variable, a test with a new seed gets that seed's name
                    name = re.sub(r"new\d*\]$", f"{seed[2]}]", name)
                self.failures.append(Failure(name, f"failed{inner}", message))
            elif (skipped := case.find("skipped")) is not None or case.get("status") == "notrun":
                reason = "it is disabled" if skipped is None else " ".join(f"{skipped.get('message')} {skipped.text or ''}".split())
                self.skip(name, inner, reason, values_of(case, "may_skip"))
            else:
                self.passed.append(name)
            self.repeated += [f"{name}{inner}: {line}" for line in values_of(case, "repeated")]
            for seconds in () if outer else values_of(case, "cpu_seconds"):
                self.cpu_seconds[name.partition("::")[0]] += float(seconds)
            for nested in values_of(case, "nested_report"):
                self.count(pathlib.Path(nested), name)

    def skip(self, name: str, inner: str, reason: str, allowed: list[str]) -> None:
        """A skip would hide that nothing was tested. So in CI it fails, unless the test has declared its reason."""
        is_expected = any(text in reason for text in allowed)
        self.is_complete &= is_expected
        if self.failures and os.environ.get("GTEST_FAIL_FAST"):  # GoogleTest reports all later cases as skipped
            return
        if is_expected or not os.environ.get("CI"):
            self.skipped[name + inner] = reason
        else:
            self.failures.append(Failure(name, f"was skipped{inner} without may_skip: {reason}"))

    def count_crash(self, status: str, output: str) -> None:
        """A GoogleTest program that crashes writes no report, but its output tells which case was running."""
        prefix = f"{self.test.program}:"
        self.passed += [prefix + case for case in re.findall(r"^\[       OK \] (\S+)", output, re.M)]
        self.failures += [Failure(prefix + case, "failed") for case in re.findall(r"^\[  FAILED  \] ([^\s,]+).* ms\)$", output, re.M)]
        _, begun, last = output.rpartition("[ RUN      ] ")
        if begun and status != STOPPED:
            self.failures.append(Failure(prefix + last.split()[0], f"has ended its program ({status})", last))


def values_of(case: ElementTree.Element, name: str) -> list[str]:
    return [each.attrib["value"] for each in case.iterfind(f"properties/property[@name='{name}']")]


def result_of(test: Test, status: str, output: str) -> Result:
    """`status` is CTest's, or STOPPED. A test without a report, such as a linter, counts as one case."""
    result = Result(test, repeated=re.findall(r"^REPEATED (.*)", output, re.M), is_complete=status != STOPPED)
    problem = "" if status in ("Passed", "Skipped", STOPPED) else f"ended with the status {status}"
    try:
        if test.report.exists():
            result.count(test.report)
        elif test.is_googletest:
            result.count_crash(status, output)
        elif status == "Passed" and not test.is_pytest:
            result.passed.append(test.name)
    except (OSError, ElementTree.ParseError) as error:
        problem = "" if status == STOPPED else f"has a report that cannot be read: {error}"
    if status == "Passed" and not (result.passed or result.skipped or problem):
        problem = "has run no case"
    if problem and not result.failures:
        result.failures.append(Failure(test.name, problem))
    return result
