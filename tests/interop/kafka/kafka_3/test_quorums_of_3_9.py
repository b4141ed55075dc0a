"""Hayward shares a quorum with the controllers of Kafka 3.9, which have no pre-vote, and names older releases."""
import json
import shutil

import pytest

from tests.harness import kafka_jars, pki
from tests.harness.commands import run_until
from tests.harness.kafka_3 import FORMAT, JAVA, MANY_SNAPSHOTS, OLD_CONFIGS, OldBrokers, hayward, own_configs, wait_for_own_snapshots
from tests.harness.login import login_settings
from tests.harness.processes import wait_until, write_properties
from tests.harness.quorum import Quorum, make
from tests.harness.trio import PATIENT_CONTROLLER, Load


def check_commands(quorum, topic, backup):
    at = ("--controller", quorum.bootstrap)
    run_until(0, "3003", "quorum", "status", *at)
    run_until(0, "", "quorum", "may-stop", 3001, *at)
    run_until(0, "can be stopped", "check", "-c", quorum.nodes[3001].config)
    assert "3.9-IV0" in hayward("status", *at)
    assert topic in hayward("explain", topic, *at)
    hayward("history", *at)
    hayward("backup", backup, *at)
    assert topic in hayward("inspect", "--records", backup)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["static", "dynamic"])
def test_the_migration_and_the_way_back(cluster, old_jvm, kind):
    quorum = Quorum(cluster, old_jvm, [JAVA] * 3, dynamic=kind == "dynamic", settings={**PATIENT_CONTROLLER, **MANY_SNAPSHOTS})
    brokers, creator = OldBrokers(cluster, old_jvm, quorum), quorum.creator()
    topic = brokers.create([(1,)], *OLD_CONFIGS)
    with Load(brokers, topic) as load:
        wait_for_own_snapshots(quorum.nodes.values(), creator)
        check_commands(quorum, topic, cluster.folder / "backup-of-java")
        for controller in ("hayward", JAVA):
            for node in quorum.voters:
                quorum.replace(node, controller)
                if node == 3001:  # it must get the vote of the other kind
                    quorum.make_lead(node, creator)
                creator.create()
                load.goes_on()
            wait_for_own_snapshots(quorum.nodes.values(), creator)
            assert not any("UNSUPPORTED_VERSION" in node.log() for node in quorum.nodes.values() if node.is_hayward)
            check_commands(quorum, topic, cluster.folder / f"backup-after-{controller}")
            assert own_configs(old_jvm, quorum.leader(), topic) == set(OLD_CONFIGS)
        creator.receive_remaining_responses()
        assert quorum.check_logs(creator.acknowledged) > 0


@pytest.mark.slow
@pytest.mark.parametrize("first, second", [(JAVA, "hayward"), ("hayward", JAVA)])
def test_a_new_voter_loads_a_snapshot_and_takes_over(cluster, old_jvm, first, second):
    quorum = Quorum(cluster, old_jvm, [first], dynamic=True, settings={**PATIENT_CONTROLLER, **MANY_SNAPSHOTS}, format_flags=FORMAT)
    brokers = OldBrokers(cluster, old_jvm, quorum)
    topic = brokers.create([(1,)], *OLD_CONFIGS)
    wait_for_own_snapshots(quorum.nodes.values(), quorum.creator())
    quorum.format_flags = ()  # the default level does not keep it from joining
    new = quorum.join(second)
    broker = brokers.brokers[1]
    brokers.stop(1)
    write_properties(broker.config, {**broker.settings, **quorum.quorum_properties})
    brokers.start(1)
    quorum.wait_caught_up(3002)
    hayward("quorum", "add", "--config", new.config, "--controller", quorum.bootstrap)
    hayward("quorum", "remove", 3001, "--force", "--controller", quorum.bootstrap)
    wait_until(quorum.logs, lambda: quorum.leader() is new)
    assert int(new.segments()[0].stem) > 0
    broker.create_topic(old_jvm, "after")
    assert own_configs(old_jvm, new, topic) == set(OLD_CONFIGS)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["static", "dynamic"])
