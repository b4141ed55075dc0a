"""A producer that writes densely for a few seconds, so that records are on their way at any moment of a short fault."""
import itertools
import threading
import time

import confluent_kafka

from tests.harness.processes import wait_until
from tests.interop.systems.drill.audit import PROGRESS_S
from tests.interop.systems.drill.judge import ACKS_1, BURSTS, BURSTS_PARTITIONS

PAUSE_S = 0.01


class Burst:
    """Writes during a `with` block, which begins when each partition has acknowledged a record. `name` is ACKS_1 or ACKS_ALL.
    Records without an answer are given up at the end of the block."""

    def __init__(self, site, history, name):
        tls = {"security.protocol": "ssl", "ssl.ca.location": str(site.trust)} if site.trust else {}
        self.producer = confluent_kafka.Producer({"bootstrap.servers": site.bootstrap, "acks": 1 if name == ACKS_1 else "all",
                                                  "log_level": 0, **tls})
        self.history, self.name, self.answered = history, name, set()
        self.ended, self.thread = threading.Event(), threading.Thread(target=self.write, daemon=True)

    def __enter__(self):
        self.thread.start()
        try:
            wait_until(f"the {self.name} has written to each partition", lambda: len(self.answered) == BURSTS_PARTITIONS, PROGRESS_S)
        except AssertionError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.finish(patience_s=0)
        self.producer.purge()
        self.producer.poll(0)
        del self.producer

    def write(self):
        for partition in itertools.cycle(range(BURSTS_PARTITIONS)):
            if self.ended.wait(PAUSE_S):
                return
            value = str(time.monotonic_ns())
            self.history.give(self.name, (BURSTS, partition), value)
            self.producer.produce(BURSTS, value, partition=partition, on_delivery=self.report)
            self.producer.poll(0)

    def report(self, error, record):
        place, value = f"{BURSTS} {record.partition()}", record.value().decode()
        self.history.add(self.name, f"failed {place} {value} {error}" if error else f"acked {place} {record.offset()} {value}")
        if not error:
            self.answered.add(record.partition())

    def finish(self, patience_s=PROGRESS_S):
        """Stops writing, and waits for the answers."""
        self.ended.set()
        self.thread.join()
        self.producer.flush(patience_s)
