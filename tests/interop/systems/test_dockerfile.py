"""Runs the commands at the top of the Dockerfile with podman, on a copy of the source. The base is made here, so no registry is needed."""
import hashlib
import io
import json
import os
import re
import shutil
import sys
import tarfile

import pytest

from tests.harness.other_systems import CONTAINER_LIMITS, run
from tests.harness.processes import HAYWARD, ROOT
from tests.harness.real_platforms import downloads
from tests.harness.recovery_guide import script_of

pytestmark = [pytest.mark.skipif(os.geteuid() != 0, reason="LEFT OUT: this needs root"), pytest.mark.alone, pytest.mark.slow]
IMAGE, ARCHIVE, DEMO = (line.split() for line in re.findall(r"^#   docker build (.*? \.)  ", (ROOT / "Dockerfile").read_text(), re.M))


class Engine:
    """podman with a store of its own, so the images of this machine stay as they are."""

    def __init__(self, folder):
        self.folder, self.source = folder, folder / "source"

    def __call__(self, *arguments):
        return run("podman", "--root", self.folder / "store", "--storage-driver", "overlay", "--runtime", "runc", *arguments, cwd=self.source)

    def build(self, arguments):
        compiler_cache = run("ccache", "--get-config", "cache_dir").strip()
        self("build", "--pull-never", "--build-arg", "BASE=localhost/base", "--network", "host", *CONTAINER_LIMITS,
             "--volume", f"{compiler_cache}:/root/.cache/ccache", *arguments)

    def run(self, *arguments):
        return self("run", "--rm", "--network", "none", *CONTAINER_LIMITS, *arguments)


@pytest.fixture(scope="module")
def engine(tmp_path_factory):
    engine = Engine(tmp_path_factory.mktemp("engine"))
    run("git", "clone", ROOT, engine.source)
    run("git", "apply", "--allow-empty", input=run("git", "diff", "--binary", "HEAD", cwd=ROOT), cwd=engine.source)
    (engine.source / "build").mkdir()
    (engine.source / "build/build.ninja").write_text("what an earlier try on this machine has left")
    # Maven must trust the same proxy as this machine, if there is one.
    run("tar", "-cf", engine.folder / "base.tar", "-C", downloads.debian_base(), ".", "-C", "/", "./usr/local/share/ca-certificates")
    engine("import", engine.folder / "base.tar", "localhost/base")
    yield engine
    engine("rm", "--all", "--force")
    engine("rmi", "--all", "--force")
    shutil.rmtree(engine.folder, ignore_errors=True)


@pytest.fixture(scope="module")
def exported(engine):
    engine.build(ARCHIVE)
    return engine.source / "dist"


def content_of(image):
    """The settings and the files of a saved image."""
    with tarfile.open(image) as saved:
        manifest, = json.load(saved.extractfile("manifest.json"))
        settings, files = json.load(saved.extractfile(manifest["Config"]))["config"], {}
        for name in manifest["Layers"]:
            with tarfile.open(fileobj=io.BytesIO(saved.extractfile(name).read())) as layer:
                files |= {each.name: (each.mode & 0o7777, each.uid, each.gid, each.linkname,
                                      each.isfile() and hashlib.sha256(layer.extractfile(each).read()).hexdigest()) for each in layer}
    del settings["Labels"]
    return settings, files


def test_the_exported_archive_serves_a_real_broker(exported, cluster, jvm, tmp_path):
    run("sh", "-ec", 'sha256sum -c hayward-*.sha256; tar -xf hayward-*.tar.gz -C "$0"; ls hayward-*.debug', tmp_path, cwd=exported)
    program, = tmp_path.glob("hayward-*/bin/hayward")
    assert run(program, "version").startswith(f"{run(HAYWARD, '--version').strip()}+{run('git', 'rev-parse', 'HEAD', cwd=exported)[:8]}")
    node = cluster.hayward(start=False)
    node.command = lambda: [program, "run", "-c", node.config]
    cluster.broker(node.start()).create_topic(jvm, "orders")


def test_the_image_is_the_one_that_the_other_tests_run(engine, exported, tmp_path):
    engine.build(IMAGE)
    assert engine.run("hayward", "hayward", "--version") == run(HAYWARD, "--version")
    engine("save", "--output", tmp_path / "saved.tar", "hayward")
    (settings, files), (exported_settings, exported_files) = content_of(tmp_path / "saved.tar"), content_of(exported / "hayward-image.tar")
    assert settings == exported_settings
    assert files == exported_files
    run(sys.executable, ROOT / "packaging/build_image.py", "--program", HAYWARD, "--output", tmp_path / "direct.tar")
    assert set(content_of(tmp_path / "direct.tar")[1]) - set(files) == set(), "a bare system lacks something that the image needs"


def test_the_files_can_be_copied_out_without_the_option_output(engine, exported, tmp_path):
    build, *others = (line.split()[1:] for line in script_of("Build with Docker or Podman", 1, "installing.md").splitlines())
    engine.build(build[1:])
    for command in others:
        engine(*(tmp_path if argument == "." else argument for argument in command))
    run("diff", "-r", exported, tmp_path / "dist")


def test_the_demo_runs_without_a_network(engine):
    engine.build(DEMO)
    output = engine.run("--tty", "hayward-demo")
    assert re.search(r"acknowledged records lost +0 of [1-9][\d,]+ +0 of [1-9]", output), output
