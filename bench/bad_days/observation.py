"""Watches a cluster from the beginning of a mishap until its consequences are certain."""
import contextlib
import random
import threading
import time

from bench.bad_days import outcome, requests
from bench.bad_days.cluster import RunningCluster
from bench.common.crash_trial import CALM_MS, INTERVAL_MS, now_ms
from tests.harness import wire
from tests.harness.data_center import DataCenter
from tests.harness.trio import consume

# A fence can come one lease (9 s) after the mishap or after an election. Java looks for ended leases only from time to time,
# and after a fast election Hayward makes the first leases longer.
LEASE_AND_MARGIN_MS = 12_000
GIVE_UP_MS = 60_000  # after the mishap has done its part; this outlasts a producer's request timeout of 30 s and two attempts to connect
WATCHED_WITHIN_MS = 10_000
CHANGE_EVERY_S = 0.1
OUTAGE_MS = 500


class MetadataChanges:
    """Asks each voter for a small change again and again. Each address has its own thread, so a silent one delays no other."""

    def __init__(self, center: DataCenter, cleanup: contextlib.ExitStack) -> None:
        self.commits: list[tuple[int, int]] = []  # the time, and the port that has answered
        self.ended = threading.Event()
        cleanup.callback(self.ended.set)
        self.hosts = center.islands.hosts
        threading.Thread(target=self.follow_addresses, args=(center.quorum.ports,), daemon=True).start()

    def follow_addresses(self, ports: dict[int, int]) -> None:
        asked = set()
        while not self.ended.is_set():
            for node, port in ports.items():
                if (host := self.hosts[node]) not in asked:
                    asked.add(host)
                    threading.Thread(target=self.ask, args=(node, host, port), daemon=True).start()
            self.ended.wait(CHANGE_EVERY_S)

    def ask(self, node: int, host: str, port: int) -> None:
        while not self.ended.is_set() and self.hosts[node] == host:
            response = wire.ask(port, requests.set_quota(now_ms()), 10, host)
            if response and requests.first_error(response) == wire.NONE:
                self.commits.append((now_ms(), port))
            self.ended.wait(CHANGE_EVERY_S)

    def steady_since(self) -> int:
        """Since when one voter has committed changes without an outage."""
        since, leader = now_ms(), None
        for time_ms, port in sorted(self.commits, reverse=True):
            if leader not in (None, port) or since - time_ms > OUTAGE_MS:
                break
            since, leader = time_ms, port
        return since


class Observation:
    """A mishap prepares what it needs, calls begin(), and happens. `cleanup` is closed before the cluster is healed."""

    def __init__(self, cluster: RunningCluster, cleanup: contextlib.ExitStack) -> None:
        self.cluster, self.cleanup = cluster, cleanup
        self.outcome = outcome.Outcome()
        self.at_risk: dict[str, set[int]] = {}

    def begin(self, *victims: int, can_be_watched: bool = True) -> None:
        """`victims` are the brokers that the mishap ends. All others count as healthy."""
        cluster = self.cluster
        cluster.wait_quiet()
        if cluster.kind == "hayward":
            self.outcome.watched = self.count_watched(WATCHED_WITHIN_MS if can_be_watched else 0)
        self.dying = {node for node in victims if cluster.brokers[node].alive()}
        self.changes = MetadataChanges(cluster.center, self.cleanup)
        time.sleep(random.uniform(0.2, 2.2))  # so that the mishap comes at any time between two heartbeats
        self.healthy = set(cluster.brokers) - set(victims)
        self.log_sizes = [len(voter.log()) for voter in cluster.voters]
        self.before = cluster.quorum.wait_caught_up()
        self.leader = cluster.quorum.nodes[self.before["leader"]]
        self.followers = [voter for voter in cluster.voters if voter is not self.leader]
        self.begun = now_ms()

    def count_watched(self, patience_ms: int) -> int:
        """A controller that does not watch a broker is measured, too. But it gets time to catch up with the preparations."""
        cluster, deadline = self.cluster, now_ms() + patience_ms
        running = sum(broker.alive() for broker in cluster.brokers.values())
        while (watched := cluster.center.watched_by(cluster.quorum.leader())) < running and now_ms() < deadline:
            time.sleep(0.2)
        return int(watched)

    def has_fenced(self, broker: int) -> bool:
        log = self.cluster.records_since(self.cluster.quorum.leader(), self.before["high_watermark"])
        return bool(outcome.healthy_fenced(log, {broker}))

    def is_over(self, happened: int) -> bool:
        now = now_ms()
        calm = all([producer.is_calm(max(happened, now - 2 * CALM_MS)) for producer in self.cluster.producers.values()])
        if not calm or self.changes.steady_since() > now - CALM_MS or now < self.leases_begun() + LEASE_AND_MARGIN_MS:
            return False
        # After an election, Hayward waits longer than a lease for a living broker, so a fence is possible until each has arrived.
        told = self.cluster.quorum.describe()
        return bool(told) and (told["epoch"] == self.before["epoch"] or not self.cluster.center.brokers_astray())

    def leases_begun(self) -> int:
        """The latest time at which a broker can have got a lease that it then failed to renew."""
        commits = sorted(self.changes.commits)
        return max([self.begun, *(time_ms for (before_ms, before), (time_ms, port) in zip(commits, commits[1:])
                                  if port != before or time_ms - before_ms > 2 * OUTAGE_MS)])

    def finish(self) -> None:
        """Waits for the consequences, and fills in all of the outcome but the lost records."""
        cluster, found, happened = self.cluster, self.outcome, now_ms()
        while not (over := self.is_over(happened)) and now_ms() < happened + GIVE_UP_MS:
            time.sleep(0.2)
        ended = now_ms()
        found.recovered = over
        found.metadata_wait_ms = outcome.longest_gap((time_ms for time_ms, _ in self.changes.commits), self.begun, ended)
        for acks, producer in cluster.producers.items():
            producer.read()
            records = {**dict(enumerate(producer.records)), **producer.ahead}
            found.producer_wait_ms = max(found.producer_wait_ms, outcome.longest_wait(records, INTERVAL_MS, self.begun, ended))
            self.at_risk[acks] = outcome.at_risk(records, self.begun)
            found.acknowledged[acks] = len(self.at_risk[acks])
        told = cluster.quorum.describe()
        witnesses = [cluster.quorum.nodes[told["leader"]]] if told and told["leader"] in cluster.quorum.nodes else cluster.voters
        log = max((cluster.records_since(voter, self.before["high_watermark"]) for voter in witnesses), key=len)
        assert log or not over, "the leader's log lacks the changes that it has acknowledged"
        found.healthy_fenced = outcome.healthy_fenced(log, self.healthy)
        found.fence_wait_ms = outcome.fence_wait(log, self.dying, self.begun, ended)
        found.elections = sum(record["type"] == "LEADER_CHANGE" for record in log)
        found.errors = [line for voter, size in zip(cluster.voters, self.log_sizes) for line in outcome.error_lines(voter.log()[size:])]

    def read_back(self) -> None:
        """For a moment, a new leader shows only the records below its old high watermark. So a loss must be seen twice."""
        def lost(acks: str) -> int:
            # The producers go on, and kcat ends only when a fetch has returned nothing.
            values = consume(self.cluster.kafka, self.cluster.topics[acks], "-X", "fetch.wait.max.ms=1")
            return outcome.count_lost(self.at_risk[acks], values)
        counts = {acks: lost(acks) for acks in self.at_risk}
        if any(counts.values()):
            time.sleep(2)
            counts = {acks: lost(acks) for acks in self.at_risk}
        self.outcome.lost = counts
