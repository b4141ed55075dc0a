"""A job is a part of a stage: a build, a test program, or a run of pytest. It runs commands and collects results."""
import collections
import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
import traceback

from tests import skips

ROOT = pathlib.Path(__file__).resolve().parents[2]
CORES = len(os.sched_getaffinity(0))
SEED = re.compile(r"\bHAYWARD_SEEDS?=[\d,]*\d")
REPEATED = re.compile(r"^REPEATED (.*)", re.M)  # a test program prints this, with the name of the test and the reason
PROGRESS = re.compile(r"\[ *(\d+/\d+|\d+%)\]")  # as ninja and pytest print it
# A patient job gets almost no CPU time while other jobs need it, so its time limit is this many times longer.
PATIENCE = 4


class Stopped(Exception):
    """The job was stopped from outside, so it has no further results."""


@dataclasses.dataclass
class Failure:
    name: str | None  # the name that selects the test; None if the job has failed as a whole
    reason: str = "failed"
    seed: str = ""  # the variable that selects its seed, as NAME=VALUE


class Job:
    """`work(job)` runs commands, counts results, and may return jobs that can begin now.

    A job keeps `cores` cores busy. The result of a patient job does not depend on its speed. So it has the lowest
    priority, and uses the CPU time that other jobs leave, for example while they wait for Kafka.

    `whole` selects everything that the job stands for, as {stage: names}. By default, this is the name of the job."""

    def __init__(self, stage, name, work, cores=1, patient=False, whole=None):
        self.stage, self.name, self.work, self.cores, self.patient = stage, name, work, cores, patient
        self.passed, self.failures, self.skipped = [], [], []
        self.repeated = []  # a line for each failure that a test has repeated or excused
        self.skip_reasons, self.has_unlisted_skip = [], False
        self.pages = set()  # the names of the Markdown files on which the result depends
        self.cpu_seconds_of_files = collections.Counter()
        self.earlier_cases = ""  # the lines that a job which can go on has written in earlier runs of the long form
        self.file_of_cases = None  # the file with these lines and the new ones
        self.is_preparation = False  # whether the other jobs of its stage wait for it, in each run
        self.whole = whole or {stage: [name]}
        self.remark = ""  # what the line of the job says besides its counts
        self.noise = None  # a pattern for the parts of the output that say nothing about a failure
        self.seconds = self.cpu_seconds = 0
        self.log = self.process = None
        self.stopped, self.ended, self.lock = False, threading.Event(), threading.Lock()

    @property
    def title(self):
        return f"{self.stage}: {self.name}"

    def __call__(self, logs):
        begun = time.monotonic()
        self.log = logs / (re.sub(r"\W+", "-", self.title) + ".log")
        self.log.write_text("")
        try:
            return self.work(self) or []
        except Stopped:
            return []
        except Exception:
            self.write(traceback.format_exc())
            self.fail(None, "could not run")
            return []
        finally:
            self.seconds = time.monotonic() - begun
            self.ended.set()
            self.repeated += REPEATED.findall(self.output())

    # Commands.

    def run(self, command, timeout, **environment):
        """Returns the exit code, or None if the command did not end within `timeout` s. No process of the command outlives it."""
        command = [str(word) for word in (*(("nice", "-n", "19") if self.patient else ()), *command)]
        timeout *= PATIENCE if self.patient else 1
        self.write(f"+ {' '.join(command)[:1000]}\n")
        with self.lock, open(self.log, "a") as log:
            if self.stopped:
                raise Stopped
            self.process = subprocess.Popen(command, cwd=ROOT, stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
                                            env={**os.environ, **environment}, process_group=0)
        late = threading.Event()
        timer = threading.Timer(timeout, lambda: (late.set(), self.signal(signal.SIGKILL)))
        timer.start()
        code = self.wait()
        timer.cancel()
        if self.stopped:
            raise Stopped
        if late.is_set():
            self.write(f"did not end within {timeout} s\n")
            return None
        return code

    def wait(self):
        # Until the process is reaped, its number cannot name the group of another process.
        os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOWAIT)
        self.signal(signal.SIGKILL)
        with self.lock:
            process, self.process = self.process, None
        _, status, used = os.wait4(process.pid, 0)
        self.cpu_seconds += used.ru_utime + used.ru_stime
        process.returncode = os.waitstatus_to_exitcode(status)
        return process.returncode

    def signal(self, number):
        with self.lock, contextlib.suppress(ProcessLookupError, PermissionError):
            if self.process:
                os.killpg(self.process.pid, number)

    def stop(self):
        """SIGINT lets pytest clean up, for example its mounts."""
        self.stopped = True
        self.signal(signal.SIGINT)

    # Output.

    def write(self, text):
        with open(self.log, "a") as log:
            log.write(text)

    def output(self):
        return self.log.read_text(errors="replace")

    def details(self):
        return re.sub(self.noise, "", self.output(), flags=re.M) if self.noise else self.output()

    def progress(self):
        return "".join(PROGRESS.findall(self.output()[-2000:])[-1:]) if self.log and self.log.exists() else ""

    # Results.

    def count(self, code):
        """Counts a command that writes no test report as one test. `code` is its exit code."""
        if code == 0:
            self.passed.append(self.name)
        else:
            self.fail(self.name, ending(code))

    def skip(self, name, listed_as, reason):
        is_listed = skips.is_allowed(listed_as, reason)
        # CI would make the same skip if it depends on the form, and not on the machine.
        if not is_listed and (os.environ.get("CI") or "in the long form only" in reason or "HAYWARD_OTHER_SYSTEMS" in reason):
            self.fail(name, f"was skipped, but tests/skips.py does not allow it: {reason}")
        else:
            self.skipped.append(name)
            self.skip_reasons.append(f"{name}: {' '.join(reason.split())}")
            self.has_unlisted_skip |= not is_listed

    def fail(self, name, reason="failed", message=""):
        """`message` is what the test said. It may name the seed that failed."""
        seed = SEED.search(message)
        self.failures.append(Failure(name, reason, seed[0] if seed else ""))


def ending(code):
    """How a command ended, as the end of a sentence. `code` is a result of Job.run()."""
    if code is None:
        return "did not end in time"
    return f"ended with exit code {code}" if code >= 0 else f"ended with signal {-code}"
