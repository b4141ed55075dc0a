"""Lists what scripts and dashboards can rely on: commands, flags, settings, exit codes, JSON keys, routes, metrics and requests.
interface.txt has these lines for all releases. To add those of a release:

    HAYWARD_BUILD=BUILD_OF_THE_RELEASE python3 -m tests.compatibility.interface SOURCE_OF_THE_RELEASE"""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import shutil
import struct
import sys
import tempfile

from tests.compatibility.directories import STORED
from tests.compatibility.lines import json_keys, json_page, metrics, page_with, run, run_until
from tests.compatibility.situations import copies, replicas, secured_container, static_quorum, troubled_partitions
from tests.harness import commands, model_brokers, scrape, wire
from tests.harness.processes import CLUSTER_ID, HAYWARD, Hayward, free_port, wait_until
from tools import reference, settings_reference

LIST = pathlib.Path(__file__).with_name("interface.txt")
ROUTES = ("/", "/metrics", "/livez", "/readyz", "/may-stop", "/status.json")
OBSERVATIONS = 5
SITUATIONS = (copies, replicas, secured_container, static_quorum, troubled_partitions)


def released():
    return set(LIST.read_text().splitlines())


def names(source):
    for command, text in reference.help_texts():
        yield f"command {command}"
        for flags in re.findall(r"^  (-[\w,-]+)", text.partition("Options:\n")[2].partition("\n\n")[0], re.M):
            yield from (f"flag {command} {flag}" for flag in flags.split(","))
    yield from (f"command {link.name}" for link in HAYWARD.parent.glob("kafka-*") if link.resolve() == HAYWARD.resolve())
    for setting in settings_reference.settings(source):
        if setting.use in ("honoured", "security"):
            yield f"setting {setting.name}"
    for setting in settings_reference.own_settings(source):
        yield from (f"setting {setting.name} = {word}" for word in re.findall(r"[a-z_]+", setting.valid))


def offline(controller):
    config = ("-c", controller.config)
    yield from run("run: an unknown flag", "--no-such-flag")
    yield from run("run: an invalid setting", *config, "--override", "node.id=x")
    yield from run("run: not formatted", *config)
    yield from run("info: not formatted", *config)
    yield from run("format: a new directory", *config, "-t", CLUSTER_ID, "--standalone")
    yield from run("format: already formatted", *config, "-t", CLUSTER_ID, "--standalone")
    yield from run("info: formatted", *config)
    yield from run("random-uuid: always")
    yield from run("version: always")
    yield from run("help: a command", "quorum", "add")
    yield from run("check: an invalid setting", *config, "--override", "node.id=x", "--json")
    yield from run("status: no controller", "--controller", controller.bootstrap, "--timeout-ms", 200, "--json")
    yield from run("load: no controller", "--controller", controller.bootstrap)
    yield from run("quorum status: no controller", "--bootstrap-controller", controller.bootstrap, "--timeout-ms", 200, "--json")
    nobody = ("--bootstrap-controller", controller.bootstrap, "--timeout-ms", 50)
    yield from run("quorum may-stop: no controller", 3000, *nobody)
    yield from run("quorum transfer: no controller", *nobody, "--json")
    yield from run("explain: no controller", "orders", *nobody, "--json")
    yield from run("backup: no controller", controller.folder / "backup", *nobody, "--json")
    yield from run("history: no controller", *nobody, "--json")
    yield from run("quorum replication: no controller", *nobody, "--json")
    yield from run("quorum add: no controller", *config, *nobody, "--json")
    yield from run("quorum remove: no controller", 3000, *nobody, "--json")
    yield from run("status: --fail-if-offline, and no controller", *nobody, "--fail-if-offline")
    yield from run("status: flags that exclude each other", *nobody, "--fail-if-offline", "--watch")
    yield from run("load: an unknown phase", *nobody, "--phases", "unknown")
    no_broker = ("--bootstrap-server", controller.bootstrap, "--timeout-ms", 50, "--json")
    yield from run("replicas status: no broker", *no_broker)
    yield from run("replicas drain: no broker", 1, *no_broker, "--yes")
    copy = shutil.copytree(STORED / "format-1/data", controller.folder / "stored")
    yield from run("inspect: no damage", copy, "--json", "--records")
    segment = next(copy.glob("*/*.log"))
    segment.write_bytes(segment.read_bytes().replace(b"second-kept", b"second-lost"))
    yield from run("inspect: damage", copy, "--json")


def stored_files(folder):
    """The commands that read a directory, a set-aside file, a backup or a listing."""
    stored = shutil.copytree(STORED / "format-3", folder)
    controller = Hayward(stored)
    config = ("-c", controller.config)
    aside, = controller.metadata_log.glob("*.aside")
    yield from run("check: the only voter", *config, "--json")
    yield from run("inspect: a set-aside file", aside, "--json")
    yield from run("inspect: a directory with a set-aside file", controller.data, "--json")
    yield from run("explain: a topic", "second-kept", "--from", controller.data, "--json")
    yield from run("explain: a broker", "--broker", 1, "--from", stored / "backup", "--json")
    yield from run("explain: an unknown topic", "unknown", "--from", controller.data, "--json")
    yield from run("list-replicas: a metadata log is left", controller.data)
    segment = controller.segments()[0]
    segment.write_bytes(segment.read_bytes().replace(b"second-kept", b"second-lost"))
    yield from run("check: a damaged log", *config, "--json")
    shutil.rmtree(controller.metadata_log)
    yield from run("list-replicas: no replicas", controller.data)
    from_backup = (*config, "--from", stored / "backup", "--standalone")
    yield from run("recover: the copy of a broker is missing", *from_backup, "--yes", "--json")
    from_backup += ("--replicas", stored / "listing", "--without-brokers", "all")
    yield from run("recover: not confirmed", *from_backup)
    yield from run("recover: a dry run", *from_backup, "--dry-run", "--json")
    yield from run("recover: a backup and a listing", *from_backup, "--yes", "--json")


