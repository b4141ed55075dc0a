"""Waits for what a controller reports: in the output of a command, in its log, or on its status page."""
import json
import re
import subprocess

from tests.harness import scrape
from tests.harness.processes import HAYWARD, wait_until

# With these settings, no broker is fenced and no leader changes unless the test asks for it.
PATIENT = {"broker.session.timeout.ms": 600000, "auto.leader.rebalance.enable": "false", "hayward.broker.crash.detection": "off"}


def hayward(controller, *arguments):
    return subprocess.run([HAYWARD, *map(str, arguments), "--bootstrap-controller", controller.bootstrap, "--timeout-ms", "60000"],
                          capture_output=True, text=True, timeout=180)


def eventually(controller, arguments, exit_code, text):
    seen = []

    def matches():
        seen.append(hayward(controller, *arguments))
        return seen[-1].returncode == exit_code and text in seen[-1].stdout
    wait_until(lambda: f"{text}: {seen[-1]}", matches, 90, 0.3)
    return seen[-1].stdout


def logged(controller, *parts):
    """Waits for a line that has these parts, and returns it from the first part on."""
    pattern = ".*".join(map(re.escape, parts)) + ".*(?=\n)"
    return wait_until(f"the log has {parts}", lambda: re.search(pattern, controller.log()), 90, 0.1)[0]


def page(port):
    return json.loads(wait_until("the page answers", lambda: (got := scrape.get(port, "/status.json"))[0] == 200 and got[1], 60))
