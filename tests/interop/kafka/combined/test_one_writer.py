"""The log of a combined node never has two writers, whichever process is killed, and however Kafka's classes behave."""
import contextlib
import fnmatch
import os
import pathlib
import random
import signal
import subprocess
import threading
import time
import zipfile

import pytest

from tests.harness import commands, kafka_jars
from tests.harness.combined import CombinedNode, children_of
from tests.harness.processes import LONG, wait_until

PF_EXITING = 4


@pytest.fixture
def node(cluster, jvm):
    cluster.started.append(CombinedNode(cluster.folder / "node", settings={"broker.session.timeout.ms": 2000}).format(jvm))
    return cluster.started[-1]


def is_doomed(pid):
    """Whether the process will run none of its own code again."""
    try:
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
        flags = int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[6])
    except (FileNotFoundError, ProcessLookupError):
        return True
    return bool(int(status.partition("ShdPnd:")[2].split()[0], 16) >> (signal.SIGKILL - 1) & 1 or flags & PF_EXITING)


def writes_log(pid, node):
    with contextlib.suppress(OSError):
        for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                if link.readlink().parent == node.metadata_log and link.lstat().st_mode & 0o200:
                    return True
    return False


class Writers(threading.Thread):
    """Polls which of all processes that the node has ever had can write to its log."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.known, self.seen, self.done = node, set(), set(), threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.02):
            if self.node.process:
                self.known |= {self.node.process.pid, *children_of(self.node.process.pid)}
            self.seen.add(frozenset(pid for pid in self.known if writes_log(pid, self.node)))

    def most_at_once(self):
        self.done.set()
        self.join()
        return max(map(len, self.seen))


def kill_one_process(node, victim):
    child = node.child()
    if victim == "child" and child:
        with contextlib.suppress(ProcessLookupError):  # during a stop
            os.kill(child, signal.SIGKILL)
        assert node.process.wait(60) in (1, 143), node.log()[-2000:]
    node.kill()
    # A child that has only just begun ends by itself, before it opens a file.
    assert not child or is_doomed(child) or not writes_log(child, node)


def test_either_process_is_killed_at_any_moment_and_java_starts_at_once(node, jvm, tell):
    chance, writers, topics = random.Random(71), Writers(node), []
    moments = [(victim, phase) for phase in ("running", "starting", "stopping", "starting") for victim in ("jvm", "child")]
    for victim, phase in moments * 3 if LONG else moments[:2]:
        node.kind = "hayward"
        if phase == "starting":
            node.start()
            wait_until("the child exists", node.child, interval=0.002)
            time.sleep(4 * chance.random() ** 3)
        else:
            node.run()
            topics.append(f"before-{len(topics)}")
            commands.create_topic([node.controller_port], topics[-1])
        if phase == "stopping":
            node.signal(signal.SIGTERM)
            time.sleep(0.5 * chance.random())
        kill_one_process(node, victim)
        node.run("java")
        assert sorted(jvm.tool("topics", "--bootstrap-server", node.bootstrap, "--list").out.split()) == sorted(topics)
        node.kill()
    assert writers.most_at_once() == 1
    offsets = [record["offset"] for record in node.records(jvm)]
    assert offsets == list(range(len(offsets)))
    tell(processes=len(writers.known), acknowledged_topics=len(topics), lost=0)


def test_the_child_outlasts_signals_and_keeps_others_from_the_log(node):
    node.run()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT):
        node.signal_child(number)
    commands.create_topic([node.controller_port], "still-there")
    (node.data / ".lock").unlink()  # as the broker does before its controller stops
    for command in (("recover", "--yes"), ("run", "--accept-data-loss")):
        refused = commands.run(*command, "-c", node.config)
        assert refused.returncode == 3 and "another process uses this directory" in refused.stderr, refused
    second = subprocess.run(node.command(), capture_output=True, text=True, timeout=120)
    assert second.returncode == 1 and "another process uses this directory" in second.stdout, second
    assert node.stop() == 143
    assert node.log().index("shut down completed") < node.log().index("the JVM is ending") and (node.data / ".kafka_cleanshutdown").exists()


def test_hayward_waits_for_a_java_controller_that_has_no_lock(node):
    node.run("java")
    old, writers = node.process, Writers(node)
    writers.known.add(old.pid)
    (node.data / ".lock").unlink()
    node.process, node.kind, since = None, "hayward", len(node.log())
    try:
        node.start().wait_for_exit(1)
        assert f"another process uses this directory (pid {old.pid})" in node.log()
        node.start()
        wait_until("the child exists", node.child)
    finally:
        old.kill()
        old.wait()
    node.wait_running(since=since)
    assert node.child() and writers.most_at_once() == 1


def name_in_class(name):
    return len(name).to_bytes(2, "big") + name


OTHER_DIRECTORY = name_in_class(b"metadataLogDir"), name_in_class(b"saslMechanismInterBrokerProtocol")


def change_kafka(node, files, old, new):
    node.overlay = node.folder / "overlay"
    for jar in map(zipfile.ZipFile, kafka_jars.lib().glob("kafka*.jar")):
        for name in fnmatch.filter(jar.namelist(), files):
            pathlib.Path(jar.extract(name, node.overlay)).write_bytes(jar.read(name).replace(old, new))
    node.configure({"sasl.mechanism.inter.broker.protocol": node.data})


def test_a_raft_client_that_asks_for_the_voters_lock_ends_the_start(node, tmp_path, monkeypatch):
    """That proves no mismatch, because another process can hold a lock too."""
    monkeypatch.chdir(tmp_path)
    change_kafka(node, "kafka/raft/KafkaRaftManager.class", *OTHER_DIRECTORY)
    node.start().wait_for_exit(1)
    assert "Failed to acquire lock" in node.log() and "ready on CONTROLLER" not in node.log()


# Each change lets Kafka's code take a value from a method that Hayward does not override, or hides what Hayward looks for.
@pytest.mark.parametrize("files, old, new, reason", [
    ("kafka/kafka-version.properties", b"=4.4.0", b"=4.5.0", "but this is 4.5.0"),
    ("kafka/raft/KafkaRaftManager.class", name_in_class(b"nodeId"), name_in_class(b"brokerId"), "the Raft client is no observer"),
    ("kafka/raft/KafkaRaftManager*.class", *OTHER_DIRECTORY, "uses the voter's log"),
    pytest.param("kafka/server/KafkaRaftServer.class", name_in_class(b"controller"), name_in_class(b"renamed"),
                 "NoSuchFieldException: controller", marks=pytest.mark.slow),
    pytest.param("org/apache/kafka/image/loader/MetadataLoader.class", name_in_class(b"uninitializedPublishers"), name_in_class(b"renamed"),
                 "NoSuchFieldException: uninitializedPublishers", marks=pytest.mark.slow)],
    ids=["release", "id", "directory", "field", "loader"])
def test_a_kafka_that_behaves_otherwise_runs_plain_java(node, jvm, tmp_path, monkeypatch, files, old, new, reason):
    monkeypatch.chdir(tmp_path)
    change_kafka(node, files, old, new)
    log = node.run()
    assert "Java gets this node, because" in log and reason in log and "ready on CONTROLLER" not in log and not node.child()
    commands.create_topic([node.controller_port], "by-java")
    checked = commands.run("check", "-c", node.config)
    assert checked.returncode == 2 and "would run plain Java" in checked.stdout and reason in checked.stdout, checked
