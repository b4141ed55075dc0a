"""A cluster as in production: three voters and five real brokers with default timeouts, each with a network namespace, an address
and a name of its own. On loopback, an address never changes and a dead port refuses. Here, a dead machine is silent, and a
restarted node can get a new address while the brokers' JVMs remember the old one."""
import re
import time

from tests.harness import processes, quorum as quorums, scrape
from tests.harness.cluster import Cluster
from tests.harness.islands import Islands
from tests.harness.machine import Disk
from tests.harness.processes import wait_until, write_properties
from tests.harness.trio import Trio

VOTERS, BROKERS = tuple(quorums.FIRST_ID + i for i in range(3)), (1, 2, 3, 4, 5)
SPARE = 0  # a machine without a server, for example for a proxy
# Each partition has only one replica in this rack. So acks=all can go on without all of its brokers.
RACK = (1, 4, 5)
ASSIGNMENTS = [(1, 2, 3), (2, 3, 1), (3, 5, 2), (4, 3, 2), (2, 4, 3), (5, 2, 3)]
BROKER_PORT, HTTP_PORT = 9092, 9404
DETECTION = "hayward.broker.crash.detection"
JVM_CACHE_S = 30  # the default of networkaddress.cache.ttl
HEARTBEAT_AND_MARGIN_MS = 2500
# A kubelet needs this long to replace a pod, and again to notice that the new one is ready.
KUBELET_S = 2
RESTORE_S = 120


def name_of(node):
    return f"node-{node}.test"


class Broker(processes.Broker):
    def __init__(self, folder, node, inside, settings):
        self.host, self.inside = name_of(node), inside
        listeners = {"listeners": f"PLAINTEXT://:{BROKER_PORT}", "advertised.listeners": f"PLAINTEXT://{self.host}:{BROKER_PORT}"}
        super().__init__(folder, "", node, BROKER_PORT, {**listeners, **settings})

    @property
    def bootstrap(self):
        return f"{self.host}:{self.port}"

    def command(self):
        return [*self.inside, *super().command()]

    def start(self, **options):
        self.started_with = self.config.read_text()
        return super().start(**options)


class FiveBrokers(Trio):
    """Unlike those of a Trio, these brokers have Kafka's default timeouts."""

    def __init__(self, jvm, quorum, brokers):
        self.jvm, self.controller, self.brokers = jvm, quorum, brokers
        self.revive()

    def elect_preferred_leaders(self, topics):
        """Returns whether they led already."""
        if all(part["leader"] == part["replicas"][0] for topic in topics for part in self.partitions(topic).values()):
            return True
        self.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=False)
        return False


