"""bench/applications.py and bench/shards.py run, and their figures agree with each other."""
import json
import subprocess
import sys

from bench.waits.clients import CLIENTS
from tests.harness.processes import ROOT


def run(folder, script, arguments):
    subprocess.run([sys.executable, ROOT / "bench" / script, *arguments.split(), "--out", folder / "result"], check=True, timeout=900)
    return json.loads((folder / "result.json").read_text())


def test_each_event_has_waits_whose_phases_add_up(tmp_path):
    turn, = run(tmp_path, "applications.py", "--kinds hayward --partitions 6 --restarts 1 --kills 1")["turns"]
    assert [sample["event"] for sample in turn["samples"]] == ["rest", "stop", "start", "return", "rest", "crash"]
    for sample in turn["samples"]:
        assert sum(sample["phases_ms"].values()) == max(sample["waits_ms"]["producer"])
        assert (sample["leaders_ms"] > 0) == (sample["event"] in ("stop", "return", "crash"))
    assert all(turn["samples"][-1]["waits_ms"][client] for client in CLIENTS)


def test_no_thread_of_four_shards_has_all_the_work(tmp_path):
    rows = run(tmp_path, "shards.py", "--shards 4 --repeats 1 --brokers 30 --rate 2000 --seconds 1")["rows"]
    assert len(rows) == 2
    for (_, busiest_us, whole_us, _), in rows.values():
        assert whole_us / 5 < busiest_us < 0.8 * whole_us
