"""The cluster to which the mishaps happen: three voters of one kind, four brokers, and two producers."""
import contextlib
import pathlib
import shutil
import struct
from collections.abc import Callable, Iterable
from typing import Any

from bench import failover
from bench.crash_trial import Producer, now_ms
from bench.mishaps.machine import Disk, Machine, in_group
from tests.harness import processes, wire
from tests.harness.cluster import Cluster
from tests.harness.jvm import Jvm
from tests.harness.processes import Controller, free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.trio import Trio

# No partition is on both broker 1 and broker 4, as if they shared a rack. So acks=all can go on without both.
ASSIGNMENTS = [(1, 2, 3), (2, 3, 1), (3, 1, 2), (4, 3, 2), (2, 4, 3), (3, 2, 4)]
# A controller without an authorizer refuses ACLs.
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
HEAL_S = 90


class Broker(processes.Broker):
    def command(self) -> list[str]:
        return [*in_group(self.node_id), *super().command()]


class FourBrokers(Trio):
    """Unlike those of a Trio, these brokers have Kafka's default timeouts."""

    def __init__(self, maker: Cluster, quorum: Quorum) -> None:
        self.jvm, self.controller = maker.jvm, quorum
        self.brokers = {node: Broker(maker.folder / f"broker-{node}", quorum.bootstrap, node).format(maker.jvm) for node in (1, 2, 3, 4)}
        maker.started += self.brokers.values()
        self.revive()


class RunningCluster:
    """Runs until `cleanup` is closed. The logs of all processes are then copied to `logs`."""

    def __init__(self, kind: str, machine: Machine, jvm: Jvm, folder: pathlib.Path, logs: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.kind, self.machine, self.jvm, self.folder = kind, machine, jvm, folder
        self.maker = Cluster(folder, jvm)
        self.disks: dict[int, Disk] = {}
        self.mounts = cleanup.enter_context(contextlib.ExitStack())
        cleanup.callback(self.save_logs, logs)
        cleanup.callback(self.maker.end)
        self.spare_port = free_port()  # the voters have it in their bootstrap list, but only a stray controller listens on it
        self.quorum = Quorum(self.maker, jvm, [kind] * 3, dynamic=True, settings=AUTHORIZER, make=self.make_voter)
        self.kafka = FourBrokers(self.maker, self.quorum)
        self.brokers = self.kafka.brokers
        self.topics = {acks: self.kafka.create(ASSIGNMENTS, "min.insync.replicas=2") for acks in ("all", "1")}
        self.producers: dict[str, Producer] = {}
        for acks, topic in self.topics.items():
            self.producers[acks] = Producer(self.kafka, topic, folder / f"producer-{acks}.out", acks)
            cleanup.callback(self.producers[acks].process.wait)
            cleanup.callback(self.producers[acks].process.kill)

    def make_voter(self, kind: str, folder: pathlib.Path, node_id: int, settings: dict[str, Any], port: int) -> Any:
        self.disks[node_id] = Disk(folder / "disk", self.mounts)
        data, servers = folder / "disk/data", "controller.quorum.bootstrap.servers"
        settings = {**settings, "log.dirs": data, servers: f"{settings[servers]},127.0.0.1:{self.spare_port}"}
        voter = failover.make(kind, folder, node_id=node_id, settings=settings, port=port, inside=in_group(node_id))
        voter.data = data
        return voter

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
            response = wire.ask(self.quorum.leader().port, request, HEAL_S)
            return response is not None and succeeded(response)
        wait_until(lambda: f"the leader accepts {request[:60]!r}; it answers {response!r:.300}", done, HEAL_S, 0.5)

    def wait_quiet(self) -> None:
        """Waits until all running servers have the metadata log, and the producers are served quickly."""
        self.quorum.wait_caught_up(*self.quorum.living(), *(node for node, broker in self.brokers.items() if broker.alive()), timeout=HEAL_S)
        begun = now_ms()
        wait_until("the producers are served quickly", lambda: all([p.is_calm(begun) for p in self.producers.values()]), HEAL_S, 0.1)

    def heal(self, fenced: Iterable[int]) -> None:
        """Starts what has ended, and waits for full ISRs and the preferred leaders. Hayward leaves a broker to its lease
        after a wrong fence, which would change the next result. So the `fenced` brokers are restarted, too."""
        for voter in self.voters:
            if not voter.alive():
                voter.start()
        for node in fenced:
            self.kafka.stop(node)
            self.kafka.start(node)
            self.wait_in_sync()
        self.kafka.revive()
        self.wait_in_sync()
        wait_until("the preferred replicas lead", self.elect_preferred_leaders, HEAL_S, 0.2)
        self.quorum.wait_caught_up(*self.quorum.nodes, timeout=HEAL_S)

    def wait_in_sync(self) -> None:
        for topic in self.topics.values():
            self.kafka.wait_in_sync(topic)

    def elect_preferred_leaders(self) -> bool:
        """Returns whether they led already."""
        leaders = [[partition["leader"] for _, partition in sorted(self.kafka.partitions(topic).items())] for topic in self.topics.values()]
        if all(found == [replicas[0] for replicas in ASSIGNMENTS] for found in leaders):
            return True
        self.kafka.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=False)
        return False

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
