"""Makes a small log directory with every record type, and opens stored ones. To store the directory of a release:

    HAYWARD_BUILD=BUILD_OF_THE_RELEASE python3 -m tests.compatibility.directories format-N

`data` is the directory. `state.checkpoint` is a snapshot that the same release wrote after it had opened `data` again.
From format 3 on, `data` has a set-aside file, `backup` is a backup of it, and `listing` is the output of `hayward list-replicas`.
From format 4 on, `data` has marks of brokers, rules for topics and `aside-ages`, and the replica of `listing` has a gap.
From format 5 on, `data` has a partition that is moving, a list of protected topics, and the cluster-wide switches. `data.tar` and
`backup.tar` are the output of `hayward pack`. refilled.py adds the folder `refilled`."""
import json
import pathlib
import shutil
import struct
import subprocess
import sys
import tempfile

from tests.harness import model_brokers, wire
from tests.harness.jvm import Jvm
from tests.harness.processes import CLUSTER_ID, HAYWARD, Hayward, listening, wait_until, write_properties

STORED = pathlib.Path(__file__).parent / "testdata"
CENTURY_MS = 100 * 365 * 86_400_000
SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS;User:admin",
            "delegation.token.secret.key": "a test key", "delegation.token.max.lifetime.ms": CENTURY_MS,
            "delegation.token.expiry.time.ms": CENTURY_MS, "broker.session.timeout.ms": 3_600_000, "auto.leader.rebalance.enable": "false",
            "metadata.max.retention.ms": CENTURY_MS, "metadata.log.segment.ms": CENTURY_MS}
MANY_SNAPSHOTS = {**SETTINGS, "metadata.log.max.record.bytes.between.snapshots": 1}
# `hayward recover` refuses to run if an address in the log accepts connections. So these ports are below those of all tests.
VOTER_PORTS = {3000: 14000, 3001: 14001, 3002: 14002}
LISTED_DIRECTORY_ID, LISTED_TOPIC_ID = "listedDirectoryIdAAAAA", "listedTopicIdAAAAAAAAA"
AFTER_THE_GAP = 1000
SWITCHES = {"hayward.broker.crash.detection": "observe", "hayward.quorum.fast.failover": "false"}
CONFIGS_IN_SNAPSHOT = {"hayward.drain.1": "true", "hayward.topics.protected": "orders,.*-kept", "hayward.topics.name.pattern": "[a-z-]+", **SWITCHES}
CONFIGS_AFTER_SNAPSHOT = {"hayward.demote.11": "true", "hayward.topics.min.replication.factor": "2", "hayward.topics.max.partitions": "12"}


def hayward(*arguments, stdin=None):
    """Runs a command that must succeed. Returns its output."""
    return subprocess.check_output([HAYWARD, *map(str, arguments)], stdin=stdin, text=True, timeout=180)


def snapshots(controller):
    return sorted(controller.metadata_log.glob("*.checkpoint"))


def run_until_snapshot(controller, jvm):
    """Runs a controller with MANY_SNAPSHOTS until it has written a snapshot beyond its present log. Returns its path."""
    end = controller.records(jvm)[-1]["offset"] + 1
    try:
        controller.start().wait_ready()
        wait_until(lambda: f"a new snapshot: {controller.log()[-2000:]}", lambda: int(snapshots(controller)[-1].name[:20]) > end, 120)
        controller.stop()
    finally:
        controller.kill()
    return snapshots(controller)[-1]


def state(jvm, snapshot):
    """The metadata in a snapshot, as Kafka's code reads it. The registration of the controller itself changes with every start."""
    records = jvm.records(snapshot)
    for record in records:
        record.get("data", {}).get("features", []).sort(key=lambda feature: feature["name"])  # Java writes them in the order of a hash map
    return sorted(json.dumps([r["type"], r["data"]], sort_keys=True) for r in records
                  if r["type"].endswith("Record") and r["data"].get("controllerId") not in VOTER_PORTS)


