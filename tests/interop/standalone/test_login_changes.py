"""Logins, rights and limits that change, expire or are removed: on several shards, and across restarts and snapshots.

A broker's request moves its connection to the shard of that broker. Other requests are then passed back to the controller.
"""
import contextlib
import socket
import ssl
import struct
import subprocess

import pytest

from tests.harness import admin, certificates, login, model_brokers, wire
from tests.harness.login import CLOSED, Connection, scram
from tests.harness.processes import CLUSTER_ID, HAYWARD, listening, wait_until
from tests.harness.stalls import repeat_after_stall

DENIED, STALE_BROKER_EPOCH = 31, 77
# The tests fail many logins, and send heartbeats only now and then.
SETTINGS = {**login.login_settings("node", "SCRAM-SHA-256"), "super.users": "User:node", "hayward.shards": 4,
            "connection.failed.authentication.delay.ms": 0, "broker.session.timeout.ms": 600000, "delegation.token.secret.key": "a key"}
USERS = [flag for name in ("node", "alice", "bob") for flag in ("--add-scram", f'SCRAM-SHA-256=[name={name},password={name}-pw,salt="c2FsdA=="]')]


class Secured:
    """A controller that was formatted with the SCRAM users node, alice and bob. Only node is a super user."""

    def __init__(self, cluster, connections, settings):
        self.connections, self.admin = connections, None
        self.process = cluster.hayward(start=False, format=False, settings={**SETTINGS, **settings})
        self.process.format(*USERS)
        self.start()

    def start(self):
        self.process.start().wait_ready()
        wait_until("the controller is active", lambda: beat(self.log_in("node"), 999) == STALE_BROKER_EPOCH, 60, 0.1)
        self.admin = self.log_in("node")

    def log_in(self, user):
        connection = self.connections.enter_context(Connection(self.process.port, 60))
        assert scram(connection, user=user, password=f"{user}-pw")[0] == "complete"
        return connection

    def wait_for_snapshot(self):
        end = wire.described(self.admin.ask(wire.describe_quorum()))["high_watermark"]
        wait_until("a snapshot has all changes", lambda: any(int(file.name[:20]) >= end for file in self.process.metadata_log.glob("*.checkpoint")))

    def restart(self):
        if "metadata.log.max.snapshot.interval.ms" in self.process.settings:
            self.wait_for_snapshot()
        self.process.kill()
        wait_until("the kernel has closed the port", lambda: not listening(self.process.port))
        self.start()


@pytest.fixture
def secured(cluster):
    with contextlib.ExitStack() as connections:
        yield lambda settings: Secured(cluster, connections, settings)


SNAPSHOTS = {"metadata.log.max.snapshot.interval.ms": 100, "metadata.max.idle.interval.ms": 50}
from_log_and_snapshot = pytest.mark.parametrize("source", [{}, SNAPSHOTS], ids=["log", "snapshot"])
on_both_backends = pytest.mark.parametrize("backend", [{"hayward.io.backend": name} for name in ("io_uring", "epoll")], ids=["io_uring", "epoll"])


def error_of(answer):
    return answer if answer == CLOSED else struct.unpack_from(">h", answer, 9)[0]


def beat(connection, broker, epoch=1):
    return error_of(connection.ask(model_brokers.heartbeat(broker, epoch, epoch)))


def accepts(port, user, password, is_token=False):
    with Connection(port, 60) as connection:
        return scram(connection, user=user, password=password, first=",tokenauth=true" * is_token)[0] == "complete"