class DataCenter:
    """Exists until `cleanup` is closed. The nodes of `with_disks` get file systems of their own, which are in `disks`."""

    def __init__(self, machine, folder, cleanup, with_disks=()):
        self.machine, self.maker = machine, Cluster(folder, machine.jvm)
        self.islands = Islands((*VOTERS, *BROKERS, SPARE))
        cleanup.callback(self.islands.end)
        self.disks = {node: Disk(folder / f"disk-{node}", cleanup) for node in with_disks}
        cleanup.callback(self.maker.end)
        self.forgotten_at = 0.0  # from this time on, no JVM has an old address
        self.publish_names()

    def start(self, kind, make=quorums.make, of_brokers=None, **options):
        """`of_brokers` are further settings of the brokers, and `options` are those of a Quorum."""
        def make_voter(kind, folder, node_id, port, settings):
            own = {"listeners": f"CONTROLLER://:{port}", "hayward.http.listener": f"127.0.0.1:{HTTP_PORT}",
                   "log.dirs": self.data_folder(node_id, folder)}
            voter = make(kind, folder, node_id=node_id, port=port, settings={**settings, **own}, host=name_of(node_id),
                         inside=self.islands.inside[node_id])
            voter.data = own["log.dirs"]
            return voter
        self.quorum = quorums.Quorum(self.maker, self.machine.jvm, [kind] * 3, make=make_voter,
                                     hosts={node: name_of(node) for node in VOTERS}, **options)
        self.kafka = FiveBrokers(self.machine.jvm, self.quorum, {node: self.make_broker(node, of_brokers or {}) for node in BROKERS})
        self.servers = {**self.quorum.nodes, **self.kafka.brokers}
        return self

    def make_broker(self, node, more):
        folder = self.maker.folder / f"broker-{node}"
        settings = {**self.quorum.quorum_properties, "broker.rack": f"rack-{RACK[0] if node in RACK else node}",
                    "log.dirs": self.data_folder(node, folder), **more}
        broker = Broker(folder, node, self.islands.inside[node], settings).format(self.machine.jvm)
        broker.data = settings["log.dirs"]
        self.maker.started.append(broker)
        return broker

    def data_folder(self, node, folder):
        return (self.disks[node].folder if node in self.disks else folder) / "data"

    def configure(self, node, settings):
        """From its next start on, the broker has these settings in addition to its usual ones."""
        write_properties(self.servers[node].config, {**self.servers[node].settings, **settings})

    def publish_names(self, without=None):
        self.machine.resolve({name_of(node): host for node, host in self.islands.hosts.items() if node != without})

    # Faults.

    def power_off(self, *nodes):
        """The machines fall silent at once. When they are plugged in again, they know none of their connections."""
        for node in nodes:
            self.islands.unplug(node)
        for node in nodes:
            self.servers[node].kill()
            self.islands.reset(node, ["0.0.0.0/0"])

    def kill_with_address(self, node):
        """As in a pod, the kernel closes the connections of the process, and then the address is gone. However fast a
        controller is, its next attempt to connect gets no answer."""
        self.islands.ignore_new_connections(node)
        self.servers[node].kill()
        self.islands.unplug(node)

    def move(self, node, nameless_s=0):
        """Gives a stopped node a new address. Its name is unknown for `nameless_s`, as that of a deleted pod."""
        self.islands.move(node)
        if nameless_s:
            self.publish_names(without=node)
            time.sleep(nameless_s)
        self.publish_names()
        self.forgotten_at = time.monotonic() + JVM_CACHE_S

    def roll(self):
        """Restarts the voters like a StatefulSet without minReadySeconds: the last one first, and each at a new address."""
        for node in reversed(VOTERS):
            voter = self.servers[node]
            voter.stop()
            self.move(node, KUBELET_S)
            voter.start().wait_ready()
            if voter.is_hayward:
                wait_until(self.quorum.logs, lambda: self.islands.call(node, scrape.get, HTTP_PORT, "/readyz")[0] == 200, RESTORE_S, 0.1)
            time.sleep(KUBELET_S)

    def restore(self, topics, restart=()):
        """Ends all faults, starts what has ended, and waits for full ISRs and the preferred leaders. The brokers of `restart`,
        and those whose settings have changed, are restarted one after the other."""
        def wait_in_sync():
            for topic in topics:
                self.kafka.wait_in_sync(topic)
        self.islands.heal()
        for voter in self.quorum.nodes.values():
            if not voter.alive():
                voter.start()
        running = {node: broker for node, broker in self.kafka.brokers.items() if broker.alive()}
        self.kafka.revive()
        time.sleep(max(0.0, self.forgotten_at - time.monotonic()))
        wait_in_sync()
        for node, broker in running.items():
            if node in restart or broker.started_with != broker.config.read_text():
                self.kafka.stop(node)
                self.kafka.start(node)
                wait_in_sync()
        wait_until("the preferred replicas lead", lambda: self.kafka.elect_preferred_leaders(topics), RESTORE_S, 0.2)
        self.quorum.wait_caught_up(*VOTERS, timeout=RESTORE_S)

    # State.

    def metrics(self, voter):
        return self.islands.call(voter.node_id, scrape.metrics, HTTP_PORT)

    def watched_by(self, voter):
        return self.metrics(voter)["hayward_watched_brokers"]

    def connections_from_voters(self, broker):
        """The addresses and ports from which voters are connected to the broker's listener."""
        lines = self.islands.connections(broker, [self.islands.hosts[node] for node in VOTERS])
        return {peer for _, _, own, peer in map(str.split, lines) if own.endswith(f":{BROKER_PORT}")}

    def brokers_astray(self):
        """The running brokers that have not found the active controller. Only their kernels are asked: a broker that has
        found it uses two connections to it all the time, one for fetches and one for heartbeats."""
        leader = self.quorum.leader()

        def has_arrived(node):
            lines = self.islands.connections(node, [f"{self.islands.hosts[leader.node_id]}:{leader.port}"], "--info")
            # `ss` leaves out a time of 0.
            idle_ms = [int(found[1]) if (found := re.search(r"lastrcv:(\d+)", line)) else 0 for line in lines if "bytes_received" in line]
            return sum(ms < HEARTBEAT_AND_MARGIN_MS for ms in idle_ms) >= 2
        return [node for node, broker in self.kafka.brokers.items() if broker.alive() and not broker.frozen and not has_arrived(node)]
