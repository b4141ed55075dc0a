"""`cmake --install` copies the program and the documentation."""
import re
import subprocess

from tests.harness.processes import HAYWARD


def test_the_installed_program_runs(tmp_path):
    done = subprocess.run(["cmake", "--install", str(HAYWARD.parent), "--prefix", str(tmp_path)], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    version = subprocess.run([str(tmp_path / "bin/hayward"), "--version"], capture_output=True, text=True)
    assert version.returncode == 0 and version.stdout.strip(), version
    documentation = tmp_path / "share/doc/hayward"
    for name in ("LICENSE", "README.md", "docs/operations.md"):
        assert (documentation / name).is_file(), name
    for page in documentation.rglob("*.md"):
        for link in re.findall(r"\]\(([^)#\s]+)", page.read_text()):
            assert "://" in link or (page.parent / link).exists(), f"{page.relative_to(documentation)} links to {link}"
