"""How a failure is repeated, and which failures are still open."""
import dataclasses
import json
import os
import shlex

from tests.runner.selection import ALL, FORMS, LONG, QUICK, Selection

# the beginnings of the variables that change what a test does
VARIABLES = ("HAYWARD_SEED", "HAYWARD_TEST_", "HAYWARD_SOAK_", "HAYWARD_UPDATE", "GTEST_", "PYTEST_ADDOPTS")


def variables_of_this_run():
    return {name: value for name, value in os.environ.items() if name.startswith(VARIABLES)}


@dataclasses.dataclass
class Repeat:
    """A run that repeats one failure. `variables` are those of the run that failed, and `seed` is the seed that failed in it."""
    form: str
    names: dict
    variables: dict
    seed: dict

    @staticmethod
    def of(form, job, failure):
        names = job.whole if failure.name is None else {job.stage: [failure.name]}
        return Repeat(form, names, variables_of_this_run(), dict([failure.seed.split("=")] if failure.seed else []))

    def environment(self):
        return self.variables | self.seed

    def command(self):
        stages = [word for stage in self.names for word in ("--only", stage)]
        flags = {QUICK: [], ALL: stages, LONG: ["--long", *stages]}[self.form]
        names = dict.fromkeys(name for names in self.names.values() for name in names)
        variables = [f"{name}={shlex.quote(value)}" for name, value in self.environment().items()]
        return " ".join([*variables, "tools/test.sh", *flags, *map(shlex.quote, names)])

    def is_settled_by(self, form, job):
        """A smaller form, or another seed, may not contain what has failed."""
        if FORMS.index(form) < FORMS.index(self.form) or variables_of_this_run() not in (self.variables, self.environment()):
            return False
        if self.names == job.whole and not job.failures and not job.stopped:
            return True
        tests = {*job.passed, *job.skipped}
        files = {test.partition("::")[0] for test in tests}  # a file fails if it cannot be imported
        return any(self.names == {job.stage: [name]} for name in tests | files)


class FailedTests:
    """The tests that have failed, and have not passed since. `file` keeps them from run to run."""

    def __init__(self, file):
        self.file = file
        try:
            self.repeats = [Repeat(**fields) for fields in json.loads(file.read_text())]
        except (FileNotFoundError, ValueError, TypeError):
            self.repeats = []

    def groups(self):
        """The repeats in lists. Those of one list have the same form and variables, so they can share a run."""
        groups = {}
        for repeat in self.repeats:
            groups.setdefault((repeat.form, frozenset(repeat.environment().items())), []).append(repeat)
        return list(groups.values())

    def update(self, form, jobs, repeated=()):
        """The failures of `jobs` replace those that they have `repeated`."""
        self.repeats = [repeat for repeat in self.repeats if repeat not in repeated and not any(repeat.is_settled_by(form, job) for job in jobs)]
        for repeat in (Repeat.of(form, job, failure) for job in jobs for failure in job.failures):
            if repeat not in self.repeats:
                self.repeats.append(repeat)
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_text(json.dumps([dataclasses.asdict(repeat) for repeat in self.repeats]))


def selection_of(repeats):
    """One selection with all that a group of repeats has."""
    names = {}
    for repeat in repeats:
        for stage, wanted in repeat.names.items():
            is_whole = not wanted or names.get(stage) == []
            names[stage] = [] if is_whole else [*names.get(stage, ()), *wanted]
    return Selection(repeats[0].form, names)
