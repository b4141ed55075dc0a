"""Clients cannot take the descriptors and the memory that the controller needs."""
import contextlib
import os
import re
import socket
import struct

import pytest

from bench.common import watch
from tests.harness import wire
from tests.harness.model_brokers import ModelBrokers, heartbeat
from tests.harness.processes import CLUSTER_ID, free_port, wait_until

OPEN_FILES = 400


def ask(connection, request):
    connection.sendall(request)
    return wire.receive(connection, struct.unpack(">i", wire.receive(connection, 4))[0])


def test_the_log_gets_new_segments_while_clients_want_all_descriptors(cluster, shards):
    http = free_port()
    # The broker sends no further heartbeats, and the backlog must hold all clients while the controller is paused.
    controller = cluster.hayward(inside=["prlimit", f"--nofile={OPEN_FILES}"], settings={
        "hayward.http.listener": f"127.0.0.1:{http}", "metadata.log.segment.ms": 1, "broker.session.timeout.ms": 600000,
        "socket.listen.backlog.size": 1000})
    ModelBrokers([(controller.host, controller.port)], [1], CLUSTER_ID).start_and_wait().stop()
    with contextlib.ExitStack() as stack:
        admin = stack.enter_context(socket.create_connection((controller.host, controller.port), 60))
        ask(admin, wire.describe_quorum())
        controller.pause()  # so that all clients arrive at once
        for i, port in enumerate([controller.port] * (OPEN_FILES + 50) + [http] * 150):
            client = stack.enter_context(socket.socket())
            client.setblocking(False)
            client.bind((f"127.0.0.{1 + i % 8}", 0))
            client.connect_ex(("127.0.0.1", port))
        controller.resume()
        controller.wait_for_log(" open files allows ")
        allowed = int(re.search(r"allows (\d+) connections", controller.log())[1])
        wait_until("the clients are accepted", lambda: len(os.listdir(f"/proc/{controller.process.pid}/fd")) > allowed, 60)
        wanted = len(controller.segments()) + 20

        def creates_enough_segments():
            assert wire.created(ask(admin, wire.create_topics(os.urandom(8).hex(), timeout_ms=60000))) == wire.NONE
            return len(controller.segments()) >= wanted
        wait_until("20 new segments", creates_enough_segments, 120)
    wait_until("new clients are served again", lambda: wire.ask(controller.port, wire.describe_quorum()), 60)
    assert controller.stop() == 0 and "Too many open files" not in controller.log()


def request_of(size):
    """A CreateTopics request without topics, with an unknown tagged field of `size` bytes."""
    return wire.frame(wire.CREATE_TOPICS, b"\1" + struct.pack(">i?", 60000, True) + b"\1\77" + wire.varint(size) + bytes(size))


@pytest.fixture
def small(cluster):
    """A controller with 15 MiB for unfinished requests, of which large requests may take 10."""
    controller = cluster.hayward(settings={"queued.max.request.bytes": 15 << 20, "socket.request.max.bytes": 8 << 20, "hayward.shards": 4})
    controller.wait_for_log("unfinished requests may take 15 MiB")
    return controller


def is_open(client):
    client.setblocking(False)
    try:
        return bool(client.recv(1))
    except OSError as error:
        return isinstance(error, BlockingIOError)


@pytest.mark.parametrize("count, size", [(40, 7_000_000), (60, 900_000), (500, 60_000)])
def test_the_unfinished_requests_of_all_shards_have_one_limit(small, count, size):
    request, clients = request_of(size), []
    with contextlib.ExitStack() as stack:
        for i in range(count):
            clients.append(stack.enter_context(socket.create_connection((small.host, small.port), 60)))
            ask(clients[-1], heartbeat(i, 0, 0))  # moves the connection to the shard of this broker
            with contextlib.suppress(ConnectionError):
                clients[-1].sendall(request[:-1])
        wait_until("the surplus is disconnected", lambda: sum(map(is_open, clients)) * size <= 15 << 20, 60)
        assert wire.ask(small.port, wire.describe_quorum(), 60)
    wait_until("the memory is free again", lambda: wire.ask(small.port, request_of(8_000_000), 60), 60)


def test_one_byte_does_not_keep_the_memory_of_the_request_before_it(small):
    before = watch.resident_mb(small.process.pid)
    with contextlib.ExitStack() as stack:
        for _ in range(40):
            ask(stack.enter_context(socket.create_connection((small.host, small.port), 60)), request_of(5_000_000) + b"\0")
        assert watch.resident_mb(small.process.pid) - before < 80
