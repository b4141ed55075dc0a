"""The table of the mishaps, and the rule that says where Hayward is worse than Java."""
import dataclasses
import statistics
from collections.abc import Mapping, Sequence

from bench.bad_days.catalogue import CATALOGUE, Mishap
from bench.bad_days.outcome import Outcome
from bench.common.results import Part, Parts

Outcomes = Mapping[str, Mapping[str, Sequence[Outcome]]]  # by the name of the mishap, and by the kind of controller

# With any controller, a broker's own back-off and fetch wait add up to 1.5 s by chance, and a long wait varies with the moment
# of the last heartbeat. With acks=1, each change of a partition's leader can lose the records that are not yet copied.
WAIT_MARGIN_S, WAIT_MARGIN_SHARE, ACKS_1_MARGIN = 1.5, 0.25, 3
FENCE_WAIT = "fence_wait"  # it has a figure only if a broker has died
COLUMNS = {FENCE_WAIT: "dead broker fenced after", "producer_wait": "producer's wait", "metadata_wait": "metadata wait",
           "lost_all": "lost, `acks=all`", "lost_1": "lost, `acks=1`", "fenced": "healthy brokers fenced", "elections": "elections",
           "errors": "errors logged"}


@dataclasses.dataclass
class Summary:
    """Of all repeats: the median of each wait in seconds, and the highest of each count. None is unknown."""
    recovered: bool
    figures: dict[str, float | None]


def summarize(outcomes: Sequence[Outcome]) -> Summary:
    def lost(acks: str) -> int | None:
        return max((outcome.lost[acks] for outcome in outcomes if outcome.lost), default=None)
    fence_waits = [outcome.fence_wait_ms for outcome in outcomes if outcome.fence_wait_ms is not None]
    return Summary(all(outcome.recovered for outcome in outcomes), {
        FENCE_WAIT: statistics.median(fence_waits) / 1000 if fence_waits else None,
        "producer_wait": statistics.median(outcome.producer_wait_ms for outcome in outcomes) / 1000,
        "metadata_wait": statistics.median(outcome.metadata_wait_ms for outcome in outcomes) / 1000,
        "lost_all": lost("all"), "lost_1": lost("1"),
        "fenced": max(len(outcome.healthy_fenced) for outcome in outcomes),
        "elections": max(outcome.elections for outcome in outcomes),
        "errors": max(len(outcome.errors) for outcome in outcomes)})


def is_worse(column: str, hayward: float, java: float, harmless: bool) -> bool:
    if column.endswith("_wait"):
        return hayward > java + max(WAIT_MARGIN_S, WAIT_MARGIN_SHARE * java)
    if column in ("elections", "errors") and not harmless:  # they are the right answer to a real mishap
        return False
    return hayward > java + (ACKS_1_MARGIN if column == "lost_1" else 0)


def worse_columns(mishap: Mishap, hayward: Summary, java: Summary) -> list[str]:
    pairs = {column: (hayward.figures[column], java.figures[column]) for column in COLUMNS if column != "lost_1" or mishap.has_fixed_length}
    return [column for column, (ours, theirs) in pairs.items()
            if ours is not None and theirs is not None and is_worse(column, ours, theirs, mishap.harmless)]


def differs(mishap: Mishap, outcomes: Mapping[str, Sequence[Outcome]]) -> bool:
    """Whether one of the controllers is worse than the other."""
    if not outcomes.get("hayward") or not outcomes.get("java"):
        return False
    hayward, java = summarize(outcomes["hayward"]), summarize(outcomes["java"])
    return hayward.recovered != java.recovered or bool(worse_columns(mishap, hayward, java) or worse_columns(mishap, java, hayward))


def columns(harmless: bool) -> list[str]:
    return [column for column in COLUMNS if column != FENCE_WAIT or not harmless]


def cell(column: str, summary: Summary | None) -> str:
    value = summary.figures[column] if summary else None
    if summary and value is None and column == FENCE_WAIT:
        return "-"
    return "?" if value is None else f"{value:.1f}" if column.endswith("_wait") else f"{value:.0f}"


def row(mishap: Mishap, outcomes: Mapping[str, Sequence[Outcome]]) -> str:
    hayward, java = (summarize(outcomes[kind]) if outcomes.get(kind) else None for kind in ("hayward", "java"))
    worse = worse_columns(mishap, hayward, java) if hayward and java else []
    cells = [("**{}** / {}" if column in worse else "{} / {}").format(cell(column, hayward), cell(column, java))
             for column in columns(mishap.harmless)]
    verdict = []
    if worse or (hayward and java and java.recovered and not hayward.recovered):
        verdict.append("**worse**")
    elif any("?" in text for text in cells):
        verdict.append("incomplete")
    verdict += [f"{name} did not recover" for name, summary in (("Hayward", hayward), ("Java", java)) if summary and not summary.recovered]
    samples = " / ".join(str(len(outcomes.get(kind, ()))) for kind in ("hayward", "java"))
    return "| " + " | ".join([f"{mishap.title} (`{mishap.name}`)", samples, *cells, "; ".join(verdict)]) + " |"


def tables(mishaps: Sequence[Mishap], outcomes: Outcomes) -> str:
    """One table of the harmless mishaps, and one of the real ones."""
    lines = []
    for harmless, heading in ((True, "harmless mishap"), (False, "real mishap")):
        if rows := [row(mishap, outcomes.get(mishap.name, {})) for mishap in mishaps if mishap.harmless == harmless]:
            titles = ["samples", *(COLUMNS[column] for column in columns(harmless))]
            lines += [f"| {heading} | {' | '.join(titles)} | verdict |", "|---|" + "--:|" * len(titles) + "---|", *rows, ""]
    return "\n".join(lines).strip()


def outcomes_of(part: Part) -> dict[str, list[Outcome]]:
    return {kind: [Outcome(**fields) for fields in samples] for kind, samples in part.samples.get("outcome", {}).items()}


def days(parts: Parts) -> str:
    return tables([mishap for mishap in CATALOGUE if mishap.name in parts], {name: outcomes_of(part) for name, part in parts.items()})


TABLES = {"days": days}
