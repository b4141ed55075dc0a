"""Broker sessions with a real broker: the controller fences a dead broker in time, and never a healthy one."""
import time

import pytest

from tests.harness.processes import wait_until

pytestmark = pytest.mark.alone  # a broker gives up a heartbeat after 500 ms, which can be too short on a busy machine
SESSION_MS = 3000  # shorter than Kafka's 9000 to make the tests faster; the broker sends a heartbeat every 500 ms
SETTINGS = {"broker.session.timeout.ms": SESSION_MS}
LEASE_ONLY = {**SETTINGS, "hayward.broker.crash.detection": "off"}
BEAT = {"broker.heartbeat.interval.ms": 500}


def changes(controller, jvm, broker_id=1):
    return [r for r in controller.records(jvm, "BrokerRegistrationChangeRecord") if r["data"]["brokerId"] == broker_id]


def fences(controller, jvm, broker_id=1):
    """The records that fence the broker after its first unfencing. A lease can also end while the broker starts and is
    still fenced. The record of that changes nothing."""
    records = changes(controller, jvm, broker_id)
    unfenced = [r["data"].get("fenced") for r in records].index(-1)
    return [r for r in records[unfenced:] if r["data"].get("fenced") == 1]


def last_fencing(controller, jvm, broker_id=1):
    return [r["data"]["fenced"] for r in changes(controller, jvm, broker_id) if "fenced" in r["data"]][-1]


def registrations(controller, jvm):
    return controller.records(jvm, "RegisterBrokerRecord")


@pytest.mark.usefixtures("shards")
def test_a_killed_broker_is_fenced_after_its_session_and_not_before(cluster, jvm):
    controller = cluster.hayward(settings=LEASE_ONLY)
    broker = cluster.broker(controller, settings=BEAT)
    assert not fences(controller, jvm)
    killed_ms = time.time() * 1000
    broker.kill()
    fence = wait_until("the broker is fenced", lambda: fences(controller, jvm), 60)[0]
    silent_ms = fence["timestamp"] - killed_ms
    # The session timeout starts with the last heartbeat, which the broker sent up to one interval before the kill. Java
    # checks the sessions only periodically, which may add an eighth of the timeout.
    assert SESSION_MS - 500 - 50 <= silent_ms <= SESSION_MS + SESSION_MS / 8 + 500, silent_ms
    # The broker returns with the same id: it gets a new epoch and is then unfenced.
    broker.start().wait_running(since=len(broker.log()))
    epochs = [r["data"]["brokerEpoch"] for r in registrations(controller, jvm)]
    assert len(epochs) == 2 and epochs[1] > epochs[0]
    assert last_fencing(controller, jvm) == -1


@pytest.mark.usefixtures("shards")
def test_a_pause_of_the_controller_fences_no_running_broker(cluster, jvm):
    controller = cluster.hayward(settings=SETTINGS)
    broker = cluster.broker(controller, settings=BEAT)
    for _ in range(2):
        controller.pause()
        time.sleep(1.5 * SESSION_MS / 1000)
        controller.resume()
        time.sleep(1.5)
    assert broker.alive()
    assert not fences(controller, jvm)


@pytest.mark.usefixtures("shards")
def test_a_second_broker_with_the_same_id_is_refused(cluster, jvm):
    """cases.md row 20."""
    controller = cluster.hayward(settings=SETTINGS)
    cluster.broker(controller, settings=BEAT)
    twin = cluster.broker(controller, settings={**BEAT, "initial.broker.registration.timeout.ms": 6000}, start=False,
                          name="twin").start()
    wait_until("the twin gives up", lambda: not twin.alive(), 60)
    assert "DUPLICATE_BROKER_REGISTRATION" in twin.log() or "DuplicateBrokerRegistration" in twin.log()
    assert len(registrations(controller, jvm)) == 1
    assert not fences(controller, jvm)


@pytest.mark.usefixtures("shards")
def test_quick_restart_with_the_same_id(cluster, jvm):
    """The broker is killed and started again immediately. The controller refuses it until the old session has ended,
    and then accepts it."""
    controller = cluster.hayward(settings=LEASE_ONLY)
    broker = cluster.broker(controller, settings=BEAT)
    broker.kill()
    broker.start().wait_running(since=len(broker.log()))
    assert len(registrations(controller, jvm)) == 2
    assert last_fencing(controller, jvm) == -1


@pytest.mark.parametrize("kind", ["hayward"])
def test_controlled_shutdown_is_not_slower_than_with_java(cluster, jvm, kind):
    """The broker leads partitions, asks to shut down, gets permission, and exits. The test measures how long this takes
    with Java's controller and with Hayward."""
    seconds = {}
    for name, controller in (("java", cluster.java()), (kind, cluster.hayward())):
        broker = cluster.broker(controller, name=f"broker-of-{name}")
        jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "t", "--partitions", 20)
        started = time.monotonic()
        code = broker.stop()
        seconds[name] = time.monotonic() - started
        assert code in (0, 143), broker.log()[-2000:]
        states = [r["data"] for r in changes(controller, jvm)]
        assert any(s.get("inControlledShutdown") == 1 for s in states), states
        assert last_fencing(controller, jvm) == 1, states
        controller.kill()
    print("controlled shutdown, seconds:", seconds)
    # Each step of the shutdown needs a heartbeat, and the broker sends one every 2 s. So the times can differ by 2 to 4 s.
    assert seconds[kind] <= seconds["java"] + 5, seconds


@pytest.mark.usefixtures("shards")
def test_a_stopped_broker_registers_again_after_a_controller_restart(cluster, jvm):
    """cases.md row 5 (KAFKA-19130): When the controller starts, a fenced broker gets no session. So the broker's first
    attempt to register again is accepted."""
    controller = cluster.hayward()
    broker = cluster.broker(controller)
    broker.stop()
    assert controller.stop() in (0, 143)
    controller.start().wait_ready()
    since = len(broker.log())
    broker.start().wait_running(since=since)
    assert "DUPLICATE_BROKER_REGISTRATION" not in broker.log()[since:]
