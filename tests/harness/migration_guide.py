"""The blocks of commands in the guides to the switch, by the names of their steps."""
import os
import re
import subprocess

from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, wait_until

STEP = re.compile(r"<!-- step: ([\w-]+) -->\s*```sh\n(.*?)```", re.S)
PAGES = ("before-you-switch.md", "migrate.md", "running.md")
STEPS = {name: block for page in PAGES for name, block in STEP.findall((ROOT / "docs/operating" / page).read_text())}


def follow(step, goal=lambda: False, **variables):
    """Repeats a step that is refused, as an operator does. The quorum refuses changes during an election or another change."""
    environment = {**os.environ, "PATH": f"{HAYWARD.parent}:{os.environ['PATH']}", "CLUSTER_ID": CLUSTER_ID,
                   **{name: str(value) for name, value in variables.items()}}
    tries = []

    def succeeds():
        tries.append(subprocess.run(["timeout", "120", "bash", "-ec", STEPS[step]], env=environment, capture_output=True, text=True))
        return tries[-1].returncode == 0 or goal()
    wait_until(lambda: f"{step}: {tries[-1]}", succeeds, 180, 1)
