"""A restarted voter has a new address, which the other voters do not know yet."""
from tests.harness.http_quorum import Http
from tests.harness.processes import free_port, wait_until, write_properties


def test_a_voter_is_ready_only_when_the_leader_can_reach_it(cluster):
    http = Http(cluster, None, 3)
    http.wait_for("/readyz", 200)
    voter = next(node for node in http.quorum.nodes.values() if node is not http.quorum.leader())
    known = f"CONTROLLER://{voter.bootstrap}"
    voter.stop()
    write_properties(voter.config, {**voter.settings, "listeners": f"CONTROLLER://127.0.0.1:{free_port()}", "advertised.listeners": known})
    voter.start()
    wait_until(voter.log, lambda: "the leader has not reached this node yet" in http.get(voter.node_id, "/readyz")[1], 50)

    voter.stop()
    write_properties(voter.config, voter.settings)
    voter.start().wait_ready()
    http.wait_for("/readyz", 200, timeout=50)  # after a minute, it would be ready anyway
