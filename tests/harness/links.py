"""Finds the links in the pages of the manual, and the mentions of pages in other files, and checks where they lead."""
import re
import urllib.parse
from typing import NamedTuple

# What installed programs and files of the releases 3a1b94f, 8eb62af7 and 1f39151c name, and the files that users' own
# configurations may name. These texts outlive an upgrade in logs, alert rules and edited configuration files. Only add to this list.
NAMED_BY_RELEASES = (
    "README.md", "docs/alerts.yml", "docs/examples/compose.yaml", "docs/examples/statefulset.yaml", "docs/operations.md",
    "docs/migrate.md#out-of-combined-mode", "docs/recovery.md#repair-a-single-file", "docs/recovery.md#replace-one-voter",
    # 4e909df0 and 1bad53c2 add these.
    "docs/start.md", "docs/examples/pause.yaml", "docs/reference/differences.md", "docs/reference/settings.md",
    *(f"docs/operating/{page}" for page in (
        "backups.md", "installing.md", "jvm-options.md", "kubernetes.md", "migrate.md#out-of-combined-mode", "monitoring.md", "running.md",
        "recovery.md#repair-a-single-file", "recovery.md#replace-one-voter", "topics.md", "troubleshooting.md#a-brokers-disk-hangs")),
    # 18fec671 adds these.
    "docs/reference/security-details.md#fips-mode",
    *(f"docs/operating/{page}" for page in (
        "alerts.md", "migrate.md#the-log", "migrate.md#combined-nodes", "migrate.md#the-launcher", "recovery.md#combined-nodes",
        "recovery.md#if-brokers-have-followed-the-wrong-controllers", "backups.md#only-a-backup-is-left",
        "recovery.md#replace-a-brokers-metadata-log")),
    # 23dc0959 adds these.
    "docs/operating/replicas.md", "docs/reference/controller.md#how-the-alert-rules-work",
    *(f"docs/operating/alerts.md#{alert}" for alert in (
        "backupbehind", "backupdown", "brokerfencedbymistake", "brokersfenced", "brokersnotwatched", "brokerstalled", "certificateexpires",
        "clusterunknown", "controllerbehind", "controllerdiskhangs", "controllerdiskslow", "controllerdown", "controllerstuck",
        "faultytopicrule", "forgottenthrottles", "metadatadiskalmostfull", "metadatalost", "noactivecontroller", "offlinepartitions",
        "partitionsatminisr", "partitionsbelowminisr", "revocationlistexpires", "severalactivecontrollers", "twometadatahistories",
        "uncleanelection")))
# These pages only lead from the paths above to the new ones.
SIGNPOSTS = ("docs/migrate.md", "docs/operations.md", "docs/recovery.md",
             *(f"docs/operating/{page}.md" for page in ("backups", "jvm-options", "kubernetes", "troubleshooting")))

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
    missing = [name for name in NAMED_BY_RELEASES if not is_in(folder / name.partition("#")[0], Target(*name.split("#")))]
    return missing + broken_links(folder, [page.relative_to(folder) for page in folder.rglob("*.md")])
