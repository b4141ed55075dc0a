"""Splits the wait of an operation by what its partition was waiting for."""
import bisect
import contextlib
import datetime
import re
import threading
from typing import Any

from bench.applications.clients import Operation
from bench.common import fetchers
from bench.common.crash_trial import now_ms
from tests.harness import wire
from tests.harness.quorum import Quorum

# Until the controller writes the new leader, until that is committed, until all brokers have applied it, and until the answer.
# The last phase has the retries of clients and followers. It is the whole wait if the partition has only stood in line behind others.
PHASES = ("detection", "commit", "brokers", "retries")
DAY_MS = 86_400_000


class Commits:
    """Follows the leader's log until `cleanup` is closed, and notes when each high watermark arrives."""

    def __init__(self, quorum: Quorum, cleanup: contextlib.ExitStack) -> None:
        self.seen: list[tuple[int, int]] = []
        self.ended = threading.Event()
        thread = threading.Thread(target=self.follow, args=(quorum,))
        thread.start()
        cleanup.callback(thread.join)
        cleanup.callback(self.ended.set)

    def follow(self, quorum: Quorum) -> None:
        while not self.ended.wait(0.1):
            if view := quorum.describe():
                with contextlib.suppress(AssertionError):  # the leader has changed
                    self.follow_leader(quorum.ports[view["leader"]], view["epoch"], view["high_watermark"])

    def follow_leader(self, port: int, epoch: int, offset: int) -> None:
        while not self.ended.is_set() and (answer := wire.ask(port, wire.fetch(-1, epoch, offset, fetchers.MAX_WAIT_MS), 10)):
            committed = fetchers.partition_of(answer).take("q")
            self.seen.append((committed, now_ms()))
            # Java also sends records that are not committed. Asking for them again finds the moment of their commit.
            if committed <= offset:
                self.ended.wait(0.005)
            offset = max(offset, committed)

    def time_of(self, offset: int) -> int:
        return self.seen[bisect.bisect_left(self.seen, (offset + 1, 0))][1]


def applied_ms(log: str, partition: str, written_ms: int, answered_ms: int) -> int:
    """When a broker began to lead or to fetch the partition within this time, according to its log; otherwise `written_ms`."""
    written = datetime.datetime.fromtimestamp(written_ms / 1000)
    for change in re.finditer(rf" {partition} (with topic id \S+ )?starts at leader epoch", log):
        if (at := change.start() if change[1] else log.find("Started fetchers", change.end())) < 0:
            continue
        line = log[log.rfind("\n", 0, at) + 1:at]
        moment = datetime.datetime.combine(written.date(), datetime.time.fromisoformat(line[:12]))
        if (found_ms := written_ms + round((moment - written).total_seconds() * 1000) % DAY_MS) <= answered_ms:
            return found_ms
    return written_ms


def split(operation: Operation, topic: str, new_leaders: list[dict[str, Any]], commits: Commits, logs: list[str]) -> dict[str, int]:
    """`new_leaders` are the records that have changed a leader of the topic since the event began."""
    answered_ms = operation.due_ms + operation.wait_ms
    ends = [0, 0, 0]
    for record in new_leaders:
        if record["data"]["partitionId"] == operation.partition and (written_ms := record["timestamp"]) <= answered_ms:
            applied = [applied_ms(log, f"{topic}-{operation.partition}", written_ms, answered_ms) for log in logs]
            ends = [written_ms, commits.time_of(record["offset"]), max(applied)]
    phases, begin_ms = {}, operation.due_ms
    for phase, end_ms in zip(PHASES, [*ends, answered_ms]):
        phases[phase] = max(0, min(end_ms, answered_ms) - begin_ms)
        begin_ms += phases[phase]
    return phases
