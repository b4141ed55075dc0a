"""Syncs that hang in the kernel: those of the leader's log on io_uring, and those of snapshots during an election."""
import pytest

from tests.harness import model_brokers, scrape, wire
from tests.harness.hanging_disk import HangingDisks
from tests.harness.processes import free_port, wait_until
from tests.harness.single_voter import create, single_voter
from tests.harness.stalls import repeat_after_stall


@pytest.fixture
def disks(cluster):
    with HangingDisks(cluster.folder).mount(cluster) as mounted:
        yield mounted


def test_a_leader_whose_disk_hangs_hands_over_and_sends_brokers_away(disks, with_brokers):
    quorum = with_brokers(["hayward"] * 3, make=disks.make, settings={"hayward.io.backend": "io_uring"})

    def hands_over():  # on a busy machine, the leader can also lose its role for another reason
        disks.hang("")
        old = quorum.nodes[quorum.wait_caught_up()["leader"]]
        disks.hang(f"*/node-{old.node_id}/*")
        wait_until(quorum.logs, lambda: quorum.leader(90) is not old, 90, 0.2)
        old.wait_for_log("other voters write faster", 10)
        return old
    old = repeat_after_stall(hands_over)
    quorum.creator().create()
    old.wait_for_log("ms so far; check the disk")

    # The old leader cannot store the new epoch, so it must not name it. But it answers.
    def error_of(request):
        answer = wire.ask(old.port, request, 60)
        assert answer, "the old leader does not answer"
        return wire.error_after_throttle_time(answer)
    wait_until("a fetch is refused", lambda: error_of(wire.fetch(1, 1, 1, max_wait_ms=500)) == wire.BROKER_NOT_AVAILABLE)
    assert error_of(model_brokers.heartbeat(1, 1, 1)) == wire.NOT_CONTROLLER
    disks.hang("")
    old.wait_for_log("the slow write has ended")
    quorum.wait_caught_up()


def test_nobody_waits_for_the_measurement_of_free_space(cluster, disks):
    http = free_port()
    node = single_voter(cluster, {"log.dirs": disks.mounted / "node-1", "hayward.http.listener": f"127.0.0.1:{http}"})
    disks.hang("statfs")
    wait_until("the measurement hangs", lambda: disks.has_hung(1))
    assert not create(node, "meanwhile")
    wait_until("the metrics are renewed", lambda: scrape.metrics(http)["kafka_controller_kafkacontroller_globaltopiccount"] == 1)
    assert "hayward_disk_free_bytes" not in scrape.metrics(http), "this file system tells no size, which must not look like a full disk"


@pytest.mark.parametrize("backend", ["io_uring", "epoll"])
def test_votes_and_the_first_write_do_not_wait_for_a_snapshot(disks, with_brokers, backend):
    settings = {"hayward.io.backend": backend, "metadata.log.max.snapshot.interval.ms": 1000}
    quorum = with_brokers(["hayward"] * 3, make=disks.make, settings=settings)
    quorum.wait_caught_up()
    disks.hang("*.checkpoint.part")
    wait_until("each node waits for its snapshot", lambda: all(map(disks.has_hung, quorum.voters)), 90)
    old = quorum.leader()
    old.pause()
    assert quorum.leader(90) is not old
    quorum.creator().create(90)
