#!/usr/bin/env python3
"""Checks the rules of the project that a program can check: which folder may include which, the length and the format of
files, the comment at the beginning of each file, forbidden calls, that tests/cases.md names existing tests, and what the table
of Kafka's keys says about each key.

It runs with the tests. It prints one line for each violation, and its exit code is 1 if there is any. With paths as
arguments, the checks of single files read only these.
"""
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
MOST_LINES = 600
PATCHES = "tests/mutants/patches/"

# For each folder, the other folders whose files it may include. For each file, the entry with the longest matching path applies.
LAYERS = {
    "schemas": [],
    "engine/base": ["schemas"],
    "engine/core": ["schemas", "engine/base"],
    "engine/host/metrics": ["schemas/runtime", "engine/base"],
    "engine/host/ring": ["schemas/runtime", "engine/base"],
    "engine/host/shard": ["schemas/runtime", "engine/base", "engine/host/ring"],
    "engine/host/driver": ["schemas", "engine/base", "engine/core", "engine/host"],
    "log": ["schemas", "engine"],
    "net": ["schemas", "engine"],
    "net/tls": ["schemas", "engine"],
    "tools": ["schemas", "engine", "log", "net"],
    "tools/server": ["schemas", "engine", "log", "net"],
    "tools/lib": ["schemas", "engine", "log", "net", "tools/server"],
    "tools/commands": ["schemas", "engine", "log", "net", "tools/server", "tools/lib"],
    "bench": ["schemas", "engine", "log", "net", "tools", "tests"],
    "tests": ["schemas", "engine", "log", "net", "tools"],
}
# The folders of engine/core, from the lowest to the highest. A file may include its own folder and the folders before it.
# "" stands for the files directly in engine/core.
CORE_ORDER = ("", "image", "authorizer", "raft", "shards", "snapshots", "control/request", "control/configs",
              "control/partitions", "control/topics", "control/brokers", "control/security", "control/quorum", "node")
# The same for all parts that have an order.
FOLDER_ORDERS = {
    "engine/core": CORE_ORDER,
    "log": ("io", "formats", "store", "recovery", ""),
    "net": ("wire", "system", "tls", "sasl", "inbound", "outbound"),
    "tools/server": ("process", "config", "security", "launcher", "monitor", "run"),
    "tools/lib": ("base", "client", "log_copy", "record_json"),
}
COMMAND = r"tools/commands/(\w+)/"
JOINING_COMMANDS = ("tools/commands/container.cc", "tools/commands/load.cc", "tools/commands/quorum.cc")
OUR_TOPS = ("schemas/", "engine/", "log/", "net/", "tools/", "bench/", "tests/")

# Folders with deterministic code: no clock, no threads, no global random numbers, no system calls, and nothing that depends
# on the order of a hash table.
PURE = ("engine/core/", "engine/base/", "schemas/runtime/", "schemas/batch/", "schemas/records/")
PURE_BANNED_INCLUDES = re.compile(r"#include <(thread|mutex|atomic|random|chrono|future|condition_variable|iostream|fstream|"
                                  r"filesystem|sys/.*|unistd\.h|fcntl\.h|time\.h|ctime)>")
PURE_BANNED_CALLS = re.compile(r"\b(std::chrono|clock_gettime|gettimeofday|std::rand|getrandom|std::shuffle)\b|\btry\s*\{|\bthrow\b|"
                               r"\bdynamic_cast\b")
HASH_TABLE = re.compile(r"std::unordered_\w+<[^;]*>&? (\w+)[;{= ]")
RANDOM_TOKENS = re.compile(r"[(){},\n]|\bpick\b|\bprng_?\.")
UNFINISHED = re.compile(r"\b(TODO|FIXME|XXX)\b")
OPTIONAL_ATTRIBUTE = re.compile(r"getattr\([^()]*, \"\w+\", ")  # a getattr() that has a default value
IMPORT_OF_A_TEST = re.compile(r"^\s*(from|import) .*\btest_\w+")

