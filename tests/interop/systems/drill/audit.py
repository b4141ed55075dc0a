"""Collects what the judge needs after a round: the records of all partitions, and the files that an operator can see."""
import json
import struct
import time

from tests.interop.systems.drill import judge
from tests.interop.systems.drill.judge import Finding

PROGRESS_S = 120  # a client may wait for a request to a dead machine for 60 s, and then for a group's session for 45 s
BATCH_HEADER = struct.Struct(">qiibIhi")  # first offset, size, epoch, magic, checksum, attributes, last offset's delta
SIZE_END = 12


def wait_for_progress(traffic):
    """Returns the stalls that remain when the time is up, and those that were the last to end."""
    first, deadline, last = traffic.next_value, time.monotonic() + PROGRESS_S, []
    traffic.hurry()
    while (stalls := traffic.stalls_since(first)) and time.monotonic() < deadline:
        last = stalls
        time.sleep(0.25)
    return stalls, last


def read_logs(site):
    """The logs of the applications' topics, and the end offsets of all partitions."""
    config = {"bootstrap.servers": site.bootstrap, **{key: str(value) for key, value in site.client_settings.items()}}
    told = site.jvm.call("read_topics", timeout=240, config=config, first=judge.copy_topic(""))["partitions"]
    logs = {(each["topic"], each["partition"]): list(zip(each["offsets"], each["values"])) for each in told}
    return logs, {(each["topic"], each["partition"]): each["end"] for each in told}


def batches_in(folder):
    found = {}
    for segment in folder.glob("*.log"):
        data, position = segment.read_bytes(), 0
        while position + BATCH_HEADER.size <= len(data):
            first, size, epoch, _, checksum, _, delta = BATCH_HEADER.unpack_from(data, position)
            if size <= 0:  # the rest is preallocated
                break
            found[first] = first + delta, epoch, checksum
            position += SIZE_END + size
    return found


def compare_replicas(site, ends):
    partitions, nodes = site.partitions(), {node.node_id: node for node in site.brokers}
    for (topic, partition), end in ends.items():
        replicas = {node: batches_in(nodes[node].data / f"{topic}-{partition}") for node in partitions[topic, partition].replicas}
        yield from judge.judge_replicas((topic, partition), replicas, end)


def compare_metadata(site, committed):
    """Each log is compared with the leader's. A log can begin with a snapshot, and a pure broker's can lag."""
    leader = site.leader()
    whole = batches_in(leader.metadata_log)
    for node in site.nodes:
        own = batches_in(node.metadata_log)
        begin = max(min(own, default=0), min(whole))
        end = committed if node.is_voter or not own else min(committed, max(own))
        logs = {each.node_id: {first: batch for first, batch in batches.items() if first >= begin}
                for each, batches in ((leader, whole), (node, own))}
        yield from judge.judge_replicas("the metadata log", logs, end) if begin < end else ()


def find_strays(site, administrator):
    """Kafka rightly sets a replica aside that was moved away while its broker was down."""
    for node in site.brokers:
        for folder in node.data.glob("*-stray"):
            topic, _, partition = folder.name.rpartition(".")[0].rpartition("-")
            if partition != "0" or (node.node_id, topic) not in administrator.moved_away:
                yield Finding("stray replica", node.name, folder.name)


def metadata_records(site, kind, since):
    shown = site.hayward("inspect", "--json", "--type", kind, "--from", since, *site.leader().segments())
    return [record for file in json.loads(shown.stdout)["files"] for batch in file.get("batches", []) for record in batch["records"]]


def fences(site, since):
    """The broker id and the offset of each fence."""
    records = metadata_records(site, "BrokerRegistrationChangeRecord", since)
    return [(record["data"]["brokerId"], record["offset"]) for record in records if record["data"].get("fenced") == 1]


def find_fences(site, since, touched):
    """The fences from this offset on, of brokers that the round has not hit."""
    for broker, offset in fences(site, since):
        if broker not in touched:
            yield Finding("healthy broker fenced", f"node-{broker}", f"at offset {offset}")


def leader_changes(site, since):
    """The place and the fields of each PartitionChangeRecord that raises a leader epoch."""
    topics = {file.read_text().split()[-1]: file.parent.name.removesuffix("-0")
              for node in site.brokers for file in node.data.glob("*-0/partition.metadata")}
    changes = (record["data"] for record in metadata_records(site, "PartitionChangeRecord", since))
    return [((topics.get(change.pop("topicId")), change.pop("partitionId")), change) for change in changes if "leader" in change]


def log_sizes(site):
    return {node.log_path: node.log_path.stat().st_size for node in site.brokers}


def has_refused_sequence(sizes_before):
    return any(b"OutOfOrderSequenceException" in log.read_bytes()[size:] for log, size in sizes_before.items())


def audit(site, traffic, since, touched):
    """Returns the findings, and the offset of the metadata log up to which they go."""
    with traffic.administrator.pause():
        history, committed = traffic.listen(), site.led_quorum()["high_watermark"]
        logs, ends = read_logs(site)
        return [*judge.judge_records(history, logs), *compare_replicas(site, ends), *compare_metadata(site, committed),
                *find_strays(site, traffic.administrator), *find_fences(site, since, touched)], committed
