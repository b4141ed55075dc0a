"""Nothing is compiled twice: not by a clone in another folder, and not by tools/test.sh after tools/run.sh."""
import json
import os
import shutil

import pytest

from tests.harness.other_systems import run
from tests.harness.processes import ROOT

pytestmark = pytest.mark.slow
SMALL_PROJECT = """cmake_minimum_required(VERSION 3.25)
project(small CXX)
include(cmake/CompilerCache.cmake)
include(cmake/HaywardLayer.cmake)
hayward_headers(small HEADERS <cstdio>)
add_executable(small main.cc)
target_link_libraries(small PRIVATE hayward_flags)
hayward_group_sources(small)
hayward_compile_as(small small)
"""


def make_clone(clone, compiler, project=SMALL_PROJECT):
    shutil.copytree(ROOT / "cmake", clone / "cmake")
    (clone / "CMakeLists.txt").write_text(project)
    (clone / "main.cc").write_text('#include "word.h"\nint main() { std::printf("%s %s", __FILE__, WORD); }\n')
    (clone / "word.h").write_text('#define WORD "old"\n')
    run("cmake", "-GNinja", "-S", clone, "-B", clone / "build", "-DCMAKE_BUILD_TYPE=Release", f"-DCMAKE_CXX_COMPILER={compiler}")
    return clone


def build_and_run(clone):
    """Returns the output of the program, and whether ccache had to call the compiler."""
    log = clone / "results"
    log.write_text("")
    run("ninja", "-C", clone / "build", env={**os.environ, "CCACHE_DIR": str(clone.parent / "cache"), "CCACHE_STATSLOG": str(log)})
    results = log.read_text().split()
    files, hits = results.count("#"), results.count("direct_cache_hit") + results.count("preprocessed_cache_hit")
    assert files > 0
    return run(clone / "build/small"), hits < files


@pytest.mark.parametrize("compiler", ["g++", "clang++-19"])
def test_another_clone_uses_the_cache_and_still_notices_a_change(tmp_path, compiler):
    first, second = make_clone(tmp_path / "first", compiler), make_clone(tmp_path / "second", compiler)
    assert build_and_run(first) == ("main.cc old", True)
    shutil.rmtree(first)
    assert build_and_run(second) == ("main.cc old", False)
    (second / "word.h").write_text('#define WORD "new"\n')
    assert build_and_run(second) == ("main.cc new", True)


def test_another_clone_uses_the_cache_if_a_script_calls_the_compiler(tmp_path):
    script = tmp_path / "c++"
    script.write_text('#!/bin/sh\nexec g++ "$@"\n')
    script.chmod(0o755)
    assert [build_and_run(make_clone(tmp_path / name, script))[1] for name in ("first", "second")] == [True, False]


def test_a_clone_with_a_space_in_its_path_notices_a_change(tmp_path):
    first, second = make_clone(tmp_path / "first clone", "g++"), make_clone(tmp_path / "second clone", "g++")
    assert build_and_run(first)[0] == build_and_run(second)[0] == "main.cc old"
    (second / "word.h").write_text('#define WORD "new"\n')
    assert build_and_run(second) == ("main.cc new", True)


@pytest.mark.parametrize("compiler", ["g++", "clang++-19"])
def test_a_precompiled_header_follows_each_update_of_a_library(tmp_path, compiler):
    library = tmp_path / "library.h"
    project = SMALL_PROJECT.replace("<cstdio>", f"<cstdio> <{library}>")
    first, second, third = (make_clone(tmp_path / name, compiler, project) for name in ("first", "second", "third"))
    for clone, version, compiles in (first, 1, True), (second, 1, False), (first, 2, True), (second, 3, True), (third, 3, False):
        library.write_text(f'#ifndef VERSION\n#define VERSION "{version}"\n#endif\n')
        (clone / "word.h").write_text(f"#include <{library}>\n#define WORD VERSION\n")
        assert build_and_run(clone) == (f"main.cc {version}", compiles)


def commands(build, *options):
    run("cmake", "--preset", "release", "-B", build, *options, cwd=ROOT)
    return {entry["command"] for entry in json.loads((build / "compile_commands.json").read_text())}


def test_the_tests_change_no_command_of_the_product_and_only_one_file_knows_the_folder(tmp_path):
    product, everything = commands(tmp_path, "-DHAYWARD_TESTS=OFF"), commands(tmp_path, "-DHAYWARD_TESTS=ON")
    assert product < everything
    knowing = [arguments[-1] for arguments in map(str.split, everything)
               if any(argument.startswith("-D") and str(ROOT) in argument for argument in arguments)]
    assert knowing == [str(ROOT / "tests/source_folder.cc")]