def change_everything(controller, jvm, name, first_id):
    """Creates two of each kind of metadata, and removes one of them again. Returns the id and epoch of an idle, fenced broker."""
    def ask(key, version, forward=True, **body):
        options = {"forward": True, "principal": "admin"} if forward else {}
        return jvm.rpc(controller.port, key, version, body, **options)["response"]

    ids = list(range(first_id, first_id + 3))
    brokers = model_brokers.ModelBrokers([("127.0.0.1", controller.port)], ids, CLUSTER_ID).start_and_wait()
    brokers.stop()
    ask(67, 0, False, brokerId=first_id, brokerEpoch=brokers.epochs[first_id])
    for node, each in enumerate((f"{name}-kept", f"{name}-removed"), 4000 + first_id):
        ask(19, 7, timeoutMs=30000, validateOnly=False, topics=[{
            "name": each, "numPartitions": -1, "replicationFactor": -1, "configs": [{"name": "min.insync.replicas", "value": "3"}],
            "assignments": [{"partitionIndex": 0, "brokerIds": ids}, {"partitionIndex": 1, "brokerIds": ids[::-1]}]}])
        ask(30, 3, creations=[{"resourceType": 2, "resourceName": each, "resourcePatternType": 3, "principal": "User:alice", "host": "*",
                               "operation": 3, "permissionType": 3}])
        ask(49, 1, validateOnly=False, entries=[{"entity": [{"entityType": "user", "entityName": each}],
                                                 "ops": [{"key": "producer_byte_rate", "value": 1024.0, "remove": False}]}])
        ask(51, 0, deletions=[], upsertions=[{"name": each, "mechanism": 1, "iterations": 4096, "salt": "c2FsdA==", "saltedPassword": "c2VjcmV0"}])
        token = ask(38, 3, ownerPrincipalType=None, ownerPrincipalName=None, maxLifetimeMs=-1, renewers=[])
        ask(70, 0, False, controllerId=node, incarnationId="AAAAAAAAAAAAAAAAAAAAAg", zkMigrationReady=False, features=[],
            listeners=[{"name": "CONTROLLER", "host": "127.0.0.1", "port": 1, "securityProtocol": 0}])
    ask(20, 5, topicNames=[each], timeoutMs=30000)
    ask(31, 3, filters=[{"resourceTypeFilter": 2, "resourceNameFilter": each, "patternTypeFilter": 3, "principalFilter": None,
                         "hostFilter": None, "operation": 1, "permissionType": 1}])
    ask(51, 0, deletions=[{"name": each, "mechanism": 1}], upsertions=[])
    ask(40, 2, hmac=token["hmac"], expiryTimePeriodMs=-1)
    if any(api["apiKey"] == 94 for api in ask(18, 0, False)["apiKeys"]):
        ask(94, 0, controllerId=node)
    ask(63, 0, False, brokerId=ids[1], brokerEpoch=brokers.epochs[ids[1]], currentMetadataOffset=brokers.offset, wantFence=True, wantShutDown=False)
    ask(64, 0, brokerId=ids[2])
    ask(44, 1, validateOnly=False, resources=[{"resourceType": 2, "resourceName": "first-kept", "configs": [
        {"name": "min.insync.replicas", "configOperation": 0, "value": "2"}]}])
    brokers.register(first_id + 3)
    return first_id + 3, brokers.epochs[first_id + 3]


def set_cluster_configs(controller, jvm, configs):
    changes = [{"name": name, "configOperation": 0, "value": value} for name, value in configs.items()]
    answer = jvm.rpc(controller.port, 44, 1, {"validateOnly": False, "resources": [{"resourceType": 4, "resourceName": "", "configs": changes}]})
    assert answer["response"]["responses"][0]["errorCode"] == wire.NONE, answer


def add_a_moving_partition(controller, jvm):
    """Broker 2 is fenced, so the move never ends."""
    grown = jvm.rpc(controller.port, 37, 3, {"timeoutMs": 30000, "validateOnly": False, "topics": [
        {"name": "second-kept", "count": 3, "assignments": [{"brokerIds": [11, 12, 14]}]}]})
    assert grown["response"]["results"][0]["errorCode"] == wire.NONE, grown
    moved = jvm.rpc(controller.port, 45, 0, {"timeoutMs": 30000, "topics": [
        {"name": "second-kept", "partitions": [{"partitionIndex": 2, "replicas": [11, 12, 2]}]}]})
    assert moved["response"]["responses"][0]["partitions"][0]["errorCode"] == wire.NONE, moved


def aside_age_ms(controller):
    ages = controller.metadata_log / "aside-ages"
    return int(ages.read_text().split()[1]) if ages.exists() else 0


def append_records_of_java(controller, jvm, broker):
    """Appends the records that only Java's controller writes, and the beginning of a transaction that the next leader aborts."""
    unfence, fence, migration, begin, end = (8, struct.pack(">iq", *broker)), (7, struct.pack(">iq", *broker)), (21, b"\0"), (23, b""), (24, b"")
    values = [bytes([1, key, 0]) + fields + b"\0" for key, fields in (unfence, fence, begin, migration, end, begin)]
    records = [bytes([0, 0, 2 * index, 1]) + wire.varint(2 * len(value)) + value + b"\0" for index, value in enumerate(values)]
    last = controller.records(jvm)[-1]
    body = struct.pack(">hiqqqhii", 0, len(records) - 1, last["timestamp"], last["timestamp"], -1, -1, -1, len(records))
    body += b"".join(wire.varint(2 * len(record)) + record for record in records)
    with open(controller.segments()[-1], "ab") as segment:
        segment.write(struct.pack(">qiibI", last["offset"] + 1, len(body) + 9, last["epoch"], 2, wire.crc32c(body)) + body)


