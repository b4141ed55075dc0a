"""Builds the container image and starts it with podman and runc, with the settings of the image apache/kafka. The
default seccomp profile forbids io_uring, so the controller uses epoll."""
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import uuid
import warnings

import pytest
import yaml

from tests.harness import scrape
from tests.harness.identity_provider import IdentityProvider, SigningKey
from tests.harness.kerberos import Realm
from tests.harness.model_brokers import ModelBrokers
from tests.harness.other_systems import CONTAINER_LIMITS
from tests.harness.processes import HAYWARD, ROOT, Broker, Process, free_port, listening, wait_until, write_properties
from tests.harness.sasl import Login
from tests.harness.settings import sasl, variables

RUN = ["podman", "run", "--runtime", "runc", "--network", "host", "--read-only", *CONTAINER_LIMITS]
PATIENT = ("--timeout-ms", "60000")


def podman(*arguments, check=True):
    done = subprocess.run(["podman", *map(str, arguments)], capture_output=True, text=True, timeout=180)
    assert not check or done.returncode == 0, done.stdout + done.stderr
    return done


def log_of(name):
    done = podman("logs", name)
    return done.stdout + done.stderr


def stop(name):
    assert podman("inspect", "-f", "{{.State.Running}}", name).stdout.strip() == "true", log_of(name)
    podman("stop", "-t", 90, name)
    assert podman("inspect", "-f", "{{.State.ExitCode}}", name).stdout.strip() == "0", log_of(name)


def remove(name, volume=None):
    """The process of a container is no child of the test, so only podman knows whether it has failed."""
    try:
        code = podman("container", "inspect", "-f", "{{.State.ExitCode}}", name, check=False).stdout.strip()
        assert code in ("", "0"), f"the container has ended with exit code {code}: {log_of(name)}"
    finally:
        podman("rm", "-f", "-v", "-t", 0, name, check=False)
        if volume:
            podman("volume", "rm", "-f", volume, check=False)


@contextlib.contextmanager
def running(loaded, port, settings, *options):
    """Runs a controller in a container, and yields the name of the container."""
    name = f"hayward-{uuid.uuid4().hex[:8]}"
    settings = {"controller.quorum.voters": f"1@127.0.0.1:{port}", "log.dirs": "/var/lib/kafka/data", **settings}
    environment = [argument for variable in variables(port, settings) for argument in ("-e", variable)]
    try:
        podman(*RUN[1:], "-d", "--name", name, "-v", f"{name}-data:/var/lib/kafka/data", *options, *environment, loaded)
        wait_until(lambda: log_of(name), lambda: listening(port), timeout=60)
        yield name
    finally:
        remove(name, f"{name}-data")


@pytest.fixture(scope="module")
def image(tmp_path_factory):
    image_tar = tmp_path_factory.mktemp("image") / "hayward-image.tar"
    subprocess.run([sys.executable, str(ROOT / "packaging/build_image.py"), "--program", str(HAYWARD), "--output", str(image_tar)],
                   check=True, timeout=600)
    return image_tar


def why_no_containers(root):
    """Runs the system's own `true` in a container, so that a fault of the image cannot look like one of the machine."""
    if not shutil.which("podman") or not shutil.which("runc"):
        return "podman and runc are not installed"
    for path in ("/bin/true", *re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", "/bin/true"], text=True))):
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, root / path[1:])
    tried = podman(*RUN[1:], "--rm", "--rootfs", root, "/bin/true", check=False)
    return tried.returncode != 0 and "podman cannot run a container here: " + tried.stderr.strip()


@pytest.fixture(scope="module")
def loaded(image, tmp_path_factory):
    """The image's name. Skips the test if this machine cannot run any container."""
    reason = why_no_containers(tmp_path_factory.mktemp("root"))
    if reason:
        message = f"LEFT OUT, THE CONTAINER IMAGE IS NOT TESTED: {reason}"
        warnings.warn(message)
        pytest.skip(message)
    name = podman("load", "-q", "-i", image).stdout.split()[-1]
    podman(*RUN[1:], "--rm", name, "hayward", "--version")
    return name


