"""The leading one of three combined nodes is killed, and loses its network, as at the end of a container.
test_real_networks.py runs these tests in a process of their own; pytest does not collect them."""
import contextlib
import itertools
import pathlib
import time
from collections.abc import Iterator

import pytest

from tests.harness.combined_islands import CONTROLLER_PORT, NODES, CombinedIslands, IslandNode
from tests.harness.machine import Machine
from tests.harness.processes import wait_until
from tests.harness.trio import Load

SESSION_MS = 9000


@pytest.fixture(scope="module")
def machine() -> Iterator[Machine]:
    made = Machine()
    yield made
    made.end()


def end_before_the_election(nodes: CombinedIslands, victim: IslandNode) -> None:
    """The other voters cannot reach each other until the address is gone, so only standbys see the port refuse."""
    others = [node for node in NODES if node != victim.node_id]
    for node, sender in itertools.permutations(others):
        nodes.islands.close_port(node, CONTROLLER_PORT, [sender])
    victim.kill()
    time.sleep(0.4)
    nodes.islands.unplug(victim.node_id)
    time.sleep(0.2)
    for node in others:
        nodes.islands.run(node, "iptables", "-F", "INPUT")


@pytest.mark.parametrize("kind", ["hayward", "java"])
def test_a_refusal_from_before_the_election_saves_the_session(machine: Machine, tmp_path: pathlib.Path, kind: str) -> None:
    with contextlib.ExitStack() as cleanup:
        nodes = CombinedIslands(machine, tmp_path, kind, cleanup)
        topic = nodes.create(list(itertools.permutations(NODES)), "min.insync.replicas=2")
        with Load(nodes, topic, rate=50) as load:
            victim = nodes.leader()
            end_before_the_election(nodes, victim)
            ended_ms = time.time() * 1000
            nodes.controller = nodes.leader()
            fences = wait_until("a broker is fenced", lambda: nodes.fences(0), 60, 0.5)
            assert list(fences) == [victim.node_id]
            if kind == "hayward":
                assert "fencing it now" in nodes.controller.log()
            else:
                assert fences[victim.node_id] - ended_ms > SESSION_MS
            load.goes_on()
            del nodes.brokers[victim.node_id]  # kcat would wait long for its address
