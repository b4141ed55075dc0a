"""The results of a benchmark. Its JSON file has an object for each part, with the samples and the conditions under which they were taken."""
import dataclasses
import datetime
import json
import os
import pathlib
import platform
import re
import statistics
import subprocess
from collections.abc import Mapping
from typing import Any

from tests.harness import kafka_jars, processes

PUBLISHED = processes.ROOT / "bench/results"


@dataclasses.dataclass
class Part:
    conditions: dict[str, Any]
    samples: dict[str, dict[str, list[Any]]] = dataclasses.field(default_factory=dict)  # by figure, and by the kind of server
    problems: list[str] = dataclasses.field(default_factory=list)
    seconds: float = 0
    steps: int = 0
    disturbed_steps: int = 0  # by other programs or steal time

    def note(self, kind: str, figures: Mapping[str, Any]) -> None:
        for figure, value in figures.items():
            self.samples.setdefault(figure, {}).setdefault(kind, []).append(float(f"{value:.5g}") if isinstance(value, float) else value)

    def values(self, figure: str, kind: str) -> list[Any]:
        return self.samples.get(figure, {}).get(kind, [])

    def median(self, figure: str, kind: str) -> float:
        """Raises KeyError if the figure was not measured."""
        return float(statistics.median(self.samples[figure][kind]))


Parts = dict[str, Part]


def first_line(*command: object) -> str:
    return subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout.partition("\n")[0]


def conditions() -> dict[str, Any]:
    version, _, commit = first_line(processes.HAYWARD, "version").partition("+")
    models = re.findall(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return {"date": datetime.date.today().isoformat(), "version": version, "commit": commit, "cpu": models[0] if models else platform.machine(),
            "cores": os.cpu_count(), "kernel": platform.release(), "kafka": kafka_jars.DEFAULT_VERSION, "java": first_line("java", "--version")}


def read(path: pathlib.Path) -> Parts:
    return {name: Part(**fields) for name, fields in json.loads(path.read_text()).items()} if path.exists() else {}


def write(path: pathlib.Path, parts: Parts) -> None:
    """Each figure has one line."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(re.sub(r"\n {4,}|\n {3}(?=[]}])", " ", json.dumps(parts, indent=1, default=dataclasses.asdict)) + "\n")
