"""Well-formed requests with names and values at the limits of Kafka's protocol. Three clients send them: Kafka's
Admin client, Kafka's codec (for request versions that the Admin client no longer uses), and librdkafka.

A string can have at most 32,767 bytes. An error text that quotes such a long string would exceed this limit.
"""
import struct

from tests.harness import wire

LONGEST = "n" * 32767
USER = "User:" + LONGEST[5:]

CREATE_TOPICS, DELETE_TOPICS, CREATE_ACLS, DELETE_ACLS, ALTER_CONFIGS, CREATE_PARTITIONS = 19, 20, 30, 31, 33, 37
ELECT_LEADERS, INCREMENTAL_ALTER_CONFIGS, REASSIGN, CLIENT_QUOTAS, SCRAM, DESCRIBE_QUORUM = 43, 44, 45, 49, 51, 55
UPDATE_FEATURES = 57
RATE = "producer_byte_rate"
TIMEOUT = {"timeoutMs": 5000}


def admin_calls(topic):
    """Yields (description, fields of the harness's `admin` operation) for each call of Kafka's Admin client. `topic` must
    exist."""
    def call(what, method, **fields):
        return what, {"call": method, **fields}
    yield call("topic name", "createTopics", name=LONGEST)
    yield call("topic config name", "createTopics", name="with-config", key=LONGEST, value="1")
    yield call("topic config value", "createTopics", name="with-config", key="retention.ms", value=LONGEST)
    yield call("partitions of a long topic name", "createPartitions", name=LONGEST)
    configs = "incrementalAlterConfigs"
    for kind, name in (("TOPIC", topic), ("GROUP", "group"), ("CLIENT_METRICS", "metrics"), ("BROKER", "")):
        yield call(f"config name of {kind}", configs, kind=kind, name=name, key=LONGEST, value="1")
    for kind in ("TOPIC", "GROUP", "CLIENT_METRICS"):
        yield call(f"name of {kind}", configs, kind=kind, name=LONGEST, key="a", value="1")
    for key in ("retention.ms", "cleanup.policy", "leader.replication.throttled.replicas"):
        yield call(f"config value of {key}", configs, kind="TOPIC", name=topic, key=key, value=LONGEST)
    for what, kind, name, principal, host in (
            ("topic", "TOPIC", LONGEST, "User:alice", "*"), ("cluster", "CLUSTER", LONGEST, "User:alice", "*"),
            ("principal", "TOPIC", "acl", USER, "*"), ("principal without a type", "TOPIC", "acl", LONGEST, "*"),
            ("host", "TOPIC", "acl", "User:alice", LONGEST)):
        yield call(f"ACL {what}", "createAcls", kind=kind, name=name, key=principal, value=host)
    for what, kind, name, key in (("entity type", LONGEST, "a", RATE), ("user", "user", LONGEST, RATE),
                                  ("ip", "ip", LONGEST, "connection_creation_rate"), ("key", "user", "a", LONGEST)):
        yield call(f"quota {what}", "alterClientQuotas", kind=kind, name=name, key=key)
    yield call("SCRAM user", "alterUserScramCredentials", name=LONGEST, count=16)
    yield call("SCRAM user removed", "deleteUserScramCredentials", name=LONGEST)


def token_calls():
    """Like admin_calls(), but the calls create delegation tokens. They must go to a listener where clients log in, because
    a broker forwards token requests only from such a listener."""
    for size in (32767, 32762, 32761):
        yield f"token for {size} bytes", {"call": "createDelegationToken", "name": LONGEST[:size], "count": 1}


def old_versions(topic):
    """Yields (description, API key, version, body) for the requests of admin_calls() in older versions, and for requests
    that the Admin client cannot send."""
    yield from topic_requests()
    yield from config_requests(topic)
    yield from acl_requests()
    for version in (0, 1):
        for what, kind, name, key in (("type", LONGEST, "a", RATE), ("name", "user", LONGEST, RATE),
                                      ("key", "user", "a", LONGEST), ("ip", "ip", LONGEST, "connection_creation_rate")):
            entry = {"entity": [{"entityType": kind, "entityName": name}],
                     "ops": [{"key": key, "value": 1.0, "remove": False}]}
            yield f"AlterClientQuotas {what}", CLIENT_QUOTAS, version, {"entries": [entry], "validateOnly": False}
        level = {"upgradeType": 1} if version else {"allowDowngrade": False}
        only = {"validateOnly": False} if version else {}
        yield "UpdateFeatures", UPDATE_FEATURES, version, {
            **TIMEOUT, **only, "featureUpdates": [{"feature": LONGEST, "maxVersionLevel": 1, **level}]}
    yield "AlterUserScramCredentials", SCRAM, 0, {"deletions": [{"name": LONGEST, "mechanism": 1}], "upsertions": []}
    partition = {"partitionIndex": 0}
    yield "DescribeQuorum", DESCRIBE_QUORUM, 0, {"topics": [{"topicName": LONGEST, "partitions": [partition]}]}


