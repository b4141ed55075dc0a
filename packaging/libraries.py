"""Finds the shared libraries of a program, and the Debian packages and licenses that they come with."""
import pathlib
import re
import subprocess
from typing import Iterable

import inventory
from systems import System, ask, of_program, output_of


def needed_by(system: System, *files: pathlib.Path) -> set[pathlib.Path]:
    """The loader, and the libraries that it loads for these files. The copies of an installed Hayward do not count."""
    found: set[pathlib.Path] = set()
    waiting = set(files)
    while waiting:
        names = re.findall(r"\(NEEDED\).*\[(.+)\]", output_of("readelf", "--dynamic", *waiting))
        waiting = {system.library_folder / name for name in names} - found
        if missing := sorted(path.name for path in waiting if not path.exists()):
            raise SystemExit(f"expected all libraries of the program, found no {', '.join(missing)}; build it on this machine")
        found |= waiting
    return found


def named_in(system: System, program: pathlib.Path) -> set[pathlib.Path]:
    """The libraries whose names the program contains. This includes those that it loads only when it needs them."""
    return {system.library_folder / name.decode() for name in re.findall(rb"(lib[\w.+-]+\.so\.\d+)\0", program.read_bytes())}


def packaged(system: System, path: pathlib.Path) -> pathlib.Path:
    """The file behind a library's link. If another compiler has put its newer library beside Debian's, the link leads there instead."""
    versions = sorted(path.parent.glob(f"{path.name}.*"))
    for version in versions if len(versions) > 1 else ():
        if subprocess.run([*system.dpkg_query, "-S", f"*/{version.name}"], capture_output=True).returncode == 0:
            return version.resolve()
    return path.resolve()


def packages_of(system: System, paths: Iterable[pathlib.Path]) -> set[str]:
    # dpkg knows some files by their old path, without /usr.
    wanted = {f"/{packaged(system, path).relative_to(system.root.resolve())}".removeprefix("/usr") for path in paths}
    found = subprocess.run([*system.dpkg_query, "-S", *wanted, *("/usr" + path for path in wanted)], capture_output=True, text=True).stdout
    owners = {path.removeprefix("/usr"): package for package, path in re.findall(r"^(\S+): (/.*)$", found, re.M)}
    if unknown := wanted - set(owners):
        raise SystemExit(f"expected files of Debian packages, found {', '.join(sorted(unknown))}")
    return set(owners.values())


def bundled_packages(system: System, paths: Iterable[pathlib.Path]) -> list[inventory.Package]:
    names = packages_of(system, [*paths, system.root / "usr/include/CLI/CLI.hpp"])  # CLI11 is compiled into the program
    return inventory.describe(system, names)


def compiled_in(program: pathlib.Path) -> dict[str, str]:
    """A g++ that is not Debian's puts its own C++ library into the program (tools/CMakeLists.txt)."""
    elf = output_of("readelf", "--dynamic", "--string-dump=.comment", program)
    versions = re.findall(r"GCC: \(.*\) (\d+)(\S*)", elf)
    return {} if "[libstdc++.so" in elf else {"libstdc++": "".join(max(versions, key=lambda version: int(version[0])))}


def notices(program: pathlib.Path, paths: Iterable[pathlib.Path]) -> dict[str, bytes]:
    """The licenses and the bill of materials for these copied libraries, by their paths below the prefix."""
    system = of_program(program)
    packages = bundled_packages(system, paths)
    return {"share/doc/hayward/sbom.cdx.json": inventory.bill_of_materials(ask(program, "version").strip(), packages, compiled_in(program)),
            **{f"share/doc/hayward/licenses/{name}": text for name, text in licenses(system, packages).items()}}


def licenses(system: System, packages: list[inventory.Package]) -> dict[str, bytes]:
    """The content of a folder with the version and the license of each package."""
    table = "".join(f"{each.name:20} {each.version:34} {each.source}={each.source_version}\n" for each in packages)
    files = {"VERSIONS": ("Unchanged files of these Debian packages are included. `apt-get source` with the last column gets their source.\n\n"
                          + table).encode()}
    for name in (package.name for package in packages):
        text = files[f"{name}.copyright"] = (system.root / "usr/share/doc" / name / "copyright").read_bytes()
        files.update({f"common-licenses/{common.name}": common.read_bytes() for common in pathlib.Path("/usr/share/common-licenses").iterdir()
                      if bytes(common) in text})
    return files
