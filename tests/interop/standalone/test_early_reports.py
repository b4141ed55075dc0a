"""A broker's new process reports its directories while its registration is still refused as a duplicate (invariant C29).
The brokers are models, so that the order is certain. Three voters."""
import os
import struct

import pytest

from tests.harness import admin, wire
from tests.harness.commands import run_until
from tests.harness.model_brokers import HEARTBEAT, ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.quorum import Quorum

ASSIGN_REPLICAS_TO_DIRS = (73, 0)
STALE_BROKER_EPOCH, DUPLICATE_BROKER_REGISTRATION = 77, 101
# The test ends each lease itself, and an election would begin it again.
SETTINGS = {"broker.session.timeout.ms": 600000, "controller.quorum.fetch.timeout.ms": 600000}
FIRST, SECOND, NEW = (os.urandom(16) for _ in range(3))


class Site:
    """Broker 1 has the disks FIRST and SECOND, and leads the topics `alone` and `shared` on FIRST. Both have another replica,
    but only that of `shared` is in sync."""

    def __init__(self, cluster):
        self.quorum = Quorum(cluster, None, ["hayward"] * 3, settings=SETTINGS)
        self.brokers = ModelBrokers(self.quorum.addresses, [1, 2, 3], CLUSTER_ID)
        self.brokers.registrations[1] = registration(1, CLUSTER_ID, directory=FIRST, other_directories=[SECOND])
        self.brokers.start_and_wait().stop()
        self.port, self.topics = self.quorum.leader().port, {}
        for name, replicas in {"alone": (1, 2), "shared": (1, 3)}.items():
            created = wire.ask(self.port, wire.assigned_topic(name, [replicas]), 60)
            assert wire.created(created) == wire.NONE
            self.topics[name] = created[11 + len(name):27 + len(name)]
            assert self.report(name, FIRST) == wire.NONE
        self.end_lease(2)

    def beat(self, broker, wants_stop=False):
        body = struct.pack(">iqq??", broker, self.brokers.epochs[broker], 10**6, wants_stop, wants_stop)
        return wire.ask(self.port, wire.frame(HEARTBEAT, body + b"\0"), 60)

    def end_lease(self, broker):
        wait_until(f"broker {broker} may stop", lambda: self.beat(broker, wants_stop=True)[13])

    def report(self, topic, directory):
        """Returns the error code of the partition."""
        partitions = admin.array(self.topics[topic] + admin.array(struct.pack(">i", 0)))
        body = struct.pack(">iq", 1, self.brokers.epochs[1]) + admin.array(directory + partitions) + b"\0"
        answer = wire.ask(self.port, wire.frame(ASSIGN_REPLICAS_TO_DIRS, body), 60)
        assert answer[9:11] == b"\0\0"
        return struct.unpack(">h", answer[-6:-4])[0]

    def start_too_early(self, disks, is_clean=False):
        previous_epoch = self.brokers.epochs[1] if is_clean else -1
        request = registration(1, CLUSTER_ID, directory=disks[0], other_directories=disks[1:], previous_epoch=previous_epoch)
        assert struct.unpack_from(">h", wire.ask(self.port, request, 60), 9) == (DUPLICATE_BROKER_REGISTRATION,)
        return request

    def replace_broker(self, request):
        self.end_lease(1)
        self.brokers.epochs[1], = struct.unpack_from(">q", wait_until("it registers", lambda: self.brokers.to_leader(request, 9)), 11)
        wait_until("broker 1 is unfenced", lambda: not self.beat(1)[12])

    def expect(self, topic, state):
        run_until(0, f"\n  {topic}-0: {state}", "explain", topic, "--controller", self.quorum.bootstrap)


@pytest.fixture
def site(cluster):
    return Site(cluster)


def test_a_new_disk_leaves_the_isr_at_once_and_does_not_lead(site):
    request = site.start_too_early([NEW, SECOND])
    assert [site.report(topic, NEW) for topic in site.topics] == [wire.NONE] * 2
    site.expect("shared", "leader 3")
    site.replace_broker(request)
    site.expect("alone", "offline")


def test_what_an_earlier_process_has_shown_says_nothing_about_a_later_one(site):
    site.start_too_early([FIRST, SECOND])
    site.end_lease(1)
    assert site.report("alone", NEW) == STALE_BROKER_EPOCH
    site.replace_broker(registration(1, CLUSTER_ID, directory=NEW, other_directories=[SECOND]))
    assert site.report("alone", NEW) == wire.NONE
    site.expect("alone", "offline")


def test_an_empty_log_on_the_remaining_disk_does_not_lead(site):
    request = site.start_too_early([SECOND])
    assert site.report("alone", SECOND) == STALE_BROKER_EPOCH
    site.replace_broker(request)
    assert site.report("alone", SECOND) == wire.NONE
    site.expect("alone", "offline")


@pytest.mark.parametrize("disks, is_clean", [([NEW, SECOND], True), ([FIRST, SECOND, NEW], False)], ids=["copied", "moved_to_an_added_disk"])
def test_a_log_that_is_intact_on_a_new_disk_leads_again(site, disks, is_clean):
    request = site.start_too_early(disks, is_clean)
    assert site.report("alone", NEW) == wire.NONE
    site.replace_broker(request)
    site.expect("alone", "leader 1")


def test_a_running_broker_moves_a_log_although_another_process_has_asked_for_its_id(site):
    site.start_too_early([NEW])
    wait_until("a heartbeat shows that it runs", lambda: site.beat(1) and site.report("alone", SECOND) == wire.NONE)
    site.expect("alone", "leader 1")
