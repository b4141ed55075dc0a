"""A quorum of Hayward's and Java's controllers in any combination. Each node can be replaced by a controller of another
kind, which continues with the same id and directory.

A kind is "hayward", "java" (4.4.0), or for example "java-4.0.2". With HAYWARD_TEST_CONTROLLER=java, a Java controller
runs in place of every Hayward node. If a test also fails with Java controllers, the test is wrong, or Hayward is better
than Java on purpose.
"""
import base64
import os
import subprocess
import time
import uuid

from tests.harness import kafka_jars, processes, wire
from tests.harness.jvm import TOOLS
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until
from tests.harness.stalls import repeat_after_stall

FIRST_ID = 3001
FAST_FAILOVER = "hayward.quorum.fast.failover"


def directory_id():
    """A random directory id as Kafka creates them: the first character is never a dash."""
    while (text := base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")).startswith("-"):
        pass
    return text


def fencings(records, since=0):
    """The ids of all brokers that changed from unfenced to fenced from offset `since` on. Hayward and Java can
    also fence a broker that is already fenced. The record of this changes nothing, so it does not count."""
    unfenced, found = set(), []
    for record in records:
        broker, fenced = record["data"].get("brokerId"), record["data"].get("fenced")
        if record["type"] == "RegisterBrokerRecord":
            unfenced.discard(broker)
        elif record["type"] == "BrokerRegistrationChangeRecord" and fenced == -1:
            unfenced.add(broker)
        elif record["type"] == "BrokerRegistrationChangeRecord" and fenced == 1 and broker in unfenced:
            unfenced.discard(broker)
            found += [broker] if record["offset"] >= since else []
    return found


def make(kind, folder, **options):
    """Returns a controller of this kind. It is neither formatted nor started."""
    if kind == "hayward" and os.environ.get("HAYWARD_TEST_CONTROLLER") == "java":
        kind = "java"
    if kind == "hayward":
        return processes.Hayward(folder, **options)
    return processes.JavaController(folder, version=kind.partition("-")[2] or kafka_jars.DEFAULT_VERSION, **options)


class Quorum:
    """Controllers with the ids 3001, 3002, ...; `nodes` has them by id. The voters are set in controller.quorum.voters
    (kraft.version 0) or, with `dynamic`, by the format command (kraft.version 1). `format_flags` are passed to every format
    command. With `encrypted`, `settings` must have certificates: the nodes use TLS among themselves and for brokers, and
    have a second listener without TLS for this object's own requests."""

    def __init__(self, cluster, jvm, kinds, dynamic=False, settings=None, format_flags=(), start=True, make=make, hosts=None,
                 encrypted=False):
        self.cluster, self.jvm, self.make, self.dynamic = cluster, jvm, make, dynamic
        self.extra, self.format_flags = settings or {}, format_flags
        self.folder = cluster.folder
        ids = [FIRST_ID + i for i in range(len(kinds))]
        self.hosts = hosts or {}
        self.ports = {node: free_port() for node in ids}
        self.open_ports = {node: free_port() for node in ids} if encrypted else self.ports
        self.directories = {node: directory_id() for node in ids}
        self.voters = list(ids)
        self.nodes = {}
        for node, kind in zip(ids, kinds):
            self.nodes[node] = self.new(node, kind)
            flags = ("--initial-controllers", self.initial_controllers()) if dynamic else ()
            self.format(self.nodes[node], *flags)
        if start:
            self.start()

    def start(self, *nodes):
        chosen = [self.nodes[n] for n in nodes] or list(self.nodes.values())
        for node in chosen:
            node.start()
        for node in chosen:
            node.wait_ready()
        return self

    # Parts.

    def host(self, node):
        return self.hosts.get(node, "127.0.0.1")

    def address(self, node):
        return f"{self.host(node)}:{self.ports[node]}"

    @property
    def addresses(self):
        """The (host, port) pairs at which the nodes accept requests without TLS."""
        return [(self.host(n), port) for n, port in self.open_ports.items()]

    def initial_controllers(self):
        return ",".join(f"{n}@{self.address(n)}:{self.directories[n]}" for n in self.voters)

    @property
    def quorum_properties(self):
        """The properties with which controllers and brokers find the quorum. If controllers have
        controller.quorum.voters, brokers need this property too, because they take the leader's address from it."""
        if self.dynamic:
            return {"controller.quorum.bootstrap.servers": self.bootstrap}
        static = ",".join(f"{n}@{self.address(n)}" for n in self.voters)
        return {"controller.quorum.voters": static, "controller.quorum.bootstrap.servers": ""}

    @property
    def bootstrap(self):
        return ",".join(self.address(n) for n in self.ports)

    def new(self, node, kind):
        process = self.make(kind, self.folder / f"controller-{node}", port=self.ports[node], node_id=node,
                            settings={**self.quorum_properties, **self.extra, **self.listeners(node)})
        process.kind = kind
        self.cluster.started.append(process)
        return process

    def listeners(self, node):
        if self.open_ports is self.ports:
            return {}
        both = f"CONTROLLER://{self.address(node)},OPEN://{self.host(node)}:{self.open_ports[node]}"
        return {"listeners": both, "advertised.listeners": both, "controller.listener.names": "CONTROLLER,OPEN",
                "listener.security.protocol.map": "CONTROLLER:SSL,OPEN:PLAINTEXT,PLAINTEXT:PLAINTEXT"}

    def format(self, process, *flags):
        arguments = ["format", "-t", CLUSTER_ID, "-c", str(process.config), *flags, *self.format_flags]
        if isinstance(process, processes.Hayward):
            subprocess.run([str(HAYWARD), *arguments], check=True, capture_output=True)
        elif process.version == kafka_jars.DEFAULT_VERSION:
            self.jvm.tool("storage", *arguments)
        else:
            subprocess.run(kafka_jars.java(TOOLS["storage"], *arguments, version=process.version), check=True, capture_output=True, timeout=120)

    def replace(self, node, kind, timeout=60):
        """Stops the node and starts a controller of the given kind with the same id and directory. Returns when the new
        controller has caught up."""
        old = self.nodes[node]
        if old.alive():
            old.stop()
        self.nodes[node] = self.new(node, kind)
        started_ms = time.time() * 1000
        self.start(node)

        def has_fetched():  # until then, the leader reports how far the old process has come
            told = self.describe()
            replica = told and {**told["observers"], **told["voters"]}.get(node)
            return replica and replica["fetched_ms"] >= started_ms
        wait_until(lambda: f"{node} fetches: {self.describe()} {self.logs()}", has_fetched, timeout, 0.05)
        self.wait_caught_up(timeout=timeout)
        return self.nodes[node]

    def prepare(self, kind):
        """A new controller with its configuration. It is neither formatted nor started. Only for dynamic quorums."""
        node = max(self.ports) + 1
        self.ports[node] = free_port()
        self.nodes[node] = self.new(node, kind)
        return self.nodes[node]

    def join(self, kind):
        """A new controller that is formatted without voters and started. It is an observer until it is added as a
        voter."""
        node = self.prepare(kind).node_id
        self.format(self.nodes[node], "--no-initial-controllers")
        self.read_directory(node)
        self.start(node)

        def known():  # the leader lists the node as an observer, or as a voter if it has joined automatically
            told = self.describe()
            return told and (node in told["observers"] or node in told["voters"])
        wait_until(f"{node} is an observer", known, 60)
        return self.nodes[node]

    def read_directory(self, node):
        text = (self.nodes[node].data / "meta.properties").read_text()
        self.directories[node] = dict(line.split("=", 1) for line in text.splitlines() if "=" in line)["directory.id"]

    def turn_dynamic(self):
        """Call this when kraft.version has become 1: nodes that start later find the quorum by its bootstrap servers."""
        self.dynamic = True
        for node in self.voters:
            self.read_directory(node)

    # State.

    def living(self):
        return {n: p for n, p in self.nodes.items() if p.alive()}

    def describe(self, timeout_s=2.0):
        """The leader's description of the quorum (see wire.described). If several nodes claim to lead, the one with
        the highest epoch counts."""
        answers = [wire.ask(self.open_ports[n], wire.describe_quorum(), timeout_s, self.host(n))
                   for n in self.living() if not self.nodes[n].frozen]
        found = [d for d in map(wire.described, filter(None, answers)) if d["error"] == 0]
        return max(found, key=lambda d: d["epoch"], default=None)

    def leader(self, timeout=60):
        """The process that leads."""
        def leads():
            told = self.describe()
            return told and self.nodes.get(told["leader"])
        return wait_until(lambda: f"somebody leads; {self.logs()}", leads, timeout)

    def wait_caught_up(self, *nodes, timeout=60):
        """Waits until all running voters (or `nodes`) have the leader's whole log."""
        def caught_up():
            told = self.describe()
            if not told:
                return False
            replicas = {**told["observers"], **told["voters"]}
            wanted = nodes or [n for n in self.living() if n in told["voters"]]
            return all(n in replicas and replicas[n]["end"] >= told["high_watermark"] > 0 for n in wanted) and told
        return wait_until(lambda: f"all have caught up: {self.describe()} {self.logs()}", caught_up, timeout, 0.05)

    def logs(self, size=800):
        return "\n".join(f"--- {p.name} {n}{'' if p.alive() else ' (ended)'}: {p.log()[-size:]}" for n, p in self.nodes.items())

    # On a busy machine, a leader can be stalled and rightly replaced at any moment.

    def repeat_after_election(self, action):
        """Calls `action` with the leader's description of the quorum, by repeat_after_stall(). Besides the stall, a repeat
        needs an election in the meantime."""
        told = []

        def with_description():
            told.append(self.wait_caught_up())
            return action(told[-1])
        return repeat_after_stall(with_description, self.nodes.values(),
                                  only_if=lambda _: told and self.wait_caught_up()["epoch"] != told[-1]["epoch"])

    def change_voter(self, node, command):
        """Calls `command`, which adds or removes the voter `node`, and asserts its own success. A leader that is replaced
        meanwhile answers with an error, whether it has made the change or not."""
        was_voter = node in self.wait_caught_up()["voters"]

        def change(told):
            if (node in told["voters"]) == was_voter:
                command()
        self.repeat_after_election(change)

    # Faults.

    def creator(self, prefix="t"):
        return wire.Creator(self.addresses, prefix)

    def make_lead(self, node, creator, timeout=60):
        """Makes `node` the leader of a quorum with three voters. Pauses the other follower while topics are committed.
        That follower then lacks the records of these topics, so it cannot win the election after the leader is killed.
        Finally, starts the old leader again. All this is repeated if a stall has caused an election in between."""
        assert len(self.voters) == 3, "of three voters"

        def elect():
            leader = self.wait_caught_up(timeout=timeout)["leader"]
            if leader == node:
                return self.nodes[node]
            other, = (self.nodes[n] for n in self.voters if n not in (node, leader))
            other.pause()
            # At least one topic must be committed after the pause. The first response may belong to an earlier request,
            # whose topic was committed before the pause. So create several topics.
            for _ in range(3):
                creator.create(timeout)
            self.nodes[leader].kill()
            other.resume()
            self.leader(timeout)
            self.start(leader)
            told = self.wait_caught_up(timeout=timeout)
            assert told["leader"] == node, f"{node} does not become the leader, or does not stay: {told} {self.logs()}"
            return self.nodes[node]
        return repeat_after_stall(elect, self.nodes.values())

    # Logs.

    def records(self, jvm, type=None):
        """The leader's records; see MetadataReplica.records(). The followers can commit a record before the leader has
        written it, so this waits until the leader's files have all that is committed now."""
        committed = wait_until(self.logs, self.describe)["high_watermark"]
        records = self.history(jvm, self.leader(), committed).values()
        return [r for r in records if type is None or r["type"] == type]

    def leaders(self, after_epoch):
        """The ids of the leaders of all later epochs that are in the log, in their order."""
        self.wait_caught_up()
        return [r["data"]["leaderId"] for r in self.records(self.jvm, "LEADER_CHANGE") if r["epoch"] > after_epoch]

    def history(self, jvm, process, end):
        """The records of a process by their offsets. If it runs, waits until its log reaches `end`, because observers
        and brokers get a record only some time after its commit."""
        history = {}

        def is_complete():
            history.clear()
            history.update((r["offset"], r) for r in process.records(jvm))
            return max(history, default=end) >= end - 1 or not process.alive() or process.frozen
        wait_until(lambda: f"the log of {process.node_id} reaches {end}, not {max(history)}", is_complete, 60, 0.5)
        return history

    def check_logs(self, acknowledged=(), up_to=None, observers=()):
        """Checks that the logs of all nodes and `observers` (brokers) have the same records up to the high watermark.
        The processes can continue to run during the check. A log that begins with a snapshot is compared from the
        snapshot's end on. If at least one log begins at offset 0, also checks that it has each acknowledged topic.
        Returns the number of compared offsets."""
        high_watermark = up_to if up_to is not None else self.wait_caught_up()["high_watermark"]
        histories = {p.node_id: self.history(self.jvm, p, high_watermark) for p in (*self.nodes.values(), *observers)}
        reference = min(histories.values(), key=lambda h: min(h, default=high_watermark))
        compared = 0
        for node, history in histories.items():
            if history is reference:
                continue
            offsets = range(min(history, default=high_watermark), high_watermark)
            for offset in offsets:
                assert history.get(offset) == reference.get(offset), \
                    f"offset {offset} of {high_watermark} in {node}: {history.get(offset)} instead of {reference.get(offset)}"
            compared += len(offsets)
        if min(reference, default=0) == 0:
            names = {r["data"]["name"] for r in reference.values() if r["type"] == "TopicRecord"}
            lost = [name for name in acknowledged if name not in names]
            assert not lost, f"{len(lost)} of {len(acknowledged)} acknowledged topics are in no log: {lost[:5]}"
        return compared
