"""A SASL client that does each step of a login separately, so that a test can do each step wrong."""
import base64
import hashlib
import hmac
import os
import socket
import struct
import time

from tests.harness.wire import Reader

API_VERSIONS, HANDSHAKE, AUTHENTICATE, DESCRIBE_CLUSTER, CREATE_TOKEN = 18, 17, 36, 60, 38
CLOSED = "closed"
SUPER_USERS = ("node", "broker")
MODULES = "org.apache.kafka.common.security."


def login_settings(user, mechanism="PLAIN"):
    """The settings of a controller or broker that logs in as `user`, one of SUPER_USERS, with the password USER-pw."""
    module = MODULES + ("plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule")
    accounts = " ".join(f'user_{name}="{name}-pw"' for name in SUPER_USERS) if mechanism == "PLAIN" else ""
    return {"listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "sasl.enabled.mechanisms": mechanism, "sasl.mechanism.controller.protocol": mechanism,
            f"listener.name.controller.{mechanism.lower()}.sasl.jaas.config":
                f'{module} required username="{user}" password="{user}-pw" {accounts};',
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": ";".join(f"User:{name}" for name in (*SUPER_USERS, "ANONYMOUS"))}


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def request(key, version, body=b"", client_id=b"\0\1x"):
    flexible = (key, version) in ((AUTHENTICATE, 2), (DESCRIBE_CLUSTER, 1), (API_VERSIONS, 4), (CREATE_TOKEN, 3))
    return frame(struct.pack(">hhi", key, version, 7) + client_id + (b"\0" if flexible else b"") + body)


def frame(payload):
    return struct.pack(">i", len(payload)) + payload


def handshake(mechanism, version=1):
    return request(HANDSHAKE, version, text(mechanism))


def authenticate(token, version=1):
    return request(AUTHENTICATE, version, struct.pack(">i", len(token)) + token)


def plain(user, password, authorization=""):
    return "\0".join((authorization, user, password)).encode()


def describe_cluster():
    """A DescribeCluster request. The error code of the response shows whether the user is authorized to send it."""
    return request(DESCRIBE_CLUSTER, 1, b"\0\2\0")


def offered(answer):
    """The error and the sorted mechanisms of a SaslHandshake answer. (Java lists them in the order of a hash table.)"""
    if isinstance(answer, str):
        return answer
    error, count = struct.unpack_from(">hi", answer, 4)
    at, names = 10, []
    for _ in range(count):
        size, = struct.unpack_from(">h", answer, at)
        names.append(answer[at + 2:at + 2 + size].decode())
        at += 2 + size
    return error, sorted(names)


def result(answer):
    """(error, message, token, lifetime) of a SaslAuthenticate answer, version 0 or 1."""
    if isinstance(answer, str):
        return answer
    error, size = struct.unpack_from(">hh", answer, 4)
    at = 8 + max(size, 0)
    length, = struct.unpack_from(">i", answer, at)
    token, rest = answer[at + 4:at + 4 + length], answer[at + 4 + length:]
    return error, answer[8:at].decode(), token, struct.unpack(">q", rest)[0] if rest else None


class Connection:
    def __init__(self, port, patience=60, source=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=patience, source_address=source and (source, 0))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def ask(self, *requests):
        """Sends the requests in one write. Returns the next answer without its length, or CLOSED."""
        try:
            if requests:
                self.socket.sendall(b"".join(requests))
            return self._read(struct.unpack(">i", self._read(4))[0])
        except ConnectionError:
            return CLOSED

    def _read(self, size):
        data = b""
        while len(data) < size:
            part = self.socket.recv(size - len(data))
            if not part:
                raise ConnectionError
            data += part
        return data

    def is_open(self, seconds=0.7):
        """Whether the connection stays open for this time. Returns "sent something" if the server sends data."""
        patience = self.socket.gettimeout()
        self.socket.settimeout(seconds)
        try:
            return self.socket.recv(1) != b"" and "sent something"
        except socket.timeout:
            return True
        except ConnectionError:
            return False
        finally:
            self.socket.settimeout(patience)

    def log_in(self, user="alice", version=1, mechanism="PLAIN"):
        self.ask(handshake(mechanism))
        return result(self.ask(authenticate(plain(user, f"{user}-pw"), version)))

    def may_describe(self):
        answer = self.ask(describe_cluster())
        return answer if isinstance(answer, str) else struct.unpack_from(">h", answer, 9)[0] == 0


def timed(action):
    """The result of the action, and whether it took about a second. The controller waits that long after a failed login,
    because the tests set connection.failed.authentication.delay.ms to 1000."""
    begun = time.monotonic()
    return action(), time.monotonic() - begun > 0.95


class Scram:
    """The client's side of SCRAM: `first` is its first message, and final() returns the second one."""

    def __init__(self, mechanism, user, password, extensions="", head="n,,"):
        self.hash = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}[mechanism]
        self.password, self.head = password.encode(), head
        self.nonce = base64.b64encode(os.urandom(18)).decode()
        self.bare = f"n={user},r={self.nonce}{extensions}"
        self.first = (head + self.bare).encode()

    def final(self, server_first, binding=None, extensions=""):
        fields = dict(part.split("=", 1) for part in server_first.decode().split(","))
        assert fields["r"].startswith(self.nonce)
        self.iterations = int(fields["i"])
        salted = hashlib.pbkdf2_hmac(self.hash, self.password, base64.b64decode(fields["s"]), self.iterations)
        binding = binding or base64.b64encode(self.head.encode()).decode()
        without_proof = f"c={binding},r={fields['r']}{extensions}"
        signed = f"{self.bare},{server_first.decode()},{without_proof}".encode()
        key = self.hmac(salted, b"Client Key")
        signature = self.hmac(hashlib.new(self.hash, key).digest(), signed)
        proof = bytes(a ^ b for a, b in zip(key, signature))
        self.expected = b"v=" + base64.b64encode(self.hmac(self.hmac(salted, b"Server Key"), signed))
        return f"{without_proof},p={base64.b64encode(proof).decode()}".encode()

    def hmac(self, key, data):
        return hmac.new(key, data, self.hash).digest()


def create_token(login):
    """Creates a delegation token for the user of the connection. Returns the error, the token's id and its password."""
    answer = login.ask(request(CREATE_TOKEN, 3, b"\0\0\1" + struct.pack(">q", -1) + b"\0"))
    reader = Reader(answer[5:])
    error = reader.take("h")
    for _ in range(4):  # type of the owner, name of the owner, type of the requester, name of the requester
        reader.text()
    for _ in range(3):  # times
        reader.take("q")
    token_id = reader.text()
    size = reader.varint() - 1
    return error, token_id, base64.b64encode(reader.data[reader.at:reader.at + size]).decode()


def scram(login, mechanism="SCRAM-SHA-256", user="alice", password="alice-pw", first="", head="n,,", **final):
    """Logs in. Returns "complete" with the iterations and the lifetime of the session. If the server refuses the first
    or the final message, returns "first" or "final" with the server's answer."""
    client = Scram(mechanism, user, password, first, head)
    login.ask(handshake(mechanism))
    answer = result(login.ask(authenticate(client.first)))
    if answer == CLOSED or answer[0]:
        return "first", answer
    error, message, token, lifetime = result(login.ask(authenticate(client.final(answer[2], **final))))
    if error:
        return "final", error, message
    assert token == client.expected, "the server knows the credential"
    return "complete", client.iterations, lifetime
