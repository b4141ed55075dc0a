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
import io
import os
import pathlib
import platform
import shutil
import subprocess
import zipfile

from tests.harness import kafka_jars, old_consumers
from tests.harness.other_systems import cached, run
from tests.tidy.actionlint import download

SOURCES = pathlib.Path(__file__).parent
# Debian's Go is too old for these libraries. This one fetches the release that go.mod requires.
# For each kind of processor: the folder of conda-forge, the package, and its SHA-256.
GO = {"x86_64": ("linux-64", "go-1.26.3-h1a1113d_0", "79ca91d63d14f0eb151a6e3e199b880e277e8485083f7001321b6c3178f877da")}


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
    arguments = ["env", f"LD_LIBRARY_PATH={old_consumers.library_path(version)}", str(built("librdkafka", build) / "application")]
    loaded = run(*arguments).strip()
    assert loaded == version, f"expected librdkafka {version}, but {arguments} loads {loaded}"
    return arguments


def go_compiler():
    """On a processor that GO does not list, this is the go in the PATH."""
    if platform.machine() not in GO:
        return "go"
    channel_folder, name, checksum = GO[platform.machine()]

    def unpack(folder):
        package = zipfile.ZipFile(io.BytesIO(download(f"https://conda.anaconda.org/conda-forge/{channel_folder}/{name}.conda", checksum)))
        folder.mkdir()
        subprocess.run(["tar", "--zstd", "-x", "-C", folder], input=package.read(f"pkg-{name}.tar.zst"), check=True)
    return cached(name, unpack) / "go/bin/go"


def go(library):
    def build(folder):
        variables = {**os.environ, "CGO_ENABLED": "0", "GOROOT": "", "GOTOOLCHAIN": "auto", "GOFLAGS": "-buildvcs=false -modcacherw",
                     "GOPATH": str(kafka_jars.cache_dir() / "go"), "GOCACHE": str(kafka_jars.cache_dir() / "go/built")}
        run(go_compiler(), "build", "-o", folder / "application", cwd=SOURCES / library, env=variables)
    return [str(built(library, build) / "application")]


def kafkajs():
    def build(folder):
        shutil.copytree(SOURCES / "kafkajs", folder, dirs_exist_ok=True)
        run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", cwd=folder)
    return ["node", str(built("kafkajs", build) / "application.js")]


def releases(library, *versions):
    return {f"{library.__name__}-{version.rpartition('.')[0]}": functools.partial(library, version) for version in versions}


COMMANDS = {**releases(java, "2.8.2", "3.6.2", "4.4.0"), **releases(librdkafka, "1.9.2", "2.1.1", "2.3.0", "2.16.0"),
            "franz-go": functools.partial(go, "franz-go"), "sarama": functools.partial(go, "sarama"), "kafkajs": kafkajs}
NAMES = tuple(COMMANDS)


def command(name: str) -> list[str]:
    """The arguments that start an application. The first call downloads and builds it. Later calls need no network."""
    return COMMANDS[name]()
