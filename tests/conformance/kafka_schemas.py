"""Finds Hayward's field tables, Kafka's jars, and the program that compares Hayward's codec with Kafka's."""
import json
import os
import pathlib
import subprocess
import zipfile

import pytest

from tests.harness import kafka_jars

ROOT = pathlib.Path(__file__).resolve().parents[2]


def kafka_lib():
    """The folder with Kafka's jars. Skips the test with a message if they cannot be downloaded."""
    try:
        return kafka_jars.lib()
    except kafka_jars.Unavailable as reason:
        pytest.skip(f"LEFT OUT: {reason}, so nothing is compared with Kafka's own schemas and codec")


def compile_java(folder, *sources):
    """Compiles programs of tests/conformance into a jar in `folder`, and returns the folder. Pass it to kafka_jars.java() as a plug-in."""
    quick = ["-J-XX:+UseSerialGC", "-J-XX:TieredStopAtLevel=1", "-proc:none"]
    paths = [ROOT / "tests" / "conformance" / source for source in sources]
    subprocess.run(["javac", *quick, "-cp", f"{kafka_lib()}/*", "-d", folder, *paths], check=True, timeout=600)
    with zipfile.ZipFile(folder / "programs.jar", "w") as jar:
        for compiled in folder.rglob("*.class"):
            jar.write(compiled, compiled.relative_to(folder))
    return folder


def codec_check():
    return pathlib.Path(os.environ.get("HAYWARD_BUILD", ROOT / "build")) / "tests" / "conformance" / "codec_check"


def our_table_files():
    return sorted(ROOT.glob("schemas/messages/*.json")) + sorted(ROOT.glob("schemas/records/*.json"))


def our_tables():
    """Hayward's tables by name, without its own status request, which Kafka does not have."""
    tables = [json.loads(path.read_text()) for path in our_table_files()]
    return {table["name"]: table for table in tables if not table["name"].startswith("Hayward")}
