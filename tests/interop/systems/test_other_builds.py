"""Builds Hayward anew: from a clone of the last commit, and for arm64."""
import shutil
import sys

from tests.harness.other_systems import cached, on_request, run, unpack_arm64_packages
from tests.harness.processes import CLUSTER_ID, ROOT

pytestmark = on_request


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


def test_the_log_and_the_codecs_work_on_arm64():
    """qemu-user has no io_uring."""
    build, root = ROOT / "build-arm64", cached("arm64", unpack_arm64_packages)
    run("cmake", "--preset", "dev", "-B", build, "--toolchain", ROOT / "cmake/Arm64.cmake", f"-DCMAKE_SYSROOT={root}", cwd=ROOT)
    run("cmake", "--build", build, "--target", "test_log", "test_schemas")
    assert "AArch64" in run("readelf", "-h", build / "tests/unit/log/test_log")
    assert "0 tests failed out of 2" in run("ctest", "--test-dir", build, "--output-on-failure", "-R", "^test_(log_epoll|schemas)$")
