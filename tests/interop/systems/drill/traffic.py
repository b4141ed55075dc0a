"""The applications, the records that they are given, and an administrator who changes topics all the time."""
import contextlib
import itertools
import math
import os
import threading

from tests.harness import applications, certificates, incidents, wire
from tests.harness.processes import Process, wait_until
from tests.interop.systems.drill.judge import LEDGER, LEDGER_PARTITIONS, WIDE, WIDE_PARTITIONS, History, copy_topic
from tests.interop.systems.drill.site import BROKER_PORT, BROKERS, REPLICAS

TICK_S, WIDE_PER_TICK, TICKS_PER_LEDGER = 1, 10, 4
CHANGE_S = 3
FIRST_BALLAST_BYTES = 12_000_000  # a snapshot follows after 20 MB
BALLAST, BALLAST_KEY, BALLAST_BYTES = "ballast", "retention.ms", 32_000
NEW_PARTITIONS, NEW_TOPICS_IN_USE = 2, 3


class Application(Process):
    """A program of tests/harness/applications. Its log has the messages of its library."""

    is_hayward = False

    def __init__(self, name, site):
        super().__init__(name, site.folder / "applications")
        self.words = [*applications.command(name), site.bootstrap, name, *([str(site.trust)] if site.trust else [])]
        self.output, self.taken = self.folder / f"{name}.out", 0
        self.errors, self.log_taken = [], 0

    def command(self):
        return self.words

    def start(self):
        lines, self.input = os.pipe()
        os.set_blocking(self.input, False)
        with open(self.output, "a") as output:
            self.taken = output.tell()
            super().start(stdin=lines, stdout=output)
        os.close(lines)

    def end(self):
        if self.process:
            self.kill()
            os.close(self.input)

    def give(self, line):
        """Returns False if the producer is so far behind that the pipe is full."""
        with contextlib.suppress(BlockingIOError, BrokenPipeError):
            return os.write(self.input, f"{line}\n".encode()) > 0

    def new_lines(self):
        with open(self.output, "rb") as output:
            output.seek(self.taken)
            whole, separator, _ = output.read().rpartition(b"\n")
        self.taken += len(whole) + len(separator)
        lines = whole.decode().splitlines()
        self.errors += [line for line in lines if line.startswith(("error ", "failed "))]
        return lines

    def new_messages(self):
        """What the application and its library have complained about since the last call."""
        log, errors = self.log(), self.errors
        new, self.log_taken, self.errors = log[self.log_taken:], len(log), []
        return "\n".join([new, *errors])


