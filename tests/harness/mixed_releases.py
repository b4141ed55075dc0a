"""Real brokers of different Kafka releases in one cluster."""
import subprocess

from tests.harness import kafka_jars, processes
from tests.harness.jvm import TOOLS
from tests.harness.processes import CLUSTER_ID
from tests.harness.trio import BROKER, Trio

VERSIONS = dict(enumerate(kafka_jars.RELEASES, 1))
# All cluster-wide configs that only Hayward knows. They mark no broker of a test, and allow the topics of Trio.create().
MARKS_AND_RULES = {"hayward.drain.9": "true", "hayward.demote.9": "true", "hayward.moving": "true", "hayward.topics.protected": "t-.*",
                   "hayward.topics.min.replication.factor": 2, "hayward.topics.max.partitions": 10, "hayward.topics.name.pattern": "t-[a-z0-9]+"}


def format_broker(broker, *flags):
    """Formats the broker's directory with the tool of the broker's version."""
    command = kafka_jars.java(TOOLS["storage"], "format", "-t", CLUSTER_ID, "-c", broker.config, *flags, version=broker.version)
    subprocess.run(command, check=True, capture_output=True, timeout=120)


class Mixed(Trio):
    """Like Trio, but `versions` has the Kafka version of each broker. `controller` is a running quorum, or a release such as
    "4.0": then a new controller is formatted with the metadata.version of this release."""

    def __init__(self, maker, jvm, controller, versions):
        self.jvm, self.controller = jvm, controller
        if isinstance(controller, str):
            self.controller = maker.hayward(start=False, format=False, settings={"broker.session.timeout.ms": 12000})
            self.controller.format("--release-version", controller)
            self.controller.start().wait_ready()
        self.brokers = {}
        for node, version in versions.items():
            broker = processes.Broker(maker.folder / f"broker-{node}", self.controller.bootstrap, node, version=version, settings=BROKER)
            if version == jvm.version:
                broker.format(jvm)  # this saves the start of a JVM
            else:
                format_broker(broker)
            maker.started.append(broker)
            self.brokers[node] = broker.start()
        for broker in self.brokers.values():
            broker.wait_running()

    def registered(self):
        return {r["data"]["brokerId"] for r in self.records("RegisterBrokerRecord")}
