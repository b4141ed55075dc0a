"""The Debian package under a real systemd. Each test boots a new system. test_package.py has more cases, with a stand-in."""
import re
import shutil
import sys

import pytest

from tests.harness import last_release
from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD, ROOT
from tests.harness.real_platforms import sandbox, systemd_machine
from tests.harness.recovery_guide import script_of

pytestmark = pytest.mark.long
CLUSTER_ID = "grep cluster.id /var/lib/hayward/meta.properties"
DATA = "/var/lib/hayward"
OFF, ON = ("disabled", "inactive"), ("enabled", "active")
OWN_UNIT = """[Service]
User=daemon
ExecStart=/usr/bin/kafka-server-start.sh /etc/hayward/server.properties
"""


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    """A folder with old.deb and new.deb, which differ only in their version."""
    if missing := sandbox.what_is_missing():
        pytest.skip(f"LEFT OUT: {missing}")
    scratch, folder = tmp_path_factory.mktemp("cpack"), tmp_path_factory.mktemp("packages")
    run("cpack", "--config", HAYWARD.parent / "CPackConfig.cmake", "-B", scratch)
    shutil.move(next(scratch.glob("hayward_*.deb")), folder / "old.deb")
    run("dpkg-deb", "-R", folder / "old.deb", scratch / "unpacked")
    control = scratch / "unpacked/DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: .*", r"\g<0>+next", control.read_text()))
    run("dpkg-deb", "-Znone", "-b", scratch / "unpacked", folder / "new.deb")
    return folder


@pytest.fixture
def fresh(packages, tmp_path):
    """A system that has only the files of the packages."""
    with systemd_machine.booted(tmp_path) as machine:
        shutil.copytree(packages, machine.root / "packages")
        yield machine
    shutil.rmtree(machine.root)


@pytest.fixture
def machine(fresh):
    """A system on which the package has been installed, and its service started as the manual says."""
    fresh.run("dpkg -i /packages/old.deb")
    fresh.run(script_of("Debian package", 1, "installing.md"))
    return fresh


@pytest.fixture
def released(fresh):
    """A system with the package of the last release, which starts a cluster by itself."""
    shutil.copy(last_release.files() / "hayward.deb", fresh.root / "release.deb")
    fresh.run("dpkg -i /release.deb")
    serving_pid(fresh)
    return fresh


def state(machine, unit="hayward"):
    return machine.show(unit, "UnitFileState"), machine.show(unit, "ActiveState")


def serving_pid(machine, unit="hayward"):
    """Waits until the controller leads."""
    machine.wait_until("the controller is ready", lambda: machine.attempt("curl -f http://127.0.0.1:9404/readyz").returncode == 0)
    assert machine.show(unit, "ActiveState") == "active"
    return machine.show(unit, "MainPID")


def wait_for_restart(machine):
    machine.wait_until("systemd has restarted the service",
                       lambda: machine.show("hayward", "NRestarts") != "0" and machine.show("hayward", "ActiveState") == "active")


def start_backup(machine):
    machine.run("sed -i 's/^HAYWARD_CONTROLLER=/&127.0.0.1:9093/' /etc/default/hayward-backup; systemctl enable --now hayward-backup")
    machine.wait_until("the backup is complete", lambda: "backup is complete" in machine.journal("hayward-backup"))


def test_the_package_starts_nothing_and_hides_no_script_of_kafka(fresh):
    fresh.run("install -D /bin/true /opt/kafka/bin/kafka-server-start.sh")
    for step in ("dpkg -i /packages/old.deb", "dpkg -i /packages/new.deb", "dpkg -r hayward; dpkg -i /packages/new.deb",
                 "dpkg -P hayward; dpkg -i /packages/new.deb"):
        fresh.run(step)
        assert state(fresh) == state(fresh, "hayward-backup") == OFF, step
        assert fresh.run(f"ls -A {DATA}") == "", step
        assert fresh.run("PATH=$PATH:/opt/kafka/bin; command -v kafka-server-start.sh") == "/opt/kafka/bin/kafka-server-start.sh"