def one_voter(controller):
    """The commands that ask a controller about its broker and its topic."""
    quorum = ("--bootstrap-controller", controller.bootstrap)
    model_brokers.ModelBrokers([("127.0.0.1", controller.port)], [1], CLUSTER_ID).start_and_wait().stop()
    yield from run_until(0, "quorum may-stop: a broker without partitions", 1, *quorum)
    with contextlib.closing(wire.Creator([("127.0.0.1", controller.port)])) as creator:
        creator.create()
    yield from run_until(1, "quorum may-stop: a broker with the only replica", 1, *quorum)
    yield from run_until(2, "quorum may-stop: an unknown node", 99, *quorum)
    yield from run_until(0, "explain: a running controller", creator.acknowledged[0], *quorum, "--json")
    yield from run_until(1, "quorum transfer: the only voter", *quorum, "--json")
    backup = controller.folder / "backup"
    yield from run_until(0, "backup: a new directory", backup, *quorum, "--json")
    yield from run_until(0, "backup: an earlier backup", backup, *quorum, "--json")
    yield from run_until(3, "backup: another cluster", controller.folder / "other", *quorum, "--cluster-id", "anotherClusterAAAAAAAA", "--json")
    yield from run("recover: the controller runs", "-c", controller.config, "--from", backup, "--without-brokers", "all", "--yes", "--json")


def two_voters(first, second):
    quorum = ("--bootstrap-controller", f"{first.bootstrap},{second.bootstrap}", "--json")
    yield from run("format: a controller that will join", "-c", second.config, "-t", CLUSTER_ID, "--no-initial-controllers")
    second.start()
    yield from run_until(0, "quorum add: a new voter", "--config", second.config, *quorum)
    yield from run_until(0, "quorum transfer: another voter", second.node_id, *quorum)
    yield from run_until(0, "quorum remove: a dry run", first.node_id, "--dry-run", *quorum)
    yield from run_until(1, "check: the quorum needs this voter", "-c", first.config, "--json")
    second.kill()
    yield from run_until(4, "check: a voter does not answer", "-c", first.config, "--timeout-ms", 200, "--json")


def growing_quorum(folder):
    settings = {"broker.session.timeout.ms": 3_600_000}
    first = Hayward(folder / "first", settings=settings)
    second = Hayward(folder / "second", node_id=3001, settings={**settings, **first.quorum_properties})
    first.format()
    try:
        yield from one_voter(first.start().wait_ready())
        yield from two_voters(first, second)
    finally:
        first.kill()
        second.kill()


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
        yield from metrics(pages["/metrics"][1])


def marks_and_topics(folder):
    """The reports of a controller with marks of brokers, rules for topics, and at last an offline partition."""
    http_port = free_port()
    settings = {"broker.session.timeout.ms": 3_600_000, "hayward.http.listener": f"127.0.0.1:{http_port}"}
    controller = Hayward(shutil.copytree(STORED / "format-4", folder), settings=settings)
    try:
        controller.start().wait_ready()
        yield from metrics(page_with(http_port, "hayward_demoted_broker_leaders{", "/metrics"))
        yield from run_until(0, "status: marks and rules", "--controller", controller.bootstrap, "--json")
        yield from json_page(http_port, "hayward.topics.max.partitions", "/status.json")
        yield from json_page(http_port, "second-kept", "/topics.json")
        yield from json_page(http_port, "isr", "/topic.json?name=second-kept")
        commands.unregister_broker([controller.port], 1)
        yield from json_page(http_port, "first-kept", "/offline.json")
    finally:
        controller.kill()


def observe(folder, wanted):
    """The lines that need a directory or a controller. Reports are renewed slowly, so it asks again while some of `wanted` are missing."""
    http_port = free_port()
    controller = Hayward(folder, settings={"hayward.http.listener": f"127.0.0.1:{http_port}", "hayward.log.format": "json"})
    found = set(offline(controller))

    def has_all_wanted():
        found.update(reports(controller, http_port))
        return wanted <= found

    try:
        controller.start().wait_ready()
        brokers = model_brokers.ModelBrokers([("127.0.0.1", controller.port)], [1], CLUSTER_ID).start_and_wait()
        with concurrent.futures.ThreadPoolExecutor() as threads:
            changed = threads.submit(set, changes(controller))  # `hayward load` waits for leases to end, so the rest runs meanwhile
            marked = threads.submit(set, marks_and_topics(folder / "marked"))
            others = threads.map(set, [situation.observe(folder / situation.__name__) for situation in SITUATIONS])
            found.update(stored_files(folder / "files"), growing_quorum(folder))
            found.update(changed.result(), marked.result(), *others)
        wait_until(lambda: f"these lines appear: {sorted(wanted - found)}", has_all_wanted, 90, 0.2)
        brokers.stop()
    finally:
        controller.kill()
    return found


def add_release(source):
    """A line can never leave the list, so only those are added that each of several observations has."""
    named, observations = set(names(source)), []
    for _ in range(OBSERVATIONS):
        with tempfile.TemporaryDirectory() as temporary:
            observations.append(observe(pathlib.Path(temporary), released() - named))
    steady = set.intersection(*observations)
    for line in sorted(set.union(*observations) - steady):
        print("Left out, because it did not always appear:", line)
    LIST.write_text("".join(line + "\n" for line in sorted(released() | named | steady)))


if __name__ == "__main__":
    add_release(pathlib.Path(sys.argv[1]))
