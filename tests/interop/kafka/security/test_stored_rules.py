"""Hayward obeys the rules that Java's controller has stored, names those that it cannot obey, and shows no secret."""
import re
import stat
import struct

from tests.harness import wire
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
TOPIC, BROKER, LITERAL, ALL, DENY, ALLOW = 2, 4, 3, 2, 2, 3
ALLOWED, DENIED = 0, 29
SECRET = "s3cret"


def ask(jvm, node, key, version, body, **caller):
    """Sends a request as a broker forwards it. The controller refuses that until it is active."""
    return wait_until(node.log, lambda: jvm.rpc(node.port, key, version, body, forward=True, **caller).get("response"), 120, 0.1)


def create_acls(jvm, node, *rules):
    creations = [{"resourceType": TOPIC, "resourceName": "*", "resourcePatternType": LITERAL, "principal": f"User:{user}",
                  "host": host, "operation": ALL, "permissionType": permission} for user, host, permission in rules]
    assert [result["errorCode"] for result in ask(jvm, node, 30, 3, {"creations": creations})["results"]] == [0] * len(rules)


def set_configs(jvm, node, resource_type, name, configs):
    changes = [{"name": key, "configOperation": 0, "value": value} for key, value in configs.items()]
    body = {"resources": [{"resourceType": resource_type, "resourceName": name, "configs": changes}], "validateOnly": False}
    response, = ask(jvm, node, 44, 1, body)["responses"]
    assert response["errorCode"] == 0, response


def access(jvm, node, user, address):
    """Only a client that may describe the topic learns that it does not exist."""
    body = {"topics": [{"name": "absent", "topicId": "A" * 22}], "timeoutMs": 60000}
    code = ask(jvm, node, 20, 6, body, principal=user, address=address)["responses"][0]["errorCode"]
    return ALLOWED if code == 3 else code


def test_rules_and_secrets_that_java_has_stored(cluster, jvm, tmp_path):
    spellings = {"brackets": ("[::1]/128", "::1"), "zone": ("::1%7/128", "::1"), "zeros": ("00000::0.0.0.001/+128", "::1"),
                 "digits": ("::1/\uff11\uff12\uff18", "::1"), "padded": ("010.000.0.0/08", "10.0.0.8"),
                 "name": ("broker.example.com", "127.0.0.1"), "short": ("::1", "::1")}
    quorum = Quorum(cluster, jvm, ["java"], dynamic=True, settings=AUTHORIZER)
    java = quorum.leader(180)
    create_acls(jvm, java, ("*", "*", ALLOW), *((user, host, DENY) for user, (host, _) in spellings.items()))
    set_configs(jvm, java, BROKER, "", {"audit.api.key": SECRET, "num.io.threads": "9", "log.cleaner.threads": "2"})
    set_configs(jvm, java, BROKER, str(java.node_id), {"listener.name.controller.oauthbearer.vault.token": SECRET})
    quota = {"entity": [{"entityType": "ip", "entityName": "[::2]"}], "ops": [{"key": "connection_creation_rate", "value": 5.0, "remove": False}]}
    assert ask(jvm, java, 49, 1, {"entries": [quota], "validateOnly": False})["entries"][0]["errorCode"] == 0

    def decisions(node):
        return {user: (access(jvm, node, user, address), access(jvm, node, user, "192.0.2.1")) for user, (_, address) in spellings.items()}
    expected = {user: (ALLOWED if user in ("name", "short") else DENIED, ALLOWED) for user in spellings}
    wait_until(lambda: decisions(java), lambda: decisions(java) == expected, 60, 0.1)

    checked = hayward("check", "-c", java.config)
    node = quorum.replace(java.node_id, "hayward")
    assert checked.returncode == 0 and decisions(node) == expected, checked
    for text in (checked.stdout, node.log()):
        assert re.findall(r'host="(.*?)".*matches no client', text) == ["broker.example.com", "::1"], text
        assert sorted(re.findall(r'config "(.*?)": ', text)) == [
            "audit.api.key", "listener.name.controller.oauthbearer.vault.token", "num.io.threads"], text
        assert "quota" not in text

    set_configs(jvm, node, BROKER, "", {"audit.other.key": SECRET})
    node.wait_for_log('config "audit.other.key" of all brokers was set to [hidden]')
    live, backup = ("--bootstrap-controller", node.bootstrap), tmp_path / "backup"
    commands = [("backup", backup, *live), ("status", *live), ("explain", "--broker", 1, *live), ("check", "-c", node.config),
                ("inspect", "--records", backup), ("inspect", "--records", node.data)]
    outputs = [hayward(*command, *form) for command in commands for form in ((), ("--json",))]
    node.stop()
    outputs += [hayward("recover", "-c", node.config, "--from", backup, "--without-brokers", "all", "--yes", *form) for form in ((), ("--json",))]
    assert SECRET not in str(outputs) + node.log()
    assert all('"audit.api.key"' in done.stdout for done in outputs if "inspect" in done.args) and outputs[-2].returncode == 0, outputs
    assert not [path for path in (backup, *backup.rglob("*")) if path.stat().st_mode & (stat.S_IRWXG | stat.S_IRWXO)]
    assert not [path for path in node.segments() if path.stat().st_mode & stat.S_IRWXO]


