"""Runs Hayward on Debian's own kernels, in an emulated machine without a network. What wakes a thread that waits for an io_uring, and how the kernel
counts that wait, differs between releases. So each series is tested with its oldest kernel, which has the fewest backports."""
import platform
import re
import shutil

import pytest

from tests.harness.other_systems import cached, run
from tests.harness.processes import CLUSTER_ID, HAYWARD, write_properties

pytestmark = [pytest.mark.long, pytest.mark.may_skip("only on x86-64, and only the kernels that this Debian offers"),
              pytest.mark.skipif(platform.machine() != "x86_64", reason="LEFT OUT: only on x86-64")]
SETTINGS = {"process.roles": "controller", "node.id": 1, "listeners": "CONTROLLER://127.0.0.1:9093", "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": "127.0.0.1:9093", "log.dirs": "/tmp/data", "hayward.io.backend": "io_uring"}
INIT = f"""#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc; mount -t devtmpfs dev /dev; mount -t sysfs sys /sys; ip link set lo up
test_ring --gtest_filter='*/uring*:CreateUring.*' --gtest_brief=1; echo "exit code $?"
hayward format -t {CLUSTER_ID} -c /server.properties --standalone
hayward run -c /server.properties > /log 2>&1 &
hayward quorum status --wait 60s; echo "exit code $?"
hayward load --brokers 20 --observers 5 --rate 100 --duration 3 --quiet; echo "exit code $?"
head -1 /proc/stat; sleep 5; head -1 /proc/stat
kill $!; wait $!; echo "exit code $?"
poweroff -f
"""


def oldest_kernel(series):
    names = run("apt-cache", "pkgnames", f"linux-image-{series}.").split()
    names = [name for name in names if name.endswith("-cloud-amd64")]
    if not names:
        pytest.skip(f"LEFT OUT: this Debian offers no kernel {series}")
    name = min(names, key=lambda name: [int(number) for number in re.findall(r"\d+", name)])

    def download(folder):
        folder.mkdir()
        run("sh", "-ec", 'apt-get download "$0"; dpkg-deb --fsys-tarfile *.deb | tar -x ./boot; rm *.deb', name, cwd=folder)
    return next(cached(name, download).glob("boot/vmlinuz-*"))


@pytest.fixture(scope="module")
def initramfs(tmp_path_factory):
    root = tmp_path_factory.mktemp("machine") / "root"
    for name in ("bin", "dev", "proc", "sys", "tmp"):
        (root / name).mkdir(parents=True)
    for program in (shutil.which("busybox"), HAYWARD, next(HAYWARD.parent.glob("tests/**/test_ring"))):
        shutil.copy(program, root / "bin")
        run("sh", "-ec", 'ldd "$0" | grep -o "/[^ ]*" | xargs -r cp --dereference --parents -t .', program, cwd=root)
    write_properties(root / "server.properties", SETTINGS)
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)
    run("sh", "-ec", "find . | busybox cpio -o -H newc > ../initramfs", cwd=root)
    return root.parent / "initramfs"


@pytest.mark.parametrize("series", ["6.1", "6.12"])
def test_a_controller_serves_and_then_is_idle(initramfs, series):
    told = run("qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-smp", 2, "-m", 1024, "-nic", "none", "-nographic", "-no-reboot",
               "-kernel", oldest_kernel(series), "-initrd", initramfs, "-append", "console=ttyS0 quiet panic=-1",
               input="", errors="replace", timeout=900)
    assert re.findall(r"exit code (\d+)", told) == ["0"] * 4, told
    before, after = ([int(ticks) for ticks in line.split()] for line in re.findall(r"^cpu +([\d ]+)", told, re.M))
    user, _, system, idle, iowait = (late - early for early, late in zip(before[:5], after))
    assert iowait == 0 and idle > user + system, told
