"""Brokers of Kafka 3.9 under Hayward: what Kafka 4.0 has removed, our commands, and the upgrade."""
import shutil
import subprocess

import pytest

from tests.harness import kafka_jars, own_writes, security
from tests.harness.kafka_3 import FORMAT, JAVA, OLD_CONFIGS, OldBrokers, hayward, own_configs
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.quorum import Quorum
from tests.harness.replicas import Replicas
from tests.harness.trio import PATIENT_CONTROLLER, Load, consume

OLD_APIS = (19, 20, 30, 31, 38, 39, 40)
VALUES = {"message.format.version": ("0.8.2", "0.8", "0.10.0-IV1", "0.10.0-IV2", "0.11.0.3", "2.8.2", " 3.0-IV1 ", "2.9", "2.8.", "3.10", "3.9", ""),
          "message.downconversion.enable": ("TRUE", "1"), "message.timestamp.difference.max.ms": ("0", "-1"), "segment.bytes": ("14", "13")}


def single(cluster, jvm, kind="hayward", settings=None, format_flags=FORMAT):
    return Quorum(cluster, jvm, [kind], settings={**PATIENT_CONTROLLER, **(settings or {})}, format_flags=format_flags)


def creation(configs=(), **fields):
    topic = {"name": "old", "numPartitions": 1, "replicationFactor": 1, "assignments": [], "configs": list(configs)}
    return {"topics": [topic], "timeoutMs": 30000, **fields}


def answers_to_an_old_client(jvm, broker, controller):
    def ask(key, version, body):
        return jvm.rpc(broker.port, key, version, body)["response"]

    def ask_as_admin(key, body):
        return jvm.rpc(controller.port, key, 0, body, forward=True, principal="admin")["response"]
    acl = {"resourceType": 2, "resourceName": "old", "principal": "User:a", "host": "*"}
    right = {"operation": 3, "permissionType": 3}
    answers = [ask(19, 0, creation()), ask(19, 0, creation()), ask(19, 1, creation(validateOnly=False)),
               *(ask(20, 0, {"topicNames": ["old"], "timeoutMs": 30000}) for _ in range(2)),
               ask(30, 0, {"creations": [acl | right]}), ask(31, 0, {"filters": [{f"{key}Filter": value for key, value in acl.items()} | right]})]
    answers += [ask(19, 1, creation([{"name": name, "value": value}], validateOnly=True)) for name in VALUES for value in VALUES[name]]
    token = ask_as_admin(38, {"renewers": [], "maxLifetimeMs": -1})
    assert token["errorCode"] == 0
    # Java finds a token only a moment after its response.
    wait_until("the token is renewed", lambda: ask_as_admin(39, {"hmac": token["hmac"], "renewPeriodMs": 600000})["errorCode"] == 0, 30)
    assert ask_as_admin(40, {"hmac": token["hmac"], "expiryTimePeriodMs": -1})["errorCode"] == 0
    assert [api["minVersion"] for api in ask(18, 0, {})["apiKeys"] if api["apiKey"] in OLD_APIS] == [0] * len(OLD_APIS)
    return answers


def test_old_requests_configs_and_settings_work_as_under_java(cluster, old_jvm):
    settings = {key.replace("secret.key", "master.key"): value for key, value in security.SETTINGS.items()}
    quorum = single(cluster, old_jvm, JAVA, {**settings, "inter.broker.protocol.version": "3.9", "log.message.format.version": "3.0"})
    broker = OldBrokers(cluster, old_jvm, quorum, settings=settings).brokers[1]
    expected = answers_to_an_old_client(old_jvm, broker, quorum.leader())
    node = quorum.replace(3001, "hayward")
    assert answers_to_an_old_client(old_jvm, broker, node) == expected
    assert "unknown key" not in node.log()


