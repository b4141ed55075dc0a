"""Writes the tables and plots of the manual from the results in bench/results, so that each figure has one source.

A page asks for a table with the two lines `<!-- figures: BENCHMARK/TABLE -->` and `<!-- end -->`. All text between them is generated."""
import collections
import contextlib
import pathlib
import re
from collections.abc import Callable, Iterator, Mapping

from bench.applications import report as applications
from bench.bad_days import report as bad_days
from bench.common import results, tables
from bench.failover import report as failover
from bench.requests import report as requests
from bench.scale import report as scale
from tests.harness.processes import ROOT

Makers = Mapping[str, Callable[[results.Parts], str]]
Published = dict[str, results.Parts]
BENCHMARKS: dict[str, Makers] = {"requests": requests.TABLES, "applications": applications.TABLES, "failover": failover.TABLES,
                                 "scale": scale.TABLES, "bad-days": bad_days.TABLES}
PLOTS: dict[str, Makers] = {"requests": requests.PLOTS, "applications": applications.PLOTS}
BLOCK = re.compile(r"^(<!-- figures: (\S+) -->\n).*?^(?=<!-- end -->)", re.MULTILINE | re.DOTALL)
# The title, the conditions, the unit, and where the figure is: the benchmark, the part and its name.
HEADLINES = (
    ("A producer's longest wait after a broker is killed", "3 controllers, 3 real brokers, 1,500 partitions", " s", "applications", "crash",
     "crash.producer_s"),
    ("A change of a config through a broker, with its read", "3 controllers, 1 real broker", " ms", "applications", "changes", "config.ms"),
    ("The next commit after the active controller is killed", "3 controllers, Java not warm", " s", "failover", "kill", "commit_s"),
    ("A controller's start, until it is active", "1 empty controller", " s", "scale", "start", "start_s"),
    ("Its memory", "the same, idle", " MB", "scale", "start", "resident_mb"))


def headlines(published: Published) -> str:
    def row(title: str, conditions: str, unit: str, benchmark: str, name: str, figure: str) -> list[str]:
        part = published[benchmark][name]
        ours, java = (part.median(figure, kind) for kind in ("hayward", "java"))
        return [title, conditions, tables.number(ours) + unit, tables.number(java) + unit, tables.number(java / ours), tables.samples(part, figure)]
    return tables.table(["what is measured", "conditions", "Hayward", "Java", "ratio", "samples"], (row(*each) for each in HEADLINES), 2)


def conditions(published: Published) -> str:
    groups: dict[tuple[str, ...], results.Parts] = collections.defaultdict(dict)
    for benchmark, parts in published.items():
        for name, part in parts.items():
            known = part.conditions
            machine = f"{known['cores']} cores of {known['cpu']}, Linux {known['kernel'].partition('-')[0]}"
            groups[benchmark, known["date"], known["commit"], machine, f"{known['kafka']} on {' '.join(known['java'].split()[:2])}"][name] = part
    rows = []
    for (benchmark, *rest), parts in groups.items():
        seconds, disturbed, steps = (sum(column) for column in zip(*((p.seconds, p.disturbed_steps, p.steps) for p in parts.values())))
        rows.append([f"`{benchmark}`" + f": {', '.join(parts)}" * (len(parts) < len(published[benchmark]) and len(parts) < 9), *rest,
                     f"{seconds / 60:.0f}", f"{disturbed} of {steps}", str(sum(len(part.problems) for part in parts.values()))])
    return tables.table(["benchmark", "date", "commit", "machine", "Kafka", "minutes", "disturbed steps", "failed steps"], rows, 5)


def made(makers: Makers, parts: results.Parts) -> Iterator[tuple[str, str]]:
    """A run with some of the parts has only some of the tables and plots."""
    for name, make in makers.items():
        with contextlib.suppress(KeyError, ValueError):
            if text := make(parts):
                yield name, text


def show(benchmark: str, parts: results.Parts, folder: pathlib.Path | None) -> str:
    """Returns the report of one run, and writes its plots into `folder`."""
    sections = [f"## {name}\n{text}" for name, text in made(BENCHMARKS[benchmark], parts)]
    for name, text in made(PLOTS.get(benchmark, {}), parts):
        if folder:
            (folder / f"{name}.svg").write_text(text)
            sections.append(f"Plot: {folder / name}.svg")
    problems = [f"Failed: {name}, {problem}" for name, part in parts.items() for problem in part.problems]
    return "\n\n".join([*sections, conditions({benchmark: parts}), *problems])


def expected(root: pathlib.Path) -> Iterator[tuple[pathlib.Path, str]]:
    """Each file with generated figures, and the text that it should have."""
    def filled(block: re.Match[str]) -> str:
        benchmark, _, name = block[2].partition("/")
        text = BENCHMARKS[benchmark][name](published[benchmark]) if name else {"headlines": headlines, "conditions": conditions}[benchmark](published)
        assert text, f"bench/results has no figures for {block[2]}"
        return f"{block[1]}\n{text}\n\n"

    published = {name: results.read(root / f"bench/results/{name}.json") for name in BENCHMARKS}
    for page in (*root.glob("*.md"), *root.glob("bench/*.md"), *root.glob("docs/**/*.md")):
        yield page, BLOCK.sub(filled, page.read_text())
    for benchmark, plots in PLOTS.items():
        yield from ((root / f"docs/plots/{name}.svg", make(published[benchmark])) for name, make in plots.items())


def update(only_check: bool, root: pathlib.Path = ROOT) -> int:
    """Returns the exit code."""
    different = [(path, text) for path, text in expected(root) if not path.exists() or path.read_text() != text]
    for path, text in different:
        print(f"{path.relative_to(root)} " + ("differs from bench/results; run bench/run.py docs" if only_check else "is updated"))
        if not only_check:
            path.write_text(text)
    return int(only_check and bool(different))
