"""Hayward's files are Kafka's files: Kafka's tools read them, Java's controller starts on them, and Hayward starts on
Java's."""
import itertools
import re
import subprocess
import textwrap

import pytest

from tests.conftest import Cluster
from tests.harness.processes import JavaController, wait_until


def start_broker_and_create_topics(cluster, jvm, controller):
    broker = cluster.broker(controller)
    for i in range(3):
        jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", f"made-{i}", "--partitions", 2,
                 "--config", "retention.ms=1000")
    return broker


@pytest.fixture(scope="module")
def written(tmp_path_factory, jvm):
    """A stopped controller whose log has a broker and its topics, and a snapshot with them."""
    maker = Cluster(tmp_path_factory.mktemp("written"), jvm)
    try:
        controller = maker.hayward(settings={"metadata.log.max.record.bytes.between.snapshots": 500})
        broker = start_broker_and_create_topics(maker, jvm, controller)
        snapshot = snapshot_after(controller, max(r["offset"] for r in controller.records(jvm, "TopicRecord")))
        broker.kill()
        yield controller, snapshot
    finally:
        maker.end()


def test_dump_log_reads_the_log(written, jvm):
    controller, _ = written
    out = jvm.tool("dump-log", "--cluster-metadata-decoder", "--files", ",".join(map(str, controller.segments()))).out
    for expected in ("LeaderChange", "REGISTER_BROKER_RECORD", "TOPIC_RECORD", "PARTITION_RECORD", "CONFIG_RECORD"):
        assert expected in out, f"{expected} is not in what the tool printed: {out[:1500]}"
    assert "isvalid: false" not in out
    checkpoint = controller.metadata_log / "00000000000000000000-0000000000.checkpoint"
    first = jvm.tool("dump-log", "--cluster-metadata-decoder", "--files", checkpoint).out
    assert "KRaftVoters" in first and "FEATURE_LEVEL_RECORD" in first


def snapshot_after(controller, offset):
    """Returns the newest snapshot that contains `offset`. Also stops the controller, because Kafka's metadata shell needs
    the lock of the directory."""
    snapshot = wait_until("a snapshot with it is written", lambda: [
        p for p in sorted(controller.metadata_log.glob("*.checkpoint")) if int(p.name.split("-")[0]) > offset], 60)[-1]
    assert controller.stop() in (0, 143)
    return snapshot


def below(tree, path):
    """The part of the output of `tree /image` that is below the path."""
    for name in path.removeprefix("/image/").split("/"):
        found = re.search(rf"^{name}:\n((?:  .*\n)*)", tree, re.M)
        tree = textwrap.dedent(found[1]) if found else ""
    return tree


def wait_shell_shows(jvm, snapshot, expected):
    """Runs `tree` in Kafka's metadata shell until each path in `expected` shows its patterns. This can need several
    attempts: the shell sometimes runs the command before it has read the whole snapshot, and in rare cases the shell does
    not end. Each attempt gets more time, because the machine may only be slow."""
    timeouts, outputs = itertools.count(20, 20), []

    def shown():
        try:
            outputs.append(jvm.run("metadata-shell", "--snapshot", snapshot, "tree", "/image", timeout=next(timeouts)))
        except subprocess.TimeoutExpired:
            return False
        return all(re.search(pattern, below(outputs[-1], path), re.M) for path, patterns in expected.items() for pattern in patterns)
    wait_until(lambda: f"the shell shows {expected}: {outputs[-1:]}", shown, 180)


def test_metadata_shell_reads_a_snapshot(written, jvm):
    _, snapshot = written
    wait_shell_shows(jvm, snapshot, {"/image/topics/byName": ["made-2"], "/image/cluster/brokers": ["^1:"]})


