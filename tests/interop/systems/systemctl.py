#!/usr/bin/env python3
"""Replaces systemctl where systemd does not run. It starts and stops the service of the Debian package as the unit file
says, and waits for the notifications of the service. test_package.py installs it into a copy of the system."""
import os
import pathlib
import pwd
import select
import shlex
import signal
import socket
import subprocess
import sys
import time

UNIT = pathlib.Path("/usr/lib/systemd/system/hayward.service")
WANTED = pathlib.Path("/etc/systemd/system/multi-user.target.wants/hayward.service")
PID = pathlib.Path("/run/hayward.pid")
LOG = open("/var/log/hayward.log", "a")


def settings():
    return dict(line.split("=", 1) for line in UNIT.read_text().splitlines() if "=" in line and not line.startswith("#"))


def active():
    return PID.exists() and pathlib.Path("/proc", PID.read_text()).exists()


def start():
    unit = settings()
    user = pwd.getpwnam(unit["User"])
    state = pathlib.Path("/var/lib", unit["StateDirectory"])
    state.mkdir(exist_ok=True)
    os.chown(state, user.pw_uid, user.pw_gid)
    notified = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notified.bind("\0hayward-test")
    options = {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": [], "stdout": LOG, "stderr": LOG, "start_new_session": True}
    process = subprocess.Popen(shlex.split(unit["ExecStart"]), **options, env={
        **os.environ, "NOTIFY_SOCKET": "@hayward-test", "WATCHDOG_USEC": "200000"})
    while not select.select([notified], [], [], 0.05)[0]:
        if process.poll() is not None:
            sys.exit(f"hayward.service ended with code {process.returncode}")
    assert notified.recv(100) == b"READY=1"
    for _ in range(3):
        assert notified.recv(100) == b"WATCHDOG=1"
    PID.write_text(str(process.pid))


def stop():
    if active():
        os.kill(int(PID.read_text()), signal.SIGTERM)
    while active():
        time.sleep(0.01)


command = next(word for word in sys.argv[1:] if not word.startswith("-"))
if command == "try-restart" and active():
    command = "restart"
if command in ("stop", "restart"):
    stop()
if command in ("start", "restart"):
    start()
if command == "preset":
    WANTED.parent.mkdir(parents=True, exist_ok=True)
    WANTED.symlink_to(UNIT)
if command == "is-enabled" and WANTED.is_symlink():
    print("enabled")
if command == "is-active":
    sys.exit(0 if active() else 3)
