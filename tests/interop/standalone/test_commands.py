"""All commands find the controllers in the same ways, and the commands that their messages advise work."""
import os
import re
import signal
import socket
import subprocess

import pytest

from tests.harness import wire
from tests.harness.commands import assert_plain_words, network_namespace, run, run_until, unregister_broker, warnings_in
from tests.harness.model_brokers import registration
from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, free_port, wait_until, write_properties
from tests.harness.reports import PATIENT
from tests.harness.security import LOGIN, login
from tests.harness.single_voter import create, register_broker, succeed
from tools import reference

OTHER_ID = "anotherClusterAAAAAAAA"
# For each command: arguments, and its exit code and a part of its output if it reaches a single voter.
COMMANDS = {
    "status": ((), 0, "active controller"),
    "quorum status": ((), 0, "leader     3000 (Hayward)"),
    "quorum replication": ((), 0, "leader"),
    "quorum may-stop": ((3000,), 1, "it is the only voter"),
    "quorum add": (("--id", 7, "--directory-id", OTHER_ID[:-1] + "Q", "--endpoint", "CONTROLLER://127.0.0.1:1"), 1, "7 does not fetch"),
    "quorum remove": ((3000,), 1, "it is the only voter"),
    "quorum transfer": ((3000,), 0, "3000 is the leader"),
    "explain": (("unknown",), 2, 'there is no topic or partition "unknown" in the metadata from offset 0 to '),
    "history": (("--kind", "feature"), 0, "feature metadata.version: (none) -> 4."),
    "backup": (("backup",), 0, "The backup is complete"),
    "load": (("--phases", "register", "--brokers", 1, "--quiet"), 0, "register: 1 response in"),
}
NAME_THEIR_CLUSTER = ("quorum may-stop", "quorum add", "quorum remove", "quorum transfer", "load")
# A model broker registers again as soon as its earlier session has ended.
SHORT_SESSIONS = {"broker.session.timeout.ms": 100}


def arguments_of(command):
    return (*command.split(), *COMMANDS[command][0])


def reach(command, *flags, **options):
    return run_until(*COMMANDS[command][1:], *arguments_of(command), *flags, **options)


def with_login(cluster, settings):
    """A controller whose second listener needs a login. Returns it, the address of that listener, and a client's file."""
    port, address = free_port(), f"127.0.0.1:{free_port()}"
    listeners = f"CONTROLLER://127.0.0.1:{port},TOOLS://{address}"
    node = cluster.hayward(port=port, settings={
        **settings, "listeners": listeners, "advertised.listeners": listeners, "controller.listener.names": "CONTROLLER,TOOLS",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,TOOLS:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.tools.plain.sasl.jaas.config": f"{LOGIN.format('admin')} user_admin=\"admin-pw\";"})
    config = cluster.folder / "the admin's $file"
    write_properties(config, login("admin"))
    return node, address, config


@pytest.fixture
def own_network():
    with network_namespace() as arguments:
        yield arguments


def test_the_help_of_all_commands_has_the_same_flags_for_the_address():
    helps = dict(reference.help_texts())
    shared = re.search(r"  --controller,--bootstrap-controller .*?\$HAYWARD_COMMAND_CONFIG\n", helps["hayward status"], re.S)[0]
    assert "$HAYWARD_CONTROLLER, or else those in the file of --command-config, or else 127.0.0.1:9093" in " ".join(shared.split())
    connecting = {name: text for name, text in helps.items() if re.search(r"^  \S*(--command-config|--controller\b|--bootstrap)", text, re.M)}
    del connecting["hayward recover"]  # takes the addresses from the copies of the log
    del connecting["hayward quorum refill"]  # takes them from the node's settings
    connecting = {name: text for name, text in connecting.items() if not name.startswith("hayward replicas")}  # a client of the brokers
    assert set(connecting) == {f"hayward {command}" for command in (*COMMANDS, "watch")}  # which never ends by itself
    assert [name for name, text in connecting.items() if shared not in text or "\n  --timeout-ms " not in text] == []


