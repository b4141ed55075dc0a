"""Shows which code no test reaches. Usage: python3 -m tests.gaps.coverage

It prints the share of each folder that ran. build-gaps/unreached.txt lists every region of code that never ran, and
build-gaps/refusals.txt those that seem to refuse something. A region can be a part of a line, as in `if (bad) return error;`.
"""
import collections
import json
import re
import subprocess

from tests.gaps.instrumented import BUILD, PROFILES, SOURCE, argument_parser, build, measure_all

FOLDERS = ("engine/core", "engine/host", "log", "net", "tools/server", "tools", "engine/base", "schemas")
REFUSAL = re.compile(r"ErrorCode::(?!none)|unexpected|refus|fail|error|invalid|denied|damage", re.I)


def unreached(path, segments):
    """Yields the line number and the text of each region that never ran."""
    lines = (SOURCE / path).read_text().splitlines()
    for (line, column, count, is_code, begins, is_gap), (last_line, end, *_) in zip(segments, segments[1:]):
        if is_code and begins and not is_gap and count == 0:
            text = "\n".join([*lines[line - 1:last_line - 1], lines[last_line - 1][:end - 1]])[column - 1:]
            yield line, " ".join(text.split())


def report(programs):
    merged = BUILD / "merged.profdata"
    subprocess.run(["llvm-profdata-19", "merge", "--sparse", "-o", merged, *PROFILES.iterdir()], check=True)
    exported = subprocess.check_output(["llvm-cov-19", "export", "--skip-functions", "--skip-expansions", f"--instr-profile={merged}",
                                        BUILD / "hayward", *(f"--object={program}" for program in programs)])
    totals, regions = collections.defaultdict(collections.Counter), []
    for file in json.loads(exported)["data"][0]["files"]:
        path = file["filename"].removeprefix(f"{SOURCE}/")
        if folder := next((folder for folder in FOLDERS if path.startswith(folder + "/")), None):
            totals[folder].update({(kind, what): file["summary"][kind][what] for kind in ("lines", "regions") for what in ("covered", "count")})
            regions += [(f"{path}:{line}", text) for line, text in unreached(path, file["segments"])]
    for name, wanted in (("unreached.txt", regions), ("refusals.txt", [region for region in regions if REFUSAL.search(region[1])])):
        (BUILD / name).write_text("".join(f"{place}: {text[:200]}\n" for place, text in wanted))
    for folder, total in sorted(totals.items()):
        print(f"{folder:14}", *(f"{total[kind, 'covered'] / total[kind, 'count']:7.1%} of {total[kind, 'count']:5} {kind}"
                                for kind in ("lines", "regions")))


def main():
    arguments = argument_parser(__doc__).parse_args()
    programs = build(arguments, {})
    measure_all(arguments, programs)
    report(programs)


if __name__ == "__main__":
    main()
