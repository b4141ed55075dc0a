"""The few requests that quorum tests and benches send over plain sockets. This needs no JVM, and a frozen node does not
block the requests to other nodes."""
import base64
import selectors
import socket
import struct
import time
from collections.abc import Sequence

CREATE_TOPICS, DESCRIBE_QUORUM = (19, 7), (55, 2)
NONE, BROKER_NOT_AVAILABLE, TOPIC_EXISTS, NOT_CONTROLLER = 0, 8, 36, 41
RETRY_S = 0.005  # pause before the next request to a port that refused or closed the connection, or answered NOT_CONTROLLER


class Reader:
    """Reads Kafka's flexible encoding, as far as the responses below need it."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        value, = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(form)
        return value

    def varint(self):
        value = shift = 0
        while True:
            byte = self.take("B")
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def text(self):
        size = self.varint() - 1
        if size < 0:
            return None
        self.at += size
        return self.data[self.at - size:self.at].decode()

    def uuid(self):
        self.at += 16
        return base64.urlsafe_b64encode(self.data[self.at - 16:self.at]).decode().rstrip("=")

    def array(self, item):
        items = []
        for _ in range(self.varint() - 1):
            items.append(item())
            self.tags()
        return items

    def tags(self):
        for _ in range(self.varint()):
            self.varint()
            size = self.varint()
            self.at += size


def frame(api, body, correlation=1, client=b"hayward-tests"):
    key, version = api
    payload = struct.pack(">hhih", key, version, correlation, len(client)) + client + b"\0" + body
    return struct.pack(">i", len(payload)) + payload


def classic_frame(api, body, correlation=1, client=b"hayward-tests"):
    """Like frame(), for API versions without Kafka's flexible encoding."""
    key, version = api
    payload = struct.pack(">hhih", key, version, correlation, len(client)) + client + body
    return struct.pack(">i", len(payload)) + payload


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def varint(value):
    encoded = b""
    while value >= 0x80:
        encoded += bytes([value & 0x7F | 0x80])
        value >>= 7
    return encoded + bytes([value])


def text(value):
    """Encodes a text, or unchanged bytes, as a compact string."""
    data = value if isinstance(value, bytes) else value.encode()
    return varint(len(data) + 1) + data


def create_topics(name, partitions=1, replication_factor=1, timeout_ms=5000, correlation=1, validate_only=False):
    topic = text(name) + struct.pack(">ih", partitions, replication_factor) + b"\1\1\0"
    return frame(CREATE_TOPICS, b"\2" + topic + struct.pack(">i?", timeout_ms, validate_only) + b"\0", correlation)


def numbers(values: Sequence[int]) -> bytes:
    return varint(len(values) + 1) + struct.pack(f">{len(values)}i", *values)


def assigned_topic(name: str, assignments: Sequence[Sequence[int]]) -> bytes:
    """A CreateTopics v7 request that names the replicas of each partition."""
    partitions = b"".join(struct.pack(">i", index) + numbers(replicas) + b"\0" for index, replicas in enumerate(assignments))
    topic = text(name) + struct.pack(">ih", -1, -1) + varint(len(assignments) + 1) + partitions + b"\1\0"
    return frame(CREATE_TOPICS, b"\2" + topic + struct.pack(">i?", 5000, False) + b"\0")


def created(answer):
    """The error code of the only topic in a CreateTopics v7 response (without its size)."""
    r = Reader(answer)
    r.take("i"), r.tags(), r.take("i"), r.varint(), r.text(), r.uuid()
    return r.take("h")


def describe_quorum():
    return frame(DESCRIBE_QUORUM, b"\2" + text("__cluster_metadata") + b"\2" + struct.pack(">i", 0) + b"\0\0\0")


