"""A static quorum of three voters, of which one stops and is refilled."""
from tests.compatibility.directories import VOTER_PORTS
from tests.compatibility.lines import json_page, page_with, run, run_until
from tests.compatibility.refilled import started, voter
from tests.harness.processes import free_port


def observe(folder):
    ports, http_ports = ({node: free_port() for node in VOTER_PORTS} for _ in range(2))
    first, second, third = (voter(folder, ports, node, {"hayward.http.listener": f"127.0.0.1:{http_ports[node]}"}) for node in ports)
    http_port = http_ports[first.node_id]
    quorum, refill = ("--controller", f"{first.bootstrap},{second.bootstrap}", "--json"), ("-c", third.config, "--json")
    yield from run("quorum refill: no settings", "-c", folder / "missing", "--json")
    yield from run("quorum refill: no leader", *refill, "--timeout-ms", 50)
    with started(first):
        page_with(http_port, "", "/readyz", 503)
        yield "route /readyz = 503"
        for path in ("/topics.json", "/topic.json?name=orders", "/offline.json"):
            yield from json_page(http_port, "error", path, 503)
        with started(second, third):
            page_with(http_port, "", "/may-stop")
            yield "route /may-stop = 200"
            yield from run("quorum refill: the voter runs", *refill)
            yield f"exit run: SIGTERM = {third.stop()}"
            yield from run_until(1, "quorum status: a voter is down", *quorum)
            yield from run_until(1, "quorum replication: a voter is down", *quorum)
            yield from run_until(0, "quorum refill: a dry run", *refill, "--dry-run")
            yield from run_until(0, "quorum refill: a stopped voter", *refill)
            blocked = voter(folder / "blocked", ports, third.node_id, {"log.dirs": third.config / "data"})
            yield from run_until(1, "quorum refill: the directory cannot be created", "-c", blocked.config, "--json")
