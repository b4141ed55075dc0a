"""Puts HAProxy on a broker's machine for one round. As in a service mesh, the kernel redirects the connections, so the broker
needs no restart, and has no proxy in the other rounds."""
import contextlib
import time

from tests.harness.haproxy import GROUP, Proxy
from tests.harness.processes import wait_until
from tests.interop.systems.drill.site import BROKER_PORT, CONTROLLER_PORT, RECOVERY_S

INBOUND_PORT, FIRST_OUTBOUND_PORT = 15000, 15001
HEARTBEAT_S = 2


class Sidecar:
    """During a `with` block, it carries all that the node sends to controllers, and all that the voters' machines send to its
    broker. With `carries_clients`, it also carries what anybody else sends to that broker."""

    def __init__(self, site, node, carries_clients):
        self.site, self.node, self.cleanup = site, node, contextlib.ExitStack()
        self.senders = ["0.0.0.0/0"] if carries_clients else [voter.host for voter in site.voters]
        self.outbound = dict(enumerate((voter.host for voter in site.voters), FIRST_OUTBOUND_PORT))
        routes = {port: f"{host}:{CONTROLLER_PORT}" for port, host in self.outbound.items()}
        self.proxy = Proxy(site.folder, site.islands, node.node_id, {**routes, INBOUND_PORT: f"{node.host}:{BROKER_PORT}"})

    def __enter__(self):
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(self.proxy.kill)
            self.proxy.start_and_wait()
            cleanup.callback(self.end_redirection)
            self.redirect()
            self.wait_until_used()
            self.cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_):
        self.cleanup.close()

    def restart(self):
        self.proxy.restart()
        self.wait_until_used()

    def end_redirection(self):
        """Without any rule, the kernel would stop translating the open connections, and their peers would not learn of their end."""
        for chain in ("OUTPUT", "PREROUTING"):
            self.site.islands.run(self.node.node_id, "iptables", "-t", "nat", "-I", chain, "-j", "RETURN")

    def sockets(self, condition, *options):
        return self.site.islands.run(self.node.node_id, "ss", "-HOtn", *options, "state", "established", condition).splitlines()

    def redirect(self):
        """Rules apply only to new connections, so the open ones are reset."""
        targets = {INBOUND_PORT: (self.node.host, BROKER_PORT), **{port: (host, CONTROLLER_PORT) for port, host in self.outbound.items()}}
        rules = [
            *(f"-A OUTPUT -d {host} -p tcp --dport {port} -m owner ! --gid-owner {GROUP} -j REDIRECT --to-ports {own}"
              for own, (host, port) in targets.items()),
            *(f"-A PREROUTING -s {sender} -p tcp --dport {BROKER_PORT} -j REDIRECT --to-ports {INBOUND_PORT}" for sender in self.senders)]
        self.site.islands.run(self.node.node_id, "iptables-restore", stdin="\n".join(["*nat", *rules, "COMMIT", ""]))
        senders = " or ".join(f"dst {sender}" for sender in self.senders)
        self.sockets(f"dport = :{CONTROLLER_PORT} or ( sport = :{BROKER_PORT} and ( {senders} ) )", "--kill")

    def wait_until_used(self):
        """A broker has one connection for fetches, and one for heartbeats. These look like its other ones, so the time of one
        heartbeat must pass too. Only Hayward's voters connect to a broker."""
        is_watched = any(node.release for node in self.site.voters)

        def is_used():
            outbound = [line for line in self.sockets(f"dport = :{CONTROLLER_PORT}", "--processes") if "haproxy" in line]
            voters = " or ".join(f"dst {host}" for host in self.outbound.values())
            return len(outbound) >= 2 and (not is_watched or self.sockets(f"sport = :{INBOUND_PORT} and ( {voters} )"))
        time.sleep(HEARTBEAT_S)
        wait_until(lambda: f"{self.node.name} uses its proxy: {self.sockets('', '--processes')}", is_used, RECOVERY_S, 0.2)
