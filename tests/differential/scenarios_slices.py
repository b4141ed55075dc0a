"""Scenarios about brokers with more partitions than one slice changes (docs/internals/decisions/0007; see scenarios.py).

Where Java writes one batch, Hayward writes several. Each partition must get the same records.
"""
import time

from tests.harness.processes import wait_until

from .scenarios import assign
from .scenarios_partitions import reassign
from .side import DIRECTORIES, create, heartbeat, register, running, topic

MANY = 1200                                                       # the controller needs three slices for so many partitions


def in_three_orders(*brokers):
    """An assignment for MANY partitions. Each of the brokers leads the same number of them."""
    return {p: [*brokers[p % len(brokers):], *brokers[:p % len(brokers)]] for p in range(MANY)}


def committed_records(side):
    last = side.last_offset()
    return sum(record["offset"] <= last and record["type"].startswith(("Partition", "Broker", "UnregisterBroker"))
               for record in side.controller.records(side.jvm))


def wait_for_remaining_records(side):
    """Hayward can still work on slices after it has sent the response. Waits until it has as many records as Java had at
    this point, and then gives it a moment to write too many."""
    if not side.reference:
        side.counts.append(committed_records(side))
        return
    expected = side.reference.counts.pop(0)
    wait_until(lambda: f"{expected} records, not {committed_records(side)}", lambda: committed_records(side) >= expected, 60, 0.2)
    last, still = None, 0
    while still < 4:
        now = side.last_offset()
        still = still + 1 if now == last else 0
        last = now
        time.sleep(0.05)


def beat(side, broker, epochs, **wishes):
    """A heartbeat that is not compared, because the response depends on how many slices are done."""
    body = {"brokerId": broker, "brokerEpoch": epochs[broker], "currentMetadataOffset": side.last_offset(), "wantFence": False,
            "wantShutDown": False, **wishes}
    return side.jvm.rpc(side.controller.port, 63, 2, body)["response"]


def fence(side, broker, epochs):
    beat(side, broker, epochs, wantFence=True)
    wait_for_remaining_records(side)
    heartbeat(side, broker, epochs[broker], want_fence=True)


def shut_down(side, broker, epochs):
    """Sends heartbeats until the broker may shut down. Hayward and Java can need different numbers of heartbeats, so
    these are not compared."""
    def allowed():
        if beat(side, broker, epochs, wantShutDown=True)["shouldShutDown"]:
            return True
        for other in epochs:
            if other != broker:
                beat(side, other, epochs)
    wait_until(f"broker {broker} may shut down", allowed, 60, 0.1)
    wait_for_remaining_records(side)
    heartbeat(side, broker, epochs[broker], want_shut_down=True)


def come_back(side, broker):
    """Tries to register the broker until the controller accepts it. The controller refuses the broker until it has left
    all ISRs and ELRs. The refused attempts are not compared."""
    for _ in range(100):
        steps = len(side.steps)
        epoch = register(side, broker, incarnation=f"incarnationAgain{broker:02d}AAAA")
        if epoch != -1:
            break
        del side.steps[steps:]
        time.sleep(0.2)
    assert epoch != -1, f"{side.name}: broker {broker} is refused to the end"
    heartbeat(side, broker, epoch)
    wait_for_remaining_records(side)


def with_directories(side):
    """Registers broker 1 with two directories, registers brokers 2 and 3, and creates a topic with replicas on all
    three brokers. Returns broker 1's epoch and the topics' ids."""
    epoch = register(side, 1, logDirs=DIRECTORIES[1])
    heartbeat(side, 1, epoch)
    running(side, 2, 3)
    return epoch, create(side, topic("t", in_three_orders(1, 2, 3)))


