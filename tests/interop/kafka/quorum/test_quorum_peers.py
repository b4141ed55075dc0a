"""Hayward and controllers of other Kafka releases form a quorum. Hayward and Java's controller load snapshots from each
other. Kafka's quorum tool describes a quorum of Hayward's controllers."""
import re
import shutil

import pytest

from tests.harness import kafka_jars, wire
from tests.harness.processes import CLUSTER_ID, wait_until

PAIRS = [("java-4.0.2", "java-4.4.0"), pytest.param(("java-4.1.2", "java-4.2.2"), marks=pytest.mark.slow)]
TOPICS_PER_SNAPSHOT = 40


@pytest.mark.parametrize("others", PAIRS, ids=["4.0 and 4.4", "4.1 and 4.2"])
def test_each_node_leads_a_quorum_with_other_kafka_releases(with_brokers, tell, others):
    """Each of the three nodes leads once, at a metadata.version that all of them support. All logs are the same."""
    for kind in others:
        try:
            kafka_jars.lib(kind.partition("-")[2])
        except kafka_jars.Unavailable as reason:
            pytest.skip(f"LEFT OUT: {reason}")
    quorum = with_brokers(["hayward", *others], format_flags=("--release-version", "4.0"))
    creator = quorum.creator("made")
    for node in quorum.voters:
        quorum.make_lead(node, creator)
        creator.create()
    creator.receive_remaining_responses()
    compared = quorum.check_logs(creator.acknowledged)
    assert compared > 0
    tell(made_to_lead=len(quorum.voters), acknowledged_topics=len(creator.acknowledged), lost=0, offsets_compared=compared)


def snapshots(process):
    """{name: bytes} of the snapshots that the process or its leader made, ordered by age."""
    return {p.name: p.read_bytes() for p in sorted(process.metadata_log.glob("*.checkpoint")) if not p.name.startswith("00000000000000000000-")}


def answers_as_leader(quorum, process, creator):
    """Makes the process the leader, and returns its error code for a second creation of each acknowledged topic. Returns
    None if it is not active yet, or no longer."""
    quorum.make_lead(process.node_id, creator)
    creator.receive_remaining_responses()
    codes = {}
    for topic in creator.acknowledged:
        answer = wire.ask(process.port, wire.create_topics(topic, validate_only=True), 60)
        if answer is None or wire.created(answer) == wire.NOT_CONTROLLER:
            return None
        codes[topic] = wire.created(answer)
    return codes if codes[creator.acknowledged[0]] == wire.TOPIC_EXISTS else None


@pytest.mark.parametrize("maker, taker", [("hayward", "java"), ("java", "hayward")])
def test_a_snapshot_from_java_is_installed_by_hayward_and_vice_versa(with_brokers, jvm, tell, maker, taker):
    """A voter that lost its disk loads the leader's newest snapshot and the records after it. Then it leads with all
    records."""
    quorum = with_brokers([maker, taker, maker], settings={"metadata.log.max.record.bytes.between.snapshots": 3000})
    creator = quorum.creator("made")
    lost = quorum.nodes[quorum.voters[1]]
    lost.stop()
    makers = list(quorum.living().values())  # either of them may lead
    shutil.rmtree(lost.data)
    for _ in range(TOPICS_PER_SNAPSHOT):
        creator.create()
    wait_until("both have a snapshot", lambda: all(map(snapshots, makers)), 60, 0.1)
    made = [snapshots(node) for node in makers]
    quorum.format(lost)
    quorum.start(lost.node_id)
    quorum.wait_caught_up(lost.node_id)
    taken = snapshots(lost)
    made += [snapshots(node) for node in makers]
    assert any(content == each.get(name) for name, content in taken.items() for each in made), \
        f"it began with an exact copy of a snapshot of the leader's: {list(taken)}, {[list(each) for each in made]}"
    first = lost.segments()[0]
    assert int(first.name.split(".")[0]) > 0, "what the snapshot holds was not fetched record by record"
    creator.create()
    creator.receive_remaining_responses()
    quorum.wait_caught_up()
    compared = quorum.check_logs(creator.acknowledged)
    codes = wait_until("the new leader is active and knows the first topic", lambda: answers_as_leader(quorum, lost, creator), 180, 0.2)
    missing = [topic for topic, code in codes.items() if code != wire.TOPIC_EXISTS]
    assert not missing, f"{lost.name} leads and does not know {missing}"
    tell(snapshots_installed=len(taken), log_then_begins_at=int(first.name.split(".")[0]), acknowledged_topics=len(creator.acknowledged),
         known_to_the_new_leader=len(creator.acknowledged) - len(missing), offsets_compared=compared)


def test_kafkas_tool_describes_the_quorum(with_brokers, jvm):
    """Kafka's `kafka-metadata-quorum describe` shows the right values, with --status and with --replication."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True)
    quorum.repeat_after_election(lambda told: check_description(quorum, jvm, told))


def check_description(quorum, jvm, told):
    def described():
        status = jvm.tool("metadata-quorum", "--bootstrap-controller", quorum.bootstrap, "describe", "--status").out
        return dict(re.split(r":\s+", line, maxsplit=1) for line in status.splitlines() if re.search(r":\s+\S", line))
    fields = wait_until(lambda: f"no follower lags: {described()}", lambda: int((found := described())["MaxFollowerLag"]) <= 2 and found, 60, 0.2)
    assert fields["ClusterId"] == CLUSTER_ID and int(fields["LeaderId"]) == told["leader"] and int(fields["LeaderEpoch"]) == told["epoch"]
    assert int(fields["HighWatermark"]) >= told["high_watermark"]
    for node in quorum.voters:
        assert f'"id": {node}' in fields["CurrentVoters"] and quorum.directories[node] in fields["CurrentVoters"], fields
        assert str(quorum.ports[node]) in fields["CurrentVoters"], fields
    rows = jvm.tool("metadata-quorum", "--bootstrap-controller", quorum.bootstrap, "describe", "--replication").out.splitlines()[1:]
    by_id = {int(row.split()[0]): row.split() for row in rows if row.strip()}
    assert sorted(by_id) == quorum.voters
    assert [by_id[n][-1] for n in quorum.voters].count("Leader") == 1 and by_id[told["leader"]][-1] == "Leader"
    assert all(by_id[n][1] == quorum.directories[n] for n in quorum.voters)
