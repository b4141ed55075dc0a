"""Makes the directory of a combined node, with a real broker's partitions and its copy of the log. To add it to a
stored format:

    HAYWARD_BUILD=BUILD_OF_THE_RELEASE python3 -m tests.compatibility.combined format-N

It is stored as `combined.tar.gz`, because the broker leaves indexes with megabytes of zeros. The topic `in-snapshot` is
older than the newest snapshot, and `in-log` is newer. Each has its name as its only record."""
import pathlib
import shutil
import subprocess
import sys
import tempfile

from tests.compatibility.directories import CENTURY_MS, STORED
from tests.harness.cluster import Cluster
from tests.harness.combined import CombinedNodes
from tests.harness.jvm import Jvm
from tests.harness.processes import wait_until

TOPICS = ("in-snapshot", "in-log")
SETTINGS = {"metadata.max.retention.ms": CENTURY_MS, "log.retention.ms": -1}


def write(nodes: CombinedNodes, topic: str) -> None:
    nodes.create([(1,)], name=topic)
    subprocess.run(["kcat", "-P", "-b", nodes.bootstrap, "-t", topic], input=topic, text=True, check=True, timeout=120)


def store(folder: pathlib.Path, cluster: Cluster) -> None:
    nodes = CombinedNodes(cluster, ["hayward"], settings={**SETTINGS, "metadata.log.max.snapshot.interval.ms": 3000})
    node = nodes.nodes[1]
    write(nodes, TOPICS[0])
    wait_until("a snapshot has the topic",
               lambda: any(TOPICS[0].encode() in path.read_bytes() for path in node.metadata_log.glob("*.checkpoint")))
    nodes.stop(1)
    node.configure({"metadata.log.max.snapshot.interval.ms": None})
    nodes.start(1)
    write(nodes, TOPICS[1])
    nodes.stop(1)
    shutil.make_archive(str(folder), "gztar", node.data)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        made = Cluster(pathlib.Path(temporary), Jvm())
        try:
            store(STORED / sys.argv[1] / "combined", made)
        finally:
            made.end()
            made.jvm.stop()
