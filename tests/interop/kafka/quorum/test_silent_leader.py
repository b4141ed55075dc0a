"""Who replaces a frozen leader before the fetch timeout, and who does not. The simulator checks the exact times."""
import subprocess
import time

import pytest

from tests.harness.cpu_waits import Stopwatch
from tests.harness.processes import HAYWARD
from tests.harness.quorum import FAST_FAILOVER, FIRST_ID, Quorum, make
from tests.harness.recovery_guide import kill
from tests.harness.stalls import repeat_after_stall

WITHIN_S = 1  # half of the fetch timeout; the 0.5 s of the manual need fast disks


def freeze_the_leader(quorum):
    """Returns the id of the frozen node, what the others have logged until one of them has led, and how long that took."""
    quorum.wait_caught_up()
    time.sleep(2.2)  # a leader that freezes directly after its election makes the voters more patient
    old = quorum.leader()
    others = {node: len(node.log()) for node in quorum.nodes.values() if node is not old}
    with Stopwatch(others) as watch:
        old.pause()
        quorum.leader(90)
    logged = "".join(node.log()[since:] for node, since in others.items())
    old.resume()
    return old.node_id, logged, watch.own_s


def test_a_frozen_leader_is_replaced_before_the_fetch_timeout(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3)
    broker = cluster.broker(quorum, 7, settings=quorum.quorum_properties)

    def is_replaced_early_each_time():
        # After long delays on a busy machine, the voters rightly wait longer for a minute. A restart makes them forget these.
        kill(*quorum.nodes.values())
        quorum.start()
        for _ in range(2):
            old, logged, took_s = freeze_the_leader(quorum)
            assert f"controller {old} has been silent for" in logged and "starting an election" not in logged, logged
            assert took_s < WITHIN_S, logged
    repeat_after_stall(is_replaced_early_each_time)
    broker.create_topic(jvm, "afterwards")
    assert quorum.check_logs(["afterwards"]) > 0


@pytest.mark.parametrize("kind, own", [("java", {}), ("hayward", {FAST_FAILOVER: "false"}),
                                       ("hayward", {"controller.quorum.fetch.timeout.ms": 2500})], ids=["java", "off", "patient"])
def test_other_leaders_get_the_whole_fetch_timeout(cluster, jvm, kind, own):
    def first_differs(kind, folder, settings, node_id, **options):
        return make(kind, folder, settings={**settings, **(own if node_id == FIRST_ID else {})}, node_id=node_id, **options)
    quorum = Quorum(cluster, jvm, [kind, "hayward", "hayward"], make=first_differs)

    def freeze_the_first():
        quorum.wait_caught_up()
        subprocess.run([HAYWARD, "quorum", "transfer", str(FIRST_ID), "--bootstrap-controller", quorum.bootstrap], timeout=120)
        assert freeze_the_leader(quorum)[0] == FIRST_ID, quorum.logs()
    repeat_after_stall(freeze_the_first, quorum.nodes.values())
    for node in quorum.nodes.values():
        assert f"controller {FIRST_ID} has been silent" not in node.log()


def test_a_cluster_wide_config_turns_fast_failover_off_and_on(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3)
    broker = cluster.broker(quorum, 7, settings=quorum.quorum_properties)

    def switch(value, *change):
        jvm.tool("configs", "--bootstrap-server", broker.bootstrap, "--entity-type", "brokers", "--entity-default", "--alter", *change)
        for node in quorum.nodes.values():
            node.wait_for_log(f"{FAST_FAILOVER} is now {value}")
    switch("false", "--add-config", f"{FAST_FAILOVER}=false")
    _, logged, _ = freeze_the_leader(quorum)
    assert "starting an election" in logged and "has been silent" not in logged, logged
    switch("true", "--delete-config", FAST_FAILOVER)

    def is_replaced_early():
        old, logged, _ = freeze_the_leader(quorum)
        assert f"controller {old} has been silent for" in logged, logged
    repeat_after_stall(is_replaced_early)
