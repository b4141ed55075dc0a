"""Adds the generated files to the Debian package. CPack runs this with the program, the folder that becomes /usr, and the maintainer."""
import email.utils
import gzip
import os
import pathlib
import sys

import libraries
import manual
import systems
from build_archive import ROOT, require_jar

# These libraries have another name in each release of Debian, so the package has its own copies. All others, and above all
# OpenSSL, are the system's, and get its security updates.
COPIED = ("libfmt.", "libmimalloc.", "libsimdjson.", "libspdlog.", "libunistring.", "libyaml-cpp.")


def changelog(version: str, maintainer: str) -> bytes:
    """Debian's tools need a list of changes in their own format. It refers to the real one, so that there is only one to keep."""
    date = email.utils.formatdate((ROOT / "CHANGELOG.md").stat().st_mtime).replace("-0000", "+0000")
    return (f"hayward ({version}) unstable; urgency=medium\n\n  * The changes are listed in /usr/share/doc/hayward/CHANGELOG.md.\n\n"
            f" -- {maintainer}  {date}\n").encode()


def main() -> None:
    program, prefix, maintainer = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3]
    require_jar(program)
    system = systems.of_program(program)
    copied = [path for path in libraries.needed_by(system, program) if path.name.startswith(COPIED)]
    files = manual.files(program)
    changes = changelog(systems.ask(program, "--version").strip(), maintainer)
    files["share/doc/hayward/changelog.gz"] = gzip.compress(changes, compresslevel=9, mtime=0)
    files.update({f"lib/hayward/{path.name}": libraries.packaged(system, path).read_bytes() for path in copied})
    files.update(libraries.notices(program, copied))
    os.umask(0o022)
    for name, content in files.items():
        (prefix / name).parent.mkdir(parents=True, exist_ok=True)
        (prefix / name).write_bytes(content)


if __name__ == "__main__":
    main()
