"""Real Kafka nodes with process.roles=broker,controller. Each starts with a command of docs/operating/migrate.md, with Hayward
or with Java as its controller."""
import contextlib
import os
import pathlib
import shlex
import signal
import subprocess
import time

from tests.harness import commands, kafka_jars, wire
from tests.harness.migration_guide import STEPS
from tests.harness.processes import CLUSTER_ID, HAYWARD, Broker, Process, free_port, wait_until, write_properties
from tests.harness.quorum import directory_id
from tests.harness.trio import BROKER, Trio, knows

ALIAS = 1_000_000_000


def write_start_script(kafka, arguments):
    """Like Kafka's own script, this runs $JAVA_HOME/bin/java with options, a class, and its own arguments."""
    script = kafka / "bin/kafka-server-start.sh"
    script.parent.mkdir(parents=True, exist_ok=True)
    script.write_text(f'#!/bin/sh\nexec "${{JAVA_HOME:+$JAVA_HOME/bin/}}java" {shlex.join(map(str, arguments))} "$@"\n')
    script.chmod(0o755)


def command_of_step(step, **variables):
    """The shell replaces itself with the step's only command, so the server has the pid of this command."""
    return ["env", "-u", "JAVA_HOME", *(f"{name}={value}" for name, value in variables.items()), "bash", "-c", f"exec env {STEPS[step].strip()}"]


def children_of(pid):
    found = []
    for status in pathlib.Path("/proc").glob("[0-9]*/status"):
        with contextlib.suppress(OSError):
            found += [int(status.parent.name)] if f"\nPPid:\t{pid}\n" in status.read_text() else []
    return found


class CombinedNode(Broker):
    """By default, it is the only voter of a static quorum. `kind` is "hayward" or "java", and counts at the next start, as do the
    JVM's `options`, the `overlay` in front of Kafka's class path, and the folder `archive`."""

    def __init__(self, folder, node_id=1, controller_port=None, settings=None, version=kafka_jars.DEFAULT_VERSION, kind="hayward"):
        port, self.controller_port = free_port(), controller_port or free_port()
        self.kind, self.options, self.overlay, self.archive = kind, [], None, HAYWARD.parent
        listeners = f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://{self.controller_address}"
        super().__init__(folder, None, node_id, port, version=version)
        self.configure({**BROKER, "process.roles": "broker,controller", "listeners": listeners,
                        "controller.quorum.voters": f"{node_id}@{self.controller_address}", **(settings or {})})

    def configure(self, changes):
        """None removes a key."""
        self.settings = {key: value for key, value in {**self.settings, **changes}.items() if value is not None}
        write_properties(self.config, self.settings)

    @property
    def controller_address(self):
        return f"127.0.0.1:{self.controller_port}"

    @property
    def broker_copy(self):
        return self.data / "__cluster_metadata-1/__cluster_metadata-0"

    def format(self, jvm, *flags):
        """With the tool of the node's release, because older ones do not find all that a newer one writes."""
        arguments = ["format", "-t", CLUSTER_ID, "-c", self.config, *flags]
        if jvm.version == self.version:
            jvm.tool("storage", *arguments)
        else:
            subprocess.run(kafka_jars.java(jvm.tools["storage"], *arguments, version=self.version), check=True, timeout=120)
        return self

    def command(self):
        arguments = [*self.options, *super().command()[1:-1]]
        if self.overlay:
            arguments[arguments.index("-cp") + 1] = f"{self.overlay}:{arguments[arguments.index('-cp') + 1]}"
        write_start_script(self.folder, arguments)
        step = "start-combined" if self.kind == "hayward" else "start-java"
        return command_of_step(step, ARCHIVE=self.archive, KAFKA=self.folder, CONFIG=self.config)

    def run(self, kind=None):
        """Starts the node, and returns its log until Kafka's line about the start."""
        self.kind, since = kind or self.kind, len(self.log())
        return self.start().wait_running(since=since).log()[since:]

    def controller_alone(self):
        """A process for the repairs of docs/operating/recovery.md. It is not started yet."""
        alone = Process("alone", self.folder)
        alone.command = lambda: [HAYWARD, "run", "-c", self.config, "--accept-data-loss"]
        return alone

    def child(self):
        """The pid of Hayward, or None."""
        return next(iter(children_of(self.process.pid)), None)

    def signal_child(self, number):
        os.kill(self.child(), number)


class CombinedNodes(Trio):
    """The ids begin with 1. `prepare` is called with each node before it is formatted."""

    def __init__(self, cluster, kinds, dynamic=False, settings=None, version=kafka_jars.DEFAULT_VERSION, prepare=lambda node: None):
        self.jvm = cluster.jvm
        ports = {node: free_port() for node in range(1, len(kinds) + 1)}
        self.controllers = ",".join(f"127.0.0.1:{port}" for port in ports.values())
        voters = [f"{node}@127.0.0.1:{port}" for node, port in ports.items()]
        self.quorum_properties = {"controller.quorum.voters": "" if dynamic else ",".join(voters),
                                  "controller.quorum.bootstrap.servers": self.controllers if dynamic else ""}
        flags = ["--initial-controllers", ",".join(f"{voter}:{directory_id()}" for voter in voters)] if dynamic else []
        own = {**{key: value or None for key, value in self.quorum_properties.items()}, **(settings or {})}
        self.nodes = {node: CombinedNode(cluster.folder / f"node-{node}", node, ports[node], own, version, kind) for node, kind in zip(ports, kinds)}
        self.brokers, self.controller = dict(self.nodes), self.nodes[1]
        for node in self.nodes.values():
            prepare(node)
            cluster.started.append(node.format(self.jvm, *flags))
        self.start(*self.nodes)

    def start(self, *nodes):
        """A node that has fallen back to plain Java would pass most tests."""
        super().start(*nodes)
        for node in (self.nodes[each] for each in nodes if each in self.nodes):
            assert (node.child() is not None) == (node.kind == "hayward"), node.log()[-3000:]

    def write(self, replicas):
        """Returns a new topic with the record "kept"."""
        topic = self.create([replicas])
        subprocess.run(["kcat", "-P", "-b", self.bootstrap, "-t", topic], input=b"kept\n", check=True, timeout=120)
        return topic

    def freeze_leader(self, topic):
        """Freezes the leading node until the other brokers know this new topic, and returns how many seconds that took."""
        leader = self.nodes[self.describe()["leader"]]
        others, pids = [node for node in self.nodes.values() if node is not leader], {leader.process.pid, leader.child()} - {None}
        begun = time.monotonic()
        try:
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            commands.create_topic([node.controller_port for node in others], topic)
            wait_until(f"the other brokers know {topic}", lambda: all(knows(node, topic) for node in others), 60, 0.05)
            return time.monotonic() - begun
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def describe(self):
        """The leader's description of the quorum; see wire.described. The controllers' listener must be a plain one."""
        def told():
            answers = (wire.ask(node.controller_port, wire.describe_quorum(), 5) for node in self.nodes.values() if node.alive())
            return next((each for each in map(wire.described, filter(None, answers)) if each["error"] == 0), None)
        return wait_until("a node leads", told, 60, 0.1)
