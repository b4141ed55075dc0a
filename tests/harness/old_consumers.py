"""Consumers with those releases of librdkafka that can stall when leaders change repeatedly in a short time.

Debian has none of them, but each wheel of PyPI's confluent-kafka contains the librdkafka of the same version. kcat
loads that library instead of Debian's, so the wheel need not fit this machine's Python.
"""
import os
import subprocess
import sys

from tests.harness.other_systems import cached, run

RELEASES = ("2.1.1", "2.2.0", "2.3.0")


def library_path(release):
    """The LD_LIBRARY_PATH with which a program loads this release of librdkafka. The first call downloads it."""
    def install(folder):
        python = "3.10" if release.startswith("1.") else "3.11"  # 1.9.2 has no wheel for 3.11
        run(sys.executable, "-m", "pip", "install", "--target", folder, "--no-deps", "--only-binary", ":all:",
            "--python-version", python, f"confluent-kafka=={release}")
        library, = folder.glob("confluent_kafka.libs/librdkafka-*")
        (folder / "librdkafka.so.1").symlink_to(library.relative_to(folder))
    folder = cached(f"confluent-kafka-{release}", install)
    return f"{folder}:{folder}/confluent_kafka.libs"


def environment(release):
    """The environment in which kcat has this release of librdkafka."""
    variables = {**os.environ, "LD_LIBRARY_PATH": library_path(release)}
    assert f"librdkafka {release}" in run("kcat", "-V", env=variables)
    return variables


class Consumer:
    """Reads a topic from its beginning during a `with` block, in a group of its own, and otherwise with the default
    settings."""

    def __init__(self, release, bootstrap, topic, folder):
        self.name = f"librdkafka-{release}"
        self.out = folder / f"{self.name}.out"
        command = ["kcat", "-b", bootstrap, "-G", self.name, "-X", "auto.offset.reset=earliest", "-u", "-f", "%p %s\n",
                   topic]
        with open(self.out, "w") as out, open(folder / f"{self.name}.log", "w") as log:
            self.process = subprocess.Popen(command, env=environment(release), stdin=subprocess.DEVNULL, stdout=out,
                                            stderr=log)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def partitions_with(self, value):
        """The partitions from which it has read a record with this value."""
        assert self.process.poll() is None, f"{self.name} has ended"
        return {int(line.split()[0]) for line in self.out.read_text().splitlines() if line.endswith(f" {value}")}
