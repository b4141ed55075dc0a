"""No setting hayward.* is accepted in silence where it has no effect. The tests take the settings from the reference, so they also
cover a new one."""
import json
import os
import re
import struct
import subprocess

from tests.harness import admin, scrape, wire
from tests.harness.commands import warnings_in
from tests.harness.login import Connection
from tests.harness.processes import HAYWARD, ROOT, free_port, wait_until, write_properties
from tests.harness.reports import PATIENT, eventually, hayward, logged, page
from tests.harness.single_voter import create, register_broker

TOPIC, BROKER, LOGGER, CLIENT_METRICS, GROUP = 2, 4, 8, 16, 32
SETTINGS = re.findall(r"^\| `(hayward\.[\w.]+)` \|", (ROOT / "docs/reference/settings.md").read_text(), re.M)
# Each has a valid value.
AT_RUN_TIME = {"hayward.broker.crash.detection": "off", "hayward.quorum.fast.failover": "false", "hayward.topics.max.partitions": "50",
               "hayward.topics.min.replication.factor": "1", "hayward.topics.name.pattern": ".*", "hayward.topics.protected": "kept"}
IN_FILE_ONLY = {"hayward.http.events": "all", "hayward.http.listener": "127.0.0.1:9404", "hayward.http.topics": "all",
                "hayward.io.backend": "epoll", "hayward.jvm.options.ignore": "jdk.tls.namedGroups", "hayward.leader.election.spread": "true",
                "hayward.history.bytes": "1000", "hayward.history.ms": "1000",
                "hayward.log.format": "json", "hayward.set.aside.bytes": "1000", "hayward.set.aside.ms": "1000", "hayward.shards": "1",
                "hayward.shards.pin": "false", "hayward.ssl.crl.location": "/etc/hayward/revoked.pem", "hayward.jmx.enable": "false"}
MARKS = dict.fromkeys(("hayward.drain.3", "hayward.demote.3", "hayward.moving", "hayward.moving.foreign.rate"), "true")
VALID = {**AT_RUN_TIME, **IN_FILE_ONLY, **MARKS}
MISSPELT_MARKS = ("hayward.drain", "hayward.drain.", "hayward.drain.03", "hayward.drain.-3", "hayward.drain.3,4", "hayward.drain.broker3",
                  "hayward.drained.3", "hayward.demote", "hayward.demoted.3", "hayward.movingx")


def misspelt(name):
    return [name.upper(), name.title(), name.replace(".", "_"), name.replace(".", "-"), name.replace("hayward.", "hayward.x")]


def mistyped(value):
    """Each of these values either means the same as `value`, or must be reported."""
    return [f'"{value}"', f"'{value}'", f"{value};", f"{value} # why", f"{value} ms", f"<{value}>"]


def alter(connection, kind, resource, name, value):
    """Returns the error text, or None. The value None deletes the config."""
    config = wire.text(name) + (b"\1\0" if value is None else b"\0" + wire.text(value))
    request = admin.array(bytes([kind]) + wire.text(resource) + admin.array(config)) + b"\0\0"
    reader = wire.Reader(connection.ask(wire.frame((44, 1), request))[9:])
    assert reader.varint() == 2
    return reader.text() if reader.take("h") != wire.NONE else None


def check(node, settings, variables=None):
    """Returns the lines of `hayward check` about the settings."""
    write_properties(node.config, {**node.settings, **settings})
    done = subprocess.run([HAYWARD, "check", "-c", node.config, "--skip-voters"], capture_output=True, text=True, timeout=120,
                          env={**os.environ, **(variables or {})})
    return "\n".join(line for line in done.stdout.splitlines() if re.match(r"(note|PROBLEM)", line, re.I) and "for JMX" not in line)


def test_the_tables_have_every_setting():
    assert sorted({**AT_RUN_TIME, **IN_FILE_ONLY}) == sorted(SETTINGS)


