"""The program and the Debian package of the last release, built once from the history of this repository."""
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from tests.harness.other_systems import cached, run
from tests.harness.processes import ROOT

COMMIT, VERSION = "23dc0959", "0.4.0+23dc0959"


def build(folder):
    with tempfile.TemporaryDirectory() as scratch:
        source = pathlib.Path(scratch)
        run("git", "archive", f"--output={source}/source.tar", COMMIT, cwd=ROOT)
        run("tar", "-xf", "source.tar", cwd=source)
        run("cmake", "--preset", "release", "-DHAYWARD_TESTS=OFF", cwd=source)
        run("cmake", "--build", "build", "--target", "hayward", "--parallel", os.cpu_count(), cwd=source, timeout=7200)
        run("cpack", cwd=source / "build")
        folder.mkdir(parents=True)
        shutil.copy(source / "build/hayward", folder)
        shutil.copy(next(source.glob("build/hayward_*.deb")), folder / "hayward.deb")


def files():
    """The folder with `hayward` and hayward.deb."""
    if subprocess.run(["git", "cat-file", "-e", COMMIT], cwd=ROOT, capture_output=True).returncode != 0:
        pytest.skip(f"LEFT OUT: this copy of the source lacks the commit {COMMIT}")
    return cached(f"release-{COMMIT}", build)
