"""A follower loads its Java leader's snapshot in pieces, and the leader is killed in the middle. (The leader can
also delete the snapshot during the download. A unit test covers this, because Java looks only once a minute for snapshots
to delete: tests/unit/engine/core/node/snapshot_download_test.cc.)"""
import shutil

import pytest

from tests.harness.processes import wait_until

TOPICS = 60
SETTINGS = {"metadata.log.max.record.bytes.between.snapshots": 6000, "controller.quorum.fetch.snapshot.max.bytes": 20}


def size_of_part(node):
    """The number of bytes of the leader's snapshot that the node has loaded; 0 if there is no such file."""
    try:
        return max((part.stat().st_size for part in node.metadata_log.glob("*-leader.*")), default=0)
    except FileNotFoundError:  # the file was renamed in the meantime
        return 0


def has_snapshot(node):
    return any(not snapshot.name.startswith("0" * 20) for snapshot in node.metadata_log.glob("*.checkpoint"))


def pause_during_download(quorum, node):
    """Starts the node with an empty disk, and pauses it. Returns False if this test was too late, and the download has ended."""
    node.kill()
    shutil.rmtree(node.data)
    quorum.format(node)
    node.start()
    wait_until("the download has begun", lambda: size_of_part(node) > 200 or has_snapshot(node), 60, 0.001)
    node.pause()
    node.wait_paused()
    return 200 < size_of_part(node) < newest(quorum.leader()).stat().st_size - 100 and not has_snapshot(node)


def newest(node):
    return max(node.metadata_log.glob("*.checkpoint"), key=lambda snapshot: snapshot.name)


@pytest.mark.slow
def test_a_voter_catches_up_if_the_leader_dies_during_its_snapshot_download(with_brokers, tell):
    quorum = with_brokers(["java", "hayward", "java"], settings=SETTINGS)
    lost = quorum.nodes[quorum.voters[1]]
    lost.stop()
    creator = quorum.creator("made")
    for _ in range(TOPICS):
        creator.create()
    javas = quorum.living().values()
    wait_until("both have a snapshot", lambda: all(has_snapshot(node) and int(newest(node).name[:20]) > TOPICS for node in javas), 60)
    wait_until("the download has begun and has not ended", lambda: pause_during_download(quorum, lost), 180)
    told = wait_until("somebody leads", quorum.describe)
    leader = quorum.nodes[told["leader"]]
    survivor, = (node for node in javas if node is not leader)
    had, of = size_of_part(lost), newest(leader).stat().st_size
    leader.kill()
    lost.resume()
    # This waits until the other Java controller is elected with the vote of the node that lost its log.
    creator.create()
    quorum.wait_caught_up(lost.node_id, survivor.node_id)
    changes = [r["data"]["leaderId"] for r in survivor.records(quorum.jvm, "LEADER_CHANGE") if r["epoch"] > told["epoch"]]
    assert changes[0] != lost.node_id
    assert int(lost.segments()[0].name.split(".")[0]) > 0, "the log begins at the end of a snapshot"
    quorum.start(leader.node_id)
    creator.create()
    creator.receive_remaining_responses()
    quorum.wait_caught_up()
    tell(bytes_loaded_when_the_leader_died=had, of=of, acknowledged_topics=len(creator.acknowledged), lost=0,
         offsets_compared=quorum.check_logs(creator.acknowledged))
