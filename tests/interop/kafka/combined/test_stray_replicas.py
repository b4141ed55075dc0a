"""Follows the changelog's advice to users whose broker has started from outdated metadata, and has emptied a topic."""
import re
import shlex
import shutil
import subprocess

from tests.harness.combined import CombinedNodes
from tests.harness.processes import ROOT, wait_until
from tests.harness.recovery_guide import commands_of, follow_guide
from tests.harness.trio import consume

SECTION = "Get records back from a stray replica"


def start_once_from(old_metadata, nodes):
    """The broker drops the replicas that this metadata lacks."""
    node = nodes.nodes[1]
    shutil.rmtree(node.broker_copy)
    present = node.metadata_log.rename(node.folder / "present")
    old_metadata.rename(node.metadata_log)
    nodes.start(1)
    nodes.stop(1)
    for folder in (node.broker_copy, node.metadata_log):
        shutil.rmtree(folder)
    present.rename(node.metadata_log)


def produce(nodes, topic, records, *options):
    subprocess.run(["kcat", "-P", "-b", nodes.bootstrap, "-t", topic, "-K:", *options], input="\n".join(records),
                   text=True, check=True, timeout=120)


def test_the_records_of_a_stray_replica_come_back(cluster):
    assert "recovery-details.md#get-records-back-from-a-stray-replica" in (ROOT / "CHANGELOG.md").read_text()
    nodes = CombinedNodes(cluster, ["hayward"])
    node, lost = nodes.nodes[1], [f"key-{number}:{number}" for number in range(100)]
    nodes.stop(1)
    old_metadata = shutil.copytree(node.metadata_log, node.folder / "old")
    nodes.start(1)
    topic = nodes.create([(1,)])
    produce(nodes, topic, lost[:50], "-z", "lz4", "-X", "enable.idempotence=true")
    produce(nodes, topic, lost[50:], "-X", "transactional.id=writer")
    # The commit is answered before its marker is written, and a stray replica would keep the transaction open.
    wait_until("the transaction has ended", lambda: consume(nodes, topic, "-K:") == lost)
    nodes.stop(1)
    start_once_from(old_metadata, nodes)
    nodes.start(1)
    produce(nodes, topic, ["key:later"])
    assert consume(nodes, topic) == ["later"]

    stray, = (line for line in follow_guide(node.folder, SECTION, node=node).split() if topic in line)
    topic_id = re.search(r"TopicId: (\S+)", nodes.tool("topics", "--describe", "--topic", topic).out)[1]
    assert topic_id in (node.data / stray / "partition.metadata").read_text()
    create = commands_of(SECTION, 1, BROKERS=nodes.bootstrap, RESCUED="rescued", NODE=1).replace("\\\n", "")
    nodes.jvm.tool("topics", *shlex.split(create)[1:])
    wait_until("the broker has made the folder", (node.data / "rescued-0").exists)
    nodes.stop(1)
    follow_guide(node.folder, SECTION, 2, node=node, RESCUED="rescued", STRAY=stray)
    nodes.start(1)
    wait_until(lambda: consume(nodes, "rescued"), lambda: consume(nodes, "rescued", "-K:") == lost)
    read = nodes.tool("console-consumer", "--topic", "rescued", "--from-beginning", "--max-messages", len(lost),
                      "--isolation-level", "read_committed")
    assert read.out.split() == [record.split(":")[1] for record in lost]
    assert consume(nodes, topic) == ["later"]