def test_metadata_shell_reads_security_records_of_a_snapshot(cluster, jvm):
    controller = cluster.hayward(settings={
        "metadata.log.max.record.bytes.between.snapshots": 500, "delegation.token.secret.key": "a secret key",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS;User:admin"})

    def ask(key, version, body):
        def answered():  # the controller refuses an Envelope until it is active
            return jvm.rpc(controller.port, key, version, body, forward=True, principal="admin").get("response")
        return wait_until(f"an answer to {key}", answered, 60)

    acl = {"resourceType": 2, "resourceName": "guarded", "resourcePatternType": 4, "principal": "User:alice", "host": "*",
           "operation": 3, "permissionType": 3}
    assert ask(30, 3, {"creations": [acl]})["results"][0]["errorCode"] == 0
    quotas = [{"entity": [{"entityType": "user", "entityName": "alice"}, {"entityType": "client-id", "entityName": "c"}],
               "ops": [{"key": "producer_byte_rate", "value": 1024.0, "remove": False}]}]
    assert ask(49, 1, {"entries": quotas, "validateOnly": False})["entries"][0]["errorCode"] == 0
    credentials = [{"name": user, "mechanism": mechanism, "iterations": 4096, "salt": "c2FsdA==", "saltedPassword": "c2VjcmV0"}
                   for user, mechanism in (("alice", 1), ("bob", 2))]
    assert all(r["errorCode"] == 0 for r in ask(51, 0, {"deletions": [], "upsertions": credentials})["results"])
    token = ask(38, 3, {"ownerPrincipalType": None, "ownerPrincipalName": None, "maxLifetimeMs": -1,
                        "renewers": [{"principalType": "User", "principalName": "bob"}]})
    assert token["errorCode"] == 0
    snapshot = snapshot_after(controller, max(r["offset"] for r in controller.records(jvm, "DelegationTokenRecord")))
    wait_shell_shows(jvm, snapshot, {
        "/image/acls": ["guarded", "User:alice", "PREFIXED", "READ", "ALLOW"],
        "/image/clientQuotas": [r"clientId\(c\)_user\(alice\)", "producer_byte_rate", "1024"],
        "/image/scram": ["SCRAM-SHA-256", "alice", "SCRAM-SHA-512", "bob", "iterations=4096"],
        "/image/delegationToken": [re.escape(token["tokenId"])]})


def test_hayward_and_java_use_the_same_directory_in_turn(cluster, jvm):
    hayward = cluster.hayward()
    broker = start_broker_and_create_topics(cluster, jvm, hayward)
    assert hayward.stop() in (0, 143)
    registered = hayward.records(jvm, "RegisterBrokerRecord")  # a broker registers again if the response was late

    java = JavaController(hayward.folder, port=hayward.port)
    cluster.started.append(java)
    java.start().wait_ready()
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "by-java", "--partitions", 2)
    assert java.stop() in (0, 143)

    hayward.start().wait_ready()
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "by-hayward", "--partitions", 2)
    wait_until("the broker shows all topics", lambda: {"made-0", "made-1", "made-2", "by-java", "by-hayward"} <= set(
        jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--list").out.split()), 60)
    assert broker.alive()
    records = hayward.records(jvm)
    epochs = [r["epoch"] for r in records if r["type"] == "LEADER_CHANGE"]
    assert epochs == sorted(set(epochs)) and len(epochs) == 3
    assert [r for r in records if r["type"] == "RegisterBrokerRecord"] == registered, "the broker went on throughout"


def test_java_starts_on_a_directory_that_hayward_formatted(cluster, jvm):
    hayward = cluster.hayward(start=False)
    java = JavaController(hayward.folder, port=hayward.port)
    cluster.started.append(java)
    java.start().wait_ready()
    wait_until("Java leads", lambda: "LeaderId" in jvm.tool("metadata-quorum", "--bootstrap-controller", java.bootstrap,
                                                            "describe", "--status", check=False).out, 60, 0.2)


def test_hayward_starts_on_a_directory_that_java_formatted(cluster, jvm):
    java = cluster.java(start=False)
    hayward = type(cluster.hayward(start=False, format=False, name="unused"))(java.folder, port=java.port)
    cluster.started.append(hayward)
    hayward.start().wait_ready()
    broker = cluster.broker(hayward)
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "t")


def test_a_broker_works_with_static_voters(cluster, jvm):
    """With kraft.version 0, controller.quorum.voters names the voters, and the log has no KRAFT_VERSION record."""
    controller = cluster.hayward(start=False, format=False, name="static")
    del controller.settings["controller.quorum.bootstrap.servers"]
    controller.settings["controller.quorum.voters"] = f"{controller.node_id}@127.0.0.1:{controller.port}"
    from tests.harness.processes import CLUSTER_ID, write_properties
    write_properties(controller.config, controller.settings)
    jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", controller.config)
    controller.start().wait_ready()
    broker = cluster.broker(controller, settings={
        "controller.quorum.voters": controller.settings["controller.quorum.voters"]})
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "t")
    types = [r["type"] for r in controller.records(jvm)]
    assert "LEADER_CHANGE" in types and "KRAFT_VERSION" not in types
