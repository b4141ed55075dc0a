"""The names that the user docs show: pieces of code, routes and JSON keys."""
import re

from tests.harness.links import CODE_BLOCK
from tests.harness.processes import ROOT

PAGES = [ROOT / "README.md", *sorted(page for page in ROOT.glob("docs/**/*.md") if page.parent.name not in ("internals", "decisions"))]


def spans(text):
    return [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", CODE_BLOCK.sub("", text))]


def code():
    """Yields each line of a code block, and each piece of code in a sentence, with the name of its page."""
    for page in PAGES:
        text = page.read_text()
        blocks = "\n".join(CODE_BLOCK.findall(text)).replace("\\\n", " ")
        yield from ((page.name, piece.strip()) for piece in [*blocks.splitlines(), *spans(text)])


def column(title):
    """The pieces of code in all columns of tables that have this title."""
    for page in PAGES:
        for table in re.findall(r"(?:^\|.*\n)+", page.read_text(), re.M):
            titles, _, *rows = ([cell.strip() for cell in re.split(r"(?<!\\)\|", row)] for row in table.splitlines())
            if title in titles:
                yield from (span for row in rows for span in spans(row[titles.index(title)]))


def json_keys():
    """Those in the tables of keys, and the single words of code in the sections about JSON."""
    sections = [text for page in PAGES for text in re.findall(r"^#+ JSON.*\n((?:[^#\n].*\n|\n)*)", page.read_text(), re.M)]
    words = {span for text in sections for span in spans(text) if re.fullmatch(r"[a-z_.]+", span)}
    return (words | set(column("key"))) - {"null"}


def routes():
    return [path for path in column("path") if re.fullmatch(r"/[\w.-]*(\?.*)?", path)]
