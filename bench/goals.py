"""What the figures should be. A report prints each goal beside what was found; a missed goal is no failure of the run."""
import dataclasses
from collections.abc import Sequence
from typing import Any

from bench import ratios


@dataclasses.dataclass
class Goal:
    what: str
    found: ratios.Spread | None  # None if the run has not measured it
    bound: float
    is_least: bool = False  # whether more is better


def judged(goals: Sequence[Goal]) -> list[dict[str, Any]]:
    """For the JSON file. The median decides."""
    return [{**dataclasses.asdict(goal), "is_met": goal.found.median >= goal.bound if goal.is_least else goal.found.median <= goal.bound}
            for goal in goals if goal.found]


def table(goals: Sequence[dict[str, Any]]) -> list[str]:
    lines = [f"| {goal['what']} | {ratios.text(ratios.Spread(**goal['found']))} | {'at least' if goal['is_least'] else 'at most'} "
             f"{goal['bound']:.3g} | {'yes' if goal['is_met'] else '**no**'} |" for goal in goals]
    return lines and ["| what | found | goal | met |", "|---|--:|--:|---|", *lines]
