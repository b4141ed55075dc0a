"""A follower loads its Java leader's snapshot in pieces, and the leader is killed in the middle. (The leader can
also delete the snapshot during the download. A unit test covers this, because Java looks only once a minute for snapshots
to delete: tests/unit/engine/core/node/snapshot_download_test.cc.)"""
import shutil

from tests.harness.processes import wait_until

TOPICS = 60
SETTINGS = {"metadata.log.max.record.bytes.between.snapshots": 6000, "controller.quorum.fetch.snapshot.max.bytes": 20}


def size_of_part(node):
    """The number of bytes of the leader's snapshot that the node has loaded; 0 if there is no such file."""
    try:
        return max((part.stat().st_size for part in node.metadata_log.glob("*-leader.*")), default=0)
    except FileNotFoundError:  # the file was renamed in the meantime
        return 0


def test_a_voter_catches_up_if_the_leader_dies_during_its_snapshot_download(with_brokers, tell):
    quorum = with_brokers(["java", "hayward", "java"], settings=SETTINGS)
    lost = quorum.nodes[quorum.voters[1]]
    lost.stop()
    shutil.rmtree(lost.data)
    creator = quorum.creator("made")
    for _ in range(TOPICS):
        creator.create()
    leader = quorum.leader()

    def newest():
        return max(leader.metadata_log.glob("*.checkpoint"), key=lambda snapshot: snapshot.name)
    wait_until("the leader has a snapshot", lambda: int(newest().name.split("-")[0]) > TOPICS, 60)
    quorum.format(lost)
    lost.start()
    wait_until("the download has begun", lambda: size_of_part(lost) > 200, 60, 0.001)
    leader.pause()
    had, of = size_of_part(lost), newest().stat().st_size
    assert 200 < had < of, "the download has begun and has not ended"
    assert not [s for s in lost.metadata_log.glob("*.checkpoint") if not s.name.startswith("0" * 20)]
    leader.kill()
    # This waits until the other Java controller is elected with the vote of the node that lost its log.
    creator.create()
    assert quorum.leader() not in (leader, lost)
    quorum.wait_caught_up(lost.node_id)
    assert int(lost.segments()[0].name.split(".")[0]) > 0, "the log begins at the end of a snapshot"
    quorum.start(leader.node_id)
    creator.create()
    creator.receive_remaining_responses()
    quorum.wait_caught_up()
    tell(bytes_loaded_when_the_leader_died=had, of=of, acknowledged_topics=len(creator.acknowledged), lost=0,
         offsets_compared=quorum.check_logs(creator.acknowledged))
