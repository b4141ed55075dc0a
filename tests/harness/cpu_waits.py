"""Tells a slow program from a busy machine: the kernel counts how long each thread was ready to run, but got no CPU."""
import contextlib
import itertools
import os
import pathlib
import threading
import time

BETWEEN_SAMPLES_S = 0.05


class CpuWaits:
    """Records during a `with` block how long the threads of the given processes wait for a CPU. All times are those of
    time.time(), so that they can be compared with the times in logs."""

    def __init__(self, pids):
        self.pids = list(pids)
        self.samples = []
        self.ended = threading.Event()
        self.sampler = threading.Thread(target=self.run, daemon=True)

    def __enter__(self):
        self.sample()
        self.sampler.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.sampler.join()
        self.sample()

    def run(self):
        while not self.ended.wait(BETWEEN_SAMPLES_S):
            self.sample()

    def sample(self):
        waited_s = dict(self.samples[-1][1]) if self.samples else {}  # a thread that has ended keeps its last value
        for pid in self.pids:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                for thread in os.listdir(f"/proc/{pid}/task"):
                    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                        counters = pathlib.Path(f"/proc/{pid}/task/{thread}/schedstat").read_text().split()
                        waited_s[pid, thread] = int(counters[1]) / 1e9
        self.samples.append((time.time(), waited_s))

    def waited_s(self, pid, begin, end):
        """The wait of that thread of the process which has waited longest between these two times."""
        before = next((sample for at, sample in reversed(self.samples) if at <= begin), self.samples[0][1])
        after = next((sample for at, sample in self.samples if at >= end), self.samples[-1][1])
        return max((total - before.get(thread, 0) for thread, total in after.items() if thread[0] == pid), default=0)

    def longest_s(self, duration_s):
        """The most time that the processes together have lost in any period of this length."""
        return max(sum(self.waited_s(pid, at, at + duration_s + BETWEEN_SAMPLES_S) for pid in self.pids) for at, _ in self.samples)

    @property
    def longest_stall_s(self):
        """The longest time for which the test or one thread of the processes got no CPU. On a quiet machine it is almost 0.
        A process that computes or blocks for too long does not raise it."""
        stalls = [0.0]
        for (begin, before), (end, after) in itertools.pairwise(self.samples):
            stalls += [end - begin - BETWEEN_SAMPLES_S, *(total - before.get(thread, 0) for thread, total in after.items())]
        return max(stalls)


class Stopwatch(CpuWaits):
    """Measures a `with` block, in which this test and the given processes work."""

    def __init__(self, processes):
        super().__init__([os.getpid(), *(each.process.pid for each in processes)])

    @property
    def elapsed_s(self):
        return self.samples[-1][0] - self.samples[0][0]

    @property
    def lost_s(self):
        return sum(self.waited_s(pid, self.samples[0][0], self.samples[-1][0]) for pid in self.pids)

    @property
    def own_s(self):
        """The time without the waits for a CPU. An upper limit for it does not depend on what else the machine does."""
        return self.elapsed_s - self.lost_s
