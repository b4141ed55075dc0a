"""Every limit that turns a client away has a metric, one line in the log, and a row in the manual."""
import contextlib
import re
import socket
import struct

import pytest

from tests.harness import admin, login, scrape, security, wire
from tests.harness.large_cluster import (ALLOW, ALTER_QUOTAS, CREATE_ACLS, DELETE_ACLS, LITERAL, READ, TIMEOUT, TOPIC, acl_filter, array,
                                         request)
from tests.harness.model_brokers import REGISTER, ModelBrokers
from tests.harness.processes import CLUSTER_ID, ROOT, free_port, wait_until

CREATE_PARTITIONS = (37, 3)
CASES = {}
# These need a failing system, a saturated CPU, or a precise order of events. The C++ tests reach response_memory.
NOT_PROVOKED = {"system_resources", "handshake_queue", "response_memory", "long_requests"}
IN_A_QUORUM = {"waiting_connections"}  # see test_voters_at_limits.py


def case(settings=None, inside=()):
    """The function has the name of the limit that it reaches."""
    def add(function):
        CASES[function.__name__] = function, settings or {}, inside
        return function
    return add


class Clients(contextlib.ExitStack):
    def __init__(self, controller, http):
        super().__init__()
        self.controller, self.http = controller, http

    def connect(self, count, send=b"", port=None, source="127.0.0.1"):
        for _ in range(count):
            client = self.enter_context(socket.create_connection(("127.0.0.1", port or self.controller.port), 60, (source, 0)))
            with contextlib.suppress(ConnectionError):
                client.sendall(send)

    def ask(self, frame, times=3):
        for _ in range(times):
            assert wire.ask(self.controller.port, frame, 60)

    def register_broker(self):
        self.callback(ModelBrokers([("127.0.0.1", self.controller.port)], [1], CLUSTER_ID).start_and_wait().stop)

    def count(self, limit):
        return scrape.metrics(self.http)[f'hayward_limit_reached_total{{limit="{limit}"}}']


def announced(size, sent=0):
    return struct.pack(">i", size) + bytes(sent)


@case(inside=["prlimit", "--nofile=300"])
def open_files(clients):
    clients.connect(200)


@case({"max.connections": 5})
def connections(clients):
    clients.connect(10)


@case({"listener.name.controller.max.connections": 5})
def listener_connections(clients):
    clients.connect(10)


@case({"max.connections.per.ip": 5})
def address_connections(clients):
    clients.connect(10)


@case({"max.connection.creation.rate": 1})
def connection_rate(clients):
    clients.connect(100)


@case({"listener.name.controller.max.connection.creation.rate": 1})
def listener_connection_rate(clients):
    clients.connect(100)


@case()
def address_connection_rate(clients):
    clients.register_broker()
    with login.Connection(clients.controller.port) as connection:
        admin.set_connection_rate(connection, "127.0.0.2", 1)
    clients.connect(40, source="127.0.0.2")


@case({**login.login_settings("node"), "connections.max.idle.ms": 300})
def handshake_time(clients):
    clients.connect(3)


@case(login.login_settings("node"))
def login_size(clients):
    clients.connect(3, announced(600_000))


@case({**login.login_settings("node"), "queued.max.request.bytes": 15 << 20})
def login_memory(clients):
    clients.connect(20, announced(500_000, 400_000))


@case({"connections.max.idle.ms": 300})
def idle_time(clients):
    clients.connect(3)


@case({"socket.request.max.bytes": 100_000})
def frame_size(clients):
    clients.connect(3, announced(100_001))


@case({"queued.max.request.bytes": 15 << 20})
def request_memory(clients):
    clients.connect(5, announced(8_000_000, 7_000_000))


@case()
def request_size(clients):
    clients.ask(wire.frame(REGISTER, bytes(10 << 20)))


