"""Real brokers and clients show that those whom `hayward status` names below the minimum ISR are really stopped."""
import subprocess

import pytest

from tests.harness.commands import run_until
from tests.harness.processes import wait_until
from tests.harness.trio import BROKER, PATIENT_CONTROLLER

pytestmark = pytest.mark.slow


def test_consumers_groups_and_transactions_stop_below_the_minimum_isr(cluster, jvm):
    controller = cluster.hayward(settings={**PATIENT_CONTROLLER, "min.insync.replicas": 2})
    settings = {**BROKER, "offsets.topic.replication.factor": 2, "transaction.state.log.replication.factor": 2,
                "transaction.state.log.min.isr": 2, "group.initial.rebalance.delay.ms": 0}
    stays, stops = (cluster.broker(controller, node, settings=settings) for node in (1, 2))
    for topic, replicas in ("orders", "1:2"), ("single", "1"):
        jvm.tool("topics", "--bootstrap-server", stays.bootstrap, "--create", "--topic", topic, "--replica-assignment", replicas)

    def kcat(*arguments, records="", seconds=90):
        return subprocess.run(["timeout", "-s", "KILL", str(seconds), "kcat", "-b", stays.bootstrap, *arguments],
                              input=records, text=True, capture_output=True)

    def read(topic):
        done = kcat("-C", "-t", topic, "-e")
        assert done.returncode == 0, done
        return done.stdout.split()

    def read_in_group(name, **options):
        return kcat("-G", name, "-X", "auto.offset.reset=earliest", "-d", "cgrp", "-u", "-c", "1", "single", **options)

    def transact(name, **options):
        return kcat("-P", "-t", "single", "-X", f"transactional.id={name}", "-m", "60", "-d", "eos", records="a\n", **options)

    assert transact("before").returncode == 0 and read_in_group("before").stdout == "a\n"
    stops.stop()
    told = run_until(0, "In __transaction_state, this stops transactions", "status", "--controller", controller.bootstrap).stdout
    assert "Consumers get no new records there, even those written with acks=1" in told and "the rebalances of groups" in told

    assert kcat("-P", "-t", "orders", "-X", "acks=1", records="1\n2\n3\n").returncode == 0
    assert "Not enough in-sync replicas" in kcat("-P", "-t", "orders", "-X", "acks=all", "-X", "retries=0", records="4\n").stderr
    assert read("orders") == []
    # Kafka asks for no more replicas than there are, so this topic is healthy. Still, its groups and transactions stop.
    assert kcat("-P", "-t", "single", "-X", "acks=all", records="b\n").returncode == 0 and read("single") == ["a", "b"]
    for done in read_in_group("during", seconds=6), transact("during", seconds=6):
        assert done.returncode != 0 and done.stdout == "" and "Coordinator not available" in done.stderr, done.stderr

    stops.start()
    wait_until("the records can be read", lambda: read("orders") == ["1", "2", "3"], 120, 0.5)
    assert transact("after").returncode == 0 and read_in_group("after").stdout == "a\n"
