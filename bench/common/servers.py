"""Asks running controllers about themselves, and gives them brokers."""
import pathlib
from collections.abc import Iterable
from typing import Any

from bench.common import controllers, crowd, messages, watch
from tests.harness import model_brokers, processes, quorum, wire

SESSION = "broker.session.timeout.ms"
ENDLESS_LEASES = {SESSION: 86_400_000}
LONG_S = 3600  # the command ends a measurement that takes too long, so single waits need no limit


class Voters(quorum.Quorum):
    def format(self, process: Any, *flags: str) -> None:
        controllers.format_directory(process)

    def active(self) -> Any:
        leader = self.leader(LONG_S)
        watch.wait_active(self.open_ports[leader.node_id], leader.alive, LONG_S)
        return leader


def cpu_s(server: Any) -> float:
    return watch.cpu_s(server.process.pid)


def proc_number(server: Any, file: str, key: str) -> int:
    return int(pathlib.Path(f"/proc/{server.process.pid}/{file}").read_text().split(f"\n{key}:")[1].split()[0])


def reset_peak(server: Any) -> None:
    pathlib.Path(f"/proc/{server.process.pid}/clear_refs").write_text("5")


def peak_mb(server: Any) -> float:
    return proc_number(server, "status", "VmHWM") / 1024


def settle(server: Any) -> None:
    """Waits until the snapshot that is being written is complete."""
    processes.wait_until("no snapshot is written", lambda: not any(server.metadata_log.glob("*.checkpoint.part")), LONG_S)


def describe(port: int) -> dict[str, Any]:
    return wire.described(crowd.ask_all(port, [wire.describe_quorum()])[0])


def add_brokers(port: int, ids: Iterable[int]) -> dict[int, int]:
    """Registers and unfences brokers. Returns their epochs."""
    ids = list(ids)
    answers = crowd.ask_all(port, map(messages.register, ids), 32)
    epochs = {broker: messages.succeeded(messages.body(answer)).take("q") for broker, answer in zip(ids, answers)}
    beats = [model_brokers.heartbeat(broker, epoch, epoch) for broker, epoch in epochs.items()]
    processes.wait_until("the brokers are unfenced", lambda: not any(map(messages.is_fenced, crowd.ask_all(port, beats, 32))), LONG_S)
    return epochs
