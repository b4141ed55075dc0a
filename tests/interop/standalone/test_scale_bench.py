"""bench/scale.py measures its rows at tiny sizes. Those with three voters need a quiet machine, and run with HAYWARD_LONG."""
import json
import os
import shutil
import subprocess
import sys
import xml.etree.ElementTree

from bench.scaling import report
from tests.harness import processes


def scale(folder, *arguments):
    done = subprocess.run([sys.executable, processes.ROOT / "bench/scale.py", "--tiny", "--out", folder / "scale", "--folder", folder, *arguments],
                          capture_output=True, text=True, timeout=900)
    assert (folder / "scale.json").exists(), done.stderr
    return done, json.loads((folder / "scale.json").read_text())


def test_each_row_has_its_figures(tmp_path):
    expected, rows = set(report.TITLES), []
    if not os.environ.get("HAYWARD_LONG"):
        expected = {name for name in expected if not any(word in name for word in ("quorum", "failover", "tls", "sixths", "replicas"))}
        rows = ["--rows", "writes,partitions,brokers,fetches,downloads,topics,acls,describe,cold,cold_snapshot"]
    done, result = scale(tmp_path, "--kinds", "hayward,floor", "--partitions", "200", "--brokers", "5", *rows)
    assert done.returncode == 0, done.stderr
    assert {figure["name"] for figure in result["figures"] if figure["kind"] == "hayward"} == expected
    assert all(report.TITLES[name] in done.stdout for name in expected)
    assert len([goal for goal in result["goals"] if "cold start" in goal["what"]]) == 8
    for unit in report.PLOTS:
        assert xml.etree.ElementTree.parse(tmp_path / f"scale-{unit}.svg").findall(".//{*}circle")


def test_a_failing_row_does_not_end_the_run(tmp_path):
    done, result = scale(tmp_path, "--kinds", "hayward,baseline", "--baseline", shutil.which("false"), "--rows", "topics,acls",
                         "--largest", "--rounds", "2")
    assert done.returncode == 1
    assert set(result["incomplete"]) == {"topics 100, baseline", "acls 100, baseline"}
    restart, = (figure for figure in result["figures"] if figure["name"] == "ACLs.restart")
    shorter, longer = sorted(restart["rounds"])
    assert restart["value"] == (shorter + longer) / 2
    assert f"({report.number(shorter)} to {report.number(longer)}; 2)" in done.stdout


def test_the_benchmark_of_the_history_has_a_row_for_each_log():
    done = subprocess.run([sys.executable, processes.ROOT / "bench/history.py", "--megabytes", "0.2", "--runs", "1"], capture_output=True, text=True,
                          timeout=600)
    assert done.returncode == 0 and done.stdout.count(" MB |") == 5, done
