"""Clients cannot shut a voter out. They fill a limit on all three voters, from the voters' own address. Then the leader
is killed, and must join the quorum again. The tests watch the quorum over HTTP, because they are clients themselves."""
import collections
import contextlib
import select
import socket
import struct
import threading
import time

import pytest

from tests.harness import certificates, login, quorum, scrape, wire
from tests.harness.processes import free_port, wait_until
from tests.harness.stalls import repeat_after_stall

CLIENTS = 150
UNFINISHED_REQUEST = struct.pack(">i", 1000) + bytes(10)
UNFINISHED_HANDSHAKE = b"\x16\x03\x01\x02\x00\x01"
LEADER, HIGH_WATERMARK = "kafka_server_raft_metrics_current_leader", "kafka_server_raft_metrics_high_watermark"
# For each case: the limit, the settings, the protocol, and what each client sends.
CASES = {
    "idle clients": ("open_files", {}, "PLAINTEXT", b""),
    "unfinished requests": ("connections", {"max.connections": 20}, "PLAINTEXT", UNFINISHED_REQUEST),
    "complete requests": ("address_connections", {"max.connections.per.ip": 20}, "PLAINTEXT", wire.describe_quorum()),
    "a rate": ("connection_rate", {"max.connection.creation.rate": 1}, "PLAINTEXT", b""),
    "unfinished handshakes": ("open_files", {}, "SSL", UNFINISHED_HANDSHAKE),
    "unfinished logins": ("listener_connections", {"listener.name.controller.max.connections": 20}, "SASL", login.handshake("PLAIN")),
}


class Voters:
    def __init__(self, cluster, settings):
        self.http = {}
        # Each record begins a segment, so the log needs new descriptors all the time.
        self.quorum = quorum.Quorum(cluster, None, ["hayward"] * 3, settings={"metadata.log.segment.ms": 1, **settings}, make=self.make)

    def make(self, kind, folder, settings, node_id, port):
        self.http[node_id] = free_port()
        return quorum.make(kind, folder, settings={**settings, "hayward.http.listener": f"127.0.0.1:{self.http[node_id]}"},
                           node_id=node_id, port=port, inside=["prlimit", "--nofile=260"])

    def metrics(self):
        return [scrape.metrics(self.http[node]) for node in self.quorum.living()]

    def wait_for_commits(self):
        """Waits until all running voters have learnt of new commits. Returns the leader."""
        before = max(page.get(HIGH_WATERMARK, 0) for page in self.metrics())

        def leader():
            pages = self.metrics()
            return all(page.get(HIGH_WATERMARK, 0) > before for page in pages) and self.quorum.living().get(pages[0][LEADER])
        return wait_until(lambda: f"the quorum commits: {self.quorum.logs()}", leader, 60, 0.1)


def fill(clients, node, first_bytes):
    for _ in range(CLIENTS):
        with contextlib.suppress(ConnectionError):
            clients.enter_context(socket.create_connection((node.host, node.port), 60)).sendall(first_bytes)


def settings_of(protocol, folder):
    if protocol == "SSL":
        authority = certificates.Authority(folder)
        return certificates.node(authority.sign("node"), authority.trust)
    return login.login_settings("node") if protocol == "SASL" else {}


@pytest.mark.parametrize("case", [name if name in ("complete requests", "unfinished handshakes", "unfinished logins")
                                  else pytest.param(name, marks=pytest.mark.long) for name in CASES])
def test_the_quorum_elects_and_a_voter_returns_while_clients_fill_a_limit(cluster, tmp_path, case):
    limit, settings, protocol, first_bytes = CASES[case]
    voters = Voters(cluster, {**settings, **settings_of(protocol, tmp_path)})
    leader = voters.wait_for_commits()
    with contextlib.ExitStack() as clients:
        for node in voters.quorum.nodes.values():
            fill(clients, node, first_bytes)
            node.wait_for_log(f"reached the limit {limit} (")
        leader.kill()
        voters.wait_for_commits()
        for node in voters.quorum.living().values():  # the clients take the places that have become free
            fill(clients, node, first_bytes)
        voters.quorum.start(leader.node_id)
        fill(clients, leader, first_bytes)
        voters.wait_for_commits()
    for node in voters.quorum.nodes.values():
        assert node.alive() and "Too many open files" not in node.log()


