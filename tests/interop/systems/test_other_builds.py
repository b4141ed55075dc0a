"""Builds Hayward anew, from a clone of the last commit."""
import shutil
import sys

import pytest

from tests.harness.other_systems import on_request, run
from tests.harness.processes import CLUSTER_ID, ROOT

pytestmark = [on_request, pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")]


def test_a_clone_is_built_and_installed_and_serves_a_broker(cluster, jvm, tmp_path):
    clone, program = tmp_path / "clone", tmp_path / "installed/bin/hayward"
    run("git", "clone", ROOT.as_uri(), clone)
    run("cmake", "--preset", "dev", "-DHAYWARD_TESTS=OFF", "-B", "build", cwd=clone)
    run(sys.executable, "packaging/build_archive.py", cwd=clone)
    assert list(clone.glob("build/hayward-*.tar.gz")) and run("git", "status", "--short", cwd=clone) == ""
    run("cmake", "--install", "build", "--prefix", program.parents[1], cwd=clone)
    shutil.rmtree(clone)
    controller = cluster.hayward(start=False, format=False)
    run(program, "format", "-t", CLUSTER_ID, "-c", controller.config, "--standalone")
    controller.command = lambda: [program, "run", "-c", controller.config]
    cluster.broker(controller.start().wait_ready()).create_topic(jvm, "orders")
