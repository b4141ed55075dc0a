"""Runs tools/demo.sh as a user does, and finds what it leaves behind."""
import contextlib
import os
import pathlib
import subprocess

from tests.harness.processes import HAYWARD, ROOT, wait_until


class Demo:
    def __init__(self, folder, *options):
        self.temporary, self.output_file = folder / "with a space", folder / "demo.out"
        self.temporary.mkdir()
        variables = {**os.environ, "HAYWARD_BUILD": str(HAYWARD.parent), "TMPDIR": str(self.temporary)}
        with self.output_file.open("w") as output:
            self.process = subprocess.Popen([ROOT / "tools/demo.sh", *options], env=variables, stdout=output, stderr=subprocess.STDOUT,
                                            stdin=subprocess.DEVNULL, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(120)

    def output(self):
        return self.output_file.read_text()

    def wait_for(self, text):
        def printed():
            ended = self.process.poll() is not None
            if text in self.output():
                return True
            assert not ended, self.output()
        wait_until(lambda: f"the demo prints {text!r}:\n{self.output()}", printed, 900, 0.2)

    def processes(self):
        """The command lines of all processes that have inherited the demo's environment."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"TMPDIR={self.temporary}\0".encode() in (process / "environ").read_bytes():
                    found.append((process / "cmdline").read_text().replace("\0", " "))
        return found

    def remains(self):
        return [*self.processes(), *self.temporary.iterdir()]
