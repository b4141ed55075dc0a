"""Three voters with the default timeouts, and metadata of every kind in large numbers. No JVM is needed."""
import concurrent.futures
import contextlib
import socket
import struct
from collections.abc import Iterable, Iterator
from typing import Any

from tests.harness import quorum, scrape, security, wire
from tests.harness.model_brokers import HEARTBEAT, ModelBrokers
from tests.harness.processes import CLUSTER_ID, free_port, wait_until
from tests.harness.stalls import no_needless_election

DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS, CREATE_TOKEN = (29, 3), (30, 3), (31, 3), (38, 2)
REASSIGN, ALTER_QUOTAS, ALTER_USERS, ENVELOPE = (45, 0), (49, 1), (51, 0), (58, 0)
ANY, TOPIC, CLUSTER, LITERAL, READ, ALLOW = 1, 2, 4, 3, 3, 3
NULL = NO_TAGS = b"\0"
TIMEOUT_S = 120
TIMEOUT = struct.pack(">i", TIMEOUT_S * 1000)
PER_REQUEST = 5000
PREFERRED_BROKER = 11
# Followers call the leader silent after 250 ms, and its next response also needs some time.
LONGEST_STEP_S = 0.2
STEPS = "hayward_step_cpu_seconds_count"


def array(items: Iterable[bytes]) -> bytes:
    """A compact array of structures."""
    encoded = [item + NO_TAGS for item in items]
    return wire.varint(len(encoded) + 1) + b"".join(encoded)


def numbers(*values: int) -> bytes:
    return wire.varint(len(values) + 1) + struct.pack(f">{len(values)}i", *values)


def request(api: tuple[int, int], *fields: bytes) -> bytes:
    return wire.frame(api, b"".join(fields) + NO_TAGS)


def forwarded(frame: bytes) -> bytes:
    """The request as a broker forwards it for the user admin."""
    principal = b"\0\0" + wire.text("User") + wire.text("admin") + b"\0" + NO_TAGS
    return request(ENVELOPE, wire.text(frame[4:]), wire.text(principal), wire.text(bytes([127, 0, 0, 1])))


def acl_filter(principal: str | None = None) -> bytes:
    return bytes([ANY]) + NULL + bytes([ANY]) + (wire.text(principal) if principal else NULL) + NULL + bytes([ANY, ANY])


def in_requests(count: int) -> list[range]:
    return [range(first, min(first + PER_REQUEST, count)) for first in range(0, count, PER_REQUEST)]


