"""How the work of heartbeats and fetches divides among the shards, by the CPU time of each thread.

The busiest thread's time per heartbeat bounds what a machine with a core for each shard could serve. It is no measured rate.
Threads that share cores also handle more requests for each time that they wake up, which makes a request cheaper."""
import contextlib
import pathlib
import time

from bench.common import controllers, watch
from bench.requests.sizes import Sizes
from bench.requests.warm_up import Figures

COUNTS = (1, 2, 4, 8)


class ThreadTrace(watch.CpuTrace):
    def read(self) -> tuple[float, float, float]:
        used_s = int(pathlib.Path(f"/proc/{self.pid}/task/{self.pid}/schedstat").read_text().split()[0]) / 1e9
        return time.monotonic(), used_s, used_s


def measure(bench: controllers.Bench, kind: str, sizes: Sizes, shards: int) -> Figures:
    with bench.server(kind, {"hayward.shards": shards}) as server, contextlib.ExitStack() as stack:
        bench.start(server)
        pid = server.process.pid  # shard 0 is the main thread
        others = [int(name.parent.name) for name in pathlib.Path(f"/proc/{pid}/task").glob("*/comm") if name.read_text().startswith("shard-")]
        assert len(others) == shards - 1, others
        traces = [stack.enter_context(trace) for trace in (watch.CpuTrace(pid), *(ThreadTrace(thread) for thread in (pid, *others)))]
        phase = bench.load(server, "--phases", "register,unfence", "--brokers", sizes.brokers, "--observers", sizes.brokers,
                           "--sweep", sizes.busy_rate, "--duration", min(2, sizes.seconds)).phases[f"sweep/{sizes.busy_rate}"]
    whole_us, *threads_us = (1e6 * trace.during(phase) / phase["ok"] for trace in traces)
    return {f"{shards}.busiest_us": max(threads_us), f"{shards}.all_us": whole_us}
