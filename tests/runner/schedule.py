"""Runs jobs in parallel, and shows one line for each of them."""
import collections
import concurrent.futures
import math
import shutil
import signal
import sys
import time

from tests.runner.job import CORES, Job

CLEAN_UP_SECONDS = 20  # the time that a stopped job has to end by itself
PROGRESS_SECONDS = 60  # without a terminal, a line says this often what is running
MOST_DETAILS = 100_000  # characters of a failed job's output; its log has the rest


class Schedule:
    """Starts the jobs in the given order. Patient jobs and other jobs have separate limits: each of the two groups may
    occupy all cores. Their output goes to files in the folder `logs`.

    `after(job, followers)` learns of each job that has ended, and returns those of its followers that must run. All jobs are
    stopped when time.monotonic() reaches `deadline`."""

    def __init__(self, jobs, logs, fail_fast=False, deadline=math.inf, after=lambda job, followers: followers):
        self.waiting, self.running, self.ended = jobs, {}, []
        self.logs, self.fail_fast = logs, fail_fast
        self.begun, self.stopped_at, self.interrupted = time.monotonic(), None, False
        self.deadline, self.after, self.is_out_of_time, self.shown_at = deadline, after, False, self.begun

    def next(self, patient):
        """The job that can begin now, or None."""
        occupied = sum(job.cores for job in self.running.values() if job.patient == patient)
        job = next((job for job in self.waiting if job.patient == patient), None)
        return job if job and (occupied == 0 or occupied + job.cores <= CORES) else None

    def interrupt(self, *_):
        """The handler of signals. Jobs have process groups of their own, so Ctrl+C does not reach them."""
        self.interrupted = True

    def run(self):
        self.logs.mkdir(parents=True, exist_ok=True)
        with concurrent.futures.ThreadPoolExecutor(2 * CORES + 8) as threads:
            try:
                while self.running or (self.waiting and not self.stopped_at):
                    self.step(threads)
            finally:  # after an error of this program, for example because nobody reads its output any more
                self.kill()
        show_status("")

    def step(self, threads):
        while not self.stopped_at and (job := self.next(False) or self.next(True)):
            self.waiting.remove(job)
            self.running[threads.submit(job, self.logs)] = job
        self.show_running()
        for future in concurrent.futures.wait(self.running, 0.5, concurrent.futures.FIRST_COMPLETED).done:
            self.ended.append(self.running.pop(future))
            self.waiting += self.after(self.ended[-1], future.result())
            show(self.ended[-1])
        if self.stopped_at:
            if time.monotonic() > self.stopped_at + CLEAN_UP_SECONDS:
                self.kill()
        elif self.interrupted or (self.fail_fast and any(job.failures for job in self.ended)):
            self.stop()
        elif time.monotonic() >= self.deadline and (self.running or self.waiting):
            self.is_out_of_time = True
            self.stop()

    def stop(self) -> None:
        self.stopped_at = time.monotonic()
        for job in self.running.values():
            job.stop()

    def kill(self):
        for job in self.running.values():
            job.stopped = True
            job.signal(signal.SIGKILL)

    def status(self) -> str:
        jobs = ", ".join(f"{job.name} {job.progress()}".strip() for job in self.running.values())
        return f"{duration(time.monotonic() - self.begun)}  {jobs}"

    def show_running(self):
        if sys.stdout.isatty():
            show_status(self.status())
        elif time.monotonic() >= self.shown_at + PROGRESS_SECONDS:
            self.shown_at += PROGRESS_SECONDS
            print(f"running {self.status()}", flush=True)


def duration(seconds):
    return "%d:%02d" % divmod(round(seconds), 60)


def show_status(text):
    """On a terminal, the last line says what is running. The next line replaces it."""
    if sys.stdout.isatty():
        print(f"\r\033[K{text[:shutil.get_terminal_size().columns - 1]}", end="", flush=True)


def show(job):
    show_status("")
    verdict = "FAILED" if job.failures else "stopped" if job.stopped else "ok"
    counts = {"passed": job.passed, "failed": job.failures, "skipped": job.skipped}
    facts = [*(f"{len(tests)} {what}" for what, tests in counts.items() if tests), job.remark]
    print(f"{verdict:7} {job.title:42} {job.seconds:4.0f} s {job.cpu_seconds:5.0f} s of CPU   {', '.join(filter(None, facts))}".rstrip(), flush=True)
    if job.failures:
        details = job.details().strip()
        if len(details) > MOST_DETAILS:
            details = f"{details[:MOST_DETAILS // 2]}\n[...]\n{details[-MOST_DETAILS // 2:]}"
        print(f"{details}\nThe whole output is in {job.log}\n", flush=True)


def costliest(jobs: list[Job]) -> list[str]:
    """The lines that say where the CPU time went. A job with one Python file is listed only once."""
    of_jobs = collections.Counter({job.title: job.cpu_seconds for job in jobs})
    of_files = sum((job.cpu_seconds_of_files for job in jobs if len(job.cpu_seconds_of_files) > 1), collections.Counter())
    lines = []
    for what, costs in (("jobs", of_jobs), ("Python files", of_files)):
        if rows := [f"{seconds:7.0f} s  {name}" for name, seconds in costs.most_common(10) if seconds >= 10]:
            lines += [f"The {what} with the most CPU time:", *rows]
    return lines
