"""A Debian system whose process 1 is a real systemd. It boots with systemd-nspawn in a sandbox, and has only a loopback network."""
import contextlib
import pathlib
import subprocess

from tests.harness.other_systems import run
from tests.harness.real_platforms import downloads, sandbox

# These would download something, or change settings of the kernel.
MASKED = ("apt-daily.timer", "apt-daily-upgrade.timer", "systemd-sysctl.service", "systemd-binfmt.service")


@contextlib.contextmanager
def booted(folder):
    root, tools = folder / "root", downloads.debian_tools()
    run("cp", "-aT", downloads.debian_system(), root)
    for unit in MASKED:
        (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
    with sandbox.Sandbox(folder, only_cgroup_v2=True) as box:
        nspawn = box.start("nspawn", "env", f"LD_LIBRARY_PATH={next(tools.glob('usr/lib/*/systemd'))}", tools / "usr/bin/systemd-nspawn",
                           "--boot", "--register=no", "--keep-unit", "--private-network", "--link-journal=no", "--resolv-conf=off",
                           "--console=read-only", f"--directory={root}")
        machine = Machine(box, root, box.wait_until("systemd runs", lambda: find_systemd(nspawn.process.pid)))
        box.wait_until("the system has booted", lambda: machine.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded"))
        yield machine


def find_systemd(pid):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        if pathlib.Path(f"/proc/{pid}/comm").read_text() == "systemd\n":
            return pid
    return next(filter(None, map(find_systemd, sandbox.children_of(pid))), None)


class Machine:
    def __init__(self, box, root, pid):
        self.box, self.root, self.pid = box, root, pid

    def attempt(self, script):
        return subprocess.run([*self.box.inside(self.pid), "sh", "-ec", script], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=600)

    def run(self, script):
        done = self.attempt(script)
        assert done.returncode == 0, f"{script}: exit {done.returncode}\n{done.stdout}{done.stderr}\n{self.attempt('journalctl -n 40').stdout}"
        return done.stdout.strip()

    def show(self, unit, name):
        return self.run(f"systemctl show --value --property={name} {unit}")

    def journal(self, unit):
        return self.run(f"journalctl --sync; journalctl --output=cat --unit={unit}")

    def wait_until(self, what, condition):
        return self.box.wait_until(what, condition)