def test_only_voters_pass_a_limit_and_other_clients_wait_for_room(cluster):
    voters = Voters(cluster, {**login.login_settings("node"), "super.users": "User:node", "max.connections": 20})
    leader = voters.wait_for_commits()
    node = next(each for each in voters.quorum.nodes.values() if each is not leader)
    leader.kill()  # so a voter is missing, whoever leads next

    def ask_as(user, client_id):
        connection = others.enter_context(login.Connection(node.port))
        assert connection.log_in(user)[0] == wire.NONE
        connection.socket.sendall(login.request(login.API_VERSIONS, 0, client_id=login.text(client_id)))
        return connection
    with contextlib.ExitStack() as others:
        with contextlib.ExitStack() as clients:
            fill(clients, node, b"")
            node.wait_for_log("reached the limit waiting_connections (")
            waiting = [ask_as("broker", "raft-client-3001"), ask_as("node", "raft-client-1"), ask_as("node", "admin")]
            assert ask_as("node", "raft-client-3001").ask() != login.CLOSED
            assert [connection.is_open(0.1) for connection in waiting] == [True] * 3
        assert all(connection.ask() != login.CLOSED for connection in waiting)
    assert node.log().count("reached the limit waiting_connections (") == 1


def wait_until_the_leader_has_polled_for_voters():
    """Even while all voters fetch, the leader accepts connections for the first 1.5 s of every 15 s of the monotonic clock."""
    wait_until("the next poll is at least 8 s away", lambda: 2 < time.monotonic() % 15 < 7, 60, 0.1)


def test_clients_wait_in_the_backlog_of_a_leader_until_a_voter_is_missing(cluster):
    def is_closed(client):
        return bool(select.select([client], [], [], 0)[0])
    voters = Voters(cluster, {"max.connections": 20, "socket.listen.backlog.size": 500})

    def fill_the_backlog():  # on a busy machine, a voter can seem to be missing
        wait_until_the_leader_has_polled_for_voters()
        leader = voters.wait_for_commits()
        with contextlib.ExitStack() as stack:
            clients = []
            for _ in range(CLIENTS):
                clients.append(stack.enter_context(socket.create_connection((leader.host, leader.port), 60)))
                time.sleep(0.002)
            assert voters.wait_for_commits() is leader
            assert not any(map(is_closed, clients)), "the leader disconnects clients although all voters fetch"
            follower = next(node for node in voters.quorum.nodes.values() if node is not leader)
            follower.kill()
            voters.quorum.start(follower.node_id)
            voters.wait_for_commits()
            return any(map(is_closed, clients))
    assert repeat_after_stall(fill_the_backlog), "the voter was behind them"


def test_a_voter_that_fetches_can_open_another_connection(cluster):
    voters = Voters(cluster, {"max.connections": 20})
    leader = voters.wait_for_commits()
    follower = next(node for node in voters.quorum.voters if node != leader.node_id)
    with contextlib.ExitStack() as clients:
        for _ in range(30):
            clients.enter_context(socket.create_connection((leader.host, leader.port), 60))
        leader.wait_for_log("reached the limit connections (")
        further = clients.enter_context(socket.create_connection((leader.host, leader.port), 60))
        further.sendall(login.request(login.API_VERSIONS, 0, client_id=login.text(f"raft-client-{follower}")))
        assert wire.receive(further, 4)


@pytest.mark.parametrize("protocol", [pytest.param("PLAINTEXT", marks=pytest.mark.long), "SSL", pytest.param("SASL", marks=pytest.mark.long)])
def test_a_voter_returns_while_clients_keep_connecting(cluster, tmp_path, protocol):
    voters = Voters(cluster, settings_of(protocol, tmp_path))
    leader, ended = voters.wait_for_commits(), threading.Event()

    def keep_connecting():
        """Each voter gets up to 300 connections a second. Those that were there first keep all places."""
        with contextlib.ExitStack() as first:
            for node in voters.quorum.nodes.values():
                fill(first, node, b"")
            newest = collections.deque()
            while not ended.wait(0.003):
                for node in voters.quorum.nodes.values():
                    with contextlib.suppress(OSError):
                        newest.append(socket.create_connection((node.host, node.port), 1))
                while len(newest) > 2 * CLIENTS:
                    newest.popleft().close()
            for client in newest:
                client.close()
    clients = threading.Thread(target=keep_connecting)
    clients.start()
    try:
        for node in voters.quorum.nodes.values():
            node.wait_for_log("reached the limit open_files (")
        leader.kill()
        voters.wait_for_commits()
        voters.quorum.start(leader.node_id)
        voters.wait_for_commits()
    finally:
        ended.set()
        clients.join()
    for node in voters.quorum.nodes.values():
        assert node.alive() and "Too many open files" not in node.log()
