"""A broker reports its new disk after it was unfenced. Real brokers take either order, so these are models. Three voters."""
import os
import struct

import pytest

from tests.harness import admin, wire
from tests.harness.commands import run_until
from tests.harness.model_brokers import HEARTBEAT, ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.quorum import Quorum

ASSIGN_REPLICAS_TO_DIRS = (73, 0)
SETTINGS = {"unclean.leader.election.enable": "true", "broker.session.timeout.ms": 600000, "controller.quorum.fetch.timeout.ms": 600000}


@pytest.mark.parametrize("other_is_starting", [False, True], ids=["alone", "beside_an_old_disk"])
def test_the_report_elects_the_new_disk_unless_an_old_one_is_about_to_return(cluster, other_is_starting):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=SETTINGS)
    brokers = ModelBrokers(quorum.addresses, [1, 2], CLUSTER_ID)
    old_disk, new_disk = os.urandom(16), os.urandom(16)
    brokers.registrations[2] = registration(2, CLUSTER_ID, directory=old_disk)
    brokers.start_and_wait().stop()
    port = quorum.leader().port

    def beat(broker, wants_fence=False, wants_stop=False):
        body = struct.pack(">iqq??", broker, brokers.epochs[broker], 10**6, wants_fence, wants_stop)
        return wire.ask(port, wire.frame(HEARTBEAT, body + b"\0"), 60)

    def register_again(broker, directory):
        request = registration(broker, CLUSTER_ID, directory=directory)
        brokers.epochs[broker], = struct.unpack_from(">q", wait_until("it registers", lambda: brokers.to_leader(request, 9)), 11)

    def expect(state):
        run_until(0, f"\n  t-0: {state}", "explain", "t", "--controller", quorum.bootstrap)

    created = wire.ask(port, wire.assigned_topic("t", [(2, 1)]), 60)
    assert wire.created(created) == wire.NONE
    for stopped in ([1], [1, 2]):
        wait_until("the brokers may stop", lambda: all([beat(each, wants_stop=each in stopped)[13] == (each in stopped) for each in (1, 2)]))
    if other_is_starting:
        register_again(2, old_disk)
        beat(2, wants_fence=True)
    register_again(1, new_disk)
    wait_until("broker 1 is unfenced", lambda: not beat(1)[12])
    expect("offline")

    partitions = admin.array(created[12:28] + admin.array(struct.pack(">i", 0)))
    report = struct.pack(">iq", 1, brokers.epochs[1]) + admin.array(new_disk + partitions) + b"\0"
    assert wire.ask(port, wire.frame(ASSIGN_REPLICAS_TO_DIRS, report), 60)[9:11] == b"\0\0"
    if other_is_starting:
        beat(2)
    expect("leader 2" if other_is_starting else "leader 1")
