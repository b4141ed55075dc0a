"""Random failures of controllers, a broker, disks and the network, while clients write. After each round of failures the
cluster must work again without help. test_network.py runs this in separate namespaces; pytest does not collect it.

HAYWARD_SEED chooses the failures. Their effects depend on real time, so the same seed does not give the same run.
"""
import collections
import contextlib
import os
import random
import re
import subprocess
import time

import pytest

from tests.harness import certificates, quorum as quorums
from tests.harness.islands import Islands
from tests.harness.processes import LONG, wait_until
from tests.harness.topic_writer import TopicWriter
from tests.harness.trio import Load, Trio

RUN_S = 1800 if LONG else 60
IDS = [quorums.FIRST_ID + i for i in range(3)]
DISK_BYTES = 64 << 20
HEALTHY_BROKERS = {1, 2}
FAILING_BROKER = 3


class Failures:
    """Each method is a context manager for one kind of failure. The failure begins at the start of the `with` block. At
    the end of the block, frozen processes continue and full disks get free space. The test itself repairs the network
    and starts the processes that ended."""

    def __init__(self, islands, quorum, trio, chance):
        self.islands, self.quorum, self.trio, self.chance = islands, quorum, trio, chance

    def any_controller(self):
        return self.chance.choice(IDS)

    @contextlib.contextmanager
    def killed_controller(self):
        node = self.any_controller()
        self.quorum.nodes[node].kill()
        yield

    @contextlib.contextmanager
    def stopped_controller(self):
        # Chooses a controller that is not frozen, because a frozen process does not react to SIGTERM.
        self.chance.choice([node for node in self.quorum.nodes.values() if not node.frozen]).stop()
        yield

    @contextlib.contextmanager
    def frozen_controller(self):
        node = self.any_controller()
        self.quorum.nodes[node].pause()
        yield
        self.quorum.nodes[node].resume()

    @contextlib.contextmanager
    def full_disk(self):
        node = self.quorum.nodes[self.any_controller()]
        node.process.allow(1)  # a controller stops after a failed write
        ballast = node.data / "ballast"
        with open(ballast, "wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(1 << 16))
        yield
        ballast.unlink()

    @contextlib.contextmanager
    def unplugged_controller(self):
        self.islands.unplug(self.any_controller())
        yield

    @contextlib.contextmanager
    def isolated_controller(self):
        self.islands.isolate(self.any_controller())
        yield

    @contextlib.contextmanager
    def one_way_loss(self):
        self.islands.cut(*self.chance.sample(IDS, 2))
        yield

    @contextlib.contextmanager
    def lost_packets(self):
        self.islands.lose(self.any_controller(), 0.1)
        yield

    @contextlib.contextmanager
    def slow_network(self):
        self.islands.slow_down(self.any_controller())
        yield

    @contextlib.contextmanager
    def killed_broker(self):
        self.trio.kill(FAILING_BROKER)
        yield

    @contextlib.contextmanager
    def frozen_broker(self):
        self.trio.brokers[FAILING_BROKER].pause()
        yield
        self.trio.brokers[FAILING_BROKER].resume()

    KINDS = (killed_controller, stopped_controller, frozen_controller, full_disk, unplugged_controller, isolated_controller, one_way_loss,
             lost_packets, slow_network, killed_broker, frozen_broker)


@pytest.fixture
def islands():
    islands = Islands(IDS)
    yield islands
    islands.end()


@pytest.fixture
def make(islands):
    """Makes controllers that have a network namespace and a small disk of their own."""
    def make(kind, folder, **options):
        node = options["node_id"]
        data = folder / "data"
        if not data.exists():
            data.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none", str(data)], check=True)
        return quorums.make(kind, folder, host=islands.hosts[node], inside=islands.inside[node], **options)
    return make


def restart_ended(quorum, failed):
    """Starts the controllers whose processes ended because of a failure."""
    ended = [node for node, process in quorum.nodes.items() if not process.alive()]
    assert not ended or failed & {"killed_controller", "stopped_controller", "full_disk"}, f"{ended} ended after {failed}: {quorum.logs()}"
    if ended:
        quorum.start(*ended)


def recovered(quorum, failed):
    """Whether all controllers have caught up. A JVM can end many seconds after its disk was full."""
    restart_ended(quorum, failed)
    with contextlib.suppress(AssertionError):
        return quorum.wait_caught_up(*IDS, timeout=2)


def story_of_fences(quorum):
    """What the controllers have logged about leaders and fences. The end of their logs, which any failure shows, is too late for that."""
    return "\n".join(f"{process.name} {node}: {line[:250]}" for node, process in quorum.nodes.items() for line in process.log().splitlines()
                     if re.search(r"(?i)\bfenc(ed|ing)\b|active controller", line))


@pytest.mark.parametrize("encrypted", [True, False], ids=["encrypted", "plain"])
@pytest.mark.parametrize("kinds", [["hayward", "hayward", "java"], ["hayward"] * 3], ids=["with Java", "Hayward alone"])
def test_the_cluster_recovers_from_random_failures(cluster, jvm, islands, make, tell, kinds, encrypted):
    seed = int(os.environ.get("HAYWARD_SEED", "1"))
    controllers, brokers = {}, {}
    if encrypted:
        authority = certificates.Authority(cluster.folder / "certificates")
        names = ",".join(f"IP:{host}" for host in islands.hosts.values())
        controllers = {"ssl.client.auth": "required", **certificates.tls(authority.sign("node", names=names), authority.trust)}
        brokers = certificates.node(authority.sign("broker"), authority.trust)
    quorum = quorums.Quorum(cluster, jvm, kinds, settings=controllers, make=make, hosts=islands.hosts, encrypted=encrypted)
    trio = Trio(cluster, jvm, quorum, settings=brokers)
    topic = trio.create([(1, 2, 3), (2, 3, 1), (3, 1, 2)], "min.insync.replicas=2")
    failures = Failures(islands, quorum, trio, random.Random(seed))
    counts, slowest_s = collections.Counter(), 0
    topics = TopicWriter(quorum, "written", every_s=0.5)
    with Load(trio, topic) as load:
        since = trio.end_offset()  # a broker can lose its lease while it starts
        until = time.monotonic() + RUN_S
        while time.monotonic() < until:
            chosen = failures.chance.sample(Failures.KINDS, failures.chance.choice((1, 1, 2)))
            names = {kind.__name__ for kind in chosen}
            counts.update(names)
            print(f"{RUN_S - until + time.monotonic():.1f} s: {', '.join(names)}", flush=True)
            with contextlib.ExitStack() as stack:
                for kind in chosen:
                    stack.enter_context(kind(failures))
                time.sleep(failures.chance.uniform(0.5, 5))
            islands.heal()
            begun = time.monotonic()
            time.sleep(1)  # a controller that stops because of the failure may need a moment to exit
            restart_ended(quorum, names)
            trio.revive()
            wait_until(lambda: f"all have caught up: {quorum.describe()} {quorum.logs()}", lambda: recovered(quorum, names), 90)
            load.goes_on(60)
            slowest_s = max(slowest_s, time.monotonic() - begun)
    acknowledged = topics.stop()
    told = wait_until("all brokers have caught up", lambda: quorum.wait_caught_up(*IDS, *trio.brokers), 60)
    compared = quorum.check_logs(acknowledged, up_to=told["high_watermark"], observers=trio.brokers.values())
    fences = quorums.fencings(quorum.records(jvm), since)
    assert not HEALTHY_BROKERS & set(fences), f"a healthy broker was fenced: {fences}\n{story_of_fences(quorum)}"
    tell(seed=seed, **counts, slowest_recovery_s=round(slowest_s, 1), acknowledged_topics=len(acknowledged),
         acknowledged_records=len(load.acknowledged()), lost=0, offsets_compared=compared, healthy_brokers_fenced=0)
