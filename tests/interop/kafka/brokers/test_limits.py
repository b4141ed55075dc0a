"""Hayward refuses records that are too large to be read again. Java's controller also refuses them, but then gives up
its leadership. The largest accepted records can be read by Hayward and by Java's controller, from the log and from a
snapshot."""
import base64

import pytest

from tests.harness.processes import CLUSTER_ID, JavaController, active, wait_until

SETTINGS = {"delegation.token.secret.key": "a secret key", "broker.session.timeout.ms": 600000,
            "metadata.log.max.record.bytes.between.snapshots": 20 << 20}
LONGEST_TEXT = 32767
LARGEST_BATCH = 8 << 20
UNKNOWN_SERVER_ERROR = -1


def set_scram_salt(jvm, controller, salt_bytes, user="alice"):
    salt, password = (base64.b64encode(b"s" * size).decode() for size in (salt_bytes, 32))
    upsertion = {"name": user, "mechanism": 1, "iterations": 4096, "salt": salt, "saltedPassword": password}
    answer = jvm.rpc(controller.port, 51, 0, {"deletions": [], "upsertions": [upsertion]})
    return answer["response"]["results"][0]["errorCode"]


def register(jvm, controller, long_features):
    features = [{"name": name, "minSupportedVersion": low, "maxSupportedVersion": high} for name, low, high in (
        ("metadata.version", 7, 33), ("group.version", 0, 1), ("transaction.version", 0, 2), ("share.version", 0, 2),
        ("streams.version", 0, 1), ("eligible.leader.replicas.version", 0, 1), ("kraft.version", 0, 1))]
    features += [{"name": f"{i:010}" + "f" * (LONGEST_TEXT - 10), "minSupportedVersion": 0, "maxSupportedVersion": 1}
                 for i in range(long_features)]
    answer = jvm.rpc(controller.port, 62, 4, {
        "brokerId": 1, "clusterId": CLUSTER_ID, "incarnationId": "incarnation01AAAAAAAAA", "features": features, "rack": None,
        "listeners": [{"name": "PLAINTEXT", "host": "127.0.0.1", "port": 9001, "securityProtocol": 0}],
        "isMigratingZkBroker": False, "logDirs": ["dirDirDirDirDirDir011Q"], "previousBrokerEpoch": -1})
    return answer["response"]["errorCode"]


def create_token(jvm, controller, user, renewers=0):
    renewers = [{"principalType": "User", "principalName": f"{i:010}" + "r" * 32000} for i in range(renewers)]
    answer = jvm.rpc(controller.port, 38, 3, {"ownerPrincipalType": None, "ownerPrincipalName": None, "renewers": renewers,
                                              "maxLifetimeMs": -1}, forward=True, principal=user)
    return answer["response"]["errorCode"]


TOO_LARGE = {
    "a SCRAM salt": lambda *to: set_scram_salt(*to, LARGEST_BATCH),
    "a new broker": lambda *to: register(*to, long_features=260),
    "a delegation token with many renewers": lambda *to: create_token(*to, "alice", renewers=270),
    "a delegation token of a user with a long name": lambda *to: create_token(*to, "u" * (LONGEST_TEXT - len("User:") + 1)),
}


def quorum(jvm, controller):
    body = {"topics": [{"topicName": "__cluster_metadata", "partitions": [{"partitionIndex": 0}]}]}
    return jvm.rpc(controller.port, 55, 0, body)["response"]["topics"][0]["partitions"][0]


@pytest.fixture
def controller(cluster, jvm):
    controller = cluster.hayward(settings=SETTINGS)
    wait_until("the controller is active", lambda: active(controller, jvm))
    return controller


def test_records_that_are_too_large_are_refused(controller, jvm):
    epoch = quorum(jvm, controller)["leaderEpoch"]
    for what, ask in TOO_LARGE.items():
        assert ask(jvm, controller) == UNKNOWN_SERVER_ERROR, what
        assert controller.alive(), what
    assert quorum(jvm, controller)["leaderEpoch"] == epoch
    written = {r["type"] for r in controller.records(jvm)}
    assert not written & {"UserScramCredentialRecord", "RegisterBrokerRecord", "DelegationTokenRecord"}
    controller.wait_for_log("UserScramCredentialRecord takes 8388")
    restart(controller, jvm)


def test_the_largest_records_can_be_read_again(cluster, controller, jvm):
    assert set_scram_salt(jvm, controller, LARGEST_BATCH - 200) == 0
    restart(controller, jvm)  # loads the records from the log
    assert register(jvm, controller, long_features=250) == 0
    assert create_token(jvm, controller, "u" * (LONGEST_TEXT - len("User:"))) == 0
    assert create_token(jvm, controller, "alice", renewers=250) == 0
    end = max(r["offset"] for r in controller.records(jvm, "DelegationTokenRecord"))
    wait_until("a snapshot with the records is written", lambda: any(
        int(path.name.split("-")[0]) > end for path in controller.metadata_log.glob("*.checkpoint")), 300)
    restart(controller, jvm)  # loads the records from the snapshot
    assert controller.stop() in (0, 143)

    java = JavaController(controller.folder, port=controller.port, settings=SETTINGS)
    cluster.started.append(java)
    java.start().wait_ready(timeout=300)
    wait_until("Java's controller is active", lambda: active(java, jvm), 300)
    assert register(jvm, java, long_features=0) == 0


def restart(controller, jvm):
    assert controller.stop() in (0, 143)
    controller.start().wait_ready()
    wait_until("the controller is active again", lambda: active(controller, jvm), 120)