def test_the_installation_leaves_a_controller_and_its_files_alone(fresh):
    """The administrator has used the package's names for the unit, the configuration and the directory."""
    (fresh.root / "etc/systemd/system/hayward.service").write_text(OWN_UNIT.replace("/usr/bin", "/opt/own/usr/lib/hayward/launcher/bin"))
    fresh.run(f"""dpkg-deb -x /packages/old.deb /opt/own; echo /opt/own/usr/lib/hayward > /etc/ld.so.conf.d/own.conf; ldconfig
                  install -D -o daemon -m 600 /opt/own/usr/share/hayward/server.properties /etc/hayward/server.properties
                  /opt/own/usr/bin/hayward format -t $(/opt/own/usr/bin/hayward random-uuid) -c /etc/hayward/server.properties --standalone
                  chown -R daemon {DATA}; systemctl start hayward""")
    first = serving_pid(fresh)
    fresh.run("dpkg -i /packages/old.deb")
    assert serving_pid(fresh) == first
    assert fresh.run(f"stat -c %U {DATA} /etc/hayward/server.properties").split() == ["daemon", "daemon"]


def test_the_steps_of_the_manual_start_a_confined_controller(machine):
    status = machine.run(f"cat /proc/{serving_pid(machine)}/status")
    assert re.search(rf"Uid:\s+{machine.run('id -u hayward')}\s", status) and re.search(r"Seccomp:\s+2", status), status
    assert "Hayward" in machine.run("hayward status --timeout-ms 60000")
    assert "io_uring" in machine.journal("hayward") and "epoll" not in machine.journal("hayward"), "the filter allows io_uring"
    assert state(machine) == ON and state(machine, "hayward-backup") == OFF


def test_the_services_run_if_an_old_systemd_does_not_know_new_system_calls(machine):
    """This imitates RHEL 8. With RestrictNamespaces, a newer systemd has an answer of its own for clone3."""
    for unit in ("hayward", "hayward-backup"):
        folder = machine.root / f"etc/systemd/system/{unit}.service.d"
        folder.mkdir()
        (folder / "old.conf").write_text("[Service]\nRestrictNamespaces=no\n"
                                         "SystemCallFilter=~clone3 close_range epoll_pwait2 faccessat2 io_uring_setup openat2 pidfd_open rseq\n")
    machine.run("systemctl daemon-reload; systemctl restart hayward")
    serving_pid(machine)
    start_backup(machine)
    assert "epoll" in machine.journal("hayward") and machine.show("hayward", "NRestarts") == "0"


def test_a_start_ends_when_the_controller_listens_or_has_refused(machine):
    first_id = machine.run(CLUSTER_ID)
    machine.run("systemctl stop hayward")
    assert machine.show("hayward", "Result") == "success"
    machine.run("rm -r /var/lib/hayward/*")
    assert machine.attempt("systemctl start hayward").returncode != 0
    assert "mount its disk" in machine.journal("hayward")
    machine.run("systemctl stop hayward")
    machine.run("sudo -u hayward hayward format -t $(hayward random-uuid) -c /etc/hayward/server.properties --standalone")
    machine.run("systemctl start hayward; bash -c ': < /dev/tcp/127.0.0.1/9093'")
    serving_pid(machine)
    assert machine.run(CLUSTER_ID) != first_id


def test_a_killed_controller_is_restarted(machine):
    first = serving_pid(machine)
    machine.run("systemctl kill --signal=KILL hayward")
    wait_for_restart(machine)
    assert serving_pid(machine) != first


def test_the_watchdog_restarts_only_a_controller_that_hangs(machine):
    first = serving_pid(machine)
    begun = int(machine.show("hayward", "ActiveEnterTimestampMonotonic"))
    machine.wait_until("the controller has notified the watchdog after its first period",
                       lambda: int(machine.show("hayward", "WatchdogTimestampMonotonic")) > begun + 60_000_000)
    assert serving_pid(machine) == first
    machine.run("systemctl kill --signal=STOP hayward")
    wait_for_restart(machine)
    assert "Watchdog timeout" in machine.journal("hayward")
    assert serving_pid(machine) != first


def test_an_upgrade_restarts_the_services_that_run(machine):
    start_backup(machine)
    controller, backup, cluster_id = serving_pid(machine), machine.show("hayward-backup", "MainPID"), machine.run(CLUSTER_ID)
    machine.run("dpkg -i /packages/new.deb")
    assert serving_pid(machine) != controller and machine.run(CLUSTER_ID) == cluster_id
    assert machine.show("hayward-backup", "MainPID") not in ("0", backup)
    assert "Failed with result" not in machine.journal("hayward") + machine.journal("hayward-backup")
    machine.run("systemctl stop hayward; dpkg -i /packages/new.deb")
    assert state(machine) == ("enabled", "inactive")