def test_the_container_image_is_small_and_complete(image):
    assert image.stat().st_size < 42e6  # the manual says "about 40 MB"
    files = subprocess.run(["tar", "-xOf", image, "manifest.json"], check=True, capture_output=True, text=True).stdout
    manifest = json.loads(files)[0]
    config = json.loads(subprocess.run(["tar", "-xOf", image, manifest["Config"]], check=True, capture_output=True).stdout)
    assert config["config"]["User"] == "1000:1000"
    layer = subprocess.run(["tar", "-xOf", image, manifest["Layers"][0]], check=True, capture_output=True).stdout
    files = subprocess.run(["tar", "-t"], input=layer, check=True, capture_output=True).stdout.decode()
    for name in ("libcurl.so.4", "libgssapi_krb5.so.2", "libkrb5.so.3", "ossl-modules/legacy.so"):
        assert f"/{name}\n" in files, "the program opens it when it needs it"
    assert "etc/os-release\n" in files and "var/lib/dpkg/status.d/libc6\n" in files, "scanners read them"


def test_a_time_is_read_in_the_zone_of_the_container(loaded):
    """Noon in Tokyo is 03:00 UTC. The refusal of a future time shows how it was read."""
    def history(zone):
        return podman(*("none" if argument == "host" else argument for argument in RUN[1:]), "--rm", "-e", f"TZ={zone}", loaded, "hayward", "history",
                      "--since", "2099-03-01 12:00", check=False)
    assert "2099-03-01 03:00:00 UTC" in history("Asia/Tokyo").stderr
    mistyped = history("Asia/Tokio")
    assert mistyped.returncode == 2 and "does not know the zone TZ=Asia/Tokio" in mistyped.stderr


def test_the_image_runs_with_the_settings_of_the_image_apache_kafka(loaded, tmp_path):
    port, http = free_port(), free_port()
    mounted = tmp_path / "config"
    mounted.mkdir()
    (mounted / "server.properties").write_text("node.id=7\nhayward.shards=2\ncontroller.listener.names=CONTROLLER\n")
    settings = {"offsets.topic.replication.factor": 1, "heap.opts": "-Xmx1g", "hayward.http.listener": f"127.0.0.1:{http}"}
    with running(loaded, port, settings, "-v", f"{mounted}:/mnt/shared/config:ro") as name:
        wait_until(lambda: log_of(name), lambda: "uses epoll, because io_uring cannot be used" in podman("logs", name).stdout, 60, 0.5)
        wait_until(lambda: f"{scrape.get(http, '/readyz')}", lambda: scrape.get(http, "/readyz") == (200, "ready\n"))
        status = subprocess.run([str(HAYWARD), "status", "--controller", f"127.0.0.1:{port}", *PATIENT], capture_output=True, text=True)
        assert status.returncode == 0 and "hAywardTestsCluster000" in status.stdout, status
        process = pathlib.Path("/proc", podman("inspect", "-f", "{{.State.Pid}}", name).stdout.strip(), "status").read_text()
        assert "Uid:\t1000\t1000" in process and "Seccomp:\t2" in process and "CapEff:\t0000000000000000" in process, process

        stop(name)
        wait_until(lambda: log_of(name), lambda: podman("logs", name).stdout.rstrip().endswith("stopped"), 60, 0.5)
        podman("start", name)  # the directory is formatted already
        wait_until(lambda: log_of(name), lambda: listening(port), timeout=60)


def test_any_user_can_use_the_data_folder(loaded):
    """podman gives a new volume to the container's user, and other engines do not. So this uses the folder of the image."""
    environment = [argument for variable in variables(9093, {"controller.quorum.voters": "1@127.0.0.1:9093", "log.dirs": "/var/lib/kafka/data"})
                   for argument in ("-e", variable)]
    name = f"hayward-{uuid.uuid4().hex[:8]}"
    try:
        podman(*("none" if argument == "host" else argument for argument in RUN[1:] if argument != "--read-only"), "-d", "--name", name,
               "--image-volume=ignore", "--user", "23456:34567", *environment, loaded)
        wait_until(lambda: log_of(name), lambda: "active controller" in log_of(name), 60, 0.5)
    finally:
        remove(name)


