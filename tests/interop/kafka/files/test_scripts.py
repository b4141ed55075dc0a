"""The habits of operators' scripts, as the table in docs/reference/launcher.md lists them."""
import contextlib
import os
import subprocess

import pytest

from tests.harness import commands, kafka_jars, security
from tests.harness.combined import CombinedNode, command_of_step, write_start_script
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, listening, write_properties
from tests.harness.quorum import Quorum

STARTED = "Kafka Server started"


@pytest.fixture
def launcher(tmp_path):
    (tmp_path / "launcher/bin").mkdir(parents=True)
    for name in ("java", "kafka-storage.sh", "kafka-server-start.sh", "kafka-server-stop.sh"):
        (tmp_path / "launcher/bin" / name).symlink_to(HAYWARD)
    return tmp_path / "launcher"


def run(*command, **variables):
    return subprocess.run(list(map(str, command)), env={**os.environ, **variables}, capture_output=True, text=True, timeout=120)


def is_found_by_kafkas_stop_script(node):
    """That script looks for these arguments in the output of `ps`, and takes the last argument for the file."""
    with open(f"/proc/{node.process.pid}/cmdline") as file:
        line = file.read().replace("\0", " ")
    return " kafka.Kafka " in line and "java" in line and line.split()[-1] == str(node.config)


def test_the_commands_for_directories_need_no_secret(cluster, launcher, tmp_path):
    node = cluster.hayward()
    commands.run_until(0, "leader", "quorum", "status", "--controller", node.bootstrap)
    assert node.stop() == 0
    secrets = ("ssl.keystore.password", "listener.name.controller.ssl.key.password", "delegation.token.secret.key", "super.users")
    write_properties(node.config, {
        **node.settings, "listener.security.protocol.map": "CONTROLLER:SASL_SSL", "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN", "ssl.keystore.location": tmp_path / "missing", "config.providers": "file",
        "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
        **dict.fromkeys(secrets, f"${{file:{tmp_path}/missing:secret}}")})
    formatting = ("format", "-t", CLUSTER_ID, "--standalone", "--ignore-formatted")
    storage_tools = ([launcher / "bin/kafka-storage.sh"], [launcher / "bin/java", "kafka.tools.StorageTool"])
    for arguments in (*([*tool, *verb] for tool in storage_tools for verb in (formatting, ["info"])),
                      [HAYWARD, "recover", "--dry-run", "--without-brokers", "all"]):
        done = run(*arguments, "-c", node.config, KAFKA_OPTS=f"@{tmp_path}/missing")
        assert done.returncode == 0, done
    assert run(HAYWARD, "run", "-c", node.config).returncode == 2


@pytest.mark.parametrize("way", ["launcher", "own script"])
def test_both_stop_scripts_find_a_controller_however_it_was_started(cluster, jvm, launcher, tmp_path, way):
    node = cluster.hayward(start=False, node_id=free_port())  # the stop script must find no controller of another test
    write_start_script(tmp_path, kafka_jars.java("kafka.Kafka")[1:])
    node.command = lambda: (command_of_step("start-launcher", ARCHIVE=tmp_path, KAFKA=tmp_path, CONFIG=node.config) if way == "launcher"
                            else [launcher / "bin/kafka-server-start.sh", node.config])
    node.start().wait_for_log(f"[KafkaRaftServer nodeId={node.node_id}] {STARTED}")
    assert listening(node.port) and is_found_by_kafkas_stop_script(node)
    assert run(launcher / "bin/kafka-server-stop.sh", f"--node-id={node.node_id}").returncode == 0
    node.wait_for_exit(0)


def test_scripts_find_the_jvm_of_a_combined_node_and_not_its_child(cluster, jvm, launcher):
    node = CombinedNode(cluster.folder / "node", node_id=free_port()).format(jvm)
    cluster.started.append(node)
    node.run()
    with open(f"/proc/{node.child()}/cmdline") as file:
        assert is_found_by_kafkas_stop_script(node) and "kafka.Kafka" not in file.read()
    assert "java_command: hayward.kafka.Kafka kafka.Kafka" in run("jcmd", node.process.pid, "VM.command_line").stdout
    stop = (launcher / "bin/kafka-server-stop.sh", f"--node-id={node.node_id}")
    assert run(*stop, "--process-role=controller").returncode == 1
    assert run(*stop, "--process-role=broker,controller").returncode == 0
    node.wait_for_exit(143)


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
@pytest.mark.parametrize("early", ["CONTROLLER,SECOND", "CONTROLLER"])
def test_the_start_is_logged_without_a_quorum_unless_a_listener_waits_for_the_acls(cluster, jvm, kind, early):
    quorum = Quorum(cluster, jvm, [kind, "hayward", "hayward"], settings=security.SETTINGS, start=False)
    first, second, _ = quorum.nodes.values()
    write_properties(first.config, {
        **first.settings, "listeners": f"{first.settings['listeners']},SECOND://127.0.0.1:{free_port()}", "early.start.listeners": early,
        "controller.listener.names": "CONTROLLER,SECOND", "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,SECOND:PLAINTEXT"})
    first.start().wait_ready()
    if "SECOND" not in early:
        with contextlib.suppress(AssertionError):
            first.wait_for_log(STARTED, 1)
        assert STARTED not in first.log()
        second.start()
    first.wait_for_log(STARTED)


def test_the_launcher_says_why_java_gets_a_controller(launcher, tmp_path):
    real = tmp_path / "real/bin/java"
    real.parent.mkdir(parents=True)
    real.write_text('#!/bin/sh\necho "$@"\n')
    real.chmod(0o755)
    both, combined = CombinedNode(tmp_path / "node").config, HAYWARD.parent / "combined"
    for home, arguments, reason in (
            (launcher, ["-cp", "libs", "kafka.Kafka", both], f"set JAVA_HOME to {combined}"),
            (combined, ["kafka.Kafka", both], "class path is neither"),
            (combined, ["kafka.Kafka", both, "--other"], "no other arguments"),
            (combined, ["kafka.Kafka", tmp_path / "missing"], "roles are not known"),
            (combined, ["kafka.tools.StorageTool", "info", "-c", both], "also its broker's"),
            (combined, ["-cp", "libs", "kafka.Kafka", both, "--override", "process.roles=broker"], "")):
        done = run(home / "bin/java", *arguments, HAYWARD_JAVA_HOME=str(real.parents[1]), CLASSPATH="")
        assert done.stdout.split() == list(map(str, arguments)) and reason in done.stderr and bool(reason) == bool(done.stderr), done
