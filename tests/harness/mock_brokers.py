"""Brokers without a JVM that answer the requests of `hayward replicas`, and count them. They can describe millions of partitions."""
import contextlib
import dataclasses
import os
import socket
import struct
import threading

from tests.harness import wire
from tests.harness.processes import CLUSTER_ID, free_port
from tests.harness.relay import shut
from tests.harness.wire import numbers, text, varint

METADATA, API_VERSIONS, DESCRIBE_CONFIGS, LOG_DIRS, ALTER_CONFIGS, REASSIGN, LIST_MOVES, QUORUM, CLUSTER, LIST_RESOURCES = (
    3, 18, 32, 35, 44, 45, 46, 55, 60, 74)
VERSIONS = {METADATA: 12, API_VERSIONS: 3, DESCRIBE_CONFIGS: 4, LOG_DIRS: 4, ALTER_CONFIGS: 1, REASSIGN: 0, LIST_MOVES: 0, QUORUM: 2,
            CLUSTER: 2, LIST_RESOURCES: 1}
UNKNOWN_TOPIC, NOT_AUTHORIZED, TOPIC_RESOURCE, BROKER_RESOURCE = 3, 29, 2, 4
DISK_BYTES = 10**12
NO_THROTTLE, NO_ERROR = bytes(4), bytes(3)  # the error has a code, and no message


def structs(items):
    items = list(items)
    return varint(len(items) + 1) + b"\0".join([*items, b""])


def read_numbers(r):
    return [r.take("i") for _ in range(r.varint() - 1)]


def array_or_null(r, item):
    is_null = r.data[r.at] == 0
    items = r.array(item)
    return None if is_null else items


@dataclasses.dataclass
class Topic:
    """All its partitions have the same replicas, sizes and move. The first replica leads."""
    replicas: list
    partitions: int = 1
    size: int = 1000
    target: list | None = None
    hidden: bool = False
    id: bytes = dataclasses.field(default_factory=lambda: os.urandom(16))

    def adding(self):
        return [node for node in self.target or () if node not in self.replicas]

    def each(self, before, after, indexes=None):
        return structs(before + index.to_bytes(4, "big") + after for index in (range(self.partitions) if indexes is None else indexes))


@dataclasses.dataclass
class Request:
    broker: int
    api: int
    reading: int
    asks_for_all: bool = False
    names: tuple = ()
    response_bytes: int = 0