def test_no_help_and_no_usage_error_shows_the_types_of_the_parser():
    types = re.compile(r"\b(U?INT|FLOAT|TEXT|ENUM|BOOLEAN|NONNEGATIVE|POSITIVE|REQUIRED)\b|Needs:|Excludes:|\{\w+[,}]|\d{19}|\.0{6}|not convert")
    for name, text in reference.help_texts():
        assert not types.search(text), text
        for flag, value in re.findall(r"^  \S*(--[a-z-]+) ([A-Z]+)", text, re.M):
            for wrong in ((), ("x",)) if value == "NUMBER" else ((),):
                done = run(*name.split()[1:], flag, *wrong)
                assert done.returncode == 2 and ": expected " in done.stderr and not types.search(done.stderr), done


@pytest.mark.parametrize("arguments, text", [
    ("help quorum status", "from 1 to 600000; default: 10000"), ("help history", "one of topic, partitions,"), ("help run", "; required"),
    ("help status", "needs --watch"), ("help status", "not with --watch"), ("help load", "default: register,unfence,steady"),
    ("status --interval-ms 5 --watch", '--interval-ms: expected a whole number from 100 to 86400000, found "5"'),
    ("quorum may-stop x", 'node: expected a whole number from 0 on, found "x" `hayward help quorum may-stop`')])
def test_limits_and_defaults_are_in_plain_words(arguments, text):
    done = run(*arguments.split())
    assert text in " ".join((done.stdout + done.stderr).split()), done


def test_every_help_fits_120_columns():
    assert [line for _, text in reference.help_texts() for line in text.splitlines() if len(line) > 120] == []


def test_help_and_version_are_also_commands():
    for name, text in reference.help_texts():
        assert subprocess.check_output([HAYWARD, "help", *name.split()[1:]], text=True) == text
    assert run("version").stdout.startswith(run("--version").stdout.strip() + "+")
    unknown, nothing = run("help", "quorum", "nothing"), run()
    assert unknown.returncode == 2 and "`hayward help quorum` lists them" in unknown.stderr
    assert nothing.returncode == 2 and nothing.stderr == run("help").stdout


def test_the_variables_count_unless_a_flag_is_given(cluster, tmp_path):
    _, address, config = with_login(cluster, SHORT_SESSIONS)
    dead = f"127.0.0.1:{free_port()}"
    for command in COMMANDS:
        inherited = reach(command, cwd=tmp_path, HAYWARD_CONTROLLER=address, HAYWARD_COMMAND_CONFIG=config)
        announced = re.search("using (cluster \\w+|a cluster with an unknown id), .* The address is from HAYWARD_CONTROLLER", inherited.stderr)
        assert bool(announced) == (command in NAME_THEIR_CLUSTER), inherited
        given = reach(command, "--bootstrap-controller", address, "--command-config", config, cwd=tmp_path,
                      HAYWARD_CONTROLLER=dead, HAYWARD_COMMAND_CONFIG="missing")
        assert "HAYWARD_" not in given.stderr, given
        run_until(4, "The address is from HAYWARD_CONTROLLER", *arguments_of(command), "--timeout-ms", 50, cwd=tmp_path, HAYWARD_CONTROLLER=dead)
        run_until(2, "HAYWARD_COMMAND_CONFIG missing", *arguments_of(command),
                  cwd=tmp_path, HAYWARD_CONTROLLER=dead, HAYWARD_COMMAND_CONFIG="missing")


def test_a_dead_and_a_hanging_address_are_skipped(cluster, tmp_path):
    node = cluster.hayward(settings=SHORT_SESSIONS)
    with socket.create_server(("127.0.0.1", free_port())) as hanging:
        addresses = f"127.0.0.1:{hanging.getsockname()[1]}, 127.0.0.1:{free_port()},{node.bootstrap}"
        for command in COMMANDS:
            reach(command, "--controller", addresses, "--timeout-ms", 900, cwd=tmp_path)


