"""The benchmark `scale` measures its parts at tiny sizes."""
import shutil

import pytest

from bench.scale import report
from tests.harness import benchmarks

pytestmark = pytest.mark.slow


def test_each_row_has_its_figure(tmp_path):
    text, parts = benchmarks.run(tmp_path, "scale --tiny --kinds hayward --repeats 1")
    assert [row for rows in report.ROWS.values() for row in rows if not parts[row[1]].values(row[2], "hayward")] == []
    assert all(f"## {name}\n" in text for name in report.TABLES)


def test_a_failing_step_does_not_end_the_run_and_a_later_run_replaces_only_its_parts(tmp_path):
    broken = shutil.which("false")
    text, parts = benchmarks.run(tmp_path, f"scale --tiny --kinds hayward,baseline --baseline {broken} --only topics,acls --repeats 2", 1)
    assert text.count("baseline: CalledProcessError") == 4
    assert [len(part.values("restart_s", "hayward")) for part in parts.values()] == [2, 2]
    _, later = benchmarks.run(tmp_path, "scale --tiny --kinds hayward --only acls --repeats 1")
    assert later["topics"] == parts["topics"] and later["acls"].problems == [] and later["acls"].steps == 1
