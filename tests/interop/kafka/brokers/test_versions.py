"""Brokers of five Kafka versions in one cluster, at a metadata.version that all of them support."""
import re
import shutil

import pytest

from tests.harness import admin, processes
from tests.harness.login import Connection
from tests.harness.mixed_releases import MARKS_AND_RULES, VERSIONS, Mixed, format_broker
from tests.harness.processes import wait_until
from tests.harness.trio import BROKER, Load

pytestmark = pytest.mark.usefixtures("fetched")


def check_restarts_under_load(cluster):
    """Each broker leads a partition that the others follow, and the controller restarts under load."""
    nodes = list(cluster.brokers)
    topic = cluster.create([nodes[i:] + nodes[:i] for i in range(len(nodes))])
    with Load(cluster, topic) as load:
        cluster.wait_in_sync(topic)
        since = cluster.end_offset()
        cluster.controller.kill()
        load.goes_on()  # producing needs no controller
        cluster.controller.start().wait_ready()
        last = nodes[-1]
        assert cluster.brokers[last].stop() in (0, 143), cluster.brokers[last].log()[-2000:]
        cluster.wait_for(topic, lambda parts: all(last not in p["isr"] for p in parts.values()))
        cluster.start(last)
        cluster.wait_in_sync(topic)
        load.goes_on()
    again = cluster.create([nodes])
    assert wait_until("a broker describes the topic", lambda: cluster.partitions(again), 60, 0.2)[0]["isr"] == nodes
    assert set(cluster.fences(since)) <= {last}, "only the one that stopped"
    assert cluster.registered() == set(nodes)


@pytest.mark.slow
def test_brokers_of_several_releases_work_in_one_cluster(cluster, jvm):
    """Their log also has all marks of brokers, and all rules for topics."""
    mixed = Mixed(cluster, jvm, "4.0", VERSIONS)
    with Connection(mixed.controller.port) as connection:
        for name, value in MARKS_AND_RULES.items():
            admin.set_config(connection, "", name, value)
    check_restarts_under_load(mixed)
    for broker in mixed.brokers.values():
        described = jvm.tool("configs", "--bootstrap-server", broker.bootstrap, "--describe", "--all", "--broker", broker.node_id).out
        assert [name for name in MARKS_AND_RULES if name not in described] == [], broker.version


def test_newer_brokers_work_at_an_older_metadata_version(cluster, jvm):
    """Brokers of Kafka 4.3.1 and 4.4 work at the metadata.version of 4.3. kafka-features raises the metadata.version
    from 4.2 to 4.3 while the brokers run."""
    mixed = Mixed(cluster, jvm, "4.2", {4: VERSIONS[4], 5: VERSIONS[5]})
    mixed.tool("features", "upgrade", "--release-version", "4.3")
    wait_until("the brokers know the new level",
               lambda: "FinalizedVersionLevel: 4.3-IV0" in mixed.tool("features", "describe").out, 60, 0.2)
    check_restarts_under_load(mixed)


def test_a_broker_too_old_for_the_metadata_version_is_refused(cluster, jvm):
    """Also follows the advice in the controller's log."""
    controller = cluster.hayward()
    old = processes.Broker(cluster.folder / "old", controller.bootstrap, 1, version=VERSIONS[4], settings=BROKER)
    format_broker(old)
    cluster.started.append(old)
    old.start()
    wait_until("the broker says why", lambda: "UNSUPPORTED_VERSION" in old.log() or "UnsupportedVersion" in old.log(), 180, 0.2)
    assert not controller.records(jvm, "RegisterBrokerRecord")
    controller.wait_for_log("has metadata.version 4.4-IV2, but the broker supports at most 4.3-IV0. Upgrade the broker to Kafka 4.4")
    advice = re.search(r"format them again with `(.*)`", controller.log())[1].split()
    for node in (old, controller):
        node.kill()
        shutil.rmtree(node.data)
    assert "needs brokers of Kafka 4.4 or later" in controller.format("--dry-run").stdout
    assert "needs brokers" not in controller.format(*advice).stdout
    format_broker(old, *advice)
    controller.start()
    old.start().wait_running()
