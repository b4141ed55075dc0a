"""Finds the links in the pages of the manual, and the mentions of pages in other files, and checks where they lead."""
import re
import urllib.parse
from typing import NamedTuple

CODE_BLOCK = re.compile(r"^ *```.*?^ *```", re.S | re.M)
LINK = re.compile(r"""\]\(([^)\s]*)|^\[[^\]]+\]: +(\S+)|<(?:a|img) [^>]*(?:href|src)="([^"]*)""", re.M)
MENTION = re.compile(r"""
    (?: \\?" (?P<title>[^"\\\n]+) \\?" [ ](?:in|of)[ ] [`\[]? )?
    (?: /usr/share/doc/hayward/ | (?<![\w-])(?=docs/) | (?<![\w./$-])(?:\.\./)* )
    (?P<path> docs/[\w./-]*\w | \w[\w/-]*\.md\b ) (?![\w./-]*[*{])
    (?: \# (?P<anchor>[\w-]+) )?""", re.X)


class Target(NamedTuple):
    path: str
    anchor: str = ""
    title: str = ""

    def __str__(self):
        return (f'"{self.title}" in ' if self.title else "") + self.path + (f"#{self.anchor}" if self.anchor else "")


def titles(page):
    return re.findall(r"^#+ (.*)$", CODE_BLOCK.sub("", page.read_text()), re.M)


def anchors(page):
    """As on GitHub, a title that is repeated gets a number."""
    names = [re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles(page)]
    return {f"{name}-{names[:index].count(name)}" if name in names[:index] else name for index, name in enumerate(names)}


def is_in(file, target):
    return file.exists() and (not target.anchor or target.anchor in anchors(file)) and (not target.title or target.title in titles(file))


def links(page):
    """Yields each link within the project, with the file that it names."""
    prose = re.sub(r"`[^`]*`", "", CODE_BLOCK.sub("", page.read_text()))
    for match in LINK.finditer(prose):
        address = urllib.parse.urlsplit(match[match.lastindex])
        if not address.scheme:
            yield Target(address.path, address.fragment), (page.parent / address.path if address.path else page).resolve()


def broken_links(root, pages):
    root = root.resolve()
    return [f"{page}: {target}" for page in pages for target, file in links(root / page)
            if not file.is_relative_to(root) or not is_in(file, target)]


def mentions(text):
    """The pages that a text names. String literals and comments may continue on the next line."""
    text = re.sub(r"""(["'])\s*\+?\s*\n\s*\+?\s*f?\1""", "", text)
    text = re.sub(r"https?://\S+", "", text)
    text = re.sub(r"\s*\n\s*(?://+|#+|\*)? *", " ", text)
    return [Target(found["path"], found["anchor"] or "", found["title"] or "") for found in MENTION.finditer(text)]


def faults_of_installed_manual(folder):
    """`folder` is share/doc/hayward of an installation."""
    assert (folder / "docs/README.md").exists(), "the manual is not installed"
    return broken_links(folder, [page.relative_to(folder) for page in folder.rglob("*.md")])
