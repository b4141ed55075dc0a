"""`hayward status`: its words, its checks, --wait and --watch."""
import concurrent.futures
import contextlib
import fcntl
import json
import os
import pty
import re
import signal
import struct
import subprocess
import termios
import time

import pytest

from tests.harness import min_isr, wire
from tests.harness.commands import assert_plain_words, create_topic, run, run_until, unregister_broker
from tests.harness.model_brokers import ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.registered_hosts import NO_PROBES
from tests.harness.reports import PATIENT
from tests.harness.single_voter import register_broker


@contextlib.contextmanager
def watching(address, *flags, **options):
    command = [HAYWARD, "status", "--watch", "--interval-ms", "100", "--controller", address, *flags]
    with subprocess.Popen(command, text=True, stderr=subprocess.PIPE, **{"stdout": subprocess.PIPE, **options}) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.mark.parametrize("text", ["has 1 topics", "log end -1, directory", "metadata:  version 33, 2", "metadata.version 33 (4.4-IV2)",
                                  "directory " + 22 * "A"])
def test_the_check_of_the_words_finds_them(text):
    with pytest.raises(AssertionError):
        assert_plain_words(text)


def test_offline_partitions_are_an_exit_code_only_if_the_active_controller_tells_their_number(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=PATIENT)
    register_broker(*quorum.addresses)
    create_topic(list(quorum.ports.values()), "orders")
    for node in quorum.nodes.values():
        shown = run_until(0, "metadata:  version 4.4-IV2, 1 topic, 1 partition\n", "status", "--controller", node.bootstrap)
        assert " 1 of 1 replica " in shown.stdout
        run_until(0, "active controller", "status", "--fail-if-offline", "--controller", node.bootstrap)
    standby = next(node for node in quorum.nodes.values() if node is not quorum.leader())
    run_until(0, "active controller", "status", "--controller", f"{standby.bootstrap},{quorum.bootstrap}")

    unregister_broker(list(quorum.ports.values()), 1)
    check = ("status", "--fail-if-offline", "--controller", standby.bootstrap)
    run_until(1, "1 partition is offline; `hayward explain orders-", *check)
    told = json.loads(run_until(1, "offline", *check, "--json").stdout)
    assert (told["metadata"]["version"], told["metadata"]["offline"], told["implementation"]) == (33, 1, "hayward")
    assert [problem["kind"] for problem in told["problems"] if problem["severe"]] == ["offline"]
    for flags in (["--fail-if-unhealthy"], ["--wait", "0s"], ["--fail-if-unhealthy", "--wait", "1s"]):
        assert run_until(1, "unhealthy: 1 partition without a leader", "status", *flags,
                         "--controller", standby.bootstrap).stdout.startswith("unhealthy")
    run_until(0, "offline:   1 of 1 partition;", "status", "--controller", standby.bootstrap)

    for node in quorum.nodes.values():
        node.kill()
        assert_plain_words(node.log())
    run_until(4, "the number of offline partitions is unknown", *check, "--timeout-ms", 200)
    standby.start()
    run_until(0, "metadata:  not known yet", "status", "--controller", standby.bootstrap)
    run_until(4, "the number of offline partitions is unknown: expected a leader", *check, "--timeout-ms", 500)
    run_until(4, "the health of the cluster is unknown", "status", "--fail-if-unhealthy", "--controller", standby.bootstrap, "--timeout-ms", 500)
    run_until(0, "no damage found", "inspect", standby.data)


def test_a_dead_voter_and_a_fenced_broker_come_first(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=PATIENT)
    status = ("status", "--controller", quorum.bootstrap)
    wait_until("a healthy quorum has no warning", lambda: "WARNING" not in run_until(0, "active controller", *status).stdout)
    leader = quorum.leader()
    dead = next(node for node in quorum.nodes.values() if node is not leader)
    dead.kill()
    assert wire.ask(leader.port, registration(5, CLUSTER_ID), 60)
    lines = run_until(0, f"WARNING:   voter {dead.node_id} does not fetch", *status).stdout.splitlines()
    assert "WARNING:   broker 5 is fenced: stopped or unreachable" in lines[:5] and lines[0].startswith("needs attention: ")
    voters = json.loads(run(*status, "--json").stdout)["quorum"]["voters"]
    assert next(voter for voter in voters if voter["id"] == dead.node_id)["last_fetch_age_ms"] > 3000
    leader.stop()
    leader.start()
    run_until(0, f"WARNING:   voter {dead.node_id} does not fetch", *status)


