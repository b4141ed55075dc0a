"""The applications, and the records that they are given."""
import contextlib
import itertools
import math
import os
import threading

from tests.harness import applications
from tests.harness.processes import Process
from tests.interop.systems.drill.administrator import NEW_PARTITIONS
from tests.interop.systems.drill.judge import (LEDGER, LEDGER_PARTITIONS, WIDE, WIDE_PARTITIONS, Finding, History,
                                               judge_progress)

TICK_S, WIDE_PER_TICK, TICKS_PER_LEDGER = 1, 10, 4


class Application(Process):
    """A program of tests/harness/applications. Its log has the messages of its library."""

    is_hayward = False

    def __init__(self, name, site):
        super().__init__(name, site.folder / "applications")
        self.arguments = [*applications.command(name), site.bootstrap, name, *([str(site.trust)] if site.trust else [])]
        self.output, self.taken = self.folder / f"{name}.out", 0
        self.errors, self.log_taken = [], 0

    def command(self):
        return self.arguments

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

    def __init__(self, site, administrator, cleanup):
        self.administrator, self.chance = administrator, site.plan.chance("traffic")
        self.applications = {name: Application(name, site) for name in site.plan.applications}
        self.history, self.next_value = History(self.applications), 0
        self.first_values = {}  # (application, topic, partition) -> value
        self.crashes = []  # a finding for each application that has ended by itself
        self.wide_partitions = itertools.cycle(range(WIDE_PARTITIONS))
        self.lock, self.ended = threading.Lock(), threading.Event()
        for application in self.applications.values():
            cleanup.callback(application.end)
            application.start()
        self.thread = threading.Thread(target=self.give_records, daemon=True)
        self.thread.start()
        cleanup.callback(self.thread.join)
        cleanup.callback(self.ended.set)

    def give_records(self):
        """Each request wakes many fetches, which would keep a small machine busy. So this is a trickle."""
        for tick in itertools.count():
            if self.ended.wait(TICK_S):
                return
            self.take_lines()
            ledger = [] if tick % TICKS_PER_LEDGER else [self.chance.randrange(LEDGER_PARTITIONS)]
            self.give_to(self.chance.choice(list(self.applications)), WIDE_PER_TICK, ledger)

    def give_to(self, name, wide, ledger):
        with self.lock:
            places = [(WIDE, next(self.wide_partitions)) for _ in range(wide)]
            places += [(LEDGER, partition) for partition in ledger] * 3
            places += [(topic, self.chance.randrange(NEW_PARTITIONS)) for topic in self.administrator.topics_in_use()]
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

    def take_lines(self):
        with self.lock:
            for name, application in self.applications.items():
                for line in application.new_lines():
                    self.history.add(name, line)
                    if line.startswith("error producer "):
                        self.expect_new_producer(name)

    def expect_new_producer(self, name):
        self.first_values = {key: value for key, value in self.first_values.items() if key[0] != name}

    def inspect_history(self, inspect):
        """Returns what `inspect` makes of the history, with all that the applications have reported."""
        assert self.thread.is_alive()
        for name, application in self.applications.items():
            if not application.alive():
                self.crashes.append(Finding("crashed", name, f"with {application.process.returncode} before {self.next_value}"))
                application.process.allow(application.process.returncode)
                self.restart(name)
        self.take_lines()
        with self.lock:
            return inspect(self.history)

    def listen(self):
        return self.inspect_history(History.copy)

    def stalls_since(self, first):
        return self.inspect_history(lambda history: list(judge_progress(history, first)))

    def restart(self, name):
        """The records that were on their way will get no answer."""
        with self.lock:
            self.applications[name].end()
            for line in self.applications[name].new_lines():
                self.history.add(name, line)
            self.history.waiting = {value for value in self.history.waiting if self.history.sent[value][0] != name}
            self.expect_new_producer(name)
            self.applications[name].start()