class MockBrokers:
    """`before` is called with each Request, and may change the cluster. A move ends only when a test says so."""

    def __init__(self, ids, topics, before=lambda request: None):
        self.topics, self.before, self.versions = topics, before, dict(VERSIONS)
        self.configs, self.requests, self.readings, self.lock = {}, [], 0, threading.Lock()
        self.free_bytes = dict.fromkeys(ids, DISK_BYTES)
        self.racks, self.more_handlers = {}, {}
        self.listeners = {node: socket.create_server(("127.0.0.1", free_port())) for node in ids}
        self.bootstrap = f"127.0.0.1:{self.listeners[ids[0]].getsockname()[1]}"

    def __enter__(self):
        for node in self.listeners:
            threading.Thread(target=self.accept, args=(node,), daemon=True).start()
        return self

    def __exit__(self, *_):
        shut(*self.listeners.values())

    def asked(self, api, **fields):
        return [each for each in self.requests if each.api == api and fields.items() <= vars(each).items()]

    def end_move(self, name):
        topic = self.topics[name]
        topic.replicas, topic.target = topic.target, None

    def accept(self, node):
        with self.listeners[node] as listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(node, listener.accept()[0]), daemon=True).start()

    def serve(self, node, client):
        handlers = {METADATA: self.metadata, API_VERSIONS: self.api_versions, DESCRIBE_CONFIGS: self.describe_configs, LOG_DIRS: self.log_dirs,
                    ALTER_CONFIGS: self.alter_configs, REASSIGN: self.reassign, LIST_MOVES: self.list_moves, QUORUM: self.quorum,
                    CLUSTER: self.cluster, LIST_RESOURCES: self.list_resources, **self.more_handlers}
        with client, contextlib.suppress(OSError):
            while True:
                data = wire.receive(client, int.from_bytes(wire.receive(client, 4), "big"))
                api, _, correlation, name_size = struct.unpack_from(">hhih", data)
                with self.lock:
                    self.readings += api == CLUSTER
                    request = Request(node, api, self.readings)
                    self.before(request)
                    body = (b"" if api == API_VERSIONS else b"\0") + handlers[api](wire.Reader(data[11 + name_size:]), request) + b"\0"
                    request.response_bytes = len(body)
                    self.requests.append(request)
                client.sendall(struct.pack(">ii", len(body) + 4, correlation) + body)

    def api_versions(self, r, request):
        return bytes(2) + structs(struct.pack(">hhh", api, 0, version) for api, version in self.versions.items()) + NO_THROTTLE

    def cluster(self, r, request):
        brokers = (struct.pack(">i", node) + text("127.0.0.1") + struct.pack(">i", listener.getsockname()[1])
                   + (text(self.racks[node]) if node in self.racks else b"\0") + b"\0"
                   for node, listener in self.listeners.items())
        return NO_THROTTLE + NO_ERROR + b"\1" + text(CLUSTER_ID) + struct.pack(">i", 1) + structs(brokers) + struct.pack(">i", 0xFFF)

    def quorum(self, r, request):
        log = bytes(4) + NO_ERROR + struct.pack(">iiq", 3000, 1, 0) + b"\1\1"
        return NO_ERROR + structs([text("__cluster_metadata") + structs([log])]) + b"\1"

    def list_resources(self, r, request):
        return NO_THROTTLE + bytes(2) + structs(text(name) + bytes([TOPIC_RESOURCE]) for name in self.topics)

    def partitions(self, name):
        topic = self.topics[name]
        state = struct.pack(">ii", topic.replicas[0], 0) + numbers(topic.replicas + topic.adding()) + numbers(topic.replicas) + b"\1"
        return topic.each(bytes(2), state)

    def metadata(self, r, request):
        def described(name):
            topic = self.topics.get(name)
            if topic is None or topic.hidden:
                return struct.pack(">h", NOT_AUTHORIZED if topic else UNKNOWN_TOPIC) + text(name) + bytes(17) + b"\1" + bytes(4)
            return bytes(2) + text(name) + topic.id + b"\0" + self.partitions(name) + bytes(4)
        names = array_or_null(r, lambda: (r.uuid(), r.text())[1])
        assert not r.take("?"), "the request may create topics"
        if names is None:
            request.asks_for_all, names = True, [name for name, topic in self.topics.items() if not topic.hidden]
        return NO_THROTTLE + b"\1" + text(CLUSTER_ID) + struct.pack(">i", 1) + structs(map(described, names))

    def list_moves(self, r, request):
        def move(topic):
            removing = [node for node in topic.replicas if node not in topic.target]
            return numbers(topic.replicas + topic.adding()) + numbers(topic.adding()) + numbers(removing)
        r.take("i")
        asked = array_or_null(r, lambda: (r.text(), read_numbers(r)))
        request.asks_for_all = asked is None
        wanted = dict.fromkeys(self.topics) if asked is None else dict(asked)
        return NO_THROTTLE + NO_ERROR + structs(text(name) + topic.each(b"", move(topic), wanted[name])
                                                for name, topic in self.topics.items() if topic.target and name in wanted)

    def log_dirs(self, r, request):
        asked = array_or_null(r, lambda: (r.text(), read_numbers(r)))
        request.asks_for_all, request.names = asked is None, tuple(dict(asked or ()))
        wanted = dict.fromkeys(self.topics) if asked is None else dict(asked)
        logs = (text(name) + topic.each(b"", struct.pack(">qq?", topic.size if request.broker in topic.replicas else 0, 0, False), indexes)
                for name, indexes in wanted.items() if (topic := self.topics.get(name)) and request.broker in topic.replicas + topic.adding())
        directory = bytes(2) + text("/data") + structs(logs) + struct.pack(">qq", DISK_BYTES, self.free_bytes[request.broker])
        return NO_THROTTLE + bytes(2) + structs([directory])

    def describe_configs(self, r, request):
        def resource():
            kind, name, keys = r.take("b"), r.text(), [r.text() for _ in range(r.varint() - 1)]
            source = 1 if kind == TOPIC_RESOURCE else 2 if name else 3  # for a topic, for one broker, or for all brokers
            configs = (text(key) + text(value) + bytes([0, source, 0, 1, 0, 0]) for key, value in self.configs.get((kind, name), {}).items()
                       if key in keys or not keys)
            return NO_ERROR + bytes([kind]) + text(name) + structs(configs)
        return NO_THROTTLE + structs(r.array(resource))

    def alter_configs(self, r, request):
        resources = r.array(lambda: (r.take("b"), r.text(), r.array(lambda: (r.text(), r.take("b"), r.text()))))
        for kind, name, changes in [] if r.take("?") else resources:
            configs = self.configs.setdefault((kind, name), {})
            for key, operation, value in changes:
                old, given = configs.pop(key, "").split(","), (value or "").split(",")
                entries = [given, [], dict.fromkeys(old + given), [entry for entry in old if entry not in given]][operation]
                if any(entries):
                    configs[key] = ",".join(filter(None, entries))
        return NO_THROTTLE + structs(NO_ERROR + bytes([kind]) + text(name) for kind, name, _ in resources)

    def reassign(self, r, request):
        r.take("i")
        asked = r.array(lambda: (r.text(), r.array(lambda: (r.take("i"), read_numbers(r)))))
        for name, partitions in asked:
            self.topics[name].target = partitions[0][1] or None
        return NO_THROTTLE + NO_ERROR + structs(text(name) + structs(struct.pack(">i", index) + NO_ERROR for index, _ in partitions)
                                                for name, partitions in asked)