# A number before a plural, as "{} topics" or as + " topics". It reads "1 topics" for one of them.
FIXED_PLURAL = re.compile(r'(?:\{\d*\}|\)\s*\+\s*") (?:(?:more|other|earlier|similar|remaining|open|new|offline|fenced) )?'
                          r"(?:batche|broker|byte|client|connection|controller|directorie|election|entrie|error|event|fault|file|key|line|"
                          r"observer|part|partition|record|replica|request|response|segment|snapshot|topic|voter)s\b")

# The ways to read a file without the limit of read_file(). The files of the kernel are small, so a line may name one of those.
OWN_READER = re.compile(r"\b(i?fstream|BIO_new_file|SSL_CTX_\w+_file|SSL_CTX_load_verify_locations|padded_string::load)\b(?!>)|"
                        r'\bfopen\(.*"r|(?<![\w>])::p?read\(|\bread\(\w*fd|[.>]at\(0, [^;]*size\(\)')
KERNEL_FILE = re.compile(r'"/(proc|sys)/')
OTHER_READERS = ("tools/server/process/read_file.h", "tools/lib/base/file_bytes.cc",  # the second one reads segments in parts
                 "tools/server/run/cgroup.cc", "tools/server/process/other_processes.cc", "tools/commands/check/running_controller.cc",
                 "tools/commands/check/dry_run_port.cc")

# A colon between two values, as "{}:{}" or as + ":", in a statement that has a port.
OWN_ADDRESS = re.compile(r"""(\}:\{|%s:%|\+=? ["']\]?:["']|append\("\]?:"\))[^;]*(?<![a-z])port(?![a-z])""", re.I)

CONFIG_KEYS = "engine/core/control/configs/broker_config_keys.inc"
# The code contains the names of these settings, but they have no effect on a controller.
NAMED_WITHOUT_USE = ("cordoned.log.dirs", "metric.reporters", "kafka.metrics.reporters")

# The ids of the rows of tests/cases.md, in their order. The patterns find comments such as "cases.md row 5" in the tests.
CASES = [*(str(n) for n in (
    1, 2, 4, 5, 7, 8, 10, 11, 13, 14, 16, 17, 19, 20, 22, 23, 25, 26, 28, 29, 31, 32, 34, 35, 37, 38, 40, 41, 43, 44, 46, 47, 49, 50,
    52, 53, 55, 56, 58, 59, 61, 62, 64, 65, 67, 68, 70, 71, 73, 74, 76, 77, 79, 80, 82, 83, 85, 86, 88, 89, 91, 92, 94, 95, 97)),
    *(f"P{n}" for n in range(1, 13))]
CASE = r"P?\d+"
NAMED_CASES = re.compile(rf"cases\.md (?:rows? )?({CASE}(?:(?:, and |, | and ){CASE})*)")


def tracked_files():
    listed = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True).stdout.split()
    return [p for p in listed if (ROOT / p).is_file()]


def layer_of(path):
    matching = [layer for layer in LAYERS if path == layer or path.startswith(layer + "/")]
    return max(matching, key=len, default=None)


def check_includes(path, text, findings):
    layer = layer_of(path)
    if layer is None:
        return
    for number, line in enumerate(text.splitlines(), 1):
        included = re.match(r'#include "([^"]+)"', line)
        if not included or not included.group(1).startswith(OUR_TOPS):
            continue
        target = included.group(1)
        allowed = [layer, *LAYERS[layer]]
        if not any(target.startswith(a + "/") for a in allowed):
            findings.append(f"{path}:{number}: {layer} must not include {target}")
    if not path.startswith("engine/host/ring/") and re.search(r"^#include <liburing", text, re.M):
        findings.append(f"{path}: only engine/host/ring includes liburing")


