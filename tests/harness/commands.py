"""Runs commands of `hayward`, and checks the wording of what they print."""
import contextlib
import os
import pathlib
import re
import struct
import subprocess
from typing import Any, Iterator, Sequence

from tests.harness import wire
from tests.harness.processes import HAYWARD, wait_until

# "1 topics", a number or an id that stands for "unknown", and a level of metadata.version without its name.
UNCLEAR = re.compile(r"(?<!node )(?<!broker )(?<!leader )(?<!epoch )(?<![\w.,-])1 (?:more )?"
                     r"(?:topic|partition|broker|replica|record|voter|byte|error|response|event|line|file|directorie)s\b"
                     r"|(?<!\")\bA{22}\b"
                     r"|(?<![\w=:\[,-])-1\b|(?:metadata\.version\"? was set to level|metadata\.version|metadata: +version)[ =]\d+\b(?!\.\d)")


def assert_plain_words(text: str) -> None:
    assert [line for line in text.splitlines() if UNCLEAR.search(line)] == []


def warnings_in(log: str) -> list[str]:
    """The warnings and errors of a controller, except those about the pauses that a busy machine causes."""
    return [line for line in log.splitlines() if re.match(r"\S+ [WEC] |hayward: ", line) and "was paused for" not in line]


@contextlib.contextmanager
def network_namespace() -> Iterator[list[str]]:
    """The arguments that run a command in a network namespace, where the default address belongs to the test."""
    keeper = subprocess.Popen(["unshare", "--map-root-user", "--net", "sh", "-c", "ip link set lo up && echo ready && exec cat"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    with keeper:
        assert keeper.stdout and keeper.stdout.readline() == "ready\n"
        yield ["nsenter", f"--target={keeper.pid}", "--user", "--net", "--preserve-credentials"]


def on_small_disk(folder: pathlib.Path) -> list[str]:
    """The arguments before a command that gets a copy of `folder` on a file system of 64 MiB, in a mount namespace of its own."""
    folder.mkdir(parents=True, exist_ok=True)
    return ["unshare", "-rm", "sh", "-ec", 'cd "$0"; mount -t tmpfs -o size=64m none "$0"; cp -r . "$0"; cd /; exec "$@"', str(folder)]


def container_variables(settings: dict[str, Any]) -> dict[str, str]:
    """The environment from which `hayward container` reads these settings."""
    return {"KAFKA_" + key.upper().replace(".", "_"): str(value) for key, value in settings.items()}


def run(*arguments: Any, inside: Sequence[str] = (), cwd: pathlib.Path | None = None, **variables: Any) -> subprocess.CompletedProcess[str]:
    """The arguments of `inside` are put before the command, and `variables` are added to its environment."""
    environment = {**os.environ, **{name: str(value) for name, value in variables.items()}}
    done = subprocess.run([*inside, str(HAYWARD), *map(str, arguments)], env=environment, cwd=cwd, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=180)
    if "--json" not in arguments:
        assert_plain_words(done.stdout + done.stderr)
    return done


def run_until(exit_code: int, text: str, *arguments: Any, **options: Any) -> subprocess.CompletedProcess[str]:
    """Repeats a command until it has this exit code and prints this text. While a controller stalls, a command reports a timeout."""
    attempts = []

    def matches() -> bool:
        attempts.append(run(*arguments, **options))
        return attempts[-1].returncode == exit_code and text in attempts[-1].stdout + attempts[-1].stderr
    wait_until(lambda: f"exit code {exit_code} and {text!r}: {attempts[-1]}", matches, 90, 0.2)
    return attempts[-1]


def create_topic(ports: Sequence[int], topic: str) -> None:
    """Each attempt has the same name, so that a lost response does not leave two topics."""
    already_exists = 36

    def is_done(port: int) -> bool:
        answer = wire.ask(port, wire.create_topics(topic), 10)
        return answer is not None and wire.created(answer) in (0, already_exists)
    wait_until(f"{topic} is created", lambda: any(map(is_done, ports)))


def unregister_broker(ports: Sequence[int], broker: int) -> None:
    """The partitions that have no other replica go offline."""
    request = wire.frame((64, 0), struct.pack(">ib", broker, 0))
    not_registered = 102  # after a response that was lost

    def is_done(port: int) -> bool:
        answer = wire.ask(port, request, 10)
        return answer is not None and wire.error_after_throttle_time(answer) in (0, not_registered)
    wait_until(f"broker {broker} is unregistered", lambda: any(map(is_done, ports)))
