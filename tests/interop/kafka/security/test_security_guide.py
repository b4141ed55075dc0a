"""Runs the commands of docs/operating/security.md in a cluster of three Hayward controllers and a Java broker, while a client
produces. No message may be lost."""
import json
import os
import re
import shlex
import shutil
import subprocess

from tests.harness import kafka_jars
from tests.harness.jvm import TOOLS
from tests.harness.processes import HAYWARD, ROOT, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.stalls import repeat_after_stall

GUIDE = (ROOT / "docs/operating/security.md").read_text()
DETAILS = (ROOT / "docs/reference/security-details.md").read_text()  # has the switch to another keystore
SHELL = re.findall(r"^```sh\n(.*?)^```", GUIDE + DETAILS, re.M | re.S)
FUNCTION = re.search(r"^certificate\(\) \{.*?^}\n", GUIDE, re.M | re.S).group()
HOSTS = re.compile(r"DNS:\w+\.example\.com")


class Guide:
    """Runs the commands of the guide in a folder, with the addresses of this test."""

    def __init__(self, folder, jvm):
        self.folder, self.address, self.node = folder, None, None
        folder.mkdir()
        configs = folder / "kafka-configs.sh"
        configs.write_text(f'#!/bin/sh\nexec {shlex.join(kafka_jars.java(jvm.tools["configs"]))} "$@"\n')
        configs.chmod(0o755)

    def run(self, text):
        text = HOSTS.sub("DNS:localhost,IP:127.0.0.1", text).replace("controller.example.com:9093", str(self.address))
        text = text.replace("--entity-name 3000", f"--entity-name {self.node}").replace("/etc/kafka", str(self.folder))
        text = text.replace("listener.name.controller", "listener.name.secure")
        done = subprocess.run(["bash", "-ec", FUNCTION + text], cwd=self.folder, capture_output=True, text=True, timeout=180,
                              env={**os.environ, "PATH": f"{HAYWARD.parent}:{self.folder}:{os.environ['PATH']}"})
        assert done.returncode == 0, f"{text}\n{done.stdout}\n{done.stderr}"
        return done.stdout

    def block(self, beginning):
        """Runs the block that begins with this text."""
        found, = [block for block in SHELL if block.startswith(beginning)]
        return self.run(found)


def secure(listener, store, trust):
    """The TLS settings of the guide, with the name of this listener and the paths of a node's files."""
    text, = re.findall(r"^```properties\n(.*?)^```", GUIDE, re.M | re.S)
    settings = dict(line.split("=", 1) for line in text.splitlines())
    del settings["listener.security.protocol.map"]
    return {key.replace(".controller.", f".{listener}."):
            value.replace("/etc/kafka/node.pem", str(store)).replace("/etc/kafka/trust.pem", str(trust)) for key, value in settings.items()}


def restart(node, settings):
    """Restarts a node. `settings` has only the settings that change; None removes a setting."""
    node.settings = {key: value for key, value in {**node.settings, **settings}.items() if value is not None}
    write_properties(node.config, node.settings)
    node.stop()
    return node.start()


