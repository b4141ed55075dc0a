"""Chooses the tests for a change (tools/test.sh --changed). The build graph and the includes tell which C++ tests it can affect, and the
imports tell that for changed Python files. But most Python tests run the whole program, so a table chooses among them."""
import ast
import collections
import functools
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Callable, Iterable

from tests.runner.ctest import ROOT, Test

INCLUDE = re.compile(r'^#include "(.+?)"', re.M)
PYTHON_TEST = re.compile(r"tests/.*/test_\w+\.py")
MANUAL = "tests/compatibility/ guide"
# A change below a folder runs the Python files that have one of these words in their paths. The longest folder counts.
WORDS = {
    "engine": "first_cluster test_daily test_differential test_quorum.py",
    "engine/base": "test_codec test_differential test_foreign_text",
    "engine/core/authorizer": "acl_answers test_security.py few_rights stored_rules",
    "engine/core/control": "differential/ test_daily test_partitions test_leases topic_rules min_isr new_disks",
    "engine/core/image": "test_random test_directories stored_effects big_operations test_slices",
    "engine/core/node": "test_differential test_daily test_events test_leases crash_detection test_quorum.py reached_limits",
    "engine/core/raft": "kafka/quorum/ lost_majority voters_at_limits moved_voter",
    "engine/core/shards": "test_leases crowded_shard crash_detection test_daily",
    "engine/core/snapshots": "test_directories interrupted_download test_segments test_files",
    "engine/host": "test_syncs hanging_syncs slow_disks test_metrics unsupported_systems crowded_shard",
    "log": "compatibility/ test_files test_directories test_segments set_aside syncs test_fuse deleted_log test_refill large_files",
    "net": "listeners logins test_ipv6 test_names test_connecting greedy_requests bad_input",
    "net/sasl": "logins sasl oauth kerberos mechanisms provider_renewal",
    "net/tls": "conformance/security/ tls certificates revocation encrypted fips",
    "schemas": "test_codec test_tables test_differential test_versions",
    "tools/commands": "test_commands waiting_commands kafka_names test_image test_scripts test_interface",
    "tools/commands/check": "test_check unusual_settings",
    "tools/commands/format": "test_format new_cluster_guide",
    "tools/commands/history": "history test_explain test_undo",
    "tools/commands/inspect": "inspect test_list_replicas",
    "tools/commands/jvm_child": "test_start one_writer test_jmx",
    "tools/commands/load": "test_load",
    "tools/commands/quorum": "quorum_verb transfer test_membership",
    "tools/commands/recovery": "recover backup test_rebuild tar_streams",
    "tools/commands/replicas": "replicas elect_requests reported_disks",
    "tools/commands/status": "test_status few_rights false_alarms",
    "tools/commands/watch": "test_watch",
    "tools/java": "test_start one_writer test_switch test_distributions test_plugins test_jar test_jmx",
    "tools/kafka_release": "test_tables next_release",
    "tools/lib": "test_commands waiting_commands test_status refused_logins tools_tls renewed_tools quorum_verb backup inspect tar_streams "
                 "test_watch.py",
    "tools/server/config": "conformance/ settings test_secrets jvm_options security_files test_exporter wrong_addresses",
    "tools/server/launcher": "test_launcher test_scripts test_platforms test_exporter test_start",
    "tools/server/monitor": "test_status metrics test_alerts page dashboard http_disclosure test_watch.py",
    "tools/server/process": "crash_report hardening log_files test_service file_modes",
    "tools/server/run": "check_and_run test_budgets cold_start test_ports login_changes own_settings test_daily",
    "tools/server/security": "conformance/ logins certificates revocation encrypted oauth kerberos",
    "tools": "test_commands test_interface run_script test_demo test_install settings_reference",
    "packaging": "test_archive test_image test_examples test_service test_alerts test_dashboard container",
    "bench": "bench test_figures bad_days test_demo short_timeouts",
    "cmake": "tests/runner/ build_name test_archive",
    "docs": MANUAL + " test_alerts container_recipes test_move test_switch way_out",
    "tests": "",  # the imports choose
    ".ci": "test_checkout",
    ".github": "test_checkout",
    ".": MANUAL + " test_runner test_examples",
}


def git(*arguments: str) -> list[str]:
    done = subprocess.run(["git", arguments[0], "-z", *arguments[1:]], cwd=ROOT, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"error: git cannot list the changes: {done.stderr.strip()}")
    return done.stdout.split("\0")[:-1]


