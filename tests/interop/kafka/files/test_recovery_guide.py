"""Follows docs/operating/recovery.md with real brokers. The cases follow each other in one cluster, because brokers start slowly."""
import json
import shutil
import subprocess

import pytest

from tests.harness import one_step
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import FollowingBackup, check_that_java_starts, flip_bit, follow_guide, hayward, kill, log_bytes, lose
from tests.harness.trio import knows

PATIENT = {"broker.session.timeout.ms": 30000}


class Site:
    """A quorum, its brokers, and the messages that they have acknowledged."""

    def __init__(self, cluster, jvm, brokers, **options):
        self.cluster, self.folder, self.jvm, self.sent = cluster, cluster.folder, jvm, {}
        self.quorum = Quorum(cluster, jvm, ["hayward"] * 3, settings=PATIENT, **options)
        settings = {**self.quorum.quorum_properties, "metadata.log.max.record.bytes.between.snapshots": 1024,
                    "auto.create.topics.enable": "false", "initial.broker.registration.timeout.ms": 180000}
        self.brokers = [cluster.broker(self.quorum, node, start=False, settings=settings) for node in range(1, brokers + 1)]
        self.start(*self.brokers)

    def start(self, *brokers):
        for broker, since in [(broker, len(broker.log())) for broker in brokers if broker.start()]:
            broker.wait_running(since=since)

    @property
    def bootstrap(self):
        return ",".join(broker.bootstrap for broker in self.brokers if broker.alive())

    def kcat(self, *arguments, text=""):
        done = subprocess.run(["kcat", "-b", self.bootstrap, *arguments], input=text, capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr + self.quorum.logs()
        return done.stdout

    def tool(self, name, *arguments, **options):
        return self.jvm.tool(name, "--bootstrap-server", self.bootstrap, *arguments, **options)

    def wait_for_isr(self, topic, *brokers):
        def state():
            return [p for t in json.loads(self.kcat("-L", "-J", "-t", topic))["topics"] for p in t["partitions"]]
        wait_until(lambda: f"{topic} is on {brokers}: {state()}", lambda: any(
            p["leader"] in brokers and {r["id"] for r in p["isrs"]} == set(brokers) for p in state()), 120, 0.3)

    def create(self, topic, *brokers):
        brokers = brokers or [broker.node_id for broker in self.brokers]
        wait_until(self.quorum.logs, lambda: self.tool("topics", "--create", "--if-not-exists", "--topic", topic,
                   "--replica-assignment", ":".join(map(str, brokers)), check=False).exit == 0, 120)
        # Each broker finds a new leader of the quorum by itself, and kcat gives up if a second broker denies what the first has told.
        wait_until(lambda: f"all brokers know {topic}: {self.quorum.logs()}",
                   lambda: all(knows(broker, topic) for broker in self.brokers if broker.alive()), 60, 0.1)
        self.wait_for_isr(topic, *brokers)
        self.sent[topic] = []
        self.produce(topic)

    def produce(self, topic, idempotent=True):
        messages = [f"{topic}-{len(self.sent[topic]) + i}" for i in range(20)]
        self.kcat("-P", "-t", topic, "-X", f"enable.idempotence={str(idempotent).lower()}", text="\n".join(messages) + "\n")
        self.sent[topic] += messages

    def check(self, new_topic):
        """The brokers follow the quorum, take new messages, and have all old ones."""
        self.create(new_topic)
        self.produce("first")

        def read(topic):
            return self.kcat("-C", "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=10").split()
        for topic, messages in self.sent.items():  # for a moment, a new leader shows only what is below its old high watermark
            wait_until(lambda: f"{topic} has {messages}, found {read(topic)}", lambda: read(topic) == messages, 60, 0.5)
        assert all(broker.alive() and not list(broker.data.glob("*-stray")) for broker in self.brokers)

    def collect(self, *survivors):
        # A new idempotent producer asks any broker for an id, and a broker that has no ids yet needs the quorum to get some.
        self.produce("first", idempotent=False)  # this works without a quorum
        shutil.rmtree(self.folder / "copies", ignore_errors=True)
        for node in (*self.brokers, *survivors):
            follow_guide(self.folder, "Collect the copies", node=node, patience=60)  # a running node renames files

    def run_as(self, kind, node):
        self.quorum.nodes[node] = self.quorum.new(node, kind)
        return self.quorum.start(node).nodes[node]

    def list_replicas(self):
        (self.folder / "listings").mkdir()
        for broker in self.brokers:
            if broker.alive():
                assert "another process uses" in hayward("list-replicas", broker.data).stderr
            kill(broker)
            assert "still has a metadata log" in hayward("list-replicas", broker.data).stderr
            shutil.rmtree(broker.metadata_log)
            follow_guide(self.folder, "Only a backup is left", node=broker)


def explain(*arguments):
    return json.loads(hayward("explain", "--json", *arguments, check=True).stdout)


def lose_one_voter(site):
    site.quorum.wait_caught_up()
    lost = site.quorum.leader()
    lose(lost)
    site.check("with-two")
    site.quorum.wait_caught_up()
    guide = {"node": lost, "controllers": site.quorum.bootstrap, "patience": 60}
    follow_guide(site.folder, "Replace one voter", **guide)
    site.run_as("java", lost.node_id)
    site.quorum.wait_caught_up(lost.node_id)
    follow_guide(site.folder, "Replace one voter", 1, **guide)
    assert sorted(site.quorum.wait_caught_up()["voters"]) == site.quorum.voters
    site.quorum.replace(lost.node_id, "hayward")


def lose_two_voters(site):
    """The survivor lacks a topic that the brokers have."""
    survivor, *lost = site.quorum.nodes.values()
    site.quorum.wait_caught_up()
    survivor.stop()
    site.create("missed")
    lose(*lost)
    site.collect(survivor)
    assert b"missed" not in log_bytes(survivor.data)
    assert "Nothing was changed" in follow_guide(site.folder, "Read the plan", node=survivor)
    for node in site.quorum.nodes.values():
        follow_guide(site.folder, "Recover every controller", node=node)
    site.run_as("java", lost[0].node_id)
    site.quorum.start(survivor.node_id, lost[1].node_id).wait_caught_up()
    site.check("after-two")
    site.quorum.replace(lost[0].node_id, "hayward")
    assert "3 of 3 up to date" in follow_guide(site.folder, "Verify the recovery", controllers=site.quorum.bootstrap, patience=60)


def recover_in_one_step(site, from_backup):
    """The reference's first section. A backup can lack the brokers' last record; the operator then takes the advice of the command."""
    quorum = site.quorum
    copy = site.folder / "following/data"
    if from_backup:
        service = FollowingBackup(site.cluster, quorum.bootstrap).start()
        service.wait_for_log("is complete")
    lose(*quorum.nodes.values())
    site.produce("first", idempotent=False)
    if not from_backup or "is behind" in hayward("recover", "-c", quorum.nodes[3001].config, "--from", copy, "--dry-run").stderr:
        copy = one_step.take_copy(site.folder, max(site.brokers, key=lambda broker: len(log_bytes(broker.data))))
    assert f"Answers from {len(site.brokers)} of {len(site.brokers)}" in one_step.recover(quorum, copy)
    one_step.start_all(quorum)
    site.check("after-one-step")
    wait_until(quorum.logs, lambda: hayward("quorum", "status", "--bootstrap-controller", quorum.bootstrap).returncode == 0, 60, 0.2)
    if from_backup:
        wait_until(service.log, lambda: b"after-one-step" in log_bytes(service.data), 60)
        service.stop()
        shutil.rmtree(service.folder)


def lose_all_voters(site):
    """Java's controller is needed for the new majority."""
    lose(*site.quorum.nodes.values())
    site.collect()
    for node in site.quorum.nodes.values():
        follow_guide(site.folder, "Recover every controller", node=node)
    site.run_as("java", 3001)
    site.quorum.start(3002).wait_caught_up()
    site.check("after-three")


def move_to_a_new_voter(site):
    """Only the directory of Java's controller survives. The new voter is Java's, too."""
    quorum = site.quorum
    kill(quorum.nodes[3001])
    lose(quorum.nodes[3002], quorum.nodes[3003])
    site.collect(quorum.nodes[3001])
    voter = quorum.prepare("java")
    follow_guide(site.folder, "Recovery at new addresses", node=voter)
    quorum.format(quorum.new(3002, "hayward"), "--no-initial-controllers")
    quorum.start(voter.node_id, 3002)
    following = FollowingBackup(site.cluster, voter.bootstrap).start()
    following.wait_for_log("is complete")
    site.check("after-move")
    wait_until(following.log, lambda: b"after-move" in log_bytes(following.data), 60)
    assert following.stop() == 0 and list(following.data.glob("*/*.checkpoint"))
    assert list(quorum.wait_caught_up()["voters"]) == [voter.node_id]
    assert not explain("first", "--bootstrap-controller", voter.bootstrap)["findings"][0]["offline"]
    follow_guide(site.folder, "Make a backup", controllers=voter.bootstrap)
    return voter


def damage_the_only_voter(site, voter):
    kill(voter)
    kill(site.quorum.nodes[3002])
    flip_bit(voter.segments()[0], 70)
    damaged = log_bytes(voter.data)
    site.collect()
    assert hayward("recover", "-c", voter.config, "--from", site.folder / "copies", "--yes").returncode == 3
    follow_guide(site.folder, "Recover every controller", node=voter)
    assert log_bytes(voter.data / "replaced.1") == damaged
    site.quorum.start(voter.node_id, 3002)
    site.check("after-damage")  # with Java's controller
    voter = site.quorum.replace(voter.node_id, "hayward")
    site.check("after-java")
    return voter


def go_back_to_the_backup(site, voter):
    """Since the backup, a partition has moved, a topic was created again, and the preferred leader has fallen behind."""
    stale, current = site.brokers
    plan = site.folder / "move.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [2]}]}))
    site.tool("reassign-partitions", "--execute", "--reassignment-json-file", plan)
    site.wait_for_isr("moved", 2)
    site.tool("topics", "--delete", "--topic", "missed")
    wait_until("the topic is deleted", lambda: not any((b.data / "missed-0").exists() for b in site.brokers), 60)
    assert explain("missed", "--from", voter.data)["findings"][0]["state"] == "deleted"
    site.create("missed")
    stale.stop()
    states = [event["state"] for event in explain("moved", "--from", current.data)["history"] if event["subject"] == "moved-0"]
    assert states[0] == "leader 1, replicas 1, ISR 1" and states[-1] == "leader 2, replicas 2, ISR 2"
    assert any("adding 2, removing 1" in state for state in states)
    assert "broker 1: shutting down" in hayward("explain", "first", "--from", voter.data).stdout
    site.produce("first")
    lose(voter, site.quorum.nodes[3002])
    site.list_replicas()
    told = follow_guide(site.folder, "Only a backup is left", 1, node=voter)
    assert "Adopt the topic after-damage" in told and "Adopt the topic missed" in told
    site.quorum.format(site.quorum.nodes[3002], "--no-initial-controllers")
    check_that_java_starts(site.cluster, voter)
    # A broker that already waits for the quorum acts on the first snapshot that it gets.
    since = len(stale.log())
    stale.start().wait_for_log("Waiting for the controller to acknowledge", 180, since)
    site.quorum.start(voter.node_id, 3002)
    stale.wait_running(since=since)
    assert not list(stale.data.glob("*-stray"))
    offline, = explain("first-0", "--bootstrap-controller", voter.bootstrap)["findings"]
    assert offline["offline"] and offline["start"] == [2] and "Broker 2 is fenced." in offline["advice"]
    assert "would choose broker 1" in offline["advice"][-1]
    assert offline in explain("--broker", 2, "--from", voter.data)["findings"]
    site.start(current)
    site.wait_for_isr("first", 1, 2)
    site.check("after-backup")
    assert "retention.ms=-1" in site.tool("topics", "--describe", "--topic", "after-damage").out
    wait_until("a second voter is added", lambda: hayward(
        "quorum", "add", "--config", site.quorum.nodes[3002].config, "--bootstrap-controller", voter.bootstrap).returncode == 0, 60, 1)


@pytest.mark.slow
def test_dynamic_quorum(cluster, jvm):
    site = Site(cluster, jvm, 2, dynamic=True)
    site.create("first")
    site.create("moved", 1)
    lose_one_voter(site)
    lose_two_voters(site)
    recover_in_one_step(site, from_backup=False)
    lose_all_voters(site)
    voter = move_to_a_new_voter(site)
    voter = damage_the_only_voter(site, voter)
    go_back_to_the_backup(site, voter)


@pytest.mark.slow
def test_static_quorum_without_eligible_leader_replicas(cluster, jvm):
    site = Site(cluster, jvm, 1, format_flags=("--feature", "eligible.leader.replicas.version=0"))
    follow_guide(site.folder, "Make a backup", controllers=site.quorum.bootstrap)  # it has no producer ids yet
    site.create("first")
    lose_two_voters(site)
    recover_in_one_step(site, from_backup=True)
    first, *others = site.quorum.nodes.values()
    lose(first, *others)
    site.list_replicas()
    follow_guide(site.folder, "Only a backup is left", 1, node=first)
    shutil.copytree(first.data, site.folder / "first")
    for node in others:
        follow_guide(site.folder, "Only a backup is left", 2, node=node)
    site.run_as("java", 3002)
    site.quorum.start(3001).wait_caught_up()
    site.start(*site.brokers)
    site.wait_for_isr("first", 1)
    site.check("after-backup")
