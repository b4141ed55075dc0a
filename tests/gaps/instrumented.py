"""The build that coverage.py and mutations.py share, and the tests that they run in it.

clang compiles a copy of the sources without optimization, and with a counter for each region of code. The counters are
mapped into files, so a process that a test kills is counted, too.
"""
import argparse
import concurrent.futures
import dataclasses
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build-gaps"
SOURCE, PROFILES = BUILD / "source", BUILD / "profiles"
FLAGS = f"-O0 -w -fprofile-instr-generate -fcoverage-mapping -mllvm -runtime-counter-relocation -fprofile-list={BUILD}/counted.txt"
COUNTED = "[clang]\n" + "".join(f"source:{folder}/*=skip\n" for folder in ("/usr", SOURCE / "tests", BUILD / "generated")) + "default:allow\n"
ON_BOTH_BACKENDS = ("test_log", "test_net", "test_shards")
# These tests of the whole program need no Java.
WITHOUT_JAVA = ("tests/interop/standalone/test_syncs.py", "tests/interop/standalone/test_login_changes.py")


@dataclasses.dataclass
class Test:
    """A suite of a GoogleTest program, or a file for pytest."""
    name: str
    command: list
    passed: bool = False
    seconds: float = 0
    cpu_seconds: float = 0
    reached: frozenset = frozenset()  # the numbers of mutations


def argument_parser(description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--programs", nargs="*", metavar="NAME", help="the C++ test programs, for example test_log (default: all)")
    parser.add_argument("--pytest", nargs="*", metavar="PATH", default=WITHOUT_JAVA, help="the Python tests (default: some without Java)")
    parser.add_argument("--cpu-seconds", type=int, default=120, help="a test process ends after so much CPU time (default: 120)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="compilers or tests at the same time")
    return parser


def tracked(*paths):
    return [path for path in subprocess.check_output(["git", "ls-files", *paths], cwd=ROOT, text=True).splitlines() if (ROOT / path).is_file()]


def write_if_changed(path, content):
    if not path.exists() or path.read_bytes() != content:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)


def build(arguments, replaced):
    """`replaced` has other texts for some files. Returns the test programs."""
    files = tracked()
    for path in files:
        write_if_changed(SOURCE / path, replaced[path].encode() if path in replaced else (ROOT / path).read_bytes())
    for gone in {path for path in SOURCE.rglob("*") if path.is_file()} - {SOURCE / path for path in files}:
        gone.unlink()
    write_if_changed(BUILD / "counted.txt", COUNTED.encode())
    subprocess.run(["cmake", "-G", "Ninja", "-S", SOURCE, "-B", BUILD, "--log-level=WARNING", "-DCMAKE_BUILD_TYPE=Debug",
                    "-DCMAKE_CXX_COMPILER=clang++-19", f"-DCMAKE_CXX_FLAGS_DEBUG={FLAGS}", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld-19"], check=True)
    targets = ["tests/all"] if arguments.programs is None else arguments.programs
    subprocess.run(["cmake", "--build", BUILD, f"-j{arguments.jobs}", "--target", "hayward", *targets, "--", "--quiet", "-k0"], check=True)
    return sorted(path for path in (BUILD / "tests").glob("**/test_*")
                  if path.is_file() and os.access(path, os.X_OK) and (arguments.programs is None or path.name in arguments.programs))


def list_tests(programs, python_tests):
    for program in programs:
        listed = subprocess.check_output([program, "--gtest_list_tests"], text=True, env={**os.environ, "LLVM_PROFILE_FILE": os.devnull})
        for suite in (line.split()[0] for line in listed.splitlines() if line[:1].isalpha() and line.split()[0].endswith(".")):
            for backend in ("io_uring", "epoll") if program.name in ON_BOTH_BACKENDS else ("io_uring",):
                yield Test(f"{program.name} {suite[:-1]} with {backend}",
                           ["env", f"HAYWARD_TEST_BACKEND={backend}", str(program), f"--gtest_filter={suite}*", "--gtest_fail_fast"])
    for path in python_tests:
        yield Test(path, [sys.executable, "-m", "pytest", "-qx", "-p", "no:cacheprovider", path])


def run(test, cpu_seconds, timeout, **environment):
    """Returns whether the test passed, and its CPU time. Mutated code can do anything, so the test has a limit for its
    memory, and namespaces of its own: it has no network but loopback, and all its processes end with it."""
    isolated = ["unshare", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child", "prlimit", f"--cpu={cpu_seconds}",
                f"--data={6 << 30}", "--core=0", "sh", "-c", 'ip link set lo up && "$@"', "sh", *test.command]
    with tempfile.TemporaryDirectory() as folder:
        # Without optimization, the simulators are too slow for their usual number of seeds.
        environment = {"HAYWARD_SEEDS": "3", **os.environ, "HAYWARD_BUILD": str(BUILD), "TEST_TMPDIR": folder, "TMPDIR": folder,
                       "LLVM_PROFILE_FILE": os.devnull, **environment}
        process = subprocess.Popen(isolated, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT)
        timer = threading.Timer(timeout, process.kill)
        timer.start()
        _, status, used = os.wait4(process.pid, 0)
        timer.cancel()
        process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode == 0, used.ru_utime + used.ru_stime


def measure(test, cpu_seconds):
    """Runs the test without a mutation, and adds to the counters."""
    begun = time.monotonic()
    with tempfile.NamedTemporaryFile("r") as reached:
        test.passed, test.cpu_seconds = run(test, cpu_seconds, 600 + 10 * cpu_seconds, HAYWARD_REACHED=reached.name,
                                            LLVM_PROFILE_FILE=f"{PROFILES}/%m%c.profraw")
        test.seconds, test.reached = time.monotonic() - begun, frozenset(map(int, reached.read().split()))
    if not test.passed:
        print(f"fails or needs too much time in this build: {test.name}", flush=True)
    return test


def measure_all(arguments, programs):
    shutil.rmtree(PROFILES, ignore_errors=True)
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as threads:
        return list(threads.map(lambda test: measure(test, arguments.cpu_seconds), list_tests(programs, arguments.pytest)))
