"""A test keeps its ports, whatever other tests and programs do."""
import errno
import socket

import pytest

from tests.harness import processes
from tests.harness.processes import listening, wait_until


def test_the_port_of_a_stopped_controller_is_given_to_nobody_else(cluster, monkeypatch):
    controller = cluster.hayward()
    assert controller.stop() == 0
    wait_until("the port refuses connections", lambda: not listening(controller.port))

    with socket.socket() as other, pytest.raises(OSError) as refusal:
        other.bind(("127.0.0.1", controller.port))
    assert refusal.value.errno == errno.EADDRINUSE
    monkeypatch.setattr(processes, "PORTS", iter([controller.port, *range(15000, 30000)]))
    assert processes.free_port() != controller.port

    controller.start().wait_ready()
    assert controller.stop() == 0