def test_all_commands_have_the_same_default_address(cluster, tmp_path, own_network):
    options = {"inside": own_network, "cwd": tmp_path, "HAYWARD_CONTROLLER": "", "HAYWARD_COMMAND_CONFIG": ""}
    for command in COMMANDS:
        failed = run_until(4, "127.0.0.1:9093: ", *arguments_of(command), "--timeout-ms", 50, **options)
        assert "The address is the default; name another with --controller or HAYWARD_CONTROLLER" in failed.stderr
    cluster.hayward(start=False, port=9093, inside=own_network, settings=SHORT_SESSIONS).start()
    for command in COMMANDS:
        assert ("The address is the default" in reach(command, **options).stderr) == (command in NAME_THEIR_CLUSTER)
        # The variable of a script is not set.
        run_until(2, "--controller: expected host:port", *arguments_of(command), "--controller", "", **options)
    run_until(2, "--from: expected a directory", "explain", "orders", "--from", "", **options)


def test_the_file_names_the_cluster_although_another_has_the_default_address(cluster, tmp_path, own_network):
    node = cluster.hayward(start=False, inside=own_network, settings=SHORT_SESSIONS).start()
    cluster.hayward(start=False, name="default", node_id=7, port=9093, inside=own_network).start()
    options, flag = {"inside": own_network, "cwd": tmp_path}, ("--command-config", node.config)
    run_until(0, "leader     7 ", "quorum", "status", **options)
    for command in COMMANDS:
        assert (f"The address is from {node.config}" in reach(command, *flag, **options).stderr) == (command in NAME_THEIR_CLUSTER)
    run_until(0, '{"node":3000,', "status", "--json", *flag, **options)
    # A broker's file has only the quorum, whose first voter is down here. A variable in it is resolved.
    broker = tmp_path / "broker.properties"
    write_properties(broker, {"process.roles": "broker", "controller.listener.names": "CONTROLLER", "listeners": "PLAINTEXT://127.0.0.1:1",
                              "listener.security.protocol.map": "CONTROLLER:PLAINTEXT", "controller.quorum.voters": "1@[::1]:1,3000@${env:VOTER}",
                              "config.providers": "env",
                              "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"})
    reach("quorum status", HAYWARD_COMMAND_CONFIG=broker, VOTER=node.bootstrap, **options)
    run_until(4, "127.0.0.1:1: ", "replicas", "status", "--timeout-ms", 50, HAYWARD_COMMAND_CONFIG=broker, VOTER=node.bootstrap, **options)
    # An address of the user is never replaced.
    run_until(4, "127.0.0.1:1: ", "status", "--controller", "127.0.0.1:1", "--timeout-ms", 50, *flag, **options)
    run_until(4, "127.0.0.1:1: ", "status", "--timeout-ms", 50, *flag, HAYWARD_CONTROLLER="127.0.0.1:1", **options)
    client = tmp_path / "client.properties"
    write_properties(client, {"bootstrap.controllers": node.bootstrap})
    reach("quorum status", "--command-config", client, **options)
    write_properties(client, {"bootstrap.servers": "127.0.0.1:1"})
    run_until(4, "127.0.0.1:1: ", "replicas", "status", "--timeout-ms", 50, "--command-config", client, **options)
    # The default is no substitute for the kind of address that the file lacks.
    run_until(2, "add --controller HOST:PORT", "status", "--command-config", client, **options)
    run_until(2, "add --bootstrap-server HOST:PORT", "replicas", "status", *flag, **options)
    write_properties(client, {"security.protocol": "PLAINTEXT"})
    run_until(0, "leader     7 ", "quorum", "status", "--command-config", client, **options)


def test_load_refuses_a_real_cluster_whose_address_is_from_a_file(cluster, own_network):
    node = cluster.hayward(settings=PATIENT)
    register_broker((node.host, node.port))
    assert node.stop() == 0
    node.inside = own_network
    node.start()
    run_until(2, "found one with broker 1", *arguments_of("load"), "--command-config", node.config, inside=own_network)


