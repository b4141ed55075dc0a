"""The cluster that stays after the demo. It writes a file for the user's shell, and obeys the command `demo` (remote.py).

The user's shell does not start servers itself, because only the processes of the demo end with it.
"""
import contextlib
import json
import pathlib
import shlex
import socket
import subprocess
import sys
import time
from typing import Any, NoReturn

from bench.common.crash_trial import TOPIC, restore
from bench.demo import display, remote
from tests.harness import kafka_jars, processes, quorum
from tests.harness.jvm import SOURCES, TOOLS
from tests.harness.processes import Controller, Hayward, MetadataReplica
from tests.harness.trio import Trio

PAGE_KEY = "hayward.http.listener"
FRAGILE_TOPIC = "clicks"
MIGRATED = 3003  # the controller that docs/start.md moves to Java and back
SCRIPTS = {f"kafka-{name}.sh": TOOLS[name] for name in (
    "topics", "configs", "features", "metadata-quorum", "leader-election", "console-producer", "console-consumer", "consumer-groups")}
SCRIPTS["kafka-producer-perf-test.sh"] = TOOLS["producer-perf"]
NEXT_STEPS = """\
The status page is {page}
In another terminal, this line gives you `hayward`, Kafka's tools and `demo`:

  . {env}

See a bad day. The topic "{fragile}" has only one replica, so the page will name an offline partition:
  demo kill 2
  hayward status
  demo start 2
Move a controller to Java and back, on the same files:
  demo stop {follower} && demo start {follower} java
  hayward quorum status
  demo stop {follower} && demo start {follower} hayward

docs/start.md explains these steps. Press Ctrl+C here to end the demo."""


def make_controller(kind: str, folder: pathlib.Path, settings: dict[str, object], **options: Any) -> Controller:
    """A controller with a status page. It keeps the page's port when it changes its kind; Java ignores the setting."""
    config = folder / "server.properties"
    lines = config.read_text().splitlines() if config.exists() else []
    known = [line.partition("=")[2] for line in lines if line.startswith(PAGE_KEY)]
    return quorum.make(kind, folder, settings={**settings, PAGE_KEY: known[0] if known else f"127.0.0.1:{processes.free_port()}"}, **options)


def page(controller: Controller) -> str:
    return f"http://{controller.settings[PAGE_KEY]}"


class Refused(Exception):
    """The text tells the user why."""