class Producer:
    """Sends numbered messages until it is stopped."""

    def __init__(self, broker, folder):
        self.out = folder / "producer.out"
        with open(self.out, "w") as out:
            self.process = subprocess.Popen(
                kafka_jars.java(TOOLS["verifiable-producer"], "--bootstrap-server", broker.bootstrap, "--topic", "numbers",
                                "--throughput", 100, "--acks", -1, heap="128m"),
                stdout=out, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def acknowledged(self):
        lines = [json.loads(line) for line in self.out.read_text().splitlines() if line.startswith('{"') and line.endswith("}")]
        return {line["value"] for line in lines if line["name"] == "producer_send_success"}

    def wait_for_more(self):
        before = len(self.acknowledged())
        wait_until(lambda: f"messages are acknowledged: {self.out.read_text()[-1000:]}",
                   lambda: len(self.acknowledged()) > before + 10, 60, 0.2)

    def stop(self):
        self.process.terminate()
        self.process.wait(120)


def test_the_commands_of_the_security_guide_work(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True)
    broker = cluster.broker(quorum)
    jvm.tool("topics", "--bootstrap-server", broker.bootstrap, "--create", "--topic", "numbers")
    producer = Producer(broker, cluster.folder)
    try:
        change_to_tls(cluster, jvm, quorum, broker, producer)
        producer.wait_for_more()
    finally:
        producer.stop()

    def lost():  # the consumer also gives up if the broker is slow
        read = jvm.tool("console-consumer", "--bootstrap-server", broker.bootstrap, "--topic", "numbers", "--from-beginning",
                        "--timeout-ms", "3000", check=False).out.split()
        return producer.acknowledged() - set(read)
    wait_until(lambda: f"{len(lost())} of {len(producer.acknowledged())} messages are lost", lambda: not lost(), 90)


def change_to_tls(cluster, jvm, quorum, broker, producer):
    """Follows the steps in the table of the guide."""
    guide = Guide(cluster.folder / "guide", jvm)
    guide.block("openssl req")
    files = guide.folder
    shutil.copy(files / "ca.pem", files / "trust.pem")
    shutil.copy(files / "ca.pem", files / "brokers-trust.pem")
    ports = {node: free_port() for node in quorum.nodes}
    old_servers, new_servers = quorum.bootstrap, ",".join(f"127.0.0.1:{port}" for port in ports.values())

    def may_stop(node, *options):
        def asked():
            return subprocess.run([HAYWARD, "quorum", "may-stop", str(node), *options], capture_output=True).returncode == 0
        wait_until(f"{node} can be stopped", asked, 60, 0.2)

    # Steps 1 and 2: add a second listener, then make it the first one in controller.listener.names.
    for names, servers in ("CONTROLLER,SECURE", old_servers), ("SECURE,CONTROLLER", new_servers):
        for number, node in quorum.nodes.items():
            may_stop(number, "--bootstrap-controller", old_servers)
            both = f"CONTROLLER://{node.bootstrap},SECURE://127.0.0.1:{ports[number]}"
            restart(node, {"listeners": both, "advertised.listeners": both, "controller.listener.names": names,
                           "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,SECURE:SSL",
                           "controller.quorum.bootstrap.servers": servers,
                           **secure("secure", files / "controller.pem", files / "trust.pem")}).wait_ready()
    since = len(broker.log())
    restart(broker, {"controller.listener.names": "SECURE", "controller.quorum.bootstrap.servers": new_servers,
                     "listener.security.protocol.map": "SECURE:SSL,PLAINTEXT:PLAINTEXT",
                     **secure("secure", files / "broker.pem", files / "brokers-trust.pem")}).wait_running(since=since)
    producer.wait_for_more()

    # Step 3: the old listener is closed.
    guide.node = min(ports)
    guide.address = f"127.0.0.1:{ports[guide.node]}"
    (files / "admin.properties").write_text("security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location=" + str(files / "admin.pem") +
                                            "\nssl.truststore.type=PEM\nssl.truststore.location=" + str(files / "ca.pem") + "\n")
    tool = ("--bootstrap-controller", new_servers, "--command-config", str(files / "admin.properties"))
    for number, node in quorum.nodes.items():
        may_stop(number, *tool)
        only = f"SECURE://127.0.0.1:{ports[number]}"
        node.port = ports[number]
        restart(node, {"listeners": only, "advertised.listeners": only, "controller.listener.names": "SECURE",
                       "listener.security.protocol.map": "SECURE:SSL"}).wait_ready()

    def is_healthy():
        return subprocess.run([HAYWARD, "quorum", "status", *tool], capture_output=True).returncode == 0

    def status_by_the_guide():
        """The commands fail if a voter is stalled just then. They must succeed in a healthy quorum."""
        wait_until("the quorum is healthy", is_healthy, 60, 0.2)
        return guide.block("cat > admin.properties")
    assert "certificate: CN=controller,O=Example, expires in 36" in repeat_after_stall(status_by_the_guide)
    producer.wait_for_more()
    change_authority(jvm, quorum, broker, producer, guide)


def change_authority(jvm, quorum, broker, producer, guide):
    """Renews a certificate, and replaces the authority."""
    files = guide.folder
    controllers = list(quorum.nodes.values())

    def wait_for_reload(action):
        since = {node: len(node.log()) for node in controllers}
        action()
        for node in controllers:
            node.wait_for_log("new connections use the changed key store", 60, since[node])
    wait_for_reload(lambda: guide.block("certificate controller"))
    guide.block("mkdir -p new")
    wait_for_reload(lambda: shutil.copy(files / "both.pem", files / "trust.pem"))
    shutil.copy(files / "both.pem", files / "brokers-trust.pem")
    for name in "ca.key", "ca.pem":
        shutil.copy(files / "new" / name, files / name)
    guide.run("certificate broker DNS:broker.example.com")
    since = len(broker.log())
    restart(broker, {}).wait_running(since=since)
    producer.wait_for_more()
    wait_for_reload(lambda: guide.run("certificate controller DNS:controller.example.com"))
    wait_for_reload(lambda: shutil.copy(files / "new/ca.pem", files / "trust.pem"))
    guide.run("certificate admin DNS:admin.example.com")
    assert "CN=new kafka authority" in guide.run(
        "hayward status --controller controller.example.com:9093 --command-config admin.properties")
    # The cluster can still elect another leader.
    leader, *_ = wait_until("a controller is active", lambda: [node for node in controllers if '"active":true' in subprocess.run(
        [HAYWARD, "status", "--json", "--controller", node.bootstrap, "--command-config", files / "admin.properties"], cwd=files,
        capture_output=True, text=True).stdout], 60, 0.2)
    leader.stop()
    broker.create_topic(jvm, "after")
    leader.start().wait_ready()
    since = len(quorum.nodes[guide.node].log())
    shutil.copy(files / "controller.pem", files / "other.pem")
    guide.block("kafka-configs.sh")
    quorum.nodes[guide.node].wait_for_log("new connections use the changed key store", 60, since)
