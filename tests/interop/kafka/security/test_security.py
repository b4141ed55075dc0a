"""ACLs, quotas, SCRAM users and delegation tokens with Kafka's tools, through a real broker whose clients log in. The
controller uses Kafka's authorizer."""
import time

import pytest

from tests.conftest import Cluster
from tests.harness import security
from tests.harness.processes import wait_until, write_properties

USERS = ("admin", "alice", "bob")


@pytest.fixture(scope="module")
def secured(tmp_path_factory, jvm):
    """Has .controller, .broker_1 (with an additional SASL listener), and .as_user(name), which returns the arguments with
    which a tool logs in."""
    maker = Cluster(tmp_path_factory.mktemp("secured"), jvm)
    try:
        maker.controller = maker.hayward(settings=security.SETTINGS)
        broker = maker.broker(maker.controller, start=False, settings=security.SETTINGS)
        maker.sasl_port = security.add_login_listener(broker, USERS)
        broker.start().wait_running(timeout=180)
        maker.broker_1 = broker

        def as_user(user):
            path = maker.folder / f"{user}.properties"
            write_properties(path, security.login(user))
            return "--bootstrap-server", f"127.0.0.1:{maker.sasl_port}", "--command-config", path
        maker.as_user = as_user
        yield maker
    finally:
        maker.end()


def tool(secured, user, name, *args, **kwargs):
    return secured.jvm.tool(name, *secured.as_user(user), *args, **kwargs)


def refused(secured, user, name, *args):
    """Whether the tool fails with an authorization error."""
    answer = tool(secured, user, name, *args, check=False)
    text = answer.out + answer.err  # the error text of the broker or of the controller
    assert answer.exit != 0 and ("uthoriz" in text or "may not" in text), answer
    return True


def test_acls_allow_and_deny_the_creation_of_topics(secured):
    create = ("topics", "--create", "--topic")
    assert refused(secured, "alice", *create, "alices-1")
    tool(secured, "admin", "acls", "--add", "--allow-principal", "User:alice", "--operation", "Create", "--topic", "alices-",
         "--resource-pattern-type", "prefixed")
    tool(secured, "alice", *create, "alices-1")
    assert refused(secured, "alice", *create, "other")
    assert refused(secured, "bob", *create, "alices-2")
    tool(secured, "admin", "acls", "--add", "--deny-principal", "User:alice", "--operation", "Create", "--topic", "alices-3")
    assert refused(secured, "alice", *create, "alices-3")
    wait_until("the broker lists the ACLs", lambda: "alices-" in (listed := tool(secured, "admin", "acls", "--list").out) and "DENY" in listed, 60)
    by_controller = secured.jvm.tool("acls", "--bootstrap-controller", secured.controller.bootstrap, "--list").out
    assert "alices-" in by_controller and "DENY" in by_controller
    tool(secured, "admin", "acls", "--remove", "--force", "--topic", "alices-3")
    tool(secured, "alice", *create, "alices-3")
    tool(secured, "admin", "acls", "--remove", "--force", "--topic", "alices-", "--resource-pattern-type", "prefixed")
    assert refused(secured, "alice", *create, "alices-4")


def test_quotas(secured):
    entity = ("--entity-type", "users", "--entity-name", "alice")
    assert refused(secured, "alice", "configs", "--alter", *entity, "--add-config", "producer_byte_rate=1024")
    tool(secured, "admin", "configs", "--alter", *entity, "--add-config", "producer_byte_rate=1024")
    shown = lambda: tool(secured, "admin", "configs", "--describe", *entity).out
    wait_until("the broker shows the quota", lambda: "producer_byte_rate=1024" in shown(), 60)
    tool(secured, "admin", "configs", "--alter", *entity, "--delete-config", "producer_byte_rate")
    wait_until("the broker shows that it is gone", lambda: "producer_byte_rate" not in shown(), 60)


def test_scram_users(secured):
    entity = ("--entity-type", "users", "--entity-name", "carol")
    for credential in ("SCRAM-SHA-256=[iterations=4096,password=secret]", "SCRAM-SHA-512=[password=secret]"):
        tool(secured, "admin", "configs", "--alter", *entity, "--add-config", credential)
    shown = lambda: tool(secured, "admin", "configs", "--describe", *entity).out
    wait_until("the broker shows both", lambda: "SCRAM-SHA-256" in shown() and "SCRAM-SHA-512" in shown(), 60)
    tool(secured, "admin", "configs", "--alter", *entity, "--delete-config", "SCRAM-SHA-256")
    wait_until("the broker shows one", lambda: "SCRAM-SHA-256" not in shown() and "SCRAM-SHA-512" in shown(), 60)


def field(text, position):
    """The value in one column of the tool's output, which describes only one token."""
    return text.strip().splitlines()[-1].split()[position]


