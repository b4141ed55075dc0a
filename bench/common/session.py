"""One run of a benchmark. It saves the results after each step, so a failure or an interruption costs only that step."""
import argparse
import contextlib
import pathlib
import sys
import time
import traceback
from collections.abc import Iterator, Sequence

from bench.common import busy, controllers, results, watch


def say(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


class Session:
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path) -> None:
        self.options, self.file = options, options.out / f"{options.benchmark}.json"
        self.bench = controllers.Bench(folder, dict(options.set), options.threads, options.baseline and options.baseline.resolve())
        self.conditions = results.conditions() | {"command": " ".join(["bench/run.py", *sys.argv[1:]])}
        self.saved = results.read(self.file)
        self.parts: results.Parts = {}
        self.has_failed = False

    def part(self, name: str) -> results.Part:
        """It replaces the part of an earlier run, unless this run resumes that."""
        if name not in self.parts:
            self.parts[name] = self.saved[name] if self.options.resume and name in self.saved else results.Part(self.conditions)
        return self.parts[name]

    def turns(self, kinds: Sequence[str], repeats: int) -> list[str]:
        """The speed of a machine drifts, so the kinds take turns, and each repeat begins with another one."""
        chosen = [kind for kind in kinds if kind in self.options.kinds]
        return [chosen[(place + repeat) % len(chosen)] for repeat in range(self.options.repeats or repeats) for place in range(len(chosen))]

    @contextlib.contextmanager
    def step(self, name: str, kind: str, limit_s: float = 1800) -> Iterator[results.Part]:
        """A failure in the `with` block becomes a problem of the part, and the run goes on."""
        part, meter = self.part(name), busy.Meter()
        try:
            with watch.time_limit(limit_s):
                yield part
        except Exception as fault:
            say(traceback.format_exc())
            part.problems.append(f"{kind}: {fault!r}"[:300])
            self.has_failed = True
        reading = meter.read()
        part.seconds, part.steps = round(part.seconds + reading["seconds"]), part.steps + 1
        part.disturbed_steps += busy.is_disturbed(reading)
        say(f"{name}, {kind}: {reading['seconds']:.0f} s{', disturbed by other work' * busy.is_disturbed(reading)}")
        results.write(self.file, self.saved | self.parts)