def test_java_takes_a_directory_that_hayward_has_formatted(cluster, old_jvm, kind):
    quorum = Quorum(cluster, old_jvm, ["hayward"] * 3, dynamic=kind == "dynamic", settings=PATIENT_CONTROLLER, format_flags=FORMAT)
    OldBrokers(cluster, old_jvm, quorum)
    creator, node = quorum.creator(), quorum.nodes[3001]
    creator.create()
    quorum.wait_caught_up()
    node.stop()
    shutil.rmtree(node.data)
    quorum.format(node, *(("--initial-controllers", quorum.initial_controllers()) if quorum.dynamic else ()))
    quorum.replace(3001, "hayward")
    quorum.replace(3001, JAVA)
    quorum.make_lead(3001, creator)
    creator.create()
    assert "3.9-IV0" in hayward("status", "--controller", node.bootstrap)


def test_a_candidate_that_cannot_win_does_not_keep_hayward_from_leading(cluster, old_jvm):
    """Java has the shorter log, and raises the epoch more often than Hayward's election timeout would end."""
    quorum = Quorum(cluster, old_jvm, ["hayward", "hayward", JAVA], format_flags=FORMAT, start=False)
    quorum.start(3001, 3002).wait_caught_up()
    node, lost, java = quorum.nodes.values()
    node.kill()
    lost.kill()
    write_properties(node.config, {**node.settings, "controller.quorum.election.timeout.ms": 3000})
    write_properties(java.config, {**java.settings, "controller.quorum.election.timeout.ms": 300, "controller.quorum.election.backoff.max.ms": 300})
    java.start().wait_for_log("retries=4")
    assert quorum.start(3001).leader() is node


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["SSL", "SASL_SSL"])
def test_each_kind_leads_with_tls_and_the_authorizer(cluster, old_jvm, tmp_path, protocol):
    root = pki.Certificate(tmp_path, "root", critical=[pki.AUTHORITY])
    secure = {**login_settings("node"), "listener.security.protocol.map": f"CONTROLLER:{protocol},PLAINTEXT:PLAINTEXT",
              "ssl.keystore.type": "PEM", "ssl.keystore.location": root.sign("node", pki.hosts("127.0.0.1", "localhost")).store,
              "ssl.truststore.type": "PEM", "ssl.truststore.location": root.trust, "ssl.client.auth": "required",
              "super.users": "User:CN=node;User:node;User:ANONYMOUS"}
    quorum = Quorum(cluster, old_jvm, [JAVA, "hayward"], settings={**PATIENT_CONTROLLER, **secure}, format_flags=FORMAT)
    broker = OldBrokers(cluster, old_jvm, quorum, settings=secure).brokers[1]
    at = ("--controller", quorum.bootstrap, "--command-config", quorum.nodes[3001].config)
    for leader, follower in ((3001, 3002), (3002, 3001)):
        quorum.nodes[follower].kill()
        shutil.rmtree(quorum.nodes[follower].data)  # so it cannot win
        quorum.format(quorum.nodes[follower])
        quorum.start(follower)
        broker.create_topic(old_jvm, f"under-{leader}")
        assert json.loads(run_until(0, "leader", "quorum", "status", "--json", *at).stdout)["leader"] == leader
        assert f"under-{leader}" in hayward("history", *at)


def without_advertised_listeners(*arguments, **options):
    """Before Kafka 3.9, a controller refuses this setting."""
    node = make(*arguments, **options)
    del node.settings["advertised.listeners"]
    write_properties(node.config, node.settings)
    return node


@pytest.mark.slow
def test_the_commands_name_a_release_that_is_too_old(cluster, jvm):
    try:
        kafka_jars.lib("3.7.2")
    except kafka_jars.Unavailable as reason:
        pytest.skip(f"LEFT OUT: {reason}")
    quorum = Quorum(cluster, jvm, ["java-3.7.2"] * 2, make=without_advertised_listeners)
    node = quorum.nodes[3001]
    wait_until(quorum.logs, lambda: len(node.records(jvm, "RegisterControllerRecord")) >= 2)
    commands = [("status",), ("history",), ("explain", "orders"), ("backup", cluster.folder / "backup"), ("load",), ("quorum", "status"),
                *(("quorum", verb, 3001) for verb in ("may-stop", "remove")), ("quorum", "transfer")]
    told = [hayward(*command, "--controller", quorum.bootstrap, code=4) for command in commands]
    told += [hayward("check", "-c", node.config, *flags, code=3) for flags in ((), ("--skip-voters",))]
    for text in told:
        assert "Kafka 3.9 or later, found Kafka 3.7" in text and "hayward recover" not in text, text
