"""Measures the leases of real brokers in a way that does not depend on the speed of the machine."""
import re
import time

from tests.harness.processes import wait_until

LATE_MS = 500  # how late a controller may notice the end of a lease, beside an eighth of the session


def now_ms():
    return time.time() * 1000


def registrations(controller, jvm, broker_id):
    """One record for each process of the broker. A process registers again if the response was late."""
    records = [r for r in controller.records(jvm, "RegisterBrokerRecord") if r["data"]["brokerId"] == broker_id]
    return list({r["data"]["incarnationId"]: r for r in records}.values())


def send_heartbeat(controller, jvm, broker_id, want_fence=False):
    """Sends a heartbeat in the name of the broker. Returns a time after which the lease was renewed.

    The controller ignores this heartbeat if the broker has meanwhile sent one with a later offset."""
    epoch = registrations(controller, jvm, broker_id)[-1]["data"]["brokerEpoch"]

    def has_effect():
        before_ms = now_ms()
        body = {"brokerId": broker_id, "brokerEpoch": epoch, "currentMetadataOffset": controller.records(jvm)[-1]["offset"],
                "wantFence": want_fence, "wantShutDown": False}
        answer = jvm.rpc(controller.port, 63, 0, body)["response"]
        return answer["errorCode"] == 0 and answer["isFenced"] == want_fence and before_ms
    return wait_until(controller.log, has_effect)


def fences_after(controller, jvm, broker_id, time_ms):
    """The records that fence the broker and were written after this time."""
    return [r for r in controller.records(jvm, "BrokerRegistrationChangeRecord")
            if r["data"]["brokerId"] == broker_id and r["data"].get("fenced") == 1 and r["timestamp"] > time_ms]


def check_fence_after_session(controller, jvm, broker_id, session_ms, silence):
    """Calls `silence`, which ends the heartbeats of the broker. The broker must be fenced after its session, and not before."""
    logged = len(controller.log())
    renewed_ms = send_heartbeat(controller, jvm, broker_id)  # the broker's own last heartbeat can be of any age
    unfenced_ms = now_ms()
    silence()
    silent_ms = now_ms()
    fence = wait_until("the broker is fenced", lambda: fences_after(controller, jvm, broker_id, unfenced_ms), 120, 0.5)[0]
    assert fence["timestamp"] - renewed_ms >= session_ms - 50, (renewed_ms, fence)

    # An idle controller writes a NoOpRecord every 500 ms, but only while the machine lets it run. So the fence was late
    # only if such a record came first. Java checks the sessions periodically, which may add an eighth of the timeout.
    extended_ms = sum(map(int, re.findall(r"sessions by (\d+) ms", controller.log()[logged:])))
    due_ms = silent_ms + session_ms + extended_ms + session_ms / 8 + LATE_MS
    idle = [r for r in controller.records(jvm, "NoOpRecord") if r["offset"] < fence["offset"]]
    assert idle[-1]["timestamp"] <= due_ms, (silent_ms, idle[-1], fence)
