"""No command waits in silence for an address at which nobody answers."""
import contextlib
import os
import pathlib
import pty
import select
import socket
import subprocess

import pytest

from tests.harness.commands import run
from tests.harness.mock_brokers import MockBrokers
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, write_properties
from tools import reference

OF_BROKERS = ("status", "status --json", "drain 1", "fill 1", "racks", "factor orders 2", "demote 1", "restore 1", "elect", "cancel")
OF_CONTROLLERS = ("status", "status --json", "status --watch", "status --fail-if-offline", "quorum status", "quorum replication",
                  "quorum may-stop 1", "quorum remove 1", "quorum transfer 1", "explain orders", "history", "backup copy",
                  "backup followed --follow", "load --phases register", "watch",
                  f"quorum add --id 7 --directory-id {CLUSTER_ID[:-1]}Q --endpoint CONTROLLER://127.0.0.1:1")


def voter_file(path: pathlib.Path, own: str, others: list[str]) -> pathlib.Path:
    write_properties(path, {
        "process.roles": "controller", "node.id": 1, "listeners": f"CONTROLLER://{own}", "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": ",".join(f"{node}@{address}" for node, address in enumerate([own, *others], 1)),
        "log.dirs": path.with_suffix(".data")})
    return path


@pytest.mark.parametrize("accepts", [False, True], ids=["closed", "silent"])
def test_each_command_names_the_address_long_before_its_timeout(tmp_path: pathlib.Path, accepts: bool) -> None:
    with contextlib.ExitStack() as cleanup:
        port = free_port()
        if accepts:
            cleanup.enter_context(socket.create_server(("127.0.0.1", port), backlog=200))
        address, *closed = (f"127.0.0.1:{each}" for each in (port, free_port(), free_port(), free_port()))
        checked = voter_file(tmp_path / "checked.properties", closed[0], [address, closed[1]])
        assert run("format", "-t", CLUSTER_ID, "-c", checked).returncode == 0
        commands = [
            *(f"replicas {arguments} --bootstrap-server {address}" for arguments in OF_BROKERS),
            *(f"{arguments} --controller {address}" for arguments in OF_CONTROLLERS),
            f"check -c {checked}",
            f"quorum refill -c {voter_file(tmp_path / 'stopped.properties', closed[2], [address, closed[1]])}",
            f"quorum refill -c {voter_file(tmp_path / 'running.properties', address, closed[:2])}"]
        waiting = [name.removeprefix("hayward ") for name, text in reference.help_texts() if "\n  --timeout-ms " in text]
        assert waiting and [name for name in waiting if not any(command.startswith(name) for command in commands)] == []

        processes, errors = {}, {}
        for command in commands:
            ours, theirs = os.pipe() if command.startswith("replicas") else pty.openpty()
            errors[command] = cleanup.enter_context(open(ours))
            cleanup.callback(os.close, theirs)
            processes[command] = cleanup.enter_context(subprocess.Popen(
                [HAYWARD, *command.split(), "--timeout-ms", "600000"], cwd=tmp_path, text=True,
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=theirs))
            cleanup.callback(processes[command].kill)
        for command, process in processes.items():
            assert process.stdout
            if not accepts and command.startswith(("status --controller", "status --json", "check")):  # they try only once
                assert address in process.communicate(timeout=60)[0] or address in errors[command].readline(), command
                assert process.returncode == 4, command
            elif not accepts and "--watch" in command:
                assert select.select([process.stdout], [], [], 60)[0], f"{command} is silent"
            else:
                assert select.select([errors[command]], [], [], 60)[0], f"{command} is silent"
                assert "127.0.0.1:" in errors[command].readline() and process.poll() is None, command
                assert "--json" not in command or not select.select([process.stdout], [], [], 0)[0]


def test_a_broker_that_answers_causes_no_warning_and_a_script_gets_only_the_error_of_a_slow_search() -> None:
    with MockBrokers([1], {}) as brokers:
        done = run("replicas", "status", "--bootstrap-server", brokers.bootstrap)
        assert done.returncode == 0 and "Trying again" not in done.stderr
    assert run("quorum", "status", "--controller", f"127.0.0.1:{free_port()}", "--timeout-ms", 1500).stderr.count("\n") == 1
