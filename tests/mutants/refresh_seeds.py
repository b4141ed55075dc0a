#!/usr/bin/env python3
"""Gives each deliberate bug in tests/sim/cluster/mutants.h a seed that finds it. Run this after a change that has moved the seeds.

It builds the simulator with the bugs, optimized and without sanitizers, in build-mutants. A seed that still finds its bug is kept.
"""
import argparse
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build-mutants"
LIST = ROOT / "tests/sim/cluster/mutants.h"
ENTRY = re.compile(r'"(?P<name>\w+)",\s+"(?P<rule>\w+)",\s+(?P<seed>\d+)')


def finds(entry, seed):
    """Each seed has a process of its own, because a failed assertion also counts."""
    done = subprocess.run([BUILD / "tests/sim/cluster/hayward-sim", "--mutant", entry["name"], "--seed", str(seed)], capture_output=True, text=True)
    return done.returncode != 0 and entry["rule"] + ":" in done.stdout + done.stderr


def search(entry, most):
    found = next((seed for seed in [int(entry["seed"]), *range(1, most + 1)] if finds(entry, seed)), None)
    if found != int(entry["seed"]):
        print(f"{entry['name']}: {found or f'none of {most} seeds finds it'}", flush=True)
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="only these bugs")
    parser.add_argument("--seeds", type=int, default=3000, help="how many seeds to try for each bug")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    subprocess.run(["cmake", "--preset", "release", "-B", BUILD, "-DHAYWARD_TESTS=ON", "-DHAYWARD_MUTANTS=ON", "-DCMAKE_COMPILE_WARNING_AS_ERROR=ON"],
                   cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", BUILD, "-j", str(options.jobs), "--target", "hayward-sim"], check=True)
    entries = [entry for entry in ENTRY.finditer(LIST.read_text()) if not options.names or entry["name"] in options.names]
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        seeds = dict(zip((entry["name"] for entry in entries), pool.map(lambda entry: search(entry, options.seeds), entries)))
    text = ENTRY.sub(lambda entry: entry[0].removesuffix(entry["seed"]) + str(seeds.get(entry["name"]) or entry["seed"]), LIST.read_text())
    if text != LIST.read_text():
        LIST.write_text(text)
        subprocess.run(["clang-format-19", "-i", LIST], check=True)
    return 0 if all(seeds.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
