"""`hayward replicas` with six unmodified brokers on two sites, a demoted broker, and logs that cannot be copied."""
import subprocess

import pytest

from tests.harness.processes import wait_until, write_properties
from tests.harness.replicas import Replicas
from tests.harness.trio import BROKER, PATIENT_CONTROLLER, Trio

pytestmark = pytest.mark.long
SITES = {1: "a", 2: "a", 3: "b", 4: "b", 5: "a", 6: "b"}


class TwoSites(Trio):
    def __init__(self, cluster, jvm):
        controller = cluster.hayward(settings=PATIENT_CONTROLLER)
        super().__init__(cluster, jvm, controller, prepare=self.prepare)
        for node in (4, 5, 6):
            self.brokers[node] = cluster.broker(controller, node, start=False, settings={**BROKER, "broker.rack": SITES[node]}).start()
        for node in (4, 5, 6):
            self.brokers[node].wait_running()

    @staticmethod
    def prepare(broker):
        broker.settings["broker.rack"] = SITES[broker.node_id]
        write_properties(broker.config, broker.settings)

    def fill(self, topic, partitions, size):
        for partition in range(partitions):
            subprocess.run(["kcat", "-b", self.bootstrap, "-P", "-t", topic, "-p", str(partition)], check=True, timeout=120,
                           input=(b"x" * 9999 + b"\n") * (size // 10_000))

    def delete(self, topic, replicas):
        self.tool("topics", "--delete", "--topic", topic)
        wait_until("no replica is left", lambda: all(broker["replicas"] == 0 for broker in replicas.json("status")["brokers"]))


def a_drain_keeps_two_and_two(replicas, brokers):
    brokers.create([(1, 3, 2, 4)] * 8, "min.insync.replicas=2", name="orders")
    assert "--force accepts this" in replicas("drain 3 6", 1)
    assert {move["weaker"] for move in replicas.json("drain 3 6 --force --dry-run")["plan"]["moves"]} == {True}
    replicas("drain 3")
    brokers.wait_for("orders", lambda partitions: all(each["replicas"] == [1, 6, 2, 4] for each in partitions.values()))
    replicas("restore 3")
    brokers.delete("orders", replicas)


def a_demoted_broker_leads_no_moved_partition(replicas, brokers):
    brokers.create([(2,)] * 10, name="single")
    replicas("demote 3")
    replicas("drain 2")
    brokers.wait_for("single", lambda partitions: all(each["leader"] not in (None, 2, 3) for each in partitions.values()))
    replicas("restore 2")
    replicas("restore 3")
    brokers.delete("single", replicas)


def damaged_logs_do_not_hold_up_the_others(replicas, brokers):
    brokers.create([(4,)] * 2, name="damaged")
    brokers.fill("damaged", 2, 3_000_000)
    for segment in brokers.brokers[4].folder.glob("*/damaged-[01]/*.log"):
        with open(segment, "r+b") as file:
            file.seek(1000)
            file.write(b"damage")
    brokers.create([(4,)] * 2, name="sound")
    brokers.fill("sound", 2, 2_000_000)
    with replicas.start("drain 4 --rate 2MB") as drain:
        try:
            brokers.wait_for("sound", lambda partitions: all(4 not in each["replicas"] for each in partitions.values()), 240)
            assert [move["topic"] for move in replicas.json("status")["moves"]] == ["damaged"] * 2
            replicas("cancel")
            assert "has not gained on its leader for a minute" in drain.communicate(timeout=120)[0]
        finally:
            drain.kill()
    assert replicas.json("status")["throttles"] == []


def test_no_move_weakens_a_partition_or_holds_up_the_others(cluster, jvm):
    brokers = TwoSites(cluster, jvm)
    replicas = Replicas(jvm, brokers.bootstrap, cluster.folder)
    for step in (a_drain_keeps_two_and_two, a_demoted_broker_leads_no_moved_partition, damaged_logs_do_not_hold_up_the_others):
        step(replicas, brokers)
