#!/usr/bin/env python3
"""Builds the movable archive and its checksum. The archive has the program with all its libraries and their loader, so it runs
from any folder, whatever C library the host has. The libraries come from the installed Debian packages.

    packaging/build_archive.py [--output FOLDER]
"""
import argparse
import gzip
import hashlib
import io
import pathlib
import platform
import subprocess
import tarfile
import tempfile

import libraries
import manual

ROOT = pathlib.Path(__file__).resolve().parents[1]
KAFKA_NAMES = ("kafka-storage.sh", "kafka-server-start.sh", "kafka-server-stop.sh")
LEGACY = "ossl-modules/legacy.so"  # OpenSSL needs it to read the key stores of old tools
# The host's modules for names and users (nsswitch.conf) may ask for these parts of the C library. They must get ours.
PARTS_OF_LIBC = ("libdl.so.2", "libpthread.so.0", "librt.so.1")

Tree = dict[str, bytes | str]  # for each path, the content of the file or the target of the link


def build_program() -> pathlib.Path:
    folder = ROOT / "build"
    if not (folder / "build.ninja").exists():
        subprocess.run([ROOT / "tools/install_dependencies.sh", "build"], check=True)
        subprocess.run(["cmake", "--preset", "release", "-DHAYWARD_TESTS=OFF"], cwd=ROOT, check=True)
    subprocess.run(["cmake", "--build", str(folder), "--target", "hayward"], check=True)
    return folder / "hayward"


def made_by(*command: object) -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        libraries.output_of(*command, "-o", f"{folder}/result")
        return pathlib.Path(folder, "result").read_bytes()


def runtime(program: pathlib.Path) -> Tree:
    """Everything that is needed to run, and its licenses. starter.cc explains how the parts work together."""
    system = libraries.system_folder()
    found = libraries.named_in(program) | {system / name for name in PARTS_OF_LIBC}
    found |= libraries.needed_by(program, *found)
    tree: Tree = {"lib/hayward" if path.name.startswith("ld-") else f"lib/{path.name}": path.read_bytes() for path in found}
    tree[f"lib/{LEGACY}"] = (system / LEGACY).read_bytes()
    tree["libexec/hayward"] = made_by("strip", program)
    tree["bin/hayward"] = made_by("g++", "-O1", "-s", "-static-pie", "-fstack-protector-strong", ROOT / "packaging/starter.cc")
    # These names are not in bin, where they would hide the real Java and Kafka's scripts from a user with bin in the PATH.
    tree.update({f"launcher/bin/{name}": "../../bin/hayward" for name in ("java", *KAFKA_NAMES)})
    tree.update({f"share/doc/hayward/licenses/{name}": text for name, text in libraries.licenses(found).items()})
    tree.update({f"share/doc/hayward/{name}": (ROOT / name).read_bytes() for name in ("LICENSE", "NOTICE")})
    return tree


def documents() -> Tree:
    pages = [*ROOT.glob("*.md"), ROOT / "LICENSE", ROOT / "NOTICE", ROOT / "tests/cases.md",
             *(path for path in ROOT.glob("docs/**/*") if path.is_file() and path.suffix != ".json")]
    return {f"share/doc/hayward/{path.relative_to(ROOT)}": path.read_bytes() for path in pages}


def mode_of(content: bytes) -> int:
    return 0o755 if content.startswith(b"\x7fELF") else 0o644


def write_archive(archive: pathlib.Path, top: str, tree: Tree) -> None:
    """All files have the time of the last change of CHANGELOG.md, so that building again gives the same bytes."""
    folders = {str(folder) for path in tree for folder in pathlib.PurePath(path).parents}
    with gzip.GzipFile(archive, "wb", compresslevel=4, mtime=0) as packed, tarfile.TarFile(fileobj=packed, mode="w") as tar:
        for path in sorted({*folders, *tree}):
            entry, content = tarfile.TarInfo(str(pathlib.PurePath(top, path))), tree.get(path)
            entry.mtime = int((ROOT / "CHANGELOG.md").stat().st_mtime)
            if isinstance(content, bytes):
                entry.size, entry.mode = len(content), mode_of(content)
                tar.addfile(entry, io.BytesIO(content))
            else:
                entry.type, entry.linkname, entry.mode = tarfile.SYMTYPE if content else tarfile.DIRTYPE, content or "", 0o755
                tar.addfile(entry)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--output", type=pathlib.Path, default=ROOT / "build", help="the folder for the archive; default: build")
    parser.add_argument("--program", type=pathlib.Path, help="a program that is already built; default: build it")
    options = parser.parse_args()
    if options.program and not options.program.is_file():
        parser.error(f"--program: expected a built hayward, found no file {options.program}")
    program = (options.program or build_program()).resolve()
    name = f"hayward-{libraries.output_of(program, '--version').strip()}-linux-{platform.machine()}"
    options.output.mkdir(parents=True, exist_ok=True)
    archive = options.output / f"{name}.tar.gz"
    write_archive(archive, name, {**runtime(program), **documents(), **manual.files(program)})
    pathlib.Path(f"{archive}.sha256").write_text(f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.name}\n")
    print(f"{archive}: {archive.stat().st_size / 1e6:.1f} MB")


if __name__ == "__main__":
    main()
