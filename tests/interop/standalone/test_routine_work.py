"""Routine work that loses no committed record. None of the guards against lost disks may stand in its way."""
from tests.harness import one_step, wire
from tests.harness.processes import free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward, kill, log_bytes, lose, set_epoch


def expect_health(quorum):
    quorum.wait_caught_up()

    def status():
        return hayward("quorum", "status", "--bootstrap-controller", quorum.bootstrap)
    wait_until(status, lambda: status().returncode == 0, 60, 0.2)
    assert "two histories" not in quorum.logs(10**6)


def test_a_static_quorum_with_bootstrap_servers_is_recovered_at_a_high_epoch(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, start=False)
    quorum.extra["controller.quorum.bootstrap.servers"] = quorum.bootstrap
    for node in quorum.voters:
        quorum.nodes[node] = quorum.new(node, "hayward")
        set_epoch(quorum.nodes[node], 9000, quorum.voters)
    assert quorum.start().wait_caught_up()["epoch"] > 9000
    leader = quorum.leader()
    wait_until(leader.log, lambda: b"metadata.version" in log_bytes(leader.data))
    kill(*quorum.nodes.values())
    copy = one_step.take_copy(cluster.folder, leader)
    lose(*quorum.nodes.values())

    one_step.recover(quorum, copy, " --without-brokers all")
    one_step.start_all(quorum)
    expect_health(quorum)
    assert quorum.describe()["epoch"] > 11000


def test_the_log_goes_on_growing_after_the_brokers_of_an_earlier_cluster_have_run(cluster):
    node = cluster.hayward()

    def described():
        return wire.described(wire.ask(node.port, wire.describe_quorum()))
    epoch = wait_until(node.log, lambda: described()["high_watermark"] > 0 and described()["epoch"])

    def old_broker_is_reported():
        wire.ask(node.port, wire.fetch(1, epoch, 10**6, max_wait_ms=1))
        return "lost metadata" in node.log()
    wait_until(node.log, old_broker_is_reported, 60, 0.1)
    end = described()["high_watermark"]
    wait_until("there are no-op records", lambda: described()["high_watermark"] > end + 2, 60, 0.2)


def test_a_new_quorum_heals_when_its_wrong_port_is_corrected(cluster):
    """Two leaders write a first batch that nobody fetches. The earlier batch prevails."""
    wrong = {"advertised.listeners": f"CONTROLLER://127.0.0.1:{free_port()}"}
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=wrong)
    leaders = []
    for _ in range(2):
        leaders.append(wait_until(quorum.logs, lambda: next((n for n, p in quorum.living().items() if log_bytes(p.data)), None)))
        kill(quorum.nodes[leaders[-1]])
    kill(*quorum.living().values())
    first_batch, replaced = (log_bytes(quorum.nodes[node].data) for node in leaders)
    assert not replaced.startswith(first_batch)

    quorum.extra = {}
    for node in quorum.voters:
        quorum.nodes[node] = quorum.new(node, "hayward")
    quorum.start(*(node for node in quorum.voters if node != leaders[1])).wait_caught_up()
    quorum.start(leaders[1])
    expect_health(quorum)
    wait_until(quorum.logs, lambda: log_bytes(quorum.nodes[leaders[1]].data).startswith(first_batch))