@pytest.mark.parametrize("arguments, text", [
    (("--since", "03/01/2026"), "--since: expected a time like 2h"), (("--until", 812), "Offsets have --until-offset"),
    (("--since", "2999-01-01"), "expected a time in the past"), (("--since", "1h", "--until", "2h"), "found an empty one"),
    (("--since-offset", 5, "--until-offset", 5), "found an empty one"), (("--undo",), "--undo: expected --since"),
    (("--principal", ""), "found an empty one"), (("--kind", "configs"), "partitions, assignment, config")])
def test_history_refuses_a_question_that_would_mislead(arguments, text):
    done = run("history", *arguments, "--controller", f"127.0.0.1:{free_port()}")
    assert done.returncode == 2 and text in done.stderr and not done.stdout, done


def test_an_inherited_address_does_no_harm(cluster):
    node = cluster.hayward(settings=PATIENT)
    inherited = {"HAYWARD_CONTROLLER": node.bootstrap}
    register_broker((node.host, node.port))
    create(node, "orders")
    run_until(0, "orders-0: leader 1", "explain", "orders", "--from", node.data, **inherited, HAYWARD_COMMAND_CONFIG="missing")
    run_until(2, "found both", "explain", "orders", "--from", node.data, "--controller", node.bootstrap)
    run_until(1, f"expected the cluster {OTHER_ID}, found {CLUSTER_ID}", "quorum", "may-stop", 3000, "--cluster-id", OTHER_ID, **inherited)
    for flag in ("-c", "--config", "--conf"):
        run_until(0, "3000 (directory", "quorum", "add", flag, node.config, **inherited)
    run_until(2, "--command-config missing", "quorum", "status", "--com", "missing", **inherited)

    run_until(2, f"expected a test cluster at {node.bootstrap}, found one with broker 1", *arguments_of("load"), **inherited)
    run_until(0, "brokers:   1\n", "status", **inherited)
    assert "warning: the cluster has 1 real broker" in reach("load", "--allow-real-brokers", **inherited).stderr