@on_both_backends
@pytest.mark.parametrize("protocol", ["SSL", "SASL_PLAINTEXT", "SASL_SSL"])
def test_a_connection_keeps_its_user_when_it_moves_to_another_shard(cluster, tmp_path, protocol, backend):
    authority = certificates.Authority(tmp_path / "certificates")
    stores = {user: authority.sign(user) for user in ("broker", "node")}
    # A connection that lost its user would be anonymous. Here, that user and the other certificate have the opposite rights.
    for allowed in ("broker", "ANONYMOUS"):
        controller = cluster.hayward(name=allowed, settings={
            **certificates.node(stores["node"], authority.trust), **login.login_settings("node"), **backend, "hayward.shards": 4,
            "listener.security.protocol.map": f"CONTROLLER:{protocol}", "listener.name.controller.ssl.client.auth": "required",
            "ssl.principal.mapping.rules": "RULE:^CN=([a-z]+),.*$/$1/", "super.users": f"User:{allowed};User:node"})
        for broker in (1, 2, 3):
            with Connection(controller.port, 60) as connection:
                if "SSL" in protocol:
                    connection.socket = certificates.context(stores["broker" if protocol == "SSL" else "node"]).wrap_socket(connection.socket)
                if "SASL" in protocol:
                    assert connection.log_in("broker")[0] == wire.NONE
                expected = STALE_BROKER_EPOCH if allowed == "broker" else DENIED
                wait_until("the controller is active", lambda: beat(connection, broker) in (STALE_BROKER_EPOCH, DENIED, CLOSED))
                assert [beat(connection, each) for each in (broker, broker + 1)] == [expected] * 2
                assert connection.may_describe() == (allowed == "broker")


@on_both_backends
def test_a_session_ends_on_another_shard_unless_the_client_logs_in_again(secured, backend):
    node = secured({**backend, "connections.max.reauth.ms": 3000})

    def logs_in_again():  # on a busy machine, any step can take longer than a session
        connection = node.log_in("node")
        assert beat(connection, 1) == STALE_BROKER_EPOCH and scram(connection, user="node", password="node-pw")[0] == "complete"
        return connection
    connection = repeat_after_stall(logs_in_again)
    wait_until("the session ends", lambda: beat(connection, 1) == CLOSED, 60, 0.2)
    node.process.wait_for_log("the session has ended")


@from_log_and_snapshot
def test_steady_heartbeats_follow_the_acls(secured, source):
    node = secured(source)
    admin.set_right(node.admin, "alice", admin.CLUSTER_ACTION, True)
    epochs = {broker: struct.unpack_from(">q", node.admin.ask(model_brokers.registration(broker, CLUSTER_ID)), 11)[0] for broker in (1, 2, 3)}

    def expect(connections, error):
        for broker, connection in connections.items():
            wait_until(f"broker {broker} gets error {error}", lambda: beat(connection, broker, epochs[broker]) == error)
            assert [beat(connection, broker, epochs[broker]) for _ in range(3)] == [error] * 3

    for _ in range(2):
        alice, bob = ({broker: node.log_in(user) for broker in epochs} for user in ("alice", "bob"))
        expect(alice, wire.NONE)
        expect(bob, DENIED)
        for allowed, error in ((True, wire.NONE), (False, DENIED)):
            admin.set_right(node.admin, "bob", admin.CLUSTER_ACTION, allowed)
            expect(bob, error)
        node.restart()


@from_log_and_snapshot
def test_old_passwords_and_removed_users_do_not_return(secured, cluster, source):
    node = secured(source)
    for user, password in (("alice", "new"), ("bob", None), ("carol", "carol-pw")):
        admin.set_password(node.admin, user, password)

    def accepted(port):
        return [accepts(port, *pair) for pair in (("alice", "alice-pw"), ("bob", "bob-pw"), ("alice", "new"), ("carol", "carol-pw"))]
    expected = [False, False, True, True]
    wait_until("the changes count", lambda: accepted(node.process.port) == expected)
    node.restart()
    assert accepted(node.process.port) == expected

    # A new node is formatted with the old users. It gets the leader's snapshot, if there is one.
    new = cluster.hayward(start=False, format=False, name="new", node_id=3001, settings={**SETTINGS, **node.process.quorum_properties})
    subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", new.config, "--no-initial-controllers", *USERS], check=True, capture_output=True)
    new.start().wait_ready()
    wait_until("the new node has caught up", lambda: accepted(new.port) == expected, 60, 0.1)
    with Connection(new.port, 60) as connection:
        assert scram(connection, user="node", password="node-pw")[0] == "complete"
        assert login.create_token(connection)[0] == wire.NOT_CONTROLLER
    admin.set_password(node.admin, "carol", None)
    wait_until("the new node refuses a removed user", lambda: not accepts(new.port, "carol", "carol-pw"), 60, 0.1)


