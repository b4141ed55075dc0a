"""Three combined nodes with Kafka's default timeouts, each in a network namespace of its own, as in containers."""
import contextlib
import pathlib

from tests.harness import wire
from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNode, CombinedNodes
from tests.harness.islands import Islands
from tests.harness.machine import Machine
from tests.harness.processes import wait_until
from tests.harness.trio import BROKER

NODES = (1, 2, 3)
CONTROLLER_PORT = 9093


class IslandNode(CombinedNode):
    def __init__(self, folder: pathlib.Path, node: int, kind: str, islands: Islands) -> None:
        self.host, self.inside = islands.hosts[node], islands.inside[node]
        super().__init__(folder, node, CONTROLLER_PORT, kind=kind)
        self.configure({**dict.fromkeys(BROKER), "listeners": f"PLAINTEXT://{self.bootstrap},CONTROLLER://{self.controller_address}",
                        "controller.quorum.voters": ",".join(f"{each}@{islands.hosts[each]}:{CONTROLLER_PORT}" for each in NODES)})

    @property
    def bootstrap(self) -> str:
        return f"{self.host}:{self.port}"

    @property
    def controller_address(self) -> str:
        return f"{self.host}:{self.controller_port}"

    def command(self) -> list[str]:
        return [*self.inside, *super().command()]


class CombinedIslands(CombinedNodes):
    """Runs until `cleanup` is closed."""

    def __init__(self, machine: Machine, folder: pathlib.Path, kind: str, cleanup: contextlib.ExitStack) -> None:
        self.jvm, self.islands, cluster = machine.jvm, Islands(NODES), Cluster(folder, machine.jvm)
        cleanup.callback(self.islands.end)
        cleanup.callback(cluster.end)
        self.nodes = {node: IslandNode(folder / f"node-{node}", node, kind, self.islands) for node in NODES}
        self.brokers, self.controller = dict(self.nodes), self.nodes[1]
        cluster.started += [node.format(self.jvm) for node in self.nodes.values()]
        self.start(*NODES)

    def leader(self) -> IslandNode:
        def leads(node: IslandNode) -> bool:
            answer = node.alive() and wire.ask(node.controller_port, wire.describe_quorum(), 5, node.host)
            return bool(answer and wire.described(answer)["error"] == 0)
        found: IslandNode = wait_until("a node leads", lambda: next(filter(leads, self.nodes.values()), None), 60, 0.1)
        return found