def test_the_verdict_says_healthy_only_about_what_the_node_sees(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings={**PATIENT, "controller.quorum.fetch.timeout.ms": 4000})
    register_broker(*quorum.addresses)
    create_topic(list(quorum.ports.values()), "orders")

    def begins_with(text, node):
        assert run_until(0, text, "status", "--controller", node.bootstrap).stdout.startswith(text)
    begins_with("healthy: 3 voters up to date, 1 broker active, 1 partition online and in sync\n", quorum)
    leader = quorum.leader()
    standbys = [node for node in quorum.nodes.values() if node is not leader]
    begins_with("healthy: 3 voters up to date", standbys[0])
    standbys[1].pause()
    begins_with(
        f"needs attention: 1 warning, see below\nWARNING:   node {leader.node_id}, the leader, reports: voter {standbys[1].node_id}", standbys[0])
    standbys[0].pause()

    def is_unhealthy():
        told = json.loads(run("status", "--controller", leader.bootstrap, "--json").stdout)
        ages = [voter["last_fetch_age_ms"] for voter in told["quorum"]["voters"] if voter["id"] != leader.node_id]
        assert told["verdict"] != "healthy" or 0 <= min(ages) < 1500, told
        return told["verdict"] == "unhealthy"
    wait_until("the leader notices that it is cut off", is_unhealthy, 60, 0.2)
    begins_with("unhealthy: 1 problem", leader)


@contextlib.contextmanager
def waiting_at_terminal(*arguments):
    """Yields when the command has said why it waits. It must then succeed."""
    screen, terminal = pty.openpty()
    with open(screen) as shown, subprocess.Popen([HAYWARD, *map(str, arguments), "--wait", "2m"], stdout=subprocess.PIPE, stderr=terminal) as command:
        os.close(terminal)
        try:
            yield next(line for line in shown if "waiting: " in line)
            assert command.wait(150) == 0
        finally:
            command.kill()


def test_a_wait_ends_with_the_goal_or_at_its_limit(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True, settings={**PATIENT, "broker.session.timeout.ms": 6000000})
    where = ("--controller", quorum.bootstrap)
    empty = run_until(4, "no broker is registered", "status", "--fail-if-unhealthy", *where)
    assert empty.stdout.startswith("not sure: "), "controllers that have lost their disks look the same"
    ModelBrokers(quorum.addresses, [1], CLUSTER_ID).start_and_wait().stop()
    assert run("status", "--wait", "1m", *where).stdout.startswith("healthy: ")
    leader = quorum.leader()
    dead = next(node for node in quorum.nodes.values() if node is not leader)
    dead.kill()
    assert run("status", "--wait", "1s", *where).returncode != 0, "the leader needs 3 s to call the voter silent"
    run_until(0, f"WARNING:   voter {dead.node_id} does not fetch", "status", "--fail-if-unhealthy", *where)
    new = quorum.prepare("hayward")
    quorum.format(new, "--no-initial-controllers")
    commands = (["status"], ["quorum", "status"], ["quorum", "add", "--config", new.config])
    for command in commands:
        begun = time.monotonic()
        done = run(*command, "--wait", "1s", "--json", *where)
        assert done.returncode == 1 and time.monotonic() - begun >= 1 and "waiting" not in done.stderr, done
        assert len(done.stdout.splitlines()) == 1, "only the last answer is printed"
    with waiting_at_terminal(*commands[0], *where) as first, waiting_at_terminal(*commands[1], *where) as second:
        assert f"voter {dead.node_id} does not fetch" in first and "2 of 3 voters up to date" in second
        dead.start()
    with waiting_at_terminal(*commands[2], *where) as reason:
        assert f"{new.node_id} does not fetch" in reason
        new.start()
    assert "4 of 4 up to date" in run("quorum", "status", "--wait", "1m", *where).stdout


