#!/usr/bin/env python3
"""Compares Hayward with Java's controller on this machine. bench/README.md describes the benchmarks.

    bench/run.py requests --only curve      the latency curve of heartbeats
    bench/run.py scale --baseline OLD       also another build of the program `hayward`
    bench/run.py failover --publish         replaces the project's own results, and their tables and plots in the manual
    bench/run.py docs --check               fails if the manual differs from those results

A run prints its tables, and writes the samples and the plots to --out. Its exit code is 1 if a measurement has failed."""
import argparse
import importlib
import os
import pathlib
import resource
import signal
import sys
import tempfile

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
# Some benchmarks need the libraries that `tools/build.sh bench` installs.
VENV = pathlib.Path(sys.path[0], ".venv")
if __name__ == "__main__" and not sys.flags.no_site and (VENV / "bin/python3").exists() and not VENV.samefile(sys.prefix):
    os.execl(VENV / "bin/python3", VENV / "bin/python3", *sys.argv)

from bench import docs  # noqa: E402
from bench.common import controllers, results  # noqa: E402
from bench.common.session import Session  # noqa: E402
from tests.harness import processes  # noqa: E402

RESULTS = processes.HAYWARD.parent / "results"


def words(text: str) -> list[str]:
    return text.split(",")


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def add_options(parser: argparse.ArgumentParser, name: str, parts: list[str]) -> None:
    """Only the benchmarks with model brokers can run other builds and settings."""
    parser.set_defaults(baseline=None, set=[], threads=1, tiny=False, resume=False, short_timeouts=False, parts=parts)
    parser.add_argument("--only", type=words, default=parts, metavar="PART,...", help=f"default: {', '.join(parts)}")
    parser.add_argument("--kinds", type=words, metavar="KIND,...", help=f"some of {', '.join(controllers.NAMES)}; default: all that a part has")
    parser.add_argument("--repeats", type=positive, help="instead of each part's own number")
    parser.add_argument("--out", type=pathlib.Path, default=RESULTS, metavar="FOLDER", help="default: %(default)s")
    parser.add_argument("--publish", action="store_true", help="write to bench/results, and update the manual")
    if name in ("requests", "scale", "applications"):
        parser.add_argument("--tiny", action="store_true", help="tiny sizes, to try the command")
        parser.add_argument("--set", type=setting, action="append", metavar="KEY=VALUE", help="a setting for Hayward; may be repeated")
    if name in ("requests", "scale"):
        parser.add_argument("--baseline", type=pathlib.Path, metavar="PROGRAM", help="another build of Hayward, which takes turns with this one")
    if name == "requests":
        parser.add_argument("--threads", type=positive, help="of the load generator; default: 1")
    if name == "bad-days":
        parser.add_argument("--resume", action="store_true", help="keep the results of the last run, and take only the samples that they lack")
        parser.add_argument("--short-timeouts", action="store_true", help="give brokers and producers the settings of docs/operating/failures.md")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="benchmark", required=True)
    for name in docs.BENCHMARKS:
        module = importlib.import_module(f"bench.{name.replace('-', '_')}.parts")
        command = commands.add_parser(name, help=module.__doc__, description=module.__doc__)
        command.set_defaults(measure=module.measure)
        add_options(command, name, list(module.PARTS))
    commands.add_parser("docs", help="Write the tables and plots of the manual from bench/results.").add_argument("--check", action="store_true")
    options = parser.parse_args()
    if options.benchmark == "docs":
        return options
    kinds = [kind for kind in controllers.NAMES if kind != "baseline" or options.baseline]
    if options.publish and (options.tiny or options.set or options.baseline or options.short_timeouts or options.kinds or options.threads > 1):
        parser.error("--publish: expected the default sizes, settings and kinds, because the manual describes those")
    options.kinds, options.out, options.logs = options.kinds or kinds, results.PUBLISHED if options.publish else options.out, options.out / "logs"
    for chosen, known in ((options.only, options.parts), (options.kinds, kinds)):
        if not set(chosen) <= set(known):
            parser.error(f"expected some of {','.join(known)}, found {','.join(chosen)}")
    for program in (processes.HAYWARD, options.baseline, options.benchmark in ("requests", "scale") and controllers.FLOOR):
        if program and not program.is_file():
            parser.error(f"expected the program {program}; tools/build.sh bench builds Hayward and the floor")
    if options.publish and not results.conditions()["commit"].isalnum():
        parser.error("--publish: expected a build of a commit, found one with uncommitted changes")
    return options


def main() -> int:
    options = parse()
    if options.benchmark == "docs":
        return docs.update(options.check)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that paused servers are ended, and frozen disks are thawed
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with tempfile.TemporaryDirectory(prefix="hayward-bench-") as folder:
        session = Session(options, pathlib.Path(folder))
        with session.bench.exit_stack:
            options.measure(session, options.only)
    print(docs.show(options.benchmark, session.parts, None if options.publish else options.out))
    return max(session.has_failed, options.publish and docs.update(False))


if __name__ == "__main__":
    sys.exit(main())
