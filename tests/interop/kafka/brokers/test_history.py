"""`hayward history` shows what a tool has wiped, and its script restores it with Kafka's own tools."""
import json
import os
import re
import shlex
import subprocess
import time

import pytest

from tests.harness import kafka_jars
from tests.harness.jvm import TOOLS
from tests.harness.login import MODULES, login_settings
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.recovery_guide import ROOT, at_terminal, hayward, script_of
from tests.harness.single_voter import succeed
from tests.harness.trio import consume

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
TOPIC, BROKER, CLIENT_METRICS, GROUP = 2, 4, 16, 32
ODD = "-it's \"odd\" $(touch ran) `touch ran` $HOME \\ !x\nnext é\x1b[0m"
CONFIGS = {
    (TOPIC, "orders"): {"retention.ms": "-1", "leader.replication.throttled.replicas": "0:1,1:1", "min.insync.replicas": "1"},
    (BROKER, "1"): {"max.connections": "9000", "listener.name.plaintext.max.connections": "1000"},
    (GROUP, ODD + "\n"): {"consumer.session.timeout.ms": "50000"},
    (CLIENT_METRICS, "metrics"): {"match": "client_id=[a-z]+\\d'$x", "interval.ms": "7000"},
}
QUOTAS = [({"user": ODD + "\n", "client-id": None}, "producer_byte_rate", 1048576.0), ({"user": None}, "request_percentage", 12.5),
          ({"client-id": "a,b=c"}, "consumer_byte_rate", 1e17), ({"ip": "127.0.0.9"}, "connection_creation_rate", 5.0)]
# By Kafka's codes: each operation that kafka-acls.sh takes for each type of resource.
OPERATIONS = {2: (2, 3, 4, 5, 6, 7, 8, 10, 11), 3: (2, 3, 6, 8, 10, 11), 4: (2, 5, 7, 8, 9, 10, 11, 12), 5: (2, 4, 8, 15), 6: (2, 8), 7: (2, 13, 14)}


def acl(resource_type, name, principal, operation=3, pattern=3, host="*", permission=3):
    return {"resourceType": resource_type, "resourceName": name, "resourcePatternType": pattern, "principal": principal, "host": host,
            "operation": operation, "permissionType": permission}


ACLS = [acl(kind, "kafka-cluster", "User:CN=app,OU=a b", operation) for kind, operations in OPERATIONS.items() for operation in operations] + [
    acl(2, "orders", "User:alice"), acl(3, ODD, f"User:{ODD}", pattern=4, host="10.0.0.1", permission=2)]
# Removing the first one must not remove the second, which it would match as a pattern.
ADDED, KEPT = acl(2, "*", "User:*"), acl(2, "kept", "User:bob")


class Admin:
    def __init__(self, jvm, broker):
        self.jvm, self.broker = jvm, broker

    def ask(self, key, version, **body):
        answer = self.jvm.rpc(self.broker.port, key, version, body)["response"]
        assert not re.search(r'"errorCode": [^0]', json.dumps(answer)), answer
        return answer

    def replace_configs(self, configs):
        """The old AlterConfigs removes every config that it does not name."""
        self.ask(33, 2, validateOnly=False, resources=[
            {"resourceType": kind, "resourceName": name, "configs": [{"name": key, "value": value} for key, value in values.items()]}
            for (kind, name), values in configs.items()])

    def set_quotas(self, quotas):
        self.ask(49, 1, validateOnly=False, entries=[
            {"entity": [{"entityType": kind, "entityName": name} for kind, name in entity.items()],
             "ops": [{"key": key, "value": value or 0.0, "remove": value is None}]} for entity, key, value in quotas])

    def delete_acls(self, *principals):
        self.ask(31, 3, filters=[{"resourceTypeFilter": 1, "resourceNameFilter": None, "patternTypeFilter": 1, "principalFilter": principal,
                                  "hostFilter": None, "operation": 1, "permissionType": 1} for principal in principals])

    def state(self):
        """What the broker reports, as a set of facts."""
        resources = [{"resourceType": kind, "resourceName": name, "configurationKeys": None} for kind, name in CONFIGS]
        configs = self.jvm.rpc(self.broker.port, 32, 4, {"includeSynonyms": False, "includeDocumentation": False, "resources": resources})["response"]
        acls = self.ask(29, 3, resourceTypeFilter=1, resourceNameFilter=None, patternTypeFilter=1, principalFilter=None, hostFilter=None,
                        operation=1, permissionType=1)
        quotas = self.ask(48, 1, components=[], strict=False)
        dynamic = (1, 2, 7, 8)  # the sources of a resource's own configs
        facts = [(each["resourceName"], config["name"], config["value"]) for each in configs["results"] for config in each["configs"]
                 if config["configSource"] in dynamic]
        facts += [{**each, "acls": entry} for each in acls["resources"] for entry in each["acls"]]
        facts += [(sorted(each["entity"], key=str), value) for each in quotas["entries"] for value in each["values"]]
        return {json.dumps(fact) for fact in facts}

    def wait_for_state(self, condition):
        return wait_until(lambda: f"the broker has the state, but has {self.state()}", lambda: condition(state := self.state()) and [state],
                          60, 0.1)[0]


