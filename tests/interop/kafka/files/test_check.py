"""`hayward check` foresees whether a node would start and join, and changes nothing."""
import json
import os
import re
import shutil
import struct
import subprocess

import pytest

from tests.harness import certificates
from tests.harness.migration_guide import STEPS
from tests.harness.processes import CLUSTER_ID, HAYWARD, Hayward, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import kill
from tests.harness.settings import variables
from tests.harness.wire import batch_of_one

JAAS = "listener.name.controller.plain.sasl.jaas.config"
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="{}" user_node="s3cret";'


def check(node, *options, before=()):
    return subprocess.run([*before, HAYWARD, "check", "-c", node.config, *options], capture_output=True, text=True, timeout=180)


def expect(done, code, *texts):
    assert done.returncode == code and all(text in done.stdout for text in texts), done.stdout + done.stderr
    assert ("can switch" in done.stdout) == (code == 0) and "s3cret" not in done.stdout + done.stderr


def passes_soon(node, **options):
    """On a busy machine, a voter can be behind for a moment."""
    return wait_until(lambda: check(node).stdout, lambda: (done := check(node, **options)).returncode == 0 and done, 120, 0.5)


def test_a_running_java_controller_with_tls_and_logins_is_checked_and_switched(cluster, jvm, tmp_path):
    authority = certificates.Authority(tmp_path / "keys")
    quorum = Quorum(cluster, jvm, ["java", "hayward", "hayward"], dynamic=True, settings={
        **certificates.tls(authority.sign("node"), authority.trust), "listener.security.protocol.map": "CONTROLLER:SASL_SSL",
        "sasl.mechanism.controller.protocol": "PLAIN", "sasl.enabled.mechanisms": "PLAIN", JAAS: PLAIN.format("s3cret"), "num.io.threads": 2})
    java, second, third = quorum.nodes.values()
    java.wait_for_log("Kafka Server started", 180)
    trace = tmp_path / "calls"
    done = passes_soon(java, before=["strace", "-f", "-o", trace, "-e", "trace=%file,listen,fcntl,flock"])
    expect(done, 0, CLUSTER_ID, "num.io.threads", "for JMX", f"hayward run -c {java.config}\n",
           *(f"{node.bootstrap}: connected with TLS, and logged in with PLAIN" for node in (second, third)))
    assert "cannot see" not in done.stdout  # it has found the ports among those of Java's process
    assert "meta.properties" in trace.read_text()
    assert not re.findall(r"O_WRONLY|O_RDWR|O_CREAT|SETLK|\b(?:rename|unlink|mkdir|truncate|listen|flock)\w*\(", trace.read_text())
    expect(passes_soon(second), 0, f"{java.bootstrap}: connected")

    expect(check(java, "--override", f"{JAAS}={PLAIN.format('s3cret2')}", "--timeout-ms", "60000"), 4, "the login with PLAIN failed")
    expect(check(java, "--override", f"ssl.keystore.location={tmp_path}/missing"), 2, "missing", "replayed")

    java.stop()
    quorum.new(java.node_id, "hayward").start().wait_ready()
    passes_soon(second)
    kill(third)  # it may have been the leader
    refused = wait_until(lambda: check(java).stdout,
                         lambda: "must not be stopped now" in (told := check(java, "--timeout-ms", "60000")).stdout and told, 180, 0.5)
    expect(refused, 4, third.bootstrap)
    expect(check(java, "--skip-voters"), 0, "not asked")


@pytest.fixture
def stopped(cluster, jvm):
    node = cluster.hayward()
    wait_until("it is active", lambda: "active controller" in node.log() and node.records(jvm, "RegisterControllerRecord"), 90, 0.1)
    node.stop()
    return node


def append(node, jvm, value, later_epochs=0):
    last = node.records(jvm)[-1]
    with open(node.segments()[-1], "ab") as log:
        log.write(batch_of_one(last["offset"] + 1, last["epoch"] + later_epochs, value))


