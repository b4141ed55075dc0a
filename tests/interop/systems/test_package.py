"""Installs, upgrades, removes and purges the Debian package in a copy of this system's root. The copy is an overlay in
a separate mount namespace, so the machine itself does not change."""
import os
import pathlib
import subprocess
import warnings

import pytest

from tests.harness import links
from tests.harness.processes import HAYWARD, ROOT

# This script runs in its own mount, network and process namespaces.
# Its arguments: a folder, the package, a newer version of it, and systemctl.py.
SCRIPT = r"""
set -eu
folder=$1
ip link set lo up
mount -t tmpfs none "$folder"
mkdir "$folder/new" "$folder/work" "$folder/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$folder/new,workdir=$folder/work" "$folder/root"
cp "$2" "$folder/root/old.deb"
cp "$3" "$folder/root/new.deb"
cp "$4" "$folder/root/usr/bin/systemctl.new"
chmod 755 "$folder/root/usr/bin/systemctl.new"
mv "$folder/root/usr/bin/systemctl.new" "$folder/root/usr/bin/systemctl"
rm -f "$folder/root/usr/sbin/policy-rc.d"
rm -f "$folder/root/var/lib/man-db/auto-update"  # indexing all man pages of the machine takes minutes
mount -t proc none "$folder/root/proc"
mount -t tmpfs none "$folder/root/run"
mount --bind /dev "$folder/root/dev"
mkdir -p "$folder/root/run/systemd/system"
chroot "$folder/root" /bin/sh -eux <<'INSIDE'
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
# A new disk is mounted for the metadata.
mkdir -p /var/lib/hayward/lost+found
dpkg -i /old.deb
trap 'cat /var/log/hayward*.log' EXIT
if systemctl is-enabled hayward || systemctl is-active hayward; then exit 1; fi
rmdir /var/lib/hayward/lost+found
runuser -u hayward -- hayward format -t $(hayward random-uuid) -c /etc/hayward/server.properties --standalone
systemctl enable --now hayward
hayward status --timeout-ms 60000 > /status
grep "Hayward" /status
livez="import urllib.request as web; web.urlopen('http://127.0.0.1:9404/livez')"
timeout 60 sh -c 'until python3 -c "$0"; do sleep 0.2; done' "$livez"
first=$(cat /run/hayward.pid)
test "$(stat -c %U /proc/$first)" = hayward
test "$(stat -c %U:%a /etc/hayward/server.properties)" = root:640
id=$(grep cluster.id /var/lib/hayward/meta.properties)
echo "# changed by the administrator" >> /etc/hayward/server.properties

# The backup is off, and copies no cluster that the administrator has not named.
if systemctl is-enabled hayward-backup || systemctl is-active hayward-backup; then exit 1; fi
systemctl start hayward-backup
timeout 60 sh -c 'until grep "controller: expected host:port" /var/log/hayward-backup.log; do sleep 0.1; done'
sed -i 's/^HAYWARD_CONTROLLER=/&127.0.0.1:9093/' /etc/default/hayward-backup
systemctl enable --now hayward-backup
timeout 60 sh -c 'until grep "backup is complete" /var/log/hayward-backup.log; do sleep 0.1; done'
python3 -c "import urllib.request as web; print(web.urlopen('http://127.0.0.1:9405/metrics').read())" | grep hayward_backup_lag_seconds
backup=$(cat /run/hayward-backup.pid)
test "$(stat -c %U /proc/$backup)" = hayward

dpkg -i /new.deb
systemctl is-active hayward-backup
test "$(cat /run/hayward-backup.pid)" != "$backup"
hayward status --timeout-ms 60000
test "$(cat /run/hayward.pid)" != "$first"
grep -c " stopped" /var/log/hayward.log
test "$(grep cluster.id /var/lib/hayward/meta.properties)" = "$id"
grep "by the administrator" /etc/hayward/server.properties

# The administrator has stopped the service.
systemctl stop hayward
dpkg -i /new.deb
if systemctl is-active hayward; then exit 1; fi

# The disk with the metadata is not mounted.
mount -t tmpfs none /var/lib/hayward
if systemctl start hayward; then exit 1; fi
grep "mount its disk" /var/log/hayward.log
test -z "$(ls /var/lib/hayward)"
chown hayward /var/lib/hayward
runuser -u hayward -- hayward recover -c /etc/hayward/server.properties --from /var/lib/hayward-backup --without-brokers all --yes
test "$(grep cluster.id /var/lib/hayward/meta.properties)" = "$id"
systemctl is-active hayward-backup
umount /var/lib/hayward

# The administrator has deleted the configuration.
mv /etc/hayward/server.properties /kept
dpkg -i /new.deb
test ! -e /etc/hayward/server.properties
mv /kept /etc/hayward/server.properties
systemctl start hayward
test "$(grep cluster.id /var/lib/hayward/meta.properties)" = "$id"

dpkg -r hayward
dpkg -i /new.deb
hayward status --timeout-ms 60000
systemctl is-active hayward-backup

dpkg -r hayward
if systemctl is-active hayward-backup; then exit 1; fi
test ! -e /proc/$(cat /run/hayward.pid)
test ! -e /usr/bin/hayward
test -e /etc/hayward/server.properties
dpkg -P hayward
test ! -e /etc/hayward/server.properties
test -e /var/lib/hayward/meta.properties
test -e /var/lib/hayward-backup/backup.properties
if systemctl is-enabled hayward || systemctl is-enabled hayward-backup; then exit 1; fi

# No systemd runs, as in a machine image.
rm -r /run/systemd/system /var/lib/hayward
dpkg -i /new.deb
test "$(stat -c %U:%a /var/lib/hayward)" = hayward:750
if systemctl is-enabled hayward; then exit 1; fi

# Only the two starts that had to be refused have failed.
test "$(grep -v ' 0$' /run/ended-services | xargs)" = "hayward-backup 2 hayward 3"
INSIDE
"""


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    folder = tmp_path_factory.mktemp("package")
    done = subprocess.run(["cpack", "--config", str(HAYWARD.parent / "CPackConfig.cmake"), "-B", str(folder)], capture_output=True,
                          text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
    return next(folder.glob("hayward_*.deb"))


@pytest.mark.slow
def test_the_package_has_its_files_and_dependencies(package):
    files = subprocess.run(["dpkg-deb", "-c", package], check=True, capture_output=True, text=True).stdout
    for name in ("/usr/bin/hayward", "/usr/lib/hayward/launcher/bin/kafka-storage.sh -> ", "/usr/share/hayward/server.properties",
                 "/usr/lib/systemd/system/hayward.service", "/usr/share/doc/hayward/copyright", "/usr/share/man/man1/hayward.1.gz",
                 "/usr/share/bash-completion/completions/hayward", "/usr/lib/hayward/libfmt.so", "/usr/share/doc/hayward/licenses/VERSIONS",
                 "/usr/share/hayward/hayward.jar", "/usr/lib/hayward/launcher/bin/java -> ../../../../bin/hayward",
                 "/usr/lib/hayward/combined/combined-mode", "/usr/lib/hayward/combined/bin/java -> ../../../../bin/hayward"):
        assert name in files, files
    assert "/usr/bin/kafka" not in files and "/man1/kafka" not in files, "these would hide Kafka's own"
    depends = subprocess.run(["dpkg-deb", "-f", package, "Depends"], check=True, capture_output=True, text=True).stdout
    assert "libc6 (" in depends and "libssl3" in depends and "adduser" in depends, depends
    in_debian_12_and_13 = {"adduser", "init-system-helpers", "libc6", "libgcc-s1", "libstdc++6", "libssl3", "libmicrohttpd12", "libpcre2-8-0",
                           "liburing2"}
    assert {each.split()[0] for each in depends.split(",")} <= in_debian_12_and_13, "see packaging/debian_files.py"
    assert "libssl" not in files and "libcrypto" not in files
    recommends = subprocess.run(["dpkg-deb", "-f", package, "Recommends"], check=True, capture_output=True, text=True).stdout
    assert "libcurl4" in recommends and "libgssapi-krb5-2" in recommends, recommends


@pytest.mark.slow
def test_lintian_has_no_error_and_no_warning(package):
    done = subprocess.run(["lintian", "--fail-on", "error,warning", package], capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow
def test_the_links_of_the_installed_manual_work(package, tmp_path):
    subprocess.run(["dpkg-deb", "-x", package, tmp_path], check=True)
    assert links.faults_of_installed_manual(tmp_path / "usr/share/doc/hayward") == []


@pytest.mark.slow
def test_systemd_accepts_the_units(package, tmp_path):
    subprocess.run(["dpkg-deb", "-x", package, tmp_path], check=True)
    units = list(tmp_path.glob("usr/lib/systemd/system/*.service"))
    for unit in units:
        unit.write_text(unit.read_text().replace("/usr/bin/hayward", str(HAYWARD)))
    done = subprocess.run(["systemd-analyze", "verify", *units], capture_output=True, text=True, timeout=120)
    assert len(units) == 2 and done.returncode == 0 and "hayward" not in done.stderr, done


@pytest.mark.slow
def test_install_upgrade_and_remove(package, tmp_path):
    unpacked, newer = tmp_path / "unpacked", tmp_path / "newer.deb"
    subprocess.run(["dpkg-deb", "-R", package, unpacked], check=True)
    control = unpacked / "DEBIAN/control"
    version = next(line for line in control.read_text().splitlines() if line.startswith("Version: "))
    control.write_text(control.read_text().replace(version, version + "+next"))
    with (unpacked / "usr/share/hayward/server.properties").open("a") as settings:
        settings.write("# A change of this file must not stop the upgrade.\n")
    subprocess.run(["dpkg-deb", "-Znone", "-b", unpacked, newer], check=True, capture_output=True)
    root = pathlib.Path(tmp_path, "root")
    root.mkdir()
    allowed = os.geteuid() == 0 and subprocess.run(["unshare", "-mnp", "--fork", "true"]).returncode == 0
    if not allowed:
        message = "THE INSTALLATION OF THE DEBIAN PACKAGE IS NOT TESTED: this needs root and the permission to mount"
        warnings.warn(message)
        pytest.skip(message)
    done = subprocess.run(["unshare", "-mnp", "--fork", "--kill-child", "sh", "-c", SCRIPT, "sh", root, package, newer,
                           ROOT / "tests/interop/systems/systemctl.py"], capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-6000:]
