"""Follows "A new cluster" in docs/operating/running.md with three controllers and one real broker. Each machine of the guide is a folder."""
import os
import re
import shlex
import subprocess

import pytest

from tests.harness import kafka_jars
from tests.harness.processes import HAYWARD, ROOT, Process, free_port, java_command, wait_until

GUIDE = (ROOT / "docs/operating/running.md").read_text()
STEPS = dict(re.findall(r"<!-- step: (\S+) -->\n```\w+\n(.*?)```", GUIDE, re.S))
ADDRESS = re.compile(r"(?:controller|broker)-\d:\d+")


def file_of_controller(number):
    """The guide prints the first controller's file, and says what differs in the others."""
    text = STEPS["controller-1"].replace("node.id=3001", f"node.id=300{number}")
    return re.sub(r"(?m)^(listeners=CONTROLLER://|hayward.http.listener=)controller-1", rf"\1controller-{number}", text)


class Machine(Process):
    def __init__(self, name, cluster, addresses, steps):
        super().__init__(name, cluster.folder / name)
        self.addresses, self.steps, self.cluster_id = addresses, steps, ""
        self.is_hayward = name.startswith("controller")
        (self.folder / ("server.properties" if self.is_hayward else "broker.properties")).write_text(self.step(name))
        cluster.started.append(self)

    def step(self, name):
        text = ADDRESS.sub(lambda found: self.addresses[found[0]], self.steps[name])
        return re.sub(r"/var/lib/\w+", f"{self.folder}/data", text).replace("/etc/hayward/", "")

    def options(self):
        return {"cwd": self.folder, "env": {**os.environ, "PATH": f"{HAYWARD.parent}:{os.environ['PATH']}", "CLUSTER_ID": self.cluster_id}}

    def run(self, step, check=True):
        done = subprocess.run(["sh", "-ec", self.step(step)], capture_output=True, text=True, timeout=180, **self.options())
        print(f"{self.name}: {step}\n{done.stdout}{done.stderr}")
        assert done.returncode == 0 or not check, done
        return done.stdout if done.returncode == 0 else ""

    def run_until(self, step, pattern):
        wait_until(f"the step {step} prints {pattern!r}", lambda: re.search(pattern, self.run(step, check=False)), 60, 0.5)

    def command(self):
        *before, server = self.step("run" if self.is_hayward else "broker").splitlines()
        return ["sh", "-ec", "\n".join([*before, f"exec {server}"])]

    def serve(self):
        self.start(**self.options()).wait_for_log("Kafka Server started", 180)

    def install_kafka(self, jvm):
        scripts = {tool: kafka_jars.java(jvm.tools[tool]) for tool in ("storage", "topics")}
        scripts["server-start"] = java_command(self.folder, kafka_jars.DEFAULT_VERSION, "FILE")[:-1]
        (self.folder / "bin").mkdir()
        for name, command in scripts.items():
            script = self.folder / f"bin/kafka-{name}.sh"
            script.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
            script.chmod(0o755)


def for_static_quorum(step):
    step = re.sub(r"controller.quorum.bootstrap.servers=.*\n", STEPS["static"], step)
    return re.sub(r" --standalone| --no-initial-controllers", "", step)


@pytest.mark.parametrize("dynamic", [True, False], ids=["dynamic", "static"])
def test_the_guide_leads_to_a_cluster_that_can_spare_a_controller(cluster, jvm, dynamic):
    steps = {**STEPS, "controller-2": file_of_controller(2), "controller-3": file_of_controller(3)}
    if not dynamic:
        steps = {name: for_static_quorum(step) for name, step in steps.items()}
    addresses = {address: f"127.0.0.1:{free_port()}" for address in set(ADDRESS.findall("".join(steps.values())))}
    machines = [Machine(name, cluster, addresses, steps) for name in ("controller-1", "controller-2", "controller-3", "broker-1")]
    first, *others, broker = machines
    cluster_id = first.run("id").strip()
    for machine in machines:
        machine.cluster_id = cluster_id

    first.run("format-first")
    for machine in others:
        machine.run("format-others")
    for machine in (first, *others):
        machine.serve()
    if dynamic:
        for machine in others:
            machine.run("make-voter")
    broker.install_kafka(jvm)
    broker.serve()

    assert "Created topic hello" in broker.run("topic")
    first.run_until("verify-cluster", r"3001 .*Hayward.*\n.*3002 .*Hayward.*\n.*3003 .*Hayward")
    first.run_until("verify-cluster", re.search(r"^healthy: .*", GUIDE, re.M)[0])
    first.run_until("may-stop", "can be stopped")