def test_the_package_of_the_last_release_is_upgraded(released):
    machine = released
    start_backup(machine)
    machine.run("echo '# changed by the administrator' >> /etc/hayward/server.properties")
    machine.run("hayward load --controller 127.0.0.1:9093 --phases register --brokers 3 --quiet")
    cluster_id, backup = machine.run(CLUSTER_ID), machine.show("hayward-backup", "MainPID")
    assert f"Hayward {last_release.VERSION}, up" in machine.run("hayward status --timeout-ms 60000")
    registered = machine.run(f"hayward inspect --type RegisterBrokerRecord {DATA} | grep RegisterBrokerRecord")
    machine.run("apt-get install -y /packages/old.deb")
    serving_pid(machine)
    assert f"Hayward {run(HAYWARD, 'version').strip()}, up" in machine.run("hayward status --timeout-ms 60000")
    assert machine.run(f"hayward inspect --type RegisterBrokerRecord {DATA} | grep RegisterBrokerRecord") == registered
    assert machine.run(CLUSTER_ID) == cluster_id and "by the administrator" in machine.run("cat /etc/hayward/server.properties")
    machine.wait_until("the new backup continues the old copy", lambda: machine.journal("hayward-backup").count("backup is complete") > 1)
    assert machine.show("hayward-backup", "MainPID") not in ("0", backup)
    assert "Failed with result" not in machine.journal("hayward") + machine.journal("hayward-backup")
    assert state(machine) == state(machine, "hayward-backup") == ON
    assert machine.run("find /usr/bin /usr/share/man -name 'kafka*'") == ""
    machine.run("dpkg -P hayward")
    assert machine.run("find /etc /usr -name 'hayward*'") == ""


@pytest.mark.parametrize("before, after", [
    ("systemctl disable --now hayward", OFF), ("systemctl disable hayward", ("disabled", "active")),
    ("systemctl stop hayward", ("enabled", "inactive")), ("systemctl mask --now hayward", ("masked", "inactive")),
    ("dpkg -r hayward", ON), ("systemctl disable hayward; dpkg -r hayward", OFF)])
def test_an_upgrade_from_the_last_release_keeps_the_choice_of_the_administrator(released, before, after):
    released.run(f"{before}; dpkg -i /packages/old.deb")
    assert state(released) == after and state(released, "hayward-backup") == OFF


def test_a_unit_that_calls_the_start_script_of_the_last_release_needs_only_its_new_path(released):
    unit = released.root / "etc/systemd/system/kafka.service"
    unit.write_text(OWN_UNIT)
    released.run(f"systemctl disable --now hayward; chown -R daemon {DATA} /etc/hayward; systemctl start kafka")
    first, cluster_id = serving_pid(released, "kafka"), released.run(CLUSTER_ID)
    released.run("dpkg -i /packages/old.deb")
    assert serving_pid(released, "kafka") == first
    unit.write_text(OWN_UNIT.replace("/usr/bin", "/usr/lib/hayward/launcher/bin"))
    released.run("systemctl daemon-reload; /usr/lib/hayward/launcher/bin/kafka-server-stop.sh; systemctl restart kafka")
    assert serving_pid(released, "kafka") != first and released.run(CLUSTER_ID) == cluster_id


def test_a_crash_is_in_the_journal_and_the_controller_is_restarted(machine):
    first = serving_pid(machine)
    machine.run("systemctl kill --signal=SEGV hayward")
    wait_for_restart(machine)
    assert serving_pid(machine) != first
    assert re.search(r"crashed: SIGSEGV.*\n(.*\n)*.*#\d+ hayward\+0x(.*\n)*.*status=11/SEGV", machine.journal("hayward"))


