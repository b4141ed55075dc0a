"""Broker sessions with a real broker: the controller fences a dead broker in time, and never a healthy one."""
import re
import time

import pytest

from tests.conftest import Cluster
from tests.harness.leases import check_fence_after_session, fences_after, now_ms, registrations, send_heartbeat
from tests.harness.processes import active, wait_until
from tests.harness.recovery_guide import kill
from tests.harness.stalls import repeat_after_stall
from tests.harness.trio import BROKER

SESSION_MS = 3000  # shorter than Kafka's 9000 to make the tests faster; the broker sends a heartbeat every 500 ms
SETTINGS = {"broker.session.timeout.ms": SESSION_MS}
LEASE_ONLY = {**SETTINGS, "hayward.broker.crash.detection": "off"}
LONG_LEASE = {"broker.session.timeout.ms": 600000}  # for tests in which no lease may end
with_each_number_of_shards = pytest.mark.parametrize("shards", [
    pytest.param((1, "io_uring"), marks=pytest.mark.slow), pytest.param((2, "epoll"), marks=pytest.mark.slow), (4, "io_uring")],
    ids=["1-io_uring", "2-epoll", "4-io_uring"], indirect=True)


def changes(controller, jvm, broker_id=1):
    return [r for r in controller.records(jvm, "BrokerRegistrationChangeRecord") if r["data"]["brokerId"] == broker_id]


def last_fencing(controller, jvm, broker_id=1):
    return [r["data"]["fenced"] for r in changes(controller, jvm, broker_id) if "fenced" in r["data"]][-1]


def wait_unfenced(controller, jvm):
    wait_until("the broker is unfenced", lambda: last_fencing(controller, jvm) == -1, 60, 0.2)


def wait_for_heartbeats(controller, jvm):
    """Fences the broker. Only its own heartbeats can then unfence it."""
    send_heartbeat(controller, jvm, 1, want_fence=True)
    wait_unfenced(controller, jvm)


def start_again(broker):
    """Returns the new part of the broker's log."""
    since = len(broker.log())
    broker.start().wait_running(since=since)
    return broker.log()[since:]


@pytest.fixture(scope="module")
def shared(tmp_path_factory, jvm):
    """A broker starts slowly, so the tests share one: .broker_1. Each test starts its own controller with restart()."""
    maker = Cluster(tmp_path_factory.mktemp("shared"), jvm)
    try:
        maker.controller = maker.hayward()
        maker.broker_1 = maker.broker(maker.controller, settings=BROKER)
        yield maker
    finally:
        maker.end()


def restart(shared, settings):
    """Replaces the controller by one with these settings. Returns it and the broker, when it gets the broker's heartbeats."""
    kill(shared.controller)
    controller = shared.controller = shared.hayward(format=False, port=shared.controller.port, settings=settings)
    wait_until("the controller is active", lambda: active(controller, shared.jvm))
    if not shared.broker_1.alive():
        start_again(shared.broker_1)
    wait_for_heartbeats(controller, shared.jvm)
    return controller, shared.broker_1


@with_each_number_of_shards
@pytest.mark.usefixtures("shards")
def test_a_killed_broker_is_fenced_after_its_session_and_not_before(shared, jvm):
    controller, broker = restart(shared, LEASE_ONLY)
    before = len(registrations(controller, jvm, 1))
    check_fence_after_session(controller, jvm, 1, SESSION_MS, broker.kill)
    # The broker returns with the same id: it gets a new epoch and is then unfenced.
    start_again(broker)
    epochs = [r["data"]["brokerEpoch"] for r in registrations(controller, jvm, 1)]
    assert len(epochs) == before + 1 and epochs[-1] > epochs[-2]
    wait_unfenced(controller, jvm)


