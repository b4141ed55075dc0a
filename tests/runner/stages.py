"""Builds what the selected tests need, and runs the stages beside each other (docs/internals/decisions/0020-test-time.md)."""
import asyncio
import dataclasses
import json
import os
import pathlib
import shutil
import sys

from tests.runner import changes, ctest, names
from tests.runner.commands import Commands
from tests.runner.ctest import ROOT, Test

CORES = len(os.sched_getaffinity(0))
# Python tests outside the quick form also run these programs.
FOR_INTEROP = ("bench/all", "tests/conformance/all", "hayward-sim", "hostile_requests")


def presets_of(form: str, stages: list[str]) -> list[str]:
    """The coverage that guides the fuzzers slows the build and the tests, so only the long form has it."""
    others = {"sanitize": "fuzz" if form == "long" else "asan", "threads": "tsan"}
    return list(dict.fromkeys(others.get(stage, "release") for stage in ctest.STAGES if stage in stages))


def folder_of(preset: str) -> pathlib.Path:
    return ROOT / ("build" if preset == "release" else f"build-{preset}")


@dataclasses.dataclass
class Selection:
    """`whole` run with all their cases. Of `searched`, only the cases run that have one of `texts` in their names."""
    form: str
    whole: list[Test]
    searched: list[Test] = dataclasses.field(default_factory=list)
    texts: list[str] = dataclasses.field(default_factory=list)
    python_cases: list[str] = dataclasses.field(default_factory=list)
    found: set[str] = dataclasses.field(default_factory=set)

    @staticmethod
    def of(form: str, tests: list[Test], wanted: list[str]) -> "Selection":
        if not wanted:
            return Selection(form, [test for test in tests if form in test.labels])
        if form == "long":
            nameable = [test for test in tests if form in test.labels]
        else:
            nameable = [test for test in tests if test.labels & {form, "all"} and not test.name.startswith("tests/") or test.name in wanted]
            nameable = [test for test in nameable if not test.is_googletest or test.name in wanted and test.name != test.program]
        whole = [test for test in nameable if any(names.means_whole(name, test) for name in wanted)]
        texts = [name for name in wanted if not any(names.means_whole(name, test) for test in whole)]
        selection = Selection(form, whole, texts=texts)
        for folder in {test.folder for test in tests}:
            programs = {program.name for program in names.programs_of(folder) if any(map(program.may_have, texts))}
            selection.searched += [test for test in tests if test.folder == folder and test.program in programs and ".part_" not in test.name]
        if texts and (runner := [test for test in tests if test.name == "pytest.chosen"]):
            selection.python_cases = sorted(selection.choose(names.python_cases()))
            selection.searched += runner if selection.python_cases else []
        return selection

    @staticmethod
    def for_changes(tests: list[Test], changed: list[str]) -> "Selection":
        """The linters always run. clang-tidy does not, because it needs the whole build."""
        own = [test for test in tests if "all" in test.labels and test.stage != "interop" and test.name != "clang-tidy"]
        programs = changes.programs(changed, [test for test in own if test.stage != "tidy"])
        selection = Selection("all", [test for test in own if test.stage == "tidy"] + programs)
        runner = [test for test in tests if test.name == "pytest.chosen"]
        if runner and (files := changes.python_files(changed)):
            selection.python_cases = names.python_cases("-m", "not slow", paths=sorted(files))
            selection.searched += runner if selection.python_cases else []
        if any(path.startswith("tests/kafka_suite/") for path in changed):
            selection.whole += [test for test in tests if test.name == "kafka_suite"]
        return selection

    def choose(self, cases: list[str]) -> set[str]:
        matches = {text: names.matching(text, cases) for text in self.texts}
        self.found.update(text for text in matches if matches[text])
        return set().union(*matches.values())

    def needs_more_than_quick(self) -> bool:
        """Whether the tests need more packages, programs or releases of Kafka than the quick form."""
        if self.form != "quick" or any("quick" not in test.labels for test in self.whole):
            return True
        return bool(self.python_cases) and not set(names.python_cases("-m", "quick")).issuperset(self.python_cases)


