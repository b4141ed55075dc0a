"""`hayward replicas elect` chooses a replica that has the records of transactions, but not their markers (KAFKA-20716).
Broker 1 leads and never returns, broker 2 stops before the markers, and broker 3 coordinates the transactions."""
import re
import shlex
import subprocess
from typing import Any

import confluent_kafka
import pytest

from tests.harness import kafka_jars
from tests.harness.cluster import Cluster
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.replicas import Replicas
from tests.harness.trio import PATIENT_CONTROLLER, Trio, consume

PATIENCE_S = 120
REPEATS_MARKERS = "4.2.2"  # see test_skipped_markers.py
TOPICS = (
    "whole",      # the follower has the marker
    "lost",       # only the old leader has it
    "-dashed",    # the same, with a name that looks like a flag
    "by-hand",    # the same, for the steps of the guide
    "continued",  # the same, but the producer goes on
    "open",       # the producer commits after the election
    "offline",    # the producer commits while the partition has no leader
)


def transactional_producer(trio: Trio, name: str) -> confluent_kafka.Producer:
    return confluent_kafka.Producer({"bootstrap.servers": trio.brokers[3].bootstrap, "transactional.id": name,
                                     "transaction.timeout.ms": 600_000, "log_level": 0})


def write(producer: confluent_kafka.Producer, topic: str, value: str) -> None:
    producer.begin_transaction()
    producer.produce(topic, value)
    assert producer.flush(PATIENCE_S) == 0


@pytest.mark.slow
@pytest.mark.parametrize("version", [kafka_jars.DEFAULT_VERSION, REPEATS_MARKERS])
def test_the_advice_ends_only_transactions_that_hang(cluster: Cluster, jvm: Any, version: str) -> None:
    controller = cluster.hayward(start=False, format=False, settings=PATIENT_CONTROLLER)
    jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", controller.config, "--standalone", "--release-version", "4.2")
    trio = Trio(cluster, jvm, controller.start().wait_ready(), {"transaction.state.log.num.partitions": 1}, version=version)
    trio.create([(3,)], name="__transaction_state")
    producers = {}
    for topic in TOPICS:
        trio.tool("topics", "--create", f"--topic={topic}", "--replica-assignment", "1:2")
        producers[topic] = transactional_producer(trio, topic)
    for topic, producer in producers.items():
        producer.init_transactions(PATIENCE_S)
        write(producer, topic, "first")

    def read(topic: str, level: str = "read_committed") -> list[str]:
        return consume(trio.brokers[3], topic, "-X", f"isolation.level={level}", "-X", "fetch.wait.max.ms=10")

    def expect(topic: str, *values: str) -> None:
        wait_until(lambda: f"{topic} has {values}, and not {read(topic)}", lambda: read(topic) == list(values))

    def commit(topic: str) -> None:
        producers[topic].commit_transaction(PATIENCE_S)

    commit("whole")
    expect("whole", "first")
    trio.stop(2)
    for topic in ("lost", "-dashed", "by-hand", "continued"):
        commit(topic)
        expect(topic, "first")
    trio.stop(1)
    trio.wait_for("offline", lambda parts: parts[0]["leader"] is None)
    commit("offline")
    trio.start(2)

    replicas = Replicas(jvm, trio.bootstrap, cluster.folder)
    assert "transaction" not in replicas("elect --topic whole")
    printed = replicas("elect")
    advice = {topic: rest for topic, *rest in re.findall(
        r"Warning: (\S+)-0 has an open transaction of producer (\d+) at offset 0,.*\n.*\n +kafka-transactions.sh (.*)\n"
        r".*even if they were committed:\n +kafka-transactions.sh (.*)\n", printed)}
    hanging = {"lost", "-dashed", "by-hand", "continued"} | (set() if version == REPEATS_MARKERS else {"offline"})
    assert hanging | {"open"} == advice.keys() - ({"offline"} - hanging)  # a repeated marker can come before the question

    def is_listed(topic: str) -> bool:
        producer, find, _ = advice[topic]
        return bool(re.search(rf"^{topic}\s+0\s+{producer}\s", jvm.tool("transactions", *shlex.split(find)).out, re.M))
    assert set(filter(is_listed, advice)) == hanging
    assert advice["lost"][0] in re.search(r"^lost\s.*", trio.tool("transactions", "list").out, re.M)[0].split()
    assert "lost" not in trio.tool("transactions", "find-hanging", "--topic", "lost").out  # the default timeout hides it

    commit("open")
    subprocess.run(["kcat", "-P", "-b", trio.brokers[2].bootstrap, "-t", "lost"], input=b"plain\n", check=True, timeout=PATIENCE_S)
    assert (read("lost"), read("lost", "read_uncommitted")) == ([], ["first", "plain"])
    for topic in hanging - {"continued", "by-hand"}:
        jvm.tool("transactions", *shlex.split(advice[topic][2]))
    expect("lost", "plain")
    replicas.follow("find-hanging", TOPIC="by-hand")
    replicas.follow("abort", TOPIC="by-hand", PARTITION=0, OFFSET=0)

    for topic, producer in producers.items():
        write(producer, topic, "last")
        commit(topic)
    expect("lost", "plain", "last")
    for topic in set(TOPICS) - {"lost"}:
        expect(topic, *([] if topic in hanging - {"continued"} else ["first"]), "last")


@pytest.mark.slow
def test_find_hanging_lists_a_healthy_transaction_while_its_coordinator_is_offline(cluster: Cluster, jvm: Any) -> None:
    """This is why the advice begins with __transaction_state."""
    trio = Trio(cluster, jvm, cluster.hayward(settings=PATIENT_CONTROLLER), {"transaction.state.log.num.partitions": 1})
    trio.create([(3,)], name="__transaction_state")
    trio.create([(1,)], name="open")
    producer = transactional_producer(trio, "open")
    producer.init_transactions(PATIENCE_S)
    write(producer, "open", "first")

    def is_listed() -> bool:
        return "open" in trio.tool("transactions", "find-hanging", "--topic", "open", "--max-transaction-timeout", 0).out
    assert not is_listed()
    trio.stop(3)
    assert is_listed()
