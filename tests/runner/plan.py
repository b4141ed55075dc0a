"""The builds and jobs of each stage."""
import pathlib
import sys

from tests.harness.hostile_catalogue import hostile_apis
from tests.runner import googletest
from tests.runner.job import CORES, ROOT, Job, ending
from tests.runner.python_tests import PythonTests
from tests.runner.selection import LONG, QUICK

FUZZ_BYTES = 100_000  # maximum size of a fuzzer's input: room for three of the longest strings in Kafka's protocol (32,767 bytes)
HOSTILE = "hostile_requests"
HOSTILE_SIZES, HOSTILE_SECONDS = "--sizes=1,250,33000,1048576,16000000,100000000", "--random-seconds=600"  # of the long form
NINJA_PROGRESS = r"^(\[\d+/\d+\]|--) .*\n"


def script(stage, name, *command, **options):
    return Job(stage, name, lambda job: job.count(job.run([sys.executable, *command], 3600)), **options)


def hostile_requests(stage, folder, *options):
    """Sends requests that try to use up all time and memory. For each fault, the program prints how to repeat it."""
    return Job(stage, HOSTILE, lambda job: job.count(job.run([folder / "tests/hostile" / HOSTILE, *options], 14400)), patient=True)


def parts_of_hostile_requests(folder: pathlib.Path) -> list[Job]:
    """A stopped job begins anew, so the record of the long form has a job for each API, and one for the random sequences."""
    def part(name: str, *options: str) -> Job:
        def work(job: Job) -> None:
            if (code := job.run([folder / "tests/hostile" / HOSTILE, HOSTILE_SIZES, *options], 3600)) == 0:
                job.passed.append(job.name)
            else:
                job.fail(HOSTILE, ending(code))
        return Job("unit", f"{HOSTILE}, {name}", work, patient=True)
    return [part("random", "--only-random", HOSTILE_SECONDS), *(part(api, f"--api={api}", "--random=0") for api in hostile_apis())]


def fuzz(name, folder, seconds):
    """With 0 seconds, the fuzzer only reads the inputs of its corpus."""
    def work(job):
        corpus = ROOT / "tests" / "fuzz" / "corpus" / name.removeprefix("fuzz_")
        scratch = folder / "corpus" / name
        scratch.mkdir(parents=True, exist_ok=True)
        limit = f"-max_total_time={seconds}" if seconds else "-runs=0"
        job.count(job.run([folder / "tests/fuzz" / name, scratch, *([corpus] if corpus.exists() else []), limit,
                           "-print_final_stats=0", "-verbosity=0", f"-max_len={FUZZ_BYTES}", f"-artifact_prefix={scratch}/",
                           "-rss_limit_mb=2048", "-timeout=10"], seconds + 1200))
    return Job("sanitize", name, work)