def test_a_config_is_refused_unless_it_has_an_effect(cluster):
    node = cluster.hayward(settings=PATIENT)
    register_broker((node.host, node.port))
    create(node, "orders")
    with Connection(node.port) as connection:
        for name, value in VALID.items():
            for place in ((BROKER, "1"), (BROKER, str(node.node_id)), (TOPIC, "orders"), (LOGGER, str(node.node_id)), (GROUP, "readers"),
                          (CLIENT_METRICS, "all")):
                assert name in (alter(connection, *place, name, value) or ""), (place, name)
            for wrong in (*misspelt(name), f" {name}", f"listener.name.controller.{name}"):
                assert "would have no effect" in (alter(connection, BROKER, "", wrong, value) or ""), wrong
                assert alter(connection, BROKER, "", wrong, None) is None
            refusal = alter(connection, BROKER, "", name, value)
            assert "server.properties" in refusal if name in IN_FILE_ONLY else refusal is None, name
            assert alter(connection, BROKER, "", name, None) is None and alter(connection, BROKER, "1", name, None) is None
        for name, value in AT_RUN_TIME.items():
            for typed in mistyped(value):
                is_quoted_pattern = name.endswith(("protected", "pattern")) and typed[0] in "\"'"
                assert is_quoted_pattern or "Invalid value" in (alter(connection, BROKER, "", name, typed) or ""), (name, typed)
        for name in MISSPELT_MARKS:
            assert "would have no effect" in (alter(connection, BROKER, "", name, "3") or ""), name
        assert alter(connection, BROKER, "", "hayward.topics.protected", "orders*") is None
        logged(node, "it is in force, but is probably a mistake: In 'orders")
        assert "delete the config" in alter(connection, BROKER, "", "hayward.drain.3", "False")
        assert alter(connection, BROKER, "1", "listener.name.hayward.max.connections", "100") is None


def test_the_file_and_the_environment_report_what_has_no_effect(cluster):
    node = cluster.hayward(start=False)
    assert "hayward." not in check(node, AT_RUN_TIME, {"HAYWARD_PORT": "tcp://10.0.0.1:9093", "HAYWARD_TOPICS_PROTECTED": "kept"})
    wrong_names = [*MARKS, *MISSPELT_MARKS, *(wrong for name in SETTINGS for wrong in misspelt(name))]
    told = check(node, dict.fromkeys(wrong_names, "true"))
    assert [name for name in wrong_names if f"unknown key {name} " not in told] == []
    assert "hayward.drain.3 in the configuration: it has no effect; a mark works only as a cluster-wide config" in told

    told = check(node, {f"listener.name.controller.{name}": VALID[name] for name in SETTINGS})
    assert [name for name in SETTINGS if f"listener.name.controller.{name}" not in told] == []

    for prefix in ("", "KAFKA_"):
        variables = {prefix + name.upper().replace(".", "_"): VALID[name] for name in (*SETTINGS, "hayward.drain.3")}
        told = check(node, {}, variables)
        assert [name for name in variables if f"the variable {name} has no effect" not in told] == []

    for name in SETTINGS:
        for typed in mistyped(VALID[name]):
            is_quoted_pattern = name.endswith(("protected", "pattern")) and typed[0] in "\"'"
            told = check(node, {name: typed})
            assert (name in told) != is_quoted_pattern, (name, typed, told)

    needs_more = {name: VALID[name] for name in ("hayward.http.events", "hayward.http.topics", "hayward.ssl.crl.location",
                                                 "hayward.jvm.options.ignore")} | {"hayward.quorum.fast.failover": "true"}
    told = check(node, {**needs_more, "controller.quorum.fetch.timeout.ms": 5000})
    assert [name for name in needs_more if f"{name} has no effect" not in told] == []


