"""Runs clang-tidy on one group of files. All groups together take minutes, so a group that has passed is checked again only if
its text, a header, an option, the configuration or clang-tidy has changed. All clones on a machine share these results."""
import hashlib
import json
import pathlib
import re
import subprocess
import tempfile

from tests.harness.kafka_jars import cache_dir

PROGRAM, PREPROCESSOR = "clang-tidy-22", "clang++-22"
CONFIGURATION = ".clang-tidy"
COMMAND = (PROGRAM, "--quiet", f"--config-file={CONFIGURATION}", "--header-filter=.*")
LANGUAGE = ("-std=c++23", "-w")
LIBRARY_HEADERS = ("algorithm array chrono deque expected filesystem functional map memory mutex optional ranges set span string thread "
                   "unordered_map variant vector fmt/format.h fmt/ranges.h gtest/gtest.h").split()
LINE_MARKER = re.compile(rb'\n# \d+ "(.+)"')


def precompile(folder):
    """Parsing the headers of the libraries is slow, so all groups share them. Returns the file for `passes`."""
    source, result = pathlib.Path(folder, "libraries.h"), pathlib.Path(folder, "libraries.pch")
    source.write_text("".join(f"#include <{header}>\n" for header in LIBRARY_HEADERS))
    subprocess.run([PREPROCESSOR, *LANGUAGE, "-fpch-instantiate-templates", "-xc++-header", source, "-o", result], check=True)
    return result


def fingerprint(root, unit, options, reported):
    """Returns None if the text cannot be preprocessed. Comments and macros can change a result, so only the includes are expanded."""
    command = [PREPROCESSOR, "-E", "-frewrite-includes", "-D__clang_analyzer__", *options, "-xc++", "-"]  # clang-tidy defines this macro
    expanded = subprocess.run(command, input=unit.encode(), cwd=root, capture_output=True)
    if expanded.returncode != 0:
        return None
    included = b"\n".join(set(LINE_MARKER.findall(expanded.stdout)))  # the whole text is too large to search for each path
    arguments = [*COMMAND, pathlib.Path(__file__).read_text(), *options, *(path for path in reported if path.encode() in included)]
    parts = [subprocess.check_output([PROGRAM, "--version"]), (root / CONFIGURATION).read_bytes(), *map(str.encode, arguments), expanded.stdout]
    return hashlib.sha256(b"\0".join(parts).replace(bytes(root), b"")).hexdigest()


def run(root, unit, options, reported, precompiled):
    options = [*options, "-include-pch", precompiled] if precompiled else options
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as file:
        file.write(unit)
        file.flush()
        lines = json.dumps([{"name": path} for path in reported])
        return subprocess.run([*COMMAND, f"--line-filter={lines}", file.name, "--", *options], cwd=root).returncode == 0


def passes(root, group, options, reported, precompiled=None):
    """Only findings in the files `reported` count. All paths are relative to `root`."""
    inputs = root, "".join(f'#include "{path}"\n' for path in group), [*LANGUAGE, *options], reported
    passed, name = cache_dir() / "clang-tidy", fingerprint(*inputs)
    if name and (passed / name).exists():
        return True
    if not run(*inputs, precompiled):
        return False
    if name and name == fingerprint(*inputs):  # somebody may have saved a file during the check
        passed.mkdir(parents=True, exist_ok=True)
        (passed / name).touch()
    return True
