"""Puts a real HAProxy between brokers and controllers, for the time of one mishap. As in a service mesh, the kernel redirects the
connections, so no server needs a restart. Producers and other brokers still reach each broker directly."""
import time
from collections.abc import Mapping, Sequence

from bench.bad_days.cluster import RunningCluster
from bench.bad_days.observation import Observation
from tests.harness.data_center import BROKER_PORT, BROKERS, SPARE, VOTERS
from tests.harness.haproxy import GROUP, Proxy

INBOUND_PORT = 9093


def make_proxy(cluster: RunningCluster, node: int, routes: Mapping[int, str]) -> Proxy:
    proxy = Proxy(cluster.folder, cluster.islands, node, routes)
    cluster.maker.started.append(proxy)
    return proxy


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
    proxies = [make_proxy(cluster, node, {**outbound, INBOUND_PORT: f"127.0.0.1:{BROKER_PORT}"}) for node in brokers]
    redirect(day, proxies, brokers, [
        *(f"-A OUTPUT -p tcp --dport {port} -m owner ! --gid-owner {GROUP} -j REDIRECT" for port in outbound),
        *(f"-A PREROUTING -s {cluster.islands.hosts[node]} -p tcp --dport {BROKER_PORT} -j REDIRECT --to-ports {INBOUND_PORT}"
          for node in VOTERS)])
    return proxies


def proxy_before_controllers(day: Observation) -> list[Proxy]:
    """All brokers reach the controllers through one proxy on another machine. So all heartbeats come from its address."""
    cluster = day.cluster
    routes = voter_routes(cluster)
    proxies = [make_proxy(cluster, SPARE, routes)]
    redirect(day, proxies, BROKERS, [f"-A OUTPUT -p tcp --dport {port} -j DNAT --to-destination {cluster.islands.hosts[SPARE]}" for port in routes])
    return proxies
