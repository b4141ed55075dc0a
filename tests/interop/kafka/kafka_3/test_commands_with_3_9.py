"""Further commands of Hayward, and SCRAM users, work with the brokers and controllers of Kafka 3.9."""
import json
import shutil
import subprocess

import pytest

from tests.harness import kafka_jars
from tests.harness.commands import run
from tests.harness.kafka_3 import FORMAT, JAVA, MANY_SNAPSHOTS, OLD_CONFIGS, OldBrokers, hayward, own_configs, wait_for_own_snapshots
from tests.harness.login import MODULES
from tests.harness.processes import CLUSTER_ID, Broker, free_port, write_properties
from tests.harness.quorum import Quorum, fencings
from tests.harness.trio import PATIENT_CONTROLLER

pytestmark = pytest.mark.slow


@pytest.mark.alone
@pytest.mark.parametrize("kind", ["static", "dynamic"])
def test_transfer_gives_the_leadership_to_each_kind(cluster, old_jvm, kind):
    quorum = Quorum(cluster, old_jvm, ["hayward"] * 3, dynamic=kind == "dynamic", settings=PATIENT_CONTROLLER, format_flags=FORMAT)
    brokers, at = OldBrokers(cluster, old_jvm, quorum), ("--controller", quorum.bootstrap)
    first = quorum.leader().node_id
    second, java = (node for node in quorum.voters if node != first)
    quorum.replace(java, JAVA)
    for node in (second, first, second, first, java):
        quorum.wait_caught_up()
        assert f"{node} is the leader" in hayward("quorum", "transfer", node, *at)
        brokers.create([(1,)])
        assert quorum.leader().node_id == node
    assert "SIGTERM" in hayward("quorum", "transfer", first, *at, code=1)
    assert quorum.check_logs() > 0 and fencings(quorum.records(old_jvm)) == []


@pytest.mark.parametrize("others", [JAVA, "hayward"])
def test_each_kind_starts_on_a_refilled_disk(cluster, old_jvm, others):
    quorum = Quorum(cluster, old_jvm, [others] * 3, settings={**PATIENT_CONTROLLER, **MANY_SNAPSHOTS}, format_flags=FORMAT)
    brokers, creator = OldBrokers(cluster, old_jvm, quorum), quorum.creator()
    topic = brokers.create([(1,)], *OLD_CONFIGS)
    wait_for_own_snapshots(quorum.nodes.values(), creator)
    for kind in ("hayward", JAVA):
        leader = quorum.leader()
        lost = next(node for node in quorum.nodes.values() if node is not leader)
        lost.stop()
        shutil.rmtree(lost.data)
        hayward("quorum", "refill", "-c", lost.config)
        assert topic in hayward("inspect", "--records", lost.data)
        quorum.replace(lost.node_id, kind)
        quorum.make_lead(lost.node_id, creator)
        brokers.create([(1,)])
        assert own_configs(old_jvm, quorum.nodes[lost.node_id], topic) == set(OLD_CONFIGS)
    assert quorum.check_logs() > 0


@pytest.mark.parametrize("kind", [JAVA, "hayward"])
def test_load_runs_all_phases_and_cleans_up(cluster, old_jvm, kind):
    # Java refuses a heartbeat that has waited for half of the heartbeat interval, which can happen after its start.
    quorum = Quorum(cluster, old_jvm, [kind], dynamic=True, settings={"broker.heartbeat.interval.ms": 8000}, format_flags=FORMAT)
    brokers, at = OldBrokers(cluster, old_jvm, quorum), ("--controller", quorum.bootstrap)
    topic = brokers.create([(1,)])
    done = run("load", *at, "--phases", "register,unfence,steady,create,alter-partition,kill,return", "--brokers", 6, "--rate", 100,
               "--duration", 1, "--topics", 10, "--replication-factor", 3, "--alter-partitions", 30, "--kill", 1, "--crash",
               "--allow-real-brokers", "--quiet", "--json", "-")
    assert done.returncode == 0 and "the cluster has 1 real broker" in done.stderr, done
    report = json.loads(done.stdout)
    assert (report["failures"], report["false_fences"], report["problem"]) == (0, 0, None)
    assert {record["data"]["brokerId"] for record in quorum.records(old_jvm, "UnregisterBrokerRecord")} == set(range(1000, 1006))
    later = brokers.create([(1,)])
    assert set(brokers.tool("topics", "--list").out.split()) == {topic, later}


