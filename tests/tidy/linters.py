#!/usr/bin/env python3
"""Runs the standard linters on all files that exempt.txt does not name: flake8, mypy (outside tests/), shellcheck, checkstyle and
actionlint, or with --clang-tidy BUILD the checks of C++ files. The exit code is 1 if a linter reports anything."""
import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from tests.tidy import actionlint, clang_tidy  # noqa: E402

EXEMPT = {line for line in (ROOT / "tests/tidy/exempt.txt").read_text().splitlines() if not line.startswith("#")}


def passes(command, files):
    return not files or subprocess.run([*command, *files], cwd=ROOT).returncode == 0


def is_shell_script(path):
    with open(ROOT / path, "rb") as file:
        return path.endswith(".sh") or re.match(rb"#!.*\b(ba)?sh\b", file.readline(100))


def check_workflows(files):
    workflows = [path for path in files if path.startswith(".github/workflows/")]
    if not workflows:
        return True
    if program := actionlint.program():
        return passes([program], workflows)
    print("note: the workflows are not checked, because no actionlint is pinned for this processor; install one in the PATH")
    return True


def check_java(files):
    java = [path for path in files if path.startswith("tools/java/") and path.endswith(".java")]
    if not java:
        return True
    sources = sorted(ROOT.glob("tools/java/src/**/*.java"))  # the compiler needs all of them
    with tempfile.TemporaryDirectory() as folder:
        return all([passes(["clang-format-19", "--dry-run", "--Werror"], java),
                    passes(["checkstyle", "-c", "tools/java/checkstyle.xml"], [path for path in java if ROOT / path in sources]),
                    passes([sys.executable, "tools/java/build_jar.py", "--strict", f"{folder}/hayward.jar"], sources)])


def check_scripts(files):
    gone = sorted(path for path in EXEMPT if not (ROOT / path).exists())
    for path in gone:
        print(f"tests/tidy/exempt.txt: {path} does not exist; change or remove its line")
    python = [path for path in files if path.endswith(".py")]
    return all([not gone, passes([sys.executable, "-m", "flake8"], python),
                passes([sys.executable, "-m", "mypy"], [path for path in python if not path.startswith("tests/")]),
                passes(["shellcheck"], list(filter(is_shell_script, files))), check_workflows(files), check_java(files)])


def translation_units(build, files):
    """Yields (files, compiler options). The files stay in the groups of the build, because the headers take most of the time."""
    left, folders = {path for path in files if path.endswith(".cc")}, set()
    for entry in json.loads((build / "compile_commands.json").read_text()):
        options = [argument for argument in shlex.split(entry["command"].replace("-isystem ", "-isystem"))
                   if argument.startswith(("-I", "-D", "-isystem"))]
        folders.update(option for option in options if not option.startswith("-D"))
        unit = pathlib.Path(entry["file"])
        sources = re.findall(r'#include "(.+)"', unit.read_text()) if unit.parent.name == "Unity" else [unit]
        compiled = {pathlib.Path(source).resolve() for source in sources}
        if group := sorted(path for path in left if ROOT / path in compiled):
            left -= set(group)
            yield group, options
    for path in sorted(left):  # not part of this build, for example a fuzzer
        yield [path], sorted(folders)
    if headers := [path for path in files if path.endswith(".h") and path[:-1] + "cc" not in files]:
        yield headers, sorted(folders)


def check_cpp(build, files):
    files = [path for path in files if path.endswith((".cc", ".h"))]
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as threads:
        precompiled = clang_tidy.precompile(folder)
        return all(list(threads.map(lambda unit: clang_tidy.passes(ROOT, *unit, files, precompiled), translation_units(build, files))))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clang-tidy", type=pathlib.Path, metavar="BUILD", help="the folder of a finished build")
    parser.add_argument("paths", nargs="*", help="check only these files and folders")
    arguments = parser.parse_args()
    tracked = subprocess.check_output(["git", "ls-files", *arguments.paths], cwd=ROOT, text=True).splitlines()
    files = [path for path in tracked if path not in EXEMPT and (ROOT / path).is_file()]
    return 0 if (check_cpp(arguments.clang_tidy, files) if arguments.clang_tidy else check_scripts(files)) else 1


if __name__ == "__main__":
    sys.exit(main())
