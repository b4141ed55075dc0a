#!/usr/bin/env python3
"""Measures how the work of heartbeats and fetches divides among the shards, by the CPU time of each thread.

    bench/shards.py [--shards 1,2,4,8] [--repeats 3] [--baseline OLD/hayward]

The busiest thread's time per heartbeat bounds what a machine with a core for each shard could serve. It is no measured rate.
Threads that share cores also handle more requests for each time that they wake up, which makes a request cheaper.

Writes shards.{json,md} (see --out). Needs a release build.
"""
import argparse
import collections
import contextlib
import itertools
import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from bench import busy, controllers, results, watch  # noqa: E402

COLUMNS = ("heartbeats/s", "busiest thread, µs", "all threads, µs", "shard 0, % of all")


class ThreadTrace(watch.CpuTrace):
    def read(self) -> tuple[float, float, float]:
        used_s = int(pathlib.Path(f"/proc/{self.pid}/task/{self.pid}/schedstat").read_text().split()[0]) / 1e9
        return time.monotonic(), used_s, used_s


def measure(bench: controllers.Bench, kind: str, shards: int, tls: bool, options: argparse.Namespace) -> list[float]:
    """Returns the COLUMNS. The first steady phase lets the brokers catch up with the log."""
    with bench.server(kind, tls=tls, settings={"hayward.shards": shards}) as server, contextlib.ExitStack() as stack:
        bench.start(server)
        pid = server.process.pid  # shard 0 is the main thread
        others = [int(name.parent.name) for name in pathlib.Path(f"/proc/{pid}/task").glob("*/comm") if name.read_text().startswith("shard-")]
        assert len(others) == shards - 1, others
        traces = [stack.enter_context(trace) for trace in (watch.CpuTrace(pid), *(ThreadTrace(thread) for thread in (pid, *others)))]
        phase = bench.load(server, "--phases", "register,unfence,steady,steady", "--brokers", options.brokers, "--observers", options.brokers,
                           "--rate", options.rate, "--duration", options.seconds).phases["steady"]
    whole_us, *threads_us = (1e6 * trace.during(phase) / phase["ok"] for trace in traces)
    return [phase["rate_per_s"], max(threads_us), whole_us, 100 * threads_us[0] / whole_us]


def cell(values: tuple[float, ...]) -> str:
    digits = 1 if max(values) < 100 else 0
    return f"{statistics.median(values):,.{digits}f} ({min(values):,.{digits}f} to {max(values):,.{digits}f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shards", default="1,2,4,8", help="default: %(default)s")
    parser.add_argument("--repeats", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--brokers", type=int, default=1000, help="all of them fetch; default: %(default)s")
    parser.add_argument("--rate", type=int, default=30_000, help="heartbeats per second; default: %(default)s")
    parser.add_argument("--seconds", type=float, default=2, help="of one measurement; default: %(default)s")
    parser.add_argument("--baseline", type=pathlib.Path, help="the program `hayward` of another build, which takes turns with this one")
    results.add_options(parser, "shards")
    options = parser.parse_args()
    kinds = ["hayward", "baseline"] if options.baseline else ["hayward"]
    rows, load_before, meter = collections.defaultdict(list), controllers.load_average(), busy.Meter()
    with tempfile.TemporaryDirectory() as folder:
        bench = controllers.Bench(pathlib.Path(folder), None, baseline=options.baseline and options.baseline.resolve())
        for repeat, tls, shards in itertools.product(range(options.repeats), (False, True), map(int, options.shards.split(","))):
            for kind in kinds[::-1] if repeat % 2 else kinds:  # so that the order favours neither
                rows[f"{controllers.NAMES[kind]} | {'mTLS' if tls else 'none'} | {shards}"].append(measure(bench, kind, shards, tls, options))
    conditions = results.conditions(load_before, note=options.note)
    head = (f"CPU time per heartbeat: median (range) of {options.repeats}. The busiest thread gives a bound, and no measured rate. "
            f"{results.conditions_text('bench/shards.py', conditions)} {busy.notice([meter.read('shards')])}")
    lines = ["# The work of the shards", "", results.paragraph(head), "", f"| build | TLS | shards | {' | '.join(COLUMNS)} |",
             "|---|---|" + "--:|" * (1 + len(COLUMNS)), *(f"| {row} | {' | '.join(map(cell, zip(*samples)))} |" for row, samples in rows.items())]
    results.write(options.out, {"conditions": conditions, "columns": COLUMNS, "rows": rows}, "\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
