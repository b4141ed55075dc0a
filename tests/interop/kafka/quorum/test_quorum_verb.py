"""`hayward quorum` with quorums of three: its output, its exit codes, and voters that it adds and removes."""
import itertools
import json
import re
import shutil
import subprocess
import time

import pytest

from tests.harness import commands
from tests.harness import quorum as quorums
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until

KINDS = ["hayward", pytest.param("java", marks=pytest.mark.slow)]
VOTERS_CHANGE = KINDS
SETTLED_S = 3.5  # `hayward quorum` considers a voter silent if it has not fetched for 3 s
# The tests check the tool's account of who has led and why it no longer does. So a leader must stay while the machine
# stalls it. This timeout also turns fast failover off.
PATIENT = {"controller.quorum.fetch.timeout.ms": 10000}


def run(*arguments, exit_code=0):
    """A quorum is not healthy while a voter stalls. So a command that only reads and should succeed is repeated."""
    deadline = time.monotonic() + (60 if exit_code == 0 and arguments[0] in ("status", "may-stop") else 0)
    while True:
        done = subprocess.run([str(HAYWARD), "quorum", *map(str, arguments)], capture_output=True, text=True, timeout=60)
        if done.returncode == exit_code or time.monotonic() >= deadline:
            break
        time.sleep(0.2)
    assert done.returncode == exit_code, f"{arguments}: exit {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout if exit_code == 0 else done.stdout + done.stderr


def status(where, exit_code=0):
    text = run("status", "--json", "--bootstrap-controller", where, exit_code=exit_code)
    return json.loads(text[text.index("{"):text.rindex("}") + 1])


def wait_until_healthy(where):
    done = commands.run("quorum", "status", "--wait", "1m", "--bootstrap-controller", where)
    assert done.returncode == 0, done


