"""The cluster to which the mishaps happen: three voters of one kind, five brokers, and two producers."""
import contextlib
import pathlib
import shutil
import struct
from collections.abc import Callable, Iterable
from typing import Any

from bench.bad_days.short_timeouts import advised_for
from bench.common import controllers
from bench.common.crash_trial import Producer, now_ms
from tests.harness import new_leaders, wire
from tests.harness.data_center import ASSIGNMENTS, VOTERS, DataCenter
from tests.harness.machine import Machine
from tests.harness.processes import Controller, free_port, wait_until

BROKER_WITH_DISK = 2
# A controller without an authorizer refuses ACLs.
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
HEAL_S = 90


class RunningCluster:
    """Runs until `cleanup` is closed. The logs of all processes are then copied to `logs`."""

    def __init__(self, kind: str, machine: Machine, folder: pathlib.Path, logs: pathlib.Path, cleanup: contextlib.ExitStack,
                 short_timeouts: bool = False) -> None:
        self.kind, self.jvm, self.folder = kind, machine.jvm, folder
        self.center = DataCenter(machine, folder, cleanup, with_disks=(*VOTERS, BROKER_WITH_DISK))
        self.maker, self.islands, self.disks = self.center.maker, self.center.islands, self.center.disks
        cleanup.callback(self.save_logs, logs)
        self.spare_port = free_port()  # the voters have it in their bootstrap list, but only a stray controller listens on it
        self.center.start(kind, dynamic=True, settings=AUTHORIZER, make=self.make_voter,
                          of_brokers=advised_for("broker") if short_timeouts else {})
        self.quorum, self.kafka, self.brokers = self.center.quorum, self.center.kafka, self.center.kafka.brokers
        self.topics = {acks: self.kafka.create(ASSIGNMENTS, "min.insync.replicas=2") for acks in ("all", "1")}
        self.producers: dict[str, Producer] = {}
        for acks, topic in self.topics.items():
            self.producers[acks] = Producer(self.kafka, topic, folder / f"producer-{acks}.out", acks,
                                            advised_for("Java producer") if short_timeouts else {})
            cleanup.callback(self.producers[acks].stop)

    def make_voter(self, kind: str, folder: pathlib.Path, settings: dict[str, Any], **options: Any) -> Any:
        servers = "controller.quorum.bootstrap.servers"
        settings = {**settings, servers: f"{settings[servers]},{self.islands.own_host}:{self.spare_port}"}
        return controllers.with_defaults(kind, folder, settings=settings, **options)

    def save_logs(self, logs: pathlib.Path) -> None:
        logs.mkdir(parents=True, exist_ok=True)
        for process in self.maker.started:
            if process.log_path.exists():
                shutil.copyfile(process.log_path, logs / f"{process.folder.name}.log")

    @property
    def voters(self) -> list[Controller]:
        return list(self.quorum.nodes.values())

    def change(self, request: bytes, succeeded: Callable[[bytes], bool]) -> None:
        """Sends the request to the leader, and repeats it until it succeeds."""
        response = None

        def done() -> bool:
            nonlocal response
            leader = self.quorum.leader()
            response = wire.ask(leader.port, request, HEAL_S, leader.host)
            return response is not None and succeeded(response)
        wait_until(lambda: f"the leader accepts {request[:60]!r}; it answers {response!r:.300}", done, HEAL_S, 0.5)

    def wait_quiet(self) -> None:
        """Waits until all running servers have the metadata log, and the producers are served quickly."""
        self.quorum.wait_caught_up(*self.quorum.living(), *(node for node, broker in self.brokers.items() if broker.alive()), timeout=HEAL_S)
        begun = now_ms()
        wait_until("the producers are served quickly", lambda: all([p.is_calm(begun) for p in self.producers.values()]), HEAL_S, 0.1)

    def wait_until_probes_count(self) -> None:
        """The healing gives partitions new leaders, and Hayward waits for no late broker that may have missed them."""
        if self.kind == "hayward":
            new_leaders.wait_until_confirmed()

    def heal(self, fenced: Iterable[int]) -> None:
        """Starts what has ended, and waits for full ISRs and the preferred leaders. Hayward leaves a broker to its lease
        after a wrong fence, which would change the next result. So the `fenced` brokers are restarted, too."""
        self.center.restore(self.topics.values(), restart=fenced)

    def records_since(self, voter: Controller, offset: int) -> list[dict[str, Any]]:
        """Decodes only the end of the voter's log, because some mishaps make it long."""
        tail = self.folder / "tail.log"
        tail.write_bytes(b"".join(batches_since(segment.read_bytes(), offset) for segment in voter.segments()))
        return list(self.jvm.records(tail))


def batches_since(segment: bytes, offset: int) -> bytes:
    """The batches of a segment that begin at `offset` or later."""
    position = 0
    while position + 12 <= len(segment):
        base, size = struct.unpack_from(">qi", segment, position)
        if size <= 0:
            break
        if base >= offset:
            return segment[position:]
        position += 12 + size
    return b""
