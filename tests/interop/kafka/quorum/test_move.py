"""A cluster moves from Java's controllers to Hayward and back, one node at a time, with the commands of
docs/operating/migrate.md and running.md."""
import os
import pathlib
import shlex
import subprocess
import time

import pytest

from tests.harness import kafka_jars, model_brokers
from tests.harness.jvm import TOOLS
from tests.harness.migration_guide import STEPS
from tests.harness.processes import CLUSTER_ID, HAYWARD, LONG, write_properties
from tests.harness.quorum import Quorum, fencings, make
from tests.harness.topic_writer import TopicWriter
from tests.harness.trio import CONTROLLER, Load, Trio

SLOWEST_S = 20  # no write may take longer, even during a failover of Java's controller
SLOWLY_S = 0.5  # pause between new topics, because real brokers start slowly if there are very many topics


@pytest.fixture
def path(tmp_path):
    """A PATH with `hayward` and Kafka's scripts, as a reader of the document has it."""
    scripts = tmp_path / "bin"
    scripts.mkdir()
    (scripts / "hayward").symlink_to(HAYWARD)
    for name, main in (("kafka-server-start.sh", "kafka.Kafka"), ("kafka-storage.sh", TOOLS["storage"]), ("kafka-cluster.sh", TOOLS["cluster"])):
        (scripts / name).write_text(f'#!/bin/sh\nexec {shlex.join(kafka_jars.java(main))} "$@"\n')
        (scripts / name).chmod(0o755)
    return f"{scripts}:{os.environ['PATH']}"


class Reader:
    """Follows the instructions of the document for a quorum. Calls each function in `told` with the address of each new
    node."""

    def __init__(self, quorum, path, told):
        self.quorum, self.path, self.told = quorum, path, told

    def variables(self, node, config):
        return {"PATH": self.path, "KAFKA": str(pathlib.Path(self.path.split(":")[0]).parent), "CONTROLLERS": self.quorum.bootstrap, "NODE": str(node), "CONFIG": str(config), "CLUSTER_ID": CLUSTER_ID}

    def run(self, step, node, config=""):
        environment = {**os.environ, **self.variables(node, config)}
        deadline = time.monotonic() + (60 if step == "check" else 0)  # the check only reads, and fails while a voter stalls
        while True:
            done = subprocess.run(["bash", "-ec", STEPS[step]], env=environment, capture_output=True, text=True, timeout=120)
            if done.returncode == 0 or time.monotonic() >= deadline:
                break
            time.sleep(0.5)
        assert done.returncode == 0, f"{step} for {node}: exit {done.returncode}\n{done.stdout}\n{done.stderr}\n{self.quorum.logs()}"

    def start(self, process, kind):
        """Starts the process with the document's command."""
        variables = [f"{k}={v}" for k, v in self.variables(process.node_id, process.config).items()]
        process.command = lambda: ["env", *variables, "bash", "-c", f"exec {STEPS['start-' + kind].strip()}"]
        self.quorum.nodes[process.node_id] = process
        self.quorum.start(process.node_id)

    def move_in_place(self, node, kind):
        self.run("check", node)
        old = self.quorum.nodes[node]
        assert old.stop() in (0, 143), old.log()[-2000:]
        self.start(self.quorum.new(node, kind), kind)
        self.run("wait", node)

    def move_to_new(self, old, kind):
        process = self.quorum.prepare(kind)
        self.run(f"format-{kind}", process.node_id, process.config)
        self.start(process, kind)
        self.quorum.change_voter(process.node_id, lambda: self.run("add", process.node_id, process.config))
        for tell in self.told:
            tell((process.host, process.port))
        self.quorum.change_voter(old, lambda: self.run("remove", old))
        gone = self.quorum.nodes.pop(old)
        assert gone.stop() in (0, 143), gone.log()[-2000:]
        del self.quorum.ports[old]
        self.run("unregister", old)
        self.run("wait", process.node_id)


def followers_first(quorum):
    leader = quorum.leader().node_id
    return sorted(quorum.nodes, key=lambda node: node == leader)


def moved_with_model_brokers(quorum, path, way, kinds, tell):
    brokers = model_brokers.ModelBrokers(quorum.addresses, [101, 102], CLUSTER_ID).start_and_wait()
    try:
        moved(quorum, path, way, kinds, tell, [brokers.addresses.append], 0.05 if LONG else 0.2)
    finally:
        brokers.stop()