def lost_directory(side):
    epoch, ids = with_directories(side)
    assign(side, 1, epoch, DIRECTORIES[1][0], ids["t"], range(1000))
    assign(side, 1, epoch, DIRECTORIES[1][1], ids["t"], range(1000, MANY))
    heartbeat(side, 1, epoch, offlineLogDirs=[DIRECTORIES[1][0]])
    wait_for_remaining_records(side)
    heartbeat(side, 1, epoch, offlineLogDirs=[DIRECTORIES[1][0]])
    assign(side, 1, epoch, DIRECTORIES[1][1], ids["t"], range(500, MANY))  # partitions 500 to 999 leave the failed directory
    wait_for_remaining_records(side)


def assigned_to_a_lost_directory(side):
    """A broker reports the directory of its replicas after that directory has failed."""
    epoch, ids = with_directories(side)
    heartbeat(side, 1, epoch, offlineLogDirs=[DIRECTORIES[1][0]])
    assign(side, 1, epoch, DIRECTORIES[1][0], ids["t"], range(MANY))
    wait_for_remaining_records(side)


def unregistered(side):
    epochs = running(side, 1, 2, 3)
    create(side, topic("t", in_three_orders(1, 2, 3)), topic("alone", {p: [1] for p in range(600)}))
    side.rpc("unregister", 64, 0, {"brokerId": 1})
    wait_for_remaining_records(side)
    side.rpc("unregister again", 64, 0, {"brokerId": 1})
    heartbeat(side, 1, epochs[1])
    fence(side, 2, epochs)
    side.rpc("unregister the fenced one", 64, 0, {"brokerId": 2})
    wait_for_remaining_records(side)


def unclean_restart(side):
    """A broker that lost its data leaves the ELRs. It can register immediately, because it was unregistered before."""
    epochs = running(side, 1, 2, 3)
    create(side, topic("t", in_three_orders(1, 2, 3), configs=[("min.insync.replicas", "3")]),
           topic("alone", {p: [1] for p in range(600)}))
    fence(side, 1, epochs)
    side.rpc("unregister", 64, 0, {"brokerId": 1})
    wait_for_remaining_records(side)
    come_back(side, 1)


def fenced_and_back(side):
    epochs = running(side, 1, 2, 3)
    create(side, topic("t", in_three_orders(1, 2)), topic("alone", {p: [1] for p in range(600)}))
    fence(side, 1, epochs)
    heartbeat(side, 1, epochs[1])
    wait_for_remaining_records(side)
    shut_down(side, 2, epochs)


def report_isr(side, epochs, topic_id, isr, partition_epoch):
    """Broker 1 reports all its partitions in one request."""
    data = [{"partitionIndex": p, "leaderEpoch": 0, "partitionEpoch": partition_epoch, "leaderRecoveryState": 0,
             "newIsrWithEpochs": [{"brokerId": b, "brokerEpoch": epochs[b]} for b in isr]} for p in range(MANY)]
    side.rpc("alter partitions", 56, 3, {"brokerId": 1, "brokerEpoch": epochs[1], "topics": [{"topicId": topic_id, "partitions": data}]})


def finished_reassignments(side):
    epochs = running(side, 1, 2, 3, 4)
    ids = create(side, topic("t", {p: [1, 2] for p in range(MANY)}))
    reassign(side, {"t": {p: [1, 3] if p % 2 else [3, 4] for p in range(MANY)}})
    # These two reports complete all reassignments: some partitions get a new leader, and the others keep the old one.
    report_isr(side, epochs, ids["t"], (1, 2, 3), 1)
    report_isr(side, epochs, ids["t"], (1, 2, 3, 4), 2)
    wait_for_remaining_records(side)
    reassign(side, {"t": {p: [1, 4, 3] for p in range(MANY)}})
    fence(side, 4, epochs)
    reassign(side, {"t": {p: None for p in range(MANY)}})
    wait_for_remaining_records(side)


SCENARIOS = [lost_directory, assigned_to_a_lost_directory, unregistered, unclean_restart, fenced_and_back,
             finished_reassignments]
