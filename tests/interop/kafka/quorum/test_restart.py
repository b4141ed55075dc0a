"""The controller is killed under load and started again. No acknowledged topic is lost, and no epoch decreases."""
import os
import pathlib
import re
import threading
import time
import uuid

import pytest

from tests.harness.processes import LONG, wait_until, write_properties

KILLS = 30 if LONG else 10


class Creator(threading.Thread):
    """Creates topics through the controller's listener as fast as it answers, and remembers the acknowledged ones."""

    def __init__(self, jvm, port):
        super().__init__(daemon=True)
        self.jvm, self.port = jvm, port
        self.prefix = f"load-{uuid.uuid4().hex[:8]}"
        self.acknowledged, self.stopping, self.count = {}, False, 0

    def run(self):
        while not self.stopping:
            name = f"{self.prefix}-{self.count}"
            self.count += 1
            body = {"topics": [{"name": name, "numPartitions": 2, "replicationFactor": 1, "assignments": [], "configs": []}],
                    "timeoutMs": 5000, "validateOnly": False}
            try:
                answer = self.jvm.rpc(self.port, 19, 7, body, connection="load", timeout_ms=5000)
            except AssertionError:
                time.sleep(0.005)  # the connection is refused while the controller is stopped
                continue
            for topic in answer.get("response", {}).get("topics", []):
                if topic["errorCode"] == 0:
                    self.acknowledged[topic["name"]] = topic["topicId"]

    def end(self):
        self.stopping = True
        self.join()
        self.jvm.call("close", connection="load")


@pytest.fixture
def restarted(live, shards, jvm):
    """The shared controller and broker, after a restart of the controller with the shards and the back-end of this test.
    `.first_offset` is the end of the log before this restart."""
    controller = live.controller
    controller.kill()
    live.first_offset = controller.records(jvm)[-1]["offset"] + 1
    write_properties(controller.config, {**controller.settings, "hayward.shards": os.environ["HAYWARD_TEST_SHARDS"],
                                         "hayward.io.backend": os.environ["HAYWARD_TEST_BACKEND"]})
    controller.start().wait_ready()
    return live


def epochs_never_fall(records):
    epochs = [r["epoch"] for r in records]
    return epochs == sorted(epochs) and [r["offset"] for r in records] == list(range(records[0]["offset"], records[-1]["offset"] + 1))


def test_repeated_kills_under_load_lose_no_acknowledged_topic(restarted, jvm, tell):
    controller, broker, since = restarted.controller, restarted.broker_1, restarted.first_offset
    creator = Creator(jvm, controller.port)  # nothing else may use the JVM until the creator has ended
    creator.start()
    try:
        for _ in range(KILLS):
            before = len(creator.acknowledged)
            wait_until("topics are acknowledged", lambda: len(creator.acknowledged) > before + 5, 60)
            controller.kill()
            controller.start().wait_ready()
        before = len(creator.acknowledged)
        wait_until("topics are acknowledged after the last restart", lambda: len(creator.acknowledged) > before + 5, 60)
    finally:
        creator.end()
    assert broker.alive()
    records = controller.records(jvm)
    assert epochs_never_fall(records)
    epochs = [r["epoch"] for r in records if r["type"] == "LEADER_CHANGE" and r["offset"] >= since]
    assert len(epochs) == len(set(epochs)) == KILLS + 1, "every start leads in an epoch of its own"
    created = {r["data"]["name"]: r["data"]["topicId"] for r in records if r["type"] == "TopicRecord"}
    lost = {n: i for n, i in creator.acknowledged.items() if created.get(n) != i}
    assert not lost, f"{len(lost)} of {len(creator.acknowledged)} acknowledged topics are not in the log: {list(lost)[:5]}"
    # The broker kept running: it did not register again, was never fenced, and knows the topic that was created last.
    records = [r for r in records if r["offset"] >= since]
    assert not [r for r in records if r["type"] == "RegisterBrokerRecord"]
    fences = [r for r in records if r["type"] == "BrokerRegistrationChangeRecord" and r["data"].get("fenced") == 1]
    assert not fences
    tell(kills=KILLS, acknowledged_topics=len(creator.acknowledged), lost=len(lost), fences_expected=0, fences_seen=len(fences))
    last = list(creator.acknowledged)[-1]
    wait_until("the broker knows the last topic", lambda: last in jvm.tool(
        "topics", "--bootstrap-server", broker.bootstrap, "--list").out.split(), 60, 0.2)


def test_orderly_stop_and_start(restarted, jvm):
    controller, broker = restarted.controller, restarted.broker_1
    kept, after = f"kept-{restarted.first_offset}", f"after-{restarted.first_offset}"
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", kept, "--partitions", 3)
    assert controller.stop() in (0, 143)
    controller.start().wait_ready()
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", after, "--partitions", 1)
    wait_until("the broker shows both topics", lambda: {kept, after} <= set(
        jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--list").out.split()), 60, 0.2)


def test_the_limit_of_open_files_is_raised(cluster):
    """The soft limit of a service manager is lower than the number of connections of a large cluster. Hayward raises
    it, as the JVM does."""
    controller = cluster.hayward(inside=["prlimit", "--nofile=256:4096"])
    limits = pathlib.Path(f"/proc/{controller.process.pid}/limits").read_text()
    assert re.search(r"Max open files\s+4096\s+4096", limits), limits
