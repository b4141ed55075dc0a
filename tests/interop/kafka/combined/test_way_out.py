"""Nodes with both roles become pure brokers of Hayward's controllers, by the steps of docs/operating/running.md, while a producer writes.
The short form has one old node, and the long form three."""
import re
import shlex

from tests.harness import kafka_jars
from tests.harness.combined import CombinedNodes
from tests.harness.jvm import TOOLS
from tests.harness.migration_guide import follow
from tests.harness.processes import LONG, ROOT, write_properties
from tests.harness.trio import Load

GUIDE = (ROOT / "docs/operating/running.md").read_text()


def changed_as_in_the_guide(settings, block, **values):
    text = re.search(rf"<!-- settings: {block} -->\s*```properties\n(.*?)```", GUIDE, re.S)[1]
    for name, value in values.items():
        text = text.replace(name, str(value))
    kept = {key: value for key, value in settings.items() if key != "controller.quorum.voters"}
    return {**kept, **dict(line.split("=", 1) for line in text.split())}


def voters(jvm, controllers):
    told = jvm.tool("metadata-quorum", "--bootstrap-controller", controllers, "describe", "--replication").out
    return {int(node) for node in re.findall(r"^(\d+)\s.*(?:Leader|Follower)", told, re.M)}


def test_combined_nodes_become_brokers_of_hayward(cluster, jvm, tell):
    ids = (1, 2, 3) if LONG else (1,)
    old = CombinedNodes(cluster, ["java"] * len(ids))
    script = cluster.folder / "bin/kafka-features.sh"
    script.parent.mkdir()
    script.write_text(f'#!/bin/sh\nexec {shlex.join(kafka_jars.java(TOOLS["features"]))} "$@"\n')
    script.chmod(0o755)
    new = [cluster.hayward(start=False, format=False, name=f"new-{node}", node_id=node) for node in (101, 102, 103)]
    before, after = old.controllers, ",".join(controller.bootstrap for controller in new)
    topic = old.create([ids, ids[::-1]])
    with Load(old, topic, rate=50) as load:
        follow("make-dynamic", KAFKA=cluster.folder, CONTROLLERS=before)
        for controller in new:
            write_properties(controller.config, changed_as_in_the_guide(
                old.controller.settings, "new-controller",
                NEW_ID=controller.node_id, NEW_ADDRESS=controller.bootstrap,
                NEW_DIRECTORY=controller.data, OLD_CONTROLLERS=before, NEW_CONTROLLERS=after))
            follow("format-hayward", CONFIG=controller.config)
            controller.start().wait_ready()
            follow("add", lambda: controller.node_id in voters(jvm, before), CONFIG=controller.config, CONTROLLERS=before)
        for node, broker in old.brokers.items():
            follow("wait", CONTROLLERS=after)
            load.goes_on(120)
            old.stop(node)
            follow("remove", lambda: node not in voters(jvm, after), NODE=node, CONTROLLERS=after)
            settings = changed_as_in_the_guide(broker.settings, "old-node", NEW_CONTROLLERS=after)
            write_properties(broker.config, {**settings, "listeners": f"PLAINTEXT://{broker.bootstrap}"})
            old.start(node)
            old.wait_in_sync(topic)
            load.goes_on(120)
        assert voters(jvm, after) == {101, 102, 103}
        old.create([ids])
    tell(combined_nodes=len(ids), acknowledged_records=len(load.acknowledged()))
