"""Three voters as production runs them: mutual TLS on the listener for brokers and voters, and the standard authorizer.

Only the voters' certificate is a super user there. `hayward load` has one certificate for its brokers and its clients, so that
principal has the ACLs of both. The benchmark's own housekeeping uses a second listener without TLS, and is never measured."""
import contextlib
import pathlib
from collections.abc import Iterator
from typing import Any

from bench.common import controllers, crowd, messages, servers, watch
from tests.harness import certificates, processes, wire

SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:CN=node,O=lab;User:ANONYMOUS", **servers.ENDLESS_LEASES,
            # The voters are paused while others are measured. An election afterwards would give Java a leader that is not warm.
            "controller.quorum.fetch.timeout.ms": 3_600_000}
PRINCIPAL, OTHER_ACLS = "User:CN=admin,O=lab", 1000
TOPIC, CLUSTER, LITERAL, PREFIXED, ALLOW = 2, 4, 3, 4, 3
CREATE, ALTER, CLUSTER_ACTION, DESCRIBE_CONFIGS = 5, 7, 9, 10
# A controller answers DescribeCluster, with which the load finds the leader, only to those who may alter the cluster.
GRANTS = ((CLUSTER, "kafka-cluster", LITERAL, CLUSTER_ACTION), (CLUSTER, "kafka-cluster", LITERAL, ALTER),
          (TOPIC, "load-", PREFIXED, CREATE), (TOPIC, "load-", PREFIXED, DESCRIBE_CONFIGS))


class Trio:
    """Has what the parts need of a single server, and stands for the leader. `port` is that without TLS."""

    def __init__(self, kind: str, members: list[Any], client_file: pathlib.Path, voters: servers.Voters | None = None) -> None:
        self.kind, self.members, self.client_file, self.voters = kind, members, client_file, voters
        self.brokers = range(20_000, 20_000)  # see warm_up.create()
        self.warm_for: set[str] = set()  # the kinds of work
        self.find_leader()

    def find_leader(self) -> None:
        if self.voters:
            self.voters.wait_caught_up(timeout=servers.LONG_S)
            leader = self.voters.active()
            self.members.sort(key=lambda member: member is not leader)
        leader = self.members[0]
        self.process, self.bootstrap, self.tls_port = leader.process, leader.bootstrap, leader.port
        self.port = self.voters.open_ports[leader.node_id] if self.voters else leader.port
        self.pids = [member.process.pid for member in self.members]
        self.follower_pids = self.pids[1:]

    def alive(self) -> bool:
        return all(member.alive() for member in self.members)

    def pause(self) -> None:
        for member in reversed(self.members):
            member.pause()

    def resume(self) -> None:
        for member in self.members:
            member.resume()
        self.find_leader()


def grant(trio: Trio, bench: controllers.Bench) -> None:
    """Java's authorizer learns of an ACL only after the response, so this waits until the last one works."""
    def error_of_creating(name: str) -> int | None:
        answer = wire.ask(trio.tls_port, wire.create_topics(name, validate_only=True), 30, tls=certificates.context(bench.admin))
        return wire.created(answer) if answer else None

    entries = (bytes([resource]) + wire.text(name) + bytes([pattern]) + wire.text(PRINCIPAL) + wire.text("*") + bytes([operation, ALLOW])
               for resource, name, pattern, operation in GRANTS)
    for answer in crowd.ask_all(trio.port, [messages.acls(range(OTHER_ACLS)), wire.frame((30, 3), messages.array(entries) + b"\0")]):
        messages.first_succeeded(answer)
    denied = 29
    processes.wait_until("the load may create its topics", lambda: error_of_creating("load-x") not in (None, denied))
    assert error_of_creating("other") == denied, "expected that the load may create only its own topics"


@contextlib.contextmanager
def running(bench: controllers.Bench, kind: str) -> Iterator[Trio]:
    """Starts the three servers. At the end of the `with` block, they are killed and their folders are deleted."""
    tls = bench.certificates
    with bench.cluster(kind) as cluster:
        if kind == "floor":
            for number in range(3):  # the leader comes last
                cluster.started.insert(0, controllers.Floor(cluster.folder / str(number), tls, cluster.started if number == 2 else ()).start())
                watch.wait_listening(cluster.started[0].port, cluster.started[0].alive)
            yield Trio(kind, cluster.started, bench.client_file)
        else:
            voters = servers.Voters(cluster, None, [kind] * 3, settings={**tls, **SETTINGS}, make=bench.make, encrypted=True)
            trio = Trio(kind, cluster.started, bench.client_file, voters)
            grant(trio, bench)
            yield trio
