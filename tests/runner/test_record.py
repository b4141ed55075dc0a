"""The long form goes on where it has stopped, and calls itself complete only if every job has passed on the present source."""
import math
import os
import shutil
import subprocess

import pytest

from tests.harness.processes import wait_until
from tests.runner import python_tests
from tests.runner.job import CORES, Job
from tests.runner.record import Record
from tests.runner.selection import STAGES
from tests.runner.source import Source

EVERYTHING = ["download", "release", "test_log", "guide.py", "quorum.py"]
COMPLETE = "The long form is complete."


class Project:
    """A small repository with a download, a build, and three jobs that need the build. They run one after the other."""

    def __init__(self, folder):
        self.folder, self.root = folder, folder / "clone"
        for path in ("log/log.cc", "docs/guide.md", "docs/other.md"):
            self.write(path, "first")
        subprocess.run("git init -q && git add .", shell=True, cwd=self.root, check=True)

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def record(self):
        return Record(self.folder / "records", Source(self.root))

    def run(self, events=None, stages=STAGES, first=()):
        """`events` has what happens during a job. Returns the names of the jobs that began."""
        def job(stage, name, followers=(), **options):
            def work(job):
                job.passed += [name] if not followers else []
                (events or {}).get(name, lambda job: None)(job)
                return [] if job.failures or job.stopped else list(followers)
            return Job(stage, name, work, CORES, **options)

        download, guide = job("interop", "download"), job("interop", "guide.py")
        download.is_preparation, guide.pages = True, {"guide.md"}
        record = self.record()
        record.lock()
        with record.lock_file:
            followers = [job("unit", "test_log"), guide, job("interop", "quorum.py")]
            record.load([download, job("build", "release", followers, whole={"unit": [], "interop": []})])
            self.schedule = record.schedule(stages, self.folder / "logs", False, math.inf, first)
            self.schedule.run()
        self.summary = record.of_present_source().summary()
        return [job.name for job in self.schedule.ended]

    def time_is_up(self, job):
        self.schedule.deadline = 0
        wait_until("the job is stopped", lambda: job.stopped)

    def missing(self):
        assert COMPLETE not in self.summary
        return [line for line in self.summary if line.startswith("Missing")]


@pytest.fixture
def project(tmp_path, monkeypatch):
    for name in ("CI", "HAYWARD_OTHER_SYSTEMS"):
        monkeypatch.delenv(name, raising=False)
    return Project(tmp_path)


def test_a_run_goes_on_with_the_job_that_was_stopped(project):
    assert project.run({"guide.py": project.time_is_up}) == EVERYTHING[:-1] and project.schedule.is_out_of_time
    line, = project.missing()
    assert line.startswith("Missing in interop: guide.py (stopped after ") and line.endswith("); quorum.py")
    assert project.run() == ["download", "release", "guide.py", "quorum.py"] and COMPLETE in project.summary
    assert project.run() == [] and COMPLETE in project.summary
    assert project.summary[0].endswith("Jobs that are done: 3; their passed tests: 3.")


def test_named_jobs_begin_first_and_the_others_follow(project):
    assert project.run(first=["quorum", "guide.py"]) == ["download", "release", "quorum.py", "guide.py", "test_log"] and COMPLETE in project.summary


@pytest.mark.parametrize("fails", [False, True])
def test_a_build_that_does_not_end_well_leaves_its_jobs_missing(project, fails):
    mishap = {"release": (lambda job: job.fail(None, "does not build")) if fails else project.time_is_up}
    project.run(mishap)
    assert project.missing() == [f"Missing in {stage}: all jobs, which the build release has yet to list" for stage in ("unit", "interop")]
    assert project.run(stages=["unit"]) == ["release", "test_log"]
    project.run(mishap)
    assert project.missing() == ["Missing in interop: guide.py; quorum.py"]


def test_a_failure_is_repeated_and_stays_in_the_summary(project):
    project.run({"test_log": lambda job: job.fail("Log.Syncs", message="HAYWARD_SEED=7")})
    assert project.missing() == ["Missing in unit: test_log (failed)"]
    assert project.run() == ["release", "test_log"]
    assert project.summary[-2:] == ["  unit: test_log: Log.Syncs failed HAYWARD_SEED=7", COMPLETE]


def test_each_skip_is_listed_and_only_an_allowed_one_counts(project):
    project.run({"test_log": lambda job: job.skip("Lines", "Lines.ReachAnIpv6Port", "no IPv6 here"),
                 "quorum.py": lambda job: job.skip("test_votes", "tests.quorum.test_votes", "no real Kafka")})
    assert project.summary[1:4] == ["Skipped tests: 2", "  interop: test_votes: no real Kafka", "  unit: Lines: no IPv6 here"]
    assert project.missing() == ["Missing in interop: quorum.py (tests/skips.py does not allow its skips)"]
    assert project.run() == ["download", "release", "quorum.py"]
    assert project.summary[1:3] == ["Skipped tests: 1", "  unit: Lines: no IPv6 here"] and COMPLETE in project.summary


