"""Shows which small bugs no test notices. Usage: python3 -m tests.gaps.mutations --seed 1 --count 200

A mutation drops a statement or inverts a condition. The whole sample is compiled into one build, each mutation behind a
switch. A first run without a mutation shows which tests reach which switch, and gives the report of coverage.py. Then each
mutation runs only with the tests that reach it, the cheapest first, until one fails or hangs.
"""
import collections
import concurrent.futures
import dataclasses
import hashlib
import pathlib
import re

from tests.gaps import coverage
from tests.gaps.instrumented import BUILD, ROOT, argument_parser, build, measure_all, run, tracked

FOLDERS = ("engine/host", "net", "tools/server", "engine/core/raft")
CONDITION = re.compile(r" +(?:\} )?(?:else )?if \(")
# A call, an assignment or an increment. Names with a capital letter are types or assertions.
STATEMENT = re.compile(r" +(?!(?:if|for|while|switch|static_assert|operator)\b)(?:\+\+|--)?[a-z][\w:]*(?:[.(\[;]|->| [-+|&]?= ).*(?<=;)$")
LITERAL = re.compile(r""""(?:\\.|[^"\\])*"|(?<!\w)'(?:\\.|[^'\\])'""")


@dataclasses.dataclass
class Mutation:
    path: str
    line: int
    kind: str
    before: str  # the line is before + code + after
    code: str
    after: str

    def switched(self, number):
        switch = f"::hayward::test::mutated<{number}>()"
        code = f"{switch} != static_cast<bool>({self.code})" if self.kind == "invert" else f"if (!{switch}) {{ {self.code} }}"
        return self.before + code + self.after

    def __str__(self):
        return f"{self.path}:{self.line}: {self.kind} `{self.code}`"


def closing_bracket(code, opening):
    depth = 0
    for at in range(opening, len(code)):
        depth += (code[at] == "(") - (code[at] == ")")
        if depth == 0:
            return at
    return None


def possible(path, text):
    """Yields the mutations of a file that is formatted by clang-format. Only code that fits into one line is mutated."""
    previous = ""
    for number, line in enumerate(text.splitlines(), 1):
        code = LITERAL.sub(lambda literal: "_" * len(literal[0]), line).split("//")[0].rstrip()
        if found := CONDITION.match(code):
            begin, end = found.end(), closing_bracket(code, found.end() - 1)
            if end and not re.search(r";| = ", code[begin:end]):  # a declaration is no expression
                yield Mutation(path, number, "invert", line[:begin], line[begin:end], line[end:])
        elif STATEMENT.match(code) and previous.endswith((";", "{", "}")) and all(code.count(a) == code.count(b) for a, b in ("()", "{}")):
            begin = len(code) - len(code.lstrip())
            yield Mutation(path, number, "drop", line[:begin], line[begin:len(code)], line[len(code):])
        previous = code or previous


def all_in(folders):
    return [each for path in tracked(*folders) if path.endswith(".cc") for each in possible(path, (ROOT / path).read_text())]


def unnoticed(folders, report):
    """The mutations that the report of an earlier run lists as survived or unreached. Their lines may have moved since then."""
    everything = all_in(folders)
    for path, line, kind, code in re.findall(r"^(?:survived|unreached) \d+ (\S+):(\d+): (\w+) `(.*)`", report.read_text(), re.M):
        same = [each for each in everything if (each.path, each.kind, each.code) == (path, kind, code)]
        yield from sorted(same, key=lambda each: abs(each.line - int(line)))[:1]


def sample(folders, seed, count):
    """The choice depends on the text of each mutation, so a seed chooses mostly the same ones after the code has changed."""
    everything = all_in(folders)
    print(f"{min(count, len(everything))} of {len(everything)} possible mutations", flush=True)
    return sorted(everything, key=lambda each: hashlib.sha256(f"{seed} {each.path} {each.code}".encode()).digest())[:count]


def mutated_files(mutations):
    files = {each.path: (ROOT / each.path).read_text().splitlines() for each in mutations}
    for number, each in enumerate(mutations):
        files[each.path][each.line - 1] = each.switched(number)
    # The include takes the place of the first empty line, so that all code keeps its line numbers.
    return {path: '#include "tests/gaps/mutation_switch.h"\n' + "\n".join([*lines, ""]).replace("\n\n", "\n", 1) for path, lines in files.items()}


def judge(number, tests, cpu_seconds):
    """Returns the verdict and its reason."""
    reaching = sorted((test for test in tests if test.passed and number in test.reached), key=lambda test: test.cpu_seconds)
    for count, test in enumerate(reaching):
        cpu_seconds -= test.cpu_seconds
        if cpu_seconds < 0:
            return "survived", f"{count} of the {len(reaching)} tests that reach it"
        # On a busy machine, a test can also fail by chance. So it must fail twice.
        if not any(run(test, 2 + int(3 * test.cpu_seconds), 15 + 4 * test.seconds, HAYWARD_MUTATION=str(number))[0] for _ in range(2)):
            return "noticed", test.name
    return ("survived", f"all {len(reaching)} tests that reach it") if reaching else ("unreached", "no test")


def main():
    parser = argument_parser(__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=200, help="the size of the sample (default: 200)")
    parser.add_argument("--folders", nargs="+", default=FOLDERS, help="where to mutate")
    parser.add_argument("--cpu-seconds-each", type=float, default=300, help="CPU time for the tests of one mutation (default: 300)")
    parser.add_argument("--again", type=pathlib.Path, metavar="FILE", help="take the unnoticed mutations of this report instead of a sample")
    arguments = parser.parse_args()
    folders = arguments.folders
    mutations = list(unnoticed(folders, arguments.again)) if arguments.again else sample(folders, arguments.seed, arguments.count)
    programs = build(arguments, mutated_files(mutations))
    tests = measure_all(arguments, programs)
    coverage.report(programs)
    verdicts = collections.Counter()
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as threads, open(BUILD / "mutations.txt", "w", buffering=1) as file:
        for number, (verdict, reason) in enumerate(threads.map(lambda n: judge(n, tests, arguments.cpu_seconds_each), range(len(mutations)))):
            verdicts[verdict] += 1
            print(f"{verdict} {number} {mutations[number]} ({reason})", file=file)
    print(", ".join(f"{count} {verdict}" for verdict, count in verdicts.most_common()), f"(see {file.name})")


if __name__ == "__main__":
    main()
