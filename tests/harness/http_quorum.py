"""A quorum whose nodes serve their HTTP pages."""
from tests.harness import quorum, scrape
from tests.harness.processes import free_port, wait_until


class Http:
    """A quorum of Hayward's controllers with the HTTP port of each node."""

    def __init__(self, cluster, jvm, count):
        self.ports = {}
        self.quorum = quorum.Quorum(cluster, jvm, ["hayward"] * count, dynamic=True, make=self.make)

    def make(self, kind, folder, settings, node_id, **options):
        self.ports[node_id] = free_port()
        own = {"hayward.http.listener": f"127.0.0.1:{self.ports[node_id]}"}
        return quorum.make(kind, folder, settings={**settings, **own}, node_id=node_id, **options)

    def get(self, node, path):
        return scrape.get(self.ports[node], path)

    def statuses(self, path):
        return {node: self.get(node, path) for node in self.quorum.living()}

    def wait_for(self, path, status, timeout=60):
        wait_until(lambda: f"{path} is {status} everywhere: {self.statuses(path)}",
                   lambda: all(found == status for found, _ in self.statuses(path).values()), timeout, 0.1)