def test_the_last_state_of_a_migration_from_zookeeper_counts(stopped, jvm):
    for state, code in ((0, 0), (2, 3), (1, 3), (3, 0)):
        append(stopped, jvm, bytes([1, 21, 0, state, 0]))
        assert stopped.records(jvm)[-1]["type"] == "ZkMigrationStateRecord"
        expect(check(stopped), code, "ZooKeeper" if code else "only voter")
        if code:
            stopped.start().wait_for_exit(code)
            assert "ZooKeeper" in stopped.log().splitlines()[-1]
    expect(check(stopped, "--override", "zookeeper.metadata.migration.enable=true"), 2, "ZooKeeper")


@pytest.mark.parametrize("record, text", [(b"\1\x0c\0\x11metadata.version\0\x63\0", "metadata.version"),
                                          (b"\1\1\0" + struct.pack(">iq", 3, 9) + b"\0", "UnregisterBroker")], ids=["newer", "wrong"])
def test_a_record_that_hayward_cannot_apply(stopped, jvm, record, text):
    append(stopped, jvm, record)
    expect(check(stopped), 3, text)


def test_an_epoch_that_no_leader_has_begun(stopped, jvm):
    append(stopped, jvm, bytes([1, 20, 0, 0]), later_epochs=5)
    expect(check(stopped), 3, "expected epoch")


def test_a_damaged_directory_passes_only_if_the_controller_starts(stopped, tmp_path):
    intact, codes = shutil.copytree(stopped.data, tmp_path / "intact"), set()
    for name in sorted(path.relative_to(intact) for path in intact.rglob("*") if path.is_file() and path.stat().st_size):
        content = (intact / name).read_bytes()
        at = min(len(content) // 2, 65)  # in a log or a snapshot, this is in the first record
        for damaged in (content[:at], content[:at] + b"\xfe" + content[at + 1:]):
            shutil.rmtree(stopped.data)
            shutil.copytree(intact, stopped.data)
            (stopped.data / name).write_bytes(damaged)
            codes.add(code := check(stopped).returncode)
            assert (stopped.data / name).read_bytes() == damaged
            if code == 0:
                since = len(stopped.log())
                stopped.start().wait_for_log("ready on", since=since)
                kill(stopped)
    assert codes == {0, 3}


def test_settings_and_environment(tmp_path):
    node = Hayward(tmp_path / "a node")
    expect(check(node), 3, "hayward format")
    node.format()
    guided = subprocess.run(["bash", "-ec", STEPS["check-node"]], capture_output=True, text=True,
                            env={"PATH": f"{HAYWARD.parent}:{os.environ['PATH']}", "CONFIG": str(node.config)})
    expect(guided, 0, f"hayward run -c '{node.config}'")
    expect(check(node, "--override", "ssl.key.password=s3cret"), 0, "--override ssl.key.password=...")
    expect(check(node, "--override", "node.id=7"), 3, "node.id=7")
    expect(check(node, "--override", "create.topic.policy.class.name=a.B"), 2, "create.topic.policy.class.name")
    expect(check(node, before=["env", "KAFKA_OPTS=-Djava.security.manager"]), 2, "java.security.manager")
    for setting in ("listeners=CONTROLLER://no..name:9093", "hayward.http.listener=no..name:9404"):  # no name server is asked for it
        expect(check(node, "--override", setting), 2, "cannot resolve no..name")
    read_only = ["unshare", "-rm", "sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', node.data]
    expect(check(node, before=read_only), 3, "Read-only file system")

    bitnami = "KAFKA_CFG_SSL_KEY_PASSWORD=s3cret"
    expect(check(node, before=["env", bitnami]), 0, "KAFKA_CFG_SSL_KEY_PASSWORD")
    for more, code, text in (([], 0, "hayward container"), ([bitnami], 2, "Bitnami")):
        command = ["env", *variables(node.port, node.settings), *more, HAYWARD, "check", "--container"]
        expect(subprocess.run(command, capture_output=True, text=True), code, text)

    assert json.loads(check(node, "--json").stdout)["next_command"] == f"hayward run -c '{node.config}'"
    node.config.write_text("broker.id=1\nzookeeper.connect=localhost:2181\n")
    expect(check(node), 2, "this node uses ZooKeeper")
    node.config.unlink()
    told = json.loads(check(node, "--json").stdout)
    assert told["can_switch"] is False and [(each["result"], each["subject"]) for each in told["findings"]] == [("problem", "settings")]
