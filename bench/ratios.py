"""Compares Hayward with other servers. A ratio always says how many times better Hayward is, so below 1 it is worse.

The speed of a machine changes from minute to minute, so a ratio divides figures of the same repeat."""
import dataclasses
import math
import statistics
from collections.abc import Sequence

Repeat = dict[str, dict[str, float]]  # the figures of each kind of server
JAVA = ("java", "java_linger_0")


@dataclasses.dataclass
class Spread:
    median: float
    least: float
    most: float
    repeats: int


def spread(values: Sequence[float]) -> Spread | None:
    return Spread(statistics.median(values), min(values), max(values), len(values)) if values else None


def is_rate(figure: str) -> bool:
    """More is better for a rate, and less for all other figures."""
    return figure.endswith("_per_s")


def best(repeat: Repeat, kinds: Sequence[str], figure: str) -> float | None:
    values = [value for kind in kinds if not math.isnan(value := repeat.get(kind, {}).get(figure, math.nan))]
    return (max if is_rate(figure) else min)(values) if values else None


def of_best(repeats: Sequence[Repeat], kinds: Sequence[str], figure: str) -> Spread | None:
    return spread([value for repeat in repeats if (value := best(repeat, kinds, figure)) is not None])


def times_better(repeats: Sequence[Repeat], others: Sequence[str], figure: str, kind: str = "hayward") -> Spread | None:
    """Compares with the best of `others`. A repeat in which either figure is missing or 0 does not count."""
    pairs = [(best(repeat, [kind], figure), best(repeat, others, figure)) for repeat in repeats]
    return spread([ours / other if is_rate(figure) else other / ours for ours, other in pairs if ours and other])


def text(ratio: Spread | None) -> str:
    def number(value: float) -> str:
        return f"{value:,.{0 if value >= 20 else 1 if value >= 2 else 2}f}"

    if ratio is None:
        return "-"
    return number(ratio.median) + (f" ({number(ratio.least)} to {number(ratio.most)})" if ratio.repeats > 1 else "")
