"""Follows docs/operating/recovery.md with Strimzi's properties and directories, and a real broker. A folder stands for each pod."""
import os
import shutil
import subprocess

import pytest

from tests.harness.platforms import PLATFORMS, Machine
from tests.harness.processes import HAYWARD, Broker, Process, free_port, listening, wait_until
from tests.harness.recovery_guide import log_bytes
from tests.harness.strimzi_guide import MANIFESTS, STEPS

STRIMZI = PLATFORMS["strimzi"]._replace(files=("strimzi",))
KUBECTL = """#!/bin/bash
[ "$1" = exec ] || exit 2
if [ "$2" = -i ]; then shift; else exec < /dev/null; fi
pod=$PODS/${2/my-cluster-controller/strimzi}
shift 3
arguments=()
for argument; do
  case $argument in
    hayward | /mnt/hayward/usr/bin/hayward) arguments+=("$PROGRAM") ;;
    /tmp/strimzi.properties | /opt/kafka/custom-config/server.config) arguments+=("$pod/server.properties") ;;
    *) arguments+=("${argument/\\/var\\/lib\\/kafka/$pod/var/lib/kafka}") ;;
  esac
done
exec "${arguments[@]}"
"""


class Pods:
    def __init__(self, machine):
        self.machine, self.folder = machine, machine.folder
        broker_file = machine.start_controllers("strimzi", STRIMZI)
        self.controllers = dict(zip(STRIMZI.nodes, machine.started))
        self.kubectl = self.folder / "kubectl"
        self.kubectl.write_text(KUBECTL)
        self.kubectl.chmod(0o755)
        variables = {**machine.kubernetes.environment, "PODS": self.folder, "PROGRAM": HAYWARD, "PATH": f"{self.folder}:{os.environ['PATH']}",
                     "HAYWARD_CONTROLLER": ",".join(node.address for node in self.controllers.values())}
        self.env = ["env", *(f"{name}={value}" for name, value in variables.items())]
        self.start_broker(dict(line.split("=", 1) for line in broker_file.read_text().splitlines()))

    def start_broker(self, settings):
        pod = self.folder / "my-cluster-broker-0"
        self.broker_data = pod / "var/lib/kafka/data-0/kafka-log0"
        self.broker = Broker(pod, "", 0, settings={**settings, "node.id": 0, "log.dirs": self.broker_data})
        self.machine.started.append(self.broker.format(self.machine.jvm))
        self.broker.start().wait_running()
        client = pod / "client.properties"
        client.write_text("".join(f"{key.removeprefix('client.')}={value}\n" for key, value in settings.items() if key.startswith("client.")))
        self.at_broker = ("--bootstrap-server", settings["listeners"].partition("://")[2], "--command-config", client)

    def start_backup(self):
        backup = Process("backup", self.folder / "hayward-backup-0")
        (backup.folder / "var/lib/kafka/data").mkdir(parents=True)
        shutil.copy(self.controllers[3].config, backup.folder)
        container, = MANIFESTS["backup"]["spec"]["template"]["spec"]["containers"]
        arguments = [f"127.0.0.1:{free_port()}" if argument == "0.0.0.0:9404" else argument for argument in container["command"]]
        backup.command = lambda: [*self.env, self.kubectl, "exec", "hayward-backup-0", "--", *arguments]
        self.machine.started.append(backup.start())
        return backup.folder / "var/lib/kafka/data/backup"

    def create_topic(self, name):
        self.machine.jvm.tool("topics", *self.at_broker, "--create", "--topic", name, "--replication-factor", 1)
        wait_until(f"the broker knows {name}", (self.broker_data / f"{name}-0").exists)

    def follow(self, step, expected=""):
        """Repeats the step until it succeeds and prints the expected text."""
        tries = []

        def succeeds():
            tries.append(subprocess.run([*self.env, "bash", "-eo", "pipefail", "-c", STEPS[step]], cwd=self.folder, capture_output=True,
                                        text=True, timeout=120))
            return tries[-1].returncode == 0 and expected in tries[-1].stdout
        wait_until(lambda: f"{step}: {tries[0]}\n{tries[-1]}", succeeds, 60, 1)
        print(tries[-1].stdout)
        return tries[-1].stdout

    def data(self, node):
        return self.controllers[node].folder / f"var/lib/kafka/data-0/kafka-log{node}"

    def stop(self, *nodes, lost):
        for node in nodes:
            self.controllers[node].kill()
        wait_until("the ports are closed", lambda: not any(listening(int(self.controllers[node].address.split(":")[1])) for node in nodes))
        for node in lost:
            shutil.rmtree(self.data(node))

    def start(self, *nodes):
        """Like Strimzi's start script."""
        for node in nodes:
            self.controllers[node].format(STRIMZI.format, "")
            (self.data(node) / "__cluster_metadata-0/quorum-state").unlink(missing_ok=True)
            self.controllers[node].start()


@pytest.fixture
def pods(tmp_path, jvm):
    machine = Machine(tmp_path, jvm)
    try:
        yield Pods(machine)
    finally:
        machine.stop()


def test_the_guide_replaces_one_volume_and_recovers_from_the_loss_of_two(pods):
    backup = pods.start_backup()
    pods.create_topic("orders")
    pods.follow("check", "can switch")
    wait_until("the backup has the topic", lambda: b"orders" in log_bytes(backup))

    pods.stop(3, lost=[3])
    pods.follow("refill")
    pods.start(3)
    pods.follow("verify", "1 topic")

    pods.stop(3, 4, 5, lost=[3, 4])
    for step in ("copy-broker", "copy-controller", "copy-backup", "plan"):
        pods.follow(step)
    assert pods.follow("recover").count("Done") == 3
    pods.start(3, 4, 5)
    pods.create_topic("payments")
    pods.follow("verify-recovery", "2 topics")
    wait_until("the backup follows the recovered quorum", lambda: b"payments" in log_bytes(backup))
