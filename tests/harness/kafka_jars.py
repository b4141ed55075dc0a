"""Downloads the jars of Apache Kafka and of Strimzi's config provider from Maven Central into a cache folder, once for
each version. Builds the commands that run their classes.

The cache folder is $HAYWARD_CACHE, or ~/.cache/hayward.
"""
import os
import pathlib
import shutil
import subprocess
import tempfile

RELEASES = ("4.0.2", "4.1.2", "4.2.2", "4.3.1", "4.4.0")
DEFAULT_VERSION = RELEASES[-1]
OLDEST = "3.9.2"  # It is not in RELEASES, because it lacks much that the tests of those expect. It has its own tests.

POM = """<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
<groupId>hayward.tests</groupId><artifactId>kafka</artifactId><version>1</version>
<dependencies>{dependencies}</dependencies></project>
"""
DEPENDENCY = "<dependency><groupId>{0}</groupId><artifactId>{1}</artifactId><version>{2}</version></dependency>"


def release(version: str) -> tuple[int, ...]:
    """(3, 9) for "3.9.2"."""
    return tuple(map(int, version.split(".")[:2]))


def logging_option(version: str, folder: pathlib.Path) -> str:
    """The JVM option that names the logging configuration in `folder`. Before 4.0, Kafka logs with reload4j."""
    if release(version) < (4, 0):
        return f"-Dlog4j.configuration=file:{folder}/log4j.properties"
    return f"-Dlog4j2.configurationFile={folder}/log4j2.properties"


def dependencies(version: str) -> str:
    """The artifacts of a Kafka release and of Log4j. Without Log4j, Kafka writes no log lines."""
    names = ["kafka_2.13", "kafka-tools"] + (["kafka-shell"] if version == DEFAULT_VERSION else [])  # some releases have no shell
    kafka = [("org.apache.kafka", name, version) for name in names]
    logging = [("org.apache.logging.log4j", name, "2.24.3") for name in ("log4j-api", "log4j-core", "log4j-slf4j-impl")]
    if release(version) < (4, 0):
        logging = [("ch.qos.reload4j", "reload4j", "1.2.25"), ("org.slf4j", "slf4j-reload4j", "1.7.36")]
    return "".join(DEPENDENCY.format(*d) for d in kafka + logging)


class Unavailable(Exception):
    """Java or Maven is missing, or the download failed. The text says which."""


def cache_dir() -> pathlib.Path:
    return pathlib.Path(os.environ.get("HAYWARD_CACHE", pathlib.Path.home() / ".cache" / "hayward"))


def lib(version: str = DEFAULT_VERSION) -> pathlib.Path:
    """The folder with the jars of `version`. Downloads them if they are missing."""
    return fetch(cache_dir() / f"kafka-{version}" / "lib", dependencies(version))


def kubernetes_provider() -> pathlib.Path:
    """The folder with the jars of Strimzi's config provider for Kubernetes."""
    name, version = "kafka-kubernetes-config-provider", "1.2.2"
    return fetch(cache_dir() / f"{name}-{version}", DEPENDENCY.format("io.strimzi", name, version))


def fetch(folder: pathlib.Path, wanted: str) -> pathlib.Path:
    """Downloads the artifacts and everything that they need into `folder`, unless they are there."""
    complete = folder / ".complete"
    if complete.exists() and complete.read_text() == wanted:
        return folder
    for program in ("java", "javac", "mvn"):
        if shutil.which(program) is None:
            raise Unavailable(f"{program} is not installed")
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
        pom = pathlib.Path(scratch) / "pom.xml"
        pom.write_text(POM.format(dependencies=wanted))
        fetched = subprocess.run(
            ["mvn", "-q", "-B", "-f", str(pom), "dependency:copy-dependencies",
             f"-DoutputDirectory={folder}", "-DincludeScope=runtime"],
            env={**os.environ, "MAVEN_OPTS": f"-XX:TieredStopAtLevel=1 {os.environ.get('MAVEN_OPTS', '')}"},
            capture_output=True, text=True, timeout=600)
        if fetched.returncode != 0:
            raise Unavailable(f"Maven could not fetch {folder}: {fetched.stdout[-400:]}{fetched.stderr[-400:]}")
    complete.write_text(wanted)
    return folder


def harness(version: str) -> pathlib.Path:
    """The jar with the classes of tests/harness/java, which jvm.py compiles."""
    return lib(version).parent / "harness.jar"


def archive(version: str) -> pathlib.Path:
    """The path of an archive from which Java loads Kafka's classes faster (CDS). prepare.py makes it for OLDEST and DEFAULT_VERSION."""
    return lib(version).parent / "classes.jsa"


def has_archive(version: str) -> bool:
    """Whether there is an archive that Java accepts. It must be newer than Java and the jars."""
    sources = (shutil.which("java"), harness(version), lib(version) / ".complete")
    return archive(version).exists() and archive(version).stat().st_mtime > max(os.stat(source).st_ctime for source in sources)


def java(main, *arguments, version=DEFAULT_VERSION, heap="512m", options=(), plugins=()):
    """The command that runs a class of Kafka or of tests/harness/java. It contains JVM options that make short-lived
    processes faster. `options` are additional JVM options, and `plugins` are folders with additional jars."""
    archived = [f"-XX:SharedArchiveFile={archive(version)}"] if has_archive(version) else []
    if str(main).endswith(".java"):
        archived.append("-Xlog:cds=off")  # a source file needs more modules than the archive has, and Java 25 says so on stdout
    return ["java", f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", *archived, *options,
            "-cp", ":".join([f"{lib(version)}/*", str(harness(version)), *(f"{jars}/*" for jars in plugins)]), main, *map(str, arguments)]
