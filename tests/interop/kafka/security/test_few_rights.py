"""What the page and the tools give to people with few rights, and what the tools leave behind."""
import json
import signal
import struct
import subprocess

import pytest

from tests.harness import min_isr, wire
from tests.harness.commands import run, run_until
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until
from tests.harness.model_brokers import ModelBrokers
from tests.harness.reports import PATIENT, eventually, hayward, logged, page
from tests.harness.single_voter import create, register_broker

OPEN_UNTIL_ACL = {**PATIENT, "allow.everyone.if.no.acl.found": "true",
                  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
TOPIC, CLUSTER = 2, 4
DESCRIBE, CLUSTER_ACTION = 8, 9
CLUSTER_AUTHORIZATION_FAILED, VOTER_NOT_FOUND = 31, 127


def allow_only(node, kind, name, user, *operations):
    acls = [bytes([kind]) + wire.text(name) + b"\3" + wire.text(user) + wire.text("*") + bytes([each, 3, 0]) for each in operations]
    answer = wire.ask(node.port, wire.frame((30, 3), wire.varint(len(acls) + 1) + b"".join(acls) + b"\0"), 60)
    assert answer[10:12] == b"\0\0"


@pytest.mark.parametrize("everything", [False, True])
def test_the_page_hides_callers_and_security_events(cluster, everything):
    http = free_port()
    node = cluster.hayward(settings={**OPEN_UNTIL_ACL, "hayward.http.listener": f"127.0.0.1:{http}", "hayward.http.topics": "all",
                                     **({"hayward.http.events": "all"} if everything else {})})
    register_broker((node.host, node.port))
    allow_only(node, TOPIC, "topic x was created", "User:carol", DESCRIBE)
    create(node, "last")
    logged(node, "audit: ", "User:carol")
    shown = wait_until("the page has the topic", lambda: "topic last " in (text := json.dumps(page(http)["events"])) and text, 60)
    for private in ("carol", "ANONYMOUS", "hayward-tests", "from 127.0.0.1"):
        assert (private in shown) == everything, shown
    assert ("The log has the rest" in shown) != everything


def test_status_names_only_topics_that_the_caller_may_describe(cluster):
    node = cluster.hayward(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    create(node, "top")
    create(node, "top-secret")
    allow_only(node, TOPIC, "top-secret", "User:carol", DESCRIBE)
    assert wire.ask(node.port, wire.frame((64, 0), struct.pack(">ib", 1, 0)), 60)  # UnregisterBroker
    eventually(node, ("status", "--json"), 0, '"offline":2,"offline_partitions":["top-0"]')
    assert "secret" not in eventually(node, ("status",), 0, "2 partitions without a leader, for example in top")


def test_topics_near_their_minimum_isr_are_named_only_if_the_caller_may_describe_them(cluster):
    node = cluster.hayward(settings=OPEN_UNTIL_ACL)
    brokers = ModelBrokers([(node.host, node.port)], [1, 2, 3, 4], CLUSTER_ID).start_and_wait()
    brokers.stop()
    min_isr.set_minimum(node, min_isr.BROKER, "", 2)
    for name in ("top", "top-secret"):
        min_isr.create(node, name, [1, 2, 3], [1, 2, 4])
    allow_only(node, TOPIC, "top-secret", "User:carol", DESCRIBE)
    min_isr.fence(node, brokers, 2, 3)
    told = eventually(node, ("status", "--json"), 0, '"below":2,"at":2,"assumed":0,"topics_below":["top"],"topics_at":["top"]')
    assert "secret" not in told + hayward(node, "status").stdout


@pytest.mark.parametrize("kind, may_fetch", [("hayward", False), ("hayward", True), ("java", False)])
def test_may_stop_without_the_right_to_alter(cluster, kind, may_fetch):
    node = getattr(cluster, kind)(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    observer = cluster.hayward(start=False, format=False, name="observer", node_id=3001, settings={**OPEN_UNTIL_ACL, **node.quorum_properties})
    subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", observer.config, "--no-initial-controllers"], check=True)
    observer.start()
    status = json.loads(eventually(node, ("quorum", "status", "--json", "--no-probe"), 0, '"id":3001'))
    verdict = status["observers"][0]["may_stop"]
    assert (verdict["allowed"], verdict["partitions_checked"], status["alarms"]) == (True, False, [])
    allow_only(node, CLUSTER, "kafka-cluster", "User:ANONYMOUS", DESCRIBE, *[CLUSTER_ACTION] * may_fetch)
    eventually(node, ("quorum", "replication", "--json"), 0, '"cluster":""')  # the ACLs apply
    done = hayward(node, "quorum", "may-stop", 3001)
    assert (done.returncode, "add --quorum-only" in done.stderr) == ((1, True) if kind == "java" else (0, False)), done
    assert hayward(node, "quorum", "may-stop", 3001, "--quorum-only").returncode == 0
    for flags in ((), ("--quorum-only",)):
        assert hayward(node, "quorum", "may-stop", 3001, "--cluster-id", "anotherClusterAAAAAAAA", *flags).returncode == 1
    if kind == "hayward" and may_fetch:
        run_until(0, f"active controller, at {node.bootstrap}", "status", "--fail-if-offline", "--controller", observer.bootstrap)
    if may_fetch:
        eventually(node, ("quorum", "may-stop", 1), 0, "no partition that is online")
    elif kind == "hayward":
        def refused():
            done = subprocess.run([HAYWARD, "quorum", "may-stop", "1", "--bootstrap-controller", node.bootstrap, "--timeout-ms", "2000"],
                                  capture_output=True, text=True, timeout=120)
            assert done.returncode != 0
            return "cannot check the partitions of this broker" in done.stderr
        wait_until("a broker that cannot be checked is an error", refused, 120)


def test_status_under_a_java_leader_needs_no_right_to_alter_and_promises_no_fast_detection(cluster):
    node = cluster.java(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    standby = cluster.hayward(start=False, format=False, node_id=3001, settings={**OPEN_UNTIL_ACL, **node.quorum_properties})
    subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", standby.config, "--no-initial-controllers"], check=True)
    standby.start()
    for each in (standby, node):
        run_until(0, "crashes:   fast detection is off while Java's controller leads\n", "status", "--controller", each.bootstrap)
        run_until(0, '"crash_detection":{"mode":"off"', "status", "--json", "--controller", each.bootstrap)
    allow_only(node, CLUSTER, "kafka-cluster", "User:ANONYMOUS", DESCRIBE, CLUSTER_ACTION)
    status = ("status", "--controller", node.bootstrap)
    run_until(0, "Add --cluster-id", *status)
    run_until(4, "Add --cluster-id", *status, "--fail-if-unhealthy")
    assert f"of cluster {CLUSTER_ID}" in run_until(0, "brokers:   1", *status, "--cluster-id", CLUSTER_ID).stdout
    run_until(4, "found another", *status, "--cluster-id", "anotherClusterAAAAAAAA")
    may_stop = ("quorum", "may-stop", 3001, "--controller", node.bootstrap)
    run_until(1, "Add --cluster-id", *may_stop)
    for flags in ((), ("--quorum-only",)):
        run_until(0, "it is an observer", *may_stop, "--cluster-id", CLUSTER_ID, *flags)
        run_until(1, "found another", *may_stop, "--cluster-id", "anotherClusterAAAAAAAA", *flags)
    run_until(1, "cannot check whether this node is a broker", "quorum", "may-stop", node.node_id, "--controller", node.bootstrap)


def test_a_java_standby_that_may_not_name_the_leader_is_asked_only_once(cluster, jvm):
    node = cluster.hayward(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    allow_only(node, CLUSTER, "kafka-cluster", "User:ANONYMOUS", DESCRIBE, CLUSTER_ACTION)
    standby = cluster.java(start=False, format=False, node_id=3001, settings={**OPEN_UNTIL_ACL, **node.quorum_properties})
    jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", standby.config, "--no-initial-controllers")
    standby.start()
    status = ("status", "--controller", standby.bootstrap)
    run_until(0, "only to users with the right ALTER", *status)
    before = standby.log().count("request = DescribeCluster")
    shown = run(*status).stdout
    assert "leader unknown" in shown and "recover" not in shown
    assert 0 < before and standby.log().count("request = DescribeCluster") - before <= 2


def test_a_transfer_needs_the_right_to_alter_the_cluster(cluster):
    node = cluster.hayward(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    epoch = wire.described(wire.ask(node.port, wire.describe_quorum(), 60))["epoch"]

    def error():
        answer = wire.ask(node.port, wire.frame((30001, 0), struct.pack(">iib", epoch, 99, 0)), 60)  # HaywardTransfer
        return struct.unpack_from(">h", answer, 5)[0]
    assert error() == VOTER_NOT_FOUND
    allow_only(node, CLUSTER, "kafka-cluster", "User:ANONYMOUS", DESCRIBE, CLUSTER_ACTION)
    wait_until(lambda: f"the request is denied, not {error()}", lambda: error() == CLUSTER_AUTHORIZATION_FAILED, 60)


def test_watch_names_the_right_that_it_lacks(cluster):
    node = cluster.hayward(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    allow_only(node, CLUSTER, "kafka-cluster", "User:ANONYMOUS", DESCRIBE)
    eventually(node, ("quorum", "replication", "--json"), 0, '"cluster":""')
    run_until(4, "CLUSTER_ACTION", "watch", "--controller", node.bootstrap, "--timeout-ms", 300)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT])
def test_a_signal_removes_the_copy_of_the_log(cluster, tmp_path, number):
    """The leader refuses each fetch, so the command is still trying when the signal comes."""
    node = cluster.hayward(settings=OPEN_UNTIL_ACL)
    register_broker((node.host, node.port))
    allow_only(node, CLUSTER, "kafka-cluster", "User:ANONYMOUS", DESCRIBE)
    eventually(node, ("quorum", "replication", "--json"), 0, '"cluster":""')
    command = subprocess.Popen(["prlimit", "--core=0", "env", "--default-signal", f"TMPDIR={tmp_path}", HAYWARD, "quorum", "may-stop", "1",
                                "--timeout-ms", "600000", "--bootstrap-controller", node.bootstrap])
    try:
        copy = wait_until("the copy has begun", lambda: list(tmp_path.glob("hayward-*/backup.properties")), 120)[0].parent
        (copy / "folder").mkdir()
        for i in range(300):
            (copy / f"folder/{i}.log").touch()
        command.send_signal(number)
        assert command.wait(60) == -number
    finally:
        command.kill()
        command.wait()
    assert not copy.exists()