class BrokerBesideContainer(Broker):
    """A broker in the network namespace of a container."""

    def __init__(self, folder, container, properties):
        super().__init__(folder, "")
        self.config.write_text(f"{properties}log.dirs={self.data}\n")
        self.container_pid = podman("inspect", "-f", "{{.State.Pid}}", container).stdout.strip()

    def command(self):
        return ["nsenter", "-t", self.container_pid, "-n", *(["-U", "--preserve-credentials"] if os.geteuid() else []), *super().command()]


def test_the_broker_of_the_start_page_joins_the_container_of_the_manual(loaded, cluster, jvm):
    """Both keep their addresses, in a network of their own. Only the places of their data differ from the documents."""
    name = f"hayward-{uuid.uuid4().hex[:8]}"
    command = re.search(r"^podman run (.*)", (ROOT / "docs/operating/installing.md").read_text().replace("\\\n", ""), re.M)[1]
    properties = re.search(r"^process.roles=broker\n[^`]*", (ROOT / "docs/start.md").read_text(), re.M)[0]
    assert "-p 9093:9093 " in command
    arguments = shlex.split(re.sub(r"-p \S+", "", command).replace("-v hayward:", f"-v {name}:"))
    try:
        podman(*("none" if argument == "host" else argument for argument in RUN[1:]), "--pull=never", "-d", "--name", name, *arguments)
        wait_until(lambda: log_of(name), lambda: "ready on" in log_of(name), 60, 0.5)
        broker = BrokerBesideContainer(cluster.folder / "broker", name, properties)
        cluster.started.append(broker)
        jvm.tool("storage", "format", "-t", re.search(r"CLUSTER_ID=(\S+)", command)[1], "-c", broker.config)
        for _ in range(2):  # a broker with the wrong kind of quorum can fail at its second start
            since = len(broker.log())
            broker.start().wait_running(since=since)
            status = json.loads(podman("exec", name, "hayward", "status", "--json", *PATIENT).stdout)
            assert [each["state"] for each in status["brokers"]] == ["unfenced"]
            broker.stop()
    finally:
        remove(name, name)


def test_the_image_accepts_tokens_of_an_identity_provider(loaded):
    """The controller needs libcurl to get the keys of the provider, so the image must contain it."""
    provider, port = IdentityProvider([SigningKey("ES256", "1")], {"kafka": "secret"}, {"aud": "kafka"}), free_port()
    classes = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
    settings = {**sasl("OAUTHBEARER", f'{classes}LoginModule required clientId="kafka" clientSecret="secret";'),
                "listener.name.controller.oauthbearer.sasl.login.callback.handler.class": f"{classes}LoginCallbackHandler",
                "listener.name.controller.oauthbearer.sasl.server.callback.handler.class": f"{classes}ValidatorCallbackHandler",
                "sasl.oauthbearer.jwks.endpoint.url": provider.keys_url, "sasl.oauthbearer.token.endpoint.url": provider.token_url,
                "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.allow.unverified.issuer": "true"}
    try:
        with running(loaded, port, settings), Login(port, "OAUTHBEARER") as login:
            token = provider.keys[0].sign(provider.now(sub="alice"))
            assert login.send(f"n,,\1auth=Bearer {token}\1\1".encode())[:3] == (0, "", b"")
    finally:
        provider.stop()


def test_kerberos(loaded, tmp_path):
    """The controller and its client each run in a container of the image."""
    realm, port = Realm(tmp_path / "kdc"), free_port()
    key_tab = realm.key_tab("kafka/localhost")
    key_tab.chmod(0o644)
    jaas = ("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
            f'keyTab="{key_tab}" principal="kafka/localhost@LAB";')
    write_properties(realm.folder / "client.properties", {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "GSSAPI", "sasl.kerberos.service.name": "kafka", "sasl.jaas.config": jaas})
    options = ["-v", f"{realm.folder}:{realm.folder}:ro", "-e", f"KRB5_CONFIG={realm.folder}/krb5.conf"]
    realm.start()
    try:
        with running(loaded, port, {**sasl("GSSAPI", jaas), "sasl.kerberos.service.name": "kafka"}, *options):
            status = podman(*RUN[1:], "--rm", *options, loaded, "hayward", "status", "--controller", f"localhost:{port}",
                            "--command-config", realm.folder / "client.properties", *PATIENT)
            assert "hAywardTestsCluster000" in status.stdout
    finally:
        realm.kill()


