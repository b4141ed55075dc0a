"""The tests in this folder need only Hayward."""
import os
import shutil

import pytest

from tests.harness.cluster import Cluster
from tests.harness.imitated_brokers import Brokers
from tests.harness.processes import CLUSTER_ID, write_properties
from tests.harness.recovery_guide import kill
from tests.harness.single_voter import QUIET, create, register_broker, restore


@pytest.fixture(scope="session")
def jvm(request):
    """There is no JVM here, so a test that needs Kafka fails until it is moved to ../kafka."""
    return request.getfixturevalue("jvm") if os.environ.get("HAYWARD_TEST_CONTROLLER") == "java" else None


@pytest.fixture
def brokers():
    with Brokers() as server:
        yield server
        server.shutdown()


slow_broker = brokers  # a second fixture of the same kind


@pytest.fixture(scope="module")
def past(tmp_path_factory):
    """Directories of one voter: `old`, and two ways in which it went on in the same epoch, `newer` and `forked`."""
    maker = Cluster(tmp_path_factory.mktemp("past"), None)
    try:
        node = maker.hayward(settings=QUIET)
        register_broker((node.host, node.port))
        for name in ("old", "newer", "forked"):
            create(node, name)
            node.stop()
            shutil.copytree(node.data, maker.folder / name)
            restore(maker.folder / "old", node.data)
            node.start().wait_ready()
    finally:
        maker.end()
    return maker.folder, node.port


@pytest.fixture
def node(cluster, past):
    """A stopped voter with the log `old`. Its `copy` is from broker 1 and has the log `newer`."""
    node = cluster.hayward(start=False, format=False, port=past[1], settings=QUIET)
    kill(node)  # waits until the port, which the previous test used too, is closed
    node.past, node.copy = past[0], cluster.folder / "copies/1"
    restore(node.past / "old", node.data)
    restore(node.past / "newer", node.copy)
    write_properties(node.copy / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": 1})
    (node.copy / "__cluster_metadata-0/flush-mark").unlink()
    node.recover = ("recover", "-c", node.config, "--yes", "--from", node.copy)
    return node
