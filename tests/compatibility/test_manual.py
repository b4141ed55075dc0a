"""The generated pages of the manual are those of this build, and all links and all mentions of pages lead somewhere.
The tests of the archive, the package and `cmake --install` check the links again in what they install."""
import re
import subprocess
import sys

import pytest

from tests.harness import links
from tests.harness.links import Target
from tests.harness.processes import ROOT
from tools import reference

pytestmark = pytest.mark.quick
FILES = [name for name in subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).splitlines() if (ROOT / name).is_file()]
PAGES = [name for name in FILES if name.endswith(".md")]
# These files have examples.
ABOUT_LINKS = ("tests/compatibility/test_manual.py", "tests/harness/links.py")
# Scripts write these reports into the build folder.
REPORTS = ("hostile-requests.md", "long-forms.md")


@pytest.mark.parametrize("page", reference.PAGES)
def test_the_reference_is_current(page):
    assert (reference.FOLDER / page).read_text() == reference.PAGES[page](), "run tools/reference.py"


def test_all_links_lead_somewhere():
    assert links.broken_links(ROOT, PAGES) == []


def files_meant_by(target):
    if target.path.startswith("docs/internals/decisions/0"):  # the number of a decision is enough
        return list(ROOT.glob(f"{target.path}*"))
    if target.path.startswith("docs/"):
        return [ROOT / target.path]
    return [ROOT / page for page in PAGES if f"/{page}".endswith(f"/{target.path}")]


@pytest.fixture(scope="module")
def mentions():
    texts = {name: (ROOT / name).read_text(errors="replace") for name in FILES if name not in ABOUT_LINKS}
    return [(name, target) for name, text in texts.items() if "md" in text or "docs" in text
            for target in links.mentions(text) if not target.path.endswith(REPORTS)]


def test_all_mentions_of_pages_lead_somewhere(mentions):
    broken = [f"{name}: {target}" for name, target in mentions if not any(links.is_in(file, target) for file in files_meant_by(target))]
    assert broken == []


@pytest.mark.parametrize("text, target", [
    ('"follow docs/a/"\n    "b.md#one-"\n    "two."', Target("docs/a/b.md", anchor="one-two")),
    ('"(see \\"FIPS "\n    "mode\\" in docs/a.md)"', Target("docs/a.md", title="FIPS mode")),
    ('// See "The\n// log" in\n// docs/a.md.', Target("docs/a.md", title="The log")),
    ("Documentation=file:///usr/share/doc/hayward/docs/a.md", Target("docs/a.md")),
    ('echo "see $repository/docs/a.md#b"', Target("docs/a.md", anchor="b")),
    ('"[more](../operating/a.md), https://example.com/docs/b.md"', Target("operating/a.md")),
    ("# cases.md row 5", Target("cases.md"))])
def test_a_mention_is_found_in_each_form(text, target):
    assert links.mentions(text) == [target]


def test_links_work_without_the_sources(tmp_path):
    write = ("import build_archive, pathlib, sys\n"
             "for name, content in build_archive.documents().items():\n"
             "    pathlib.Path(sys.argv[1], name).parent.mkdir(parents=True, exist_ok=True)\n"
             "    pathlib.Path(sys.argv[1], name).write_bytes(content)")
    subprocess.run([sys.executable, "-c", write, tmp_path], cwd=ROOT / "packaging", check=True)
    assert links.faults_of_installed_manual(tmp_path / "share/doc/hayward") == []


def test_every_page_can_be_reached_from_the_index():
    reached, waiting = set(), [ROOT / "docs/README.md"]
    while waiting:
        page = waiting.pop()
        reached.add(page)
        # The README of the project has a table of its own, which must not hide a gap in the index.
        waiting += {file for _, file in links.links(page) if file.suffix == ".md" and file.is_relative_to(ROOT / "docs") and file.exists()} - reached
    assert [page for page in PAGES if page.startswith("docs/") and ROOT / page not in reached] == []


def test_whoever_gives_dockers_option_output_has_named_buildx():
    texts = {name: (ROOT / name).read_text() for name in [*PAGES, "Dockerfile"]}
    before = {name: text[:found.start()] for name, text in texts.items() if (found := re.search(r"docker build .*--output", text))}
    assert before and [name for name, text in before.items() if "buildx" not in text] == []
