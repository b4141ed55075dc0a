"""Three voters and four brokers on machines with their own networks and disks, and what an operator does with them."""
import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import signal
import subprocess

from tests.harness import certificates, kafka_jars, last_release, wire
from tests.harness.cluster import Cluster
from tests.harness.combined import children_of, command_of_step, write_start_script
from tests.harness.islands import Islands
from tests.harness.jvm import Jvm
from tests.harness.machine import HAS_DISKS, Disk
from tests.harness.other_systems import run
from tests.harness.processes import CLUSTER_ID, HAYWARD, MetadataReplica, java_command, wait_until, write_properties
from tests.harness.quorum import directory_id

BROKERS, CONTROLLERS = (1, 2, 3, 4), (11, 12, 13)
BROKER_PORT, CONTROLLER_PORT = 9092, 9093
REPLICAS = 3
# All else has Kafka's defaults. With 50 partitions each, the internal topics would take much of a small machine's time.
SETTINGS = {"default.replication.factor": REPLICAS, "min.insync.replicas": 2,
            "offsets.topic.num.partitions": 8, "transaction.state.log.num.partitions": 8}
RECOVERY_S = 240  # seven JVMs may start on two busy cores

Partition = collections.namedtuple("Partition", "leader replicas in_sync offline")


@dataclasses.dataclass(frozen=True)
class Release:
    program: pathlib.Path
    archive: pathlib.Path  # it has the folder `combined`


JAVA = None
UNDER_TEST = JAVA if os.environ.get("HAYWARD_TEST_CONTROLLER") == "java" else Release(HAYWARD, HAYWARD.parent)


def unpack_last_release(folder):
    run("dpkg-deb", "--extract", last_release.files() / "hayward.deb", folder)
    return Release(folder / "usr/bin/hayward", folder / "usr/lib/hayward")


class Node(MetadataReplica):
    """`release` is the controller with which a voter starts the next time. `disk` is None without loop devices."""

    def __init__(self, site, node_id, folder, disk):
        super().__init__(f"node-{node_id}", folder)
        self.node_id, self.version, self.disk = node_id, site.plan.kafka, disk
        self.is_voter, self.is_broker = node_id in site.voter_ids, node_id in BROKERS
        self.host, self.inside = site.islands.hosts[node_id], site.islands.inside[node_id]
        self.data, self.config = folder / "disk/data", folder / "server.properties"
        self.release = site.first_release if self.is_voter else JAVA

    @property
    def is_hayward(self):
        return self.release is not JAVA and not self.is_broker

    def command(self):
        java = java_command(self.folder, self.version, self.config)
        if self.release is JAVA:
            return [*self.inside, *java]
        if not self.is_broker:
            return [*self.inside, str(self.release.program), "run", "-c", str(self.config)]
        write_start_script(self.folder, java[1:-1])
        return [*self.inside, *command_of_step("start-combined", ARCHIVE=self.release.archive, KAFKA=self.folder,
                                               CONFIG=self.config)]

    def controller_pid(self):
        """The child of a combined node, or else the node's only process."""
        return next(iter(children_of(self.process.pid)), self.process.pid) if self.is_broker else self.process.pid

    def kill(self):
        """Also waits for the child, which the kernel kills a moment after its JVM."""
        pids = children_of(self.process.pid) if self.alive() else []
        super().kill()
        wait_until(f"{pids} have ended", lambda: not any(map(is_running, pids)))


def is_running(pid):
    with contextlib.suppress(OSError):
        return "(zombie)" not in pathlib.Path(f"/proc/{pid}/status").read_text()


def expect_alive(nodes):
    """A node that has ended by itself fails the drill."""
    for node in nodes:
        assert node.alive(), f"{node.name} has ended with {node.process.returncode}:\n{node.log()[-3000:]}"


