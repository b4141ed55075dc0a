"""Puts a real HAProxy between brokers and controllers, for the time of one mishap. As in a service mesh, the kernel redirects the
connections, so no server needs a restart. Producers and other brokers still reach each broker directly."""
import pathlib
import subprocess
import time
from collections.abc import Mapping, Sequence
from typing import Any

from bench.bad_days.cluster import RunningCluster
from bench.bad_days.observation import Observation
from tests.harness import processes
from tests.harness.data_center import BROKER_PORT, BROKERS, SPARE, VOTERS

INBOUND_PORT = 9093
GROUP = 4242  # the kernel knows the proxy's own connections by this group id, and does not redirect them
DOWN_S = 1
# Kafka's connections never end by themselves, so after a reload the old process must close them. The other timeouts are Debian's.
HEAD = f"""global
  gid {GROUP}
  maxconn 200
  hard-stop-after 1s
defaults
  mode tcp
  timeout connect 5s
  timeout client 50s
  timeout server 50s
"""


class Proxy(processes.Process):
    """Runs on the machine of `node`. `routes` has a target for each port on which it listens."""

    is_hayward = False
    process: Any

    def __init__(self, cluster: RunningCluster, node: int, routes: Mapping[int, str]) -> None:
        super().__init__("haproxy", cluster.folder / f"proxy-{node}")
        self.islands, self.node, self.port_count = cluster.islands, node, len(routes)
        self.config: pathlib.Path = self.folder / "haproxy.cfg"
        self.config.write_text(HEAD + "".join(f"listen port-{port}\n  bind :{port}\n  server only {to}\n" for port, to in routes.items()))
        cluster.maker.started.append(self)

    def command(self) -> list[str]:
        return [*self.islands.inside[self.node], "haproxy", "-db", "-f", str(self.config)]

    def start_and_wait(self) -> None:
        def listens() -> bool:
            return bool(self.islands.run(self.node, "ss", "-Hltnp").count(f"pid={self.process.pid},") >= self.port_count)
        self.start()
        processes.wait_until(self.log, listens)

    def reload(self) -> None:
        """A new process takes over the ports, so no connection is refused."""
        old = self.process
        with self.log_path.open("a") as log:
            self.process = subprocess.Popen([*self.command(), "-sf", str(old.pid)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        old.wait(60)

    def restart(self) -> None:
        self.stop()
        time.sleep(DOWN_S)
        self.start_and_wait()


def voter_routes(cluster: RunningCluster) -> dict[int, str]:
    return {port: f"{cluster.islands.hosts[node]}:{port}" for node, port in cluster.quorum.ports.items()}


def redirect(day: Observation, proxies: Sequence[Proxy], brokers: Sequence[int], rules: Sequence[str]) -> None:
    """Rules apply only to new connections, so the open ones are reset."""
    islands = day.cluster.islands

    def set_rules(chosen: Sequence[str]) -> None:
        for node in brokers:
            islands.run(node, "iptables-restore", stdin="\n".join(["*nat", *chosen, "COMMIT", ""]))
            islands.reset(node, [islands.hosts[voter] for voter in VOTERS])
    for proxy in proxies:
        day.cleanup.callback(proxy.kill)
        proxy.start_and_wait()
    day.cleanup.callback(set_rules, [])
    set_rules(rules)
    time.sleep(3)  # until each broker has sent a heartbeat through the proxy
    assert all(islands.connections(proxy.node, [islands.hosts[voter] for voter in VOTERS]) for proxy in proxies), "a proxy is not used"


def sidecars(brokers: Sequence[int], day: Observation) -> list[Proxy]:
    """Each of these brokers gets a proxy on its own machine, which carries both directions between it and the controllers."""
    cluster = day.cluster
    outbound = voter_routes(cluster)
    proxies = [Proxy(cluster, node, {**outbound, INBOUND_PORT: f"127.0.0.1:{BROKER_PORT}"}) for node in brokers]
    redirect(day, proxies, brokers, [
        *(f"-A OUTPUT -p tcp --dport {port} -m owner ! --gid-owner {GROUP} -j REDIRECT" for port in outbound),
        *(f"-A PREROUTING -s {cluster.islands.hosts[node]} -p tcp --dport {BROKER_PORT} -j REDIRECT --to-ports {INBOUND_PORT}"
          for node in VOTERS)])
    return proxies


def proxy_before_controllers(day: Observation) -> list[Proxy]:
    """All brokers reach the controllers through one proxy on another machine. So all heartbeats come from its address."""
    cluster = day.cluster
    routes = voter_routes(cluster)
    proxies = [Proxy(cluster, SPARE, routes)]
    redirect(day, proxies, BROKERS, [f"-A OUTPUT -p tcp --dport {port} -j DNAT --to-destination {cluster.islands.hosts[SPARE]}" for port in routes])
    return proxies
