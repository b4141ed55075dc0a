"""Hayward starts with the settings of real platforms (tests/harness/platform_settings), after `hayward format` with the options
that the platform uses. A real broker with the same security settings registers, and a client creates a topic, writes a
record and reads it."""
import subprocess

import pytest

from tests.harness.commands import run_until, warnings_in
from tests.harness.platforms import PLATFORMS, Machine, read_settings
from tests.harness.processes import HAYWARD, wait_until, write_properties


@pytest.fixture(scope="module")
def machine(tmp_path_factory, jvm):
    machine = Machine(tmp_path_factory.mktemp("platforms"), jvm)
    try:
        machine.start()
        yield machine
    finally:
        machine.stop()


@pytest.mark.parametrize("name", PLATFORMS)
def test_a_broker_joins_and_works(machine, name):
    file = machine.folder / f"{name}-broker/server.properties"

    def logs():
        return "".join(p.log()[-1500:] for p in machine.started if name in str(p.folder)) + machine.brokers.log()[-3000:]
    wait_until(logs, lambda: f"works: {file}" in machine.brokers.log() or f"fails: {file}" in machine.brokers.log(), 300, 0.2)
    assert f"works: {file}" in machine.brokers.log(), logs()
    if name == "strimzi":
        assert "/api/v1/namespaces/myproject/secrets/my-cluster-controller-5" in machine.kubernetes.requests


@pytest.mark.parametrize("name", PLATFORMS)
def test_the_first_start_and_a_rolling_restart_log_no_warning(machine, name):
    machine.brokers.wait_for_log(f"works: {machine.folder}/{name}-broker/", 300)
    nodes = [node for node in machine.started if node.folder.name.rpartition("-")[0] == name and node is not machine.brokers]
    for node in nodes:
        assert node.stop() == 0
        for votes in list(node.folder.rglob("quorum-state")) if name == "strimzi" else ():  # Strimzi deletes it at each start
            votes.unlink()
        since = len(node.log())
        node.start().wait_for_log("ready on", since=since)
        access = ("--controller", node.address, "--command-config", node.config)
        run_until(0, "metadata:  version", "status", *access, **machine.kubernetes.environment)
        run_until(0, f"{len(nodes)} of {len(nodes)} up to date", "quorum", "status", *access, **machine.kubernetes.environment)
        assert "kafka-agent.jar" in node.log()[since:], "what has no effect is still named"
    # All brokers start at once in one JVM, so their first TLS handshakes can take longer than they wait. The warning has two wordings.
    warnings = [line for node in nodes for line in warnings_in(node.log()) if "the client closed the connection during the" not in line]
    assert len(nodes) == len(PLATFORMS[name].nodes) and not warnings, "\n".join(warnings)


def test_one_error_line_names_all_unsupported_confluent_classes(tmp_path):
    """Nothing can replace Confluent's classes, so a node that needs them must keep Confluent's controller."""
    settings = read_settings(("cp-ansible", "cp-ansible-sasl"), {"node": 9991, "port": 9, "port-9991": 9, "port-9992": 9, "port-9993": 9,
                                                                 "folder": tmp_path})
    write_properties(tmp_path / "server.properties", settings)
    done = subprocess.run([HAYWARD, "run", "-c", tmp_path / "server.properties"], capture_output=True, text=True)
    faults = [line for line in (done.stdout + done.stderr).splitlines() if "io.confluent." in line]
    assert done.returncode != 0 and len(faults) == 1, done
    assert "ConfluentServerAuthorizer" in faults[0] and "OAuthKafkaPrincipalBuilder" in faults[0]
