"""Which records are compared, and exactly how Hayward's differ on purpose (docs/internals/differences.md)."""
import difflib
import fnmatch
import json

# For each scenario, the records that only Hayward (-) or only Java (+) writes. A * stands for any text.
INTENDED = {
    # When ELR is disabled, Java keeps ELRs that can be wrong when it is enabled again.
    "elr_switched": [
        '-ClearElrRecord v0 topicName="t"',
        '-PartitionChangeRecord v2 leader=-1 partitionId=0 topicId="<topic 1>"',
        '+PartitionChangeRecord v2 eligibleLeaderReplicas=[] leader=-1 partitionId=0 topicId="<topic 1>"'],
    # Java waits forever for a replica that it removes.
    "reassignment_taken_back": [
        '-PartitionChangeRecord v2 addingReplicas=[] directories=["<uuid 1>", "<uuid 2>"] leader=1 partitionId=0 removingReplicas=[] '
        'replicas=[1, 2] topicId="<topic 1>"',
        '+PartitionChangeRecord v2 * removingReplicas=[3] replicas=[1, 2, 3] topicId="<topic 1>"'],
    # Java refuses the last request of these two scenarios.
    "placement_in_controlled_shutdown": [
        '-TopicRecord v0 name="placed" topicId="<topic 2>"',
        '-PartitionRecord v2 addingReplicas=[] directories=["<uuid 1>", "<uuid 2>"] isr=[1] leader=1 leaderEpoch=0 partitionEpoch=0 '
        'partitionId=0 removingReplicas=[] replicas=[1, 2] topicId="<topic 2>"'],
    "another_process_after_a_shutdown": [
        '-RegisterBrokerRecord v4 brokerEpoch="<epoch 3>" brokerId=2 * fenced=true inControlledShutdown=false *'],
}


def line(record):
    return " ".join([record["type"], f"v{record['version']}", *(f"{key}={json.dumps(value)}" for key, value in record["data"].items())])


def record_differences(ours, theirs, scenario):
    if ours == theirs and scenario not in INTENDED:
        return []
    lines = list(difflib.unified_diff(list(map(line, ours)), list(map(line, theirs)), lineterm=""))[2:]
    found, intended = [each for each in lines if each[0] in "+-"], INTENDED.get(scenario, [])
    if len(found) == len(intended) and all(fnmatch.fnmatchcase(each, pattern.replace("[", "[[]")) for each, pattern in zip(found, intended)):
        return []
    return ["records of Hayward (-) and Java (+):\n" + ("\n".join(lines[:60]) or "the intended difference has gone")]


def comparable(records, node_id):
    """Leaves out periodic records, the node's own registration, and the removals of a deleted topic's configs. A
    ClearElrRecord for all topics becomes one for each topic that has an ELR, as Hayward writes it."""
    names, with_elr = {}, set()
    deletions = {(record["batch"], record["data"]["topicId"]) for record in records if record["type"] == "RemoveTopicRecord"}
    ids = {}
    for record in records:
        kind, data = record["type"], record.get("data")
        if record.get("control") or kind == "NoOpRecord" or (kind == "RegisterControllerRecord" and data["controllerId"] == node_id):
            continue
        if kind == "ConfigRecord" and data["value"] is None and (record["batch"], ids.get(data["resourceName"])) in deletions:
            continue
        if kind == "TopicRecord":
            names[data["topicId"]], ids[data["name"]] = data["name"], data["topicId"]
        elif kind == "PartitionChangeRecord" and data.get("eligibleLeaderReplicas") is not None:
            change = with_elr.add if data["eligibleLeaderReplicas"] else with_elr.discard
            change((names[data["topicId"]], data["partitionId"]))
        elif kind == "RemoveTopicRecord":
            with_elr = {(name, index) for name, index in with_elr if name != names[data["topicId"]]}
        elif kind == "ClearElrRecord":
            cleared = {data["topicName"]} if data["topicName"] else {name for name, _ in with_elr}
            with_elr = {(name, index) for name, index in with_elr if name not in cleared}
            yield from ({**record, "data": {"topicName": name}} for name in sorted(cleared))
            continue
        yield record
