"""A remembered result of clang-tidy saves time in another clone, and hides no finding."""
import shutil

import pytest

from tests.tidy import clang_tidy

pytestmark = pytest.mark.slow
FILES = {
    ".clang-tidy": "Checks: '-*,modernize-use-nullptr'\nWarningsAsErrors: '*'\n",
    "main.cc": '#include "new.h"\n#include "old.h"\ntypedef int Number;\nValue value = 0;\n#ifdef MORE\nint* more = 0;\n#endif\n',
    "new.h": "int* excused = 0;  // NOLINT\n",
    "old.h": "using Value = int;\nint* exempt = 0;\n",
}


def passes(clone, options=(), reported=()):
    return clang_tidy.passes(clone, ["main.cc"], [f"-I{clone}", *options], ["main.cc", "new.h", *reported])


@pytest.fixture
def clone(tmp_path, monkeypatch):
    """A clone that has passed once."""
    monkeypatch.setenv("HAYWARD_CACHE", str(tmp_path / "cache"))
    folder = tmp_path / "first"
    folder.mkdir()
    for name, text in FILES.items():
        (folder / name).write_text(text)
    assert passes(folder)
    return folder


def test_another_clone_is_not_checked_again(clone, monkeypatch):
    monkeypatch.setattr(clang_tidy, "run", lambda *_: pytest.fail("clang-tidy ran again"))
    assert passes(shutil.copytree(clone, clone.with_name("second")), reported=["unrelated.cc"])


@pytest.mark.parametrize("name, old, new", [("main.cc", "Value value", "int* value"), ("main.cc", "new.h", "missing.h"), ("new.h", "NOLINT", ""),
                                            ("old.h", "= int;", "= int*;"), (".clang-tidy", "nullptr", "using")])
def test_a_changed_file_fails_each_time(clone, name, old, new):
    (clone / name).write_text(FILES[name].replace(old, new))
    assert [passes(clone), passes(clone)] == [False, False]


def test_another_option_and_the_end_of_an_exemption_are_noticed(clone):
    assert not passes(clone, options=["-DMORE"])
    assert not passes(clone, reported=["old.h"])


def test_the_precompiled_libraries_hide_no_finding(clone, tmp_path):
    precompiled = clang_tidy.precompile(tmp_path)
    for value, is_clean in ("0", False), ("nullptr", True):
        (clone / "new.h").write_text(f"#include <vector>\nstd::vector<int>* numbers = {value};\n")
        assert clang_tidy.passes(clone, ["main.cc"], [f"-I{clone}"], ["main.cc", "new.h"], precompiled) == is_clean
