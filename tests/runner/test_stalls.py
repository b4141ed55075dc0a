"""A failed assertion is repeated only after a stall of the machine, and the summary of the run says so."""
import os
import subprocess
import time

import pytest

from tests.harness import stalls
from tests.harness.cluster import Cluster
from tests.harness.processes import ROOT, Process, wait_until
from tests.harness.quorum import Quorum
from tests.runner import ctest, names, reports

pytestmark = pytest.mark.quick
REPEATED_TEST = """
from tests.harness.stalls import Stalls, repeat_after_stall
Stalls.longest_wait_s = lambda _: 1
def test_late():
    results = [True, False, False]
    def action():
        assert results.pop(), "too late"
    repeat_after_stall(action)
def test_in_time():
    repeat_after_stall(lambda: None)
"""


@pytest.fixture
def machine(monkeypatch):
    """machine(wait_s) replaces the measurement, because the real machine may stall at any time."""
    monkeypatch.setattr(stalls.Stalls, "time_syncs", lambda _: None)
    return lambda wait_s: monkeypatch.setattr(stalls.Stalls, "longest_wait_s", lambda _: wait_s)


@pytest.mark.parametrize("wait_s, has_election, expected", [(0.1, True, 1), (0.2, False, 1), (0.2, True, stalls.TRIES)])
def test_an_election_alone_is_no_reason_to_repeat(machine, tmp_path, wait_s, has_election, expected):
    machine(wait_s)
    quorum, tries = Quorum(Cluster(tmp_path, None), None, []), []
    quorum.wait_caught_up = lambda: {"epoch": len(tries) if has_election else 0}

    def fail(told):
        tries.append(told)
        raise AssertionError("a bug")
    with pytest.raises(AssertionError, match="a bug"):
        quorum.repeat_after_election(fail)
    assert (len(tries), len(stalls.excuses)) == (expected, expected - 1)
    stalls.excuses.clear()


def test_a_process_that_gets_no_cpu_is_measured_also_if_it_starts_late(tmp_path):
    rivals = [Process(str(number), tmp_path) for number in range(4)]
    try:
        with stalls.Stalls(rivals) as measured:
            for rival in rivals:
                rival.command = lambda: ["taskset", "-c", str(min(os.sched_getaffinity(0))), "nice", "sh", "-c", "while :; do :; done"]
                rival.start()
            wait_until("a rival waits", lambda: measured.waited_s(rival.process.pid, 0, time.time()) > 0.4)
    finally:
        for rival in rivals:
            rival.kill()
    assert measured.longest_wait_s() >= stalls.ENOUGH_TO_DEPOSE_S


def test_the_work_of_the_test_itself_is_no_stall():
    begun, cpu_before = time.monotonic(), time.process_time()
    with stalls.Stalls() as measured:
        sum(range(20_000_000))  # no other thread runs during this call
        computed_s = time.process_time() - cpu_before
    assert measured.overslept_s <= time.monotonic() - begun - computed_s / 2


def test_a_thread_that_ends_hides_no_other_thread(monkeypatch):
    """Otherwise, the next sample would take all that the other thread has ever waited for one stall."""
    measured, pid = stalls.CpuWaits([os.getpid()]), os.getpid()
    with monkeypatch.context() as patch:
        patch.setattr(os, "listdir", lambda _: ["0", str(pid)])
        measured.sample()
    assert list(measured.samples[0][1]) == [(pid, str(pid))]


def test_short_waits_do_not_add_up_to_a_stall():
    measured = stalls.Stalls()
    measured.samples = [(step * 0.05, {(1, "1"): step * 0.01}) for step in range(1000)]
    assert 0.04 < measured.longest_wait_s() < 0.07


def test_the_summary_counts_the_repeats_and_names_their_tests(tmp_path):
    (tmp_path / "test_example.py").write_text(REPEATED_TEST)
    test = ctest.Test(tmp_path, "pytest.all", frozenset(["interop"]))
    subprocess.run([*names.PYTEST, "-p", "tests.conftest", f"--junitxml={test.report}"], cwd=tmp_path, check=True,
                   env={**os.environ, "PYTHONPATH": str(ROOT)})
    result = reports.result_of(test, "Passed", "")
    assert len(result.passed) == len(result.repeated) == 2 and not result.failures
    assert all(line.startswith("test_example.py::test_late: ") and "too late" in line for line in result.repeated)
