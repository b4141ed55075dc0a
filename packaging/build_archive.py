#!/usr/bin/env python3
"""Builds the movable archive and its checksum. The archive has the program with all its libraries and their loader, so it runs
from any folder, whatever C library the host has. The libraries come from the installed Debian packages.
Beside the archive, it writes the program's symbols (.debug), which name the addresses in a crash report.

    packaging/build_archive.py [--arm64] [--output FOLDER]
"""
import argparse
import gzip
import hashlib
import io
import pathlib
import platform
import sys
import tarfile
import tempfile
import typing

import inventory
import libraries
import manual
import systems
from systems import ROOT

KAFKA_NAMES = ("kafka-storage.sh", "kafka-server-start.sh", "kafka-server-stop.sh")
LEGACY = "ossl-modules/legacy.so"  # OpenSSL needs it to read the key stores of old tools
# The host's modules for names and users (nsswitch.conf) may ask for these parts of the C library. They must get ours.
PARTS_OF_LIBC = ("libdl.so.2", "libpthread.so.0", "librt.so.1")

# With `bytes | str`, an old Python would fail here, before it can say that the system is not supported.
Tree = dict[str, typing.Union[bytes, str]]  # for each path, the content of the file or the target of the link


def add_program_options(parser: argparse.ArgumentParser) -> None:
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--program", type=pathlib.Path, help="a program that is already built; default: build it")
    choice.add_argument("--arm64", action="store_true", help="build for arm64; on another machine, this is a cross build in build-arm64")


def chosen_program(parser: argparse.ArgumentParser, options: argparse.Namespace) -> pathlib.Path:
    systems.require_supported()
    program: pathlib.Path | None = options.program
    if program and not program.is_file():
        parser.error(f"--program: expected a built hayward, found no file {program}")
    return (program or systems.for_machine("aarch64" if options.arm64 else platform.machine()).build_program()).resolve()


def made_by(*command: object) -> bytes:
    """The name of the output file becomes the last argument of the command."""
    with tempfile.TemporaryDirectory() as folder:
        systems.output_of(*command, f"{folder}/result")
        return pathlib.Path(folder, "result").read_bytes()


def require_jar(program: pathlib.Path) -> pathlib.Path:
    jar = program.with_name("hayward.jar")
    if not jar.is_file():
        sys.exit(f"error: {jar} is missing, and combined mode needs it. The build leaves it out if there is no javac. Run:\n"
                 f"  {ROOT}/tools/install_dependencies.sh package && cmake --build {program.parent} --target hayward")
    return jar


def libraries_of(program: pathlib.Path) -> set[pathlib.Path]:
    system = systems.of_program(program)
    found = libraries.named_in(system, program) | {system.library_folder / name for name in PARTS_OF_LIBC}
    return found | libraries.needed_by(system, program, *found)


def package_database(program: pathlib.Path, *others: inventory.Package) -> dict[str, bytes]:
    """This is no part of runtime(), because that folder is also copied into the images of other systems."""
    return inventory.database([*libraries.bundled_packages(systems.of_program(program), libraries_of(program)), *others])


def runtime(program: pathlib.Path) -> Tree:
    """Everything that is needed to run, and its licenses. starter.cc explains how the parts work together."""
    jar = require_jar(program)
    system = systems.of_program(program)
    found = libraries_of(program)
    tree: Tree = {"lib/hayward" if path.name.startswith("ld-") else f"lib/{path.name}": libraries.packaged(system, path).read_bytes()
                  for path in found}
    tree[f"lib/{LEGACY}"] = (system.library_folder / LEGACY).read_bytes()
    tree["libexec/hayward"] = made_by(system.objcopy, "--strip-all", program)
    tree["bin/hayward"] = made_by(*system.compiler, "-O1", "-s", "-static-pie", "-fstack-protector-strong", ROOT / "packaging/starter.cc", "-o")
    # These names are not in bin, where they would hide the real Java and Kafka's scripts from a user with bin in the PATH.
    tree.update({f"launcher/bin/{name}": "../../bin/hayward" for name in ("java", *KAFKA_NAMES)})
    tree["combined/bin/java"] = "../../bin/hayward"
    tree["combined/combined-mode"] = (ROOT / "tools/java/combined-mode").read_bytes()
    tree["share/hayward/hayward.jar"] = jar.read_bytes()
    tree.update(libraries.notices(program, found))
    tree.update({f"share/doc/hayward/{name}": (ROOT / name).read_bytes() for name in ("LICENSE", "NOTICE")})
    return tree


def services() -> Tree:
    """The systemd units of the Debian package and the backup's settings, for an archive at /opt/hayward."""
    return {f"share/systemd/{name}": (ROOT / "packaging/debian" / name).read_bytes().replace(b"/usr/", b"/opt/hayward/")
            for name in ("hayward.service", "hayward-backup.service", "hayward-backup")}


def documents() -> Tree:
    pages = [*ROOT.glob("*.md"), *ROOT.glob("bench/*.md"), ROOT / "LICENSE", ROOT / "NOTICE", ROOT / "tests/cases.md",
             *(path for path in ROOT.glob("docs/**/*") if path.is_file())]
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
    add_program_options(parser)
    options = parser.parse_args()
    program = chosen_program(parser, options)
    system = systems.of_program(program)
    name = f"hayward-{systems.ask(program, '--version').strip()}-linux-{system.machine}"
    options.output.mkdir(parents=True, exist_ok=True)
    archive = options.output / f"{name}.tar.gz"
    write_archive(archive, name, {**runtime(program), **package_database(program), **services(), **documents(), **manual.files(program)})
    pathlib.Path(f"{archive}.sha256").write_text(f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.name}\n")
    (options.output / f"{name}.debug").write_bytes(made_by(system.objcopy, "--only-keep-debug", "--compress-debug-sections=zlib", program))
    print(f"{archive}: {archive.stat().st_size / 1e6:.1f} MB")


if __name__ == "__main__":
    main()
