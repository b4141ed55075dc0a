"""A TCP relay before each controller of a quorum, with which a test cuts the connections of single brokers."""
import contextlib
import random
import re
import socket
import struct
import threading
import time

from tests.harness import wire
from tests.harness.ports import KAFKAS_BUFFER
from tests.harness.processes import free_port
from tests.harness.quorum import Quorum


def shut(*sockets):
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)


def copy(source, target, delay=lambda: None):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            delay()
            target.sendall(data)
    shut(source, target)


def serve(relay, port):
    """Opens a port on which each connection gets a thread that calls `relay(client, port)`. Returns its listener."""
    listener = socket.create_server(("127.0.0.1", free_port()))

    def accept():
        with listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=relay, args=(listener.accept()[0], port), daemon=True).start()
    threading.Thread(target=accept, daemon=True).start()
    return listener


def sender(request):
    """The node id with which the client id of a request ends, or None."""
    length, = struct.unpack_from(">h", request, 8)
    found = re.search(rb"\d+$", request[10:10 + length])
    return int(found[0]) if found else None


class RelayedQuorum(Quorum):
    """Nodes in `blocked` cannot connect. `sources` maps a node to the loopback address from which the controllers see
    it come. For nodes in `transparent`, the relay opens each connection as Kafka does, so that it looks like NAT and not like a proxy.
    Bytes are delayed by up to `jitter_s`. Call close() at the end."""

    def __init__(self, *arguments, **options):
        self.relays, self.relayed, self.blocked, self.sources = {}, {}, set(), {}
        self.transparent, self.jitter_s = set(), 0.0
        super().__init__(*arguments, **options)

    def address(self, node):
        if node not in self.relays:
            self.relays[node] = serve(self.relay, self.ports[node])
        return f"127.0.0.1:{self.relays[node].getsockname()[1]}"

    def listeners(self, node):
        return {"advertised.listeners": f"CONTROLLER://{self.address(node)}"}

    def relay(self, client, port):
        with client, socket.socket() as server, contextlib.suppress(OSError):
            size = wire.receive(client, 4)
            request = wire.receive(client, int.from_bytes(size, "big"))
            self.relayed[client] = node = sender(request)
            if node not in self.blocked:
                for each in (client, server):
                    each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                if node in self.transparent and b"raft-client" in request:
                    server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, KAFKAS_BUFFER)
                server.bind((self.sources.get(node, "127.0.0.1"), 0))
                server.connect(("127.0.0.1", port))
                server.sendall(size + request)
                back = threading.Thread(target=copy, args=(server, client, self.delay), daemon=True)
                back.start()
                copy(client, server, self.delay)
                back.join()
        self.relayed.pop(client, None)

    def delay(self):
        if self.jitter_s:
            time.sleep(random.uniform(0, self.jitter_s))

    def cut(self, *nodes):
        """Ends all connections of these nodes, and returns their number."""
        chosen = [client for client, node in self.relayed.copy().items() if node in nodes]
        shut(*chosen)
        return len(chosen)

    @contextlib.contextmanager
    def without(self, node):
        """The node has no connection to any controller during the `with` block."""
        self.blocked.add(node)
        self.cut(node)
        try:
            yield
        finally:
            self.blocked.remove(node)

    def close(self):
        shut(*self.relays.values())


class LossyQuorum(RelayedQuorum):
    """A request for which is_lost() is true does not arrive, and ends its connection."""

    def is_lost(self, request):
        raise NotImplementedError

    def relay(self, client, port):
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
            threading.Thread(target=copy, args=(server, client), daemon=True).start()
            try:
                while True:
                    size = wire.receive(client, 4)
                    request = wire.receive(client, int.from_bytes(size, "big"))
                    if self.is_lost(request):
                        break
                    server.sendall(size + request)
            finally:
                shut(client, server)