def described(answer):
    """A DescribeQuorum v2 response: error, leader, epoch, high_watermark, voters, observers {id: {...}}, nodes {id:
    {listener: port}}."""
    r = Reader(answer)
    r.take("i"), r.tags()
    result = {"error": r.take("h"), "leader": -1}
    r.text()

    def replica():
        return {"id": r.take("i"), "directory": r.uuid(), "end": r.take("q"), "fetched_ms": r.take("q"), "caught_up_ms": r.take("q")}

    def partition():
        r.take("i")
        result["error"] = result["error"] or r.take("h")
        r.text()
        result.update(leader=r.take("i"), epoch=r.take("i"), high_watermark=r.take("q"))
        for group in ("voters", "observers"):
            result[group] = {item["id"]: item for item in r.array(replica)}

    r.array(lambda: (r.text(), r.array(partition)))
    result["nodes"] = dict(r.array(lambda: (r.take("i"), dict(r.array(lambda: (r.text(), (r.text(), r.take("H"))))))))
    return result


def fetch(replica: int, epoch: int, offset: int, max_wait_ms: int) -> bytes:
    """A Fetch v13 of the metadata log, from a replica whose last record is of the leader's epoch."""
    partition = struct.pack(">iiqiqi", 0, epoch, offset, epoch, -1, 0) + b"\0"
    topic = (1).to_bytes(16, "big") + b"\2" + partition + b"\0"
    return frame((1, 13), struct.pack(">iiiibii", replica, max_wait_ms, 0, 1 << 20, 0, 0, -1) + b"\2" + topic + b"\1\1\0")


def metadata() -> bytes:
    """Metadata v9 for all topics."""
    return frame((3, 9), bytes(5))


def listed(answer: bytes) -> tuple[list[int], dict]:
    """The brokers in a response to metadata(), and {(topic, partition): (leader, replicas, ISR, offline replicas)}."""
    r = Reader(answer)
    r.take("i"), r.tags(), r.take("i")
    brokers = r.array(lambda: (r.take("i"), r.text(), r.take("i"), r.text())[0])
    r.text(), r.take("i")

    def partition():
        _, index, leader, _ = r.take("h"), r.take("i"), r.take("i"), r.take("i")
        return index, (leader, *([r.take("i") for _ in range(r.varint() - 1)] for _ in range(3)))

    topics = r.array(lambda: (r.take("h"), r.text(), r.take("b"), r.array(partition), r.take("i")))
    return brokers, {(topic, index): fields for _, topic, _, partitions, _ in topics for index, fields in partitions}


def reassign(topic: str, replicas: list[int]) -> bytes:
    """AlterPartitionReassignments for partition 0."""
    return frame((45, 0), struct.pack(">ib", 60_000, 2) + text(topic) + struct.pack(">bi", 2, 0) + numbers(replicas) + bytes(3))


def reassigned(answer: bytes) -> int:
    """The error of the whole request or of the only partition in a response to reassign()."""
    r = Reader(answer)
    r.take("i"), r.tags(), r.take("i")
    if error := r.take("h"):
        return error
    r.text(), r.varint(), r.text(), r.varint(), r.take("i")
    return r.take("h")


def elect_preferred(topic: str, partitions: Sequence[int]) -> bytes:
    """ElectLeaders v2."""
    return frame((43, 2), b"\0\2" + text(topic) + numbers(partitions) + struct.pack(">bib", 0, 60_000, 0))


def error_after_throttle_time(answer: bytes) -> int:
    """The error of the whole request in a response to Fetch or BrokerHeartbeat."""
    return int.from_bytes(answer[9:11], "big", signed=True)


def receive(s, size):
    data = b""
    while len(data) < size:
        more = s.recv(size - len(data))
        if not more:
            raise ConnectionError("closed")
        data += more
    return data


def ask(port, request, timeout_s=2.0, host="127.0.0.1", tls=None):
    """Sends one request over a new connection. Returns the response without its size, or None if no response arrived in
    time. `tls` is an ssl.SSLContext, or None."""
    try:
        with socket.create_connection((host, port), timeout=timeout_s) as plain, \
                (tls.wrap_socket(plain) if tls else plain) as s:
            s.settimeout(timeout_s)
            s.sendall(request)
            return receive(s, struct.unpack(">i", receive(s, 4))[0])
    except OSError:
        return None


