#!/usr/bin/env python3
"""Writes docs/reference: the settings from the tables of keys, the commands from --help, and the metrics from a running
controller. It needs a build of `hayward`. A test fails if the pages are out of date."""
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from tests.harness import processes, scrape  # noqa: E402
from tools import settings_reference  # noqa: E402

FOLDER = ROOT / "docs/reference"
NOTE = "`tools/reference.py` writes this page."
# Each group is listed once, in the words of the command named here. A command that describes these flags differently keeps its own text.
COMMON_FLAGS = {
    "Flags for reaching controllers": ("hayward status", ("--controller", "--command-config")),
    "Flags for checking voters": ("hayward quorum status", ("--timeout-ms", "--patience-ms", "--no-probe")),
    "Flags for reaching brokers": ("hayward replicas status", ("--bootstrap-server", "--command-config", "--timeout-ms")),
    "Flags for moving replicas": ("hayward replicas drain", ("--rate", "--moves", "--max-disk-percent", "--force"))}
# A subcommand without an entry gets that of the command above it.
FURTHER_READING = {
    "status": "[guide](../operating/investigating.md#investigate-an-outage), [verdicts, exit codes and JSON](status.md)",
    "quorum": "[exit codes and JSON](status.md#scripts-and-exit-codes)",
    "quorum may-stop": "[guide](../operating/monitoring.md#can-this-broker-be-stopped), [what it checks](status.md#what-may-stop-checks)",
    "quorum add": "[guide](../operating/recovery.md#replace-one-voter)",
    "quorum remove": "[guide](../operating/recovery.md#replace-one-voter)",
    "quorum refill": "[guide](../operating/recovery.md#replace-one-voter)",
    "explain": "[guide](../operating/investigating.md#investigate-an-outage), [limits and JSON](status.md#what-explain-knows)",
    "history": "[guide](../operating/investigating.md#undo-a-change), [filters, limits and JSON](history.md)",
    "replicas": "[guide](../operating/replicas.md), [rules and rare cases](moving-replicas.md)",
    "replicas elect": "[guide](../operating/replicas.md#elect-leaders-for-offline-partitions), [rare cases](moving-replicas.md#elections)",
    "check": "[guide](../operating/migrate.md)",
    "format": "[guide](../operating/running.md)",
    "run": "[guide](../operating/running.md), [settings](settings.md), [the log](log.md), [the HTTP port](http.md)",
    "container": "[guide](../operating/kubernetes.md)",
    "backup": "[guide](../operating/backups.md)",
    "recover": "[guide](../operating/recovery.md), [rare cases](recovery-details.md)",
    "inspect": "[file formats](formats.md)",
    "load": "[JSON](status.md#json-of-the-commands)"}


def help_texts(*command: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the help of this command, and of all commands below it."""
    text = subprocess.check_output([str(processes.HAYWARD), *command, "--help"], text=True)
    yield " ".join(["hayward", *command]), text
    for name in re.findall(r"^  ([a-z-]+) ", text.partition("Subcommands:\n")[2].partition("\n\n")[0], re.M):
        yield from help_texts(*command, name)


def settings_page() -> str:
    return settings_reference.page(NOTE)


def flag_entries(text: str) -> dict[str, str]:
    """The lines that describe each flag, by the flag's first name."""
    options = text.partition("Options:\n")[2].partition("\n\n")[0] + "\n"
    return {found[1]: found[0] for found in re.finditer(r"^  (-[\w-]+).*\n(?:   .*\n)*", options, re.M)}


def link_to_section(title: str, words: str) -> str:
    return f"[{words}](#{title.lower().replace(' ', '-')})"


def command_section(name: str, text: str, groups: dict[str, dict[str, str]]) -> str:
    own = flag_entries(text)
    shared = {title: entries for title, entries in groups.items() if entries.items() <= own.items()}
    flags = [flag for entries in shared.values() for flag in entries]
    for flag in flags:
        text = text.replace(own[flag], "")
    text = text.replace(own["-h"], f"  {', '.join(['--help', *flags])} (see Common flags)\n")
    words = name.split()[1:]
    further = FURTHER_READING.get(" ".join(words)) or FURTHER_READING.get(" ".join(words[:1]))
    lines = [f"## {name}"]
    if further:
        lines.append(f"Read more: {further}.")
    if shared:
        lines.append(f"It takes the {' and the '.join(link_to_section(title, title.lower()) for title in shared)}.")
    return "\n".join([*lines, "```", text.strip(), "```"])


def commands_page() -> str:
    texts = dict(help_texts())
    assert all(f"hayward {name}" in texts for name in FURTHER_READING)
    exit_codes = texts["hayward"][texts["hayward"].index("Exit codes"):].strip()
    groups = {title: {flag: flag_entries(texts[command])[flag] for flag in flags} for title, (command, flags) in COMMON_FLAGS.items()}
    index = ",\n".join(link_to_section(name, name.split()[1]) for name in texts if len(name.split()) == 2)
    return "\n\n".join([
        "# Commands", f"{NOTE} It has the text of `hayward help COMMAND` for each command:\n{index}.",
        "## Common flags\nEvery command takes `-h` or `--help`. The entry of each command says which of the following groups it takes.\n"
        "[How commands connect](connecting.md) explains addresses, credentials and refused logins.",
        *(f"### {title}\n```\n{''.join(entries.values())}```" for title, entries in groups.items()),
        *(command_section(name, text if name == "hayward" else text.replace(exit_codes, ""), groups) for name, text in texts.items())]) + "\n"


def metrics_table(text: str) -> list[str]:
    meanings = dict(re.findall(r"^# HELP (\S+) (.*)$", text, re.M))
    rows = [f"| `{name}` | {kind} | {meanings[name]} |" for name, kind in sorted(scrape.names(text).items())]
    return ["| name | type | meaning |", "|---|---|---|", *rows]


def metrics_of_backup(directory: str, controller: str) -> str:
    port = processes.free_port()
    command = [str(processes.HAYWARD), "backup", directory, "--follow", "--controller", controller, "--http-listener", f"127.0.0.1:{port}"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as backup:
        try:
            scrape.metrics(port)  # waits until they are served
            return scrape.get(port, "/metrics")[1]
        finally:
            backup.kill()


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
            of_backup = metrics_of_backup(f"{folder}/backup", controller.bootstrap)
        finally:
            controller.kill()
    return "\n".join(["# Metrics", "", f"{NOTE} It lists what `/metrics` of an active controller has.",
                      "Many of Kafka's metrics have several names, one for each kind of dashboard.",
                      "[Monitoring](../operating/monitoring.md) sets up Prometheus. [The HTTP port](http.md#labels-of-metrics) explains the labels.",
                      "", "A *mark* is a cluster-wide config",
                      "that `hayward replicas` sets, for example to drain a broker.", "",
                      *metrics_table(text), "", "## Backup", "", "`hayward backup --follow --http-listener HOST:PORT` serves these.", "",
                      *metrics_table(of_backup)]) + "\n"


PAGES = {"settings.md": settings_page, "commands.md": commands_page, "metrics.md": metrics_page}

if __name__ == "__main__":
    for page, make in PAGES.items():
        (FOLDER / page).write_text(make())