class Playground:
    def __init__(self, folder: pathlib.Path, trio: Trio) -> None:
        self.folder, self.trio, self.quorum = folder, trio, trio.controller

    def serve(self) -> NoReturn:
        print("\nStarting the brokers of Hayward's cluster again ...")
        restore(self.trio, TOPIC)
        self.trio.create([[node] for node in self.trio.brokers], name=FRAGILE_TOPIC)
        self.trio.jvm.stop()
        with contextlib.chdir(self.folder):  # the path of a socket must be short
            listener = socket.create_server(remote.SOCKET, family=socket.AF_UNIX)
        leader = processes.wait_until(f"node {MIGRATED} is a follower", self.lasting_leader, 60, 0.5)
        display.heading("Hayward's cluster is yours")
        print(NEXT_STEPS.format(page=page(leader), env=shlex.quote(str(self.write_env())), fragile=FRAGILE_TOPIC,
                                follower=MIGRATED))
        while True:
            connection, _ = listener.accept()
            with connection, contextlib.suppress(OSError, ValueError):  # the user may interrupt the command
                connection.settimeout(10)
                connection.sendall(json.dumps(self.answer(**json.loads(connection.makefile().readline()))).encode())

    def lasting_leader(self) -> Controller | None:
        """The user watches the leader's page, so the tutorial must not stop that node."""
        leader: Controller = self.quorum.leader()
        if leader.node_id != MIGRATED:
            return leader
        subprocess.run([processes.HAYWARD, "quorum", "transfer", "--controller", self.quorum.bootstrap], capture_output=True)
        return None

    def write_env(self) -> pathlib.Path:
        commands = {name: kafka_jars.java(main, heap="256m", options=[f"-Dlog4j2.configurationFile={SOURCES}/log4j2.properties"])
                    for name, main in SCRIPTS.items()}
        commands["hayward"] = [str(processes.HAYWARD.resolve())]
        commands["demo"] = [sys.executable, "-S", "-B", remote.__file__, str(self.folder)]
        programs = self.folder / "bin"
        programs.mkdir()
        for name, command in commands.items():
            (programs / name).write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
            (programs / name).chmod(0o700)
        variables = {"HAYWARD_CONTROLLER": self.quorum.bootstrap, "BROKERS": self.trio.bootstrap, "DEMO": str(self.quorum.folder)}
        lines = [f'export PATH={shlex.quote(str(programs))}:"$PATH"', "unset HAYWARD_COMMAND_CONFIG",
                 *(f"export {name}={shlex.quote(value)}" for name, value in variables.items())]
        env = self.folder / "env"
        env.write_text("\n".join(lines) + "\n")
        return env

    def nodes(self) -> dict[int, MetadataReplica]:
        return {**self.trio.brokers, **self.quorum.nodes}

    def answer(self, action: str, node: int | None, kind: str | None) -> dict[str, object]:
        try:
            if action == "list":
                return {"code": 0, "text": self.describe()}
            if node not in self.nodes():
                raise Refused(f"expected one of the nodes {', '.join(map(str, self.nodes()))}, found {node}")
            assert node is not None
            return {"code": 0, "text": self.start(node, kind) if action == "start" else self.end(node, action)}
        except Refused as refusal:
            return {"code": 2, "text": f"error: {refusal}"}
        except AssertionError as failure:
            return {"code": 1, "text": f"error: {failure}"}

    def describe(self) -> str:
        lines = [f"{'node':<6}{'program':<20}{'pid':<9}{'address':<17}status page"]
        for node, process in self.nodes().items():
            program = "Kafka broker" if node in self.trio.brokers else f"{self.quorum.nodes[node].kind.capitalize()} controller"
            child: Any = process.process
            pid = child.pid if process.alive() else "down"
            link = page(process) if isinstance(process, Hayward) else ""
            address = (self.trio.brokers.get(node) or self.quorum.nodes[node]).bootstrap
            lines.append(f"{node:<6}{program:<20}{pid:<9}{address:<17}{link}".rstrip())
        return "\n".join([*lines, "Each node has a folder in $DEMO, with its settings, data and log."])

    def end(self, node: int, action: str) -> str:
        process = self.nodes()[node]
        if not process.alive():
            raise Refused(f"node {node} is down already; `demo start {node}` starts it")
        if action == "kill":
            process.kill()
        else:
            process.stop()
        return f"Node {node} has ended after {'SIGKILL' if action == 'kill' else 'SIGTERM'}."

    def start(self, node: int, kind: str | None) -> str:
        process = self.nodes()[node]
        if process.alive():
            raise Refused(f"node {node} is running; stop it first with `demo stop {node}`")
        if node in self.trio.brokers:
            if kind:
                raise Refused(f"node {node} is a broker, and only a controller can be {kind}")
            return self.start_broker(node)
        # With io_uring, the port of a killed controller closes a moment after its process has ended.
        old = self.quorum.nodes[node]
        processes.wait_until(f"port {old.port} is free", lambda: not processes.listening(old.port), 10)
        new = self.quorum.nodes[node] = self.quorum.new(node, kind or old.kind)
        new.start().wait_ready()
        program = "hayward run -c" if isinstance(new, Hayward) else "kafka-server-start.sh"
        return f"Node {node} runs. It was started with: {program} {shlex.quote(str(new.config))}"

    def start_broker(self, node: int) -> str:
        """A broker waits for the controllers. If they have no leader, the user must be able to start one meanwhile."""
        broker = self.trio.brokers[node]
        since, deadline = len(broker.log()), time.monotonic() + 120
        broker.start()
        while "Kafka Server started" not in broker.log()[since:]:
            if not broker.alive():
                raise AssertionError(f"broker {node} has ended:\n{broker.log()[-2000:]}")
            if len(self.quorum.living()) < 2 or time.monotonic() > deadline:
                return f"Broker {node} is starting, and waits for an active controller. `hayward quorum status` says whether there is one."
            time.sleep(0.2)
        return f"Broker {node} runs."
