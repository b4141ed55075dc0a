"""The benchmark `applications` runs, and its figures agree with each other."""
import pytest

from bench.applications.phases import PHASES
from bench.applications.report import CHANGES
from tests.harness import benchmarks

pytestmark = pytest.mark.slow


def test_each_event_has_waits_whose_phases_add_up(tmp_path):
    text, parts = benchmarks.run(tmp_path, "applications --tiny --kinds hayward --repeats 1 --only crash,restart")
    for name, event in (("crash", "rest"), ("crash", "crash"), ("restart", "stop"), ("restart", "start"), ("restart", "return")):
        *phases, longest, leaders = (parts[name].median(f"{event}.{figure}_s", "hayward") for figure in (*PHASES, "producer", "leaders"))
        assert sum(phases) == pytest.approx(longest)
        assert (leaders > 0) == (event in ("stop", "return", "crash"))
    curve, = parts["crash"].values("crash.curve", "hayward")
    assert max(wait for _, wait in curve) >= round(1000 * parts["crash"].median("crash.producer_s", "hayward"))
    assert "broker-crash.svg" in text


def test_each_change_through_a_broker_has_a_time_and_its_stale_reads(tmp_path):
    layouts = "changes-crowd,changes-disk,changes-combined-busy"
    text, parts = benchmarks.run(tmp_path, f"applications --tiny --kinds hayward --repeats 1 --only {layouts},changes-kills")
    assert set(parts["changes-combined-busy"].samples) == {f"{row}.{figure}" for row in CHANGES for figure in ("ms", "stale")}
    assert all(parts[layout].median("config.ms", "hayward") > 0 for layout in layouts.split(","))
    assert parts["changes-kills"].values("errors", "hayward") in ([0], [1])
    assert "## changes-elsewhere" in text and "## changes-kills" in text