def succeeds(*arguments):
    return subprocess.run([HAYWARD, *map(str, arguments)], stdout=subprocess.DEVNULL, timeout=180).returncode == 0


def set_a_topic_aside(controller, scratch):
    """Two more voters join. While they are down, the leader appends the topic `set-aside`. They elect another leader without it,
    which truncates the log of `controller`. At the end, `controller` is the only voter again."""
    others = [Hayward(scratch / str(node), node_id=node, port=port, settings={**SETTINGS, **controller.quorum_properties})
              for node, port in VOTER_PORTS.items() if node != controller.node_id]
    quorum = ("--bootstrap-controller", ",".join(node.bootstrap for node in (controller, *others)))
    try:
        for other in others:
            hayward("format", "-t", CLUSTER_ID, "-c", other.config, "--no-initial-controllers")
            other.start()
            wait_until("a new voter is added", lambda: succeeds("quorum", "add", "--config", other.config, *quorum))
        for other in others:
            other.kill()
        wire.ask(controller.port, wire.create_topics("set-aside", 1, 2), 1)
        controller.kill()
        wait_until("the ports are closed", lambda: not any(map(listening, VOTER_PORTS.values())))
        for other in others:
            other.start()
        wait_until("there is a new leader", lambda: succeeds("quorum", "may-stop", controller.node_id, *quorum))
        controller.start()
        wait_until("the first voter leads again", lambda: succeeds("quorum", "transfer", controller.node_id, *quorum))
        for other in others:
            wait_until("a voter is removed", lambda: succeeds("quorum", "remove", other.node_id, *quorum))
    finally:
        for other in others:
            other.kill()
    aside, = controller.metadata_log.glob("*.aside")
    assert b"set-aside" in aside.read_bytes()


def list_replicas(disk, segment):
    """The listing of broker 1, whose disk has one replica of a topic that no log knows. `segment` gives the replica its records."""
    replica = disk / "listed-0"
    replica.mkdir(parents=True)
    write_properties(disk / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": 1, "directory.id": LISTED_DIRECTORY_ID})
    (replica / "partition.metadata").write_text(f"version: 0\ntopic_id: {LISTED_TOPIC_ID}")
    shutil.copy(segment, replica)
    batches = segment.read_bytes()
    while len(batches) > (size := 12 + struct.unpack_from(">i", batches, 8)[0]):
        batches = batches[size:]
    (replica / f"{AFTER_THE_GAP:020}.log").write_bytes(struct.pack(">q", AFTER_THE_GAP) + batches[8:])
    return hayward("list-replicas", disk)


def store(folder, scratch, jvm):
    """The log has each change twice: before the newest snapshot, and after it."""
    controller = Hayward(scratch, port=VOTER_PORTS[3000], settings=SETTINGS)
    controller.format()
    folder.mkdir(exist_ok=True)
    try:
        broker = change_everything(controller.start().wait_ready(), jvm, "first", 1)
        set_cluster_configs(controller, jvm, CONFIGS_IN_SNAPSHOT)
        controller.stop()
        append_records_of_java(controller, jvm, broker)
        run_until_snapshot(Hayward(scratch, port=controller.port, settings=MANY_SNAPSHOTS), jvm)
        controller = Hayward(scratch, port=controller.port, settings={**SETTINGS, "hayward.set.aside.ms": 100_000})  # ages grow each second
        change_everything(controller.start().wait_ready(), jvm, "second", 11)
        add_a_moving_partition(controller, jvm)
        set_cluster_configs(controller, jvm, CONFIGS_AFTER_SNAPSHOT)
        wait_until("a NoOpRecord", lambda: controller.records(jvm, "NoOpRecord"), interval=0.5)
        set_a_topic_aside(controller, scratch)
        wait_until("the set-aside file has an age", lambda: aside_age_ms(controller) >= 5000)
        hayward("backup", folder / "backup", "--bootstrap-controller", controller.bootstrap)
        controller.stop()
    finally:
        controller.kill()
    shutil.copytree(controller.data, folder / "data")
    for copy in ("data", "backup"):
        (folder / f"{copy}.tar").write_bytes(subprocess.check_output([HAYWARD, "pack", folder / copy], timeout=180))
    (folder / "listing").write_text(list_replicas(scratch / "broker", controller.segments()[0]))
    shutil.copy(run_until_snapshot(Hayward(scratch, settings=MANY_SNAPSHOTS), jvm), folder / "state.checkpoint")


if __name__ == "__main__":
    java = Jvm()
    try:
        with tempfile.TemporaryDirectory() as temporary:
            store(STORED / sys.argv[1], pathlib.Path(temporary), java)
    finally:
        java.stop()