class LargeCluster:
    """The voters have an authorizer, and a second listener with SCRAM, so that they keep all logins ready for it."""

    def __init__(self, cluster: Any) -> None:
        self.http_ports: dict[int, int] = {}
        self.brokers: list[ModelBrokers] = []
        self.quorum = quorum.Quorum(cluster, None, ["hayward"] * 3, dynamic=True, settings=security.SETTINGS, make=self.make_voter)

    def make_voter(self, kind: str, folder: Any, settings: dict[str, Any], node_id: int, port: int) -> Any:
        self.http_ports[node_id] = free_port()
        listeners = f"CONTROLLER://127.0.0.1:{port},USERS://127.0.0.1:{free_port()}"
        own = {"hayward.http.listener": f"127.0.0.1:{self.http_ports[node_id]}", "listeners": listeners, "advertised.listeners": listeners,
               "controller.listener.names": "CONTROLLER,USERS", "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
               "sasl.enabled.mechanisms": "SCRAM-SHA-256", "hayward.http.topics": "all",
               "listener.name.users.scram-sha-256.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;"}
        return quorum.make(kind, folder, settings={**settings, **own}, node_id=node_id, port=port)

    def start_brokers(self, *ids: int) -> ModelBrokers:
        self.brokers.append(ModelBrokers(self.quorum.addresses, ids, CLUSTER_ID).start_and_wait())
        return self.brokers[-1]

    def stop_brokers(self) -> None:
        for brokers in self.brokers:
            brokers.stop()

    def ask(self, frame: bytes) -> bytes:
        """Asks the leader. A busy machine can cause an election at any time, and then the next leader is asked."""
        def ask_leader(told: dict[str, Any]) -> bytes:
            answer: bytes | None = wire.ask(self.quorum.nodes[told["leader"]].port, frame, TIMEOUT_S)
            assert answer is not None, self.quorum.logs()
            assert (self.quorum.describe(TIMEOUT_S) or {}).get("epoch") == told["epoch"]
            return answer
        answer: bytes = self.quorum.repeat_after_election(ask_leader)
        return answer

    def longest_steps_s(self) -> dict[int, float]:
        """The CPU time of each voter's longest step since its start. A page can be a second old, so this waits for the next."""
        def pages() -> dict[int, dict[str, float]]:
            return {node: scrape.metrics(port) for node, port in self.http_ports.items()}
        old = pages()
        wait_until("all voters have new metrics", lambda: all(page[STEPS] > old[node][STEPS] for node, page in pages().items()), TIMEOUT_S, 0.2)
        return {node: page["hayward_longest_step_cpu_seconds"] for node, page in pages().items()}

    @contextlib.contextmanager
    def keeps_its_leader(self) -> Iterator[None]:
        """An election is accepted only if the machine has stalled the leader. A long step fails even without an election."""
        with no_needless_election(self.quorum):
            yield
        longest_s = self.longest_steps_s()
        assert max(longest_s.values()) < LONGEST_STEP_S, longest_s

    def add_acls(self, count: int) -> None:
        """Three ACLs for each topic. Every tenth ACL is for the cluster, and the other shards get a copy of these."""
        def acl(i: int) -> bytes:
            resource = bytes([TOPIC]) + wire.text(f"topic-of-team-{i // 3}") if i % 10 else bytes([CLUSTER]) + wire.text("kafka-cluster")
            return resource + bytes([LITERAL]) + wire.text(f"User:application-{i}") + wire.text("*") + bytes([READ, ALLOW])
        for part in in_requests(count):
            self.ask(request(CREATE_ACLS, array(map(acl, part))))

    def add_small_topics(self, count: int) -> None:
        """Each has one partition and one config."""
        rest = struct.pack(">ih", 1, 2) + array([]) + array([wire.text("retention.ms") + wire.text("1000")])
        for first in range(0, count, 2500):
            self.ask(request(wire.CREATE_TOPICS, array(wire.text(f"small-{i}") + rest for i in range(first, first + 2500)), TIMEOUT, b"\0"))

    def add_partitions_without_preferred_leader(self, count: int) -> None:
        """Their preferred broker is fenced afterwards, and each has a reassignment that never ends. The brokers 1 to 3 must run."""
        preferred = self.start_brokers(PREFERRED_BROKER)
        replicas = array(struct.pack(">i", i) + numbers(PREFERRED_BROKER, 1) for i in range(PER_REQUEST))
        targets = array(struct.pack(">i", i) + numbers(PREFERRED_BROKER, 1, 2) for i in range(PER_REQUEST))
        for part in in_requests(count):
            name = wire.text(f"large-{part.start}")
            self.ask(request(wire.CREATE_TOPICS, array([name + struct.pack(">ih", -1, -1) + replicas + array([])]), TIMEOUT, b"\0"))
            self.ask(request(REASSIGN, TIMEOUT, array([name + targets])))
        preferred.stop()
        self.ask(request(HEARTBEAT, struct.pack(">iqq??", PREFERRED_BROKER, preferred.epochs[PREFERRED_BROKER], preferred.offset, True, False)))
        imbalanced = "kafka_controller_kafkacontroller_preferredreplicaimbalancecount"
        wait_until("the preferred broker leads nothing",
                   lambda: all(scrape.metrics(port).get(imbalanced, 0) >= count for port in self.http_ports.values()), TIMEOUT_S, 0.2)

    def add_users(self, count: int) -> None:
        """Each has a password and a quota."""
        password = b"\1" + struct.pack(">i", 4096) + wire.text(b"s" * 32) + wire.text(b"p" * 32)
        quota = array([wire.text("producer_byte_rate") + struct.pack(">d?", 1000, False)])
        for part in in_requests(count):
            names = [wire.text(f"application-{i}") for i in part]
            self.ask(request(ALTER_USERS, array([]), array(name + password for name in names)))
            self.ask(request(ALTER_QUOTAS, array(array([wire.text("user") + name]) + quota for name in names), b"\0"))

    def add_tokens(self, count: int, connections: int = 50) -> None:
        """A request creates only one token, so many connections share each commit."""
        frame, port = forwarded(request(CREATE_TOKEN, array([]), struct.pack(">q", -1))), self.quorum.leader().port

        def create(_: int) -> None:
            with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as connection:
                for _ in range(count // connections):
                    connection.sendall(frame)
                    wire.receive(connection, struct.unpack(">i", wire.receive(connection, 4))[0])
        with concurrent.futures.ThreadPoolExecutor(connections) as threads:
            list(threads.map(create, range(connections)))
