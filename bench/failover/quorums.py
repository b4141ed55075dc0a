"""A quorum of three with default timeouts, model brokers and a client that creates topics. It can lose its leader in several ways."""
import contextlib
import random
import threading
import time

from bench.common import controllers
from tests.harness import islands, model_brokers, processes, quorum
from tests.harness.cluster import Cluster

# How long to wait after the quorum has recovered, so that all connections and timers are back to normal before the next fault.
PAUSE_S = 3.0
TIMEOUT_S = 60.0


class Load(threading.Thread):
    """Creates topics one after the other while `on` is set, at most `rate` per second. Remembers the last acknowledgement:
    its time, and the port of the node that sent it."""

    def __init__(self, creator, rate):
        super().__init__(daemon=True)
        self.creator, self.rate, self.on, self.ended = creator, rate, threading.Event(), False
        self.changed, self.last = threading.Condition(), (0.0, None)

    def run(self):
        while not self.ended:
            self.on.wait(0.2)
            if not self.on.is_set():
                continue
            with contextlib.suppress(TimeoutError):
                _, port = self.creator.create(1.0)
                with self.changed:
                    self.last = (time.monotonic(), port)
                    self.changed.notify_all()
                time.sleep(1 / self.rate)

    def acknowledged_elsewhere(self, port, since_s):
        """Seconds from `since_s` until another port than `port` acknowledged a topic; None after TIMEOUT_S."""
        with self.changed:
            done = self.changed.wait_for(lambda: self.last[1] not in (port, None) and self.last[0] > since_s, TIMEOUT_S)
            return self.last[0] - since_s if done else None


class Subject:
    """One quorum of three with its load. With `net`, each node runs in its own network namespace."""

    def __init__(self, kind, folder, jvm, rate, net=None, real_brokers=0):
        self.kind, self.cluster = kind, Cluster(folder, jvm)
        self.islands = islands.Islands([quorum.FIRST_ID + i for i in range(3)], net) if net else None
        try:
            hosts = self.islands and self.islands.hosts
            self.quorum = quorum.Quorum(self.cluster, jvm, [kind] * 3, make=self.make, hosts=hosts)
            self.brokers = model_brokers.ModelBrokers(self.quorum.addresses, [1, 2, 3], processes.CLUSTER_ID)
            self.brokers.start_and_wait()
            # These brokers get no partitions, so that the new topics do not keep them busy.
            settings = {**self.quorum.quorum_properties, "cordoned.log.dirs": "*"}
            self.real_brokers = {self.cluster.broker(self.quorum, 11 + i, settings=settings).node_id for i in range(real_brokers)}
        except BaseException:
            self.end_processes()
            raise
        self.load = Load(self.quorum.creator("failover"), rate)
        self.load.start()

    def make(self, kind, folder, **options):
        if self.islands:
            node = options["node_id"]
            options.update(host=self.islands.hosts[node], inside=self.islands.inside[node])
        return controllers.with_defaults(kind, folder, **options)

    def end_processes(self):
        self.cluster.end()
        if self.islands:
            self.islands.end()

    def lose(self, fault, leader):
        if fault == "freeze":
            leader.pause()
        elif fault == "unplug":
            leader.frozen = True  # so that quorum.describe() does not wait for a response from this node
            self.islands.unplug(leader.node_id)
        else:
            leader.kill() if fault == "kill" else leader.signal(15)

    def bring_back(self, fault, lost):
        if fault == "freeze":
            lost.resume()
        elif fault == "unplug":
            self.islands.heal()
            lost.frozen = False
        else:
            if fault == "stop":
                lost.process.wait(60)
            self.quorum.start(lost.node_id)

    def wait_for_real_brokers(self):
        """A leader lists only the observers that have fetched from it in its own epoch."""
        processes.wait_until("all real brokers fetch from the leader",
                             lambda: self.real_brokers <= set((self.quorum.describe() or {}).get("observers", ())), TIMEOUT_S)

    def measure(self, fault):
        """Returns the seconds until the next committed write, and until the real brokers fetch from the new leader."""
        self.load.on.set()
        self.quorum.wait_caught_up(timeout=120)
        time.sleep(PAUSE_S + random.uniform(0, 0.5))
        lost = self.quorum.leader()
        begun = time.monotonic()
        self.lose(fault, lost)
        took_s = self.load.acknowledged_elsewhere(lost.port, begun)
        assert took_s is not None, f"{self.kind}: no commit within {TIMEOUT_S} s of {fault}: {self.quorum.logs()}"
        self.wait_for_real_brokers()
        found = {"commit_s": took_s, "fetch_s": time.monotonic() - begun}
        self.bring_back(fault, lost)
        self.quorum.leader()
        self.load.on.clear()
        return found

    def end(self):
        """Checks that the three logs are equal and have every acknowledged topic. Returns how often a real broker was fenced."""
        self.load.ended = True
        self.load.join()
        self.brokers.stop()
        acknowledged = list(self.load.creator.acknowledged)
        try:
            self.quorum.check_logs(acknowledged)
            return sum(broker in self.real_brokers for broker in quorum.fencings(self.quorum.records(self.quorum.jvm)))
        finally:
            self.end_processes()
