"""Changes users, ACLs, tokens and limits over a login.Connection, without a JVM. Each function asserts that the change succeeds."""
import base64
import hashlib
import struct

from tests.harness import wire
from tests.harness.wire import text

CLUSTER, LITERAL, ALLOW, CLUSTER_ACTION, ALTER = 4, 3, 3, 9, 7
SCRAM_SHA_256, ITERATIONS = 1, 4096


def array(*items):
    return wire.varint(len(items) + 1) + b"".join(item + b"\0" for item in items)


def change(connection, api, body, error_follows_name=False):
    """For the responses that have a throttle time and a list with one result."""
    reader = wire.Reader(connection.ask(wire.frame(api, body + b"\0"))[9:])
    assert reader.varint() == 2
    if error_follows_name:
        reader.text()
    assert reader.take("h") == wire.NONE, reader.text()


def set_password(connection, user, password):
    """None removes the user."""
    which, salt = text(user) + bytes([SCRAM_SHA_256]), b"salt of " + user.encode()
    if password is None:
        return change(connection, (51, 0), array(which) + array(), True)
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, ITERATIONS)
    return change(connection, (51, 0), array() + array(which + struct.pack(">i", ITERATIONS) + text(salt) + text(salted)), True)


def set_right(connection, user, operation, allowed):
    """Creates or deletes the ACL that allows an operation on the cluster."""
    acl = bytes([CLUSTER]) + text("kafka-cluster") + bytes([LITERAL]) + text(f"User:{user}") + text("*") + bytes([operation, ALLOW])
    change(connection, (30 if allowed else 31, 3), array(acl))


def set_config(connection, node, key, value):
    """`node` is an id, or "" for the default of all nodes. The value None removes the config."""
    config = text(key) + (b"\1\0" if value is None else b"\0" + text(str(value)))
    change(connection, (44, 1), array(b"\4" + text(str(node)) + array(config)) + b"\0")


def set_connection_rate(connection, address, rate):
    """None removes the quota."""
    operation = text("connection_creation_rate") + struct.pack(">d?", rate or 0, rate is None)
    change(connection, (49, 1), array(array(text("ip") + text(address)) + array(operation)) + b"\0")


def expire_token(connection, password, after_ms):
    answer = connection.ask(wire.frame((40, 2), text(base64.b64decode(password)) + struct.pack(">q", after_ms) + b"\0"))
    assert struct.unpack_from(">h", answer, 5) == (wire.NONE,)
