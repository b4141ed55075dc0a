#!/usr/bin/env python3
"""Compiles the Java sources into a jar. The same sources and the same compiler give the same bytes.

The build downloads nothing: stubs/ declares the signatures of the few foreign classes that the sources use. These files only
serve the compiler. They are not in the jar, because Kafka's class path has the real classes.
"""
import argparse
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile

STUBS = pathlib.Path(__file__).resolve().parent / "stubs"
# Kafka 3.9 runs on Java 8. Without "-options", newer compilers warn that this release is old.
JAVAC = ["javac", "-J-XX:TieredStopAtLevel=1", "--release", "8", "-Xlint:all,-options", "-encoding", "UTF-8", "-proc:none",
         "-implicit:none", "-sourcepath", str(STUBS)]


def has_compiler() -> bool:
    if not shutil.which("javac"):
        return False
    version = re.search(r"javac (\d+)", subprocess.run(["javac", "-version"], capture_output=True, text=True).stdout)
    return version is not None and int(version[1]) >= 11


def write_jar(jar: pathlib.Path, classes: pathlib.Path) -> None:
    unfinished = jar.with_suffix(".part")
    with zipfile.ZipFile(unfinished, "w") as jar_file:  # a new ZipInfo has a fixed date
        jar_file.writestr(zipfile.ZipInfo("META-INF/MANIFEST.MF"), "Manifest-Version: 1.0\r\n\r\n")
        for path in sorted(classes.rglob("*.class")):
            jar_file.writestr(zipfile.ZipInfo(str(path.relative_to(classes))), path.read_bytes())
    unfinished.replace(jar)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--strict", action="store_true", help="treat warnings as errors")
    parser.add_argument("jar", type=pathlib.Path)
    parser.add_argument("sources", nargs="+")
    options = parser.parse_args()
    if not has_compiler():
        options.jar.unlink(missing_ok=True)  # an older jar may not fit the new program
        print(f"note: {options.jar.name} is left out, because there is no javac 11 or newer. Only combined mode and JMX need it")
        return
    with tempfile.TemporaryDirectory() as classes:
        strict = ["-Werror"] if options.strict else []
        if subprocess.run([*JAVAC, *strict, "-classpath", classes, "-d", classes, *options.sources]).returncode != 0:
            sys.exit(1)
        write_jar(options.jar, pathlib.Path(classes))


if __name__ == "__main__":
    main()
