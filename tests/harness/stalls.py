"""Excuses a failure only if the machine has stalled. A bug can cause an election, a timeout or a line in a log, so none of these is
evidence. Only what the kernel counts and what the test itself experiences is."""
import contextlib
import datetime
import os
import pathlib
import re
import tempfile
import threading
import time

from tests.harness import children
from tests.harness.cpu_waits import BETWEEN_SAMPLES_S, CpuWaits

# Voters replace a leader after 250 ms of silence, and one step of its work may take 60 ms.
SILENCE_S, ENOUGH_TO_DEPOSE_S = 0.25, 0.15
HANGING_DISK_S = 0.5
BETWEEN_SYNCS_S = 0.1
TRIES = 5
SILENCE = re.compile(r"^(\S+) \w controller (\d+) has been silent for (\d+) ms", re.M)
SLOW_DISK = re.compile(r"a write to .* has taken|has not fetched for 1\.5 times")
MACHINE = "machine"  # takes the place of a pid for the time that all processes have lost

# tests/conftest.py moves these lines to the report of the test, and tools/test.sh lists them.
excuses = []


def idle_clock_s():
    """Stands still while this process computes. Python runs one thread at a time, so a busy test delays the measurements itself."""
    return time.monotonic() - time.process_time()


class Stalls(CpuWaits):
    """Measures what the machine withholds during a `with` block from `processes`, and from all children that run `hayward`.
    The processes may be restarted or replaced meanwhile."""

    def __init__(self, processes=()):
        super().__init__([])
        self.processes, self.overslept_s, self.slowest_sync_s = processes, 0.0, 0.0
        self.sampled_at = idle_clock_s()
        self.syncer = threading.Thread(target=self.time_syncs, daemon=True)

    def __enter__(self):
        self.syncer.start()
        return super().__enter__()

    def __exit__(self, *_):
        super().__exit__()
        self.syncer.join()

    def time_syncs(self):
        with tempfile.TemporaryFile() as file:  # on the disk that also has the folders of the tests
            while not self.ended.wait(BETWEEN_SYNCS_S):
                begun = idle_clock_s()
                os.write(file.fileno(), b".")
                os.fdatasync(file.fileno())
                self.slowest_sync_s = max(self.slowest_sync_s, idle_clock_s() - begun)

    def sample(self):
        """The kernel counts no wait if the host of a virtual machine takes a core away, or pauses the whole machine."""
        self.pids = {*self.pids, *children.pids_of_hayward(), *(each.process.pid for each in list(self.processes) if each.process)}
        super().sample()
        waited_s, before, self.sampled_at = self.samples[-1][1], self.sampled_at, idle_clock_s()
        if (late_s := self.sampled_at - before - BETWEEN_SAMPLES_S) > BETWEEN_SAMPLES_S:
            self.overslept_s += late_s
        waited_s[MACHINE, "paused"] = self.overslept_s
        for core, stolen in re.findall(r"^(cpu\d+)(?: \d+){7} (\d+)", pathlib.Path("/proc/stat").read_text(), re.M):
            waited_s[MACHINE, core] = int(stolen) / os.sysconf("SC_CLK_TCK")

    def longest_wait_s(self):
        """The most that one thread has waited in about the time for which a leader may be silent."""
        longest_s, first = 0.0, 0
        for end, after in self.samples[1:]:
            while self.samples[first + 1][0] <= end - SILENCE_S:
                first += 1
            longest_s = max(longest_s, *(total - self.samples[first][1].get(thread, 0) for thread, total in after.items()))
        return longest_s

    def excuse(self, problem):
        """Returns whether the machine has stalled. If so, the summary of the run will name `problem`."""
        wait_s = self.longest_wait_s()
        measured = f"the longest wait was {wait_s:.2f} s for a CPU and {self.slowest_sync_s:.2f} s for the disk"
        print(f"{measured}: {problem}")
        if max(wait_s, self.slowest_sync_s) < ENOUGH_TO_DEPOSE_S:
            return False
        excuses.append(f"{measured}: {' '.join(str(problem).split())[:150]!a}")
        return True


def repeat_after_stall(action, processes=(), only_if=lambda problem: True):
    """Returns the result of `action`. If an assertion fails in it, it is repeated, but only if the machine has stalled during that
    try. `processes` adds Java's processes to those that are measured. `only_if` selects the failures that a stall can cause."""
    for _ in range(TRIES - 1):
        try:
            with Stalls(processes) as stalls:
                return action()
        except AssertionError as problem:
            if not (only_if(problem) and stalls.excuse(problem)):
                raise
    return action()


@contextlib.contextmanager
def no_needless_election(quorum):
    """Checks that the leader of a quorum of Hayward's controllers stays during the `with` block, and yields its description.
    An election is accepted only if the leader got no CPU while the voters missed it, or if the machine's disk hung."""
    since = {node: len(process.log()) for node, process in quorum.nodes.items()}
    with Stalls() as waits:
        before = quorum.wait_caught_up()
        yield before
        after = quorum.wait_caught_up()
    if (after["leader"], after["epoch"]) == (before["leader"], before["epoch"]):
        return
    logged = "".join(process.log()[since[node]:] for node, process in quorum.nodes.items())
    leader = quorum.nodes[before["leader"]]
    waited_s = []
    for written_at, node, silent_ms in SILENCE.findall(logged):
        if int(node) == leader.node_id:
            end = datetime.datetime.fromisoformat(written_at).timestamp()
            # The kernel counts a wait only when it ends, which is after the voter has written its line.
            waited_s.append(max(waits.waited_s(pid, end - int(silent_ms) / 1000, end + 0.25) for pid in (leader.process.pid, MACHINE)))
    was_stalled = max(waited_s, default=0) >= ENOUGH_TO_DEPOSE_S or (SLOW_DISK.search(logged) and waits.slowest_sync_s >= HANGING_DISK_S)
    assert was_stalled, f"{leader.node_id} was replaced, although it waited only {waited_s} s for a CPU:\n{quorum.logs(3000)}"
    excuses.append(f"an election was accepted; the leader waited {max(waited_s, default=0):.2f} s for a CPU, "
                   f"and a sync took {waits.slowest_sync_s:.2f} s")
