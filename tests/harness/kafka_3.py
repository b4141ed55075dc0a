"""Clusters of Kafka 3.9. `jvm` is always a Jvm of that release."""
from tests.harness import kafka_jars, processes
from tests.harness.commands import run
from tests.harness.trio import BROKER, Trio

JAVA = f"java-{kafka_jars.OLDEST}"  # a kind of controller, see quorum.py
FORMAT = ("--release-version", "3.9")
MANY_SNAPSHOTS = {"metadata.log.max.record.bytes.between.snapshots": 2000}
# Kafka 4 refuses each of them.
OLD_CONFIGS = ("message.format.version=2.8", "message.downconversion.enable=false", "message.timestamp.difference.max.ms=86400000",
               "segment.bytes=100000")


class OldBrokers(Trio):
    """Like Trio, with `count` brokers of Kafka 3.9, each in its own rack."""

    def __init__(self, cluster, jvm, controller, count=1, settings=None):
        self.jvm, self.controller, self.brokers = jvm, controller, {}
        for node in range(1, count + 1):
            own = {**BROKER, **controller.quorum_properties, "broker.rack": f"rack-{node}", **(settings or {})}
            broker = processes.Broker(cluster.folder / f"broker-{node}", controller.bootstrap, node, version=jvm.version, settings=own)
            cluster.started.append(broker)
            self.brokers[node] = broker.format(jvm)
        self.start(*self.brokers)


def hayward(*arguments, code=0):
    """Runs a command that must have this exit code, and returns all that it prints."""
    done = run(*arguments)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def own_configs(jvm, controller, topic):
    """The configs that a controller has stored for a topic, as KEY=VALUE."""
    resource = {"resourceType": 2, "resourceName": topic, "configurationKeys": None}
    answer = jvm.rpc(controller.port, 32, 4, {"resources": [resource], "includeSynonyms": False, "includeDocumentation": False})
    return {f"{config['name']}={config['value']}" for config in answer["response"]["results"][0]["configs"] if config["configSource"] == 1}


def wait_for_own_snapshots(nodes, creator):
    """Creates topics until each node has written a further snapshot, from which its next start reads the metadata."""
    def newest(node):
        return max((path.name for path in node.metadata_log.glob("*.checkpoint")), default="")
    before = {node: newest(node) for node in nodes}

    def are_written():
        creator.create()
        return all(newest(node) != name for node, name in before.items())
    processes.wait_until("each node has a new snapshot", are_written)
