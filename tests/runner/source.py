"""The fingerprints of the source that a run tests. They depend only on the files, so a commit or a new clone does not change them."""
import hashlib
import os
import pathlib
import stat
import subprocess
import typing
from collections.abc import Iterable

# The build and pytest find such files also before git knows them. Other new files, such as the log of a run, are no source.
SUFFIXES_OF_NEW_FILES = (".cc", ".h", ".inc", ".py", ".java", ".json", ".patch", "CMakeLists.txt")


class Stamp(typing.NamedTuple):
    changed_ns: int
    is_program: bool
    is_new: bool  # the linters see a file only when git knows it


def is_page(path: str) -> bool:
    return path.endswith(".md")


def listed_by_git(root: pathlib.Path, *options: str) -> list[str]:
    return os.fsdecode(subprocess.run(["git", "ls-files", "-z", *options], cwd=root, capture_output=True, check=True).stdout).split("\0")[:-1]


def stamps_of(root: pathlib.Path) -> dict[str, Stamp]:
    new = [path for path in listed_by_git(root, "--others", "--exclude-standard") if "/" in path and path.endswith(SUFFIXES_OF_NEW_FILES)]
    stamps = {}
    for path in sorted((*listed_by_git(root), *new)):
        try:
            status = (root / path).stat()
        except (FileNotFoundError, NotADirectoryError):
            continue
        if stat.S_ISREG(status.st_mode):
            stamps[path] = Stamp(status.st_mtime_ns, bool(status.st_mode & stat.S_IXUSR), path in new)
    return stamps


def digest(values: Iterable[object]) -> str:
    return hashlib.sha256(ascii(list(values)).encode()).hexdigest()[:16]


class Source:
    """The source as it was when this object was made. `code` is the fingerprint of all files except the Markdown pages."""

    def __init__(self, root: pathlib.Path) -> None:
        self.root, self.stamps = root, stamps_of(root)
        hashes = {path: hashlib.sha256((root / path).read_bytes()).hexdigest() for path in self.stamps}
        self.code = digest((path, stamp.is_program, stamp.is_new, hashes[path]) for path, stamp in self.stamps.items() if not is_page(path))
        self.pages = {path: content for path, content in hashes.items() if is_page(path)}

    def pages_called(self, names: Iterable[str]) -> set[str]:
        """A test may read the copy of a page in a package, so the folder does not count."""
        return {path for path in self.pages if os.path.basename(path) in names}

    def manual(self, names: Iterable[str]) -> str:
        """The fingerprint of the pages with these names. A test may read all pages that it finds, so a new page changes it, too."""
        read = self.pages_called(names)
        return digest((path, content if path in read else "") for path, content in self.pages.items()) if read else ""

    def changes(self, names: Iterable[str]) -> list[str]:
        """The code, and the pages with these names, that have changed since. A test may have seen a change that was undone later, so
        this compares times instead of contents."""
        now, read = stamps_of(self.root), self.pages_called(names)
        return sorted(path for path in {*now, *self.stamps} if now.get(path) != self.stamps.get(path) and (path in read or not is_page(path)))
