"""Measures how long a busy machine keeps processes from running, so that a test can tell its delays from those of Hayward."""
import contextlib
import pathlib
import threading
import time

INTERVAL_S = 0.05


def waits_for_cpu_s(pids):
    """For each thread of these processes, the total time for which it could have run, but got no CPU."""
    waits = {}
    for pid in pids:
        with contextlib.suppress(OSError):  # the process, or one of its threads, has ended
            for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
                waits[thread.name] = int((thread / "schedstat").read_text().split()[1]) / 1e9
    return waits


class Stalls(threading.Thread):
    """Within a `with` block, `longest_s` is the longest time for which the test or a thread of these processes got no CPU.
    On a quiet machine it is almost 0. A process that computes or blocks for too long does not raise it."""

    def __init__(self, *pids):
        super().__init__(daemon=True)
        self.pids = pids
        self.longest_s = 0.0
        self.ended = threading.Event()
        self.looked_at, self.waits = time.monotonic(), waits_for_cpu_s(pids)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.join()
        self.look()

    def run(self):
        while not self.ended.wait(INTERVAL_S):
            self.look()

    def look(self):
        waits, now = waits_for_cpu_s(self.pids), time.monotonic()
        own_delay_s = now - self.looked_at - INTERVAL_S
        new_waits = [total - self.waits.get(thread, 0) for thread, total in waits.items()]
        self.longest_s = max(self.longest_s, own_delay_s, *new_waits)
        self.looked_at, self.waits = now, waits
