"""Formats results as Markdown tables. A cell has the median of the samples, and their range in brackets."""
import math
import statistics
from collections.abc import Iterable, Sequence

from bench.common.controllers import NAMES
from bench.common.results import Part, Parts

Row = tuple[str, str, str]  # the title, the part and the figure


def number(value: float) -> str:
    """A shared machine cannot repeat more than two or three digits. Small counts stay exact."""
    if value == 0 or (isinstance(value, int) and value < 1000):
        return f"{value:.0f}"
    digits = 1 - math.floor(math.log10(abs(float(f"{value:.2g}"))))
    return f"{round(value, digits) if value >= 1000 else value:,.{max(0, digits)}f}"


def cell(values: Sequence[float]) -> str:
    if not values:
        return "-"
    least, most = number(min(values)), number(max(values))
    return number(statistics.median(values)) + (f" ({least} to {most})" if least != most else "")


def table(titles: Sequence[str], rows: Iterable[Sequence[str]], texts: int = 1) -> str:
    """The first `texts` columns are aligned to the left. Without rows, there is no table."""
    lines = [f"| {' | '.join(row)} |" for row in rows]
    return "\n".join([f"| {' | '.join(titles)} |", "|" + "---|" * texts + "--:|" * (len(titles) - texts), *lines]) if lines else ""


def samples(part: Part, figure: str) -> str:
    ours, java = (len(part.values(figure, kind)) for kind in ("hayward", "java"))
    return f"{ours}, Java {java}" if java not in (0, ours) else str(ours)


def side_by_side(parts: Parts, rows: Iterable[Row]) -> str:
    """A column for each kind of server that has one of the figures."""
    found = [(title, parts[name], figure) for title, name, figure in rows if name in parts and figure in parts[name].samples]
    kinds = [kind for kind in NAMES if any(part.values(figure, kind) for _, part, figure in found)]
    return table(["what is measured", *(NAMES[kind] for kind in kinds), "samples"],
                 ([title, *(cell(part.values(figure, kind)) for kind in kinds), samples(part, figure)] for title, part, figure in found))
