"""What the release workflow runs, apart from the steps that need GitHub."""
import platform
import subprocess
import sys

import pytest

from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD, ROOT

pytestmark = [pytest.mark.skipif(platform.freedesktop_os_release().get("VERSION_CODENAME") != "bookworm", reason="releases are built on Debian 12"),
              pytest.mark.may_skip("releases are built on Debian 12"), pytest.mark.slow]


def build_release(tag, folder, *options):
    return subprocess.run([sys.executable, ROOT / "packaging/build_release.py", tag, "--program", HAYWARD, "--output", folder,
                           "--without-arm64", *options], capture_output=True, text=True, timeout=900)


@pytest.fixture
def version():
    return run(HAYWARD, "--version").strip()


def test_a_release_has_its_files_with_their_checksums(version, tmp_path):
    """test_arm64.py has the files for arm64."""
    done = build_release(f"v{version}", tmp_path, "--homepage", "https://example.com/hayward")
    assert done.returncode == 0, done.stdout + done.stderr
    archive = f"hayward-{version}-linux-{platform.machine()}.tar.gz"
    symbols = f"hayward-{version}-linux-{platform.machine()}.debug"
    image = f"hayward-{version}-image-{platform.machine()}.tar"
    package = f"hayward_{version}_{run('dpkg', '--print-architecture').strip()}.deb"
    assert {path.name for path in tmp_path.iterdir()} == {archive, f"{archive}.sha256", symbols, image, package, "SHA256SUMS"}
    assert set(run("sha256sum", "--check", "SHA256SUMS", cwd=tmp_path).splitlines()) == {f"{name}: OK" for name in (archive, symbols, image, package)}
    assert run("dpkg-deb", "-f", tmp_path / package, "Homepage").strip() == "https://example.com/hayward"


@pytest.mark.parametrize("tag", ["v99.0.0", "{}", "v{}-rc1"])
def test_a_tag_must_match_the_version(version, tag, tmp_path):
    done = build_release(tag.format(version), tmp_path / "release")
    assert done.returncode == 1 and f"use the tag v{version}," in done.stderr, done.stderr
    assert not (tmp_path / "release").exists()


def test_other_files_do_not_get_into_a_release(version, tmp_path):
    (tmp_path / "notes.txt").write_text("private")
    done = build_release(f"v{version}", tmp_path)
    assert done.returncode == 2 and "use another --output" in done.stderr, done.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["notes.txt"]