def now():
    time.sleep(0.02)  # no record has the same millisecond
    since = str(time.time_ns() // 1_000_000)
    time.sleep(0.02)
    return since


def check_that_a_default_which_brokers_reject_is_not_sent(admin, address):
    """Kafka can go from three threads to one, but not back. The broker would then ignore the restored retention too."""
    def retention():
        resource = {"resourceType": BROKER, "resourceName": "1", "configurationKeys": ["log.retention.ms"]}
        return admin.ask(32, 4, includeSynonyms=False, includeDocumentation=False, resources=[resource])["results"][0]["configs"][0]["value"]
    for threads, ms in (("2", "5000"), ("3", "-1"), ("1", "1000")):
        since = now()
        admin.ask(44, 1, validateOnly=False, resources=[{"resourceType": BROKER, "resourceName": "", "configs": [
            {"name": key, "configOperation": 0, "value": value} for key, value in (("num.replica.fetchers", threads), ("log.retention.ms", ms))]}])
        wait_until(admin.broker.log, lambda wanted=ms: retention() == wanted)
    done = hayward("history", "--since", since, "--undo", "--apply", "--yes", *address)
    assert done.returncode == 1 and "num.replica.fetchers, was 3: only a broker can check" in done.stdout, done
    wait_until(admin.broker.log, lambda: retention() == "-1")


def wipe(admin, earlier):
    admin.replace_configs({**dict.fromkeys(CONFIGS, {}), (TOPIC, "orders"): {"retention.ms": "1000", "segment.ms": "600000"}})
    admin.delete_acls(*{each["principal"] for each in ACLS})
    admin.ask(30, 3, creations=[ADDED])
    admin.set_quotas([*((entity, key, None) for entity, key, _ in QUOTAS), ({"user": "new"}, "producer_byte_rate", 1.0)])
    admin.wait_for_state(lambda state: len(state) == 5 and len(state & earlier) == 1)


def follow_the_guide(folder, controller, broker, since):
    """Runs the manual's steps. The scripts of Kafka's tools only note how they were called, because each would start a JVM."""
    steps = re.search(r"<!-- step: undo -->\s*```sh\n(.*?)```", (ROOT / "docs/operating/history.md").read_text(), re.S)[1]
    (folder / "bin").mkdir()
    note = '{ printf "%s\\0" "$(basename "$0" .sh)" "$LC_ALL" "$(cat)" "$@"; printf "END\\0"; } >> calls'
    for name, text in {"kafka-configs.sh": note, "kafka-acls.sh": note, "less": 'cat "$1"', "hayward": f'exec "{HAYWARD}" "$@"'}.items():
        (folder / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / "bin" / name).chmod(0o755)
    variables = {"PATH": f"{folder}/bin:{os.environ['PATH']}", "HAYWARD_CONTROLLER": controller.bootstrap, "BROKER": broker.bootstrap, "SINCE": since}
    done = subprocess.run(["sh", "-ec", steps], cwd=folder, env=variables, capture_output=True, text=True, timeout=120, stdin=subprocess.DEVNULL)
    assert done.returncode == 0 and "\x1b" not in done.stdout and not (folder / "ran").exists(), done
    return done.stdout, [call.split("\0") for call in (folder / "calls").read_bytes().decode().split("\0END\0")[:-1]]


def call_tool(jvm, script, locale, text, *arguments):
    tool = script.removeprefix("kafka-")
    if not text and (not locale or tool == "configs"):
        return jvm.tool(tool, *arguments)
    # Only a process of its own shows that Java reads a pipe, and arguments that are not ASCII.
    done = subprocess.run(kafka_jars.java(TOOLS[tool], *arguments, heap="128m"), input=text, env={"PATH": os.environ["PATH"], "LC_ALL": locale},
                          capture_output=True, text=True, timeout=180)
    assert done.returncode == 0, done


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_the_printed_commands_restore_what_was_wiped(cluster, jvm, tmp_path, kind):
    controller = getattr(cluster, kind)(settings={**AUTHORIZER, "broker.session.timeout.ms": 600000})
    broker = cluster.broker(controller, settings=AUTHORIZER)
    admin, address = Admin(jvm, broker), ("--controller", controller.bootstrap)
    for topic in ("orders", "audit"):
        jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", topic, "--partitions", 2, "--config", "retention.ms=77")
    admin.replace_configs(CONFIGS)
    admin.ask(30, 3, creations=[*ACLS, KEPT])
    admin.set_quotas(QUOTAS)
    earlier = admin.wait_for_state(lambda state: len(state) == sum(map(len, CONFIGS.values())) + len(ACLS) + 1 + len(QUOTAS))

    since = now()
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--delete", "--topic", "audit")
    jvm.tool("configs", "--bootstrap-server", broker.bootstrap, "--alter", "--user", "alice", "--add-config", "SCRAM-SHA-256=[password=SECRET]")
    wipe(admin, earlier)

    told = hayward("history", "--since", since, *address)
    for line in ("topic orders, retention.ms: -1 -> 1000", "removed the ACL that allows User:alice from * to READ TOPIC orders",
                 "deleted topic audit, which had 2 partitions of 1 replica, retention.ms=77", "user alice, password for SCRAM-SHA-256: (none) -> ",
                 "The log reaches back to its start", "The log does not name the caller"):
        assert line in told.stdout and "\x1b" not in told.stdout, told
    explained = hayward("explain", "orders-1", *address).stdout
    assert "retention.ms: -1 -> 1000" in explained and "created topic orders with 2 partitions of 1 replica, retention.ms=77" in explained
    succeed("backup", tmp_path / "backup", *address)
    sources = (address, ("--from", controller.data), ("--from", broker.data), ("--from", tmp_path / "backup"))
    lists = [succeed("history", *source)["changes"] for source in sources]
    assert all(each == lists[0] for each in lists)
    assert {change["kind"] for change in lists[0]} >= {"topic", "config", "acl", "quota", "user", "feature", "broker"}

    script, calls = follow_the_guide(tmp_path, controller, broker, since)
    assert re.findall(r"# NOT UNDONE: (\w+ \w+)", script) == ["deleted topic", "user alice"], script
    (tmp_path / "admin 1.properties").write_text("client.id=undo\n")
    flags = ("--undo-server", broker.bootstrap, "--undo-config", tmp_path / "admin 1.properties", "--topic", "orders")
    lines = succeed("history", "--since", since, "--undo", *flags, *address)["commands"]
    for script, *arguments in map(shlex.split, lines):  # the whole script then repeats these commands, which does no harm
        assert "--command-config" in arguments
        call_tool(jvm, script.removesuffix(".sh"), "", "", *arguments)
    assert len(lines) == 3
    for call in calls:
        call_tool(jvm, *call)
    admin.wait_for_state(lambda state: state == earlier)
    assert {change["kind"] for change in succeed("history", "--since", since, "--net", *address)["changes"]} == {"topic", "user"}
    assert succeed("history", "--since", since, "--undo", *address)["commands"] == []

    since = now()
    wipe(admin, earlier)
    undo = script_of("Undo a change", 2, "history.md")
    done = at_terminal(tmp_path, f"export SINCE={since} HAYWARD_CONTROLLER={controller.bootstrap}\n{undo}", "yes")
    assert done.returncode == 0 and "\x1b" not in done.stdout, done
    admin.wait_for_state(lambda state: state == earlier)
    check_that_a_default_which_brokers_reject_is_not_sent(admin, address)


def test_an_undo_keeps_the_records_of_a_raised_retention_and_still_takes_back_a_cut(cluster, jvm):
    hour_ms, day_ms = 3_600_000, 86_400_000
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 600000})
    # The broker deletes at once. Its default is below Kafka's, so only the broker itself can tell which topics it endangers.
    broker = cluster.broker(controller, settings={"log.retention.hours": 2, "log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0})
    admin, address = Admin(jvm, broker), ("--controller", controller.bootstrap)
    topics = ("raised", "above-the-default", "cut", "witness")
    for topic in topics:
        broker.create_topic(jvm, topic)

    def set_retention(values):
        admin.replace_configs({(TOPIC, topic): {"retention.ms": str(ms)} for topic, ms in values.items()})
    set_retention({"raised": 1})
    since = now()
    set_retention({"raised": -1, "above-the-default": day_ms, "cut": hour_ms})
    wait_until(broker.log, lambda: "retention.ms=-1" in jvm.tool(
        "configs", "--bootstrap-server", broker.bootstrap, "--describe", "--topic", "raised").out.partition("sensitive")[0])
    records = [str(number) for number in range(100)]
    for topic in ("raised", "witness"):
        jvm.tool("console-producer", "--bootstrap-server", broker.bootstrap, "--topic", topic, stdin="\n".join(records) + "\n")

    def wait_until_empty(topic):
        wait_until(broker.log, lambda: consume(broker, topic) == [], 60, 0.2)
    undo = ("history", "--since", since, "--until", now(), "--undo", "--apply", "--yes", *address)
    done = hayward(*undo)
    set_retention({"witness": 1})
    wait_until_empty("witness")  # so the broker has applied the undo, and has looked for old records
    assert consume(broker, "raised") == records
    assert done.returncode == 1 and "topic cut, retention.ms: 3600000 -> (none)" in done.stdout and "1 item was restored" in done.stdout, done
    assert re.findall(r"NOT UNDONE: topic (\S+),.* from (\S+) to (\d+), so it needs --accept-data-loss", done.stdout) == [
        ("above-the-default", str(day_ms), str(2 * hour_ms)), ("raised", "-1", "1")]

    assert succeed(*undo, "--accept-data-loss")["restored"] == 2
    wait_until_empty("raised")


def login_file(folder):
    (folder / "node.properties").write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                                            f'sasl.jaas.config={MODULES}plain.PlainLoginModule required username="node" password="node-pw";\n')
    return folder / "node.properties"


def test_an_undo_logs_in_to_learn_the_default_of_a_broker(cluster, jvm, tmp_path):
    controller = cluster.hayward(settings={**login_settings("node"), "broker.session.timeout.ms": 600000})
    settings = login_settings("broker")
    broker = cluster.broker(controller, settings={
        **settings, "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT", "inter.broker.listener.name": "PLAINTEXT",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.plaintext.plain.sasl.jaas.config": settings["listener.name.controller.plain.sasl.jaas.config"]})
    login, since = ("--command-config", login_file(tmp_path)), now()
    jvm.tool("configs", "--bootstrap-server", broker.bootstrap, *login, "--alter", "--broker-defaults", "--add-config", "log.retention.ms=1000")
    assert succeed("history", "--since", since, "--undo", "--apply", "--yes", "--controller", controller.bootstrap, *login)["restored"] == 1


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_an_undo_does_not_lock_out_a_broker_that_is_no_super_user(cluster, jvm, tmp_path, kind):
    rules = {"allow.everyone.if.no.acl.found": "true", "super.users": "User:node;User:ANONYMOUS"}
    controller = getattr(cluster, kind)(settings={**login_settings("node"), **rules, "broker.session.timeout.ms": 600000})
    broker = cluster.broker(controller, settings={**login_settings("broker"), **rules})
    admin = Admin(jvm, broker)
    history = ("history", "--controller", controller.bootstrap, "--command-config", login_file(tmp_path))
    every_operation, describe = 2, 8
    for of_akhq in (describe, every_operation):  # one command can restore only the second pair
        admin.ask(30, 3, creations=[acl(4, "kafka-cluster", "User:broker", every_operation), acl(4, "kafka-cluster", "User:akhq", of_akhq)])
        earlier = admin.wait_for_state(lambda state: len(state) == 2)
        since = ("--since-offset", succeed(*history)["log_end"]["offset"] + 1)
        admin.delete_acls(None)
        admin.wait_for_state(lambda state: not state)
        printed = hayward(*history, *since, "--undo", "--undo-server", broker.bootstrap, "--json")
        assert printed.returncode == (1 if of_akhq == describe else 0), printed
        script = json.loads(printed.stdout)
        if of_akhq == describe:
            assert script["commands"] == [] and ["so use --apply" in line for line in script["not_undone"]] == [True, True]
            assert succeed(*history, *since, "--undo", "--apply", "--yes")["restored"] == 2
        else:
            command, = script["commands"]
            jvm.tool("acls", *shlex.split(command)[1:])
        admin.wait_for_state(earlier.__eq__)
        assert len({change["time_ms"] for change in succeed(*history, *since, "--kind", "acl")["changes"][2:]}) == 1
        broker.create_topic(jvm, f"works-{of_akhq}")
        admin.delete_acls(None)
        admin.wait_for_state(lambda state: not state)