def folder_rank(part, path):
    """Returns the position of a file's folder in the order of its part, or -1 if the order does not have the folder."""
    folder = path.removeprefix(part + "/").rpartition("/")[0]
    return next((i for i, name in enumerate(FOLDER_ORDERS[part]) if (folder + "/").startswith(name + "/")), -1)


def check_folder_order(path, text, findings):
    part = next((part for part in FOLDER_ORDERS if path.startswith(part + "/")), None)
    if part is None or path.endswith(".txt"):
        return
    rank = folder_rank(part, path)
    if rank < 0:
        findings.append(f"{path}: its folder is not in FOLDER_ORDERS")
        return
    for target in re.findall(rf'^#include "({part}/[^"]+)"', text, re.M):
        if folder_rank(part, target) > rank:
            findings.append(f"{path}: {FOLDER_ORDERS[part][rank] or part} must not include {target}")


def check_tools(path: str, text: str, findings: list[str]) -> None:
    """No command may include another. Every command may use the shared files directly in tools/commands, so these include no command."""
    if layer_of(path) == "tools" and path.endswith((".cc", ".h")) and path != "tools/main.cc":
        findings.append(f"{path}: it belongs in tools/server, tools/lib or tools/commands")
    for target in re.findall(r'^#include ("[^"]+"|<tools/.+>)', text, re.M) if path.startswith("tools/") else ():
        if target.startswith("<") or ".." in target or not target[1:].startswith(OUR_TOPS):
            findings.append(f"{path}: the rules cannot check {target}; write its whole path in quotes")
    own = re.match(COMMAND, path)
    if layer_of(path) == "tools/commands" and path not in JOINING_COMMANDS:
        for target, command in re.findall(rf'^#include "({COMMAND}[^"]+)"', text, re.M):
            if not own or command != own[1]:
                findings.append(f"{path}: it must not include {target}; move what commands share to tools/lib")


def check_format(files, findings):
    """Checks that all C++ files are formatted with the project's .clang-format."""
    sources = [f for f in files if f.endswith((".cc", ".h"))]
    try:
        done = subprocess.run(["clang-format-19", "--dry-run", *sources], cwd=ROOT, input="", capture_output=True, text=True)
    except FileNotFoundError:
        findings.append("clang-format-19 is missing; install it with `tools/install_dependencies.sh test`")
        return
    wrong = sorted({line.split(":")[0] for line in done.stderr.splitlines() if "-Wclang-format-violations" in line})
    findings += [f"{path}: wrong format; run `clang-format-19 -i {path}`" for path in wrong]


def check_python_format(files, findings):
    """Checks that autopep8 with the settings in setup.cfg would change nothing."""
    sources = [f for f in files if f.endswith(".py")]
    try:
        done = subprocess.run([ROOT / ".venv/bin/autopep8", "--diff", *sources], cwd=ROOT, capture_output=True, text=True)
    except FileNotFoundError:
        findings.append("autopep8 is missing; install it with `tools/install_dependencies.sh test`")
        return
    wrong = re.findall(r"^--- original/(.+)$", done.stdout, re.M)
    findings += [f"{path}: wrong format; run `.venv/bin/autopep8 --in-place {path}`" for path in wrong]


def check_head(path, text, findings):
    first = text.lstrip("\ufeff").split("\n", 2)
    if path.endswith((".h", ".cc")):
        is_pair = path.endswith(".cc") and (ROOT / path[:-3]).with_suffix(".h").exists()
        if not is_pair and not first[0].startswith("//"):
            findings.append(f"{path}:1: the file must begin with a comment that says what it is for")
    if path.endswith(".py") and path.split("/")[-1] != "__init__.py" and '"""' not in text[:200]:
        findings.append(f"{path}:1: the file must begin with a comment that says what it is for")


