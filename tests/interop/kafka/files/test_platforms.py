"""Hayward starts with the settings of real platforms (tests/harness/platform_settings), after `hayward format` with the options
that the platform uses. A real broker with the same security settings registers, and a client creates a topic, writes a
record and reads it."""
import subprocess

import pytest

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


def test_one_error_line_names_all_unsupported_confluent_classes(tmp_path):
    """Nothing can replace Confluent's classes, so a node that needs them must keep Confluent's controller."""
    settings = read_settings(("cp-ansible", "cp-ansible-sasl"), {"node": 9991, "port": 9, "port-9991": 9, "port-9992": 9, "port-9993": 9,
                                                                 "folder": tmp_path})
    write_properties(tmp_path / "server.properties", settings)
    done = subprocess.run([HAYWARD, "run", "-c", tmp_path / "server.properties"], capture_output=True, text=True)
    faults = [line for line in (done.stdout + done.stderr).splitlines() if "io.confluent." in line]
    assert done.returncode != 0 and len(faults) == 1, done
    assert "ConfluentServerAuthorizer" in faults[0] and "OAuthKafkaPrincipalBuilder" in faults[0]
