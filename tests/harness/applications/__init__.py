"""One application, written with each of the common client libraries. Its output shows how a cluster treats its clients.

It is started as `PROGRAM BOOTSTRAP NAME [CA_PEM_FILE]`, and uses TLS if it has the third argument. It ends at the end of its input,
without waiting for acknowledgements. Its three independent parts keep the library's defaults wherever they can:

producer  Sends each input line `TOPIC PARTITION VALUE` once, idempotently and with acks=all. Prints
          `acked TOPIC PARTITION OFFSET VALUE`, or `failed TOPIC PARTITION VALUE text`. A failed value may have been written.
consumer  Reads the topics `wide` and `copy-NAME` in the group NAME, with read_committed and automatic commits. Prints
          `read TOPIC PARTITION OFFSET VALUE`. A lack of records never restarts it, so a stall stays visible.
copy      Copies each value of `ledger` exactly once to the same partition of `copy-NAME`, in about one transaction a second. Its
          group and its transactional id are `NAME-copy`. Before every fifth transaction, it writes the value `aborted` in a
          transaction of its own, aborts that, and prints `aborted`.

After a fatal error, a part prints `error PART text` and makes new clients. The copy treats every error as fatal. Its new producer
settles the open transaction before its new consumer asks for the committed offsets.
"""
import functools
import hashlib
import pathlib

from tests.harness import kafka_jars, old_consumers
from tests.harness.other_systems import cached, run

SOURCES = pathlib.Path(__file__).parent


def built(source, build, variant=""):
    """The folder in the cache that `build` has filled from the files in the folder `source`."""
    files = sorted(path for path in (SOURCES / source).iterdir() if path.is_file())
    digest = hashlib.sha256(b"\0".join(path.read_bytes() for path in files)).hexdigest()[:12]

    def make(folder):
        folder.mkdir()
        build(folder)
    return cached(f"application-{source}{variant}-{digest}", make)


def java(version):
    def build(folder):
        artifacts = ("org.apache.kafka", "kafka-clients", version), ("org.slf4j", "slf4j-simple", "1.7.36")
        jars = kafka_jars.fetch(folder / "lib", "".join(kafka_jars.DEPENDENCY.format(*each) for each in artifacts))
        run("javac", "-cp", f"{jars}/*", "-d", folder, SOURCES / "java/Application.java")
    folder = built("java", build, f"-{version}")
    logging = ("defaultLogLevel=warn", "showDateTime=true", "dateTimeFormat=HH:mm:ss.SSS")
    return ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-XX:+ExitOnOutOfMemoryError",
            *(f"-Dorg.slf4j.simpleLogger.{setting}" for setting in logging), "-cp", f"{folder}:{folder}/lib/*", "Application"]


def librdkafka(version):
    def build(folder):
        run("gcc", "-O1", "-Wall", "-pthread", "-o", folder / "application", SOURCES / "librdkafka/application.c", "-lrdkafka")
    words = ["env", f"LD_LIBRARY_PATH={old_consumers.library_path(version)}", str(built("librdkafka", build) / "application")]
    loaded = run(*words).strip()
    assert loaded == version, f"expected librdkafka {version}, but {words} loads {loaded}"
    return words


def releases(library, *versions):
    return {f"{library.__name__}-{version.rpartition('.')[0]}": functools.partial(library, version) for version in versions}


COMMANDS = {**releases(java, "2.8.2", "3.6.2", "4.4.0"), **releases(librdkafka, "1.9.2", "2.1.1", "2.3.0", "2.16.0")}
NAMES = tuple(COMMANDS)


def command(name: str) -> list[str]:
    """The words that start an application. The first call downloads and builds it. Later calls need no network."""
    return COMMANDS[name]()
