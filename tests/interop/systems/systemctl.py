#!/usr/bin/env python3
"""Replaces systemctl where systemd does not run. It starts and stops the services of the Debian package as their unit files
say, and waits for their notifications. test_package.py installs it into a copy of the system."""
import os
import pathlib
import pwd
import select
import shlex
import signal
import socket
import string
import subprocess
import sys
import time

command, *names = [argument.removesuffix(".service") for argument in sys.argv[1:] if not argument.startswith("-")]
for other in names[1:]:
    subprocess.run([sys.argv[0], command, other], check=True)
NAME = names[0] if names else "hayward"
UNIT = pathlib.Path(f"/usr/lib/systemd/system/{NAME}.service")
WANTED = pathlib.Path(f"/etc/systemd/system/multi-user.target.wants/{NAME}.service")
PID = pathlib.Path(f"/run/{NAME}.pid")
ENDS = pathlib.Path("/run/ended-services")
LOG = open(f"/var/log/{NAME}.log", "a")


def settings(file=UNIT):
    return dict(line.split("=", 1) for line in file.read_text().splitlines() if "=" in line and not line.startswith("#"))


def active():
    return PID.exists() and pathlib.Path("/proc", PID.read_text()).exists()


def supervise(arguments, **options):
    """Starts a service below a process that waits for it, and adds its exit code to ENDS. Returns the id of the service."""
    ours, theirs = os.pipe()
    if os.fork() == 0:
        os.setsid()
        for stream in range(3):
            os.dup2(LOG.fileno(), stream)
        service = subprocess.Popen(arguments, stdin=subprocess.DEVNULL, **options)
        os.write(theirs, str(service.pid).encode())
        os.closerange(3, 1024)
        end = os.waitid(os.P_PID, service.pid, os.WEXITED | os.WNOWAIT)  # it counts as active until the line is written
        with ENDS.open("a") as file:
            print(NAME, end.si_status if end.si_code == os.CLD_EXITED else -end.si_status, file=file)
        service.wait()
        os._exit(0)
    os.close(theirs)
    return int(os.read(ours, 100))


def start():
    unit = settings()
    user = pwd.getpwnam(unit["User"])
    state = pathlib.Path("/var/lib", unit["StateDirectory"])
    state.mkdir(exist_ok=True)
    os.chown(state, user.pw_uid, user.pw_gid)
    notified = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notified.bind("\0hayward-test")
    options = {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": [], "stdout": LOG, "stderr": LOG, "start_new_session": True}
    if unit["Type"] == "exec":
        variables = settings(pathlib.Path(unit["EnvironmentFile"]))
        arguments = [string.Template(argument).substitute(variables) for argument in shlex.split(unit["ExecStart"])]
        PID.write_text(str(supervise(arguments, **options, env=variables)))
        return
    pid = supervise(shlex.split(unit["ExecStart"]), **options, env={
        **os.environ, "NOTIFY_SOCKET": "@hayward-test", "WATCHDOG_USEC": "200000"})
    while not select.select([notified], [], [], 0.05)[0]:
        if not os.path.exists(f"/proc/{pid}"):
            sys.exit(f"hayward.service ended with code {ENDS.read_text().split()[-1]}")
    assert notified.recv(100) == b"READY=1"
    for _ in range(3):
        assert notified.recv(100) == b"WATCHDOG=1"
    PID.write_text(str(pid))


def stop():
    if active():
        os.kill(int(PID.read_text()), signal.SIGTERM)
    while active():
        time.sleep(0.01)


if command == "try-restart" and active():
    command = "restart"
if command in ("stop", "restart"):
    stop()
if command in ("start", "restart") or "--now" in sys.argv:
    start()
if command in ("preset", "enable"):
    WANTED.parent.mkdir(parents=True, exist_ok=True)
    WANTED.symlink_to(UNIT)
if command == "is-enabled":
    if not WANTED.is_symlink():
        sys.exit(1)
    print("enabled")
if command == "is-active":
    sys.exit(0 if active() else 3)
