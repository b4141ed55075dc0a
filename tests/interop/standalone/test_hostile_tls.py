"""Clients that misuse TLS. They must not disturb other clients or use much memory."""
import contextlib
import os
import resource
import socket
import ssl
import time

import pytest

from bench.common import watch
from tests.harness import certificates, wire
from tests.harness.cpu_waits import CpuWaits
from tests.harness.processes import wait_until

HALF_OPEN = 3000
MOST_MEMORY_MB = 30 + 0.1 * HALF_OPEN  # OpenSSL needs about 80 KB for a handshake


def start(cluster, **settings):
    authority = certificates.Authority(cluster.folder / "certificates")
    controller = cluster.hayward(settings=certificates.node(authority.sign("node"), authority.trust, **settings))
    controller.admin = authority.sign("admin")
    return controller


@pytest.fixture
def secure(cluster):
    return start(cluster)


def connect(controller):
    plain = socket.create_connection(("127.0.0.1", controller.port), timeout=60)
    return certificates.context(controller.admin).wrap_socket(plain)


class Handshake:
    """A TLS client that gives its encrypted bytes to the test, so that the test can change them before it sends them."""

    def __init__(self, controller):
        self.socket = socket.create_connection(("127.0.0.1", controller.port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input, self.output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = certificates.context(controller.admin).wrap_bio(self.input, self.output)

    def step(self, function, send):
        """Calls `function` until it needs no more bytes. `send` gets the bytes for the controller."""
        while True:
            try:
                result = function()
                send(self.output.read())
                return result
            except ssl.SSLWantReadError:
                send(self.output.read())
                more = self.socket.recv(65536)
                assert more, "the controller has closed the connection"
                self.input.write(more)


def test_thousands_of_half_open_handshakes_do_not_delay_other_clients(cluster):
    secure = start(cluster, **{"connections.max.idle.ms": 15000})  # the test waits until the silent clients are disconnected
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as stack, connect(secure) as other:
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limit)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(limit[1], 2 * HALF_OPEN), limit[1]))
        hello = Handshake(secure)
        with contextlib.suppress(ssl.SSLWantReadError):
            hello.tls.do_handshake()
        begin = hello.output.read()[:100]
        for i in range(HALF_OPEN):
            s = stack.enter_context(socket.create_connection(("127.0.0.1", secure.port), timeout=60))
            s.sendall(begin)
            if i % 25 == 0:  # on a busy machine, this loop can take longer than connections.max.idle.ms
                other.sendall(wire.describe_quorum())
                wire.receive(other, int.from_bytes(wire.receive(other, 4)))
        slowest = 0.0
        with CpuWaits([secure.process.pid]) as stalls:
            for _ in range(200):
                begun = time.monotonic()
                other.sendall(wire.describe_quorum())
                assert wire.receive(other, int.from_bytes(wire.receive(other, 4)))
                slowest = max(slowest, time.monotonic() - begun)
        assert slowest < 1 + 2 * stalls.longest_stall_s, "open connections are not delayed"
        with connect(secure) as newcomer:
            newcomer.sendall(wire.describe_quorum())
            assert wire.receive(newcomer, 4)
        assert watch.resident_mb(secure.process.pid) < MOST_MEMORY_MB
        files = f"/proc/{secure.process.pid}/fd"
        wait_until("silent clients are disconnected", lambda: len(os.listdir(files)) < 100, 60, 0.5)


def test_a_client_may_send_one_byte_at_a_time(secure):
    client = Handshake(secure)

    def byte_by_byte(data):
        for i in range(len(data)):
            client.socket.sendall(data[i:i + 1])
    client.step(client.tls.do_handshake, byte_by_byte)
    client.step(lambda: client.tls.write(wire.describe_quorum()), byte_by_byte)
    answer = client.step(lambda: client.tls.read(65536), byte_by_byte)
    assert len(answer) >= 4


def test_a_client_that_never_reads_does_not_fill_the_memory(secure):
    """The controller stops reading the requests of this client, so the client cannot send more."""
    client = connect(secure)
    client.settimeout(0.5)
    sent, request = 0, wire.describe_quorum() * 1000
    with pytest.raises((TimeoutError, ssl.SSLError, ConnectionError)):
        while sent < 1 << 30:
            client.sendall(request)
            sent += len(request)
    assert sent < 100 << 20
    assert watch.resident_mb(secure.process.pid) < MOST_MEMORY_MB
    assert wire.ask(secure.port, wire.describe_quorum(), 60, tls=certificates.context(secure.admin))


def test_damaged_records_end_only_their_own_connection(secure):
    good = connect(secure)
    for position in (0, 1, 3, 10, 100):
        client = Handshake(secure)
        client.step(client.tls.do_handshake, client.socket.sendall)
        client.tls.write(wire.describe_quorum())
        record = bytearray(client.output.read())
        record[position % len(record)] ^= 0xFF
        with contextlib.suppress(ConnectionError):  # a TimeoutError fails the test: the controller must end the connection
            client.socket.sendall(record)
            while client.socket.recv(65536):
                pass
    good.sendall(wire.describe_quorum())
    assert wire.receive(good, 4)
