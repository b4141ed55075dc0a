"""A controller accepts the SCRAM users in its own files before it has caught up. The cluster has the last word."""
import contextlib
import subprocess

from tests.harness.login import API_VERSIONS, CLOSED, Connection, login_settings, request, scram
from tests.harness.processes import CLUSTER_ID, HAYWARD, wait_until


def users(**passwords):
    return [flag for name, password in passwords.items()
            for flag in ("--add-scram", f'SCRAM-SHA-256=[name={name},password={password},salt="c2FsdHNhbHRz"]')]


def test_a_login_that_the_cluster_would_refuse_ends_when_the_node_has_caught_up(cluster):
    settings = login_settings("node", "SCRAM-SHA-256")
    leader = cluster.hayward(start=False, format=False, settings=settings)
    leader.format(*users(node="node-pw", same="pw", changed="another"))
    node = cluster.hayward(start=False, format=False, name="new", node_id=3001, settings={**settings, **leader.quorum_properties})
    subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", node.config, "--no-initial-controllers",
                    *users(same="pw", changed="pw", unknown="pw")], check=True, capture_output=True)
    node.start().wait_ready()
    with contextlib.ExitStack() as stack:
        clients = {name: stack.enter_context(Connection(node.port, 60)) for name in ("same", "changed", "unknown")}

        def served():
            return [name for name, client in clients.items() if client.ask(request(API_VERSIONS, 0)) != CLOSED]

        for name, client in clients.items():
            assert scram(client, user=name, password="pw")[0] == "complete"
        assert served() == list(clients)
        leader.start()
        wait_until("only the cluster's user is served", lambda: served() == ["same"], 60, 0.1)
    node.wait_for_log("with a credential that differs from the cluster's")
