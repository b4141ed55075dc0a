"""What the commands say and do while a controller with a new disk comes back."""
import pytest

from tests.harness import commands, one_step
from tests.harness.imitated_brokers import register
from tests.harness.processes import CLUSTER_ID, HAYWARD, Process, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import follow_guide, hayward, kill, log_bytes, lose, script_of
from tests.harness.single_voter import QUIET, create, register_broker, succeed

LOW, HIGH = "BBBBBBBBBBBBBBBBBBBBBA", "ZZZZZZZZZZZZZZZZZZZZZA"
PATIENT = {"controller.quorum.fetch.timeout.ms": 600000}  # an election after a stall would be a problem in the status


@pytest.mark.parametrize("old, new", [(LOW, HIGH), (HIGH, LOW)])
def test_a_node_is_added_although_the_leader_still_lists_its_old_directory(cluster, old, new):
    quorum = Quorum(cluster, None, ["hayward"], dynamic=True)
    node, where = quorum.prepare("hayward"), ("--controller", quorum.address(3001))

    def start_with(directory):
        quorum.format(node, "--no-initial-controllers")
        write_properties(node.data / "meta.properties",
                         {"version": 1, "cluster.id": CLUSTER_ID, "node.id": node.node_id, "directory.id": directory})
        node.start()
        wait_until(quorum.logs, lambda: any(
            (observer["directory_id"], observer["state"]) == (directory, "current")
            for observer in succeed("quorum", "replication", *where)["observers"]))

    start_with(old)
    lose(node)
    start_with(new)
    assert len(succeed("quorum", "replication", *where)["observers"]) == 2
    told = succeed("quorum", "add", "-c", node.config, *where, "--patience-ms", 60000)
    assert [voter["directory_id"] for voter in told["voters"] if voter["id"] == node.node_id] == [new]


def test_no_message_warns_against_the_next_step_of_a_recovery(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=PATIENT)
    first, second, _ = quorum.nodes.values()
    where, copy = ("--controller", quorum.bootstrap), cluster.folder / "backup"
    succeed("backup", copy, *where, "--timeout-ms", 60000)
    lose(*quorum.nodes.values())
    one_step.recover(quorum, copy, " --without-brokers all")
    commands.run_until(4, "start more voters", "quorum", "status", *where, "--timeout-ms", 100)

    quorum.start(first.node_id)
    problem = commands.run_until(0, "PROBLEM:", "status", *where).stdout
    assert "start the other voters" in problem and "and you have not run `hayward recover` yet" in problem
    assert "do not format" not in problem
    assert "and you have not run `hayward recover` yet" in hayward("run", "-c", second.config).stderr

    one_step.run_step(quorum, 2, second.node_id, copy)
    quorum.start(second.node_id)
    status = commands.run_until(0, "active controller", "status", *where).stdout
    assert "PROBLEM" not in status and "voter 3003 does not fetch" in status
    assert "recover`" not in commands.run_until(1, "2 of 3 up to date", "quorum", "status", *where).stderr


@pytest.mark.parametrize("dynamic", [False, True], ids=["static", "dynamic"])
def test_the_guide_and_the_command_say_to_recover_every_controller(cluster, brokers, dynamic):
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=dynamic, settings=PATIENT)
    survivor, *lost = quorum.nodes.values()
    register(quorum.leader(), brokers, [1])
    quorum.wait_caught_up()
    survivor.stop()
    kill(survivor)
    lose(*lost)
    follow_guide(cluster.folder, "Collect the copies", node=survivor)
    plan = succeed("recover", "-c", survivor.config, "--dry-run", "--without-brokers", 1)
    brokers.end = plan["copies"][0]["end_offset"]
    for node in quorum.nodes.values():
        assert "Done. Recover every other voter from the same copies" in follow_guide(cluster.folder, "Recover every controller", node=node)
    assert {log_bytes(node.data) for node in quorum.nodes.values()} == {log_bytes(survivor.data / "replaced.1")}
    assert script_of("Recover every controller", 0, "recovery.md") in hayward("recover", "--help").stdout
    quorum.start(*(node.node_id for node in lost)).wait_caught_up()
    quorum.start(survivor.node_id)
    assert "3 of 3 up to date" in follow_guide(cluster.folder, "Verify the recovery", controllers=quorum.bootstrap, patience=60)


class Container(Process):
    def __init__(self, cluster, node):
        super().__init__("container", node.folder)
        settings = {**node.settings, "hayward.http.listener": ""}
        self.variables = [f"{name}={value}" for name, value in commands.container_variables(settings).items()]
        cluster.started.append(self)

    def command(self):
        return ["env", f"CLUSTER_ID={CLUSTER_ID}", *self.variables, str(HAYWARD), "container"]


def test_a_container_that_has_formatted_itself_and_caught_up_needs_nothing(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=PATIENT)
    leader = quorum.wait_caught_up()["leader"]
    lost = next(node for node in quorum.nodes.values() if node.node_id != leader)
    lose(lost)
    assert "`hayward quorum refill -c CONFIG`" in hayward("run", "-c", lost.config).stderr
    container = Container(cluster, lost).start()
    container.wait_for_log("leave the others running, so that it catches up from their leader. In a static quorum, it then needs nothing")
    commands.run_until(0, "metadata:  version", "status", "--controller", lost.bootstrap)
    assert commands.run_until(0, "3 of 3 up to date", "quorum", "status", "--controller", quorum.bootstrap).stderr == ""
    status = commands.run_until(0, "metadata:  version", "status", "--controller", lost.bootstrap).stdout
    assert "PROBLEM" not in status and "WARNING" not in status


def test_a_container_that_has_lost_its_volume_waits_for_the_voter_with_the_newest_records(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=QUIET)
    register_broker(*quorum.addresses)
    quorum.wait_caught_up()
    survivor = quorum.leader()
    behind, lost = (node for node in quorum.nodes.values() if node is not survivor)
    kill(behind)
    create(quorum.leader(), "newest")
    kill(survivor)
    lose(lost)
    container = Container(cluster, lost).start()
    behind.start()
    container.wait_for_log(f"controller {survivor.node_id} may have more records than controller {behind.node_id}")
    survivor.start()
    commands.run_until(0, "3 of 3 up to date", "quorum", "status", "--controller", quorum.bootstrap)
    wait_until("all voters have the topic", lambda: all(b"newest" in log_bytes(node.data) for node in quorum.nodes.values()), 60)
