"""Nodes and requests that do not belong to a healthy quorum. They must not stop it, or make it advise a recovery."""
from tests.harness import wire
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum


def epoch_of(controller):
    def leads():
        answer = wire.ask(controller.port, wire.describe_quorum())
        return answer and wire.described(answer)["error"] == 0 and wire.described(answer)["epoch"]
    return wait_until(controller.log, leads)


def test_a_stray_standalone_controller_does_not_stop_the_voters(cluster):
    stray = cluster.hayward(name="stray", node_id=3004)
    while epoch_of(stray) < 20:
        stray.kill()
        stray.start()
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True)
    quorum.wait_caught_up()

    # The first voter to return finds no other node than the stray.
    quorum.extra["controller.quorum.bootstrap.servers"] = f"{quorum.bootstrap},{stray.bootstrap}"
    for node in quorum.voters:
        quorum.nodes[node].kill()
        quorum.nodes[node] = quorum.new(node, "hayward")
    quorum.start(3001).nodes[3001].wait_for_log("controller 3004")
    quorum.start(3002, 3003).wait_caught_up()

    old = quorum.leader()
    old.kill()
    quorum.start(old.node_id).wait_caught_up()
    for node in quorum.nodes.values():
        assert "following controller 3004" not in node.log() and "two histories" not in node.log(), quorum.logs()
