"""A controller whose partitions move, lack replicas and go offline, and the commands that keep following it."""
import shutil

from tests.compatibility.directories import STORED
from tests.compatibility.lines import json_page, metrics, page_with, run, run_until, running
from tests.harness import commands, incidents, wire
from tests.harness.processes import Hayward, free_port

# A page ignores an argument that it does not know, so only the refusal of a value shows that it knows the argument.
QUERIES = {"/topics.json?show=troubled": 200, "/topics.json?show=offline": 200, "/topics.json?show=below_min_isr": 200,
           "/topics.json?show=unknown": 400, "/topics.json?broker=x": 400, "/topics.json?after=a&before=b": 400,
           "/topic.json?name=first-kept&show=unknown": 400, "/topic.json?name=first-kept&page=0": 400, "/topic.json?name=unknown": 404}


def reports(controller, http_port):
    address = ("--controller", controller.bootstrap, "--json")
    yield from run_until(0, "status: --fail-if-offline, and all partitions are online", *address, "--fail-if-offline")
    yield from run_until(0, "history: a running controller", *address)
    for text in ('"metadata_known":true', '"adding"', '"matched_topics"'):
        yield from json_page(http_port, text, "/status.json")
    for path, status in QUERIES.items():
        page_with(http_port, "{", path, status)
        yield f"route {path} = {status}"
    if "second-kept" not in page_with(http_port, "first-kept", "/topics.json?search=first"):
        yield "route /topics.json?search=first = 200"
    commands.unregister_broker([controller.port], 1)
    yield from run_until(1, "status: --fail-if-offline, and a partition is offline", *address, "--fail-if-offline")
    yield from json_page(http_port, "some_topics", "/topic.json?name=first-kept")
    commands.unregister_broker([controller.port], 1)  # the second response has an error
    yield from metrics(page_with(http_port, "kafka_network_requestmetrics_errors_total{", "/metrics"))


def following_backup(controller):
    folder, http_port = controller.folder / "following", free_port()
    flags = ("--follow", "--controller", controller.bootstrap, "--http-listener", f"127.0.0.1:{http_port}", "--json")
    with running(folder, "backup", folder / "backup", *flags) as backup:
        yield from backup.keys_of_line("end_offset", "json backup --follow ")
        yield from (f"backup {line}" for line in metrics(page_with(http_port, "\nhayward_disk_free_bytes", "/metrics")))
        yield f"exit backup: --follow, and SIGTERM = {backup.stop()}"


def watch_until_killed(controller):
    with running(controller.folder / "watch", "status", "--watch", "--interval-ms", 100, "--controller", controller.bootstrap, "--json") as watch:
        yield from watch.keys_of_line('"brokers"', "json status --watch ")
        controller.kill()
        yield from watch.keys_of_line('"error"', "json status --watch ")


def undo(controller):
    wire.ask(controller.port, incidents.set_default("log.retention.ms", "1000"), 60)
    since = ("--since-offset", wire.described(wire.ask(controller.port, wire.describe_quorum(), 60))["high_watermark"])
    flags = ("--undo", "--apply", *since, "--controller", controller.bootstrap, "--json")
    wire.ask(controller.port, incidents.set_default("log.retention.ms", "-1"), 60)
    yield from run("history: an undo that can delete records", *flags, "--yes")
    yield from run("history: an undo that may delete records", *flags, "--yes", "--accept-data-loss")
    wire.ask(controller.port, incidents.set_default("log.retention.ms", "10"), 60)
    yield from run("history: an undo that is not confirmed", *flags)
    yield from run("history: a dry run of an undo", *flags, "--dry-run")
    yield from run("history: an undo", *flags, "--yes")
    wire.ask(controller.port, incidents.set_default("metric.reporters", "Unknown"), 60)
    yield from run("history: an undo that leaves an item out", *flags, "--yes")


def observe(folder):
    http_port = free_port()
    settings = {"broker.session.timeout.ms": 3_600_000, "hayward.http.listener": f"127.0.0.1:{http_port}"}  # no broker sends heartbeats
    controller = Hayward(shutil.copytree(STORED / "format-5", folder), settings=settings)
    rival = Hayward(folder / "rival", port=controller.port)
    rival.format()
    try:
        yield from reports(controller.start().wait_ready(), http_port)
        yield from run("run: the port is in use", "-c", rival.config)
        yield from following_backup(controller)
        yield from undo(controller)
        yield from watch_until_killed(controller)
    finally:
        controller.kill()