def test_scram_users_are_made_changed_and_deleted_through_a_broker(cluster, old_jvm):
    mechanisms, port = ("SCRAM-SHA-256", "SCRAM-SHA-512"), free_port()
    quorum = Quorum(cluster, old_jvm, ["hayward"], settings={**PATIENT_CONTROLLER, **MANY_SNAPSHOTS}, format_flags=FORMAT)
    brokers = OldBrokers(cluster, old_jvm, quorum)
    broker = brokers.brokers[1]

    def alter(*change):
        brokers.tool("configs", "--alter", "--user", "alice", *change)
        brokers.create([(1,)])  # the broker applies records in order, so it then knows the change

    def admitted(password):
        found = []
        for mechanism in mechanisms:
            done = subprocess.run(["kcat", "-L", "-m", "2", "-b", f"127.0.0.1:{port}", "-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.username=alice",
                                   f"-Xsasl.mechanism={mechanism}", f"-Xsasl.password={password}"], capture_output=True, text=True, timeout=60)
            assert done.returncode == 0 or "invalid credentials" in done.stderr, done
            found.append(done.returncode == 0)
        return found
    for mechanism in mechanisms:
        alter("--add-config", f"{mechanism}=[iterations=8192,password=first]")
    wait_for_own_snapshots(quorum.nodes.values(), quorum.creator())
    brokers.stop(1)
    write_properties(broker.config, {
        **broker.settings, "listeners": f"PLAINTEXT://{broker.bootstrap},CLIENTS://127.0.0.1:{port}", "sasl.enabled.mechanisms": ",".join(mechanisms),
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT",
        **{f"listener.name.clients.{each.lower()}.sasl.jaas.config": f"{MODULES}scram.ScramLoginModule required;" for each in mechanisms}})
    shutil.rmtree(broker.metadata_log)
    brokers.start(1)
    assert int(broker.segments()[0].stem) > 0, "the users come from Hayward's snapshot"
    assert admitted("first") == [True, True]
    alter("--add-config", "SCRAM-SHA-256=[password=second]")
    assert (admitted("first"), admitted("second")) == ([False, True], [True, False])
    alter("--delete-config", "SCRAM-SHA-512")
    assert admitted("first") == [False, False]
    # A tool in Scala keeps the standard output of its first call, so it needs its own JVM.
    assert "are SCRAM-SHA-256=iterations=4096\n" in old_jvm.run("configs", "--bootstrap-server", broker.bootstrap, "--describe", "--user", "alice")


def test_check_refuses_a_broker_of_3_7_until_it_is_upgraded(cluster, old_jvm):
    quorum = Quorum(cluster, old_jvm, [JAVA], settings=PATIENT_CONTROLLER, format_flags=("--release-version", "3.7"))
    broker = Broker(cluster.folder / "broker-1", quorum.bootstrap, version="3.7.2", settings=quorum.quorum_properties)
    cluster.started.append(broker)
    old_jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", broker.config, *quorum.format_flags)
    broker.start().wait_running()
    check = ("check", "-c", quorum.nodes[3001].config)
    assert "broker 1: expected Kafka 3.9 or later, found Kafka 3.7" in hayward(*check, code=3)
    broker.stop()
    broker.version, since = kafka_jars.OLDEST, len(broker.log())
    broker.start().wait_running(since=since)
    assert "can switch" in hayward(*check)