def later_acl(number, user, operation=ALL, resource_type=TOPIC, pattern=LITERAL):
    return (b"\1\x12\0" + struct.pack(">qqb", 1, number, resource_type) + wire.text("*") + bytes([pattern]) + wire.text(f"User:{user}")
            + wire.text("*") + bytes([operation, DENY, 0]))


def test_a_deny_of_a_later_kafka_denies_on_every_voter_until_it_is_deleted(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, settings=AUTHORIZER)
    create_acls(jvm, quorum.leader(), ("*", "*", ALLOW))
    quorum.wait_caught_up()
    for node in quorum.nodes.values():
        node.stop()
    # The node with the longest log must become the leader, so the others get these records by replication.
    ends = {node: node.records(jvm)[-1] for node in quorum.nodes.values()}
    third, second, first = sorted(ends, key=lambda node: (ends[node]["epoch"], ends[node]["offset"]))
    last = ends[first]
    rules = [later_acl(1, "operation", operation=99), later_acl(2, "resource", resource_type=99), later_acl(3, "pattern", pattern=99)]
    with open(first.segments()[-1], "ab") as log:
        log.writelines(wire.batch_of_one(last["offset"] + 1 + number, last["epoch"], rule) for number, rule in enumerate(rules))
    checked = hayward("check", "-c", first.config, "--skip-voters")
    assert checked.returncode == 3 and checked.stdout.count("cannot interpret") == 3, checked
    quorum.start(first.node_id, second.node_id).wait_caught_up()
    quorum.start(third.node_id).wait_caught_up()
    for node in (first, second, third):
        for part in ("operation", "resource type", "pattern type"):
            node.wait_for_log(f"Hayward cannot interpret its {part}, so this rule denies")

    def decisions():
        return [access(jvm, quorum.leader(), user, "::1") for user in ("operation", "resource", "pattern", "other")]
    assert decisions() == [DENIED, DENIED, DENIED, ALLOWED]
    for user in ("operation", "resource", "pattern"):
        by_user = {"resourceTypeFilter": 1, "resourceNameFilter": None, "patternTypeFilter": 1, "principalFilter": f"User:{user}",
                   "hostFilter": None, "operation": 1, "permissionType": 1}
        assert len(ask(jvm, quorum.leader(), 31, 3, {"filters": [by_user]})["filterResults"][0]["matchingAcls"]) == 1
    assert decisions() == [ALLOWED] * 4
    quorum.wait_caught_up()
    assert "cannot interpret" not in hayward("check", "-c", first.config, "--skip-voters").stdout
    first.wait_for_log("to UNKNOWN TOPIC")


def test_the_quota_that_java_has_stored_for_a_host_name_can_be_removed(cluster, jvm):
    """Java can resolve this name without a name server."""
    def alter(node, remove):
        quota = {"entity": [{"entityType": "ip", "entityName": "LOCALHOST"}],
                 "ops": [{"key": "connection_creation_rate", "value": 5.0, "remove": remove}]}
        return ask(jvm, node, 49, 1, {"entries": [quota], "validateOnly": False})["entries"][0]["errorCode"]
    quorum = Quorum(cluster, jvm, ["java"], dynamic=True)
    java = quorum.leader(180)
    assert alter(java, remove=False) == 0
    node = quorum.replace(java.node_id, "hayward")
    assert alter(node, remove=True) == 0
    assert [record["data"]["remove"] for record in node.records(jvm) if record["type"] == "ClientQuotaRecord"] == [False, True]
