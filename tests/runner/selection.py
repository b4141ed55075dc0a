"""Which tests a run has."""
import re

STAGES = ("tidy", "unit", "interop", "sanitize", "threads")
QUICK_STAGES = ("tidy", "unit", "interop")  # the jobs of tidy run only if they are named
QUICK, ALL, LONG = FORMS = ("quick", "all", "long")
NAME_OF_A_JOB = re.compile(r"house_rules|linters|clang-tidy|hostile_requests|fuzz_\w+|kafka_suite(:.*)?")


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

    def names_of_tests(self, stage):
        return [name for name in self.names.get(stage, ()) if not NAME_OF_A_JOB.fullmatch(name)]

    def tests(self, stage, tests):
        """The tests that run. A name that is a test's complete name selects only this test."""
        if self.is_whole(stage):
            return list(tests)
        chosen = set()
        for name in self.names_of_tests(stage):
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
