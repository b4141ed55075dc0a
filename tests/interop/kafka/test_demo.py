"""Runs tools/demo.sh, and follows docs/start.md in the cluster that it keeps."""
import json
import os
import random
import re
import signal
import subprocess
import sys
import urllib.request

import pytest

from bench.common import crash_trial
from bench.demo import display
from tests.harness.demo import Demo
from tests.harness.processes import ROOT, wait_until

STEPS = dict(re.findall(r"<!-- step: (\S+) -->\n```sh\n(.*?)```", (ROOT / "docs/start.md").read_text(), re.S))


def check_the_figures(output):
    """The table at the end has what the rows have shown live. How long Hayward took depends on the machine, but a lease does not."""
    with_hayward, with_java, results = re.split("With Java's controllers|Results of this run", output)
    waits = [float(wait) for wait in re.search(r"the producer waited +(\S+) s +(\S+) s", results).groups()]
    for part, wait in zip((with_hayward, with_java), waits):
        rows = [float(row) for row in re.findall(r"^ +\S+ s +(\S+) s", part.partition("kill -9 of broker 1")[2], re.M)]
        assert max(rows) == pytest.approx(wait, abs=0.5), part
    assert waits[1] > 2
    assert re.search(r"acknowledged records lost +0 of [1-9][\d,]+ +0 of [1-9][\d,]+\n", results), results


@pytest.mark.slow
def test_the_demo_compares_both_controllers_and_its_cluster_serves_the_tutorial(tmp_path, jvm):
    with Demo(tmp_path, "--keep") as demo:
        demo.wait_for("Press Ctrl+C")
        check_the_figures(demo.output())
        second_terminal = re.search(r"^  (\. .*)$", demo.output(), re.M)[1]

        def run(commands, code=0):
            done = subprocess.run(["sh", "-ec", f"{second_terminal}\n{commands}"], capture_output=True, text=True, timeout=300)
            assert code is None or done.returncode == code, done
            return done.stdout + done.stderr

        looked = run(STEPS["look"])
        assert looked.count("Hayward controller") == 3 and "Topic: clicks" in looked and "Topic: orders" in looked

        run(STEPS["kill"])
        page = re.search(r"The status page is (\S+)", demo.output())[1]
        wait_until("the page names the offline topic", lambda: "clicks" in json.dumps(json.load(urllib.request.urlopen(f"{page}/offline.json"))))
        wait_until("the advice names broker 2", lambda: "Start broker 2" in run(STEPS["explain"], None), 60, 0.5)
        run(STEPS["start"])
        wait_until("the partition is online", lambda: "clicks-1: leader 2" in run(STEPS["explain"], None).partition("History")[0], 60, 0.5)
        assert "by a recent unclean election" in run("hayward status")

        assert re.search(r"3003.*Java", run(STEPS["to-java"]))
        assert re.search(r"3003 +Java controller +\d", run("demo list"))
        assert urllib.request.urlopen(page).status == 200, "the tutorial does not stop the node whose page it has opened"
        wait_until("the node can switch", lambda: "passed" in run(STEPS["check"] + "echo passed", None), 60, 0.5)
        assert re.search(r"3003.*Hayward", run(STEPS["to-hayward"]))

        assert re.search(r"^healthy: ", run(STEPS["verify"]), re.M)
        assert "kill NODE" in run("demo help")
        assert "is running" in run("demo start 1", 2) and "expected one of the nodes" in run("demo kill 7", 2)
        assert len([line for line in demo.processes() if "server.properties" in line]) == 6
        os.killpg(demo.process.pid, signal.SIGINT)
        assert demo.process.wait(120) == 130
        assert demo.remains() == []


@pytest.mark.slow
@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL], ids=lambda ending: ending.name)
def test_nothing_remains_if_the_demo_is_ended_while_it_starts_servers(tmp_path, jvm, ending):
    with Demo(tmp_path) as demo:
        demo.wait_for("Starting three brokers")
        assert demo.remains()
        os.killpg(demo.process.pid, ending)
        demo.process.wait(120)
        if ending == signal.SIGKILL:
            wait_until(demo.remains, lambda: not demo.remains())
        assert demo.remains() == []


@pytest.mark.parametrize("options, code, text", [(["--help"], 0, "--keep"), (["--kills", "0"], 2, "at least 1"), (["--kep"], 2, "--kep")])
def test_the_demo_answers_about_its_options_without_starting(tmp_path, options, code, text):
    with Demo(tmp_path, *options) as demo:
        assert demo.process.wait(60) == code
        assert text in demo.output() and "Getting" not in demo.output()


def test_a_row_shows_records_that_still_wait_and_those_that_waited_in_its_period():
    quick = [(0, 2), (10, 2)]
    assert display.longest_wait_ms(quick, 500, 1000) == 980
    slow = [*quick, *((due, 1200 - due) for due in range(20, 1200, 10)), *((due, 3) for due in range(1200, 2500, 10))]
    assert [display.longest_wait_ms(slow, begin, begin + 500) for begin in (0, 500, 1000, 1500)] == [480, 980, 1180, 3]


def test_the_result_of_a_kill_is_the_highest_row_also_if_records_were_slow_before_it():
    chance, killed = random.Random(1), 5000
    for _ in range(50):
        stalls = [(begin, begin + chance.randrange(6000)) for begin in chance.sample(range(8000), 2)]
        records = [(due, max([2, *(end - due for begin, end in stalls if begin <= due)])) for due in range(0, 16_000, crash_trial.INTERVAL_MS)]
        rows = [display.longest_wait_ms(records, begin, begin + display.ROW_MS) for begin in range(killed, 15_000, display.ROW_MS)]
        kill = crash_trial.summarise(1, records, killed)
        assert kill.longest_wait_ms == max(rows), stalls
        assert kill.curve[0][0] > -crash_trial.BEFORE_MS - crash_trial.BUCKET_MS


def test_the_benchmark_needs_only_the_standard_library_of_python():
    done = subprocess.run([sys.executable, "-S", ROOT / "bench/run.py", "--help"], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
