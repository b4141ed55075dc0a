"""Downloads Kafka's compiled tests, and builds the classes that put Hayward in the place of their controller."""
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile

from tests.harness import kafka_jars

VERSION = "4.4.0"
SOURCES = sorted((pathlib.Path(__file__).parent / "java").glob("*.java"))
FIXTURES = ("clients", "server", "server-common", "metadata", "raft", "storage", "storage-api")
LIBRARIES = (("org.junit.jupiter", "junit-jupiter", "5.14.4"), ("org.junit.platform", "junit-platform-launcher", "1.14.4"),
             ("org.mockito", "mockito-core", "5.20.0"), ("org.bouncycastle", "bcpkix-jdk18on", "1.80"))


def alone(group, name, version, classifier=""):
    """An artifact without the artifacts that it needs."""
    more = f"<classifier>{classifier}</classifier><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>"
    return kafka_jars.DEPENDENCY.format(group, name, version).replace("</dependency>", more + "</dependency>")


def jars():
    kafka = [*((name, "test") for name in ("kafka_2.13", "kafka-server", "kafka-tools")),
             *((f"kafka-{name}", "test-fixtures") for name in FIXTURES),
             ("kafka-test-common-runtime", ""), ("kafka-test-common-internal-api", "")]
    wanted = [*(alone("org.apache.kafka", name, VERSION, classifier) for name, classifier in kafka),
              *(kafka_jars.DEPENDENCY.format(*library) for library in LIBRARIES),
              alone("org.apache.directory.server", "apacheds-all", "2.0.0-M24")]
    tests = kafka_jars.fetch(kafka_jars.lib(VERSION).parent / "tests", "".join(wanted))
    # The Kerberos server contains old copies of other libraries, so it comes last.
    return sorted([*sorted(kafka_jars.lib(VERSION).glob("*.jar")), *sorted(tests.glob("*.jar"))], key=lambda jar: "apacheds" in jar.name)


def join(paths):
    return os.pathsep.join(map(str, paths))


def build(folder, libraries):
    with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
        ours, patched = pathlib.Path(scratch, "new", "ours"), pathlib.Path(scratch, "new", "patched")
        subprocess.run(["javac", *(f"-J{option}" for option in ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")), "-proc:none",
                        "-cp", join(libraries), "-d", ours, *SOURCES], check=True)
        services = ours / "META-INF" / "services"
        services.mkdir(parents=True)
        (services / "org.junit.jupiter.api.extension.Extension").write_text("hayward.Selection\n")
        subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-cp", join([ours, *libraries]), "hayward.Patches", patched], check=True)
        shutil.move(ours.parent, folder)


def prepare(with_java_controller=False):
    """Returns the class path. Downloads and compiles only what is missing."""
    libraries = jars()
    digest = hashlib.sha256(b"".join(source.read_bytes() for source in SOURCES)).hexdigest()[:16]
    folder = kafka_jars.lib(VERSION).parent / f"suite-{digest}"
    if not folder.exists():
        build(folder, libraries)
    return join([*([] if with_java_controller else [folder / "patched"]), folder / "ours", *libraries])
