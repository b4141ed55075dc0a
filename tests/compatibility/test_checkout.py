"""Git for Windows turns LF into CRLF by default. A script with CRLF does not run, and changed test data tests something else."""
import pathlib
import shutil

import pytest

from tests.harness.other_systems import run
from tests.harness.processes import ROOT

pytestmark = pytest.mark.quick


def test_a_checkout_with_autocrlf_has_the_committed_bytes(tmp_path: pathlib.Path) -> None:
    clone = tmp_path / "clone"
    run("git", "clone", "--shared", "--config", "core.autocrlf=true", ROOT, clone)
    rows = (row.partition("\t") for row in run("git", "ls-files", "--stage", "-z", cwd=clone).split("\0")[:-1])
    committed = {name: entry.split()[1] for entry, _, name in rows}
    found = run("git", "hash-object", "--no-filters", "--stdin-paths", input="\n".join(committed), cwd=clone).split()
    shutil.rmtree(clone)
    changed = [name for name, digest in zip(committed, found, strict=True) if digest != committed[name]]
    assert not changed, f"{len(changed)} files differ, for example {changed[:5]}"


def test_git_keeps_crlf_in_new_test_data(tmp_path: pathlib.Path) -> None:
    run("git", "init", tmp_path)
    shutil.copy(ROOT / ".gitattributes", tmp_path)
    expected = {"tests/fuzz/corpus/http/get": "i/crlf", "tests/unit/tools/testdata/a/windows.properties": "i/crlf", "tools/new.sh": "i/lf"}
    for name in expected:
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_bytes(b"a line\r\n")
    run("git", "-c", "core.autocrlf=true", "-c", "core.safecrlf=false", "add", *expected, cwd=tmp_path)
    assert {row.split()[-1]: row.split()[0] for row in run("git", "ls-files", "--eol", cwd=tmp_path).splitlines()} == expected
