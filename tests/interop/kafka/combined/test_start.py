"""At the edges of its start and stop, a combined node does what Java's does. Each test runs with both controllers."""
import shlex
import shutil
import subprocess

import pytest

from tests.harness import commands, kafka_jars, wire
from tests.harness.combined import CombinedNode, CombinedNodes
from tests.harness.identity_provider import IdentityProvider, SigningKey, oauth_settings
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until, write_properties
from tests.harness.trio import consume

pytestmark = pytest.mark.parametrize("kind", [pytest.param("java", marks=pytest.mark.slow), "hayward"])
LEVELS = {"3.6": 14, "3.9": 21, "4.0": 25}


@pytest.fixture
def make(cluster, kind):
    def make(**options):
        cluster.started.append(CombinedNode(cluster.folder / "node", kind=kind, **options))
        return cluster.started[-1]
    return make


def serves(node, jvm):
    log = node.run()
    assert ("ready on CONTROLLER" in log) == (node.kind == "hayward"), log
    node.create_topic(jvm, "orders")


def fails(node):
    since = len(node.log())
    node.start().wait_for_exit(1, 120)
    assert "Java gets this node" not in node.log()
    return node.log()[since:]


def files_below(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("version, protocol, level", [(kafka_jars.OLDEST, None, "3.9"), (kafka_jars.OLDEST, "3.6", "3.6"),
                                                      pytest.param("4.0.2", None, "4.0", marks=pytest.mark.slow)])
def test_a_directory_with_only_meta_properties_begins_at_the_level_of_its_kafka(make, jvm, version, protocol, level):
    node = make(version=version, settings={"inter.broker.protocol.version": protocol})
    node.data.mkdir()
    write_properties(node.data / "meta.properties", {"version": 1, "node.id": 1, "cluster.id": CLUSTER_ID})
    serves(node, jvm)
    assert [record["data"]["featureLevel"] for record in node.records(jvm, "FeatureLevelRecord")] == [LEVELS[level]]


@pytest.mark.slow
def test_a_bootstrap_file_of_a_level_that_this_kafka_has_dropped_does_not_matter(make, jvm):
    node = make().format(jvm)
    serves(node, jvm)
    node.stop()
    old = CombinedNode(node.folder / "old", version=kafka_jars.OLDEST).format(jvm, "--release-version", "3.3-IV0")
    shutil.copy(old.data / "bootstrap.checkpoint", node.data)  # as in a cluster that has been upgraded since then
    serves(node, jvm)


@pytest.mark.slow
def test_a_start_that_kafka_refuses_changes_no_file(make, jvm):
    node = make().format(jvm)
    serves(node, jvm)
    node.stop()
    new = node.folder / "new"
    node.configure({"log.dirs": f"{node.data},{new}"})
    node.format(jvm, "--ignore-formatted").configure({"log.dirs": f"{new},{node.data}"})
    before = files_below(new) | files_below(node.data)
    assert f"Found unexpected metadata location in data directory `{node.metadata_log}`" in fails(node)
    node.configure({"log.dirs": new, "inter.broker.listener.name": "MISSING"})  # Hayward has no use for this setting
    assert "MISSING" in fails(node)
    assert files_below(new) | files_below(node.data) == before
    node.configure({"log.dirs": f"{node.data},{new}", "inter.broker.listener.name": None})
    node.run()
    assert jvm.tool("topics", "--bootstrap-server", node.bootstrap, "--list").out.split() == ["orders"]


def test_an_idle_node_starts_from_a_copy_that_was_made_file_by_file(cluster, kind):
    nodes = CombinedNodes(cluster, [kind])
    node, topic, copy = nodes.nodes[1], nodes.write((1,)), cluster.folder / "copy"
    shutil.copytree(node.metadata_log, copy / node.metadata_log.name)
    end = nodes.describe()["high_watermark"]
    wait_until("the leader writes NoOpRecords", lambda: nodes.describe()["high_watermark"] > end + 3)
    shutil.copytree(node.data, copy, dirs_exist_ok=True, ignore=lambda folder, _: [node.metadata_log.name] if folder == str(node.data) else [])
    nodes.kill(1)
    shutil.rmtree(node.data)
    copy.rename(node.data)
    assert commands.run("check", "-c", node.config).returncode == 0
    nodes.start(1)
    assert consume(nodes, topic) == ["kept"]


def test_a_failed_login_ends_the_start(make, jvm):
    provider = IdentityProvider([SigningKey("RS256", "1")], {"kafka": "secret"}, {"aud": "kafka", "iss": "me"})
    try:
        node = make(settings={**oauth_settings(provider), "sasl.login.retry.backoff.max.ms": 200}).format(jvm)
        node.options = [f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.keys_url},{provider.token_url}"]
        provider.failures = 1000
        assert "LoginException" in fails(node)
        provider.failures = 0
        serves(node, jvm)
    finally:
        provider.stop()


def test_a_broker_that_finds_no_leader_ends_the_start(make, jvm):
    node = make(settings={"initial.broker.registration.timeout.ms": 3000})
    node.configure({"controller.quorum.voters": f"1@{node.controller_address},2@127.0.0.1:{free_port()}"})
    log = fails(node.format(jvm))
    assert "loader is still catching up" in log and "unable to register with the controller quorum" in log and "Halting" not in log


@pytest.mark.slow
def test_the_voter_stays_when_kafka_stops_its_broker(cluster, kind):
    def add_disk(node):
        node.configure({"metadata.log.dir": node.data, "log.dirs": f"{node.folder}/first,{node.folder}/second"})
    nodes = CombinedNodes(cluster, [kind] * 2, prepare=add_disk, settings={"log.dir.failure.timeout.ms": 1000, "controlled.shutdown.enable": "false"})
    node, topic = nodes.nodes[1], nodes.write((1,))
    nodes.kill(2)
    # The broker takes the response to an earlier heartbeat for a confirmation of the failure, so no controller may answer any more.
    wait_until("no node leads", lambda: wire.described(wire.ask(node.controller_port, wire.describe_quorum(), 60))["error"] != wire.NONE, 60, 0.1)
    disk = next(node.folder.glob(f"*/{topic}-0")).parent
    disk.rename(node.folder / "failed")
    disk.touch()
    node.wait_for_log("shut down completed", 120)
    nodes.start(2)
    assert set(nodes.describe()["voters"]) == {1, 2} and node.stop() == 143


def test_the_settings_come_through_pipes(make, jvm, kind):
    node = make()
    pipe, start = f"<(sed s/a/a/ {node.config})", node.command()
    java, *options = kafka_jars.java("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID)
    java = HAYWARD.parent / "combined/bin/java" if kind == "hayward" else java
    subprocess.run(["bash", "-c", f"{java} {shlex.join(options)} --config={pipe}"], check=True, timeout=120)
    node.command = lambda: [*start[:-1], start[-1].replace('"$CONFIG"', pipe)]
    assert node.command() != start
    serves(node, jvm)


def test_an_entry_point_keeps_the_files_of_the_real_java_home(make, jvm):
    """docs/reference/launcher.md advises setting JAVA_HOME only for the command that starts Kafka, as the guide's step does."""
    node = make().format(jvm)
    start, home = node.command(), subprocess.check_output(["realpath", shutil.which("java")], text=True).removesuffix("/bin/java\n")
    node.command = lambda: ["env", f"JAVA_HOME={home}", "sh", "-ec", 'test -r "$JAVA_HOME/lib/security/cacerts"; exec "$@"', "entry-point", *start]
    serves(node, jvm)
