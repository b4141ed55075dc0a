"""The controller's MBeans, on combined nodes and on pure controllers. They are compared with those of the same node under Java, and
read with a remote client, the JMX exporter, Jolokia and Strimzi's metrics reporter."""
import json
import pathlib
import re
import signal
import subprocess
import time

import pytest

from tests.harness import kafka_jars, processes, scrape, wire
from tests.harness.combined import CombinedNode
from tests.harness.model_brokers import ModelBrokers
from tests.harness.other_systems import run
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until

CONTROLLER = "kafka.controller:type=KafkaController,name="
RAFT = "kafka.server:type=raft-metrics"
# What Java has and Hayward lacks, as patterns for the beginning of "MBEAN ATTRIBUTE". docs/reference/launcher.md has the summary.
ALWAYS_MISSING = [
    f"{CONTROLLER}(MigratingZkBrokerCount|ZkMigrationState) ",
    f"{RAFT} current-vote-directory-id",
    "kafka.network:type=RequestMetrics,",
    "kafka.server:type=ControllerServer,name=(linux-disk-|yammer-metrics-count)",
    "kafka.server:type=registration-metrics",
]
MISSING = {"combined": [
    ".*listener=CONTROLLER",
    "kafka.server:type=ControllerServer,name=ClusterId ",  # type=KafkaServer has it too
    "kafka.server:type=KafkaRequestHandlerPool,name=ControllerRequestHandlerAvgIdlePercent ",
], "pure": [
    "kafka.network:",
    "kafka.server:type=(socket-server-metrics|KafkaRequestHandlerPool|DelayedOperationPurgatory|BrokerTopicMetrics|node-metrics)",
    "kafka.server:type=(ControllerMutation|Fetch|Produce|Request) ",
    "kafka.server:type=MetadataLoader,name=HandleLoadSnapshotCount ",
    "kafka.server:type=SnapshotEmitter,name=LatestSnapshotGeneratedAgeMs ",
    "kafka.server:type=raft-channel-metrics (io|select-|request-size-|.*authentication-|.*-rate$)",
    "kafka.log:type=(LogFlushStats|Log,name=(NumLogSegments|RetentionSizeInPercent|Size)),",
]}