def test_the_leader_that_a_follower_names_is_asked_without_a_pause(cluster, tmp_path):
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True, settings=PATIENT)
    tracer = ("strace", "-o", str(tmp_path / "sleeps"), "-e", "trace=/nanosleep")

    def ask_follower(told):
        follower = next(node for node in quorum.voters if node != told["leader"])
        done = run("quorum", "replication", "--json", "--controller", quorum.address(follower), inside=tracer, ASAN_OPTIONS="detect_leaks=0")
        return done.returncode == 0 and "nanosleep" not in (tmp_path / "sleeps").read_text()
    wait_until("a search needs no pause", lambda: ask_follower(quorum.wait_caught_up()), 30, 0.2)  # an election or a stall causes one


def test_two_controllers_can_wait_to_be_added_at_the_same_time(cluster):
    quorum = Quorum(cluster, None, ["hayward"], dynamic=True)
    new = [quorum.prepare("hayward") for _ in range(2)]
    for node in new:
        quorum.format(node, "--no-initial-controllers")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        added = [pool.submit(run, "quorum", "add", "--wait", "2m", "--config", node.config, "--controller", quorum.bootstrap) for node in new]
        for node in new:
            node.start()
    assert [each.result().returncode for each in added] == [0, 0], [each.result() for each in added]
    assert len(quorum.wait_caught_up()["voters"]) == 3


def test_a_minimum_isr_that_only_the_brokers_know_could_hide_an_outage(cluster):
    node = cluster.hayward(start=False, format=False, settings=PATIENT)
    node.format("--release-version", "3.9")
    node.start().wait_ready()
    brokers = ModelBrokers([(node.host, node.port)], [1, 2], CLUSTER_ID).start_and_wait()
    brokers.stop()
    min_isr.create(node, "orders", [1, 2])
    check = ("status", "--fail-if-unhealthy", "--controller", node.bootstrap)
    run_until(0, "healthy: ", *check)
    min_isr.fence(node, brokers, 2)
    run_until(4, "Store it as a default of the cluster", *check)
    for minimum, exit_code, verdict in ((1, 0, "needs attention"), (2, 1, "below the minimum ISR")):
        min_isr.set_minimum(node, min_isr.BROKER, "", minimum)
        run_until(exit_code, verdict, *check)


@pytest.mark.parametrize("limit", ["", "60", "s", "-1s", "1.5m", "5 minutes", "99999999999999999999h"])
def test_the_limit_of_a_wait_needs_a_whole_number_and_a_unit(limit):
    done = subprocess.run([HAYWARD, "status", "--wait", limit, "--controller",
                          f"127.0.0.1:{free_port()}"], capture_output=True, text=True, timeout=60)
    assert done.returncode == 2 and "--wait" in done.stderr, done


def test_no_page_waits_in_a_loop_of_the_shell():
    loop = re.compile(r"^\s*(until|while) .*\bhayward .*; *do\b", re.M)
    assert [page for page in (ROOT / "README.md", *(ROOT / "docs").rglob("*.md")) if loop.search(page.read_text())] == []


def test_a_cluster_id_that_is_given_must_be_that_of_the_controller(cluster):
    node = cluster.hayward(settings={"broker.session.timeout.ms": 6000000})
    ModelBrokers([(node.host, node.port)], [1], CLUSTER_ID).start_and_wait().stop()
    where = ("--controller", node.bootstrap)
    for flags in ([], ["--fail-if-offline"], ["--fail-if-unhealthy"]):
        run_until(0, f"of cluster {CLUSTER_ID}", "status", "--cluster-id", CLUSTER_ID, *flags, *where)
        run_until(4, f"expected the cluster another, found {CLUSTER_ID}", "status", "--cluster-id", "another", *flags, *where)


