"""The figures of the manual are those of bench/results, and the benchmarks summarize their samples correctly."""
import os
import shutil
import types

import pytest

from bench import docs
from bench.common import busy, results, tables, watch
from bench.common.session import Session
from bench.requests import report
from tests.harness.processes import ROOT

pytestmark = pytest.mark.quick


def test_the_tables_and_plots_of_the_manual_are_current():
    assert docs.update(only_check=True) == 0


@pytest.mark.parametrize("changed", ["bench/results/requests.json", "bench/requests.md", "docs/plots/heartbeats.svg"])
def test_a_changed_figure_is_noticed(tmp_path, changed):
    for folder in ("bench", "docs/plots"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    assert docs.update(True, tmp_path) == 0
    (tmp_path / changed).write_text((ROOT / changed).read_text().replace("0.0", "0.1"))
    assert [docs.update(only_check, tmp_path) for only_check in (True, True, False, True)] == [1, 1, 0, 0]


def test_the_published_results_name_their_commit():
    parts = [part for file in results.PUBLISHED.glob("*.json") for part in results.read(file).values()]
    assert parts and all(len(part.conditions["commit"]) == 8 and part.samples for part in parts)


@pytest.mark.parametrize("values, text", [
    ([], "-"), ([0, 0], "0"), ([3, 1, 2], "2 (1 to 3)"), ([0.01234], "0.012"), ([9.96], "10"), ([1.04, 1.0], "1.0"), ([123.4], "123"),
    ([52_307.5, 999.7], "27,000 (1,000 to 52,000)"), ([75_000], "75,000")])
def test_a_cell_has_the_median_and_the_range(values, text):
    assert tables.cell(values) == text


def test_a_curve_has_only_the_rates_that_every_repeat_has_reached():
    part = results.Part({})
    part.note("java", {"5000.p50_ms": 1, "15000.p50_ms": 2, "highest_per_s": 0})
    part.note("java", {"5000.p50_ms": 1, "highest_per_s": 0})
    assert (report.rates(part, "java"), report.rates(part, "floor")) == ([5000], [])


def test_each_kind_is_the_first_in_one_repeat():
    session = types.SimpleNamespace(options=types.SimpleNamespace(kinds="abc", repeats=None))
    assert "".join(Session.turns(session, "abcd", 4)) == "abc" "bca" "cab" "abc"


def test_only_other_programs_and_steal_time_disturb_a_step(tmp_path):
    def process(pid, parent, seconds, flags=0):
        (tmp_path / str(pid)).mkdir(exist_ok=True)
        (tmp_path / f"{pid}/stat").write_text(f"{pid} (a) b) S {parent} 0 0 0 0 {flags} 0 0 0 0 {seconds * watch.TICKS_PER_S} 0 0 0")

    def is_disturbed():
        return busy.is_disturbed({**meter.read(), "seconds": 4})

    own, server, kernel, other = (os.getpid() + number for number in range(4))
    (tmp_path / "stat").write_text("cpu 0 0 0 0 0 0 0 0")
    process(other, 0, 100)
    meter = busy.Meter(tmp_path)
    process(own, other, 4)
    process(server, own, 4)
    process(kernel, 0, 4, busy.KERNEL_THREAD)
    assert not is_disturbed()
    process(other, 0, 102)
    assert is_disturbed()
    process(other, 0, 100)
    (tmp_path / "stat").write_text(f"cpu 0 0 0 0 0 0 0 {watch.TICKS_PER_S}")
    assert is_disturbed()
