"""Runs bench/run.py."""
import subprocess
import sys

from bench.common import results
from tests.harness.processes import ROOT


def run(folder, arguments, exit_code=0):
    """Returns the report, and the parts of the results."""
    done = subprocess.run([sys.executable, ROOT / "bench/run.py", *arguments.split(), "--out", folder], capture_output=True, text=True, timeout=3600)
    assert done.returncode == exit_code, done.stdout + done.stderr[-8000:]
    return done.stdout, results.read(folder / f"{arguments.split()[0]}.json")
