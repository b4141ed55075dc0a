"""A build knows its commit, and shows it wherever an operator looks."""
import json
import re
import shutil

import pytest

from tests.harness import commands, scrape
from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD, ROOT, free_port, wait_until
from tests.harness.quorum import Quorum

SMALL_PROJECT = """cmake_minimum_required(VERSION 3.25)
project(small VERSION 1.2.3 LANGUAGES CXX)
add_library(hayward_flags INTERFACE)
target_include_directories(hayward_flags INTERFACE "${PROJECT_SOURCE_DIR}")
include(cmake/BuildName.cmake)
add_executable(small tools/main.cc)
target_link_libraries(small hayward_build_name)
"""
HEADER = "tools/server/process/build_name.h"


def git(folder, *arguments):
    return run("git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", *arguments, cwd=folder).strip()


def commit(folder):
    git(folder, "add", "--all")
    git(folder, "commit", "--allow-empty", "-m", "A change")
    return git(folder, "rev-parse", "HEAD")[:8]


@pytest.fixture
def clone(tmp_path):
    folder = tmp_path / "a clone"
    shutil.copytree(ROOT / "cmake", folder / "cmake")
    (folder / HEADER).parent.mkdir(parents=True)
    for name in (HEADER, ".gitignore", ".gitattributes"):
        shutil.copy(ROOT / name, folder / name)
    script = folder / "cmake/WriteBuildName.cmake"  # in a download, this file has a commit already
    script.write_text(re.sub(r'set\(commit "[0-9a-f]{40}"\)', 'set(commit "$Format:%H$")', script.read_text()))
    (folder / "CMakeLists.txt").write_text(SMALL_PROJECT)
    (folder / "tools/main.cc").write_text(f'#include <cstdio>\n#include "{HEADER}"\nint main() {{ std::puts(hayward::tools::build_name()); }}\n')
    git(folder, "init")
    return folder


def build(folder):
    """Returns the name of the build, and the number of files that were compiled."""
    if not (folder / "build").exists():
        run("cmake", "-GNinja", "-S", folder, "-B", folder / "build")
    compiled = run("ninja", "-C", folder / "build").count("Building CXX")
    return run(folder / "build/small").strip(), compiled


def test_a_new_commit_compiles_one_file_and_a_changed_source_shows(clone):
    assert build(clone) == ("1.2.3+unknown", 2)
    first = commit(clone)
    assert build(clone) == (f"1.2.3+{first}", 1)
    (clone / "server.properties").touch()
    assert build(clone) == (f"1.2.3+{first}", 0)
    (clone / "tools/new.cc").touch()
    assert build(clone) == (f"1.2.3+{first}.modified", 1)
    second = commit(clone)
    assert build(clone) == (f"1.2.3+{second}", 1)
    (clone / ".git/index").write_text("damaged")
    assert build(clone)[0] == "1.2.3+unknown"


def test_a_download_has_its_commit_and_a_copy_does_not_take_that_of_another_project(clone):
    own = commit(clone)
    git(clone, "archive", "--prefix=download/", "--output=download.tar", "HEAD")
    run("tar", "-xf", "download.tar", cwd=clone)
    shutil.copytree(clone, clone / "copy", ignore=shutil.ignore_patterns(".git", "download*", "copy"))
    commit(clone)
    assert build(clone / "download")[0] == f"1.2.3+{own}"
    assert build(clone / "copy")[0] == "1.2.3+unknown"


def test_no_command_of_the_real_build_has_the_commit():
    found = run(HAYWARD, "version").strip().partition("+")[2].removesuffix(".modified")
    assert f"+{found}" not in (HAYWARD.parent / "build.ninja").read_text()
    assert [path.name for path in (HAYWARD.parent / "generated").rglob("*.*") if f"+{found}" in path.read_text()] == ["build_name.cc"]


def test_the_name_is_in_the_log_on_the_page_and_in_the_status(cluster):
    name, port = run(HAYWARD, "version").strip(), free_port()
    version, _, found = name.partition("+")
    assert version == run(HAYWARD, "--version").strip() and re.fullmatch(r"[0-9a-f]{8}(\.modified)?|unknown", found)
    node = cluster.hayward(settings={"hayward.http.listener": f"127.0.0.1:{port}"})
    commands.run_until(0, f"Hayward {name}, up ", "status", "--controller", node.bootstrap)
    assert node.log().splitlines()[0].endswith(f"Hayward {name}, node 3000")
    wait_until("the page has a status", lambda: scrape.get(port, "/status.json")[0] == 200)
    assert json.loads(scrape.get(port, "/status.json")[1])["version"] == name
    assert any(metric.startswith("hayward_build_info{") and f'commit="{found}"' in metric for metric in scrape.metrics(port))


def test_quorum_status_has_the_build_of_each_voter(cluster):
    name, quorum = run(HAYWARD, "version").strip(), Quorum(cluster, None, ["hayward"] * 3)
    lines = commands.run_until(0, "3 of 3", "quorum", "status", "--controller", quorum.bootstrap).stdout.splitlines()
    head, *rows = (line for line in lines if re.match(r" +(node|300\d)  ", line))
    assert len(rows) == 3 and all(row[head.index("program"):head.index("address")].strip() == f"Hayward {name}" for row in rows), lines
