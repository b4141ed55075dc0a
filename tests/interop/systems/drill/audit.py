"""Collects what the judge needs after a round: the records of all partitions, and the files that an operator can see."""
import json
import re
import struct
import time

from tests.harness.processes import wait_until
from tests.interop.systems.drill import judge
from tests.interop.systems.drill.judge import Finding

PROGRESS_S = 120  # a client may wait for a request to a dead machine for 60 s, and then for a group's session for 45 s
REPORT_S = 30  # a broker with a new disk waits up to 10 s before it reports the directories of its replicas again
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
    """Each log is compared with the leader's. A log can begin with a snapshot, and a pure broker's can lag.
    A majority commits a record, so the last voter may still be fetching it."""
    wait_until(lambda: f"all voters have the offset {committed}: {site.quorum()}",
               lambda: all(voter["log_end"] >= committed for voter in site.led_quorum()["voters"]), REPORT_S, 0.2)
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
    """Kafka rightly sets a replica aside that was moved away while its broker was down. It does the same with a new, empty
    one if the broker was killed before it had stored the topic's id."""
    for node in site.brokers:
        for folder in node.data.glob("*-stray"):
            topic, _, partition = folder.name.rpartition(".")[0].rpartition("-")
            was_unfinished = not (folder / "partition.metadata").exists() and not batches_in(folder)
            if not was_unfinished and (partition != "0" or (node.node_id, topic) not in administrator.moved_away):
                yield Finding("stray replica", node.name, folder.name)


def find_offline_replicas(site, wiped=""):
    """Such a replica can be in sync, but cannot lead, because the metadata places it in a directory that is gone. It is no use
    to wait for the moved replicas of the node `wiped`; see known_faults.new_disk_misses_moved_replicas()."""
    deadline = time.monotonic() + REPORT_S
    hopeless = {(name, place) for name, place in added_replicas(site) if name == wiped} if wiped else set()
    partitions = site.partitions()
    while {(f"node-{node}", place) for place, each in partitions.items() for node in each.offline} - hopeless and time.monotonic() < deadline:
        time.sleep(1)
        partitions = site.partitions()
    for node in site.brokers:
        if places := tuple(sorted(place for place, each in partitions.items() if node.node_id in each.offline)):
            yield Finding("offline replicas", node.name, f"{len(places)}, such as {places[0]}", places)


def metadata_records(site, kind, since):
    shown = site.hayward("inspect", "--json", "--type", kind, "--from", since, *site.leader().segments())
    return [record for file in json.loads(shown.stdout)["files"] for batch in file.get("batches", []) for record in batch["records"]]


def fences(site, since):
    """The broker id and the offset of each fence."""
    records = metadata_records(site, "BrokerRegistrationChangeRecord", since)
    return [(record["data"]["brokerId"], record["offset"]) for record in records if record["data"].get("fenced") == 1]


def partition_changes(site, since):
    """The place and the fields of each PartitionChangeRecord."""
    topics = {file.read_text().split()[-1]: file.parent.name.removesuffix("-0")
              for node in site.brokers for file in node.data.glob("*-0/partition.metadata")}
    changes = (record["data"] for record in metadata_records(site, "PartitionChangeRecord", since))
    return [((topics.get(change.pop("topicId")), change.pop("partitionId")), change) for change in changes]


def leader_changes(site, since):
    """The changes that raise a leader epoch."""
    return tuple((place, fields) for place, fields in partition_changes(site, since) if "leader" in fields)


def added_replicas(site):
    """The node's name and the place of each replica that a reassignment has added."""
    return frozenset((f"node-{node}", place) for place, fields in partition_changes(site, 0)
                     for node in fields.get("addingReplicas", ()))


def log_sizes(site):
    return {node.log_path: node.log_path.stat().st_size for node in site.nodes}


def search_logs(sizes_before, pattern):
    return [found.decode() for log, size in sizes_before.items() for found in re.findall(pattern, log.read_bytes()[size:])]


def has_refused_sequence(sizes_before):
    return bool(search_logs(sizes_before, b"OutOfOrderSequenceException"))


def has_lacked_replicas(sizes_before):
    return bool(search_logs(sizes_before, b"NotEnoughReplicasException"))


def skipped_markers(sizes_before):
    """The application and the place of each marker of a transaction that a broker has not sent."""
    lines = search_logs(sizes_before, rb"Couldn't find leader endpoint for partitions \w*\((.+\) while trying to send .+ for \S+)-copy,")
    return frozenset((line.split()[-1], (topic, int(partition)))
                     for line in lines for topic, partition in re.findall(r"([\w.-]+)-(\d+)[,)]", line))


def fenced_by_java(site, since, sizes_before):
    """The names of the brokers for which Java's controller has logged each fence."""
    logged = search_logs(sizes_before, rb"QuorumController id=\d+\] Fencing broker (\d+) ")
    fenced = [str(broker) for broker, _ in fences(site, since)]
    return tuple(f"node-{broker}" for broker in set(logged) if logged.count(broker) >= fenced.count(broker))


def audit(site, traffic, since, touched, burst, wiped):
    """Returns the findings, and the offset of the metadata log up to which they go. `burst` is the history of this round's bursts."""
    with traffic.administrator.pause():
        history, committed = traffic.listen(), site.led_quorum()["high_watermark"]
        logs, ends = read_logs(site)
        return [*judge.judge_records(history, logs), *compare_replicas(site, ends), *compare_metadata(site, committed),
                *find_strays(site, traffic.administrator), *find_offline_replicas(site, wiped),
                *judge.judge_burst(burst, logs), *judge.judge_fences(fences(site, since), touched)], committed
