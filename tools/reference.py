#!/usr/bin/env python3
"""Writes two pages of docs/reference: the settings from the tables of keys, and the metrics from a running controller.
It needs a build of `hayward`. A test fails if the pages are out of date."""
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from tests.harness import processes, scrape, watching  # noqa: E402
from tools import settings_reference  # noqa: E402

FOLDER = ROOT / "docs/reference"
NOTE = "`tools/reference.py` writes this page."


def help_texts(*command: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the help of this command, and of all commands below it."""
    text = subprocess.check_output([str(processes.HAYWARD), *command, "--help"], text=True)
    yield " ".join(["hayward", *command]), text
    for name in re.findall(r"^  ([a-z-]+) ", text.partition("Subcommands:\n")[2].partition("\n\n")[0], re.M):
        yield from help_texts(*command, name)


def settings_page() -> str:
    return settings_reference.page(NOTE)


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


def own_metrics_of_watch(folder: pathlib.Path, controller: str) -> list[str]:
    watch = watching.Watch(folder, "--controller", controller)
    try:
        heading, line, *rows = metrics_table(watch.begin().get("metrics"))
        return [heading, line, *(row for row in rows if "`hayward_watch_" in row)]
    finally:
        watch.kill()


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
            of_watch = own_metrics_of_watch(pathlib.Path(folder), controller.bootstrap)
        finally:
            controller.kill()
    return "\n".join(["# Metrics", "", f"{NOTE} It lists what `/metrics` of an active controller has.",
                      "Many of Kafka's metrics have several names, one for each kind of dashboard.",
                      "[Monitoring](../operating/monitoring.md) sets up Prometheus, and",
                      "[Labels of metrics](controller.md#labels-of-metrics) explains the labels.",
                      "", "A [mark](moving-replicas.md#marks-of-brokers) is a cluster-wide config",
                      "that `hayward replicas` sets, for example to drain a broker.", "",
                      *metrics_table(text), "", "## Backup", "", "`hayward backup --follow --http-listener HOST:PORT` serves these.", "",
                      *metrics_table(of_backup), "", "## Watch", "",
                      "[`hayward watch`](watch.md) serves these, and the controller's counts of brokers, partitions and moves.", "",
                      *of_watch]) + "\n"


PAGES = {"settings.md": settings_page, "metrics.md": metrics_page}

if __name__ == "__main__":
    for page, make in PAGES.items():
        (FOLDER / page).write_text(make())