@from_log_and_snapshot
def test_a_token_has_the_rights_of_its_owner_until_it_ends(secured, source):
    node = secured({**source, "delegation.token.expiry.check.interval.ms": 100})
    admin.set_right(node.admin, "alice", admin.ALTER, True)  # a controller wants this right for DescribeCluster
    owners = {user: node.log_in(user) for user in ("alice", "bob")}
    kept, of_bob, removed, expiring = (login.create_token(owners[user])[1:] for user in ("alice", "bob", "alice", "alice"))

    def accepted():
        return [accepts(node.process.port, *token, is_token=True) for token in (kept, of_bob, removed, expiring)]
    wait_until("all tokens count", lambda: all(accepted()))
    admin.expire_token(owners["alice"], removed[1], -1)
    admin.expire_token(owners["alice"], expiring[1], 300)
    wait_until("two tokens have ended", lambda: accepted() == [True, True, False, False], 60, 0.1)
    node.restart()
    wait_until("two tokens count again", lambda: accepted() == [True, True, False, False], 60, 0.1)
    for (name, password), may_describe in ((kept, True), (of_bob, False)):
        with Connection(node.process.port, 60) as connection:
            assert scram(connection, user=name, password=password, first=",tokenauth=true")[0] == "complete"
            assert beat(connection, 1) == DENIED
            assert connection.may_describe() == may_describe
            assert login.create_token(connection)[0] != wire.NONE, "a token must not create tokens"


def connect_from(address, port, connections):
    """Returns a connection of a super user that has moved to another shard, or None if the controller closes it."""
    connection = connections.enter_context(Connection(port, 60, source=address))
    if connection.ask(login.request(login.API_VERSIONS, 0)) == CLOSED:
        return None
    assert scram(connection, user="node", password="node-pw")[0] == "complete" and beat(connection, 1) == STALE_BROKER_EPOCH
    return connection


@from_log_and_snapshot
def test_limits_for_connections_count_until_they_are_removed(secured, source):
    node = secured(source)

    def admitted():
        """How many of three simultaneous connections are served."""
        with contextlib.ExitStack() as connections:
            return sum(connect_from("127.0.0.2", node.process.port, connections) is not None for _ in range(3))

    def is_refused():
        with Connection(node.process.port, 60, source="127.0.0.3") as connection:
            return connection.ask(login.request(login.API_VERSIONS, 0)) == CLOSED

    def expect(count, has_quota):
        wait_until(f"{count} connections are served", lambda: admitted() == count, 60, 0.1)
        wait_until("the quota has changed", lambda: any(is_refused() for _ in range(30)) == has_quota)

    key = "max.connections.per.ip.overrides"
    admin.set_config(node.admin, "", key, "127.0.0.2:2")
    expect(2, False)
    admin.set_config(node.admin, node.process.node_id, key, "127.0.0.2:1")
    admin.set_connection_rate(node.admin, "127.0.0.3", 1)
    expect(1, True)
    node.restart()
    expect(1, True)
    admin.set_config(node.admin, node.process.node_id, key, None)
    admin.set_connection_rate(node.admin, "127.0.0.3", None)
    expect(2, False)
    admin.set_config(node.admin, "", key, None)
    expect(3, False)
    node.restart()
    expect(3, False)


def test_connections_to_other_controllers_use_a_renewed_certificate(cluster, tmp_path):
    authority = certificates.Authority(tmp_path / "certificates")
    store, context = authority.sign("node"), certificates.verifying(authority.trust, ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(authority.sign("peer"))
    context.verify_mode = ssl.CERT_REQUIRED
    with socket.create_server(("127.0.0.1", 0)) as peer:
        peer.settimeout(60)
        node = cluster.hayward(start=False, format=False, settings={
            **certificates.node(store, authority.trust), "controller.quorum.bootstrap.servers": f"127.0.0.1:{peer.getsockname()[1]}"})
        subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", node.config, "--no-initial-controllers"], check=True, capture_output=True)
        node.start()

        def shown():  # None if the node has given up this connection
            with peer.accept()[0] as plain, contextlib.suppress(OSError):
                plain.settimeout(60)
                with context.wrap_socket(plain, server_side=True) as secure:
                    return int(secure.getpeercert()["serialNumber"], 16)
        for _ in range(2):
            serial = int(certificates.serial(store), 16)
            wait_until("the node shows its present certificate", lambda: shown() == serial, 90)
            authority.sign("node", into=store)
