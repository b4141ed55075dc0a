"""A single voter that runs as an unprivileged user. A test breaks its set-up, and compares `hayward check` with a real start."""
import os
import shutil
import socket
import ssl
import subprocess
import time

from tests.harness import model_brokers, wire
from tests.harness.processes import CLUSTER_ID, HAYWARD, Hayward, write_properties
from tests.harness.recovery_guide import kill

USER = 65534
AS_USER = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]
# A few writes are enough for a new segment and a new snapshot.
SMALL_FILES = {"internal.metadata.log.segment.bytes": 1024, "metadata.log.max.record.bytes.between.snapshots": 1000,
               "metadata.max.idle.interval.ms": 0, "hayward.shards": 1}


def give_to(user, folder):
    for path in folder, *folder.rglob("*"):
        os.chown(path, user, user, follow_symlinks=False)


def fingerprint(folder):
    """Changes if a file below `folder` is made, removed, written or given other rights."""
    return {path: (path.lstat().st_ino, path.lstat().st_ctime_ns) for path in (folder, *folder.rglob("*")) if os.path.lexists(path)}


class Trial(Hayward):
    """`folder` is one that all users may enter. The arguments of `inside` are put before `check` and before `run`. `tls` is the
    ssl.SSLContext of the client."""

    def __init__(self, folder):
        super().__init__(folder, settings=SMALL_FILES)
        self.program = shutil.copy(HAYWARD, folder)  # the build may be in a private home folder
        self.usual_settings, self.tls, self.next_broker = dict(self.settings), None, 1
        self.format()
        shutil.copytree(self.data, folder / "new")
        give_to(USER, self.data)
        assert self.serves(), self.log()
        assert self.serves(), self.log()
        shutil.copytree(self.data, folder / "used")

    def reset(self, template="used"):
        """Restores the settings, and the directory as it was when it was "new" or "used"."""
        kill(self)
        for path in self.folder.glob("data*"):
            shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()
        shutil.copytree(self.folder / template, self.data)
        give_to(USER, self.data)
        self.log_path.unlink(missing_ok=True)
        self.settings, self.inside, self.tls = dict(self.usual_settings), [], None
        self.configure({})
        return self

    def configure(self, settings):
        self.settings.update(settings)
        write_properties(self.config, self.settings)

    def command(self):
        return [*self.inside, *AS_USER, self.program, "run", "-c", self.config]

    def check(self, *options, user=AS_USER):
        return subprocess.run([*self.inside, *user, self.program, "check", "-c", self.config, *options], text=True, timeout=180,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def write(self, timeout_s):
        """Registers a broker, and returns whether that was committed."""
        self.next_broker += 1
        answer = wire.ask(self.port, model_brokers.registration(self.next_broker, CLUSTER_ID), timeout_s, tls=self.tls)
        return answer is not None and wire.error_after_throttle_time(answer) == 0

    def refuses_handshakes(self):
        try:
            with socket.create_connection((self.host, self.port), timeout=60) as plain, self.tls.wrap_socket(plain):
                return False
        except OSError as error:
            return isinstance(error, ssl.SSLError)

    def newest_files(self):
        return [max(self.metadata_log.glob(pattern), default=None) for pattern in ("*.log", "*.checkpoint")]

    def serves(self, patience_s=90):
        """Starts the node. Returns whether it commits writes, begins a segment, writes a snapshot, and stops in order."""
        since, deadline = len(self.log()), time.monotonic() + patience_s
        self.start().process.allow(1, 2, 3, 4)  # a refusal is a result here
        first = None
        while self.alive() and time.monotonic() < deadline:
            if "ready on" not in self.log()[since:] or not self.write(patience_s):
                if self.tls and self.refuses_handshakes():
                    break
                time.sleep(0.005)
                continue
            first = first or self.newest_files()
            if all(old != new for old, new in zip(first, self.newest_files())):
                return self.stop() == 0
        self.kill()
        return False

    @property
    def metadata_log(self):
        """As the node sees it, which may have mounts of its own."""
        folder = super().metadata_log
        return type(folder)(f"/proc/{self.process.pid}/root{folder}") if self.inside and self.alive() else folder

    def verdict(self):
        """Returns "yes" or "no" if `check` and the start agree, and otherwise what both have said."""
        before = fingerprint(self.data)
        told = self.check()
        assert fingerprint(self.data) == before, "check has changed the directory"
        assert told.returncode in (0, 2, 3, 4), told.stdout
        said_yes = told.returncode == 0
        # A node that runs without serving is not awaited for long. On a slow machine, this can only hide a wrong "no".
        if said_yes == self.serves(90 if said_yes else 2):
            return "yes" if said_yes else "no"
        problems = [line for line in told.stdout.splitlines() if line.startswith("problem")]
        return f"check: {problems or 'yes'}; run: {self.log().splitlines()[-1:]}"