def test_a_mistake_in_the_file_holds_and_is_reported_everywhere(cluster):
    http = free_port()
    node = cluster.hayward(settings={**PATIENT, "hayward.topics.protected": "orders, payments;audit", "hayward.http.listener": f"127.0.0.1:{http}"})
    mistake = "is probably a mistake: No topic name can match 'payments;audit'"
    logged(node, f"hayward.topics.protected {mistake}")
    assert mistake in check(node, {})
    register_broker((node.host, node.port))
    for topic in ("orders", "payments"):
        create(node, topic)
    told = hayward(node, "status").stdout
    assert f"WARNING: hayward.topics.protected=orders, payments;audit (file) matches 1 of 2 topics, and {mistake}" in told
    assert "kafka-configs" not in told
    rule = wait_until("the page has counted", lambda: (rule := page(http)["topic_rules"][0])["checked_topics"] == 2 and rule, 60, 0.2)
    assert rule["matched_topics"] == 1 and [rule] == json.loads(hayward(node, "status", "--json").stdout)["topic_rules"]
    metrics = scrape.metrics(http)
    assert metrics['hayward_topic_rule{name="hayward.topics.protected",source="file"}'] == metrics["hayward_faulty_topic_rules"] == 1


def test_removed_settings_stop_nothing_and_the_log_says_what_applies(cluster):
    mode, instead = "hayward.broker.crash.detection", "no longer exists, so refused applies instead"
    node = cluster.hayward(settings={**PATIENT, mode: "disconnected", "hayward.leader.moves.per.step": 8})
    node.wait_for_log("active controller")
    for told in (node.log(), check(node, {})):
        assert instead in told and "it has no effect; leaderships move at once, as in Kafka" in told
    with Connection(node.port) as connection:
        assert alter(connection, BROKER, "", mode, "disconnected") is None
    assert node.stop() == 0
    write_properties(node.config, {**node.settings, mode: "silent"})
    since = len(node.log())
    node.start().wait_ready().wait_for_log(instead, 60, since)
    eventually(node, ("status", "--json"), 0, '"refused"')
    with Connection(node.port) as connection:
        assert alter(connection, BROKER, "", "hayward.topics.protected", "kept") is None


def test_status_counts_in_slices_and_only_what_the_caller_may_describe(cluster):
    http, count = free_port(), 9000
    node = cluster.hayward(settings={**PATIENT, "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                     "allow.everyone.if.no.acl.found": "true", "hayward.topics.protected": "t-.*0",
                                     "hayward.http.listener": f"127.0.0.1:{http}"})
    register_broker((node.host, node.port))
    with Connection(node.port) as connection:
        for first in range(0, count, 1000):
            topics = (wire.text(f"t-{i}") + struct.pack(">ih", 1, 1) + b"\1\1" for i in range(first, first + 1000))
            connection.ask(wire.frame((19, 7), admin.array(*topics) + struct.pack(">i?", 60000, False) + b"\0"))
        assert f"(file) matches {count // 10} of {count} topics\n" in hayward(node, "status").stdout
        wait_until("the page has counted", lambda: page(http)["topic_rules"][0]["matched_topics"] == count // 10, 60, 0.2)
        only_for_alice = bytes([TOPIC]) + wire.text("t-10") + bytes([admin.LITERAL]) + wire.text("User:alice") + wire.text("*")
        admin.change(connection, (30, 3), admin.array(only_for_alice + bytes([admin.ALTER, admin.ALLOW])))
    eventually(node, ("status",), 0, f"matches {count // 10 - 1} of {count - 1} topics (the others were not checked)")


def test_a_setting_without_effect_is_a_warning_only_if_it_may_be_a_mistake(cluster):
    harmless = ["num.io.threads", "log.cleaner.threads", "confluent.license.topic", "listener.name.plaintext.max.connections"]
    mistakes = ["broker.sesion.timeout.ms", "listener.name.controler.max.connections", "listener.name.controller.num.partitions", "super.users"]
    node = cluster.hayward(settings=dict.fromkeys(harmless + mistakes, 3))
    node.wait_for_log("active controller")
    with Connection(node.port) as connection:
        for stored in ("plugin.key", "min.insync.replica"):
            assert alter(connection, BROKER, "", stored, "2") is None
    assert node.stop() == 0
    keys, warnings = [*harmless, "plugin.key", *mistakes, "min.insync.replica"], "\n".join(warnings_in(node.log()))
    assert [key for key in keys if key not in node.log()] == []
    assert [key for key in keys if key in warnings] == [*mistakes, "min.insync.replica"]