class Traffic:
    """Runs until `cleanup` is closed."""

    def __init__(self, site, cleanup):
        self.site, self.chance = site, site.plan.chance("traffic")
        self.applications = {name: Application(name, site) for name in site.plan.applications}
        self.history, self.next_value = History(self.applications), 0
        self.first_values = {}  # (application, topic, partition) -> value
        self.wide_partitions = itertools.cycle(range(WIDE_PARTITIONS))
        self.new_topics, self.moved_away = [], set()  # the latter has (broker id, topic) for partition 0
        self.ballast_numbers, self.reassignments = itertools.count(), 0
        self.records_lock, self.changes_lock, self.ended = threading.Lock(), threading.Lock(), threading.Event()
        self.tls = certificates.context(None) if site.trust else None
        self.create_first_topics()
        for application in self.applications.values():
            cleanup.callback(application.end)
            application.start()
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self.give_records, self.change_topics)]
        for thread in self.threads:
            thread.start()
            cleanup.callback(thread.join)
        cleanup.callback(self.ended.set)

    def ask(self, request, timeout_s=5):
        return wire.ask(BROKER_PORT, request, timeout_s, self.chance.choice(self.site.brokers).host, self.tls)

    def add_ballast(self):
        """Gives one config a long, new value. So the metadata log grows, and a snapshot stays small."""
        value = str(next(self.ballast_numbers)).zfill(BALLAST_BYTES)
        return self.ask(incidents.alter([bytes([incidents.TOPIC]) + wire.text(BALLAST)], BALLAST_KEY, value))

    def create(self, topic, partitions, timeout_s):
        answer = self.ask(wire.create_topics(topic, partitions, REPLICAS, timeout_s * 1000), timeout_s)
        return answer is not None and wire.created(answer) == wire.NONE

    def create_first_topics(self):
        """They come after the ballast, so a broker that starts from its snapshot knows none of them."""
        assert self.create(BALLAST, 1, 60)
        wait_until("the metadata log is long enough", lambda: self.add_ballast() and FIRST_BALLAST_BYTES < sum(
            segment.stat().st_size for segment in self.site.voters[0].segments()), 240, 0)
        self.topics = {WIDE: WIDE_PARTITIONS, LEDGER: LEDGER_PARTITIONS,
                       **{copy_topic(name): LEDGER_PARTITIONS for name in self.applications}}
        for topic, partitions in self.topics.items():
            assert self.create(topic, partitions, 60)
        wait_until("all brokers know the topics", lambda: all(
            {(topic, 0) for topic in self.topics} <= (self.site.partitions(broker) or {}).keys() for broker in self.site.brokers))

    def give_records(self):
        """Each request wakes many fetches, which would keep a small machine busy. So this is a trickle."""
        for tick in itertools.count():
            if self.ended.wait(TICK_S):
                return
            self.take_lines()
            ledger = [] if tick % TICKS_PER_LEDGER else [self.chance.randrange(LEDGER_PARTITIONS)]
            self.give_to(self.chance.choice(list(self.applications)), WIDE_PER_TICK, ledger)

    def give_to(self, name, wide, ledger):
        with self.records_lock:
            places = [(WIDE, next(self.wide_partitions)) for _ in range(wide)]
            places += [(LEDGER, partition) for partition in ledger] * 3
            places += [(topic, self.chance.randrange(NEW_PARTITIONS)) for topic in self.new_topics[-NEW_TOPICS_IN_USE:]]
            for topic, partition in places:
                value = str(self.next_value)
                if self.is_ready(name, topic, partition) and self.applications[name].give(f"{topic} {partition} {value}"):
                    self.history.give(name, (topic, partition), value)
                    self.first_values.setdefault((name, topic, partition), value)
                    self.next_value += 1

    def is_ready(self, name, topic, partition):
        """If a producer's first batch for a partition must be repeated, a broker accepts the second one, and then refuses
        the first (KAFKA-14359). So a second record waits for the answer to the first."""
        first = self.first_values.get((name, topic, partition))
        return first is None or first in self.history.acknowledged or first in self.history.failed

    def hurry(self):
        """Gives the producers a record for each partition, and several for those of the ledger."""
        for name in self.applications:
            self.give_to(name, math.ceil(WIDE_PARTITIONS / len(self.applications)), range(LEDGER_PARTITIONS))

    def change_topics(self):
        """A request may fail during a fault. A topic counts from its acknowledgement on."""
        for step in itertools.count():
            if self.ended.wait(CHANGE_S):
                return
            with self.changes_lock:
                self.add_ballast()
                if step % 4 == 0 and self.create(topic := f"new-{step}", NEW_PARTITIONS, 5):
                    self.new_topics.append(topic)
                elif step % 4 == 2:
                    topic = self.chance.choice([*self.topics, *self.new_topics[-NEW_TOPICS_IN_USE:]])
                    *replicas, left_out = self.chance.sample(BROKERS, len(BROKERS))
                    self.moved_away.add((left_out, topic))
                    self.reassignments += self.ask(wire.reassign(topic, replicas)) is not None

    @contextlib.contextmanager
    def without_changes(self):
        with self.changes_lock:
            self.site.wait_whole(may_move=False)
            yield

    def take_lines(self):
        with self.records_lock:
            for name, application in self.applications.items():
                for line in application.new_lines():
                    self.history.add(name, line)

    def listen(self):
        """Returns a copy of the history, with all that the applications have reported."""
        assert all(thread.is_alive() for thread in self.threads)
        for application in self.applications.values():
            assert application.alive(), f"{application.name} has ended:\n{application.log()[-3000:]}"
        self.take_lines()
        with self.records_lock:
            return self.history.copy()

    def restart(self, name):
        """The records that were on their way will get no answer."""
        self.take_lines()
        with self.records_lock:
            self.applications[name].end()
            self.history.waiting = {value for value in self.history.waiting if self.history.sent[value][0] != name}
            self.first_values = {key: value for key, value in self.first_values.items() if key[0] != name}
            self.applications[name].start()
