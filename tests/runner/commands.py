"""Runs CMake and CTest, and shows a line for each build and test. Their whole output goes to files."""
import asyncio
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable

from tests.runner import ctest
from tests.runner.costs import TIMED, Costs
from tests.runner.ctest import ROOT, Test
from tests.runner.reports import STOPPED, Result, result_of

CLEAN_UP_SECONDS = 20  # the time that a stopped command has to end by itself
PROGRESS_SECONDS = 60  # without a terminal, a line says this often what is running
MOST_DETAILS = 100_000  # characters of a failed test's output; its log has the rest
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # with them, the compilers need less CPU time
PROGRESS = re.compile(r"\[ *(\d+/\d+|\d+%)\]")  # as ninja and pytest print it
# the output of ninja, CMake, and passing cases of GoogleTest
NOISE = re.compile(r"^(\[\d+/\d+\]|--) .*\n|^\[ RUN      \] .*\n(?:(?!\[ RUN      \] ).*\n)*?\[       OK \] .*\n|^\[(?:-{10}|={10})\].*\n\n?", re.M)


def duration(seconds: float) -> str:
    return "%d:%02d" % divmod(round(seconds), 60)


def signal_group(leader: int, number: int) -> bool:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(leader, number)
        return True
    return False


async def run(command: list[object], on_line: Callable[[str], None], is_idle: bool = False, **variables: str) -> bool:
    """An idle command only uses the CPU time that others leave. No process of the command outlives it."""
    process = await asyncio.create_subprocess_exec(
        *(["nice", "-n", "19"] if is_idle else []), *map(str, command), cwd=ROOT, env=os.environ | variables, process_group=0,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, limit=2**28)
    try:
        async for line in process.stdout:
            on_line(line.decode(errors="replace").removesuffix("\n"))
        return await process.wait() == 0
    except asyncio.CancelledError:
        deadline = time.monotonic() + CLEAN_UP_SECONDS
        signal_group(process.pid, signal.SIGINT)  # it lets pytest clean up, for example its mounts
        while signal_group(process.pid, 0) and time.monotonic() < deadline:
            await asyncio.sleep(0.1)
        raise
    finally:
        signal_group(process.pid, signal.SIGKILL)


class Commands:
    def __init__(self, logs: pathlib.Path, ended: Callable[[Result], None]) -> None:
        self.logs, self.ended, self.begun = logs, ended, time.monotonic()
        self.steps: dict[str, list[str]] = {}
        self.outputs: list[ctest.Output] = []
        self.failed_steps: list[str] = []
        self.costs = Costs()
        logs.mkdir(parents=True, exist_ok=True)

    async def step(self, title: str, command: list[object], is_idle: bool = False) -> bool:
        """A command that is no test, such as a build."""
        begun, lines = time.monotonic(), self.steps.setdefault(title, [])
        try:
            is_ok = await run([TIMED, *command], lambda line: lines.append(line + "\n"), is_idle, **HUGE_PAGES)
        finally:
            del self.steps[title]
        self.failed_steps += [] if is_ok else [title]
        self.costs.add_step(title, "".join(lines))
        self.show("ok" if is_ok else "FAILED", title, time.monotonic() - begun, "", "".join(lines))
        return is_ok

    async def tests(self, tests: list[Test], slots: int, is_idle: bool = False, **variables: str) -> None:
        """Runs tests of one build."""
        if not tests:
            return
        for test in tests:
            test.report.unlink(missing_ok=True)
        self.outputs.append(output := ctest.Output(tests, self.judge))
        try:
            await run(ctest.command(tests, slots), output.add, is_idle, **variables)
        except asyncio.CancelledError:
            for test, lines in output.running.values():
                self.judge(test, STOPPED, 0, "".join(lines))
            raise
        finally:
            self.outputs.remove(output)
        for test in (*output.waiting.values(), *(test for test, _ in output.running.values())):
            self.judge(test, "No Result", 0, "")

    def judge(self, test: Test, status: str, seconds: float, output: str) -> None:
        result = result_of(test, status, output)
        self.costs.add_test(result, output)
        counts = {"passed": result.passed, "failed": result.failures, "skipped": result.skipped}
        facts = ", ".join(f"{len(cases)} {what}" for what, cases in counts.items() if cases)
        if status == STOPPED:  # pytest prints its failures at its end, when CTest is gone
            output += "".join(f"{failure.name}: {failure.message}\n" for failure in result.failures)
        self.show("FAILED" if result.failures else STOPPED if status == STOPPED else "ok", test.title, seconds, facts, output)
        self.ended(result)

    def show(self, verdict: str, title: str, seconds: float, facts: str, output: str) -> None:
        log = self.logs / (re.sub(r"\W+", "-", title) + ".log")
        log.write_text(output)
        show_status("")
        print(f"{verdict:7} {title:42} {seconds:4.0f} s   {facts}".rstrip(), flush=True)
        if verdict == "FAILED":
            details = NOISE.sub("", output).strip()
            if len(details) > MOST_DETAILS:
                details = f"{details[:MOST_DETAILS // 2]}\n[...]\n{details[-MOST_DETAILS // 2:]}"
            print(f"{details}\nThe whole output is in {log}\n", flush=True)

    def status(self) -> str:
        running = [*self.steps.items(), *((test.name, lines) for output in self.outputs for test, lines in output.running.values())]
        parts = (" ".join([name, *PROGRESS.findall("".join(lines[-20:]))[-1:]]) for name, lines in running)
        return f"{duration(time.monotonic() - self.begun)}  {', '.join(parts)}"

    async def show_progress(self) -> None:
        while True:
            await asyncio.sleep(0.5 if sys.stdout.isatty() else PROGRESS_SECONDS)
            if sys.stdout.isatty():
                show_status(self.status())
            else:
                print(f"running {self.status()}", flush=True)


def show_status(text: str) -> None:
    """On a terminal, the last line says what is running. The next line replaces it."""
    if sys.stdout.isatty():
        print(f"\r\033[K{text[:shutil.get_terminal_size().columns - 1]}", end="", flush=True)
