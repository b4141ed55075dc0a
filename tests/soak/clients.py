"""Clients that create and delete topics all the time, and remember what was acknowledged."""
import itertools
import ssl
import threading
from collections.abc import Callable, Iterable

from bench.common import messages
from tests.harness import wire
from tests.harness.processes import wait_until

UNKNOWN_TOPIC, REQUEST_TIMED_OUT = 3, 7
WRITERS, PAUSE_S, TIMEOUT_S = 2, 0.2, 2.0
# The metadata must stay small, or its growth would hide a leak. So each writer deletes its older topics, except for a few.
TOPICS_OF_A_WRITER, KEEP_EVERY = 20, 100


def deletion_error(answer: bytes) -> int:
    reader = messages.body(answer)
    reader.varint(), reader.text()
    return int(reader.take("h"))


class Clients:
    """A topic whose last request had no clear answer is neither in `present` nor in `deleted`."""

    def __init__(self, ports: Iterable[int], tls: ssl.SSLContext) -> None:
        self.ports, self.tls = list(ports), tls
        self.present: set[str] = set()
        self.deleted: set[str] = set()
        self.created, self.numbers = 0, itertools.count()
        self.problems: list[str] = []
        self.threads: list[threading.Thread] = []
        self.lock, self.ended = threading.Lock(), threading.Event()

    def start(self) -> None:
        self.ended.clear()
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def stop(self) -> None:
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def acknowledged(self) -> tuple[set[str], set[str]]:
        """Copies of `present` and `deleted`."""
        with self.lock:
            return set(self.present), set(self.deleted)

    def wait_for_progress(self, timeout_s: float) -> None:
        """Each writer may still get the answer to an earlier request, so this waits for one topic more."""
        wanted = self.created + WRITERS + 1
        wait_until("the clients can create topics", lambda: self.problems or self.created >= wanted, timeout_s, 0.05)
        assert not self.problems, self.problems

    def run(self) -> None:
        ports, own = list(self.ports), []
        try:
            while not self.ended.wait(PAUSE_S):
                number = next(self.numbers)
                if self.create(ports, f"topic-{number}") and number % KEEP_EVERY:
                    own.append(f"topic-{number}")
                if len(own) > TOPICS_OF_A_WRITER:
                    self.delete(ports, own.pop(0))
        except Exception as problem:
            self.problems.append(repr(problem))

    def ask(self, ports: list[int], request: bytes, error_of: Callable[[bytes], int]) -> int | None:
        """Returns the error code from the first port. If the outcome is unknown, returns None, and moves that port to the end."""
        answer = wire.ask(ports[0], request, TIMEOUT_S, tls=self.tls)
        if answer and (error := error_of(answer)) not in (wire.NOT_CONTROLLER, REQUEST_TIMED_OUT):
            return error
        ports.append(ports.pop(0))
        return None

    def create(self, ports: list[int], topic: str) -> bool:
        """A request that is still on its way could bring a deleted topic back, so no name is sent twice."""
        error = self.ask(ports, wire.create_topics(topic), wire.created)
        if error is None:
            return False
        assert error == wire.NONE, f"the creation of {topic} has the error {error}"
        with self.lock:
            self.present.add(topic)
            self.created += 1
        return True

    def delete(self, ports: list[int], topic: str) -> None:
        with self.lock:
            self.present.remove(topic)
        expected = [wire.NONE]
        while (error := self.ask(ports, messages.delete_topic(topic), deletion_error)) is None:
            expected = [wire.NONE, UNKNOWN_TOPIC]
            if self.ended.wait(PAUSE_S):
                return
        assert error in expected, f"{topic} was acknowledged, but its deletion has the error {error}"
        with self.lock:
            self.deleted.add(topic)
