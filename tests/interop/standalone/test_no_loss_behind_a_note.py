"""If `check` or `recover` can show that records would be lost, or cannot reach its goal, the exit code says so."""
import base64
import re
import shutil
import uuid

from tests.harness import commands, model_brokers, wire
from tests.harness.login import login_settings
from tests.harness.processes import CLUSTER_ID, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum, directory_id
from tests.harness.recovery_guide import flip_bit, hayward, kill
from tests.harness.single_voter import QUIET, SEGMENT, refuse, register_broker, succeed

BEHIND = "problem +directory +the voter is behind its broker"


def check_as_combined(node):
    """The files of a controller serve as those of a combined node, so that the test needs no JVM."""
    settings = {**node.settings, "process.roles": "broker,controller", "inter.broker.listener.name": "PLAINTEXT",
                "listeners": f"CONTROLLER://{node.bootstrap},PLAINTEXT://127.0.0.1:{free_port()}",
                "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"}
    settings.pop("advertised.listeners", None)
    write_properties(node.folder / "combined.properties", settings)
    return commands.run("check", "-c", node.folder / "combined.properties", "--skip-voters")


def test_a_stopped_voter_behind_its_broker_is_a_problem(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3)
    register_broker(*quorum.addresses)
    quorum.wait_caught_up()
    node = quorum.nodes[3001]

    def let_its_broker_fetch():
        shutil.rmtree(node.data / "__cluster_metadata-1", ignore_errors=True)
        succeed("backup", node.data / "__cluster_metadata-1", "--bootstrap-controller", quorum.bootstrap)

    node.pause()  # it runs, but its broker gets ahead, as on a busy node
    quorum.creator("newer").create()
    let_its_broker_fetch()
    assert "behind its broker" not in (checked := check_as_combined(node)).stdout and "replayed" in checked.stdout, checked
    kill(node)
    assert re.search(BEHIND, (checked := check_as_combined(node)).stdout) and checked.returncode == 3, checked
    node.start()
    quorum.wait_caught_up()
    node.stop()
    let_its_broker_fetch()  # an idle leader writes records that change nothing
    assert (checked := check_as_combined(node)).returncode == 0, checked


def test_a_replica_of_an_unknown_topic_is_a_problem_only_after_hayward(node):
    (node.data / "newer-0").mkdir()
    (node.data / "newer-0/partition.metadata").write_text(f"version: 0\ntopic_id: {directory_id()}")
    assert (checked := check_as_combined(node)).returncode == 0, checked
    (node.data / "__cluster_metadata-1").mkdir()
    assert re.search(BEHIND, (checked := check_as_combined(node)).stdout) and checked.returncode == 3, checked


def test_a_voter_that_still_lacks_lost_records_is_a_problem(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3)
    quorum.wait_caught_up()
    node = quorum.nodes[3001]
    node.stop()
    with open(node.data / SEGMENT, "r+b") as segment:
        segment.truncate(0)
    (node.metadata_log / "flush-mark").unlink()
    (node.metadata_log / "lost-data").write_text("refetch to offset 2\n")
    checked = commands.run("check", "-c", node.config, "--skip-voters")
    assert checked.returncode == 3 and "Let it run with Hayward" in checked.stdout, checked
    node.start()
    commands.run_until(0, "can switch", "check", "-c", node.config, "--skip-voters")


def test_a_quorum_that_cannot_be_asked_is_a_problem(cluster):
    node = Quorum(cluster, None, ["hayward"] * 3, settings={**login_settings("node"), "super.users": "User:node"}).nodes[3001]
    commands.run_until(0, "can be stopped", "check", "-c", node.config)
    write_properties(node.config, {**node.settings, **login_settings("broker")})  # the other voters give this user no rights
    told = commands.run_until(4, "no voter has described it", "check", "-c", node.config).stdout
    flag, = re.findall(r"^problem +quorum .* check again with (\S+)$", told, re.M)
    assert commands.run("check", "-c", node.config, flag).returncode == 0


def test_the_damaged_copy_of_a_broker_that_knows_more_is_refused(node, tmp_path):
    of_broker = node.data / "__cluster_metadata-1"
    shutil.copytree(node.copy, of_broker)
    flip_bit(of_broker / SEGMENT, 70)
    old = ("recover", "-c", node.config, "--dry-run", "--without-brokers")
    refuse(tmp_path, f"To lose these records, add --without-brokers {node.node_id}", *old, 1)
    assert "is damaged, so it is not used" in str(succeed(*old, f"1,{node.node_id}")["warnings"])
    assert "is damaged" not in str(succeed(*node.recover)["warnings"]), "another copy has these records"


def test_a_listing_without_one_of_the_directories_is_refused(cluster, tmp_path):
    node, ids = cluster.hayward(settings=QUIET), [uuid.uuid4().bytes for _ in range(2)]
    request = model_brokers.registration(1, CLUSTER_ID, directory=ids[0], other_directories=ids[1:])
    wait_until(node.log, lambda: (answer := wire.ask(node.port, request, 30)) and wire.error_after_throttle_time(answer) == 0)
    kill(node)
    disks = [tmp_path / f"disk-{number}" for number in range(2)]
    for disk, raw in zip(disks, ids):
        disk.mkdir()
        write_properties(disk / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": 1,
                                                    "directory.id": base64.urlsafe_b64encode(raw).decode().rstrip("=")})
    path = tmp_path / "listing"
    recover = ("recover", "-c", node.config, "--dry-run", "--replicas", path)
    path.write_text(hayward("list-replicas", disks[0], check=True).stdout)
    refuse(tmp_path, "lacks its directory", *recover)
    assert "lacks its directory" in str(succeed(*recover, "--without-brokers", 1)["warnings"])
    path.write_text(hayward("list-replicas", *disks, check=True).stdout)
    assert "lacks its directory" not in str(succeed(*recover)["warnings"])
