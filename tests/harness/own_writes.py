"""Changes that a client makes through a broker, each with the read that shows it. Both use a login.Connection, and a name for the thing."""
import struct
from collections.abc import Callable
from typing import Any, NamedTuple

from tests.harness import admin, wire
from tests.harness.admin import array
from tests.harness.large_cluster import DESCRIBE_ACLS, NULL, acl_filter, request
from tests.harness.login import Connection
from tests.harness.wire import text

TIMEOUT = struct.pack(">i", 30_000)
OPEN = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
# With this, a response comes only if the controller recognizes the fetch of the broker that has forwarded the change.
ENDLESS_LINGER = {"controller.quorum.append.linger.ms": 3_600_000}


class Change(NamedTuple):
    make: Callable[[Any, str], None]
    shows: Callable[[Any, str], bool]


def partitions(connection, topic):
    return len(wire.listed(connection.ask(wire.frame((3, 9), array(text(topic)) + bytes(4))))[1])


def new_topic(assignments):
    def make(connection, name):
        assert wire.created(connection.ask(wire.assigned_topic(name, assignments))) == wire.NONE
    return Change(make, lambda connection, name: partitions(connection, name) == len(assignments))


def retention(name):
    return f"1{sum(name.encode())}000000".encode()


def add_partition(connection, name):
    admin.change(connection, (37, 3), array(text(name) + struct.pack(">i", 2) + NULL) + TIMEOUT + b"\0", True)


def set_retention(connection, name):
    admin.change(connection, (44, 1), array(b"\2" + text(name) + array(text("retention.ms") + b"\0" + text(retention(name)))) + b"\0")


def set_quota(connection, name):
    operation = text("producer_byte_rate") + struct.pack(">d?", 1024, False)
    admin.change(connection, (49, 1), array(array(text("user") + text(name)) + array(operation)) + b"\0")


SECOND_PARTITION = Change(add_partition, lambda connection, name: partitions(connection, name) == 2)
CONFIG = Change(set_retention, lambda connection, name: retention(name) in connection.ask(
    request((32, 4), array(b"\2" + text(name) + b"\2" + text("retention.ms")), b"\0\0")))
DELETION = Change(lambda connection, name: admin.change(connection, (20, 5), b"\2" + text(name) + TIMEOUT, True),
                  lambda connection, name: partitions(connection, name) == 0)
ACL = Change(lambda connection, name: admin.set_right(connection, name, admin.ALTER, True),
             lambda connection, name: name.encode() in connection.ask(request(DESCRIBE_ACLS, acl_filter(f"User:{name}"))))
QUOTA = Change(set_quota, lambda connection, name: name.encode() in connection.ask(
    request((48, 1), array(text("user") + b"\0" + text(name)), b"\0")))
PASSWORD = Change(lambda connection, name: admin.set_password(connection, name, "secret"),
                  lambda connection, name: struct.pack(">i", admin.ITERATIONS) in connection.ask(request((50, 0), array(text(name)))))


def change_a_topic(broker):
    with Connection(broker.port) as connection:
        for change in (new_topic([[broker.node_id]]), SECOND_PARTITION, CONFIG, DELETION):
            change.make(connection, f"through-{broker.node_id}")
