"""Gives each of Hayward's controllers a system time of its own, which a test can set."""
import pathlib
import struct
import subprocess

from tests.harness import quorum

MINUTE, HOUR, DAY = 60, 3600, 86400


class WrongClocks:
    """Pass `make` to a Quorum."""

    def __init__(self, folder):
        self.folder, self.library = folder, folder / "wrong_clock.so"
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", self.library, pathlib.Path(__file__).with_suffix(".c")], check=True)

    def file(self, name):
        path = self.folder / f"clock-error-{name}"
        if not path.exists():
            path.write_bytes(bytes(8))
        return path

    def inside(self, name):
        """The arguments before a command that has the clock with this name."""
        return ["env", f"LD_PRELOAD={self.library}", f"WRONG_CLOCK_FILE={self.file(name)}"]

    def make(self, kind, folder, node_id, **options):
        return quorum.make(kind, folder, node_id=node_id, inside=self.inside(node_id), **options)

    def set(self, name, ahead_s):
        with self.file(name).open("r+b") as file:
            file.write(struct.pack("=q", ahead_s))