def moved(quorum, path, way, kinds, tell, told=(), every_s=0.05):
    """For each of `kinds`, replaces all controllers one by one with controllers of this kind, while a client creates
    topics. No acknowledged topic is lost."""
    quorum.wait_caught_up()
    writer = TopicWriter(quorum, "written", every_s)
    reader = Reader(quorum, path, [writer.creator.add, *told])
    moves = 0
    for kind in kinds:
        for node in followers_first(quorum):
            way(reader, node, kind)
            moves += 1
        expected = type(make(kind, quorum.folder / "unused"))
        assert all(isinstance(process, expected) for process in quorum.nodes.values())
    acknowledged = writer.stop()
    assert writer.slowest_s < SLOWEST_S
    compared = quorum.check_logs(acknowledged)
    assert compared > 0
    tell(moves=moves, slowest_write_s=round(writer.slowest_s, 1), acknowledged_topics=len(acknowledged), lost=0, offsets_compared=compared)


def test_java_controllers_are_replaced_in_place(cluster, jvm, path, tell):
    """Java to Hayward and back with configured voters and the same ids and directories."""
    moved_with_model_brokers(Quorum(cluster, jvm, ["java"] * 3), path, Reader.move_in_place, ["hayward", "java"], tell)


@pytest.mark.long
def test_java_controllers_are_replaced_in_place_while_real_brokers_run(cluster, jvm, path, tell):
    """Like test_java_controllers_are_replaced_in_place, but with dynamic voters, three real brokers and a producer with
    acks=all."""
    quorum = Quorum(cluster, jvm, ["java"] * 3, dynamic=True, settings=CONTROLLER)
    trio = Trio(cluster, jvm, quorum)
    with Load(trio, trio.create([(1, 2, 3), (2, 3, 1)])) as load:
        since = trio.end_offset()
        moved(quorum, path, Reader.move_in_place, ["hayward", "java"], tell, every_s=SLOWLY_S)
        load.goes_on()
        fences = fencings(quorum.records(jvm), since)
        assert not fences
    tell(acknowledged_records=len(load.acknowledged()), fences_expected=0, fences_seen=len(fences))


@pytest.mark.long
def test_java_controllers_are_replaced_by_new_nodes_while_real_brokers_run(cluster, jvm, path, tell):
    """Java to Hayward and back with new ids, three real brokers and a producer with acks=all. Before the last old
    controller is removed, the brokers get the new addresses and restart one by one, as step 4 of the document
    says."""
    quorum = Quorum(cluster, jvm, ["java"] * 3, dynamic=True, settings=CONTROLLER)
    trio = Trio(cluster, jvm, quorum)
    topic = trio.create([(1, 2, 3), (2, 3, 1)], "min.insync.replicas=2")
    added, restarts = [], []

    def tell_brokers(address):
        added.append("%s:%d" % address)
        for node, broker in trio.brokers.items() if len(added) % 3 == 0 else ():
            assert broker.stop() in (0, 143), broker.log()[-2000:]
            write_properties(broker.config, {**broker.settings, "controller.quorum.bootstrap.servers": ",".join(added[-3:])})
            trio.start(node)
            trio.wait_in_sync(topic)
            restarts.append(node)

    with Load(trio, topic) as load:
        since = trio.end_offset()
        moved(quorum, path, Reader.move_to_new, ["hayward", "java"], tell, [tell_brokers], SLOWLY_S)
        load.goes_on()
        fences = fencings(quorum.records(jvm), since)
        assert sorted(fences) == sorted(restarts), "each broker was fenced only by its own orderly shutdown"
    tell(acknowledged_records=len(load.acknowledged()), fences_expected=len(restarts), fences_seen=len(fences))


def test_java_controllers_are_replaced_by_new_nodes(cluster, jvm, path, tell):
    """Java to Hayward (and back in the long form) with new ids, by AddRaftVoter and RemoveRaftVoter."""
    quorum = Quorum(cluster, jvm, ["java"] * 3, dynamic=True)
    moved_with_model_brokers(quorum, path, Reader.move_to_new, ["hayward", "java"] if LONG else ["hayward"], tell)
