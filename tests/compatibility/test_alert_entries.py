"""Each alert has one entry in the manual, and its rule leads there."""
import re

import pytest

from tests.harness.alert_model import ALERTS
from tests.harness.processes import ROOT

pytestmark = pytest.mark.quick
PAGE = "docs/operating/alerts.md"
TEXT = (ROOT / PAGE).read_text()
ENTRIES = re.findall(r"^### (\w+)\n(.*?)(?=^#|\Z)", TEXT, re.M | re.S)


def test_rules_and_entries_match_one_to_one():
    assert sorted(name for name, _ in ENTRIES) == sorted(ALERTS)


def test_each_rule_links_to_its_entry():
    assert {name: rule["annotations"].get("runbook") for name, rule in ALERTS.items()} == {name: f"{PAGE}#{name.lower()}" for name in ALERTS}


def test_each_entry_answers_the_same_questions():
    for name, text in ENTRIES:
        assert re.findall(r"^- \*\*(.*?)\*\*", text, re.M) == ["Clients:", "What to do:", "Harmless:"], name


def test_the_overview_has_the_severity_and_the_delay_of_each_rule():
    rows = re.findall(r"^\| [^|]+ \| \[(\w+)\]\(#\w+\) \| (\w+) \| (.*?) \|$", TEXT, re.M)
    assert sorted(rows) == sorted((name, rule["labels"]["severity"], rule.get("for", "none")) for name, rule in ALERTS.items())


def test_the_overview_leads_to_each_entry():
    entries = re.findall(r"^### (.*)", TEXT.split("\n## Report a problem\n")[0], re.M)
    assert sorted(re.findall(r"^\| [^|]+ \| \[(.*?)\]\(#[\w-]+\) \|", TEXT, re.M)) == sorted([*entries, "Report a problem"])
