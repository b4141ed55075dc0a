#!/usr/bin/env python3
"""Downloads the releases of Kafka that the tests use, and makes archives of Kafka's classes. With an archive, a Java
process starts in half the time. tests/run.py runs this during the first build. Tests also run without it."""
import argparse
import pathlib
import subprocess
import tempfile

from tests.harness import kafka_jars
from tests.harness.jvm import Jvm
from tests.harness.processes import CLUSTER_ID, free_port, write_properties


def make_archive(jvm):
    """Runs a controller, a broker and clients in one process. Java writes the archive when this process ends."""
    archive = kafka_jars.archive(jvm.version)
    archive.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        config, broker, controller = pathlib.Path(folder, "server.properties"), free_port(), free_port()
        write_properties(config, {
            "process.roles": "broker,controller", "node.id": 1, "log.dirs": f"{folder}/data",
            "listeners": f"PLAINTEXT://127.0.0.1:{broker},CONTROLLER://127.0.0.1:{controller}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{broker}", "controller.listener.names": "CONTROLLER",
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{controller}", "client.bootstrap.servers": f"127.0.0.1:{broker}"})
        jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", config, "--standalone")
        command = kafka_jars.java("ManyBrokers", config, version=jvm.version, options=[f"-XX:ArchiveClassesAtExit={archive}"])
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            lines = []
            while not any(line.startswith(("works: ", "fails: ")) for line in lines[-1:]):
                lines.append(process.stdout.readline())
                assert lines[-1], "".join(lines)
            process.terminate()
            rest, _ = process.communicate(timeout=60)
    assert archive.exists(), "".join(lines) + rest


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--newest", action="store_true", help="download only the newest release")
    releases = [kafka_jars.DEFAULT_VERSION] if parser.parse_args().newest else [kafka_jars.OLDEST, *kafka_jars.RELEASES]
    for release in releases:
        kafka_jars.lib(release)
    for release in {releases[0], releases[-1]}:  # the others start too rarely to pay for an archive
        jvm = Jvm(release)
        if not kafka_jars.has_archive(release):
            make_archive(jvm)
        jvm.stop()


if __name__ == "__main__":
    main()
