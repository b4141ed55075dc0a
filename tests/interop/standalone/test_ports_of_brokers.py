"""An operator learns from `hayward check` which ports a firewall must open for the lines to the brokers."""
import re
import subprocess

from tests.harness.model_brokers import ModelBrokers, closed_port
from tests.harness.processes import CLUSTER_ID, HAYWARD, write_properties


def notes(node):
    done = subprocess.run([HAYWARD, "check", "-c", node.config, "--skip-voters"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    return re.findall(r"^note +brokers +(.*)", done.stdout, re.M)


def test_check_names_the_ports_unless_the_detection_is_off(cluster):
    node = cluster.hayward()
    node.wait_ready()
    ModelBrokers([("127.0.0.1", node.port)], [101, 102], CLUSTER_ID).start_and_wait().stop()
    node.stop()
    (note,) = notes(node)
    assert f"advertised ports {tuple(sorted(map(closed_port, (101, 102))))}" in note

    write_properties(node.config, {**node.settings, "hayward.broker.crash.detection": "off"})
    assert notes(node) == []
