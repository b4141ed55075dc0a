"""Which tests a run has, which of them have failed, and the commands that repeat those."""
import json
import os
import shlex

STAGES = ("tidy", "unit", "interop", "sanitize", "threads")
QUICK_STAGES = ("tidy", "unit", "interop")  # the jobs of tidy run only if they are named
QUICK, ALL, LONG = FORMS = ("quick", "all", "long")


def simplified(text):
    return text.lower().replace("_", "").replace(" ", "")


def contains(test, name):
    """Case, spaces and underscores do not count, so `lost data` finds both LostData and lost_data."""
    return simplified(name) in simplified(test)


class Selection:
    """`names` has the stages of the run, each with the names that were asked for. A stage without names runs whole.

    The tests are called PROGRAM:Suite.Test in C++, and FILE::function[parameters] in Python."""

    def __init__(self, form, names):
        self.form, self.names, self.found = form, names, set()

    @staticmethod
    def of(arguments):
        form = LONG if arguments.long else ALL if arguments.all or arguments.only else QUICK
        stages = arguments.only or (QUICK_STAGES if form == QUICK else STAGES)
        return Selection(form, dict.fromkeys(stages, arguments.names))

    def is_whole(self, stage):
        return self.names.get(stage) == []

    def tests(self, stage, tests):
        """The tests that run. A name that is a test's complete name selects only this test."""
        if self.is_whole(stage):
            return list(tests)
        chosen = set()
        for name in self.names.get(stage, ()):
            if matching := [name] if name in tests else [test for test in tests if contains(test, name)]:
                self.found.add(name)
                chosen.update(matching)
        return [test for test in tests if test in chosen]

    def has_job(self, stage, job):
        """Whether a job runs that has no single tests, for example a linter. The quick form has none of these jobs, and
        only the complete name selects one."""
        if job in self.names.get(stage, ()):
            self.found.add(job)
            return True
        return self.is_whole(stage) and self.form != QUICK

    def with_prefix(self, stage, prefix):
        """The rest of each name that begins with `prefix`."""
        names = [name for name in self.names.get(stage, ()) if name.startswith(prefix)]
        self.found.update(names)
        return [name.removeprefix(prefix) for name in names]

    def not_found(self):
        return sorted({name for names in self.names.values() for name in names} - self.found)


def command_that_repeats(form, stage, failure):
    variables = {name: value for name, value in os.environ.items() if name.startswith(("HAYWARD_SEED", "HAYWARD_TEST_"))}
    variables.update([failure.seed.split("=")] if failure.seed else [])
    flags = {QUICK: [], ALL: ["--only", stage], LONG: ["--long", "--only", stage]}[form]
    words = [*(f"{name}={shlex.quote(value)}" for name, value in variables.items()), "tools/test.sh", *flags, shlex.quote(failure.name)]
    return " ".join(words)


class FailedTests:
    """The tests that have failed, and have not passed since. `file` keeps them from run to run."""

    def __init__(self, file):
        self.file = file
        try:
            self.forms = {(stage, name): form for stage, name, form in json.loads(file.read_text())}
        except (FileNotFoundError, ValueError):
            self.forms = {}

    def selection(self):
        """All run in the largest form in which one of them failed, because a larger form has the seeds of a smaller one."""
        names = {}
        for stage, name in self.forms:
            names.setdefault(stage, []).append(name)
        return Selection(max(self.forms.values(), key=FORMS.index, default=QUICK), names)

    def update(self, form, jobs, gone=()):
        """`gone` has the names that no longer select a test."""
        settled = {(job.stage, name) for job in jobs for name in (*job.passed, *job.skipped)}
        settled |= {(job.stage, name) for job in jobs if not job.failures and not job.stopped for name in (job.name, job.whole)}
        self.forms = {(stage, name): failed_in for (stage, name), failed_in in self.forms.items()
                      if name not in gone and ((stage, name) not in settled or FORMS.index(failed_in) > FORMS.index(form))}
        for job in jobs:
            for failure in job.failures:
                self.forms[job.stage, failure.name] = max(form, self.forms.get((job.stage, failure.name), form), key=FORMS.index)
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_text(json.dumps([[stage, name, failed_in] for (stage, name), failed_in in self.forms.items()]))
