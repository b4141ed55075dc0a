"""Draws line plots as SVG. The same results always give the same text, so a check can compare the plots of the manual with them."""
import dataclasses
import math
from collections.abc import Iterable, Sequence

COLOURS = {"hayward": "#1f6f8b", "java": "#c8553d", "floor": "#8a8a8a", "baseline": "#e0a030"}
LEFT, RIGHT, TOP, BOTTOM, HEAD = 62, 24, 26, 26, 50
Points = Sequence[tuple[float, float]]


@dataclasses.dataclass
class Axis:
    labels: dict[float, str]  # the first and the last value are the ends
    is_logarithmic: bool = False

    def share(self, value: float) -> float:
        low, high, at = (math.log(each) if self.is_logarithmic else each for each in (min(self.labels), max(self.labels), value))
        return (at - low) / (high - low or 1)


def panel(title: str, width: int, height: int, across: Axis, up: Axis, lines: Iterable[tuple[str, Points, str]]) -> str:
    """Each line has the kind of its server, its points, and further attributes."""
    def x(value: float) -> float:
        return round(LEFT + across.share(value) * (width - LEFT - RIGHT), 1)

    def y(value: float) -> float:
        return round(height - BOTTOM - up.share(value) * (height - TOP - BOTTOM), 1)

    out = [f'<text x="{LEFT}" y="18" font-size="14">{title}</text>']
    out += [f'<path d="M{LEFT} {y(value)}H{width - RIGHT}" stroke="#ddd"/><text x="{LEFT - 8}" y="{y(value)}" dy="4" text-anchor="end">{label}</text>'
            for value, label in up.labels.items()]
    out += [f'<text x="{x(value)}" y="{height - 8}" text-anchor="middle">{label}</text>' for value, label in across.labels.items()]
    out += [f'<polyline points="{" ".join(f"{x(a)},{y(b)}" for a, b in points)}" fill="none" stroke="{COLOURS[kind]}" {attributes}/>'
            for kind, points, attributes in lines]
    return "\n".join(out)


def document(title: str, legend: dict[str, str], panels: Sequence[str], columns: int, width: int, height: int) -> str:
    """`legend` has a text for each kind of server. `width` and `height` are those of a panel."""
    whole = columns * width, HEAD + math.ceil(len(panels) / columns) * height
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {whole[0]} {whole[1]}" font-family="sans-serif" font-size="12">',
           '<marker id="dot" viewBox="-1 -1 2 2" markerWidth="2.5" markerHeight="2.5"><circle r="1" fill="context-stroke"/></marker>',
           f'<rect width="{whole[0]}" height="{whole[1]}" fill="#fff"/>', f'<text x="{LEFT}" y="22" font-size="15">{title}</text>']
    out += [f'<text x="{LEFT + 140 * place}" y="43" font-size="14" font-weight="bold" fill="{COLOURS[kind]}">{text}</text>'
            for place, (kind, text) in enumerate(legend.items())]
    out += [f'<g transform="translate({place % columns * width} {HEAD + place // columns * height})">\n{each}\n</g>'
            for place, each in enumerate(panels)]
    return "\n".join([*out, "</svg>", ""])