class Site:
    """Exists until `cleanup` is closed. The caller must be root in namespaces of its own."""

    def __init__(self, plan, folder, cleanup):
        self.plan, self.folder = plan, folder
        self.voter_ids = BROKERS[:3] if plan.is_combined else CONTROLLERS
        is_old = plan.begins_with_upgrade and UNDER_TEST is not JAVA
        self.first_release = unpack_last_release(folder / "last-release") if is_old else UNDER_TEST
        self.jvm = Jvm(plan.kafka)
        cleanup.callback(self.jvm.stop)
        self.islands = Islands(sorted({*BROKERS, *self.voter_ids}))
        cleanup.callback(self.islands.end)
        self.nodes = [self.make_node(node_id, folder / f"node-{node_id}", cleanup) for node_id in self.islands.hosts]
        cluster = Cluster(folder, self.jvm)
        cluster.started = self.nodes
        cleanup.callback(cluster.end)
        self.voters = [node for node in self.nodes if node.is_voter]
        self.brokers = [node for node in self.nodes if node.is_broker]
        self.switched = []  # the voters that a round has switched to Java
        self.bootstrap = ",".join(f"{node.host}:{BROKER_PORT}" for node in self.brokers)
        self.controllers = ",".join(f"{node.host}:{CONTROLLER_PORT}" for node in self.voters)
        self.configure()

    def make_node(self, node_id, folder, cleanup):
        size = "1G" if node_id in BROKERS else "256M"
        return Node(self, node_id, folder, Disk(folder / "disk", cleanup, size) if HAS_DISKS else None)

    def configure(self):
        protocol, self.trust, self.client_settings, keys = "PLAINTEXT", None, {}, {}
        if self.plan.has_tls:
            authority = certificates.Authority(self.folder / "keys")
            store = authority.sign("node", names=",".join(f"IP:{node.host}" for node in self.nodes))
            protocol, self.trust, keys = "SSL", authority.trust, certificates.tls(store, authority.trust)
            self.client_settings = {"security.protocol": protocol, **keys}
            keys["listener.name.controller.ssl.client.auth"] = "required"
        self.tls = certificates.context(None) if self.trust else None
        self.client_file = self.folder / "client.properties"
        write_properties(self.client_file, self.client_settings)
        voters = {node: f"{node.node_id}@{node.host}:{CONTROLLER_PORT}" for node in self.voters}
        quorum, flags = {"controller.quorum.voters": ",".join(voters.values())}, []
        if self.plan.is_dynamic:
            quorum = {"controller.quorum.bootstrap.servers": self.controllers}
            flags = ["--initial-controllers", ",".join(f"{voter}:{directory_id()}" for voter in voters.values())]
        for node in self.nodes:
            listeners = {"broker": f"CLIENT://{node.host}:{BROKER_PORT}"} if node.is_broker else {}
            listeners |= {"controller": f"CONTROLLER://{node.host}:{CONTROLLER_PORT}"} if node.is_voter else {}
            write_properties(node.config, {
                "node.id": node.node_id, "process.roles": ",".join(listeners), "log.dirs": node.data,
                "listeners": ",".join(listeners.values()), "advertised.listeners": ",".join(listeners.values()),
                "controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "CLIENT",
                "listener.security.protocol.map": f"CONTROLLER:{protocol},CLIENT:{protocol}",
                **SETTINGS, **quorum, **keys})
            self.format(node, *(flags if node.is_voter else []))

    # Commands.

    def format(self, node, *flags):
        self.jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", node.config, *flags)
        run("sync", "--file-system", node.data)

    def format_new_disk(self, node):
        if node.is_voter and self.plan.is_dynamic:
            level = ".".join(self.plan.kafka.split(".")[:2])
            self.follow("format", "-t", CLUSTER_ID, "-c", node.config, "--no-initial-controllers", "--release-version", level)
        else:
            self.format(node)

    def hayward(self, *arguments):
        variables = {"HAYWARD_CONTROLLER": self.controllers, "HAYWARD_BOOTSTRAP_SERVER": self.bootstrap,
                     "HAYWARD_COMMAND_CONFIG": str(self.client_file)}
        return subprocess.run([HAYWARD, *map(str, arguments)], env={**os.environ, **variables}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=900)

    def follow(self, *arguments):
        """Runs a command of the manual, which must succeed at the first try."""
        done = self.hayward(*arguments)
        assert done.returncode == 0, f"hayward {' '.join(map(str, arguments))}: {done.stdout[-2000:]}{done.stderr[-2000:]}"

    def tool(self, name, *arguments, check=True):
        flag = "--admin.config" if name == "leader-election" and self.plan.kafka == kafka_jars.OLDEST else "--command-config"
        return self.jvm.tool(name, "--bootstrap-server", self.bootstrap, flag, self.client_file, *arguments, check=check)

    def end_hanging_transactions(self, topic, partition):
        """The steps of docs/operating/replicas.md. The producer's next transaction can end one first, so the abort may fail."""
        place = "--topic", topic, "--partition", partition
        listed = self.tool("transactions", "find-hanging", *place, "--max-transaction-timeout", 0).out
        for words in map(str.split, listed.splitlines()):
            if words[:1] == [topic]:
                self.tool("transactions", "abort", *place, "--start-offset", words[5], check=False)

    # State.

    def quorum(self):
        """The JSON of `hayward quorum status`, or {} without a leader."""
        done = self.hayward("quorum", "status", "--json", "--history", 0, "--timeout-ms", 3000)
        return json.loads(done.stdout) if done.returncode in (0, 1) else {}

    def led_quorum(self):
        return wait_until("the quorum has a leader", self.quorum, RECOVERY_S, 0.2)

    def leader(self):
        leader = self.led_quorum()["leader"]
        return next(node for node in self.voters if node.node_id == leader)

    def ask_for_partitions(self, broker, running=BROKERS):
        """What one broker tells clients about each place, or None if it does not answer, or lists other brokers than `running`."""
        answer = wire.ask(BROKER_PORT, wire.metadata(), 2, broker.host, self.tls)
        brokers, partitions = wire.listed(answer) if answer else ([], {})
        return {place: Partition(*each) for place, each in partitions.items()} if set(brokers) == set(running) else None

    def partitions(self):
        return wait_until("the partitions are listed", lambda: self.ask_for_partitions(self.brokers[0]), RECOVERY_S, 0.5)

    def trouble(self, is_settled):
        """Why the cluster is not whole, or None."""
        expect_alive(self.nodes)
        views = []
        for broker in sorted(self.brokers, key=lambda node: -node.process.pid):  # the youngest is usually the last
            views.append(self.ask_for_partitions(broker))
            if views[-1] is None:
                return f"{broker.name} does not list all brokers"
            if behind := [(place, each) for place, each in views[-1].items() if len(each.in_sync) < REPLICAS]:
                return f"{broker.name} lists {len(behind)} partitions that are not in sync, such as {behind[0]}"
            if is_settled and not (views[-1] == views[0] and is_settled(views[0])):
                return f"{broker.name} differs from another broker, or a change of a topic has not ended"
        quorum = self.quorum()
        return None if quorum.get("healthy") else f"the quorum is not healthy: {quorum}"

    def wait_whole(self, is_settled=None):
        """With `is_settled`, all brokers must list the same partitions, and that function must accept them."""
        wait_until(lambda: self.trouble(is_settled), lambda: not self.trouble(is_settled), RECOVERY_S, 0.7)
        for node in self.voters:
            has_child = node.controller_pid() != node.process.pid
            assert has_child == (node.is_broker and node.release is not JAVA), f"{node.name} runs the wrong controller"

    def wait_current(self, nodes, role):
        """`role` is "voters" or "observers"."""
        def have_caught_up():
            return {node.node_id for node in nodes} <= {each["id"] for each in self.quorum().get(role, []) if each["state"] in ("leader", "current")}
        wait_until(lambda: f"{[node.name for node in nodes]} have caught up: {self.quorum()}", have_caught_up, RECOVERY_S, 0.5)

    def wait_serving(self, nodes):
        """Waits until the brokers among these nodes list each other, and no others. A new process of a broker answers
        only when it has been unfenced."""
        brokers = [node for node in nodes if node.is_broker]
        silent, ids = list(brokers), [node.node_id for node in brokers]

        def all_answer():
            expect_alive(nodes)
            while silent and self.ask_for_partitions(silent[0], ids):
                silent.pop(0)
            return not silent
        wait_until(lambda: f"{silent[0].name} lists the brokers {ids}", all_answer, RECOVERY_S, 0.5)

    # Processes.

    def revive(self):
        for node in self.nodes:
            if not node.alive():
                node.start()

    def stop(self, nodes, patience_s=RECOVERY_S):
        """Returns the nodes that had to be killed. A broker that is the last to stop waits in vain for a controller."""
        for node in nodes:
            node.signal(signal.SIGTERM)
        with contextlib.suppress(AssertionError):
            wait_until("all have ended", lambda: not any(node.alive() for node in nodes), patience_s, 0.1)
        late = [node for node in nodes if node.alive()]
        for node in nodes:
            node.kill()
        return late
