#!/usr/bin/env python3
"""Writes build/long-forms.md from pytest's reports (--junitxml) of the long variants: what each test did, and how long it
took.

    HAYWARD_LONG=1 python3 -m pytest --junitxml=build/pytest-long.xml -o junit_family=xunit1 tests/interop/kafka/quorum/test_quorum.py ...
    tests/long_forms.py build/pytest-*.xml build/test-reports/tests_*.xml

The table has a row for each test that reports figures with `tell` (tests/interop/conftest.py), and for each test that failed. If
several reports contain the same test, the newest run counts.
"""
import argparse
import pathlib
import sys
import xml.etree.ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[1]

HEAD = """# {title}

The last run of each test that has a long variant (`tools/test.sh --long`). `tests/long_forms.py` writes this table from
the reports of pytest. *Lost* are acknowledged topics or records that are missing in a log. *Offsets compared* is the
number of offsets that were equal in all logs. *Fences expected* are those that an orderly stop causes.
{note}
| test | run begun (UTC) | took | passed | what it did |
|---|---|--:|---|---|
"""


def cases(report):
    """Yields (name, row) for each test in the report that gets a row in the table."""
    for suite in xml.etree.ElementTree.parse(report).getroot().iter("testsuite"):
        begun = suite.get("timestamp")[:16].replace("T", " ")
        for case in suite.iter("testcase"):
            failed = case.find("failure") is not None or case.find("error") is not None
            figures = [f"{p.get('name').replace('_', ' ')} {p.get('value')}" for p in case.iter("property") if p.get("name") != "may_skip"]
            if not figures and not failed:
                continue
            name = f"{case.get('classname').rpartition('.')[2]}::{case.get('name')}"
            took = "%d:%02d" % divmod(round(float(case.get("time"))), 60)
            yield name, (begun, took, "**no**" if failed else "yes", ", ".join(figures))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("reports", nargs="+", type=pathlib.Path)
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build/long-forms.md")
    parser.add_argument("--title", default="Long variants of the quorum tests")
    parser.add_argument("--note", default="", help="a sentence on the conditions")
    options = parser.parse_args()
    rows = {}
    for name, row in sorted((pair for report in options.reports for pair in cases(report)), key=lambda pair: pair[1][0]):
        rows[name] = row
    lines = [f"| {name} | {' | '.join(row)} |" for name, row in sorted(rows.items())]
    note = f"\n{options.note}\n" if options.note else ""
    options.out.write_text(HEAD.format(title=options.title, note=note) + "\n".join(lines) + "\n")
    return 1 if any("**no**" in row for row in rows.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
