"""An operator learns from `hayward check` which ports a firewall must open for the watch connections, and whether they are open."""
import contextlib
import json
import re
import socket
import subprocess
import time
from typing import Any

from tests.harness import commands
from tests.harness.model_brokers import ModelBrokers, closed_port, registration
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


def check_with_brokers(cluster: Any, addresses: dict[int, tuple[str, int]], *options: str) -> list[tuple[str, str]]:
    """What `check` says about brokers that are unfenced, and have registered these addresses."""
    node = cluster.hayward(settings={"broker.session.timeout.ms": 600000})
    brokers = ModelBrokers([(node.host, node.port)], list(addresses), CLUSTER_ID)
    brokers.registrations.update({broker: registration(broker, CLUSTER_ID, *address) for broker, address in addresses.items()})
    try:
        brokers.start_and_wait()
        node.stop()
    finally:
        brokers.stop()
    done = commands.run("check", "-c", node.config, "--json", *options)
    told = json.loads(done.stdout)
    assert done.returncode == 0 and told["can_switch"], done
    return [(each["result"], each["text"]) for each in told["findings"] if each["subject"] == "brokers"]


def test_open_ports_need_no_note(cluster: Any) -> None:
    with socket.create_server(("127.0.0.2", 0)) as one, socket.create_server(("127.0.0.2", 0)) as other:
        assert check_with_brokers(cluster, {1: one.getsockname(), 2: other.getsockname()}) == [("ok", "connected to 2 of 2 unfenced brokers")]
        with one.accept()[0] as connection:
            assert connection.recv(1) == b"", "the check sends nothing"


def test_each_broker_that_cannot_be_reached_is_a_note(cluster: Any) -> None:
    """An address that two brokers advertise, such as localhost:9092 in containers, leads to at most one of them."""
    with socket.create_server(("127.0.0.2", 0)) as own, socket.create_server(("127.0.0.2", 0)) as shared:
        found = check_with_brokers(cluster, {1: own.getsockname(), 2: ("127.0.0.1", closed_port(2)),
                                             3: shared.getsockname(), 4: shared.getsockname()})
    assert found[:-1] == [("note", f"cannot connect to broker 2: 127.0.0.1:{closed_port(2)}: Connection refused"),
                          ("note", "cannot connect to broker 3: it advertises no address of its own"),
                          ("note", "cannot connect to broker 4: it advertises no address of its own"),
                          ("note", "connected to 1 of 4 unfenced brokers")]
    assert "Let it reach one of the broker's advertised ports" in found[-1][1]


def test_silent_ports_share_one_timeout(cluster: Any) -> None:
    """A listener whose queue is full drops packets, as a firewall does. Sixteen brokers are tried at once."""
    with contextlib.ExitStack() as stack:
        addresses = {broker: stack.enter_context(socket.create_server(("127.0.0.2", 0), backlog=0)).getsockname() for broker in range(1, 81)}
        for address in addresses.values():
            stack.enter_context(socket.create_connection(address))
        begun = time.monotonic()
        found = check_with_brokers(cluster, addresses, "--timeout-ms", "500")
        assert time.monotonic() - begun < 80 / 16 * 2, "each group of brokers has had a timeout of its own"
    assert found[0] == ("note", f"cannot connect to broker 1: 127.0.0.2:{addresses[1][1]}: no answer")
    assert found[12:-1] == [("note", "connected to 0 of 80 unfenced brokers")]
