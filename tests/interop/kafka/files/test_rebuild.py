"""Follows "Rebuild by hand" in docs/reference/recovery-details.md, while a real broker keeps running."""
import re
import shutil
import subprocess

import pytest

from tests.harness.processes import HAYWARD, wait_until
from tests.harness.quorum import Quorum


@pytest.mark.parametrize("voters, lost, dynamic", [(1, 1, False), (3, 2, True)])
def test_lost_controllers_are_rebuilt_from_the_newest_copy(cluster, jvm, voters, lost, dynamic):
    quorum = Quorum(cluster, jvm, ["hayward"] * voters, dynamic=dynamic)
    broker = cluster.broker(quorum, settings=quorum.quorum_properties)
    server = ("--bootstrap-server", broker.bootstrap)
    broker.create_topic(jvm, "before")
    jvm.tool("console-producer", *server, "--topic", "before", stdin="acknowledged\n")
    nodes, since = list(quorum.nodes.values()), len(broker.log())
    for node in nodes:
        node.kill()
    for node in nodes[:lost]:
        shutil.rmtree(node.data)
    wait_until("the broker has lost its controllers", lambda: re.search(r"RaftManager.*could not be established", broker.log()[since:]), 60)

    def end(copy):
        subprocess.run([HAYWARD, "inspect", copy], check=True)
        last = jvm.records(*sorted(copy.glob("*.log")))[-1]
        return last["epoch"], last["offset"]

    newest = max((shutil.copytree(each.metadata_log, each.folder / "saved/__cluster_metadata-0") for each in (broker, *nodes[lost:])), key=end)
    if dynamic:
        shown = subprocess.check_output([HAYWARD, "inspect", "--records", "--type", "KRAFT_VOTERS", newest], text=True)
        assert all(directory in shown for directory in quorum.directories.values())
    for node in nodes[:lost]:
        quorum.format(node, *(("--initial-controllers", quorum.initial_controllers()) if dynamic else ()))
        shutil.rmtree(node.metadata_log, ignore_errors=True)
        shutil.copytree(newest, node.metadata_log)
    quorum.start()

    broker.create_topic(jvm, "after")
    wait_until("the broker has both topics", lambda: {"before", "after"} <= set(jvm.tool("topics", *server, "--list").out.split()), 60)
    read = jvm.tool("console-consumer", *server, "--topic", "before", "--partition", 0, "--offset", 0, "--max-messages", 1)
    assert "acknowledged" in read.out and broker.alive()
    assert quorum.check_logs(["before", "after"]) >= voters - 1