@with_each_number_of_shards
@pytest.mark.usefixtures("shards")
def test_a_pause_of_the_controller_fences_no_running_broker(shared, jvm):
    controller, broker = restart(shared, SETTINGS)
    pause_ms = 1.5 * SESSION_MS
    for _ in range(2):
        renewed_ms = send_heartbeat(controller, jvm, 1)
        controller.pause()
        paused_ms = now_ms()
        time.sleep(pause_ms / 1000)
        controller.resume()
        time.sleep(1.5)
        # After the extended lease, a fence would be right: it means that the machine has stalled the broker.
        extended_ms = renewed_ms + pause_ms + SESSION_MS - 1000
        assert not [r for r in fences_after(controller, jvm, 1, paused_ms) if r["timestamp"] < extended_ms]
        wait_for_heartbeats(controller, jvm)
    assert broker.alive()


@with_each_number_of_shards
@pytest.mark.usefixtures("shards")
def test_a_second_broker_with_the_same_id_is_refused(shared, cluster, jvm):
    """cases.md row 20."""
    controller, _ = restart(shared, LONG_LEASE)
    before, begun_ms = registrations(controller, jvm, 1), now_ms()
    twin = cluster.broker(controller, settings={**BROKER, "initial.broker.registration.timeout.ms": 3000}, start=False, name="twin")

    def is_refused_and_gives_up():  # a slow JVM can give up before it has read the first response
        twin.start()
        wait_until("the twin gives up", lambda: not twin.alive(), 180)
        assert "DUPLICATE_BROKER_REGISTRATION" in twin.log() or "DuplicateBrokerRegistration" in twin.log()
    repeat_after_stall(is_refused_and_gives_up, [twin])
    assert registrations(controller, jvm, 1) == before
    assert not fences_after(controller, jvm, 1, begun_ms)


@with_each_number_of_shards
@pytest.mark.usefixtures("shards")
def test_quick_restart_with_the_same_id(shared, jvm):
    """The broker is killed and started again immediately. The controller refuses it until the old session has ended,
    and then accepts it."""
    controller, broker = restart(shared, LEASE_ONLY)
    before = len(registrations(controller, jvm, 1))
    broker.kill()
    start_again(broker)
    assert len(registrations(controller, jvm, 1)) == before + 1
    wait_unfenced(controller, jvm)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["hayward"])
def test_controlled_shutdown_is_not_slower_than_with_java(cluster, jvm, kind):
    """The broker leads partitions, asks to shut down, gets permission, and exits. The test counts the heartbeats that
    do not bring the permission, with Java's controller and with Hayward."""
    in_vain = {}
    for name, controller in (("java", cluster.java()), (kind, cluster.hayward())):
        broker = cluster.broker(controller, name=f"broker-of-{name}")
        jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "t", "--partitions", 20)
        since = len(broker.log())
        assert broker.stop() in (0, 143), broker.log()[-2000:]
        in_vain[name] = len(re.findall("still waiting for the active controller|Unable to send a heartbeat", broker.log()[since:]))
        states = [r["data"] for r in changes(controller, jvm)]
        assert any(s.get("inControlledShutdown") == 1 for s in states), states
        assert last_fencing(controller, jvm) == 1, states
        controller.kill()
    print("controlled shutdown, heartbeats in vain:", in_vain)
    assert in_vain["java"] > 0, "the broker still logs these heartbeats"
    # Each step of the shutdown needs a heartbeat, and can just miss one.
    assert in_vain[kind] <= in_vain["java"] + 2, in_vain


@with_each_number_of_shards
@pytest.mark.usefixtures("shards")
def test_a_stopped_broker_registers_again_after_a_controller_restart(shared):
    """cases.md row 5 (KAFKA-19130): When the controller starts, a fenced broker gets no session. So the broker's first
    attempt to register again is accepted."""
    controller, broker = restart(shared, LONG_LEASE)
    broker.stop()
    assert controller.stop() in (0, 143)
    controller.start().wait_ready()
    assert "DUPLICATE_BROKER_REGISTRATION" not in start_again(broker)
