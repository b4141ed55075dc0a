"""Keeps programs that expect to own a machine away from this one. They get cgroups below ours, all namespaces but that of users,
a network without a way out, and their own copy of each folder and kernel setting that they write."""
import contextlib
import ctypes
import os
import pathlib
import subprocess

from tests.harness.islands import CLONE_NEWNET
from tests.harness.other_systems import run
from tests.harness.processes import Process, wait_until
from tests.harness.real_platforms import downloads

SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
CPU_SHARES = 4096  # otherwise, all processes in the sandbox together would weigh as much as one outside

# The arguments are the sandbox's folder and the commands that mount the cgroups. The script ends with its input, and so the
# sandbox does not outlive a test that is killed.
SET_UP = r"""
cd "$1"
umount --lazy /sys
mount -t sysfs -o ro none /sys
eval "$2"
mount -t tmpfs none /run
for folder in /var/lib /var/log /opt; do
  mkdir -p ".$folder"
  mount --bind ".$folder" "$folder"
done
mkdir overlays
mount -t tmpfs none overlays
for folder in /etc /usr/libexec; do
  mkdir -p "overlays$folder/new" "overlays$folder/work"
  mount -t overlay -o "lowerdir=$folder,upperdir=overlays$folder/new,workdir=overlays$folder/work" none "$folder"
done
mount --bind /dev/null /dev/kmsg
rm -f /etc/resolv.conf /etc/hosts
echo "nameserver 127.0.0.1" > /etc/resolv.conf
echo "127.0.0.1 localhost node" > /etc/hosts

# A kubelet would change these three settings for the whole machine. Here it finds the values that it wants.
for folder in vm kernel fs; do mount --bind -o ro "/proc/sys/$folder" "/proc/sys/$folder"; done
pretend() { echo "$2" > "/run/${1#*/}"; mount --bind -o ro "/run/${1#*/}" "/proc/sys/$1"; }
pretend vm/overcommit_memory 1
pretend kernel/panic 10
pretend kernel/panic_on_oops 1

mount --make-rshared /
hostname node
ip link set lo up
echo "the sandbox is ready"
exec cat
"""


def what_is_missing():
    """The reason why this machine cannot have a sandbox, or None."""
    if os.geteuid() != 0 or subprocess.run(["unshare", "-nmpuiC", "--fork", "--mount-proc", "true"], capture_output=True).returncode != 0:
        return "this needs root, and the permission to make namespaces"
    return None


def own_cgroups():
    """For each mounted hierarchy, the folder of this process's cgroup. The key names the controllers, and is empty for cgroup v2."""
    mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
    found = {}
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for _, mount_point, kind, options, *_ in mounts:
            if (kind == "cgroup" and set(controllers.split(",")) <= set(options.split(","))) or (kind == "cgroup2" and not controllers):
                found.setdefault(controllers, pathlib.Path(mount_point + path))
    return found


def mount_cgroups(hierarchies):
    if list(hierarchies) == [""]:
        return "mount -t cgroup2 none /sys/fs/cgroup"
    commands = ["mount -t tmpfs none /sys/fs/cgroup"]
    for controllers in hierarchies:
        folder = f"/sys/fs/cgroup/{controllers.removeprefix('name=') or 'unified'}"
        commands += [f"mkdir {folder}", f"mount -t {f'cgroup -o {controllers}' if controllers else 'cgroup2'} none {folder}"]
    return "; ".join(commands)


def remove_cgroup(cgroup):
    def is_gone():
        for folder, _, _ in os.walk(cgroup, topdown=False):
            with contextlib.suppress(OSError):  # it is busy until its last process has ended
                os.rmdir(folder)
        return not cgroup.exists()
    wait_until(f"{cgroup} is empty", is_gone, 120, 0.1)


class Daemon(Process):
    is_hayward = False

    def __init__(self, name, folder, arguments):
        super().__init__(name, folder)
        self.arguments = [str(argument) for argument in arguments]

    def command(self):
        return self.arguments


