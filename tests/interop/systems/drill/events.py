"""What happens to the cluster in one round: an operator's routine work, or a fault and the manual's steps for it."""
import contextlib
import json
import os
import shutil
import signal
import time

from tests.harness import migration_guide
from tests.harness.processes import wait_until
from tests.harness.replicas import disk_flags
from tests.interop.systems.drill import audit
from tests.interop.systems.drill.burst import Burst
from tests.interop.systems.drill.judge import ACKS_1, ACKS_ALL, BURSTS, WIDE, History
from tests.interop.systems.drill.plan import PROXY_RESTARTS, TIMED_FAULTS
from tests.interop.systems.drill.sidecar import Sidecar
from tests.interop.systems.drill.site import JAVA, RECOVERY_S, UNDER_TEST

SLOW_KBIT = 10_000  # a broker gives a fetch of metadata 2 s, and gets up to 1 MiB
GRACE_S = 30  # as long as Kubernetes waits before it kills a process
SPREAD_S = 1.5  # between the first and the last node of an outage
FLICKER_S = 30  # with a session after it, this is less than the minute in which a broker must register
TORN_BYTES = 10  # what is left of the first batch of a lost tail
# These keep what is on the disks. The outages combine a lost tail or disk with other failures.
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
        self.wiped, self.shortened = "", None  # see known_faults.Signs
        self.burst, self.elected = History([ACKS_1, ACKS_ALL]), 0
        self.slow = [node for node in site.nodes if chance.random() < 0.7] if chance.random() < 0.5 else []

    def play(self, name):
        if name in PROXY_RESTARTS:  # the proxy must be the only trouble
            self.slow = []
        self.slow_down_links()
        self.traffic.hurry()
        time.sleep(self.chance.uniform(0, 0.05))  # a fault should strike while records are on their way
        with self.ending:
            getattr(self, name)()
            if name in TIMED_FAULTS:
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
                migration_guide.follow("check", NODE=node.node_id, CONTROLLERS=self.site.controllers,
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
        self.wipe(node)
        self.ending.callback(self.replace_disk, node)

    def wipe(self, node):
        shutil.rmtree(node.data)
        self.wiped = node.name

    def replace_disk(self, node):
        """The steps of docs/operating/recovery.md, "Replace one voter"."""
        if not node.is_voter:
            return self.site.format(node)
        self.site.leader()
        if not self.site.plan.is_dynamic:
            return self.site.follow("quorum", "refill", "-c", node.config)
        self.site.follow("quorum", "remove", node.node_id)
        if not node.alive():
            self.site.format_new_disk(node)
            node.start()
        self.site.wait_current([node], "observers")
        self.site.follow("quorum", "add", "--config", node.config)

    # Outages: all nodes fail, and one of them does not get all its data back.

    def kill_all_and_wipe_disk(self):
        self.fail_all_and_wipe_disk(has_power=True)

    def black_out_and_wipe_disk(self):
        self.fail_all_and_wipe_disk(has_power=False)

    def kill_all_and_lose_tail(self):
        self.fail_all_and_lose_tail(has_power=True)

    def black_out_and_lose_tail(self):
        self.fail_all_and_lose_tail(has_power=False)

    def fail_all_and_wipe_disk(self, has_power):
        """The victim is usually the leader of some partitions, because those are in danger. If it is late, it gets the steps of the
        manual. Otherwise it is formatted and started with the others, and a dynamic quorum replaces its voter afterwards."""
        leader, = self.chance.choices(sorted(each.leader for each in self.site.partitions().values()))
        victim = self.pick(self.site.voters if self.chance.random() < 0.15 else [node for node in self.site.brokers if node.node_id == leader])
        since, late = self.fail_all(has_power, victim), self.choose_late(victim)
        folder_count = count_wide_replicas(victim)
        self.wipe(victim)
        if victim not in late:  # as the start script of a container does
            self.site.format_new_disk(victim)
        self.start_all_but(late, victim, since)
        if late == self.site.voters:
            self.flicker(victim, folder_count)
        if victim in late or (victim.is_voter and self.site.plan.is_dynamic):
            self.site.wait_current([node for node in self.site.voters if node is not victim], "voters")
            self.replace_disk(victim)
        self.site.revive()
        self.elect_waiting_partitions(victim)

    def fail_all_and_lose_tail(self, has_power):
        """Kafka's rules can elect the victim, and no application would survive the loss of its transactions and offsets. So
        only the topic of the bursts loses its tail, which is all that this round has written."""
        victim = self.pick(self.site.brokers)
        sizes = {file: file.stat().st_size for file in victim.data.glob(f"{BURSTS}-*/*.log")}
        since = self.fail_all(has_power, victim)
        for file, size in sizes.items():
            self.lost_bytes += file.stat().st_size - size - TORN_BYTES
            os.truncate(file, size + TORN_BYTES)
        assert self.lost_bytes > 0
        self.shortened = victim.node_id
        self.story.append(f"{self.lost_bytes} bytes lost")
        self.start_all_but(self.choose_late(victim), victim, since)

    def fail_all(self, has_power, victim):
        """Returns an offset of the metadata log from before the outage. If all brokers lost their unsynced writes, no controller
        could save the records. So their disks keep everything, as if they had batteries."""
        nodes, moments = self.site.nodes, self.choose_moments(victim)
        self.traffic.administrator.spread_bursts()
        since = self.site.led_quorum()["high_watermark"]
        with Burst(self.site, self.burst, ACKS_ALL):
            self.traffic.hurry()
            time.sleep(self.chance.uniform(0, 0.05))
            begun = time.monotonic()
            for node in sorted(moments, key=moments.get):
                time.sleep(max(0, begun + moments[node] - time.monotonic()))
                if not has_power:
                    self.islands.unplug(node.node_id)
                node.signal(signal.SIGKILL)
        for node in nodes:
            node.kill()
            if not has_power and not node.is_broker and node.disk:
                node.disk.cut_power()
        self.has_killed_all = True
        self.slow_down_links()
        return since

    def choose_moments(self, victim):
        """After how many seconds each node fails. If two brokers fail first, and the quorum outlives them, the victim can become
        the last member of an ISR."""
        nodes, kind = self.shuffled(self.site.nodes), self.chance.choice(["together", "in turn", "two first"])
        moments = {node: self.chance.uniform(0, SPREAD_S) if kind == "in turn" else 0 for node in nodes}
        if kind == "two first":
            others = [node for node in nodes if node.is_broker and node is not victim]
            first = ([node for node in others if not node.is_voter] + [node for node in others if node.is_voter][:1])[:2]
            moments = {node: 0 if node in first else SPREAD_S for node in nodes}
        self.story.append(f"{kind}: {' '.join(str(node.node_id) for node in sorted(moments, key=moments.get))}")
        return moments

    def choose_late(self, victim):
        """A voter with an empty disk needs both others, and combined nodes take too long to start for a waiting broker."""
        pure = [node for node in self.site.brokers if not node.is_voter]
        voters = [] if victim.is_voter or self.site.plan.is_combined else self.site.voters
        late = self.chance.choice([[], [], voters, voters, [victim], [self.chance.choice(pure)], pure])
        self.story.append(f"late: {' '.join(node.name for node in late) or 'none'}")
        return late

    def start_all_but(self, late, victim, since):
        """Returns when the late nodes may start: they have been fenced, and the rest serves without them. If the voters are late,
        only the victim starts before them, because a broker exits if it cannot register within a minute."""
        if late == self.site.voters:
            since = len(victim.log())
            return victim.start().wait_for_log("Waiting for the controller to acknowledge", RECOVERY_S, since)
        early = self.shuffled([node for node in self.site.nodes if node not in late])
        for node in early:
            node.start()
        if late:
            self.site.wait_serving(early)
            ids = {node.node_id for node in late if node.is_broker}
            wait_until(f"{ids} are fenced", lambda: ids <= {broker for broker, _ in audit.fences(self.site, since)}, RECOVERY_S, 1)

    def flicker(self, victim, folder_count):
        """The voters run until the victim has the metadata, and fail again while it creates its replicas. Their next start renews
        the session of its predecessor. So even on a slow machine, the victim acts before it has registered, as on a fast one."""
        deadline = time.monotonic() + FLICKER_S
        for node in self.site.voters:
            node.start()
        self.site.wait_current([victim], "observers")
        for node in self.site.voters:
            node.kill()
        while count_wide_replicas(victim) < folder_count and time.monotonic() < deadline:
            time.sleep(0.2)

    def elect_waiting_partitions(self, victim):
        """The steps of docs/operating/alerts.md, "If a broker has a new disk". No other partition may need them."""
        self.site.wait_serving(self.site.nodes)
        waiting = {place: each for place, each in self.site.partitions().items() if each.leader == -1}
        assert all(victim.node_id in each.replicas for each in waiting.values()), f"partitions with their old disks are offline: {waiting}"
        if waiting:
            with self.traffic.administrator.lock:
                self.site.follow("replicas", "elect", "--yes")
        self.elected = len(waiting)
        self.story.append(f"{len(waiting)} partitions have waited for an election")

    # Proxies.

    def restart_proxy(self, carries_clients=True):
        """The broker is healthy all the time, so it does not count as hit, and must not be fenced."""
        node = self.chance.choice(self.site.brokers)
        self.story.append(f"{node.name}{' (leader)' if node is self.leader else ''}")
        self.traffic.administrator.spread_bursts()
        with Sidecar(self.site, node, carries_clients) as sidecar, Burst(self.site, self.burst, ACKS_1) as burst:
            self.traffic.hurry()
            sidecar.restart()
            burst.finish()
        with Burst(self.site, self.burst, ACKS_ALL):
            pass  # its first acknowledgements show that all earlier records are committed, so that the audit can read them

    def restart_bypassed_proxy(self):
        self.restart_proxy(carries_clients=False)


def count_wide_replicas(node):
    """The administrator moves partition 0, so that does not count."""
    return len(list(node.data.glob(f"{WIDE}-[1-9]*")))


def size_of_logs(node):
    return sum(file.stat().st_size for file in node.data.rglob("*.log"))
