#!/usr/bin/env python3
"""Builds the files of a release: the archive, its symbols and the image for this machine and for arm64, the Debian package for this
machine, and their checksums in SHA256SUMS.

    packaging/build_release.py v0.5.0 [--output FOLDER]
"""
import argparse
import hashlib
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile

import systems
from systems import ROOT


def build_archive_and_image(program: pathlib.Path, version: str, folder: pathlib.Path) -> None:
    image = folder / f"hayward-{version}-image-{systems.of_program(program).machine}.tar"
    for script, output in (("build_archive.py", folder), ("build_image.py", image)):
        subprocess.run([sys.executable, ROOT / "packaging" / script, "--program", program, "--output", output], check=True)


def build_package(program: pathlib.Path, homepage: str, folder: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as scratch:  # CPack leaves its working files beside the package
        subprocess.run(["cpack", "--config", program.parent / "CPackConfig.cmake", "-B", scratch,
                        "-D", f"CPACK_DEBIAN_PACKAGE_HOMEPAGE={homepage}"], check=True)
        shutil.move(next(pathlib.Path(scratch).glob("*.deb")), folder)


def write_checksums(folder: pathlib.Path) -> None:
    files = sorted(path for path in folder.iterdir() if path.suffix != ".sha256")
    (folder / "SHA256SUMS").write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in files))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tag", help="the letter v and the version of the program")
    parser.add_argument("--output", type=pathlib.Path, default=ROOT / "build/release", help="a new or empty folder; default: build/release")
    parser.add_argument("--program", type=pathlib.Path, help="a program that is already built, in its build folder; default: build it")
    parser.add_argument("--without-arm64", action="store_true", help="leave out the cross build")
    parser.add_argument("--homepage", default="", help="the address of the project, for the Debian package")
    options = parser.parse_args()
    if options.program and not (options.program.is_file() and (options.program.parent / "CPackConfig.cmake").exists()):
        parser.error(f"--program: expected hayward in its build folder, found {options.program}")
    if options.output.exists() and (not options.output.is_dir() or any(options.output.iterdir())):
        parser.error(f"{options.output} exists, and its content would become part of the release; delete it, or use another --output")
    systems.require_supported()
    system = platform.freedesktop_os_release()
    if (system["ID"], system.get("VERSION_ID")) != ("debian", "12"):
        sys.exit(f"expected Debian 12, on which the package must install, found {system['PRETTY_NAME']}; run this in the container debian:12")
    program = (options.program or systems.for_machine(platform.machine()).build_program()).resolve()
    version = systems.ask(program, "--version").strip()
    if options.tag != f"v{version}":
        sys.exit(f"the tag is {options.tag!r}, but the program has version {version}; use the tag v{version}, or change VERSION in CMakeLists.txt")
    options.output.mkdir(parents=True, exist_ok=True)
    build_archive_and_image(program, version, options.output)
    build_package(program, options.homepage, options.output)
    if not options.without_arm64 and platform.machine() != "aarch64":
        build_archive_and_image(systems.for_machine("aarch64").build_program(), version, options.output)
    write_checksums(options.output)
    print(f"{options.output}: {', '.join(sorted(path.name for path in options.output.iterdir()))}")


if __name__ == "__main__":
    main()
