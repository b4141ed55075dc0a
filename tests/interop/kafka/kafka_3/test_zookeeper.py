"""A cluster that Kafka 3.9 has migrated from a real ZooKeeper. Hayward takes over only when that migration is finished."""
import shutil

import pytest

from tests.harness import kafka_jars, security, wire
from tests.harness.kafka_3 import FORMAT, OLD_CONFIGS, hayward, own_configs, wait_for_own_snapshots
from tests.harness.processes import Broker, Hayward, JavaController, Process, free_port, listening, wait_until, write_properties
from tests.harness.trio import BROKER, consume

pytestmark = pytest.mark.slow
UNFINISHED = "the migration from ZooKeeper is not finished"
DERIVED_FILES = (".lock", "index", "flush-mark", "quorum-state-copy")  # a start writes them when it opens the log
ENABLE = "zookeeper.metadata.migration.enable"


class ZooKeeper(Process):
    is_hayward = False

    def __init__(self, folder):
        super().__init__("zookeeper", folder)
        self.port = free_port()
        write_properties(folder / "zoo.cfg", {"dataDir": folder / "data", "clientPort": self.port, "clientPortAddress": "127.0.0.1",
                                              "admin.enableServer": "false"})

    def command(self):
        return kafka_jars.java("org.apache.zookeeper.server.ZooKeeperServerMain", self.folder / "zoo.cfg", version=kafka_jars.OLDEST)


def restart(node, settings, ready="Kafka Server started"):
    if node.alive():
        node.stop()
    write_properties(node.config, settings)
    since = len(node.log())
    node.start().wait_for_log(ready, 180, since)


def assert_refused(java):
    """The setting is refused. Without it, the log is. The node is stopped, and its log and its vote stay as they are."""
    def files():
        return {path: path.read_bytes() for path in java.data.rglob("*") if path.is_file() and not path.name.endswith(DERIVED_FILES)}
    java.stop()
    before = files()
    for command in ("check", "run"):
        assert UNFINISHED in hayward(command, "-c", java.config, code=2)
        assert UNFINISHED in hayward(command, "-c", java.config, "--override", f"{ENABLE}=false", code=3)
    assert files() == before


@pytest.mark.parametrize("snapshot_ms", [3600000, 1000], ids=["log", "snapshots"])
def test_only_a_finished_migration_is_taken_over(cluster, old_jvm, snapshot_ms):
    zookeeper, port = ZooKeeper(cluster.folder / "zookeeper"), free_port()
    voters = {"controller.quorum.voters": f"3000@127.0.0.1:{port}", "controller.quorum.bootstrap.servers": ""}
    kraft = {**voters, **security.SETTINGS, "metadata.log.max.snapshot.interval.ms": snapshot_ms}
    java = JavaController(cluster.folder / "controller", kafka_jars.OLDEST, port=port, settings=kraft)
    broker = Broker(cluster.folder / "broker", "", version=kafka_jars.OLDEST, settings={**BROKER, **kraft})
    cluster.started += [zookeeper.start(), java, broker]
    wait_until("ZooKeeper listens", lambda: listening(zookeeper.port))

    def tool(name, *arguments, **options):
        return old_jvm.tool(name, "--bootstrap-server", broker.bootstrap, *arguments, **options).out

    def new_node(node_id):
        node = Hayward(cluster.folder / f"new-{node_id}", node_id=node_id, settings={"controller.quorum.bootstrap.servers": java.bootstrap})
        hayward("format", "-t", cluster_id, "-c", node.config, "--no-initial-controllers", *FORMAT)
        cluster.started.append(node)
        return node.start()

    connect = {"zookeeper.connect": f"127.0.0.1:{zookeeper.port}", "inter.broker.listener.name": "PLAINTEXT"}
    classic = {key: value for key, value in broker.settings.items() if not key.startswith(("process.", "controller.", "node."))}
    classic |= {**connect, "broker.id": 1, "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"}
    restart(broker, classic, "[KafkaServer id=1] started")
    tool("topics", "--create", "--topic", "old", *(argument for config in OLD_CONFIGS for argument in ("--config", config)))
    tool("console-producer", "--topic", "old", stdin="zookeeper\n")
    tool("acls", "--add", "--allow-principal", "User:alice", "--operation", "Read", "--topic", "old")
    for config in ("producer_byte_rate=1000", "SCRAM-SHA-256=[password=secret]"):
        tool("configs", "--alter", "--user", "alice", "--add-config", config)
    tool("configs", "--alter", "--broker-defaults", "--add-config", "log.message.downconversion.enable=false")
    assert "this node uses ZooKeeper" in hayward("check", "-c", broker.config, code=2)

    cluster_id = (broker.data / "meta.properties").read_text().partition("cluster.id=")[2].split()[0]
    old_jvm.tool("storage", "format", "-t", cluster_id, "-c", java.config)
    migrating = {**java.settings, **connect, ENABLE: "true"}
    restart(java, migrating)
    assert_refused(java)  # nothing is copied yet
    restart(java, migrating)
    restart(broker, {**classic, **voters, "controller.listener.names": "CONTROLLER", ENABLE: "true"}, "[KafkaServer id=1] started")
    java.wait_for_log("to DUAL_WRITE", 180)
    restart(broker, broker.settings)
    early = new_node(3001)
    early.wait_for_exit(1)
    assert UNFINISHED in early.log()
    assert_refused(java)  # only the last step is missing

    restart(java, java.settings, "Completing the ZK migration")
    broker.create_topic(old_jvm, "finished")
    zookeeper.kill()
    late = new_node(3002)
    wait_until(java.log, lambda: any(record["data"]["controllerId"] == 3002 for record in java.records(old_jvm, "RegisterControllerRecord")))
    hayward("check", "-c", java.config)
    java.stop()
    node = Hayward(java.folder, port=port, settings={**kraft, "metadata.log.max.snapshot.interval.ms": 1000})
    cluster.started.append(node.start().wait_ready())
    wait_for_own_snapshots([node], wire.Creator([("127.0.0.1", port)], "t"))
    broker.stop()
    shutil.rmtree(broker.metadata_log)  # so that it has only what Hayward's snapshot has
    restart(broker, broker.settings)
    tool("console-producer", "--topic", "old", stdin="hayward\n")
    assert consume(broker, "old") == ["zookeeper", "hayward"]
    told = tool("topics", "--describe", "--topic", "old")
    for command in (("acls", "--list"), ("configs", "--describe", "--user", "alice")):  # tool() misses what Scala prints
        told += old_jvm.run(*command, "--bootstrap-server", broker.bootstrap)
    assert all(text in told for text in ("User:alice", "producer_byte_rate=1000", "SCRAM-SHA-256", *OLD_CONFIGS)), told
    assert late.alive()

    node.stop()
    restart(java, java.settings)
    broker.create_topic(old_jvm, "back")
    assert own_configs(old_jvm, java, "old") == set(OLD_CONFIGS)