class Sandbox(contextlib.ExitStack):
    """Leaving the `with` block ends all processes inside. What they write to /var/lib, /var/log and /opt is below `folder`.
    `programs` are folders for the PATH."""

    def __init__(self, folder, programs=(), only_cgroup_v2=False):
        super().__init__()
        self.folder, self.logs, self.only_cgroup_v2 = folder, folder / "logs", only_cgroup_v2
        self.clean_environment = ["env", "-i", f"PATH={':'.join(map(str, [*programs, SYSTEM_PATH]))}", f"HOME={folder}", "LANG=C.UTF-8"]
        self.cgroups, self.daemons = {}, []

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self._make_cgroups()
            self._start_first_process()
            on_failure.pop_all()
        return self

    def _make_cgroups(self):
        for controllers, parent in own_cgroups().items():
            cgroup = self.cgroups[controllers] = parent / f"hayward-sandbox-{os.getpid()}"
            cgroup.mkdir()
            self.callback(remove_cgroup, cgroup)
            if "cpuset" in controllers.split(","):
                for name in ("cpuset.cpus", "cpuset.mems"):
                    (cgroup / name).write_text((parent / name).read_text())
            if "cpu" in controllers.split(","):
                (cgroup / "cpu.shares").write_text(str(CPU_SHARES))

    def _start_first_process(self):
        first = Daemon("sandbox", self.logs, [
            *self._in_cgroups(self.cgroups), *self.clean_environment, "unshare", "-nmpuiC", "--fork", "--kill-child", "--mount-proc",
            downloads.debian_tools() / "usr/bin/tini", "--", "sh", "-ec", SET_UP, "sh", self.folder,
            mount_cgroups([""] if self.only_cgroup_v2 else self.cgroups)])
        self.callback(self._end, first.start(stdin=subprocess.PIPE, start_new_session=True))
        first.wait_for_log("the sandbox is ready")
        self.pid, = children_of(first.process.pid)

    def _end(self, first):
        first.process.stdin.close()  # process 1 ends, and the kernel kills all others
        with contextlib.suppress(subprocess.TimeoutExpired):
            first.process.wait(60)
        for daemon in [first, *self.daemons]:
            daemon.kill()

    def _in_cgroups(self, hierarchies):
        script = self.folder / f"enter-{len(hierarchies)}-cgroups"  # a file keeps the commands in messages short
        if not script.exists():
            script.write_text("".join(f"echo $$ > '{self.cgroups[name]}/cgroup.procs'\n" for name in hierarchies) + 'exec "$@"\n')
        return ["sh", "-e", str(script)]

    def inside(self, pid=None):
        """The arguments before a command that runs in the sandbox, or in the namespaces of the process `pid` there."""
        # In cgroup v2, a cgroup whose children have controllers cannot have processes. So a guest's cgroup is left to the guest.
        hierarchies = [name for name in self.cgroups if name or not pid]
        return [*self._in_cgroups(hierarchies), *self.clean_environment, "nsenter", f"--target={pid or self.pid}", "--all"]

    def enter_network(self):
        """Moves the calling thread into the sandbox's network, for good."""
        with open(f"/proc/{self.pid}/ns/net") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "cannot enter the sandbox's network namespace")

    def run(self, *command, timeout=600, **options):
        return run(*self.inside(), *command, timeout=timeout, **options)

    def start(self, name, *command):
        self.daemons.append(Daemon(name, self.logs, [*self.inside(), *command]).start())
        return self.daemons[-1]

    def wait_until(self, what, condition, timeout=300, interval=0.5):
        """Fails at once if a daemon has ended."""
        def holds():
            for daemon in self.daemons:
                assert daemon.alive(), f"{daemon.name} has ended:\n{daemon.log()[-3000:]}"
            return condition()
        return wait_until(f"{what}; see {self.logs}", holds, timeout, interval)

    def succeeds(self, *command):
        return subprocess.run([*self.inside(), *map(str, command)], capture_output=True, timeout=600).returncode == 0


def children_of(pid):
    return [int(child) for child in subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True).stdout.split()]