def changed_since(revision: str) -> list[str]:
    """What the working tree has changed since it left `revision`, including new files that Git does not know yet."""
    return git("diff", "--name-only", "--no-renames", "--merge-base", revision, "--") + git("ls-files", "--others", "--exclude-standard")


@functools.cache
def texts(*patterns: str) -> dict[str, str]:
    paths = git("ls-files", "--cached", "--others", "--exclude-standard", *patterns)
    return {path: (ROOT / path).read_text(errors="replace") for path in paths if (ROOT / path).is_file()}


def folders_above(path: str) -> list[str]:
    return list(map(str, pathlib.PurePath(path).parents))


def with_users(changed: Iterable[str], files: dict[str, str], used_by: Callable[[str, str], Iterable[str]]) -> set[str]:
    """Adds the files that use a changed one, also indirectly."""
    users = collections.defaultdict(set)
    for path, text in files.items():
        for used in used_by(path, text):
            users[used].add(path)
    found, new = set(), set(changed)
    while new:
        found |= new
        new = {user for path in new for user in users[path]} - found
    return found


@functools.cache
def imported_by(path: str, text: str) -> list[str]:
    try:
        nodes = list(ast.walk(ast.parse(text)))
    except SyntaxError:  # pytest and the linters report it
        nodes = []
    modules = [alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names]
    for node in (node for node in nodes if isinstance(node, ast.ImportFrom)):
        package = ".".join(filter(None, [*(path.split("/")[:-node.level] if node.level else ()), node.module]))
        modules += [package, *(f"{package}.{alias.name}" for alias in node.names)]
    fixtures = [f"{folder}/conftest.py" for folder in folders_above(path) if PYTHON_TEST.fullmatch(path)]
    return fixtures + [module.replace(".", "/") + end for module in modules for end in (".py", "/__init__.py")]


def readers_of(path: str, modules: dict[str, str]) -> set[str]:
    """Tests also run and read files without importing them. These are the nearest modules that name the file or its folder. If none
    does, a file in another language stands for all of them."""
    for entry in pathlib.PurePath(path), *pathlib.PurePath(path).parents[:-3]:
        if near := {module for module in modules if os.path.dirname(module) == str(entry.parent)}:
            naming = {module for module in near if re.search(rf'"{re.escape(entry.stem)}\b', modules[module])}
            return naming or (set() if path.endswith(".py") else near)
    return set()


def python_files(changed: list[str]) -> set[str]:
    modules = texts("*.py")
    named = set(changed).union(*(readers_of(path, modules) for path in changed if re.match(r"tests/.*/", path) and not PYTHON_TEST.fullmatch(path)))
    words = {word for path in changed for word in WORDS[next(filter(WORDS.__contains__, folders_above(path)))].split()}
    chosen = with_users(named, modules, imported_by) | {path for path in modules if any(word in path for word in words)}
    return set(filter(PYTHON_TEST.fullmatch, chosen & modules.keys()))


def sources_of(folder: pathlib.Path, program: str) -> set[str]:
    """The files from which Ninja makes a program and its libraries. It does not list headers."""
    listed = subprocess.run(["ninja", "-C", folder, "-t", "inputs", program], capture_output=True, text=True).stdout.splitlines()
    grouped = [source for path in listed if re.search(r"/Unity/\w+\.cxx$", path) for source in INCLUDE.findall((folder / path).read_text())]
    return {os.path.relpath(path, ROOT) for path in (*listed, *grouped) if path.startswith(f"{ROOT}/") and not path.startswith(f"{folder}/")}


def programs(changed: list[str], tests: list[Test]) -> list[Test]:
    """The tests whose programs have a source that is changed, or includes a changed header. Test data and CMake's files stand for the
    sources in the nearest folder that has any, and a deleted source stands for its neighbors."""
    code = texts("*.cc", "*.h", "*.inc")
    affected = with_users(changed, code, lambda path, text: INCLUDE.findall(text))
    sources = {test: sources_of(test.folder, test.program) for test in tests}
    known = set(code).union(*sources.values())
    for path in (path for path in changed if path not in known):
        if path.startswith("cmake/") or re.fullmatch(r"CMake\w+\.\w+", path):
            return tests
        if path.endswith((".cc", "/CMakeLists.txt")) or path.startswith(("tests/unit/", "tests/sim/", "tests/hostile/", "tests/fuzz/")):
            below = ({source for source in code if source.startswith(f"{folder}/")} for folder in folders_above(path))
            affected |= next(filter(None, below), set())
    return [test for test in tests if sources[test] & affected]
