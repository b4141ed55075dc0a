"""Logs in to a controller step by step, and returns each answer."""
import socket
import struct

from .wire import Reader, receive, varint

HANDSHAKE, AUTHENTICATE = 17, 36


class Login:
    """A connection that has sent SaslHandshake v1 for `mechanism`."""

    def __init__(self, port, mechanism):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        name = mechanism.encode()
        answer = self.ask(HANDSHAKE, 1, struct.pack(">h", len(name)) + name)
        self.error = struct.unpack_from(">h", answer, 4)[0]

    def ask(self, key, version, body, tags=b""):
        payload = struct.pack(">hhih", key, version, 7, 1) + b"x" + tags + body
        self.socket.sendall(struct.pack(">i", len(payload)) + payload)
        return receive(self.socket, struct.unpack(">i", receive(self.socket, 4))[0])

    def send(self, token: bytes):
        """Sends one token by SaslAuthenticate v2. Returns the error code, the error text, the answer's token, and the
        lifetime of the session in ms."""
        reader = Reader(self.ask(AUTHENTICATE, 2, varint(len(token) + 1) + token + b"\0", b"\0"))
        reader.take("i"), reader.tags()
        error, message = reader.take("h"), reader.text()
        size = reader.varint() - 1
        reader.at += size
        return error, message, reader.data[reader.at - size:reader.at], reader.take("q")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()