def topic_requests():
    def new_topic(name, *configs):
        return {"name": name, "numPartitions": 1, "replicationFactor": 1, "assignments": [],
                "configs": [{"name": key, "value": value} for key, value in configs]}
    for version in (2, 4, 5, 7):
        for what, item in (("name", new_topic(LONGEST)),
                           ("config name", new_topic("with-config", (LONGEST, "1"))),
                           ("config value", new_topic("with-config", ("retention.ms", LONGEST)))):
            yield f"CreateTopics {what}", CREATE_TOPICS, version, {"topics": [item], "validateOnly": False, **TIMEOUT}
    yield "DeleteTopics", DELETE_TOPICS, 1, {"topicNames": [LONGEST], **TIMEOUT}
    yield "DeleteTopics", DELETE_TOPICS, 6, {"topics": [{"name": LONGEST, "topicId": "A" * 22}], **TIMEOUT}
    for version in (0, 3):
        yield "CreatePartitions", CREATE_PARTITIONS, version, {
            "topics": [{"name": LONGEST, "count": 2, "assignments": None}], "validateOnly": False, **TIMEOUT}
    for version in (1, 2):
        yield "ElectLeaders", ELECT_LEADERS, version, {
            "electionType": 0, "topicPartitions": [{"topic": LONGEST, "partitions": [0]}], **TIMEOUT}
    yield "AlterPartitionReassignments", REASSIGN, 0, {
        "topics": [{"name": LONGEST, "partitions": [{"partitionIndex": 0, "replicas": [1]}]}], **TIMEOUT}


def config_requests(topic):
    kinds = (("topic", 2, topic), ("broker", 4, ""), ("client metrics", 16, "m"), ("group", 32, "g"))
    for kind, number, known in kinds:
        for what, name, key, value in (("resource", LONGEST, "retention.ms", "1"), ("config name", known, LONGEST, "1"),
                                       ("config value", known, "retention.ms", LONGEST)):
            for api, versions, more in ((INCREMENTAL_ALTER_CONFIGS, (0, 1), {"configOperation": 0}),
                                        (ALTER_CONFIGS, (0, 1, 2), {})):
                resource = {"resourceType": number, "resourceName": name,
                            "configs": [{"name": key, "value": value, **more}]}
                for version in versions:
                    yield f"{kind} {what}", api, version, {"resources": [resource], "validateOnly": False}


def acl_requests():
    entry = {"resourceType": 2, "resourceName": "t", "resourcePatternType": 3, "principal": "User:a", "host": "*",
             "operation": 3, "permissionType": 3}
    changes = ({"resourceName": LONGEST}, {"principal": USER}, {"principal": LONGEST}, {"host": LONGEST},
               {"resourceType": 4, "resourceName": LONGEST})
    for change in changes:
        for version in (1, 2, 3):
            yield f"CreateAcls {[*change]}", CREATE_ACLS, version, {"creations": [{**entry, **change}]}
    acl_filter = {"resourceTypeFilter": 1, "resourceNameFilter": LONGEST, "patternTypeFilter": 1,
                  "principalFilter": LONGEST, "hostFilter": LONGEST, "operation": 1, "permissionType": 1}
    yield "DeleteAcls", DELETE_ACLS, 1, {"filters": [acl_filter]}


def rdkafka_calls(topic):
    """Yields (description, method of rdkafka.Client, arguments). librdkafka sends the bytes of a name unchanged, so a name
    can be in Latin-1 instead of UTF-8."""
    longest, topic = LONGEST.encode(), topic.encode()
    yield "topic name", "create_topic", (longest,)
    yield "topic config name", "create_topic", (b"with-config", [(longest, b"1")])
    yield "topic config value", "create_topic", (b"with-config", [(b"retention.ms", longest)])
    yield "config name", "alter_configs", (topic, longest, b"1")
    yield "config value", "alter_configs", (topic, b"retention.ms", longest)
    yield "config resource", "alter_configs", (longest, b"retention.ms", b"1")
    yield "ACL topic", "create_acl", (longest, b"User:alice")
    yield "ACL principal", "create_acl", (b"t", longest)
    yield "deleted topic", "delete_topic", (longest,)
    for name in ("Jörg", "Järg"):
        latin = name.encode("latin-1")
        yield f"ACL of {name} in Latin-1", "create_acl", (b"latin", b"User:" + latin)
        yield f"ACL topic {name} in Latin-1", "create_acl", (latin, b"User:alice")
        yield f"topic {name} in Latin-1", "create_topic", (latin,)
        yield f"topic config {name} in Latin-1", "create_topic", (b"with-config", [(latin, b"1")])


def latin_1_users():
    """Frames that create and then remove two SCRAM users. Java reads both names as the same text, because it replaces
    invalid bytes by U+FFFD."""
    names = [wire.text(name.encode("latin-1")) for name in ("Jörg", "Järg")]
    for name in names:
        yield wire.frame((SCRAM, 0), b"\1\2" + name + struct.pack(">bi", 1, 4096) + b"\5salt\5word\0\0")
    for name in names:
        yield wire.frame((SCRAM, 0), b"\2" + name + b"\1\0\1\0")