@case()
def request_items(clients):
    clients.ask(request(CREATE_PARTITIONS, array([wire.text("t") + struct.pack(">i", 2) + b"\0"] * 10_001), TIMEOUT, b"\0"))


@case()
def records(clients):
    clients.register_broker()
    clients.ask(wire.create_topics("large", partitions=10_001, timeout_ms=60_000))


@case(security.SETTINGS)
def response_size(clients):
    clients.register_broker()
    acl = bytes([TOPIC]) + wire.text("t" * 30_000) + bytes([LITERAL]) + wire.text("User:a") + wire.text("*") + bytes([READ, ALLOW])
    clients.ask(request(CREATE_ACLS, array([acl])))
    clients.ask(request(DELETE_ACLS, array([acl_filter()] * 2000)))


@case()
def registration_items(clients):
    directories = wire.varint(1002) + bytes(16 * 1001)
    clients.ask(request(REGISTER, struct.pack(">i", 1), wire.text(CLUSTER_ID), bytes(16), array([]), array([]), b"\0\0", directories, bytes(8)))


@case()
def mutation_rate(clients):
    clients.register_broker()
    quota = array([wire.text("controller_mutation_rate") + struct.pack(">d?", 1, False)])
    clients.ask(request(ALTER_QUOTAS, array([array([wire.text("user") + wire.text("ANONYMOUS")]) + quota]), b"\0"))
    for name in "abc":
        clients.ask(wire.create_topics(name, partitions=1000, timeout_ms=60_000), times=1)


@case(inside=["prlimit", "--nofile=320"])
def http_connections(clients):
    for last in range(2, 32):
        clients.connect(1, port=clients.http, source=f"127.0.0.{last}")
    clients.controller.wait_for_log("reached the limit http_connections")
    clients.close()


@case(inside=["prlimit", "--nofile=320"])
def http_address_connections(clients):
    clients.connect(10, port=clients.http, source="127.0.0.2")


@case()
def http_time(clients):
    client = clients.enter_context(socket.create_connection(("127.0.0.1", clients.http)))
    with contextlib.suppress(ConnectionError):
        wait_until("the slow client is disconnected", lambda: client.sendall(b"G") or clients.count("http_time"), 120, 1)


@pytest.mark.parametrize("limit", [pytest.param(name, marks=pytest.mark.long) if name == "http_time" else name for name in CASES])
def test_a_limit_is_counted_and_logged_once(cluster, limit):
    provoke, settings, inside = CASES[limit]
    http = free_port()
    controller = cluster.hayward(inside=inside, settings={"hayward.http.listener": f"127.0.0.1:{http}", **settings})
    with Clients(controller, http) as clients:
        scrape.metrics(http)  # waits for the HTTP server
        provoke(clients)
        wait_until(f"{limit} is counted", lambda: clients.count(limit) > 0, 60, 0.1)
    assert controller.stop() == 0
    assert controller.log().count(f"reached the limit {limit} (") == (0 if limit == "idle_time" else 1), controller.log()


def test_no_limit_is_forgotten_and_none_is_reached_without_a_reason(cluster):
    http = free_port()
    controller = cluster.hayward(settings={"hayward.http.listener": f"127.0.0.1:{http}"})
    with Clients(controller, http) as clients:
        clients.register_broker()
        clients.ask(wire.create_topics("small", timeout_ms=60_000))
    counts = {name.split('"')[1]: value for name, value in scrape.metrics(http).items() if name.startswith("hayward_limit_reached_total")}
    assert counts == dict.fromkeys({*CASES, *NOT_PROVOKED, *IN_A_QUORUM}, 0)
    assert "reached the limit" not in controller.log()
    manual = (ROOT / "docs/reference/controller.md").read_text().split("## When a limit is reached")[1].split("\n#")[0]
    assert set(counts) == {name for row in re.findall(r"^\| (`.*?) \|", manual, re.M) for name in re.findall(r"`(\w+)`", row)}