class Plan:
    """Builds only what the selected tests need."""

    def __init__(self, selection, fail_fast):
        self.selection, self.fail_fast = selection, fail_fast
        self.python = PythonTests(selection, fail_fast)

    def needs_all_packages(self):
        others = (("tidy", "house_rules"), ("tidy", "linters"), ("unit", "clang-tidy"))
        return self.selection.form != QUICK or self.python.needs_everything() or any(self.selection.has_job(*job) for job in others)

    def first_jobs(self):
        """The jobs that can begin immediately."""
        stages = self.selection.names
        house_rules = script("tidy", "house_rules", "tests/tidy/tidy.py", cores=0)
        house_rules.pages.add("cases.md")
        tidy = [house_rules, script("tidy", "linters", "tests/tidy/linters.py", cores=0)]
        jobs = [*(job for job in tidy if self.selection.has_job("tidy", job.name)), *self.python.first_jobs()]
        for preset, work, served in (("release", self.release, ("unit", "interop")), ("asan", self.asan, ("sanitize",)),
                                     ("tsan", self.tsan, ("threads",))):
            if waiting := {stage: names for stage, names in stages.items() if stage in served}:
                jobs.append(Job("build", preset, work, CORES, patient=preset != "release", whole=waiting))
        return jobs

    # The work of the build jobs. Each returns the jobs that need its build.

    def release(self, job):
        folder = ROOT / "build"
        if not configure(job, "release"):
            return []
        programs = self.programs("unit", folder)
        has_hostile, has_clang_tidy = self.selection.has_job("unit", HOSTILE), self.selection.has_job("unit", "clang-tidy")
        targets = [*(["hayward"] if self.python.has_tests() else []), *(program.name for program in programs), *([HOSTILE] if has_hostile else [])]
        if self.python.needs_everything():
            targets += ["bench/all", "tests/conformance/all", "hayward-sim", HOSTILE]
        if has_clang_tidy:  # it reads the generated headers, and the stage checks all code for warnings
            targets = ["all"]
        if not build(job, folder, targets):
            return []
        jobs = self.python.jobs(folder)
        if has_clang_tidy:
            jobs.append(script("unit", "clang-tidy", "tests/tidy/linters.py", "--clang-tidy", folder, cores=CORES, patient=True))
        if self.selection.form == LONG and self.selection.is_whole("unit"):
            jobs += parts_of_hostile_requests(folder)
        elif has_hostile:
            # Without --long, a heartbeat may wait for 60 ms instead of 20 ms, because the test machine may be slow or busy.
            long = (HOSTILE_SIZES, HOSTILE_SECONDS, f"--report={folder}/hostile-requests.md")
            jobs.append(hostile_requests("unit", folder, *(long if self.selection.form == LONG else ("--step-ms=60",))))
        return jobs + self.jobs_of("unit", programs)

    def asan(self, job):
        # The coverage that guides the fuzzers slows the build and the tests, so only the long form has it.
        is_long = self.selection.form == LONG
        preset = "fuzz" if is_long else "asan"
        folder = ROOT / f"build-{preset}"
        if not configure(job, preset, f"-DHAYWARD_FUZZ={is_long}", "-DHAYWARD_MUTANTS=ON"):
            return []
        # Simulations are slow with the address sanitizer, so only test_sim_cluster runs with it. This simulator also runs the code
        # that the other simulators test.
        simulators = ["test_sim_cluster"] if is_long or not self.selection.is_whole("sanitize") else []
        programs = self.programs("sanitize", folder, lambda path: path.is_relative_to(folder / "tests/unit") or path.name in simulators)
        fuzzers = sorted(f"fuzz_{path.stem.removesuffix('_fuzz')}" for path in ROOT.glob("tests/fuzz/*_fuzz.cc"))
        # hostile_requests forks a child for each trial. This is slow with the address sanitizer, so there are fewer trials.
        others = [hostile_requests("sanitize", folder, "--only-random", "--random=300", "--sizes=1,33000"),
                  *(fuzz(name, folder, 600 if is_long else 0) for name in fuzzers)]
        chosen = [other for other in others if self.selection.has_job("sanitize", other.name)]
        if not build(job, folder, [part.name for part in (*programs, *chosen)]):
            return []
        return chosen + self.jobs_of("sanitize", programs)

    def tsan(self, job):
        folder = ROOT / "build-tsan"
        if not configure(job, "tsan"):
            return []
        programs = self.programs("threads", folder, lambda path: path.name in googletest.THREADED)
        return self.jobs_of("threads", programs) if build(job, folder, [program.name for program in programs]) else []

    def programs(self, stage, folder, is_in_stage=lambda path: True):
        """The GoogleTest programs that must be built for this stage."""
        names = self.selection.names_of_tests(stage)
        return [program for program in googletest.programs_of(folder)
                if is_in_stage(program.path) and (self.selection.is_whole(stage) or any(map(program.may_have, names)))]

    def jobs_of(self, stage, programs):
        return [job for program in programs for job in googletest.jobs_of(stage, program, self.selection, self.fail_fast)]


def configure(job, preset, *options):
    return runs_cmake(job, "--preset", preset, "-DHAYWARD_TESTS=ON", *options)


def build(job, folder, targets):
    return not targets or runs_cmake(job, "--build", folder, "--target", *targets)


def runs_cmake(job, *arguments):
    job.noise = NINJA_PROGRESS
    if job.run(["cmake", *arguments], 7200) != 0:
        job.fail(None, "does not build")
    return not job.failures