def test_the_tests_on_request_run_when_they_are_requested_later(project, monkeypatch):
    project.run({"quorum.py": lambda job: job.skip("test_a", "tests.interop.systems.test_archive.test_a", "only with HAYWARD_OTHER_SYSTEMS=1")})
    assert project.run() == []
    monkeypatch.setenv("HAYWARD_OTHER_SYSTEMS", "1")
    assert project.run() == ["download", "release", "quorum.py"]


@pytest.mark.parametrize("change, repeated", [
    ("echo more >> log/log.cc", EVERYTHING),
    ("echo new > log/new.cc", EVERYTHING),
    ("rm log/log.cc", EVERYTHING),
    ("git mv log/log.cc log/moved.cc", EVERYTHING),
    ("chmod +x log/log.cc", EVERYTHING),
    ("echo more >> docs/guide.md", ["download", "release", "guide.py"]),
    ("echo new > docs/new.md; git add .", ["download", "release", "guide.py"]),
    ("rm docs/guide.md", ["download", "release", "guide.py"]),
    ("echo more >> docs/other.md", []),
    ("touch -d 2020-01-01 log/log.cc docs/guide.md nohup.out log/.log.cc.swp", []),
    ("git -c user.name=test -c user.email=test@example.invalid -c commit.gpgsign=false commit -qm first", [])])
def test_a_change_repeats_the_jobs_that_depend_on_it(project, change, repeated):
    project.run()
    subprocess.run(change, shell=True, cwd=project.root, check=True)
    assert project.run() == repeated and COMPLETE in project.summary


def test_a_new_file_is_tested_again_when_the_linters_can_see_it(project):
    project.write("log/new.cc", "new")
    project.run()
    subprocess.run(["git", "add", "."], cwd=project.root, check=True)
    assert project.run() == EVERYTHING


def test_a_page_that_changes_after_its_job_is_missing_in_the_same_run(project):
    project.run({"quorum.py": lambda job: project.write("docs/guide.md", "second")})
    assert project.missing() == ["Missing in interop: guide.py (the manual has changed)"]


def test_a_job_goes_on_with_the_whole_cases_that_it_has_run_on_this_source(project):
    def stop_after(cases, edits=False):
        def work(job):
            given.append(job.earlier_cases)
            job.file_of_cases = project.folder / "cases"
            job.file_of_cases.write_text(job.earlier_cases + cases)
            if edits:
                os.utime(project.root / "log/log.cc", (1, 1))
            project.time_is_up(job)
        project.run({"quorum.py": work})

    given = []
    stop_after("one\ntw")
    stop_after("edited\n", edits=True)
    stop_after("two\n")
    stop_after("")
    assert given == ["", "one\n", "one\n", "one\ntwo\n"]


def test_another_clone_has_the_same_record(project):
    project.run()
    project.root = shutil.copytree(project.root, project.folder / "second", copy_function=shutil.copy)
    assert project.run() == []


@pytest.mark.parametrize("path, missing", [("log/log.cc", "guide.py; quorum.py"), ("docs/guide.md", "guide.py")])
def test_a_file_that_is_saved_during_a_run_keeps_its_jobs_out_of_the_record(project, capsys, path, missing):
    project.run({"guide.py": lambda job: os.utime(project.root / path, (1, 1))})
    assert project.missing() == [f"Missing in interop: {missing}"]
    assert f"NOT RECORDED: interop: guide.py, because {path} has changed" in capsys.readouterr().out


@pytest.mark.parametrize("content", [b"", b"[1]", b'{"unit: test_log": {"unknown": 1}}', b'{"unit: test_log": {"skips": 1}}', b"\xff\xfe{"])
def test_a_damaged_record_is_kept_until_it_is_discarded(project, content):
    project.run()
    project.record().file.write_bytes(content)
    with pytest.raises(SystemExit, match="is damaged.*--again"):
        project.run()
    assert project.record().file.read_bytes() == content
    project.record().discard()
    assert project.run() == EVERYTHING


def test_a_second_run_on_the_same_source_is_refused(project):
    first = project.record()
    first.lock()
    with pytest.raises(SystemExit, match="already running"):
        project.run()


def test_each_python_test_and_each_broken_file_is_in_one_job(project, monkeypatch):
    project.write("tests/interop/test_skipped.py", "")
    monkeypatch.setattr(python_tests, "ROOT", project.root)
    slow = [f"{python_tests.TEST_BY_TEST[0]}::test_it[{case}]" for case in "ab"]
    tests = ["tests/a.py::one", "tests/a.py::two", "tests/b.py::quiet", "tests/b.py::any", f"{python_tests.SOAK}/c.py::one", *slow]
    monkeypatch.setattr(python_tests, "collect", lambda *options: (["tests/b.py::quiet"] if options else tests, ["tests/broken.py"]))
    at_once = {part: CORES / cores for part, cores in python_tests.parts_of_the_long_form()}
    assert at_once == {"tests/broken.py": CORES + 1, "tests/a.py": CORES + 1, "tests/b.py": 1, "tests/interop/test_skipped.py": 1,
                       **dict.fromkeys(slow, CORES)}