def test_the_backup_service_can_restore_the_controller(machine):
    machine.attempt("systemctl start hayward-backup")
    machine.wait_until("the backup has refused to start without controllers", lambda: machine.show("hayward-backup", "ActiveState") == "failed")
    assert machine.show("hayward-backup", "ExecMainStatus") == "2"
    start_backup(machine)
    assert "hayward_backup_lag_seconds" in machine.run("curl -f http://127.0.0.1:9405/metrics")
    cluster_id = machine.run(CLUSTER_ID)
    machine.run("systemctl stop hayward; rm -r /var/lib/hayward/*")
    machine.run("sudo -u hayward hayward recover -c /etc/hayward/server.properties --from /var/lib/hayward-backup --without-brokers all --yes")
    machine.run("systemctl start hayward")
    serving_pid(machine)
    assert machine.run(CLUSTER_ID) == cluster_id and machine.show("hayward-backup", "ActiveState") == "active"


def test_a_removal_stops_the_services_and_keeps_the_metadata(machine):
    start_backup(machine)
    pids, cluster_id = (serving_pid(machine), machine.show("hayward-backup", "MainPID")), machine.run(CLUSTER_ID)
    machine.run("dpkg -r hayward")
    assert not set(pids) & set(machine.run("ls /proc").split())
    machine.run("dpkg -i /packages/new.deb")
    serving_pid(machine)
    assert state(machine) == state(machine, "hayward-backup") == ON
    machine.run("dpkg -P hayward")
    assert machine.run("find /etc /usr -name 'hayward*'") == ""
    assert machine.run(CLUSTER_ID) == cluster_id and (machine.root / "var/lib/hayward-backup/backup.properties").exists()
    machine.run("dpkg -i /packages/new.deb")
    assert state(machine) == state(machine, "hayward-backup") == OFF
    machine.run("systemctl start hayward")
    serving_pid(machine)
    assert machine.run(CLUSTER_ID) == cluster_id


def check_the_man_page_and_the_completion(machine):
    """The shells must find the completion by themselves, as they do when a user presses Tab."""
    assert "controller for Apache Kafka clusters" in machine.run("sudo -u nobody man hayward")
    bash = ". /usr/share/bash-completion/bash_completion; _completion_loader hayward; COMP_WORDS=(hayward quo); COMP_CWORD=1; _hayward"
    assert machine.run(f"sudo -u nobody bash -c '{bash}; echo $COMPREPLY'") == "quorum"
    assert machine.run("sudo -u nobody zsh -c 'autoload compinit; compinit -D; echo $_comps[hayward]'") == "_hayward"


def uninstall_the_archive(machine):
    """The first two blocks leave the data, and the third leaves nothing."""
    pids, cluster_id = {serving_pid(machine), machine.show("hayward-backup", "MainPID")}, machine.run(CLUSTER_ID)
    find_remains = "find /etc /opt /usr /var/lib -name '*hayward*' -prune"
    for block in range(2):
        machine.run(script_of("Uninstall", block, "installing.md"))
    assert not pids & set(machine.run("ls /proc").split())
    assert machine.show("hayward", "LoadState") == machine.show("hayward-backup", "LoadState") == "not-found"
    assert set(machine.run(find_remains).split()) == {"/etc/hayward", DATA, "/var/lib/hayward-backup"}
    assert machine.run(CLUSTER_ID) == cluster_id
    machine.run(script_of("Uninstall", 2, "installing.md"))
    assert machine.run(find_remains) == "" and "hayward" not in machine.run("cat /etc/passwd /etc/group")


def test_the_archive_runs_as_a_service_and_is_uninstalled_by_the_steps_of_the_manual(tmp_path):
    if missing := sandbox.what_is_missing():
        pytest.skip(f"LEFT OUT: {missing}")
    with systemd_machine.booted(tmp_path) as machine:
        run(sys.executable, ROOT / "packaging/build_archive.py", "--program", HAYWARD, "--output", machine.root / "root")
        shutil.copy(ROOT / "packaging/debian/server.properties", machine.root / "root")
        machine.run("cd /root\n" + script_of("Archive", 0, "installing.md"))
        check_the_man_page_and_the_completion(machine)
        for block in range(4):
            told = machine.run("cd /root\n" + script_of("Run the archive under systemd", block, "installing.md"))
        print(told)
        first = serving_pid(machine)
        assert machine.run(CLUSTER_ID).partition("=")[2] in told
        assert "/opt/hayward/lib/libc.so" in machine.run(f"cat /proc/{first}/maps")
        start_backup(machine)
        machine.run("systemctl kill --signal=KILL hayward")
        wait_for_restart(machine)
        assert serving_pid(machine) != first
        uninstall_the_archive(machine)
    shutil.rmtree(machine.root)
