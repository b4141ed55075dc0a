"""An administrator who keeps creating topics, moving replicas, and making the metadata log grow."""
import contextlib
import itertools
import threading

from tests.harness import incidents, wire
from tests.harness.processes import wait_until
from tests.interop.systems.drill.judge import BURSTS, BURSTS_PARTITIONS, LEDGER, LEDGER_PARTITIONS, WIDE, WIDE_PARTITIONS, copy_topic
from tests.interop.systems.drill.site import BROKER_PORT, BROKERS, REPLICAS

STEP_S, PATIENCE_S = 3, 120
FIRST_BALLAST_BYTES = 12_000_000  # a snapshot follows after 20 MB
BALLAST, BALLAST_BYTES = "ballast", 32_000
NEW_PARTITIONS, NEW_TOPICS_IN_USE = 2, 3


class Administrator:
    """Works until `cleanup` is closed. A request may fail during a fault, and counts from its acknowledgement on."""

    def __init__(self, site, cleanup):
        self.site = site
        self.brokers, self.numbers = itertools.cycle(site.brokers), itertools.count()
        self.topics = {WIDE: WIDE_PARTITIONS, LEDGER: LEDGER_PARTITIONS,
                       **{copy_topic(name): LEDGER_PARTITIONS for name in site.plan.applications}}
        self.new_topics, self.reassignments = [], 0
        self.targets, self.moved_away = {}, set()  # for partition 0: topic -> replicas, and (broker id, topic)
        self.unconfirmed = set()  # (topic, *replicas); a broker can still forward these, also after a later move
        self.lock, self.ended = threading.Lock(), threading.Event()
        self.create_first_topics()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()
        cleanup.callback(self.thread.join)
        cleanup.callback(self.ended.set)

    def topics_in_use(self):
        return self.new_topics[-NEW_TOPICS_IN_USE:]

    def ask(self, request):
        return wire.ask(BROKER_PORT, request, 5, next(self.brokers).host, self.site.tls)

    def add_ballast(self):
        """Gives one config a long, new value. So the metadata log grows, and a snapshot stays small."""
        value = str(next(self.numbers)).zfill(BALLAST_BYTES)
        return self.ask(incidents.alter([bytes([incidents.TOPIC]) + wire.text(BALLAST)], "retention.ms", value))

    def create(self, topic, partitions):
        answer = self.ask(wire.create_topics(topic, partitions, REPLICAS))
        return answer is not None and wire.created(answer) in (wire.NONE, wire.TOPIC_EXISTS)

    def create_first_topics(self):
        """They come after the ballast, so a broker that starts from its snapshot knows none of them."""
        wait_until("a topic is created", lambda: self.create(BALLAST, 1), PATIENCE_S, 1)
        wait_until("the metadata log is long enough", lambda: self.add_ballast() and FIRST_BALLAST_BYTES < sum(
            segment.stat().st_size for segment in self.site.voters[0].segments()), 600, 0)
        for topic, partitions in {**self.topics, BURSTS: BURSTS_PARTITIONS}.items():
            wait_until(f"{topic} is created", lambda: self.create(topic, partitions), PATIENCE_S, 1)
        self.site.wait_whole(self.is_settled)

    def add_topic(self):
        topic = f"new-{next(self.numbers)}"
        is_created = self.create(topic, NEW_PARTITIONS)
        self.new_topics += [topic] if is_created else []
        return is_created

    def move_replica(self, chance):
        *replicas, left_out = chance.sample(BROKERS, len(BROKERS))
        topic = chance.choice([*self.topics, *self.topics_in_use()])
        self.moved_away.add((left_out, topic))
        self.targets.pop(topic, None)
        answer = self.ask(wire.reassign(topic, replicas))
        is_accepted = answer is not None and wire.reassigned(answer) == wire.NONE
        self.targets |= {topic: replicas} if is_accepted else {}
        self.unconfirmed |= set() if is_accepted else {(topic, *replicas)}
        self.reassignments += is_accepted
        return is_accepted

    def spread_bursts(self):
        """Elects the preferred leaders of this topic. Each broker then leads a part of it, and the controller's own rebalance,
        which may lose records with acks=1, has nothing to move."""
        def have_moved():
            self.ask(wire.elect_preferred(BURSTS, range(BURSTS_PARTITIONS)))
            views = [self.site.ask_for_partitions(broker) for broker in self.site.brokers]
            return all(views) and all(each.leader == each.replicas[0] for view in views for (topic, _), each in view.items() if topic == BURSTS)
        wait_until(f"the preferred replicas lead {BURSTS}", have_moved, PATIENCE_S, 0.3)

    def work(self):
        for step in itertools.count():
            if self.ended.wait(STEP_S):
                return
            with self.lock:
                self.add_ballast()
                if step % 6 == 0:
                    self.add_topic()
                elif step % 6 == 3:
                    self.move_replica(self.site.plan.chance(f"step {step}"))

    def expect_success(self, chance):
        """After a round, the cluster must accept changes again."""
        assert self.thread.is_alive()
        with self.lock:
            wait_until("a new topic is accepted", self.add_topic, PATIENCE_S, 1)
            wait_until("a reassignment is accepted", lambda: self.move_replica(chance), PATIENCE_S, 1)

    def is_settled(self, partitions):
        return (all((topic, 0) in partitions for topic in (*self.topics, BURSTS, *self.new_topics))
                and all(len(each.replicas) == REPLICAS for each in partitions.values())
                and all(partitions[topic, 0].replicas == replicas or (topic, *partitions[topic, 0].replicas) in self.unconfirmed
                        for topic, replicas in self.targets.items()))

    @contextlib.contextmanager
    def pause(self):
        """Begins when all brokers show every change that was acknowledged."""
        with self.lock:
            self.site.wait_whole(self.is_settled)
            self.targets.clear()
            yield
