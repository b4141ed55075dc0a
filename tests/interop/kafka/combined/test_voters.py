"""The broker and the voter of a combined node are two processes. What happens to one must not be taken for the state of the other."""
import os
import signal
import time

import pytest

from tests.harness import commands, kafka_jars
from tests.harness.combined import ALIAS, CombinedNode, CombinedNodes
from tests.harness.kafka_3 import hayward
from tests.harness.processes import wait_until
from tests.harness.quorum import fencings
from tests.harness.trio import Load, consume

DEFAULT_SESSION_S, DEFAULT_PATIENCE_S = 9, 3


@pytest.mark.slow
def test_may_stop_counts_the_voter_of_a_frozen_jvm_but_not_its_broker(cluster):
    """The frozen broker stays in the ISR, because its lease and the allowed lag outlast the test."""
    nodes = CombinedNodes(cluster, ["hayward"] * 3, settings={"broker.session.timeout.ms": 600_000, "replica.lag.time.max.ms": 600_000})
    topic, at = nodes.create([(1, 2, 3)], "min.insync.replicas=2"), ("--controller", nodes.controllers)
    for leader in (2, 3):
        commands.run_until(0, "1 can be stopped", "quorum", "may-stop", 1, *at)
        hayward("quorum", "transfer", leader, *at)
        commands.run_until(0, "1 can be stopped", "quorum", "may-stop", 1, *at)
        nodes.nodes[2].pause()
        time.sleep(DEFAULT_PATIENCE_S + 1)
        refusal = hayward("quorum", "may-stop", 1, *at, code=1)
        assert f"{topic}-0" in refusal and "broker 2" in refusal
        assert "1 can be stopped" in hayward("quorum", "may-stop", 1, "--quorum-only", *at)
        assert "2 can be stopped" in hayward("quorum", "may-stop", 2, *at)
        nodes.nodes[2].resume()
    commands.run_until(0, "1 can be stopped", "quorum", "may-stop", 1, *at)


def pause_for_a_second(pid):
    os.kill(pid, signal.SIGSTOP)
    time.sleep(1)
    os.kill(pid, signal.SIGCONT)


@pytest.mark.slow
@pytest.mark.alone
@pytest.mark.parametrize("version, quorum", [(kafka_jars.DEFAULT_VERSION, "dynamic"), (kafka_jars.OLDEST, "static")])
def test_harmless_events_fence_no_healthy_broker_with_the_default_timeouts(cluster, jvm, version, quorum):
    nodes = CombinedNodes(cluster, ["hayward"] * 3, dynamic=quorum == "dynamic", version=version, settings={"broker.heartbeat.interval.ms": None})
    topic, restarted = nodes.create([(1, 2, 3), (2, 3, 1), (3, 1, 2)], "min.insync.replicas=2"), []

    def leader():
        return nodes.nodes[nodes.describe()["leader"]]

    def follower():
        return nodes.nodes[leader().node_id % 3 + 1]

    def restart(node):
        nodes.stop(node.node_id)
        nodes.start(node.node_id)
        restarted.append(node.node_id)
    events = {"a transfer": lambda: hayward("quorum", "transfer", "--controller", nodes.controllers),
              "a pause of a follower's JVM": lambda: pause_for_a_second(follower().process.pid),
              "a pause of the leader's JVM": lambda: pause_for_a_second(leader().process.pid),
              "a pause of the leading child": lambda: pause_for_a_second(leader().child()),
              "a restart of a follower": lambda: restart(follower()),
              "a restart of the leader": lambda: restart(leader())}
    with Load(nodes, topic, rate=50) as load:
        for name, event in events.items():
            event()
            time.sleep(DEFAULT_SESSION_S + 2)  # a lease that is no longer renewed would end in this time
            assert fencings(leader().records(jvm)) == restarted, f"after {name}"
            nodes.wait_in_sync(topic)
            load.goes_on()


def test_auto_join_adds_the_voter_of_a_node_but_not_its_broker(cluster, jvm):
    """The broker's Raft client reads the same setting, and Kafka refuses it on a pure broker."""
    joining = {"controller.quorum.auto.join.enable": "true"}
    nodes = CombinedNodes(cluster, ["hayward"], dynamic=True, settings=joining)
    for number in (2, 3):
        node = CombinedNode(cluster.folder / f"node-{number}", number, settings={**nodes.quorum_properties, **joining})
        nodes.nodes[number] = nodes.brokers[number] = node
        cluster.started.append(node.format(jvm, "--no-initial-controllers"))
    nodes.start(2, 3)
    wait_until(nodes.describe, lambda: set(nodes.describe()["voters"]) == {1, 2, 3})
    assert set(nodes.describe()["observers"]) == {ALIAS + 1, ALIAS + 2, ALIAS + 3}
    nodes.stop(1)  # the only bootstrap server
    assert consume(nodes, nodes.write((2, 3))) == ["kept"]
    assert {voter["voterId"] for record in node.records(jvm, "KRAFT_VOTERS") for voter in record["data"]["voters"]} == {1, 2, 3}
