"""`hayward replicas elect` with unmodified brokers. Brokers 1, 2 and 3 die in turn with 10, 60 and 70 records, and 3 never returns.
Each topic adds one difficulty. They share the outage, because brokers start slowly."""
import json
import shutil
import subprocess
import time
from typing import Any

import pytest

from tests.harness import wire
from tests.harness.cluster import Cluster
from tests.harness.commands import run_until
from tests.harness.processes import wait_until
from tests.harness.replicas import Replicas
from tests.harness.trio import PATIENT_CONTROLLER, Trio, consume

TOPICS = ("orders", "diverged", "moving", "unregistered")


def produce(trio: Trio, node: int, topic: str, values: range, acks: int = -1) -> None:
    subprocess.run(["kcat", "-P", "-b", trio.brokers[node].bootstrap, "-t", topic, "-X", f"acks={acks}"],
                   input="".join(f"{value}\n" for value in values), text=True, check=True, timeout=120)


def produce_everywhere(trio: Trio, leader: int, values: range) -> None:
    for topic in TOPICS:
        trio.wait_for(topic, lambda parts: parts[0]["leader"] == leader)
        produce(trio, leader, topic, values)


def kill_first_leader_with_a_tail(trio: Trio) -> None:
    for node in (2, 3):
        trio.brokers[node].pause()
    # A fetch that is still waiting can take the first records along, but no further fetch follows.
    produce(trio, 1, "diverged", range(10, 11), acks=1)
    time.sleep(0.5)
    produce(trio, 1, "diverged", range(1000, 1100), acks=1)
    trio.kill(1)
    for node in (2, 3):
        trio.brokers[node].resume()


def expect_sixty_records(trio: Trio, topic: str, replicas: list[int]) -> None:
    trio.wait_for(topic, lambda parts: parts[0]["replicas"] == replicas and sorted(parts[0]["isr"]) == [1, 2])
    wait_until(lambda: f"{topic}: {consume(trio, topic)}", lambda: set(map(int, consume(trio, topic))) == set(range(60)), 60, 0.2)


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_the_most_complete_replica_is_elected(cluster: Cluster, jvm: Any, kind: str) -> None:
    controller = getattr(cluster, kind)(settings=PATIENT_CONTROLLER)
    trio = Trio(cluster, jvm, controller, {"replica.fetch.wait.max.ms": 100})
    replicas = Replicas(jvm, trio.bootstrap, cluster.folder)
    for topic in TOPICS:
        trio.create([(1, 2, 3)], "min.insync.replicas=1", name=topic)
    produce_everywhere(trio, 1, range(10))
    kill_first_leader_with_a_tail(trio)
    produce_everywhere(trio, 2, range(10, 60))
    trio.kill(2)
    produce_everywhere(trio, 3, range(60, 70))
    trio.kill(3)
    trio.start(1, 2)
    trio.wait_for("orders", lambda parts: parts[0]["leader"] is None)
    port = int(trio.brokers[1].bootstrap.rsplit(":", 1)[1])
    assert wire.ask(port, wire.reassign("moving", [1, 3]), 60)  # Kafka's tool refuses a fenced broker

    for command, missing in ((["status"], "first start broker 3 with"), (["explain", "orders"], "Start broker 3")):
        advice = run_until(0, missing, *command, "--controller", controller.bootstrap).stdout
        assert advice.index(missing) < advice.index("`hayward replicas elect")

    printed = replicas.follow("elect", TOPIC="orders")
    for line in ("broker 1 ends at offset 10 in leader epoch 0", "broker 2 ends at offset 60 in leader epoch 1", "broker 3 is missing"):
        assert line in printed
    expect_sixty_records(trio, "orders", [1, 2, 3])
    assert kind == "java" or 'ElectLeaders by "User:ANONYMOUS", client "hayward-replicas-elect"' in controller.log()

    done = replicas.json("elect --topic diverged --topic moving")
    assert [(each["result"], each["leader"]) for each in done["results"]] == [("elected", 2)] * 2
    longer = done["plan"]["elections"][0]["replicas"][0]
    assert (longer["end_offset"], longer["leader_epoch"]) == (111, 0) and longer["discarded_offsets"] in (100, 101)
    expect_sixty_records(trio, "diverged", [1, 2, 3])
    expect_sixty_records(trio, "moving", [1, 3, 2])
    assert "removing: 2." in trio.tool("reassign-partitions", "--list").out

    jvm.tool("cluster", "unregister", "--bootstrap-server", trio.bootstrap, "--id", 3)
    assert "lowers the replication factor" in replicas("elect", 1)
    replicas("elect --force")
    expect_sixty_records(trio, "unregistered", [1, 2])
    assert "No partition is offline" in replicas("elect")


@pytest.mark.slow
def test_an_empty_disk_is_not_elected_after_a_power_cut(cluster: Cluster, jvm: Any) -> None:
    trio = Trio(cluster, jvm, cluster.hayward(settings=PATIENT_CONTROLLER), {"log.flush.start.offset.checkpoint.interval.ms": 100})
    for topic, nodes in (("orders", (1, 2, 3)), ("expired", (1, 2, 3)), ("pair", (1, 2))):
        trio.create([nodes], f"min.insync.replicas={len(nodes)}", name=topic)
        produce(trio, 1, topic, range(60))
    offsets = cluster.folder / "offsets.json"
    offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": "expired", "partition": 0, "offset": 60}]}))
    trio.tool("delete-records", "--offset-json-file", offsets)
    checkpoints = list(trio.brokers[2].folder.glob("*/log-start-offset-checkpoint"))
    wait_until("broker 2 has stored the new start", lambda: any("expired 0 60" in path.read_text() for path in checkpoints), 90)
    trio.kill(2)  # first, so that broker 1 is the last leader of the pair
    trio.wait_for("pair", lambda parts: parts[0]["isr"] == [1])
    trio.kill(1, 3)
    run_until(0, "brokers 1, 2 and 3 are fenced", "status", "--controller", trio.controller.bootstrap)
    for directory in trio.brokers[1].settings["log.dirs"].split(","):
        shutil.rmtree(directory)
    trio.brokers[1].format(jvm)
    trio.start(1, 2)
    for topic, missing in (("orders", "Start broker 3"), ("pair", "Restart broker 1 with its missing disk")):
        advice = run_until(0, missing, "explain", topic, "--controller", trio.controller.bootstrap).stdout
        assert advice.index(missing) < advice.index("`hayward replicas elect")

    done = Replicas(jvm, trio.bootstrap, cluster.folder).json("elect")
    assert [(each["result"], each["leader"]) for each in done["results"]] == [("elected", 2)] * 3
    expect_sixty_records(trio, "pair", [1, 2])
    trio.tool("configs", "--alter", "--topic", "orders", "--add-config", "min.insync.replicas=2")
    produce(trio, 2, "orders", range(1))  # the high watermark moves only with enough replicas
    expect_sixty_records(trio, "orders", [1, 2, 3])