def test_crash_detection_reads_as_good_news_and_brokers_share_a_line(cluster):
    node = cluster.hayward(settings={"broker.session.timeout.ms": 600000})
    status = ("status", "--controller", node.bootstrap)
    assert "refused" not in run_until(0, "crashes:   fast detection is on\n", *status).stdout
    ModelBrokers([(node.host, node.port)], range(1, 21), CLUSTER_ID).start_and_wait().stop()
    text = run_until(0, "19 and 20 are not watched", *status).stdout
    assert text.count("not watched") == 1 and "brokers 1, 2, 3, " in text and max(map(len, text.splitlines())) <= 120, text
    told = json.loads(run(*status, "--json").stdout)["crash_detection"]
    assert told["mode"] == "refused" and len(told["unwatched"]) == 20


def test_long_names_fit_120_columns(cluster):
    """The only voter never looks up its own name, and the commands use the address that they are given."""
    host = "my-cluster-controller-3.my-cluster-kafka-brokers.myproject.svc.cluster.localhost"
    node = cluster.hayward(node_id=2110489703, settings={**PATIENT, **NO_PROBES, "advertised.listeners": f"CONTROLLER://{host}:9090"})
    run_until(0, "active controller", "status", "--controller", node.bootstrap)
    assert wire.ask(node.port, registration(1243966388, CLUSTER_ID, host), 60)
    for command, names in ((["status"], 2), (["quorum", "status", "--no-probe"], 1), (["quorum", "replication"], 1)):
        text = run(*command, "--controller", node.bootstrap).stdout
        assert text.count(host) == names and max(map(len, text.splitlines())) <= 120, text


def test_a_watch_goes_on_while_the_controller_restarts(cluster):
    node = cluster.hayward()
    with watching(node.bootstrap, "--json") as watch:
        def wait_for(key):
            return wait_until(f"a line has {key}", lambda: (line := json.loads(watch.stdout.readline())).get(key) and line)
        before = wait_for("active")
        node.kill()
        assert node.bootstrap in wait_for("error")["error"]
        node.start()
        after = wait_until("it leads again", lambda: (line := wait_for("active"))["quorum"]["epoch"] > before["quorum"]["epoch"] and line)
        assert after["time_ms"] > before["time_ms"]


@pytest.mark.parametrize("handler, exit_code", [(signal.SIG_DFL, -signal.SIGPIPE), (signal.SIG_IGN, 0)], ids=["default", "ignored"])
def test_a_closed_pipe_ends_a_watch(handler, exit_code):
    with watching(f"127.0.0.1:{free_port()}", preexec_fn=lambda: signal.signal(signal.SIGPIPE, handler)) as watch:
        when, problem, gap = (watch.stdout.readline() for _ in range(3))
        assert when[0].isdigit() and when.endswith(" UTC\n") and problem.startswith("PROBLEM:") and gap == "\n"
        watch.allow(exit_code)
        watch.stdout.close()
        assert (watch.wait(60), watch.stderr.read()) == (exit_code, "")


def test_a_watch_redraws_a_terminal_until_ctrl_c(cluster):
    node = cluster.hayward()
    run_until(0, "active controller", "status", "--controller", node.bootstrap)
    rows = 7
    screen, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", rows, 200, 0, 0))
    with open(screen, "rb", buffering=0) as output, watching(node.bootstrap, stdout=terminal, env={**os.environ, "TERM": "xterm"}) as watch:
        os.close(terminal)
        received = bytearray()

        def whole_frames():
            received.extend(output.read(4096))
            return [frame for frame in received.decode().split("\x1b[H\x1b[J")[1:-1] if "active controller" in frame]
        frame = wait_until("the terminal is redrawn", whole_frames)[0]
        assert frame.count("\n") == rows - 1 and frame.endswith(" more lines)\r\n")
        watch.send_signal(signal.SIGINT)
        assert watch.wait(60) == -signal.SIGINT


def test_a_watch_has_no_exit_code_for_offline_partitions():
    assert run("status", "--watch", "--fail-if-offline", "--controller", f"127.0.0.1:{free_port()}").returncode == 2
