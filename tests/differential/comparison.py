"""Plays a scenario on Hayward and on Java's controller, and compares the responses, the error texts and the records.

Where Hayward differs on purpose, this file lists the scenario and step with the reason. texts.py lists error texts
that differ, and records.py lists records.
"""
import difflib
import json

from tests.differential import records
from tests.differential.side import Side
from tests.differential.texts import text_differences
from tests.harness import commands
from tests.harness.processes import active, wait_until

# With these settings, the controller does not fence slow brokers, and does not write periodic records.
# Java refuses a heartbeat that has waited for half of the heartbeat interval.
PATIENT = {"broker.session.timeout.ms": 600000, "broker.heartbeat.interval.ms": 120000, "metadata.max.idle.interval.ms": 0,
           "hayward.broker.crash.detection": "off"}

# The intended differences. The key is a scenario and the number of its step; the value says why Hayward differs from Java.
INTENDED = {("features", 4): "errorMessage is null after a success; Java sets a text (KAFKA-18061)"}
INTENDED["reassignment_taken_back", 9] = "Java waits forever for a replica that it removes"
INTENDED["placement_in_controlled_shutdown", 7] = "Java cannot place a replica on every broker while one of them shuts down"
INTENDED["another_process_after_a_shutdown", 5] = "Java refuses the new process until the old session has ended"
INTENDED.update({("finished_reassignments", step): "a response that is computed in parts has a topic once for each part" for step in (10, 11)})
# The process of a Java controller ends if a response contains the error INVALID_REQUEST for a partition. So Hayward
# returns this error for the whole request. CLUSTER_AUTHORIZATION_FAILED ends Java's controllers and brokers, so Hayward
# returns another error instead (docs/internals/differences.md).
DENIED_REPLICA = "CLUSTER_AUTHORIZATION_FAILED ends a Java process that sent a Fetch or Vote request (P2)"
INTENDED.update({("rights_of_a_connection", step): DENIED_REPLICA for step in (7, 8, 9, 12, 13, 14)})
FATAL_TO_PEERS = "INVALID_REQUEST for a partition ends the Java process that sent the request"
INTENDED.update({("fetches", step): FATAL_TO_PEERS for step in (13, 14, 15, 16)})
INTENDED.update({("quorum", step): FATAL_TO_PEERS for step in (8, 11, 12)})
INTENDED["quorum", 5] = "version 0 has no field for the leader's endpoint, and a Java controller ends if it gets a leader without one"


# Requests that Java refuses, but Hayward accepts.
ALLOWED_ONLY_HERE = (("placement_in_controlled_shutdown", 7), ("another_process_after_a_shutdown", 5))


def wait_until_registered(side):
    """Waits until the controller has committed its own registration, which would otherwise land among the scenario's records."""
    def registered():
        if not side.controller.records(side.jvm, "RegisterControllerRecord"):
            return False  # until then, the authorizer may refuse DescribeQuorum
        now = side.quorum()
        return any(record["epoch"] == now["leaderEpoch"] and record["offset"] < now["highWatermark"]
                   for record in side.controller.records(side.jvm, "RegisterControllerRecord"))
    wait_until(f"{side.name} is active", lambda: active(side.controller, side.jvm), 90)
    wait_until(f"{side.name} has registered itself", registered, 90)


def run(scenario, controller, name, jvm, reference=None):
    side = Side(name, controller, jvm)
    side.reference = reference
    wait_until_registered(side)
    scenario(side)
    judged = commands.run("watch", "--from", controller.data)
    assert judged.returncode == 0, f"`hayward watch` disagrees with the log of {name}:\n{judged.stdout[:3000]}{judged.stderr}"
    return side


def unlike(ours, theirs):
    """The differences of two values as a diff, with the lines around them."""
    lines = [json.dumps(value, indent=1, sort_keys=True).splitlines() for value in (ours, theirs)]
    return "\n".join(difflib.unified_diff(*lines, "Hayward", "Java", n=12, lineterm=""))


def has_error(answer):
    """Whether a response has an error code at any level."""
    if isinstance(answer, dict):
        return any(has_error(value) or (key.lower().endswith("errorcode") and value != 0) for key, value in answer.items())
    return isinstance(answer, list) and any(map(has_error, answer))


def compare(ours, theirs, scenario):
    """One text for each difference between the responses and records of two sides."""
    differences = []
    for number, ((what, our), (_, their)) in enumerate(zip(ours.steps, theirs.steps)):
        what += " (Hayward and Java have swapped sides)" if number in ours.by_java else ""
        if (scenario, number) in INTENDED:
            if our == their:
                differences.append(f"step {number}, {what}: this intended difference has gone; remove it from INTENDED")
            if has_error(their) and not has_error(our) and (scenario, number) not in ALLOWED_ONLY_HERE:
                differences.append(f"step {number}, {what}: Java refuses this request, and Hayward does not")
        elif our != their:
            differences.append(f"step {number}, {what}:\n{unlike(our, their)}")
        else:
            texts = [side.texts.get(number, []) for side in ((theirs, ours) if number in ours.by_java else (ours, theirs))]
            differences += [f"step {number}, {what}: {text}" for text in text_differences(*texts)]
    if len(ours.steps) != len(theirs.steps):
        differences.append(f"{len(ours.steps)} steps, but {len(theirs.steps)} with Java")
    return records.record_differences(ours.records(), theirs.records(), scenario) + differences


def state_differences(ours, theirs, host):
    our, their = ours.state(host), theirs.state(host)
    assert their
    return [] if our == their else [f"final metadata:\n{unlike(our, their)}"]


def play(cluster, host, scenario, **settings):
    """Plays the scenario on both controllers; returns Hayward's side and Java's side."""
    settings = {**PATIENT, **settings}
    theirs = run(scenario, host.controller(cluster, settings=settings), "java", cluster.jvm)
    return run(scenario, cluster.hayward(settings=settings), "hayward", cluster.jvm, theirs), theirs


def assert_same(ours, theirs, name):
    differences = compare(ours, theirs, name)
    assert not differences, f"{name}: {len(differences)} differences\n" + "\n".join(differences)