def test_the_backup_of_the_compose_file_restores_a_controller_while_it_runs(loaded):
    service = yaml.safe_load((ROOT / "docs/examples/compose.yaml").read_text())["services"]["backup"]
    port, http, name = free_port(), free_port(), f"hayward-{uuid.uuid4().hex[:8]}"
    command = [argument.replace("0.0.0.0:9404", f"127.0.0.1:{http}") for argument in service["command"]]
    settings = {"controller.quorum.voters": f"1@127.0.0.1:{port}", "log.dirs": "/var/lib/kafka/data"}
    try:
        podman(*RUN[1:], "-d", "--name", name, "-v", service["volumes"][0].replace("backup", name), "-e", f"HAYWARD_CONTROLLER=127.0.0.1:{port}",
               loaded, *command)
        with running(loaded, port, {}):
            wait_until(lambda: log_of(name), lambda: scrape.metrics(http)["hayward_backup_end_offset"] > 0)
        wait_until("the port is closed", lambda: not listening(port))
        environment = [argument for variable in variables(port, settings) for argument in ("-e", variable)]
        podman(*RUN[1:], "--rm", "-v", f"{name}:/copy:ro", *environment, loaded,
               "hayward", "recover", "--container", "--from", "/copy/backup", "--without-brokers", "all", "--yes")
        stop(name)
    finally:
        remove(name, name)


def test_recover_fills_an_empty_volume(loaded):
    """The volume of the first container stands for a copy. No step needs a shell."""
    port, volume = free_port(), f"hayward-{uuid.uuid4().hex[:8]}"
    settings = {"controller.quorum.voters": f"1@127.0.0.1:{port}", "log.dirs": "/var/lib/kafka/data"}
    options = ["-v", f"{volume}:/var/lib/kafka/data", *(argument for variable in variables(port, settings) for argument in ("-e", variable))]
    try:
        with running(loaded, port, {}) as old:
            ModelBrokers([("127.0.0.1", port)], [7], "hAywardTestsCluster000").start_and_wait().stop()
            stop(old)
            podman(*RUN[1:], "--rm", "-v", f"{old}-data:/copy:ro", *options, loaded,
                   "hayward", "recover", "--container", "--from", "/copy", "--without-brokers", 7, "--yes")
        podman(*RUN[1:], "-d", "--name", volume, *options, loaded)
        wait_until(lambda: log_of(volume), lambda: "active controller in epoch 2001" in log_of(volume), 60, 0.5)
        status = json.loads(podman("exec", volume, "hayward", "status", "--json", "--controller", f"127.0.0.1:{port}", *PATIENT).stdout)
        assert [broker["id"] for broker in status["brokers"]] == [7]
    finally:
        remove(volume, volume)


class ContainerCommand(Process):
    """Runs the command of the image without a container."""

    def __init__(self, folder, node, port, bootstrap, *options):
        super().__init__(f"controller-{node}", folder)
        settings = {"node.id": node, "log.dirs": folder / f"data-{node}", "controller.quorum.bootstrap.servers": bootstrap,
                    "controller.quorum.auto.join.enable": "true"}
        self.arguments = ["env", *variables(port, settings), str(HAYWARD), "container", *options]

    def command(self):
        return self.arguments


def test_a_dynamic_quorum(tmp_path):
    first, second = free_port(), free_port()
    bootstrap = f"127.0.0.1:{first}"
    undecided = ContainerCommand(tmp_path, 1, first, bootstrap).start()
    undecided.wait_for_exit(2)
    assert "--no-initial-controllers" in undecided.log(), undecided.log()
    nodes = [ContainerCommand(tmp_path, 1, first, bootstrap, "--standalone"),
             ContainerCommand(tmp_path, 2, second, bootstrap, "--no-initial-controllers")]

    def voters():
        done = subprocess.run([str(HAYWARD), "quorum", "status", "--json", "--bootstrap-controller", bootstrap], capture_output=True)
        return done.returncode == 0 and [voter["id"] for voter in json.loads(done.stdout)["voters"]]

    try:
        for node in nodes:
            node.start()
        wait_until(lambda: f"{voters()} {nodes[1].log()}", lambda: voters() == [1, 2], 60, 0.2)
    finally:
        for node in nodes:
            node.kill()
