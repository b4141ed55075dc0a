"""A real broker loads a snapshot and follows the log on a shard that has so many brokers that it paces its responses."""
import concurrent.futures
import time

import pytest

from bench.common import crowd, messages, servers, watch
from tests.harness import model_brokers
from tests.harness.processes import wait_until


def test_a_broker_among_many_gets_the_snapshot_and_every_later_topic(cluster):
    controller = cluster.hayward(settings={"hayward.shards": 2, servers.SESSION: 86_400_000,
                                           "metadata.log.max.record.bytes.between.snapshots": 10_000})
    watch.wait_active(controller.port, controller.alive, 120)
    servers.add_brokers(controller.port, range(100, 200))
    wait_until("there is a snapshot", lambda: list(controller.metadata_log.glob("*[1-9]*-*.checkpoint")), 120)
    broker = cluster.broker(controller)
    assert list(broker.metadata_log.glob("*[1-9]*-*.checkpoint"))
    names = [f"paced-{number}" for number in range(20)]
    for answer in crowd.ask_all(controller.port, (messages.create_topics([name], 1, [broker.node_id]) for name in names)):
        messages.created_id(answer)
    wait_until("the broker has all partitions", lambda: all((broker.data / f"{name}-0").exists() for name in names), 120)


@pytest.mark.long
def test_a_broker_starts_while_the_heartbeats_of_starting_brokers_are_paced(cluster):
    """The model brokers never catch up, and ask again at once. So the real broker's first responses wait behind theirs."""
    def never_catches_up(broker, epoch):
        while not started.done():
            assert messages.is_fenced((yield model_brokers.heartbeat(broker, epoch, 0)))
            answered.append(time.monotonic())

    controller = cluster.hayward()
    watch.wait_active(controller.port, controller.alive, 120)
    ids, answered = range(10_000, 10_900), []
    epochs = [messages.succeeded(messages.body(answer)).take("q") for answer in crowd.ask_all(controller.port, map(messages.register, ids))]
    real = cluster.broker(controller, start=False)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        started = thread.submit(lambda: real.start().wait_running())
        crowd.run(controller.port, map(never_catches_up, ids, epochs))
    started.result()
    assert len(answered) <= 10_000 * (answered[-1] - answered[0]) + 3 * len(ids)
