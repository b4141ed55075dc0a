"""The record of the long form: what each job has found for one source, so that a later run can go on with the rest.

A job is done when it has run to its end without a failure, has skipped only what tests/skips.py allows, and the pages that it has
read are unchanged. Only a build knows the jobs that need it. So its entry lists them, and it runs again while any of them is missing.
"""
import dataclasses
import fcntl
import json
import os
import pathlib
import sys
import textwrap
from collections.abc import Collection, Sequence

from tests.runner.job import Job
from tests.runner.schedule import Schedule, duration, show_status
from tests.runner.selection import STAGES, contains
from tests.runner.source import Source

ON_REQUEST = "HAYWARD_OTHER_SYSTEMS"


@dataclasses.dataclass
class Entry:
    lack: str | None = ""  # why the job is not done; "" if it has not run, and None if it is done
    passed: int = 0
    skips: list[str] = dataclasses.field(default_factory=list)
    repeated: list[str] = dataclasses.field(default_factory=list)
    failures: list[str] = dataclasses.field(default_factory=list)  # of all runs, so that a second try cannot hide one
    pages: list[str] = dataclasses.field(default_factory=list)
    manual: str = ""  # the fingerprint of these pages
    followers: list[str] | None = None  # the titles of the jobs that need this build
    cases: str = ""  # see Job.earlier_cases


def lack_of(job: Job) -> str | None:
    if job.failures:
        return "failed"
    if job.stopped:
        return f"stopped after {duration(job.seconds)}"
    return "tests/skips.py does not allow its skips" if job.has_unlisted_skip else None


def whole_lines(file: pathlib.Path) -> str:
    """The job may have been stopped before its first line, or within its last."""
    text = file.read_text() if file.exists() else ""
    return text[:text.rfind("\n") + 1]


class Record:
    def __init__(self, records: pathlib.Path, source: Source) -> None:
        self.source, self.folder = source, records / source.code
        self.file = self.folder / "jobs.json"
        self.entries: dict[str, Entry] = {}
        self.first_jobs: list[Job] = []

    def lock(self) -> None:
        """Two runs would overwrite each other's results. The lock ends with this object."""
        self.folder.mkdir(parents=True, exist_ok=True)
        self.lock_file = open(self.folder / "lock", "w")
        try:
            fcntl.flock(self.lock_file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("error: the long form is already running for this source; `tools/test.sh --long --missing` shows how far it is")

    def discard(self) -> None:
        self.file.unlink(missing_ok=True)

    def load(self, first_jobs: list[Job]) -> None:
        """`first_jobs` are those of all stages."""
        self.first_jobs = first_jobs
        try:
            self.entries = {title: Entry(**fields) for title, fields in json.loads(self.file.read_bytes()).items()}
            self.summary()  # it fails on a value of the wrong type
        except FileNotFoundError:
            self.entries = {}
        except (ValueError, TypeError, AttributeError) as error:
            sys.exit(f"error: {self.file} is damaged ({error}); `tools/test.sh --long --again` begins a new record")

    def add(self, job: Job, followers: list[Job]) -> None:
        if job.is_preparation:
            return
        if changed := self.source.changes(job.pages):
            show_status("")
            print(f"NOT RECORDED: {job.title}, because {changed[0]} has changed during this run", flush=True)
            return
        before, lack = self.entries.get(job.title, Entry()), lack_of(job)
        failures = [" ".join(f"{failure.name or ''} {failure.reason} {failure.seed}".split()) for failure in job.failures]
        titles = [follower.title for follower in followers] if job.stage == "build" and lack is None else before.followers
        cases = whole_lines(job.file_of_cases) if job.file_of_cases else before.cases
        self.entries[job.title] = Entry(lack, len(job.passed), job.skip_reasons, job.repeated, before.failures + failures,
                                        sorted(job.pages), self.source.manual(job.pages), titles, cases)
        with open(self.file.with_suffix(".new"), "w") as new:
            json.dump({title: dataclasses.asdict(entry) for title, entry in self.entries.items()}, new, indent=1)
            new.flush()
            os.fsync(new.fileno())
        os.replace(new.name, self.file)

    # What is missing.

    def of_present_source(self) -> "Record":
        """The source may have changed after the end of a job."""
        record = Record(self.folder.parent, Source(self.source.root))
        record.load(self.first_jobs)
        return record

    def lack(self, title: str) -> str | None:
        entry = self.entries.get(title, Entry())
        if entry.lack is None and entry.manual != self.source.manual(entry.pages):
            return "the manual has changed"
        if entry.lack is None and os.environ.get(ON_REQUEST) and any(ON_REQUEST in skip for skip in entry.skips):
            return f"ran without {ON_REQUEST}"
        return entry.lack

    def titles_of(self, job: Job) -> list[str]:
        """The jobs with tests that `job` stands for."""
        if job.stage != "build":
            return [] if job.is_preparation else [job.title]
        followers = self.entries.get(job.title, Entry()).followers
        return [f"{stage}: all jobs, which the build {job.name} has yet to list" for stage in job.whole] if followers is None else followers

    def missing(self, stages: Collection[str] = STAGES, jobs: list[Job] | None = None) -> list[str]:
        return [title for job in jobs or self.first_jobs for title in self.titles_of(job)
                if title.partition(":")[0] in stages and self.lack(title) is not None]

    def to_run(self, jobs: list[Job], stages: Collection[str]) -> list[Job]:
        return [job for job in jobs if (self.missing({job.stage} & set(stages)) if job.is_preparation else self.missing(stages, [job]))]

    def schedule(self, stages: Collection[str], logs: pathlib.Path, fail_fast: bool, deadline: float, first: Sequence[str] = ()) -> Schedule:
        """A schedule that runs what is missing in these stages, and records it. Among the jobs of a build, those named in `first` begin first."""
        def rank(job: Job) -> int:
            return next((index for index, name in enumerate(first) if contains(job.title, name)), len(first))

        def after(job: Job, followers: list[Job]) -> list[Job]:
            self.add(job, followers)
            for follower in followers:
                follower.earlier_cases = self.entries.get(follower.title, Entry()).cases
            return sorted(self.to_run(followers, stages), key=rank)
        return Schedule(self.to_run(self.first_jobs, stages), logs, fail_fast, deadline, after)

    def summary(self) -> list[str]:
        done = [self.entries[title] for job in self.first_jobs for title in self.titles_of(job) if self.lack(title) is None]
        lines = [f"The record of this source is in {self.folder}. Jobs that are done: {len(done)}; "
                 f"their passed tests: {sum(entry.passed for entry in done)}."]
        entries = sorted(self.entries.items())
        for heading, found in (
                ("Skipped tests", [f"{title.partition(':')[0]}: {line}" for title, entry in entries for line in entry.skips]),
                ("Failures, also those that passed in a later try",
                 [f"{title}: {line}" for title, entry in entries for line in (*entry.failures, *entry.repeated)])):
            lines += [f"{heading}: {len(found)}", *(f"  {line}" for line in found)]
        for stage in STAGES:
            if names := [title.partition(": ")[2] + (f" ({lack})" if (lack := self.lack(title)) else "") for title in self.missing([stage])]:
                lines += textwrap.wrap(f"Missing in {stage}: {'; '.join(names)}", 150, subsequent_indent="  ",
                                       break_long_words=False, break_on_hyphens=False)
        return [*lines, "The long form is NOT COMPLETE. `tools/test.sh --long` goes on with what is missing." if self.missing()
                else "The long form is complete."]
