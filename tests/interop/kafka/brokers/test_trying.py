"""Somebody tries each command without arguments on a controller's machine. Nothing may change, but scripts keep working."""
import contextlib
import json
import os
import pty
import re
import subprocess

from tests.harness import kafka_jars, processes
from tests.harness.commands import network_namespace, run, run_until
from tests.harness.jvm import TOOLS
from tests.harness.processes import CLUSTER_ID, HAYWARD
from tests.harness.recovery_guide import contents
from tests.harness.single_voter import QUIET
from tools import reference

PORTS = {3001: 9093, 3002: 9094, 3003: 9095}
ADDRESSES = ",".join(f"127.0.0.1:{port}" for port in PORTS.values())
VOTERS = {"controller.quorum.voters": ",".join(f"{node}@127.0.0.1:{port}" for node, port in PORTS.items()),
          "controller.quorum.bootstrap.servers": ""}
REFUSALS = {"load": (2, "found one with broker 1"), "quorum transfer": (2, "nothing was changed"), "container": (4, "nothing was formatted")}


def all_commands():
    """Kafka's own stop script acts without arguments, so ours must too."""
    yield from ([HAYWARD, *name.split()[1:]] for name, _ in reference.help_texts())
    for link in sorted(HAYWARD.parent.glob("kafka-*")):
        if link.resolve() == HAYWARD.resolve() and not link.name.startswith("kafka-server-stop"):
            yield [link]
    yield from ([HAYWARD.with_name("kafka-storage.sh"), verb] for verb in ("format", "info", "random-uuid"))


def at_a_terminal(command, answer, **options):
    """Types the answer ahead. Both outputs of the result are what the terminal has shown."""
    screen, terminal = pty.openpty()
    with open(screen, "r+b", buffering=0) as device, open(terminal, "rb"):
        device.write(f"{answer}\n".encode())
        done = subprocess.run(command, stdin=terminal, stderr=terminal, stdout=terminal, timeout=120, **options)
        os.write(terminal, b"\0")
        done.stdout = done.stderr = b"".join(iter(lambda: device.read(1), b"\0")).decode()
    return done


def try_everything(nodes, inside, home, outcomes):
    """Each change of the metadata or of the leader is in the files of the nodes. `home` also stands in for /var/lib, where
    `hayward container` has its data."""
    def files():
        return [contents(folder) for folder in (home, *(node.data for node in nodes))]
    processes.wait_until("all voters have the whole log", lambda: len({node.segments()[-1].read_bytes() for node in nodes}) == 1)
    at_home = [*inside, "unshare", "--mount", "sh", "-c", 'mount -n --bind . /var/lib && exec "$@"', "sh"]
    before = files()
    for variables in ({}, {"HAYWARD_CONTROLLER": ADDRESSES, "HAYWARD_BOOTSTRAP_SERVER": "127.0.0.1:9092"}):
        for command in all_commands():
            name, done = " ".join(command[1:]), None
            waits = name in ("pause", "watch")
            if name.startswith("replicas ") and "replicas status" not in outcomes:  # without a broker, they only wait for one
                continue
            options = {"cwd": home, "env": {"PATH": os.environ["PATH"], "HOME": home, "TMPDIR": home, **variables}}
            with contextlib.suppress(*([subprocess.TimeoutExpired] if waits else [])):
                done = at_a_terminal([*at_home, *command], "", **options) if name == "quorum transfer" else subprocess.run(
                    [*at_home, *command], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=0.3 if waits else 120, **options)
            is_unchanged = files() == before
            assert is_unchanged and all(node.alive() for node in nodes), (name, done)
            if name in outcomes:
                assert done.returncode == outcomes[name][0] and outcomes[name][1] in done.stderr, done


def test_no_command_without_arguments_changes_a_cluster(cluster, tmp_path_factory):
    home = tmp_path_factory.mktemp("home")
    settings = {**VOTERS, **QUIET, "controller.quorum.fetch.timeout.ms": 60000}
    with network_namespace() as inside:
        nodes = [cluster.hayward(False, False, f"controller-{node}", node_id=node, port=port, inside=inside, settings=settings)
                 for node, port in PORTS.items()]
        for node in nodes:
            assert run("format", "-t", CLUSTER_ID, "-c", node.config).returncode == 0
            node.start()
        broker = cluster.broker(nodes[0], start=False, port=9092, settings=VOTERS)
        java = broker.command()
        broker.command = lambda: [*inside, *java]
        broker.start().wait_running()
        create = kafka_jars.java(TOOLS["topics"], "--bootstrap-server", broker.bootstrap, "--create", "--topic", "orders")
        subprocess.run([*inside, *create], check=True, capture_output=True, timeout=180)
        run_until(0, "1 partition", "status", "--controller", ADDRESSES, inside=inside)
        try_everything(nodes, inside, home, {**REFUSALS, "replicas status": (0, "")})
        broker.stop()
        run_until(0, "broker 1 is fenced", "status", "--controller", ADDRESSES, inside=inside)
        try_everything(nodes, inside, home, REFUSALS)

        bare = [*inside, HAYWARD, "quorum", "transfer"]
        for ask, transfer in ((True, lambda: at_a_terminal(bare, "yes")),
                              (False, lambda: run("quorum", "transfer", inside=inside)),
                              (False, lambda: run("quorum", "transfer", inside=inside, HAYWARD_CONTROLLER=ADDRESSES)),
                              (False, lambda: at_a_terminal([*bare, "--controller", ADDRESSES], "")),
                              (False, lambda: at_a_terminal(["sh", "-c", 'exec "$@" 2> /dev/null', "sh", *bare], "")),
                              (False, lambda: at_a_terminal(["sh", "-ec", 'told=$("$@"); echo "$told"', "sh", *bare], ""))):
            before = json.loads(run_until(0, "", "quorum", "status", "--json", inside=inside).stdout)["leader"]
            done = transfer()
            assert done.returncode == 0 and re.search(rf"\b(?!{before})\d+ is the leader", done.stdout), done
            assert (f"lead instead of {before}: " in done.stderr) == ask, done
        assert run("load", "--phases", "register", inside=inside).returncode == 2
        assert run("load", "--phases", "register", "--allow-real-brokers", inside=inside).returncode == 0