def check_status_of_java(quorum, leader, standby, temporary):
    """`hayward status` shows what Java can tell, and no command makes Java log a stack trace."""
    broker = ModelBrokers(quorum.addresses, [1], CLUSTER_ID).start_and_wait()
    try:
        commands.create_topic(list(quorum.ports.values()), "orders")
    finally:
        broker.stop()
    logged = {node: len(node.log()) for node in quorum.nodes.values()}
    temporary.mkdir()
    text = commands.run_until(0, "1 topic, 1 partition", "status", "--controller", standby.bootstrap, TMPDIR=temporary).stdout
    for part in (f"node {standby.node_id} of cluster {CLUSTER_ID}, Java's controller", "role:      standby", f"leader {leader.node_id}, epoch",
                 f"voter {leader.node_id} at {leader.bootstrap}", "metadata.version=4.4-IV2", "brokers:   1"):
        assert part in text
    fenced = commands.run_until(0, " 1  fenced ", "status", "--controller", leader.bootstrap, TMPDIR=temporary)  # its lease has ended
    assert fenced.stdout.startswith("unhealthy: 1 problem")
    commands.run_until(0, "not sure: no problem is visible, but the brokers and partitions are not known", "status", "--controller", leader.bootstrap,
                       TMPDIR=temporary / "missing")
    check = ("status", "--fail-if-offline", "--json", "--controller", standby.bootstrap)
    told = json.loads(commands.run_until(1, "1 partition is offline", *check, TMPDIR=temporary).stdout)
    assert (told["implementation"], told["node"], told["active"], told["features"]["metadata.version"]) == ("java", leader.node_id, True, 33)
    assert told["metadata"]["offline_partitions"] == ["orders-0"]
    assert told["all_problems"][0] == {"severe": True, "kind": "offline", "text": "1 partition without a leader, for example in orders"}
    commands.run_until(4, "offline partitions is unknown: cannot read the metadata log", *check, TMPDIR=temporary / "missing")
    with subprocess.Popen([HAYWARD, "status", "--watch", "--json", "--interval-ms", "2100", "--controller", quorum.bootstrap],
                          env={"TMPDIR": temporary}, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
        try:
            for _ in range(2):
                wait_until("the watch shows it", lambda: b'"offline":1' in watch.stdout.readline())
        finally:
            watch.terminate()
        assert watch.stderr.read() == b"", "no line of progress comes between the updates"
    assert list(temporary.iterdir()) == []

    where = ("--controller", standby.bootstrap)
    commands.run_until(0, f"leader     {leader.node_id} (Java)", "quorum", "status", "--programs", *where)
    commands.run_until(1, "the leader is Java's controller", "quorum", "transfer", *where)
    commands.run_until(0, "1 can be stopped", "quorum", "may-stop", 1, *where)
    commands.run_until(0, "offline, replicas 1", "explain", "orders", *where)
    for node, since in logged.items():
        assert not re.search(r"^\tat ", node.log()[since:], re.M), node.log()[since:]
        assert "Unexpected api key" not in node.log()


@pytest.mark.parametrize("kind", KINDS)
def test_quorum_commands_report_a_killed_leader(cluster, jvm, kind):
    """With static voters, `status` needs the address of only one voter, and `remove` is refused. After the leader is
    killed, `status` names it, and `may-stop` answers that no other node may be stopped. It comes back on a new disk
    that `refill` has filled."""
    begun_ms = int(time.time() * 1000)
    quorum = quorums.Quorum(cluster, jvm, [kind] * 3, settings=PATIENT)
    first = quorum.leader()
    others = [n for n in quorum.voters if n != first.node_id]
    one_follower = quorum.nodes[others[0]].bootstrap
    wait_until_healthy(one_follower)
    # The tool waits only briefly for the cluster's id, and leaves it out if it comes late.
    told = wait_until("the tool shows the cluster's id", lambda: (shown := status(one_follower))["cluster"] and shown, 60, 0.2)
    assert told["healthy"] and told["leader"] == first.node_id and told["cluster"] == CLUSTER_ID and told["spare"] == 1
    programs = {v["program"].split()[0] for v in json.loads(run("status", "--json", "--programs", "--bootstrap-controller", one_follower))["voters"]}
    assert programs == {"other" if isinstance(first, quorums.processes.JavaController) else "Hayward"}
    is_java = isinstance(first, quorums.processes.JavaController)
    assert {v["implementation"] for v in told["voters"]} == {"java" if is_java else "hayward"}
    assert [v["address"] for v in told["voters"]] == [p.bootstrap for p in quorum.nodes.values()]
    newest = told["changes"][0]
    assert newest["leader"] == first.node_id and newest["epoch"] == told["epoch"] and newest["offset"] == 0
    assert begun_ms <= newest["time_ms"] <= time.time() * 1000 and first.node_id in newest["elected_by"]
    assert "first leader" in told["why"]
    assert f"leader     {first.node_id}" in run("status", "--bootstrap-controller", one_follower)
    assert "SIGTERM" in run("may-stop", first.node_id, "--bootstrap-controller", one_follower)
    run("may-stop", 99, "--bootstrap-controller", one_follower, exit_code=2)
    refused = run("remove", others[0], "--bootstrap-controller", one_follower, exit_code=1)
    assert "kraft.version 0" in refused and "upgrade first" in refused
    if is_java:
        check_status_of_java(quorum, first, quorum.nodes[others[0]], cluster.folder / "temporary")

    first.kill()
    second = quorum.leader(90)
    third = next(n for n in others if n != second.node_id)
    told = wait_until("the third has caught up", lambda: (shown := status(quorum.bootstrap, 1))["up_to_date"] > 1 and shown, 60, 0.2)
    assert "current" in [v["state"] for v in told["voters"]]
    assert not told["healthy"] and told["leader"] == second.node_id and told["spare"] == 0 and told["up_to_date"] == 2
    states = {v["id"]: v for v in told["voters"]}
    assert states[first.node_id]["state"] == "silent" and states[first.node_id]["answers"] is False
    leaders = [leader for leader, _ in itertools.groupby(change["leader"] for change in told["changes"])]
    assert leaders == [second.node_id, first.node_id], "on a busy machine, the second may be elected twice"
    assert told["changes"][0]["quiet_ms"] > 0 and f"{first.node_id} led before; it is down or unreachable" in told["why"]
    no = run("may-stop", third, "--bootstrap-controller", quorum.bootstrap, exit_code=1)
    assert "must not be stopped" in no and f"bring {first.node_id} up to date first" in no
    run("may-stop", first.node_id, "--bootstrap-controller", quorum.bootstrap)
    text = run("status", "--bootstrap-controller", quorum.bootstrap, exit_code=1)
    assert "NONE CAN FAIL" in text and "NO: " in text

    shutil.rmtree(first.data)
    assert f"leader {second.node_id}: " in run("refill", "-c", first.config, "--timeout-ms", 30000)
    quorum.start(first.node_id)
    quorum.wait_caught_up()
    wait_until_healthy(quorum.bootstrap)
    run("may-stop", third, "--bootstrap-controller", quorum.bootstrap)

    quorum.nodes[third].kill()
    first.kill()
    alone = run("status", "--timeout-ms", 2000, "--bootstrap-controller", quorum.bootstrap, exit_code=1)
    assert "NOTHING CAN BE COMMITTED" in alone or "2 needed" in alone
    wait_until("it gives up leading", lambda: quorum.describe() is None, 60)
    nobody = run("status", "--timeout-ms", 2000, "--bootstrap-controller", quorum.bootstrap, exit_code=4)
    assert "found none" in nobody and "refused" in nobody and "NOT_LEADER_OR_FOLLOWER" in nobody, nobody
    without_leader = "leader unknown" if kind == "java" else "no leader"
    commands.run_until(0, f"quorum:    {without_leader}", "status", "--timeout-ms", 1000, "--controller", quorum.bootstrap)


@pytest.mark.parametrize("kind", VOTERS_CHANGE)
def test_quorum_commands_add_and_remove_voters(cluster, jvm, kind):
    """Dynamic voters: a fourth voter is added by its configuration file, and the leader is removed. A command that
    would stop the quorum is refused."""
    quorum = quorums.Quorum(cluster, jvm, [kind] * 3, dynamic=True, settings=PATIENT)
    quorum.wait_caught_up()
    where = quorum.bootstrap
    fourth_id = max(quorum.ports) + 1
    unknown = run("add", "--id", fourth_id, "--directory-id", quorums.directory_id(), "--endpoint", f"CONTROLLER://127.0.0.1:{free_port()}",
                  "--bootstrap-controller", where, exit_code=1)
    assert "does not fetch" in unknown
    fourth = quorum.join(kind)
    quorum.wait_caught_up(fourth.node_id)
    wait_until("it may be added", lambda: subprocess.run(
        [str(HAYWARD), "quorum", "add", "--dry-run", "-c", str(fourth.config), "--bootstrap-controller", where], capture_output=True).returncode == 0, 60, 0.2)
    assert fourth.node_id in [o["id"] for o in status(where)["observers"]]
    wrong = run("add", "--id", fourth.node_id, "--directory-id", quorums.directory_id(), "--endpoint", f"CONTROLLER://{fourth.bootstrap}",
                "--bootstrap-controller", where, exit_code=1)
    assert "fetches with directory" in wrong
    run("add", "-c", fourth.config, "--bootstrap-controller", where)
    run("add", "-c", fourth.config, "--bootstrap-controller", where)  # it is already a voter, so nothing changes
    told = status(where)
    assert [v["id"] for v in told["voters"]] == [*quorum.voters, fourth.node_id] and told["majority"] == 3

    leader = quorum.leader()
    assert "is no longer a voter" in run("remove", leader.node_id, "--bootstrap-controller", where)
    if kind == "hayward":
        for event in (f"voter {fourth.node_id} was added; AddRaftVoter by", f"voter {leader.node_id} was removed; RemoveRaftVoter by"):
            wait_until(event, lambda: any(event in node.log() for node in quorum.nodes.values()), 60)
    wait_until_healthy(where)
    told = status(where)
    assert leader.node_id not in [v["id"] for v in told["voters"]] and told["leader"] != leader.node_id
    assert f"{leader.node_id} led before and is no longer a voter" in told["why"]
    leader.stop()

    followers = [v["id"] for v in told["voters"] if v["id"] != told["leader"]]
    quorum.nodes[followers[0]].kill()
    time.sleep(SETTLED_S)
    no = run("remove", followers[1], "--bootstrap-controller", where, exit_code=1)
    assert "should stay a voter" in no and f"bring {followers[0]} up to date first" in no
    run("remove", followers[0], "--bootstrap-controller", where)
    assert "2 of 2 up to date" in run("status", "--bootstrap-controller", where)
    run("remove", 77, "--bootstrap-controller", where, exit_code=1)


def test_arguments_are_checked(tmp_path):
    run("status", "--bootstrap-controller", "nonsense", "--timeout-ms", 200, exit_code=4)
    run(exit_code=2)
    run("add", exit_code=2)
    run("add", "-c", tmp_path / "none", exit_code=2)
    run("add", "--id", 1, "--directory-id", "short", "--endpoint", "C://h:1", exit_code=2)
    run("remove", "x", exit_code=2)
    assert "Exit codes" in run("--help")
