"""The commands and manifests of docs/operating/strimzi.md, by their names."""
import re

import yaml

from tests.harness.migration_guide import STEP
from tests.harness.processes import ROOT

GUIDE = (ROOT / "docs/operating/strimzi.md").read_text()
STEPS = dict(STEP.findall(GUIDE))


def manifests_in(page):
    return {name: yaml.safe_load(text) for name, text in re.findall(r"<!-- manifest: (\w+) -->\s*```yaml\n(.*?)```", page, re.S)}


MANIFESTS = manifests_in(GUIDE)
