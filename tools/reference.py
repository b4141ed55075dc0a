#!/usr/bin/env python3
"""Writes docs/reference: the settings from the tables of keys, the commands from --help, and the metrics from a running
controller. It needs a build of `hayward`. A test fails if the pages are out of date."""
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Iterator, NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from tests.harness import processes, scrape  # noqa: E402

FOLDER = ROOT / "docs/reference"
NOTE = "`tools/reference.py` writes this page."
USES = {
    "honoured": ("Obeyed", "The defaults of Kafka's settings are listed as in Kafka. [A few differ](differences.md) in Hayward."),
    "security": ("Obeyed by listeners with TLS or SASL",
                 "They may have the prefix of a listener. A class that Hayward cannot replace stops the start ([more](../operating/security.md))."),
    "refused": ("Refused", "A value other than the default stops the start."),
    "unused": ("Ignored", "These settings have no effect in Hayward. The log names them at start."),
    "broker": ("Ignored by every controller", "These settings are for brokers. The log names them at start."),
}


class Setting(NamedTuple):
    name: str
    default: str
    valid: str
    use: str


def settings(root: pathlib.Path = ROOT) -> list[Setting]:
    text = r'"((?:[^"\\]|\\.)*)"'
    kafka = re.findall(rf'^KEY\({text}, \w+, (?:none|{text}), \w+, {text}, (\w+)\)$',
                       next(root.glob("engine/**/broker_config_keys.inc")).read_text(), re.M)
    own = re.findall(rf'\{{{text},\s+Type::\w+,\s+{text},\s+{text},\s+Use::(\w+)', next(root.glob("tools/**/kafka_keys.cc")).read_text())
    return sorted(Setting(*row) for row in kafka + own)


def help_texts(*command: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the help of this command, and of all commands below it."""
    text = subprocess.check_output([str(processes.HAYWARD), *command, "--help"], text=True)
    yield " ".join(["hayward", *command]), text
    for name in re.findall(r"^  ([a-z-]+) ", text.partition("Subcommands:\n")[2].partition("\n\n")[0], re.M):
        yield from help_texts(*command, name)


def settings_page() -> str:
    lines = ["# Settings", "", f"{NOTE} [operations.md](../operating/running.md#settings) explains the settings that begin with `hayward.`.",
             "The authorizer also reads `super.users` and `allow.everyone.if.no.acl.found`."]
    rows = settings()
    assert {row.use for row in rows} <= set(USES)
    for use, (title, meaning) in USES.items():
        lines += ["", f"## {title}", meaning, "", "| setting | default | valid values |", "|---|---|---|"]
        lines += ["| " + " | ".join(cell and f"`{cell}`" for cell in row[:3]) + " |" for row in rows if row.use == use]
    return "\n".join(lines) + "\n"


def commands_page() -> str:
    texts = dict(help_texts())
    exit_codes = texts["hayward"][texts["hayward"].index("Exit codes"):].strip()
    sections = [f"## {name}\n```\n{(text if name == 'hayward' else text.replace(exit_codes, '')).strip()}\n```" for name, text in texts.items()]
    return "\n\n".join(["# Commands", NOTE, *sections]) + "\n"


def metrics_page() -> str:
    with tempfile.TemporaryDirectory() as folder:
        port = processes.free_port()
        controller = processes.Hayward(pathlib.Path(folder), settings={"hayward.http.listener": f"127.0.0.1:{port}"})
        controller.format()
        try:
            controller.start()
            processes.wait_until("the controller is active", lambda: scrape.get(port, "/readyz")[0] == 200
                                 and scrape.metrics(port).get("kafka_controller_kafkacontroller_activecontrollercount"), 90)
            text = scrape.get(port, "/metrics", 60)[1]
        finally:
            controller.kill()
    meanings = dict(re.findall(r"^# HELP (\S+) (.*)$", text, re.M))
    rows = [f"| `{name}` | {kind} | {meanings[name]} |" for name, kind in sorted(scrape.names(text).items())]
    return "\n".join(["# Metrics", "", f"{NOTE} It lists what `/metrics` of an active controller has.",
                      "Many of Kafka's metrics have several names, one for each kind of dashboard.", "",
                      "| name | type | meaning |", "|---|---|---|", *rows]) + "\n"


PAGES = {"settings.md": settings_page, "commands.md": commands_page, "metrics.md": metrics_page}

if __name__ == "__main__":
    for page, make in PAGES.items():
        (FOLDER / page).write_text(make())
