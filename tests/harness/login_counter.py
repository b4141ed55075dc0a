"""A listener that counts logins with SASL/PLAIN, as a directory does that locks accounts."""
import contextlib
import socket
import struct
import threading

from tests.harness import wire
from tests.harness.login import AUTHENTICATE, HANDSHAKE, frame, text
from tests.harness.processes import free_port
from tests.harness.relay import shut

REFUSAL = "Invalid username or password"


def read_frame(connection):
    return wire.receive(connection, int.from_bytes(wire.receive(connection, 4), "big"))


class LoginCounter:
    """Accepts `password`, and then passes the requests on to the port `behind`, which needs no login. It closes the
    connections of the next `restarts` logins without an answer. If it `hangs`, it never answers one."""

    def __init__(self, host="127.0.0.1", port=None, password=None, behind=None):
        self.port, self.password, self.behind = port or free_port(), password, behind
        self.address = f"{host}:{self.port}"
        self.handshakes, self.refused, self.clients, self.restarts = [], [], set(), 0
        self.hangs = False
        self.listener = socket.create_server((host, self.port), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shut(self.listener, *self.clients.copy())

    def change_password(self, password):
        """The sessions of the old one end."""
        self.password = password
        shut(*self.clients.copy())

    def accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, client):
        self.clients.add(client)
        with client, contextlib.suppress(OSError):
            if self.log_in(client):
                with socket.create_connection(("127.0.0.1", self.behind)) as server:
                    while True:
                        server.sendall(frame(read_frame(client)))
                        client.sendall(frame(read_frame(server)))
        self.clients.discard(client)

    def log_in(self, client):
        request = read_frame(client)
        assert struct.unpack_from(">h", request)[0] == HANDSHAKE
        self.handshakes.append(request)
        unsupported_mechanism, authentication_failed = 33, 58
        error = 0 if request.endswith(text("PLAIN")) else unsupported_mechanism
        client.sendall(frame(request[4:8] + struct.pack(">hi", error, 1) + text("PLAIN")))
        request = read_frame(client)
        assert struct.unpack_from(">hh", request) == (AUTHENTICATE, 2)
        if self.hangs:
            client.recv(1)
            return False
        if self.restarts > 0:
            self.restarts -= 1
            return False
        password = request.split(b"\0")[-2].decode()
        accepted = password == self.password
        if not accepted:
            self.refused.append(password)
        verdict = b"\0\0\0" if accepted else struct.pack(">hb", authentication_failed, len(REFUSAL) + 1) + REFUSAL.encode()
        client.sendall(frame(request[4:8] + b"\0" + verdict + b"\1" + bytes(9)))
        return accepted