@pytest.mark.parametrize("end", ["passed", "failed", signal.SIGINT, signal.SIGKILL])
def test_load_prints_a_command_that_removes_what_it_has_left(cluster, end):
    node, address, config = with_login(cluster, PATIENT)
    small = ("--brokers", 3, "--topics", 4, "--rate", 10, "--phases", "register,unfence,create,steady", "--allow-real-brokers", "--keep-brokers")
    register_broker((node.host, node.port))
    is_signal = isinstance(end, signal.Signals)
    command = [HAYWARD, "load", "--controller", address, *small, "--duration", 600 * is_signal, "--fail-if", f"create.ok<{4 + (end == 'failed')}"]
    with subprocess.Popen(list(map(str, command)), env={**os.environ, "HAYWARD_COMMAND_CONFIG": config.name}, cwd=config.parent,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as load:
        try:
            run_until(0, " 4 topics,", "status", "--controller", node.bootstrap)
        finally:
            if is_signal:
                load.send_signal(end)
        told = load.communicate(timeout=120)[0]
    assert load.returncode == (-end if end == signal.SIGKILL else end != "passed"), told
    advice, = re.findall("`(hayward load .*)`", told.splitlines()[1 if end == signal.SIGKILL else -1])
    # The topics of another run have replicas on all brokers, and a real broker has taken one of the ids.
    assert run("load", "--controller", node.bootstrap, *small, "--duration", 0, "--first-id", 2000, "--replication-factor", 7).returncode == 0
    unregister_broker([node.port], 1002)
    assert wire.ask(node.port, registration(1002, CLUSTER_ID), 60)

    def follow(line):
        return subprocess.run(["sh", "-c", line], env={"PATH": f"{HAYWARD.parent}:{os.defpath}"}, capture_output=True, text=True)
    assert follow(advice.replace(CLUSTER_ID, OTHER_ID)).returncode == 1
    assert follow(re.sub(r"load-\w+-", "load-", advice)).returncode == 2
    for removed in ("2 model brokers and 4 topics", "0 model brokers and 0 topics"):
        done = follow(advice)
        assert done.returncode == 0 and f"Removed {removed}." in done.stdout and "replicas of 4 other topics" in done.stdout, done
    left = succeed("status", "--controller", node.bootstrap)
    assert ([broker["id"] for broker in left["brokers"]], left["metadata"]["topics"]) == ([1, 1002, 2000, 2001, 2002], 4)
    flags = re.search("use (--remove-brokers .*)", done.stdout)[1].split()
    assert "and 4 topics." in run("load", *flags, "--controller", node.bootstrap).stdout


def test_the_clean_up_of_load_causes_no_warning(cluster):
    node = cluster.hayward(settings=PATIENT)
    done = run("load", "--controller", node.bootstrap, "--phases", "register,unfence,create", "--topics", 3)
    assert "Removed 20 model brokers and 3 topics" in done.stdout and "--remove-brokers" not in done.stderr, done
    assert node.stop() == 0 and warnings_in(node.log()) == []


def fetch_as_broker(node, broker):
    told = wait_until("the node leads", lambda: wire.described(wire.ask(node.port, wire.describe_quorum(), 60)))
    assert wire.ask(node.port, wire.fetch(broker, told["epoch"], told["high_watermark"], 0), 60)
    run_until(0, f" {broker}  observer ", "quorum", "replication", "--controller", node.bootstrap)


@pytest.mark.parametrize("topic", ["orders", "--json"])
def test_the_commands_that_messages_advise_work_in_another_shell(cluster, topic):
    node, address, config = with_login(cluster, PATIENT)
    register_broker((node.host, node.port))
    create(node, topic)
    unregister_broker([node.port], 1)
    fetch_as_broker(node, 2)
    situations = [(("status",), 0, f"{topic}-0: offline"),
                  (("status", "--fail-if-offline"), 1, f"{topic}-0: offline"),
                  (("quorum", "status"), 0, "2 can be stopped now"),
                  (("quorum", "may-stop", 99), 2, "leader     3000"),
                  (("quorum", "transfer"), 1, "leader     3000"),
                  (("quorum", "transfer", 99), 1, "leader     3000")]
    for command, exit_code, result in situations:
        done = run_until(exit_code, "`hayward ", *command, HAYWARD_CONTROLLER=address, HAYWARD_COMMAND_CONFIG=config)
        for advice in re.findall("`(hayward .*?)`", done.stdout + done.stderr, re.S):
            if advice == "hayward replicas elect --bootstrap-server BROKER":  # only the user knows a listener that admits them
                continue
            assert f"--controller {address} " in advice

            def follow():
                shell = subprocess.run(["sh", "-c", advice], env={"PATH": f"{HAYWARD.parent}:{os.defpath}"}, capture_output=True, text=True)
                return shell.returncode == 0 and result in shell.stdout
            wait_until(f"{advice} prints {result}", follow, 60, 0.2)
    assert_plain_words(node.log())


def test_every_command_that_a_message_names_exists():
    """A command that connects must advise through ControllerAccess::advise(), which adds the address."""
    helps = dict(reference.help_texts())
    sources = [path for folder in ("engine", "log", "net", "tools") for path in (ROOT / folder).rglob("*.cc")]
    for path in sources:
        code = re.sub(r'^\s*//.*|R"\(.*?\)";', "", path.read_text(), flags=re.M)
        prefix = "hayward replicas " if path.parent.name == "replicas" else "hayward "
        for line in re.findall(r'(?:`|run: )(hayward [a-z][^`"]*)', code) + [prefix + name for name in re.findall(r'advise\("(.*?)"', code)]:
            command = max((name for name in helps if f"{line} ".startswith(f"{name} ")), key=len)
            assert command != "hayward" and all(flag in helps[command] for flag in re.findall(r" (--?[a-z-]+)", line)), f"{path}: {line}"
        if path.parent.name in ("check", "client", "commands", "explain", "quorum", "status") and "server" not in path.relative_to(ROOT).parts:
            assert re.findall(r"`hayward (?:status|quorum|explain|backup).*", code) == [], path