@pytest.fixture(scope="module")
def client():
    command = ["java", "-XX:TieredStopAtLevel=1", "-Dsun.rmi.transport.tcp.responseTimeout=60000", pathlib.Path(__file__).with_name("ReadBeans.java")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        yield process


class Node(CombinedNode):
    """The only voter of a dynamic quorum, with a JMX port."""

    def __init__(self, cluster, client, kind, version=kafka_jars.DEFAULT_VERSION, settings=None):
        super().__init__(cluster.folder / kind, settings=settings, version=version)
        self.jmx_port, self.client = free_port(), client
        self.configure({"controller.quorum.voters": None, "controller.quorum.bootstrap.servers": self.controller_address})
        if kind == "pure":
            self.configure({"process.roles": "controller", "listeners": f"CONTROLLER://{self.controller_address}", "hayward.jmx.enable": "true"})
        self.options = ["-Djava.rmi.server.hostname=127.0.0.1", *(f"-Dcom.sun.management.jmxremote.{option}" for option in (
            "host=127.0.0.1", f"port={self.jmx_port}", "ssl=false", "authenticate=false"))]
        cluster.started.append(self.format(cluster.jvm, "--standalone"))

    def lead(self, kind="hayward"):
        log = self.run(kind)
        assert bool(self.child()) == (kind == "hayward"), log
        self.wait_for(ActiveControllerCount=1)
        return self

    def read(self, pattern):
        """{"MBEAN ATTRIBUTE": [type, value]}"""
        print(self.jmx_port, pattern, file=self.client.stdin, flush=True)
        rows = [line.split("\t") for line in iter(lambda: self.client.stdout.readline().strip("\n"), "")]
        assert self.client.poll() is None
        return {f"{bean} {attribute}": rest for bean, attribute, *rest in rows}

    def value(self, bean, attribute="Value"):
        return self.read(bean).get(f"{bean} {attribute}", [None, None])[1]

    def wait_for(self, **gauges):
        wait_until(lambda: f"{gauges}, found {self.read(CONTROLLER + '*')}\n{self.log()[-2000:]}",
                   lambda: all(str(self.value(CONTROLLER + name)) == str(value) for name, value in gauges.items()), 90, 0.2)


@pytest.mark.parametrize("version", [*(pytest.param(older, marks=pytest.mark.slow) for older in (kafka_jars.OLDEST, *kafka_jars.RELEASES[:-1])),
                                     kafka_jars.DEFAULT_VERSION])
@pytest.mark.parametrize("kind", ["combined", pytest.param("pure", marks=pytest.mark.slow)])
def test_names_attributes_and_types_are_those_of_java(cluster, client, kind, version):
    node = Node(cluster, client, kind, version)

    def types():
        node.wait_for(ActiveBrokerCount=int(kind == "combined"))
        return {name: type for name, (type, _) in node.read("kafka.*:*").items()}

    node.lead("java")
    javas = types()
    node.stop()
    node.lead()
    ours, missing = types(), re.compile("|".join(ALWAYS_MISSING + MISSING[kind]))
    assert sorted(name for name in javas.keys() - ours.keys() if not missing.match(name)) == []
    assert {name: (ours[name], javas[name]) for name in ours.keys() & javas.keys() if ours[name] != javas[name]} == {}
    if version == kafka_jars.DEFAULT_VERSION:  # older releases get its MBeans too
        assert [name for name in ours.keys() - javas.keys() if kind == "pure" or name.startswith(("kafka.controller", RAFT))] == []
    assert node.value(RAFT, "current-state") == "leader" and float(node.value(RAFT, "current-vote")) == 1


def exporter(node, port):
    (node.folder / "rules.yml").write_text(scrape.RULES)
    node.options.append(f"-javaagent:{scrape.exporter_jar()}=127.0.0.1:{port}:{node.folder}/rules.yml")


def reporter(node, port):
    """It cannot share a JVM with the exporter, because both use the same registry of Prometheus."""
    node.configure({"metric.reporters": "org.apache.kafka.common.metrics.JmxReporter,io.strimzi.kafka.metrics.KafkaPrometheusMetricsReporter",
                    "kafka.metrics.reporters": "io.strimzi.kafka.metrics.YammerPrometheusMetricsReporter",
                    "prometheus.metrics.reporter.listener": f"http://127.0.0.1:{port}"})
    node.overlay = kafka_jars.fetch(kafka_jars.cache_dir() / "strimzi-metrics-reporter-0.2.0",
                                    kafka_jars.DEPENDENCY.format("io.strimzi", "metrics-reporter", "0.2.0")) / "*"


@pytest.mark.parametrize("serve_metrics", [exporter, pytest.param(reporter, marks=pytest.mark.slow)])
@pytest.mark.parametrize("kind", ["combined", pytest.param("pure", marks=pytest.mark.slow)])
def test_all_readers_see_the_gauges_unless_the_controller_is_stuck(cluster, client, kind, serve_metrics):
    node, http, jolokia = Node(cluster, client, kind, settings={"metrics.jmx.exclude": "kafka[.](network|log):.*"}), free_port(), free_port()
    serve_metrics(node, http)
    node.options.append(f"-javaagent:{scrape.jolokia_jar()}=host=127.0.0.1,port={jolokia},discoveryEnabled=false")
    of_the_jvm = "kafka_server_replicamanager_partitioncount" if kind == "combined" else "jvm_threads_current"

    def expect(offline, leader):
        wait_until(f"the leader is {leader}", lambda: str(node.value(RAFT, "current-leader")) == str(leader), 90, 0.2)
        node.wait_for(OfflinePartitionsCount=offline)
        assert json.loads(scrape.get(jolokia, f"/jolokia/read/{CONTROLLER}OfflinePartitionsCount/Value")[1]).get("value") == offline
        page = scrape.metrics(http)
        assert page.get("kafka_controller_kafkacontroller_offlinepartitionscount") == offline
        assert page.get("kafka_server_raft_metrics_current_leader") == leader
        assert of_the_jvm in page

    node.lead()
    wait_until("Jolokia listens", lambda: processes.listening(jolokia))
    expect(offline=0, leader=1)
    assert node.read("kafka.log:*") == {}
    node.signal_child(signal.SIGSTOP)
    try:
        expect(offline=None, leader=None)
    finally:
        node.signal_child(signal.SIGCONT)
    expect(offline=0, leader=1)
    node.stop()


def test_a_faulty_reporter_stops_a_pure_controller_as_in_java(cluster, client):
    node = Node(cluster, client, "pure", settings={"metric.reporters": "example.MissingReporter"}).start()
    node.wait_for_exit(1)
    assert "ClassNotFoundException: example.MissingReporter" in node.log() and "Java gets this node" not in node.log()


@pytest.mark.slow
def test_the_values_follow_the_cluster(cluster, client):
    node = Node(cluster, client, "pure", settings={"broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500,
                                                   "unclean.leader.election.enable": "true"}).lead()
    addresses = [("127.0.0.1", node.controller_port)]
    brokers = [ModelBrokers(addresses, [broker], CLUSTER_ID, 0.2).start_and_wait() for broker in (2, 3)]
    try:
        assert wire.ask(node.controller_port, wire.create_topics("orders", replication_factor=2), 60)
        node.wait_for(ActiveBrokerCount=2, GlobalTopicCount=1, GlobalPartitionCount=1, **{"BrokerRegistrationState,broker=3": 30})
        assert int(node.value(f"{CONTROLLER}TimeSinceLastHeartbeatReceivedMs,broker=3")) < 3000
        brokers[1].stop()
        node.wait_for(FencedBrokerCount=1, **{"BrokerRegistrationState,broker=3": 10, "TimeSinceLastHeartbeatReceivedMs,broker=3": 3000})
        brokers[0].stop()
        node.wait_for(FencedBrokerCount=2, OfflinePartitionsCount=1)
        wait_until("the outdated replica is back", lambda: brokers[1].beat(3))
        unclean = "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec"
        wait_until("the unclean election has a rate", lambda: float(node.value(unclean, "OneMinuteRate")) > 0, 60, 0.2)
        assert node.value(unclean, "Count") == "1"
    finally:
        for broker in brokers:
            broker.stop()
    histogram = "kafka.controller:type=ControllerEventManager,name=EventQueueProcessingTimeMs"
    wait_until("the histogram has each event once",
               lambda: node.value(histogram, "Count") == node.value(f"{CONTROLLER}EventQueueOperationsStartedCount"))


def test_a_voter_that_stops_leading_shows_a_follower(cluster, client):
    node = Node(cluster, client, "combined").lead()
    node.wait_for(ActiveBrokerCount=1)
    other = cluster.hayward(start=False, format=False, settings={
        "controller.quorum.bootstrap.servers": node.controller_address, "controller.quorum.auto.join.enable": "true"})
    run(HAYWARD, "format", "-t", CLUSTER_ID, "-c", other.config, "--no-initial-controllers")
    other.start()
    wait_until(other.log, lambda: (node.value(RAFT, "number-of-voters"), node.value(RAFT, "uncommitted-voter-change")) == ("2", "0"), 90, 0.2)
    run(HAYWARD, "quorum", "transfer", other.node_id, "--controller", node.controller_address)
    node.wait_for(ActiveControllerCount=0, **{"TimeSinceLastHeartbeatReceivedMs,broker=1": None})
    wait_until(lambda: node.read(RAFT), lambda: [node.value(RAFT, name) for name in ("current-state", "current-leader", "number-of-observers")]
               == ["follower", str(other.node_id), None], 60, 0.2)


@pytest.mark.slow
def test_a_long_pause_of_the_jvm_removes_nothing(cluster, client):
    node = Node(cluster, client, "pure").lead()
    node.pause()
    time.sleep(40)  # much longer than a controller may be silent, and long enough to fill the socket between both processes
    assert "active controller" in run(HAYWARD, "status", "--controller", node.controller_address, "--timeout-ms", 60000)
    resumed_ms = time.time() * 1000
    node.resume()
    wait_until("the values are new", lambda: int(node.value(f"{CONTROLLER}LastAppliedRecordTimestamp")) > resumed_ms)
