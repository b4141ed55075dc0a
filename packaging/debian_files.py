"""Adds the generated files to the Debian package. CPack runs this with the program and the folder that becomes /usr."""
import os
import pathlib
import sys

import libraries
import manual

# These libraries have another name in each release of Debian, so the package has its own copies. All others, and above all
# OpenSSL, are the system's, and get its security updates.
COPIED = ("libfmt.", "libmimalloc.", "libsimdjson.", "libspdlog.", "libunistring.")


def main() -> None:
    program, prefix = map(pathlib.Path, sys.argv[1:])
    copied = [path for path in libraries.needed_by(program) if path.name.startswith(COPIED)]
    files = manual.files(program)
    files.update({f"lib/hayward/{path.name}": path.read_bytes() for path in copied})
    files.update({f"share/doc/hayward/licenses/{name}": text for name, text in libraries.licenses(copied).items()})
    os.umask(0o022)
    for name, content in files.items():
        (prefix / name).parent.mkdir(parents=True, exist_ok=True)
        (prefix / name).write_bytes(content)


if __name__ == "__main__":
    main()
