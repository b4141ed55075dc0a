"""Hayward as a service of the system."""
import json
import os
import pty
import signal
import subprocess

import pytest

from tests.harness import wire
from tests.harness.processes import HAYWARD

# Runs a journal of its own in separate namespaces. The arguments are the program and its configuration.
WITH_JOURNAL = r"""
mount -t tmpfs none /run && mount -t tmpfs none /var/log && mount -t tmpfs none /etc && mount --bind /dev/null /dev/kmsg || exit
echo 0123456789abcdef0123456789abcdef > /etc/machine-id
/lib/systemd/systemd-journald &
until [ -S /run/systemd/journal/stdout ]; do sleep 0.1; done
run() { systemd-cat -t hayward sh -c 'JOURNAL_STREAM=$(stat -L -c %d:%i /proc/$$/fd/1) exec "$0" run -c "$1"' "$@"; }
wait_for() { until journalctl -q -t hayward | grep -q "$1"; do sleep 0.2; done; }
run "$1" "$2" &
wait_for "ready on"
run "$1" "$2"
wait_for "another process"
journalctl -q -t hayward -p warning -o cat
"""


@pytest.mark.parametrize("form", ["text", "json"])
def test_the_journal_knows_warnings_and_errors(cluster, form):
    controller = cluster.hayward(start=False, settings={"no.such.setting": 1, "hayward.log.format": form})
    done = subprocess.run(["unshare", "--map-root-user", "-mnp", "--mount-proc", "--kill-child", "sh", "-c",
                           "ip link set lo up" + WITH_JOURNAL, "sh", HAYWARD, controller.config], capture_output=True, text=True, timeout=90)
    assert "no.such.setting" in done.stdout and "another process" in done.stdout and "ready on" not in done.stdout, done
    assert form == "text" or json.loads(done.stdout.splitlines()[0])["level"] == "warning"


def test_a_log_in_a_file_has_no_priorities(cluster):
    controller = cluster.hayward(inside=["env", "JOURNAL_STREAM=1:1"])
    controller.wait_for_log("ready on")
    assert controller.log()[0].isdigit()


def test_a_service_survives_sighup_and_sigquit(cluster):
    controller = cluster.hayward()
    controller.wait_for_log("ready on")
    for number in (signal.SIGHUP, signal.SIGQUIT):
        controller.signal(number)
        assert wire.ask(controller.port, wire.describe_quorum(), 60)
    assert controller.stop() == 0


def test_a_controller_in_a_terminal_ends_at_sighup(cluster):
    controller = cluster.hayward(start=False, inside=["env", "--default-signal=HUP"])
    ours, terminal = pty.openpty()
    with os.fdopen(ours), os.fdopen(terminal):
        controller.start(stdin=terminal)
        controller.wait_ready().signal(signal.SIGHUP)
        controller.wait_for_exit(-signal.SIGHUP)