@pytest.mark.slow
@pytest.mark.parametrize("release, level", [(kafka_jars.DEFAULT_VERSION, "3.9"), (kafka_jars.RELEASES[0], "3.3")])
def test_the_brokers_are_upgraded_under_load(cluster, jvm, old_jvm, release, level):
    quorum = single(cluster, jvm, format_flags=("--release-version", level))
    brokers = OldBrokers(cluster, old_jvm, quorum, 2)
    topic = brokers.create([(1, 2), (2, 1)], *OLD_CONFIGS)

    def alter(*change):
        told = jvm.tool("configs", "--bootstrap-server", brokers.bootstrap, "--topic", topic, "--alter", *change, check=False)
        return told.err if told.exit != 0 else "done"

    def finalize():
        return jvm.tool("features", "--bootstrap-server", brokers.bootstrap, "upgrade", "--release-version", release.rpartition(".")[0], check=False)
    assert alter("--add-config", "retention.ms=-1") == alter("--delete-config", "segment.bytes") == "done"
    with Load(brokers, topic) as load:
        for node, broker in brokers.brokers.items():
            assert finalize().exit != 0
            brokers.stop(node)
            broker.version = release
            brokers.start(node)
            brokers.wait_in_sync(topic)
            assert "must be at least 1048576" in alter("--add-config", "segment.bytes=100000")
            load.goes_on()
        told = finalize()
        assert told.exit == 0, told
        load.goes_on()
    assert "Unknown topic config name" in alter("--add-config", "message.format.version=3.0")
    assert alter("--delete-config", "retention.ms") == alter("--delete-config", "message.format.version") == "done"
    assert own_configs(jvm, quorum.leader(), topic) == set(OLD_CONFIGS[1:3])
    assert old_jvm.rpc(quorum.leader().port, 19, 0, creation(), forward=True)["envelope_error"] == 35


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["hayward", JAVA])
def test_replicas_moves_and_elects(cluster, old_jvm, kind):
    brokers = OldBrokers(cluster, old_jvm, single(cluster, old_jvm, kind), 3)
    replicas = Replicas(old_jvm, brokers.bootstrap, cluster.folder)
    topic = brokers.create([(1,), (2,), (3,)])
    brokers.tool("console-producer", "--topic", topic, stdin="kept\n")

    def wait_fenced(node):
        wait_until(lambda: replicas("status"), lambda: replicas.json("status")["brokers"][node - 1]["state"] == "fenced", 60, 0.5)
    demotion = ("demote 1", "restore 1") if kind == "hayward" else ()  # Java ignores the mark
    for command in (f"factor {topic} 2", *demotion, "drain 3", "restore 3", "fill 3", "racks"):
        replicas(command)
    brokers.wait_for(topic, lambda parts: sum(3 in part["isr"] for part in parts.values()) == 2)
    brokers.stop(3)
    wait_fenced(3)
    told = replicas("drain 3")
    assert "Kafka 3.9 does not list fenced brokers" in told and "kafka-configs 3.9 and older cannot" in told
    brokers.wait_for(topic, lambda parts: all(sorted(part["isr"]) == [1, 2] for part in parts.values()))
    brokers.stop(1)
    brokers.stop(2)
    brokers.start(1)
    wait_fenced(2)
    assert "broker 2 is missing (fenced)" in replicas("elect")
    assert consume(brokers, topic) == ["kept"]


@pytest.mark.slow
def test_a_lost_controller_is_recovered_from_a_broker_and_from_an_old_backup(cluster, old_jvm):
    quorum = single(cluster, old_jvm)
    brokers, node = OldBrokers(cluster, old_jvm, quorum), quorum.nodes[3001]
    broker, backup, listing = brokers.brokers[1], cluster.folder / "backup", cluster.folder / "broker-1.replicas"
    topic = brokers.create([(1,)], *OLD_CONFIGS)
    hayward("backup", backup, "--controller", quorum.bootstrap)
    later = brokers.create([(1,)])
    brokers.tool("console-producer", "--topic", later, stdin="kept\n")
    for source in (("--from", broker.data), ("--from", backup, "--replicas", listing)):
        brokers.stop(1)
        node.kill()
        shutil.rmtree(node.data)
        if listing in source:
            shutil.rmtree(broker.metadata_log)
            listing.write_text(subprocess.check_output([HAYWARD, "list-replicas", broker.data], text=True))
        hayward("recover", "-c", node.config, "--yes", *source)
        quorum.start()
        brokers.start(1)
        assert consume(brokers, later) == ["kept"]
        assert own_configs(old_jvm, node, topic) >= set(OLD_CONFIGS)
    quorum.replace(3001, JAVA)
    broker.create_topic(old_jvm, "under-java")


@pytest.mark.slow
def test_the_fetch_of_the_broker_ends_the_wait_for_its_change(cluster, old_jvm):
    own_writes.change_a_topic(OldBrokers(cluster, old_jvm, single(cluster, old_jvm, settings=own_writes.ENDLESS_LINGER)).brokers[1])
