"""A real broker loads a snapshot and follows the log on a shard that has so many brokers that it paces its responses."""
from bench import watch
from bench.scaling import crowd, lab, messages
from tests.harness.processes import wait_until


def test_a_broker_among_many_gets_the_snapshot_and_every_later_topic(cluster):
    controller = cluster.hayward(settings={"hayward.shards": 2, lab.SESSION: 86_400_000,
                                           "metadata.log.max.record.bytes.between.snapshots": 10_000})
    watch.wait_active(controller.port, controller.alive, 120)
    lab.add_brokers(controller.port, range(100, 200))
    wait_until("there is a snapshot", lambda: list(controller.metadata_log.glob("*[1-9]*-*.checkpoint")), 120)
    broker = cluster.broker(controller)
    assert list(broker.metadata_log.glob("*[1-9]*-*.checkpoint"))
    names = [f"paced-{number}" for number in range(20)]
    for answer in crowd.ask_all(controller.port, (messages.create_topics([name], 1, [broker.node_id]) for name in names)):
        messages.created_id(answer)
    wait_until("the broker has all partitions", lambda: all((broker.data / f"{name}-0").exists() for name in names), 120)
