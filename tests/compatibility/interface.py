"""Lists what scripts and dashboards can rely on: commands, flags, settings, exit codes, JSON keys, routes, metrics and requests.
interface.txt has these lines for all releases. To add those of a release:

    HAYWARD_BUILD=BUILD_OF_THE_RELEASE python3 -m tests.compatibility.interface SOURCE_OF_THE_RELEASE"""
import json
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import time

from tests.compatibility.directories import STORED
from tests.harness import model_brokers, scrape, wire
from tests.harness.processes import CLUSTER_ID, HAYWARD, Hayward, free_port
from tools import reference

LIST = pathlib.Path(__file__).with_name("interface.txt")
ROUTES = ("/", "/metrics", "/livez", "/readyz", "/may-stop", "/status.json")


def released():
    return set(LIST.read_text().splitlines())


def json_keys(value, path):
    if isinstance(value, list):
        for item in value:
            yield from json_keys(item, path + "[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            yield f"{path}.{key}"
            yield from json_keys(item, f"{path}.{key}")


def run(case, *arguments):
    """The exit code and the JSON keys of a command. `case` is the command, and after a colon the situation."""
    command = case.partition(":")[0]
    done = subprocess.run([HAYWARD, *command.split(), *map(str, arguments)], capture_output=True, text=True, timeout=180)
    yield f"exit {case} = {done.returncode}"
    if "--json" in arguments and done.stdout:
        yield from json_keys(json.loads(done.stdout), f"json {command} ")


def names(source):
    for command, text in reference.help_texts():
        yield f"command {command}"
        for flags in re.findall(r"^  (-[\w,-]+)", text.partition("Options:\n")[2].partition("\n\n")[0], re.M):
            yield from (f"flag {command} {flag}" for flag in flags.split(","))
    yield from (f"command {link.name}" for link in HAYWARD.parent.glob("kafka-*"))
    for setting in reference.settings(source):
        if setting.use in ("honoured", "security"):
            yield f"setting {setting.name}"


def offline(controller):
    config = ("-c", controller.config)
    yield from run("run: an unknown flag", "--no-such-flag")
    yield from run("run: an invalid setting", *config, "--override", "node.id=x")
    yield from run("run: not formatted", *config)
    yield from run("format: a new directory", *config, "-t", CLUSTER_ID, "--standalone")
    yield from run("format: already formatted", *config, "-t", CLUSTER_ID, "--standalone")
    yield from run("status: no controller", "--controller", controller.bootstrap, "--timeout-ms", 200, "--json")
    yield from run("load: no controller", "--controller", controller.bootstrap)
    yield from run("quorum status: no controller", "--bootstrap-controller", controller.bootstrap, "--timeout-ms", 200, "--json")
    copy = shutil.copytree(STORED / "format-1/data", controller.folder / "stored")
    yield from run("inspect: no damage", copy, "--json", "--records")
    segment = next(copy.glob("*/*.log"))
    segment.write_bytes(segment.read_bytes().replace(b"second-kept", b"second-lost"))
    yield from run("inspect: damage", copy, "--json")


def changes(controller):
    yield from run("run: the directory is in use", "-c", controller.config, "--override", f"listeners=CONTROLLER://127.0.0.1:{free_port()}",
                   "--override", "hayward.http.listener=")
    yield from run("load: all phases", "--controller", controller.bootstrap, "--json", "-", "--brokers", 4, "--observers", 1, "--kill", 2,
                   "--phases", "register,unfence,steady,create,alter-partition,kill", "--duration", 0.3, "--rate", 100, "--topics", 6,
                   "--replication-factor", 2, "--survivors", 50, "--alter-partitions", 4, "--heartbeat-interval", 0.2, "--fail-if", "create.ok<1")
    apis = wire.ask(controller.port, wire.classic_frame((18, 0), b""), 30)
    for key, lowest, highest in struct.iter_unpack(">hhh", apis[10:]):
        yield from (f"request {key} version {version}" for version in range(lowest, highest + 1))


def reports(controller, http_port):
    quorum = ("--bootstrap-controller", controller.bootstrap, "--json")
    yield from run("status: running", "--controller", controller.bootstrap, "--json")
    yield from run("quorum status: healthy", *quorum, "--programs")
    yield from run("quorum replication: healthy", *quorum)
    yield from run("quorum may-stop: the only voter", 3000, *quorum[:2])
    yield from run("quorum remove: the only voter", 3000, *quorum)
    yield from run("quorum add: already a voter", "--config", controller.config, *quorum)
    for line in controller.log().split("\n")[:-1]:
        if line.startswith("{"):
            yield from json_keys(json.loads(line), "json log ")
    pages = {route: page for route in ROUTES if (page := scrape.get(http_port, route))[0]}
    yield from (f"route {route} = {status}" for route, (status, _) in pages.items())
    if len(pages) == len(ROUTES):
        yield from json_keys(json.loads(pages["/status.json"][1]), "json /status.json ")
        yield from (f"metric {name} {kind}" for name, kind in scrape.names(pages["/metrics"][1]).items())
        for name, labels in re.findall(r"^(\w+)\{(.*)\}", pages["/metrics"][1], re.M):
            yield from (f"label {name} {label}" for label in re.findall(r'(\w+)="', labels))


def observe(folder, wanted=frozenset()):
    """The lines that need a directory or a controller. Reports are renewed slowly, so it asks again while some of `wanted` are missing."""
    http_port = free_port()
    controller = Hayward(folder, settings={"hayward.http.listener": f"127.0.0.1:{http_port}", "hayward.log.format": "json"})
    found = set(offline(controller))
    try:
        controller.start().wait_ready()
        brokers = model_brokers.ModelBrokers([("127.0.0.1", controller.port)], [1], CLUSTER_ID).start_and_wait()
        found.update(changes(controller))
        for _ in range(20):
            time.sleep(1)
            found.update(reports(controller, http_port))
            if wanted <= found:
                break
        brokers.stop()
    finally:
        controller.kill()
    return found


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        lines = released() | set(names(pathlib.Path(sys.argv[1]))) | observe(pathlib.Path(temporary))
    LIST.write_text("".join(line + "\n" for line in sorted(lines)))
