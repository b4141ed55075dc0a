"""A broker of Kafka 3.9 asks for 8 MiB of metadata at once. It must not take a shorter response for the end of the log."""
import contextlib
import shutil
import subprocess

import pytest

from tests.harness.kafka_3 import FORMAT, JAVA, OldBrokers
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.slow_links import SlowLinks, write_metadata
from tests.harness.trio import consume

RECORDS = [str(number) for number in range(100)]


# At 10 Mbit/s, the whole response takes longer than the broker waits, so it never starts under Java.
@pytest.mark.slow(reason="CI keeps tests/unit/engine/host/driver/fetch_pieces_test.cc")
@pytest.mark.parametrize("kind, mbit_per_s", [("hayward", 100), ("hayward", 10), (JAVA, 100)])
def test_a_broker_without_its_metadata_log_starts_before_the_controller(cluster, old_jvm, kind, mbit_per_s):
    with contextlib.closing(SlowLinks(mbit_per_s)) as links:
        quorum = Quorum(cluster, old_jvm, [kind], format_flags=FORMAT)
        controller = quorum.leader()
        relayed = {"controller.quorum.voters": f"{controller.node_id}@127.0.0.1:{links.before(controller.port)}"}
        brokers = OldBrokers(cluster, old_jvm, quorum, settings=relayed)
        broker = brokers.brokers[1]
        write_metadata(brokers, 1, megabytes=3)
        topic = brokers.create([(1,)])
        subprocess.run(["kcat", "-P", "-b", brokers.bootstrap, "-t", topic], input="\n".join(RECORDS), text=True, check=True, timeout=120)
        brokers.stop(1)
        controller.stop()
        shutil.rmtree(broker.metadata_log)
        links.is_slow = True
        since = links.start(broker)
        quorum.start()
        broker.wait_running(since=since)
        assert not list(broker.data.glob("*-stray")), f"the topic has {len(consume(brokers, topic))} of {len(RECORDS)} records"
        wait_until(lambda: f"all records are read: {consume(brokers, topic)}", lambda: consume(brokers, topic) == RECORDS)
