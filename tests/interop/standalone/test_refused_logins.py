"""All commands read the addresses that Kafka's tools accept, and none of them locks an account with a wrong password."""
import contextlib
import socket

import pytest

from tests.harness import certificates
from tests.harness.commands import run
from tests.harness.login import login_settings
from tests.harness.login_counter import REFUSAL, LoginCounter
from tests.harness.processes import HAYWARD, Process, free_port, wait_until, write_properties
from tests.harness.recovery_guide import FollowingBackup
from tests.harness.security import login
from tools import reference

COMMANDS = {
    "status": "", "status --fail-if-offline": "", "quorum status": "", "quorum replication": "", "quorum may-stop": "1",
    "quorum add": "--id 7 --directory-id anotherClusterAAAAAAAQ --endpoint CONTROLLER://127.0.0.1:1", "quorum remove": "1",
    "quorum transfer": "", "explain": "orders", "history": "", "backup": "copy", "backup --follow": "copy", "load": "", "watch": "",
    "replicas status": "", "replicas drain": "1", "replicas fill": "1", "replicas racks": "", "replicas factor": "orders 2",
    "replicas demote": "1", "replicas restore": "1", "replicas cancel": "", "replicas elect": "",
}
# run() gives up earlier, so a command that waits for its timeout fails the test.
PATIENT = ("--timeout-ms", 600_000)
OWN_HOSTS = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"']


@pytest.fixture
def config(tmp_path):
    write_properties(tmp_path / "client.properties", login("admin"))
    return tmp_path / "client.properties"


@pytest.fixture
def listeners():
    with contextlib.ExitStack() as stack:
        yield lambda *arguments, **options: stack.enter_context(LoginCounter(*arguments, **options))


def refuse(command, addresses, config, reason=REFUSAL, by_variable=False, **options):
    flag, variable = ("--bootstrap-server", "HAYWARD_BOOTSTRAP_SERVER") if "replicas" in command else ("--controller", "HAYWARD_CONTROLLER")
    flags, variables = ((), {variable: addresses}) if by_variable else ((flag, addresses), {})
    done = run(*command.split(), *COMMANDS[command].split(), *PATIENT, *flags, "--command-config", config, cwd=config.parent, **options, **variables)
    assert done.returncode == 4 and reason in done.stderr and "majority is lost" not in done.stderr, done


def refusals(*listeners):
    """How many logins were refused since the last call."""
    count = sum(len(each.refused) for each in listeners)
    for each in listeners:
        each.refused.clear()
    return count


def test_the_table_has_every_command_with_an_address():
    connecting = {name for name, text in reference.help_texts() if "\n  --controller," in text or "\n  --bootstrap-server " in text}
    assert connecting == {f"hayward {command}" for command in COMMANDS if "--" not in command}


@pytest.mark.parametrize("command", COMMANDS)
def test_a_wrong_password_is_tried_once_at_each_form_of_an_address(command, config, listeners):
    one, dead = listeners(), f"127.0.0.1:{free_port()}"
    # The resolver refuses a name with an empty label without asking a name server.
    for addresses in (one.address, f"SASL_PLAINTEXT://{one.address}", f", {dead} , {one.address} ,", f":{one.port}",
                      f"no..name:1,{one.address}", f"{one.address},A://{one.address},{one.address}", f"{one.address},{dead}",
                      f"SSL://[::ffff:127.0.0.1]:{one.port}", f"::ffff:127.0.0.1:{one.port}"):
        refuse(command, addresses, config)
        assert refusals(one) == 1, addresses
    refuse(command, f"{dead}, A://{one.address},", config, by_variable=True)
    assert refusals(one) == 1


@pytest.mark.parametrize("command", COMMANDS)
def test_two_of_many_addresses_see_a_wrong_password(command, config, listeners):
    many = [listeners() for _ in range(5)]
    refuse(command, ",".join(each.address for each in many), config)
    assert refusals(*many) == 2


def test_another_mechanism_or_authority_ends_each_command(cluster, config, listeners):
    scram = {"sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": login("admin")["sasl.jaas.config"].replace("plain.Plain", "scram.Scram")}
    write_properties(config, {**login("admin"), **scram})
    real, other = certificates.Authority(config.parent), certificates.Authority(config.parent, "other")
    node = cluster.hayward(settings=certificates.node(real.sign("node"), real.trust))
    distrusting = certificates.client_file(config.parent / "distrusting", real.sign("admin"), other.trust)
    for command in COMMANDS:
        refuse(command, listeners().address, config, "the listener has only PLAIN")
        refuse(command, node.bootstrap, distrusting, "the TLS handshake failed")


def test_the_addresses_in_the_file_are_ignored_as_by_kafkas_tools(config, listeners):
    named, in_file = listeners(), listeners()
    write_properties(config, {**login("admin"), "bootstrap.servers": in_file.address, "bootstrap.controllers": in_file.address})
    for command in COMMANDS:
        refuse(command, named.address, config)
    assert in_file.handshakes == []


