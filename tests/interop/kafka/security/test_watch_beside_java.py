"""`hayward watch` beside a secured cluster with Java's controllers, by the steps of docs/operating/before-you-switch.md."""
import json
import os
import re
import shlex

from tests.harness import certificates
from tests.harness.commands import run, run_until
from tests.harness.migration_guide import STEPS
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.quorum import Quorum
from tests.harness.trio import BROKER
from tests.harness.watching import Watch, spoil_election

ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:CN=node,O=lab;User:ANONYMOUS"}
USER = "CN=watcher,O=lab"


def test_it_reports_a_crash_and_leaves_no_trace(cluster, jvm, tmp_path):
    authority = certificates.Authority(tmp_path / "keys")
    secured = {**certificates.node(authority.sign("node"), authority.trust), **ACLS}
    quorum = Quorum(cluster, jvm, ["java"] * 3, dynamic=True, settings=secured, encrypted=True)
    survivor, victim = brokers = [cluster.broker(quorum, node, start=False, settings={**BROKER, **secured}).start() for node in (1, 2)]
    for broker in brokers:
        broker.wait_running()
    for topic, replicas in ("orders", "2:1,1:2"), ("single", "2"):
        jvm.tool("topics", "--bootstrap-server", survivor.bootstrap, "--create", "--topic", topic, "--replica-assignment", replicas)
    config = certificates.client_file(tmp_path / "client.properties", authority.sign("watcher"), authority.trust)
    access = "--controller", quorum.bootstrap, "--command-config", config
    run_until(4, "DESCRIBE", "watch", *access, "--timeout-ms", 1000)

    rights = STEPS["watch-rights"].replace("\\\n", " ").replace("$BROKERS", survivor.bootstrap).replace("$NAME", USER)
    jvm.tool("acls", *shlex.split(rights)[1:])
    run_until(0, "leader", "quorum", "status", *access)
    before = quorum.wait_caught_up()["high_watermark"]
    variables = [f"PATH={HAYWARD.parent}:{os.environ['PATH']}", f"CONTROLLERS={quorum.bootstrap}", f"CLIENT_CONFIG={config}"]
    watch = Watch(cluster.folder, command_line=["env", *variables, "bash", "-c", "exec " + STEPS["watch"]])
    cluster.started.append(watch)
    watch.begin().wait_for("report.json", lambda report: report["crashes"]["watched"] == 2)
    assert [topic["name"] for topic in json.loads(watch.get("topics.json"))["topics"]] == ["orders", "single"]

    leader = quorum.leader()
    leader.stop()
    watch.wait_for("status.json", lambda status: status["leader"] not in (-1, leader.node_id))
    victim.kill()
    report = watch.wait_for("report.json", lambda report: any(fence["broker"] == 2 for fence in report["crashes"]["last_fences"]))
    crash, = (fence for fence in report["crashes"]["last_fences"] if fence["broker"] == 2)
    assert crash["port"] == "closed" and crash["earlier_ms"] > 1000, report
    status = watch.wait_for("status.json", lambda status: status["partitions"]["offline"] == 1)
    assert {"fenced", "offline", "topic_created"} <= {event["kind"] for event in status["events"]}
    assert "broker 2" in watch.get("offline.json")
    assert set(quorum.describe()["observers"]) <= {1, 2}

    code, text = watch.end()
    assert code == 0 and re.search(r"Java fenced 1 broker whose port had closed \d+\.\d s earlier\..* No port closed while", text), text
    assert re.search(r"Hayward would have decided as Java did for ([3-9]) of \1 partitions, in \d+ fences, returns and shutdowns", text), text
    written = {record["type"] for record in quorum.records(jvm) if record["offset"] >= before}
    assert written <= {"NoOpRecord", "LEADER_CHANGE", "PartitionChangeRecord", "BrokerRegistrationChangeRecord", "ProducerIdsRecord"}

    backup = tmp_path / "backup"
    wait_until("a backup", lambda: run("backup", backup, "--controller", ",".join(f"{h}:{p}" for h, p in quorum.addresses)).returncode == 0)
    assert run("watch", "--from", backup).returncode == 0
    spoil_election(next(backup.glob("*/*.log")), elected=1, instead=2)
    spoiled = run("watch", "--from", backup)
    assert spoiled.returncode == 1 and re.search(r"orders-0 had leader 2, .* The log has leader 2, .* Hayward: leader 1", spoiled.stdout), spoiled
