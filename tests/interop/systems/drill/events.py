"""What happens to the cluster in one round: an operator's routine work, or a fault and the manual's steps for it."""
import contextlib
import json
import os
import shutil
import signal
import time

from tests.harness import migration_guide
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.replicas import disk_flags
from tests.interop.systems.drill import audit
from tests.interop.systems.drill.judge import WIDE
from tests.interop.systems.drill.site import JAVA, RECOVERY_S, UNDER_TEST

SLOW_KBIT = 10_000  # a broker gives a fetch of metadata 2 s, and gets up to 1 MiB
GRACE_S = 30  # as long as Kubernetes waits before it kills a process
# These keep what is on the disks. Kafka itself loses records if a second replica fails beside a lost tail or disk.
CAN_COINCIDE = ("kill_broker", "kill_controller", "freeze_broker", "freeze_controller", "unplug", "isolate",
                "cut_one_way", "lose_packets")
# The other nodes can do all the work during these.
CAN_LAST = ("kill_broker", "kill_controller", "freeze_broker", "freeze_controller", "freeze_machine", "unplug", "cut_power",
            "wipe_disk")


class Events:
    """One object plays one round. A method begins its event, and leaves the end to `ending`."""

    def __init__(self, site, traffic, chance):
        self.site, self.islands, self.traffic, self.chance = site, site.islands, traffic, chance
        self.leader = site.leader()
        self.ending = contextlib.ExitStack()
        self.story, self.touched = [], set()  # the choices in words, and the ids of the nodes that were hit
        self.lost_bytes, self.has_killed_all, self.stalls = 0, False, []
        self.slow = [node for node in site.nodes if chance.random() < 0.7] if chance.random() < 0.5 else []

    def play(self, name, is_fault):
        self.slow_down_links()
        self.traffic.hurry()
        time.sleep(self.chance.uniform(0, 0.05))  # a fault should strike while records are on their way
        with self.ending:
            getattr(self, name)()
            if is_fault:
                # The longer outages outlast the brokers' sessions.
                seconds = self.chance.uniform(*self.chance.choice([(0.2, 5), (0.2, 5), (5, 15)]))
                self.story.append(f"for {seconds:.1f} s")
                time.sleep(seconds)
                if self.chance.random() < 0.3 and name in CAN_LAST and len(self.touched) == 1:
                    self.story.append("and until the applications go on")
                    self.stalls, _ = audit.wait_for_progress(self.traffic)
        self.slow_down_links()
        self.site.revive()
        self.site.wait_whole()

    def slow_down_links(self):
        """This also ends all other faults of the network."""
        self.islands.heal()
        for node in self.slow:
            self.islands.slow_down(node.node_id, SLOW_KBIT)

    def pick(self, nodes):
        """The active controller's node is the most interesting victim."""
        node, wants_leader = self.chance.choice(nodes), self.chance.random() < 0.4
        node = self.leader if wants_leader and self.leader in nodes else node
        self.story.append(f"{node.name}{' (leader)' if node is self.leader else ''}")
        self.touched.add(node.node_id)
        return node

    def shuffled(self, nodes):
        self.touched.update(node.node_id for node in nodes)
        return self.chance.sample(nodes, len(nodes))

    # Routine events.

    def stop_and_start(self, node, release):
        assert not self.site.stop([node]), f"{node.name} did not stop:\n{node.log()[-3000:]}"
        if node.is_broker and node.release is not JAVA and release is JAVA:
            checked = self.site.hayward("check", "-c", node.config)
            assert "behind its broker" not in checked.stdout, checked.stdout
        node.release = release
        node.start()
        self.site.wait_whole()

    def switch(self, voters, release):
        """The steps of the manual for a migration, an upgrade and the way back."""
        for node in self.shuffled(voters):
            if node.is_broker:
                migration_guide.follow("check-combined", NODE=node.node_id, CONTROLLERS=self.site.controllers,
                                       HAYWARD_COMMAND_CONFIG=node.config)
            else:
                self.site.follow("quorum", "may-stop", node.node_id)
            self.stop_and_start(node, release)

    def restart(self):
        node = self.pick(self.site.nodes)
        self.stop_and_start(node, node.release)

    def rolling_restart(self):
        for node in self.shuffled(self.site.nodes):
            self.stop_and_start(node, node.release)

    def whole_restart(self):
        """Pure brokers stop first, because they need a controller for that. The last combined nodes have none."""
        late = self.site.stop([node for node in self.site.nodes if not node.is_voter], GRACE_S)
        late += self.site.stop(self.site.voters, GRACE_S)
        assert all(node.is_broker for node in late), "a pure controller did not stop"
        self.story.append(f"{len(late)} killed after the grace period")
        self.has_killed_all = bool(late)
        self.start_one_by_one()

    def start_one_by_one(self):
        for node in self.shuffled(self.site.nodes):
            node.start()
            time.sleep(self.chance.choice([0, 0, 1, 3]))

    def upgrade(self):
        self.switch(self.site.voters, UNDER_TEST)

    def switch_to_java(self):
        self.site.switched = self.chance.sample(self.site.voters, self.chance.randint(1, 3))
        self.story += [node.name for node in self.site.switched]
        self.switch(self.site.switched, JAVA)

    def switch_from_java(self):
        self.switch(self.site.switched, UNDER_TEST)

    def preferred_election(self):
        """Makes one broker the preferred leader of all its partitions of the wide topic, as a balancer does."""
        broker, file = self.chance.choice(self.site.brokers), self.site.folder / "reassignment.json"
        with self.traffic.administrator.pause():
            own = {place: each for place, each in self.site.partitions().items()
                   if place[0] == WIDE and broker.node_id in each.replicas}
            moves = [{"topic": topic, "partition": partition,
                      "replicas": sorted(each.replicas, key=lambda node: node != broker.node_id)}
                     for (topic, partition), each in own.items()]
            file.write_text(json.dumps({"version": 1, "partitions": moves}))
            self.site.tool("reassign-partitions", "--execute", "--reassignment-json-file", file)
            self.site.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
            wait_until(f"{broker.name} leads all its partitions", lambda: all(
                each.leader == broker.node_id for place, each in self.site.partitions().items() if place in own), RECOVERY_S, 1)
        self.story.append(f"{sum(each.leader != broker.node_id for each in own.values())} partitions to {broker.name}")

    def drain(self):
        broker = self.chance.choice(self.site.brokers)
        self.story.append(broker.name)
        with self.traffic.administrator.pause():
            for command in ("drain", "restore", "fill"):
                self.site.follow("replicas", command, broker.node_id, "--yes", *disk_flags(broker.data, [command]))

    # Faults of processes.

    def kill_broker(self):
        self.pick(self.site.brokers).kill()

    def kill_controller(self):
        node = self.pick(self.site.voters)
        if node.alive() and node.controller_pid() != node.process.pid:
            os.kill(node.controller_pid(), signal.SIGKILL)
            self.ending.callback(node.wait_for_exit, 1)
        else:
            node.kill()

    def kill_all(self):
        for node in self.site.nodes:
            node.signal(signal.SIGKILL)
        for node in self.site.nodes:
            node.kill()
        self.has_killed_all = True
        self.ending.callback(self.start_one_by_one)

    def freeze(self, node, pid):
        def send(number):
            with contextlib.suppress(ProcessLookupError):  # a second fault has killed it
                os.kill(pid, number)
        if node.alive():
            send(signal.SIGSTOP)
            self.ending.callback(send, signal.SIGCONT)

    def freeze_broker(self):
        node = self.pick(self.site.brokers)
        self.freeze(node, node.process.pid)

    def freeze_controller(self):
        node = self.pick(self.site.voters)
        self.freeze(node, node.controller_pid())

    def freeze_machine(self):
        node = self.pick(self.site.nodes)
        self.islands.unplug(node.node_id)
        for pid in {node.process.pid, node.controller_pid()}:
            self.freeze(node, pid)

    # Faults of the network.

    def unplug(self):
        self.islands.unplug(self.pick(self.site.nodes).node_id)

    def isolate(self):
        """The applications still reach the node."""
        self.islands.isolate(self.pick(self.site.nodes).node_id)

    def cut_one_way(self):
        sender = self.pick(self.site.nodes)
        self.islands.cut(sender.node_id, self.pick([node for node in self.site.nodes if node is not sender]).node_id)

    def lose_packets(self):
        self.islands.lose(self.pick(self.site.nodes).node_id, 0.1)

    def throttle(self):
        self.islands.slow_down(self.pick(self.site.nodes).node_id)

    def two_faults(self):
        for name in sorted(self.chance.sample(CAN_COINCIDE, 2), key=CAN_COINCIDE.index):
            self.story.append(name)
            getattr(self, name)()

    # Faults of disks.

    def fill_disk(self):
        """A node may end after a failed write, and the JVM can take long for that. So it is restarted in any case."""
        node = self.pick(self.site.voters)
        node.process.allow(1)
        if node.disk:
            self.ending.enter_context(node.disk.full())
        self.ending.callback(node.kill)

    def cut_power(self):
        """Controllers sync what they acknowledge, so they may all lose their power at once."""
        is_for_all = self.chance.random() < 0.3 and not self.site.plan.is_combined
        nodes = self.shuffled(self.site.voters) if is_for_all else [self.pick(self.site.nodes)]
        for node in nodes:
            self.islands.unplug(node.node_id)
        for node in nodes:
            node.kill()
        for node in nodes:
            before = size_of_logs(node)
            if node.disk:
                node.disk.cut_power()
            self.lost_bytes += before - size_of_logs(node)
        self.story += [*(["all controllers"] if is_for_all else []), f"{self.lost_bytes} bytes lost"]

    def wipe_disk(self):
        node = self.pick(self.site.nodes)
        node.kill()
        shutil.rmtree(node.data)
        self.ending.callback(self.replace_disk, node)

    def replace_disk(self, node):
        """The steps of docs/operating/recovery.md, "Replace one voter"."""
        if not node.is_voter:
            return self.site.format(node)
        self.site.leader()
        if not self.site.plan.is_dynamic:
            return self.site.follow("quorum", "refill", "-c", node.config)
        self.site.follow("quorum", "remove", node.node_id)
        level = ".".join(self.site.plan.kafka.split(".")[:2])
        self.site.follow("format", "-t", CLUSTER_ID, "-c", node.config, "--no-initial-controllers", "--release-version", level)
        node.start()

        def has_caught_up():
            observers = self.site.quorum().get("observers", [])
            return any(each["id"] == node.node_id and each["state"] == "current" for each in observers)
        wait_until(lambda: f"{node.name} has caught up: {self.site.quorum()}", has_caught_up, RECOVERY_S, 0.5)
        self.site.follow("quorum", "add", "--config", node.config)


def size_of_logs(node):
    return sum(file.stat().st_size for file in node.data.rglob("*.log"))