def check_pure(path, text, findings):
    if not path.startswith(PURE):
        return
    header = (ROOT / path).with_suffix(".h")
    tables = HASH_TABLE.findall(text + (header.read_text() if header.exists() else ""))
    hash_loops = [re.compile(rf": {name}\)|\b{name}\.begin\(") for name in tables]
    for number, line in enumerate(text.splitlines(), 1):
        code = line.split("//")[0]
        code = re.sub(r'"(\\.|[^"\\])*"', '""', code) if not code.startswith("#include") else code
        for banned in (PURE_BANNED_INCLUDES, PURE_BANNED_CALLS, *hash_loops):
            if banned.search(code):
                findings.append(f"{path}:{number}: forbidden in deterministic code: {code.strip()}")


def check_random_arguments(path, text, findings):
    """Checks that at most one argument of a call uses random numbers. Compilers evaluate arguments in different orders, so the
    same seed would give different results."""
    # For each open bracket, `calls` has three values: whether the bracket is round, the index of the current argument, and the
    # indexes of the arguments that use random numbers.
    calls, number = [], 1
    for token in RANDOM_TOKENS.findall(re.sub(r"//.*", "", text)):
        if token == "\n":
            number += 1
        elif token in "({":
            calls.append([token == "(", 0, set()])
        elif token in ")}" and calls:
            calls.pop()
        elif token == "," and calls:
            calls[-1][1] += 1
        elif token not in ",)}":
            for is_round, argument, random in reversed(calls):
                if not is_round:
                    break
                random.add(argument)
                if len(random) == 2:
                    findings.append(f"{path}:{number}: two arguments of one call use random numbers")


def check_plurals(path, text, findings):
    """The texts in engine/core/control are Kafka's own, which clients must see unchanged."""
    if path.startswith(("engine/", "log/", "net/", "tools/")) and path.endswith((".cc", ".h")) and not path.startswith("engine/core/control/"):
        for found in FIXED_PLURAL.finditer(text):
            number = text.count("\n", 0, found.end()) + 1
            findings.append(f"{path}:{number}: this plural is wrong for 1; use counted() of engine/base/counted.h")


def check_readers(path: str, text: str, findings: list[str]) -> None:
    """A file that a user names can be huge or endless."""
    if path.startswith("tools/") and path.endswith((".cc", ".h")) and path not in OTHER_READERS:
        for number, line in enumerate(text.splitlines(), 1):
            if OWN_READER.search(line.split("//")[0]) and not KERNEL_FILE.search(line):
                findings.append(f"{path}:{number}: use read_file() of tools/server/process/read_file.h, which limits the size")


def check_addresses(path: str, text: str, findings: list[str]) -> None:
    """Nobody can paste ::1:9093."""
    if path.startswith(("engine/", "log/", "net/", "tools/")) and path.endswith((".cc", ".h")):
        for found in OWN_ADDRESS.finditer(text):
            number = text.count("\n", 0, found.start()) + 1
            findings.append(f"{path}:{number}: an IPv6 address needs brackets; use address_of() of engine/base/address_of.h")


def check(path, findings):
    if not path.endswith((".h", ".cc", ".inc", ".py", ".java", ".sh", ".txt", ".cmake")):
        return
    text = (ROOT / path).read_text()
    lines = text.count("\n")
    if lines > MOST_LINES and not path.endswith((".inc", ".txt")):
        findings.append(f"{path}: {lines} lines; the limit is {MOST_LINES}")
    for number, line in enumerate(text.splitlines(), 1):
        if UNFINISHED.search(line) and path != "tests/tidy/tidy.py":
            findings.append(f"{path}:{number}: unfinished: {line.strip()}")
        if path.endswith(".py") and OPTIONAL_ATTRIBUTE.search(line):
            findings.append(f"{path}:{number}: this getattr() hides that the attribute was renamed: {line.strip()}")
        if path.endswith(".py") and IMPORT_OF_A_TEST.search(line):
            findings.append(f"{path}:{number}: move what this line imports from a test file to tests/harness: {line.strip()}")
        if line != line.rstrip() and "/testdata/" not in path:
            findings.append(f"{path}:{number}: spaces at the end of the line")
    check_includes(path, text, findings)
    check_folder_order(path, text, findings)
    check_tools(path, text, findings)
    check_head(path, text, findings)
    check_pure(path, text, findings)
    check_plurals(path, text, findings)
    check_readers(path, text, findings)
    check_addresses(path, text, findings)
    if path.startswith("tests/sim/") and path.endswith((".cc", ".h")):
        check_random_arguments(path, text, findings)


