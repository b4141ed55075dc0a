"""The scanner Syft finds each bundled package, with what is needed to look up its vulnerabilities."""
import json
import os
import re
import shutil
import sys

import pytest

from tests.harness.other_systems import from_conda_forge, run
from tests.harness.processes import HAYWARD, ROOT

pytestmark = [pytest.mark.skipif(not shutil.which("micromamba"), reason="LEFT OUT: this needs micromamba"), pytest.mark.slow]


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    folder = tmp_path_factory.mktemp("built")
    run(sys.executable, ROOT / "packaging/build_archive.py", "--program", HAYWARD, "--output", folder)
    run(sys.executable, ROOT / "packaging/build_image.py", "--program", HAYWARD, "--output", folder / "image.tar")
    (folder / "unpacked").mkdir()
    run("tar", "-xf", next(folder.glob("*.tar.gz")), "--strip-components=1", "-C", folder / "unpacked")
    return folder


@pytest.mark.parametrize("command, further", [
    ("scan docker-archive:image.tar", {"ca-certificates", "tzdata"}), ("scan dir:unpacked", set()),
    ("convert unpacked/share/doc/hayward/sbom.cdx.json", set())], ids=["image", "archive", "bill_of_materials"])
def test_syft_finds_all_packages(built, command, further):
    report = json.loads(run("unshare", "-rn", from_conda_forge("syft", "syft") / "syft", *command.split(), "-o", "syft-json", cwd=built,
                            env={**os.environ, "SYFT_CHECK_FOR_APP_UPDATE": "false"}))
    found = {each["name"]: each for each in report["artifacts"] if each["type"] == "deb"}
    bundled = dict(re.findall(r"^(\S+) +(\d\S+) +\S+=", (built / "unpacked/share/doc/hayward/licenses/VERSIONS").read_text(), re.M))
    assert set(found) == {*bundled, *further} and {name: found[name]["version"] for name in bundled} == bundled
    assert report["distro"]["id"] == "debian" and re.search(r"distro=debian-1\d.*upstream=glibc", found["libc6"]["purl"])