def test_delegation_tokens(secured):
    created = tool(secured, "alice", "delegation-tokens", "--create", "--max-life-time-period", "-1", "--renewer-principal", "User:bob").out
    token, hmac = field(created, 0), field(created, 1)
    renew = ("delegation-tokens", "--renew", "--renew-time-period", "3600000", "--hmac", hmac)
    tool(secured, "bob", *renew)
    described = lambda: tool(secured, "alice", "delegation-tokens", "--describe", "--owner-principal", "User:alice").out
    wait_until("the broker shows the token", lambda: token in described(), 60)
    assert tool(secured, "admin", *renew, check=False).exit != 0, "neither owner nor renewer"
    tool(secured, "alice", "delegation-tokens", "--expire", "--expiry-time-period", "-1", "--hmac", hmac)
    wait_until("the token is gone", lambda: token not in described(), 60)
    types = [r["type"] for r in secured.controller.records(secured.jvm) if "DelegationToken" in r["type"]]
    assert types == ["DelegationTokenRecord", "DelegationTokenRecord", "RemoveDelegationTokenRecord"]


def test_acls_are_kept_after_a_restart(secured):
    tool(secured, "admin", "acls", "--add", "--allow-principal", "User:alice", "--operation", "Create", "--topic", "lasting")
    secured.controller.kill()
    secured.controller.start().wait_ready()
    wait_until("alice may still create it", lambda: tool(secured, "alice", "topics", "--create", "--if-not-exists", "--topic", "lasting",
                                                         check=False).exit == 0, 60, 1)
    assert refused(secured, "bob", "topics", "--create", "--topic", "of-bob")


def test_acls_whose_names_are_not_utf8(secured):
    """Two ACLs have names with different bytes that are not valid UTF-8. Kafka reads both names as the same text, so
    the controller must store only one ACL. A broker that finds the same ACL twice at its start loads no ACLs at all."""
    acl = {"resourceType": 2, "resourceName": "té", "resourcePatternType": 3,
           "principal": "User:alice", "host": "*", "operation": 3, "permissionType": 3}
    for raw in ("\xe9\xe8", "\xff\xfe"):
        answer = secured.jvm.rpc(secured.broker_1.port, 30, 3, {"creations": [acl]}, raw={"é": raw})
        assert answer["response"]["results"][0]["errorCode"] == 0, answer
    secured.broker_1.stop()
    since = len(secured.broker_1.log())
    secured.broker_1.start().wait_running(since=since, timeout=180)
    wait_until("the broker knows its ACLs", lambda: "t\ufffd\ufffd" in tool(secured, "admin", "acls", "--list").out, 60)


def test_a_wrong_acl_does_not_end_the_broker_process(cluster, jvm):
    """cases.md row P2: One wrong ACL denies the broker every request. The broker survives until an operator removes
    the ACL; with Java's controller its process would end."""
    # The lease is short, because the test waits for its end.
    controller = cluster.hayward(settings={"authorizer.class.name": security.SETTINGS["authorizer.class.name"], "broker.session.timeout.ms": 3000,
                                           "allow.everyone.if.no.acl.found": "true"})
    broker = cluster.broker(controller, settings={"broker.heartbeat.interval.ms": 500})
    every_one = {"resourceType": 4, "resourceName": "kafka-cluster", "resourcePatternType": 3, "principal": "User:ANONYMOUS", "host": "*"}
    allow_all = {**every_one, "operation": 2, "permissionType": 3}
    deny_action = {**every_one, "operation": 9, "permissionType": 2}
    begun = time.monotonic()
    for acl in (allow_all, deny_action):
        assert jvm.rpc(controller.port, 30, 3, {"creations": [acl]})["response"]["results"][0]["errorCode"] == 0
    wait_until("the broker's fetches are refused", lambda: "UNKNOWN_SERVER_ERROR in FETCH response" in broker.log(), 60)
    wait_until("it is fenced", lambda: any(r["data"].get("fenced") == 1 for r in controller.records(jvm, "BrokerRegistrationChangeRecord")), 60, 0.2)
    assert broker.alive()
    assert 1 <= controller.log().count("may not do CLUSTER_ACTION") <= 1 + (time.monotonic() - begun) / 60, "one line a minute"
    denied = {"resourceTypeFilter": 4, "resourceNameFilter": "kafka-cluster", "patternTypeFilter": 3, "principalFilter": None, "hostFilter": None,
              "operation": 9, "permissionType": 2}
    answer = jvm.rpc(controller.port, 31, 3, {"filters": [denied]})["response"]["filterResults"][0]
    assert answer["errorCode"] == 0 and len(answer["matchingAcls"]) == 1, answer
    broker.create_topic(jvm, "afterwards")  # succeeds once the broker is unfenced
    assert broker.alive()
