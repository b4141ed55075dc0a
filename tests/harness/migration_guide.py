"""The blocks of commands in docs/operating/migrate.md, by the names of their steps."""
import re

from tests.harness.processes import ROOT

STEP = re.compile(r"<!-- step: ([\w-]+) -->\s*```sh\n(.*?)```", re.S)
STEPS = {name: block for name, block in STEP.findall((ROOT / "docs/operating/migrate.md").read_text())}
