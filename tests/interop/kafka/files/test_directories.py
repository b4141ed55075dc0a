"""Directories that old releases of Kafka wrote, that this user may not read, or that a container must find."""
import os
import re
import shutil
import subprocess

import pytest

from tests.harness.processes import CLUSTER_ID, HAYWARD, Process, free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.wire import batch_of_one

ACTIVE = "active controller in epoch"


def hayward(*arguments):
    """Runs a command without root's right to read every file."""
    plain = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else []
    return subprocess.run([*plain, HAYWARD, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)


def remove_directory_id(node):
    meta = node.data / "meta.properties"
    meta.write_text(re.sub(r"directory.id=.*\n", "", meta.read_text()))


def test_a_directory_without_an_id_gets_one(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 2, start=False)
    for node in quorum.nodes.values():
        remove_directory_id(node)
    quorum.start()
    wait_until(quorum.logs, lambda: jvm.tool("features", "--bootstrap-controller", quorum.bootstrap, "upgrade", "--feature",
                                             "kraft.version=1", check=False).exit == 0, 120, 0.5)
    node.stop()
    since = len(node.log())
    node.start().wait_for_log("ready on", since=since)
    quorum.turn_dynamic()
    voters = wait_until(quorum.logs, quorum.describe, 120)["voters"]
    assert {number: voter["directory"] for number, voter in voters.items()} == quorum.directories
    assert f"directory.id={quorum.directories[node.node_id]}" in jvm.tool("storage", "info", "-c", node.config).out


@pytest.mark.parametrize("voters", [1, 3])
def test_a_log_without_a_metadata_version_is_refused_and_not_changed(cluster, jvm, voters):
    node = Quorum(cluster, jvm, ["hayward"] * voters, start=False).nodes[3001]
    remove_directory_id(node)
    next(node.metadata_log.glob("*.checkpoint")).unlink()
    (node.metadata_log / f"{0:020}.log").write_bytes(batch_of_one(0, 1, b"\1\2\0\4old" + bytes(range(16)) + b"\0"))
    (node.metadata_log / "quorum-state").write_text(
        '{"clusterId":"","leaderId":3001,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":['
        + ",".join(f'{{"voterId":{3001 + i}}}' for i in range(voters)) + '],"data_version":0}')
    assert [record["type"] for record in node.records(jvm)] == ["TopicRecord"]
    before = {path: path.read_bytes() for path in node.data.rglob("*") if path.is_file()}
    done = hayward("run", "-c", node.config)
    assert done.returncode == 3 and "Kafka 3.2 and older" in done.stdout, done.stdout
    assert {path: path.read_bytes() for path in before} == before


def test_the_advice_for_a_damaged_file_keeps_the_log(cluster):
    """Follows "Repair a single file" in docs/operating/recovery.md."""
    def start_and_stop():
        since = len(node.log())
        node.start().wait_for_log(ACTIVE, since=since)
        node.stop()

    def refused(*command):
        done = hayward(*command, "-c", node.config)
        assert done.returncode == 3 and not re.search(r"backup|restore|empty|hayward format|format the", done.stdout, re.I), done.stdout
        return done.stdout

    node = cluster.hayward(start=False, format=False)
    node.format("--release-version", "4.1")
    start_and_stop()
    meta, bootstrap, log = node.data / "meta.properties", node.data / "bootstrap.checkpoint", node.segments()[0].read_bytes()
    assert CLUSTER_ID in refused("format", "-t", "AAAAAAAAAAAAAAAAAAAAAg", "--standalone")
    for damage in (lambda: meta.write_text("version=1\nnode.id=x"), lambda: meta.write_text(""), meta.unlink):
        damage()
        assert "docs/operating/recovery.md#repair-a-single-file" in refused("run")
        voters = hayward("inspect", "--records", "--type", "KRAFT_VOTERS", node.data).stdout
        directory = re.findall(r"voterDirectoryId\W+?([\w-]{22})", voters)[-1]
    meta.write_text(f"version=1\nnode.id={node.node_id}\ncluster.id={CLUSTER_ID}\ndirectory.id={directory}\n")
    bootstrap.write_bytes(bootstrap.read_bytes()[:-1])
    assert "docs/operating/recovery.md#repair-a-single-file" in refused("run")
    bootstrap.unlink()
    start_and_stop()
    assert node.segments()[0].read_bytes().startswith(log)


def test_every_command_names_a_missing_permission(cluster):
    node = cluster.hayward(start=False, format=False)
    node.format("--release-version", "4.1")
    node.start().wait_for_log(ACTIVE)
    node.stop()
    run, info, inspect = ["run", "-c", node.config], ["info", "-c", node.config], ["inspect", node.data]
    format_again = ["format", "-t", CLUSTER_ID, "-c", node.config, "--standalone", "--ignore-formatted"]
    cases = {path: [inspect] for path in node.metadata_log.iterdir()}
    cases[node.config] = [run, info, format_again]
    for path in (node.folder, node.data, node.data / "meta.properties"):
        cases[path] = [run, info, inspect, format_again]
    for path in (node.data / "bootstrap.checkpoint", node.metadata_log, *node.segments(), node.metadata_log / "quorum-state",
                 node.metadata_log / "flush-mark"):
        cases[path] = [run, inspect]
    for path, commands in cases.items():
        mode = path.stat().st_mode
        path.chmod(0)
        results = [hayward(*command) for command in commands]
        path.chmod(mode)
        for done in results:
            assert done.returncode != 0 and "Permission denied" in done.stdout, (path, done)
            assert not re.search("hayward format|not formatted|no damage|which was flushed|accept-data-loss", done.stdout), (path, done)
    assert "no damage found" in hayward(*inspect).stdout


class Container(Process):
    """Runs `hayward container` with its own /var/lib, /mnt and /tmp, which are below `folder`."""

    def __init__(self, folder):
        super().__init__("container", folder)
        self.volume, self.default, self.mounted = folder / "lib/kafka/data", folder / "tmp/kafka-logs", folder / "mnt/shared/config"
        for directory in (self.volume, self.default.parent, self.mounted):
            directory.mkdir(parents=True)
        self.address, self.variables, self.arguments = f"127.0.0.1:{free_port()}", (), ("container",)

    def command(self):
        script = ('cd "$1" && mount --bind "$0/lib" /var/lib && mount --bind "$0/mnt" /mnt && mount --bind "$0/tmp" /tmp && '
                  'shift && exec ./hayward "$@"')
        return ["env", "KAFKA_PROCESS_ROLES=controller", "KAFKA_NODE_ID=7", f"KAFKA_LISTENERS=C://{self.address}",
                "KAFKA_CONTROLLER_LISTENER_NAMES=C", f"KAFKA_CONTROLLER_QUORUM_VOTERS=7@{self.address}",
                "KAFKA_HAYWARD_HTTP_LISTENER=", *self.variables, "unshare", "-m" if os.geteuid() == 0 else "-rm",
                "sh", "-c", script, self.folder, HAYWARD.parent, *self.arguments]

    def execute(self, *arguments):
        """Runs another command in the container, which must succeed. Returns its output."""
        self.arguments = arguments
        done = subprocess.run(self.command(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        self.arguments = ("container",)
        assert done.returncode == 0, done
        return done.stdout

    def replace(self):
        """The next container has only the volume of this one."""
        shutil.rmtree(self.default.parent)
        self.default.parent.mkdir()

    def run(self, *variables, exit_code=0):
        """Runs until the controller is active or has ended. Returns its output."""
        self.variables, since = variables, len(self.log())
        self.start()
        if exit_code:
            self.process.allow(exit_code)
        try:
            wait_until(self.log, lambda: not self.alive() or ACTIVE in self.log()[since:], 120)
        finally:
            found = self.stop()
        assert found == exit_code, self.log()
        return self.log()[since:]


def test_a_new_container_uses_its_volume_unasked(tmp_path):
    container = Container(tmp_path)
    (container.volume / "lost+found").mkdir(mode=0o700)
    assert "the metadata log is empty" in container.run()
    container.replace()
    assert "the metadata log is empty" not in container.run()
    assert "/var/lib/kafka/data" in container.execute("check", "--container", "--skip-voters")
    assert not container.default.exists()


def test_a_container_finds_what_recover_has_put_on_a_new_volume(tmp_path):
    container = Container(tmp_path)
    container.run("KAFKA_LOG_DIRS=/var/lib/kafka/data")
    container.variables = ()
    shutil.copytree(container.volume, container.mounted.parent / "copy")
    shutil.rmtree(container.volume)
    container.volume.mkdir()
    container.execute("recover", "--container", "--from", "/mnt/shared/copy", "--without-brokers", "all", "--yes")
    container.replace()
    assert "has been formatted" not in container.run()


def test_a_container_keeps_using_a_volume_at_the_default_of_kafka(tmp_path):
    container = Container(tmp_path)
    container.default.mkdir()
    assert "It is lost with the container, unless a volume is mounted there" in container.run()
    assert "the metadata log is empty" not in container.run()
    assert "/tmp/kafka-logs" in container.execute("check", "--container", "--skip-voters")
    assert "node.id=7" in (container.default / "meta.properties").read_text() and list(container.volume.iterdir()) == []


def test_a_container_finds_the_metadata_in_its_volume(tmp_path):
    container = Container(tmp_path)
    assert "5L6g3nShT-eMCtK--X86sw" in container.run("KAFKA_LOG_DIRS=/var/lib/kafka/data", "CLUSTER_ID=")
    assert "the metadata log is empty" not in container.run() and not container.default.exists()
    assert "CLUSTER_ID has no effect" in container.run(f"CLUSTER_ID={CLUSTER_ID}")
    container.run("KAFKA_LOG_DIRS=/tmp/kafka-logs", f"CLUSTER_ID={CLUSTER_ID}")
    assert "expected one directory with metadata" in container.run(exit_code=3)


@pytest.mark.parametrize("old, new", [("/var/lib/kafka/data", "KAFKA_LOG_DIRS=/tmp/other"), ("/var/lib/kafka/data/below", "A=b"),
                                      ("/tmp/kafka-logs", "KAFKA_LOG_DIRS=/var/lib/kafka/data")])
def test_a_container_does_not_format_beside_its_own_metadata(tmp_path, old, new):
    container = Container(tmp_path)
    container.run(f"KAFKA_LOG_DIRS={old}")
    assert f"found it in {old}" in container.run(new, exit_code=3)
    assert len(list(tmp_path.rglob("meta.properties"))) == 1
    assert "the metadata log is empty" not in container.run(new, f"KAFKA_METADATA_LOG_DIR={old}")


def test_a_mounted_file_may_be_empty_but_not_unreadable(tmp_path):
    container = Container(tmp_path)
    file = container.mounted / "server.properties"
    file.mkdir()  # Docker makes a directory if the source of a mount is missing
    assert "server.properties: cannot be read: Is a directory" in container.run(exit_code=2)
    file.rmdir()
    file.touch()
    container.run()
    assert "node.id=7" in (container.volume / "meta.properties").read_text()