class Port:
    """One connection with at most one request in flight. Its methods never block."""

    def __init__(self, host, port):
        self.address, self.socket, self.data, self.waits, self.next_s, self.request = (host, port), None, b"", False, 0.0, None

    def close(self, selector):
        if self.socket:
            selector.unregister(self.socket)
            self.socket.close()
        self.socket, self.data, self.waits, self.next_s = None, b"", False, time.monotonic() + RETRY_S

    def send(self, selector, request):
        """Sends the request, and connects first if necessary. If the connection is not established immediately, which
        happens only outside loopback, nothing is sent, and the caller must try again later."""
        try:
            if not self.socket:
                self.socket = socket.socket()
                self.socket.setblocking(False)
                self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                selector.register(self.socket, selectors.EVENT_READ, self)
                self.socket.connect_ex(self.address)
            self.socket.send(request)
            self.waits = True
        except BlockingIOError:
            self.next_s = time.monotonic() + RETRY_S
        except OSError:
            self.close(selector)

    def receive(self):
        """A complete response, or None if a part is missing. Raises OSError if the connection was closed."""
        more = self.socket.recv(1 << 16)
        if not more:
            raise ConnectionError("closed")
        self.data += more
        if len(self.data) < 4 or len(self.data) < 4 + struct.unpack(">i", self.data[:4])[0]:
            return None
        answer, self.data, self.waits = self.data[4:], b"", False
        return answer


class Creator:
    """Creates topics through the first port that accepts the request. All ports are asked at the same time, again and
    again. The list `acknowledged` has the created topics. At least one broker must be unfenced."""

    def __init__(self, addresses, prefix="t"):
        self.ports = [Port(host, port) for host, port in addresses]
        self.selector, self.prefix, self.count, self.acknowledged = selectors.DefaultSelector(), prefix, 0, []
        self.names = {}

    def add(self, address):
        """Adds a (host, port) to ask; may be called from any thread."""
        self.ports = [*self.ports, Port(*address)]

    def create(self, timeout_s=60.0):
        """Tries until one more topic is acknowledged; returns the (host, port) that acknowledged it. Raises
        TimeoutError."""
        deadline = time.monotonic() + timeout_s
        last = None
        while time.monotonic() < deadline:
            for port in self.ports:
                if not port.waits and time.monotonic() >= port.next_s:
                    self.count += 1
                    self.names[port] = f"{self.prefix}-{self.count}"
                    port.send(self.selector, create_topics(self.names[port], correlation=self.count))
            for key, _ in self.selector.select(RETRY_S / 2):
                port = key.data
                try:
                    answer = port.receive()
                except OSError:
                    port.close(self.selector)
                    continue
                if answer is None:
                    continue
                last = created(answer)
                if last == NONE:
                    self.acknowledged.append(self.names[port])
                    return port.address
                port.next_s = time.monotonic() + RETRY_S
        raise TimeoutError(f"no topic was created within {timeout_s} s; last error {last}")

    def receive_remaining_responses(self, timeout_s=5.0):
        """Waits for the outstanding responses of an earlier create()."""
        deadline = time.monotonic() + timeout_s
        while any(p.waits for p in self.ports) and time.monotonic() < deadline:
            for key, _ in self.selector.select(0.05):
                try:
                    answer = key.data.receive()
                    if answer is not None and created(answer) == NONE:
                        self.acknowledged.append(self.names[key.data])
                except OSError:
                    key.data.close(self.selector)

    def close(self):
        for port in self.ports:
            port.close(self.selector)
        self.selector.close()


def batch_of_one(offset, epoch, value):
    """A batch with one record, in Kafka's format."""
    record = b"\0\0\0\1" + bytes([len(value) * 2]) + value + b"\0"
    record = bytes([len(record) * 2]) + record
    body = struct.pack(">hiqqqhii", 0, 0, 0, 0, -1, -1, -1, 1) + record
    return struct.pack(">qiibI", offset, len(body) + 9, epoch, 2, crc32c(body)) + body