class Stages:
    def __init__(self, commands: Commands, selection: Selection, needs_more: bool, first: list[str]) -> None:
        self.commands, self.selection, self.needs_more, self.first = commands, selection, needs_more, first
        self.tests = selection.whole + selection.searched

    async def run(self) -> None:
        """Tests with Kafka mostly wait, so the other builds and tests use the idle time. Those with the label real_time come last."""
        release, *others = [ROOT / "build", *sorted({test.folder for test in self.tests} - {ROOT / "build"})]
        tidy = asyncio.create_task(self.test(release, "tidy"))
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self.download())
                group.create_task(self.build(release))
            async with asyncio.TaskGroup() as group:
                group.create_task(self.test(release, "interop"))
                group.create_task(self.fill_idle_time(release, others))
            await tidy
        finally:
            tidy.cancel()
            await asyncio.wait([tidy])
        for folder in release, *others:
            await self.test(folder, "real_time")

    async def fill_idle_time(self, release: pathlib.Path, others: list[pathlib.Path]) -> None:
        """A build or a run of CTest ends with one long job. So the tests of one build run beside the next build, which uses the other core."""
        async def test_after(before: asyncio.Task[None], folder: pathlib.Path) -> None:
            await before
            await self.test(folder, "idle")
        async with asyncio.TaskGroup() as group:
            tested = group.create_task(self.test(release, "idle"))
            for folder in others:
                await self.build(folder, is_idle=True)
                tested = group.create_task(test_after(tested, folder))

    async def download(self) -> None:
        command = [sys.executable, "-m", "tests.harness.prepare", *([] if self.needs_more else ["--newest"])]
        if any("interop" in test.labels for test in self.tests) and shutil.which("mvn"):
            await self.commands.step("download: Kafka's releases", command)

    async def build(self, folder: pathlib.Path, is_idle: bool = False) -> None:
        targets = set()
        for test in (test for test in self.tests if test.folder == folder and test.stage != "tidy"):
            if test.stage == "interop":
                targets.update(["hayward", *(FOR_INTEROP if self.needs_more else ())])
            else:  # clang-tidy reads the generated headers, and its stage checks all code for warnings
                targets.add("all" if test.name == "clang-tidy" else test.program)
        command = ["cmake", "--build", folder, "--target", *sorted(targets)]
        if targets and not await self.commands.step(f"build: {folder.name}", command, is_idle):
            self.tests = [test for test in self.tests if test.folder != folder or test.stage == "tidy"]

    async def test(self, folder: pathlib.Path, kind: str) -> None:
        tests = [test for test in self.tests if test.folder == folder and kind == min(test.labels & {"tidy", "interop", "real_time"} or {"idle"})]
        whole, searched = ([test for test in tests if test in part] for part in (self.selection.whole, self.selection.searched))
        options = {"slots": 2 * (CORES + 1) if kind == "interop" else CORES, "is_idle": kind == "idle"}
        for name in self.first:
            await self.commands.tests([test for test in whole if names.contains(test.title, name)], **options)
            whole = [test for test in whole if not names.contains(test.title, name)]
        await self.commands.tests(whole, **options)
        if kind == "interop" and searched:
            (folder / "chosen-tests.json").write_text(json.dumps(self.selection.python_cases))
            if len({case.partition("::")[0] for case in self.selection.python_cases}) > CORES:
                options["PYTEST_ADDOPTS"] = os.environ.get("PYTEST_ADDOPTS", "") + " -n auto --dist loadfile"
            await self.commands.tests(searched, **options)
        elif searched:
            programs = {test.program for test in searched}
            cases = [case for program in names.programs_of(folder) if program.name in programs for case in program.cases()]
            chosen = self.selection.choose(cases)
            await self.commands.tests([test for test in searched if any(case.startswith(f"{test.program}:") for case in chosen)],
                                      GTEST_FILTER=names.googletest_filter(chosen, cases), **options)
