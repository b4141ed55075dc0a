"""The commands and manifests for containers in docs/operating/containers.md and recovery.md, by their names."""
import re

import yaml

from tests.harness.migration_guide import STEP
from tests.harness.processes import ROOT

GUIDE = "".join((ROOT / "docs/operating" / page).read_text() for page in ("containers.md", "recovery.md"))
STEPS = dict(STEP.findall(GUIDE))
MANIFESTS = {name: yaml.safe_load(text) for name, text in re.findall(r"<!-- manifest: (\w+) -->\s*```yaml\n(.*?)```", GUIDE, re.S)}
