"""What is remembered between runs: the failures that are still open, and the commit at which each test of the long form has passed."""
import collections
import dataclasses
import json
import os
import pathlib
import shlex
import subprocess
import textwrap

from tests.runner.ctest import ROOT, STAGES, Test
from tests.runner.reports import Result

FORMS = ("quick", "all", "long")
# the beginnings of the variables that change what a test does
VARIABLES = ("HAYWARD_SEED", "HAYWARD_ROUNDS", "HAYWARD_TEST_", "HAYWARD_SOAK_", "HAYWARD_UPDATE", "GTEST_", "PYTEST_ADDOPTS")


def variables_of_this_run() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if name.startswith(VARIABLES)}


@dataclasses.dataclass
class Repeat:
    """A run that repeats one failure. `variables` are those of the run that failed, and `seed` is the seed that failed in it."""
    form: str
    stage: str
    name: str
    variables: dict[str, str]
    seed: dict[str, str]

    def command(self) -> str:
        flags = {"quick": [], "all": ["--only", self.stage], "long": ["--long", "--only", self.stage]}[self.form]
        variables = [f"{name}={shlex.quote(value)}" for name, value in (self.variables | self.seed).items()]
        return " ".join([*variables, "tools/test.sh", *flags, shlex.quote(self.name)])

    def is_settled_by(self, form: str, variables: dict[str, str], result: Result, is_whole: bool) -> bool:
        """A smaller form, or another seed, may not contain what has failed."""
        if FORMS.index(form) < FORMS.index(self.form) or variables not in (self.variables, self.variables | self.seed):
            return False
        names = {name for case in (*result.passed, *result.skipped) for name in (case, case.partition("::")[0])}
        if is_whole and result.is_complete and not result.failures:
            names.add(result.test.name)
        return result.test.stage == self.stage and self.name in names


def load_repeats(file: pathlib.Path) -> list[Repeat]:
    try:
        return [Repeat(**fields) for fields in json.loads(file.read_text())]
    except (FileNotFoundError, ValueError, TypeError):
        return []


def save_repeats(file: pathlib.Path, repeats: list[Repeat]) -> None:
    file.write_text(json.dumps([dataclasses.asdict(repeat) for index, repeat in enumerate(repeats) if repeat not in repeats[:index]]))


def present_commit() -> str:
    described = subprocess.run(["git", "describe", "--always", "--dirty", "--exclude=*"], cwd=ROOT, capture_output=True, text=True)
    return described.stdout.strip() or "unknown"


class LongRecord:
    """The file has a line of JSON for each run of a whole test. The last run of a test counts, but its earlier failures stay visible."""

    def __init__(self, file: pathlib.Path, commit: str) -> None:
        self.file, self.commit = file, commit

    def add(self, result: Result) -> None:
        failures = [" ".join([failure.name, failure.reason, *map("=".join, failure.seed.items())]) for failure in result.failures]
        entry = {"test": result.test.title, "commit": self.commit, "passed": result.is_complete and not failures,
                 "skips": [": ".join(skip) for skip in result.skipped.items()], "failures": failures + result.repeated}
        self.file.parent.mkdir(parents=True, exist_ok=True)
        with open(self.file, "a") as file:
            file.write(json.dumps(entry) + "\n")

    def entries(self) -> list[dict]:
        try:
            return [json.loads(line) for line in self.file.read_text().splitlines()] if self.file.exists() else []
        except ValueError as error:
            raise SystemExit(f"error: {self.file} is damaged ({error}); `tools/test.sh --long --again` begins a new record") from None

    def commits(self) -> dict[str, str]:
        last = {entry["test"]: entry for entry in self.entries()}
        return {title: entry["commit"] for title, entry in last.items() if entry["passed"]}

    def missing(self, tests: list[Test]) -> list[Test]:
        commits = self.commits()
        return [test for test in tests if test.title not in commits]

    def to_run(self, tests: list[Test]) -> list[Test]:
        """The tests that are missing. If there are none, those that have not passed with the present source."""
        commits, is_known = self.commits(), not self.commit.endswith(("-dirty", "unknown"))
        return self.missing(tests) or [test for test in tests if not is_known or commits[test.title] != self.commit]

    def summary(self, tests: list[Test]) -> list[str]:
        entries, commits, missing = self.entries(), self.commits(), self.missing(tests)
        groups = collections.defaultdict(list)
        for test in sorted(tests, key=lambda test: STAGES.index(test.stage)):
            verdict = f"Passed at {commits[test.title]}" if test.title in commits else "Missing"
            groups[f"{verdict} in {test.stage}"].append(test.name)
        lines = [f"The record of the long form is {self.file}."]
        for heading, names in sorted(groups.items(), key=lambda group: group[0].startswith("Missing")):
            lines += textwrap.wrap(f"{heading}: {', '.join(names)}", 150, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False)
        last = {entry["test"]: entry for entry in entries}.values()
        for heading, found in (("Skipped tests", [line for entry in last for line in entry["skips"]]),
                               ("Failures, also those that passed in a later try",
                                [f"{entry['test']} at {entry['commit']}: {line}" for entry in entries for line in entry["failures"]])):
            lines += [f"{heading}: {len(found)}", *(f"  {line}" for line in found)]
        return [*lines, "The long form is NOT COMPLETE. `tools/test.sh --long` goes on with what is missing." if missing
                else "Each test of the long form has passed."]