def test_a_malformed_address_is_reported_without_waiting():
    for address in ("localhost", "localhost:0", "localhost:65536", "PLAINTEXT://localhost", "::1", "localhost:1 localhost:2"):
        for code, *command in ((4, "status", "--controller"), (4, "quorum", "status", "--controller"),
                               (2, "replicas", "status", "--bootstrap-server")):
            done = run(*command, address, *PATIENT)
            assert done.returncode == code and "expected host:port" in done.stderr, done


def test_a_silent_server_is_skipped_in_a_list_and_behind_a_name(config, listeners):
    one, hosts = listeners(), config.parent / "hosts"
    hosts.write_text("".join(f"127.0.0.{number} all\n" for number in (3, 2, 4)))
    with socket.create_server(("127.0.0.2", one.port)):
        refuse("replicas status", f"127.0.0.2:{one.port},{one.address}", config)
        last = listeners("127.0.0.4", one.port)
        refuse("quorum replication", f"all:{one.port}", config, inside=[*OWN_HOSTS, hosts])
    assert (refusals(one), refusals(last)) == (1, 1)


def test_the_commands_that_read_the_settings_of_a_node_try_two_voters(cluster, listeners):
    port, others = free_port(), [listeners() for _ in range(4)]
    voters = ",".join([f"3000@127.0.0.1:{port}", *(f"{id}@{each.address}" for id, each in enumerate(others))])
    node = cluster.hayward(start=False, format=False, port=port, settings={
        **login_settings("node"), "controller.quorum.bootstrap.servers": "", "controller.quorum.voters": voters})
    assert run("format", "-t", "anotherClusterAAAAAAAA", "-c", node.config).returncode == 0
    for command in (("check",), ("quorum", "refill")):
        done = run(*command, "-c", node.config, *PATIENT)
        assert done.returncode == 4 and REFUSAL in done.stdout + done.stderr and refusals(*others) == 2, done


def guarded_node(cluster, listeners):
    front, port = listeners(password="admin-pw"), free_port()
    front.behind = port
    cluster.hayward(port=port, settings={"advertised.listeners": f"CONTROLLER://{front.address}"}).wait_for_log("active controller")
    return front


def test_one_refusing_controller_and_a_restart_during_the_login_end_no_command(cluster, config, listeners):
    starting, front = listeners(), guarded_node(cluster, listeners)
    for command in (("status",), ("quorum", "replication"), ("backup", config.parent / "copy")):
        done = run(*command, "--controller", f"{starting.address},{front.address}", "--command-config", config, *PATIENT)
        assert done.returncode == 0 and refusals(starting) == 1, done
    front.restarts = 3
    assert run("quorum", "replication", "--controller", front.address, "--command-config", config, *PATIENT).returncode == 0
    assert front.restarts == 0
    both = f"{starting.address},{front.address}"
    front.restarts = 1
    assert run("quorum", "replication", "--controller", both, "--command-config", config, *PATIENT).returncode == 0
    front.restarts = 1
    assert "found a controller" in run("replicas", "status", "--bootstrap-server", both, "--command-config", config).stderr


def test_a_server_that_hangs_in_the_login_does_not_hide_the_leader(cluster, config, listeners):
    hanging, front = listeners(), guarded_node(cluster, listeners)
    hanging.hangs = True
    done = run("quorum", "replication", "--controller", f"{hanging.address},{front.address}", "--command-config", config, "--timeout-ms", 9000)
    assert done.returncode == 0 and len(hanging.handshakes) >= 1, done


class Watch(Process):
    is_hayward = False  # only a signal ends it

    def __init__(self, cluster, *arguments):
        super().__init__("watch", cluster.folder / "watch")
        self.arguments = arguments
        cluster.started.append(self)

    def command(self):
        return [str(HAYWARD), "status", "--watch", "--interval-ms", "100", "--controller", *self.arguments]


def test_a_watch_and_a_backup_outlive_their_password_without_repeating_it(cluster, config, listeners):
    front = guarded_node(cluster, listeners)
    watch = Watch(cluster, front.address, "--command-config", str(config)).start()
    backup = FollowingBackup(cluster, front.address, "--command-config", str(config)).start()
    watch.wait_for_log("active controller")
    backup.wait_for_log("is complete")
    front.change_password("other-pw")
    backup.wait_for_log(REFUSAL)
    wait_until(watch.log, lambda: watch.log().count(REFUSAL) >= 15, 60)
    # Each has tried once, and at most twice more if these waits took two minutes. login_gate_test.cc has the exact pauses.
    assert 2 <= refusals(front) <= 6
    seen = len(watch.log()), len(backup.log())
    write_properties(config, login("other"))
    watch.wait_for_log("active controller", since=seen[0])
    backup.wait_for_log("is complete", since=seen[1])
