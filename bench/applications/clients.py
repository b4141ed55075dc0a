"""Runs the applications, and collects how long each of their operations has waited."""
import contextlib
import dataclasses
import pathlib
import subprocess
import sys

from bench.common.crash_trial import now_ms
from tests.harness import kafka_jars
from tests.harness.processes import wait_until

HERE = pathlib.Path(__file__).parent
CLIENTS = ("producer", "librdkafka", "consumer", "transactions")
FEED = "feed"  # the topic of the consumer
CALM_MS = 1500  # the clients have recovered when no operation of this period was slow
SLOW_MS = 700


@dataclasses.dataclass(frozen=True)
class Operation:
    due_ms: int
    wait_ms: int
    partition: int


class Clients:
    """`done` has the operations of each client up to its first unfinished one. So the clients are never calm if a record is lost."""

    def __init__(self, bootstrap: str, topic: str, out: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.out, self.position = out, 0
        self.done: dict[str, list[Operation]] = {client: [] for client in CLIENTS}
        self.ahead: dict[tuple[str, int], Operation] = {}
        commands = [kafka_jars.java(str(HERE / "Applications.java"), bootstrap, topic, FEED, options=["-Dlog4j2.level=OFF"]),
                    [sys.executable, str(HERE / "rdkafka_producer.py"), bootstrap, topic]]
        with out.open("a") as file:
            self.processes = [cleanup.enter_context(subprocess.Popen(command, stdout=file, stdin=subprocess.DEVNULL)) for command in commands]
        for process in self.processes:
            cleanup.callback(process.kill)

    def read(self) -> None:
        if any(process.poll() is not None for process in self.processes):
            raise RuntimeError("a client has failed")
        with self.out.open() as file:
            file.seek(self.position)
            lines = [line for line in file if line.endswith("\n")]
        self.position += sum(map(len, lines))
        for client, number, *figures in (line.split() for line in lines if line.startswith(CLIENTS)):
            self.ahead.setdefault((client, int(number)), Operation(*map(int, figures)))
        for client, done in self.done.items():
            while (client, len(done)) in self.ahead:
                done.append(self.ahead.pop((client, len(done))))

    def between(self, client: str, begin_ms: int, end_ms: int) -> list[Operation]:
        return [operation for operation in self.done[client] if operation.due_ms + operation.wait_ms >= begin_ms and operation.due_ms < end_ms]

    def wait_calm(self) -> None:
        begun_ms = now_ms()

        def is_calm(client: str) -> bool:
            since_ms = self.done[client][-1].due_ms - CALM_MS if self.done[client] else 0
            return since_ms >= begun_ms and all(operation.wait_ms < SLOW_MS for operation in self.between(client, since_ms, now_ms()))

        def restless() -> list[str]:
            self.read()
            return [client for client in CLIENTS if not is_calm(client)]
        wait_until(lambda: f"these clients get quick answers: {restless()}", lambda: not restless(), 180, 0.25)
