"""One voter has lost acknowledged records. It must not help to elect a leader that does not have these records either,
because then the whole quorum would lose them (invariant S2)."""
import time

from tests.harness.processes import wait_until


def test_voters_without_the_acknowledged_records_elect_no_leader(with_brokers):
    """The voters `keeper` and `loser` have ten topics that the voter `behind` never had. `loser` loses the end of its log,
    and is started with --accept-data-loss while `keeper` is stopped. `loser` and `behind` must not elect a leader. When
    `keeper` runs again, the quorum elects a leader, and no topic is lost."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True)
    creator = quorum.creator("made")
    creator.create()
    creator.receive_remaining_responses()
    quorum.wait_caught_up()
    keeper = quorum.leader()
    loser, behind = (quorum.nodes[n] for n in quorum.voters if n != keeper.node_id)
    behind.pause()
    for _ in range(10):
        creator.create()
    creator.receive_remaining_responses()
    wait_until("both have them", lambda: loser.segments()[-1].stat().st_size == keeper.segments()[-1].stat().st_size, 60)
    loser.stop()
    with open(loser.segments()[-1], "r+b") as segment:
        segment.truncate(loser.segments()[-1].stat().st_size - 1500)
    keeper.kill()
    behind.resume()
    plain = loser.command
    loser.command = lambda: [*plain(), "--accept-data-loss"]
    quorum.start(loser.node_id)
    assert (loser.metadata_log / "lost-data").exists()
    time.sleep(4)  # enough time for several elections
    assert quorum.describe() is None, quorum.logs()
    quorum.start(keeper.node_id)
    quorum.wait_caught_up()
    assert quorum.check_logs(creator.acknowledged) > 0
    # The voter has all records again: it may vote normally, and the file lost-data is deleted.
    loser.command = plain
    loser.stop()
    quorum.start(loser.node_id)
    assert not (loser.metadata_log / "lost-data").exists()
    quorum.leader().kill()
    creator.create()
    creator.receive_remaining_responses()