def find_test(name, files):
    """The file in tests/ whose path ends with `name`; None if there is no such file, or several."""
    fitting = [path for path in files if path.startswith("tests/") and path.endswith("/" + name)]
    return ROOT / fitting[0] if len(fitting) == 1 else None


def check_case_tests(row, shown_by, files, findings):
    """Checks the tests that a row of tests/cases.md names. The form is: `file`: Test, Test; `file`: Test"""
    for part in shown_by.split("; "):
        file, _, tests = part.partition(": ")
        path = find_test(file.strip("`"), files)
        if not tests or path is None:
            findings.append(f"tests/cases.md: row {row}: expected the end of one test file's path, and tests, found {part!r}")
            continue
        text = path.read_text()
        named = {row for found in NAMED_CASES.finditer(text) for row in re.findall(CASE, found.group(1))}
        if row not in named:
            findings.append(f"{path.relative_to(ROOT)}: expected a comment 'cases.md row {row}', because tests/cases.md names this file there")
        for test in tests.split(", "):
            if not re.search(rf"^(def {test}\(|TEST(_F|_P)?\(\w+, {test}\))", text, re.M):
                findings.append(f"tests/cases.md: row {row}: {file} has no test {test}")


def check_cases(files, findings):
    rows = re.findall(r"^\| (\S+) \| .+ \| (.+) \|$", (ROOT / "tests/cases.md").read_text(), re.M)[1:]
    if [row for row, _ in rows] != CASES:
        findings.append(f"tests/cases.md: missing or misplaced rows: {sorted(set(CASES) ^ {row for row, _ in rows})}")
    for row, shown_by in rows:
        check_case_tests(row, shown_by, files, findings)


def check_config_keys(files, findings):
    """Checks the last column of the table of Kafka's keys, which says whether Hayward uses a key. The code must name the used
    keys, and no others."""
    keys = dict(re.findall(r'^KEY\("([^"]+)".*, (\w+)\)$', (ROOT / CONFIG_KEYS).read_text(), re.M))
    code = "".join((ROOT / path).read_text() for path in files if path != CONFIG_KEYS and path.startswith(("engine/", "net/", "tools/"))
                   and path.endswith((".cc", ".h", ".inc")))
    named = set(re.findall(r'"([a-z0-9.]+)"', code))
    for key, use in keys.items():
        is_named = key in named or key.removeprefix("sasl.oauthbearer.") in named
        if is_named != (use in ("honoured", "security")) and key not in NAMED_WITHOUT_USE:
            findings.append(f"{CONFIG_KEYS}: {key} is `{use}`, but the code {'reads' if is_named else 'never reads'} it")


def check_patches(files, findings):
    """Checks that the patches with the deliberate bugs still apply."""
    for patch in (path for path in files if path.startswith(PATCHES)):
        source = patch.removeprefix(PATCHES).removesuffix(".patch")
        if subprocess.run(["patch", "--dry-run", "--force", "--fuzz=0", source, patch], cwd=ROOT, capture_output=True).returncode != 0:
            findings.append(f"{patch}: no longer applies; put its bugs into a copy of {source}, and run `diff -U1`")


def main():
    findings = []
    files = tracked_files()
    chosen = [path for path in files if path in sys.argv[1:]] if sys.argv[1:] else files
    for path in chosen:
        check(path, findings)
    check_cases(files, findings)
    check_config_keys(files, findings)
    check_patches(files, findings)
    check_format(chosen, findings)
    check_python_format(chosen, findings)
    for finding in findings:
        print(finding)
    print(f"tidy: {len(files)} files, {len(findings)} violations")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
