"""Starts real processes with the variables of docs/examples. Only addresses and folders are replaced, as an engine would map them."""
import copy
import http.client
import json
import pathlib
import re

import pytest
import yaml

from tests.harness import certificates, scrape
from tests.harness.other_systems import cluster_tools, on_request, run
from tests.harness.processes import HAYWARD, ROOT, Broker, Process, free_port, listening, wait_until, write_properties
from tests.harness.recovery_guide import hayward, log_bytes
from tests.harness.single_voter import create as create_topic, single_voter
from tests.harness.strimzi_guide import MANIFESTS

EXAMPLES = ROOT / "docs/examples"
SERVICE, BUDGET, STATEFUL_SET, BACKUP_SERVICE, BACKUP_SET = yaml.safe_load_all((EXAMPLES / "statefulset.yaml").read_text())


def start(cluster, name, *command):
    process = Process(name, cluster.folder)
    process.command = lambda: [str(argument) for argument in command]
    cluster.started.append(process)
    return process.start()


class Engine:
    """Gives each port of each container a port of this machine. An address that no container has is an error."""

    def __init__(self, cluster, hosts):
        self.cluster = cluster
        self.ports = {f"{host}:{port}": free_port() for host in hosts for port in (9091, 9092, 9093, 9404)}

    def mapped(self, host, variables, volume):
        assert variables["KAFKA_LOG_DIRS"].startswith(volume), "the data must outlive the container"
        return {name: self.map_text(host, value, volume) for name, value in variables.items()}

    def map_text(self, host, text, volume):
        text = re.sub(r"([\w.-]*)(:\d+)", lambda found: f"127.0.0.1:{self.ports[(found[1] or host) + found[2]]}", str(text).replace("0.0.0.0", ""))
        return text.replace(volume, f"{self.cluster.folder}/{host}/data")

    def backup(self, host, command, variables, volume):
        """Returns the directory of the backup."""
        assert command[0] == "hayward" and command[2].startswith(volume), "the data must outlive the container"
        arguments = [self.map_text(host, argument, volume) for argument in command[1:]]
        start(self.cluster, host, "env", "-i", *(f"{name}={self.map_text(host, value, volume)}" for name, value in variables.items()),
              HAYWARD, *arguments)
        return pathlib.Path(arguments[1])

    def controller(self, host, variables, volume):
        variables = self.mapped(host, {"KAFKA_HAYWARD_HTTP_LISTENER": ":9404", **variables}, volume)
        return start(self.cluster, host, "env", "-i", *(f"{name}={value}" for name, value in variables.items()), HAYWARD, "container")

    def broker(self, host, variables, volume):
        broker = Broker(self.cluster.folder / host, "", variables["KAFKA_NODE_ID"], self.ports[f"{host}:9092"])
        write_properties(broker.config, {name.removeprefix("KAFKA_").lower().replace("_", "."): value
                                         for name, value in self.mapped(host, variables, volume).items() if name.startswith("KAFKA_")})
        self.cluster.jvm.tool("storage", "format", "-t", variables["CLUSTER_ID"], "-c", broker.config)
        self.cluster.started.append(broker)
        return broker.start()

    def wait_for_page(self, address, path):
        wait_until(f"{address}{path} succeeds", lambda: scrape.get(self.ports[address], path)[0] == 200, 120, 0.1)


@pytest.mark.slow
def test_the_compose_file_makes_a_working_cluster(cluster, jvm):
    services = yaml.safe_load((EXAMPLES / "compose.yaml").read_text())["services"]
    engine, brokers = Engine(cluster, services), []
    for host, service in services.items():
        outside, _, inside = service["ports"][0].rpartition(":")
        engine.ports[outside] = engine.ports[f"{host}:{inside}"]
        arguments = host, service["environment"], service["volumes"][0].removeprefix(f"{host}:")
        if "command" in service:
            backup = engine.backup(host, service["command"], *arguments[1:])
        elif service["image"].startswith("hayward:"):
            engine.controller(*arguments)
        else:
            brokers.append(engine.broker(*arguments))
    for port in (19404, 19405, 19406):
        engine.wait_for_page(f"127.0.0.1:{port}", "/readyz")
    for broker in brokers:
        broker.wait_running()
    brokers[0].create_topic(jvm, "orders")
    kcat = ["kcat", "-b", f"127.0.0.1:{engine.ports['127.0.0.1:19092']}", "-m", 60, "-t", "orders"]
    for broker in brokers:
        wait_until("the broker has a replica", (broker.data / "orders-0").exists, 90)
    run(*kcat, "-P", "-X", "acks=all", input="a record\n", timeout=120)
    assert run(*kcat, "-C", "-o", "beginning", "-c", 1, timeout=120) == "a record\n"
    wait_until("the backup has the topic", lambda: b"orders" in log_bytes(backup))
    engine.wait_for_page("127.0.0.1:19407", "/metrics")


def test_the_pods_of_the_stateful_set_pass_their_probes_through_a_rolling_restart(cluster):
    spec = STATEFUL_SET["spec"]
    assert SERVICE["spec"]["selector"] == BUDGET["spec"]["selector"]["matchLabels"] == spec["template"]["metadata"]["labels"]
    assert SERVICE["metadata"]["name"] == spec["serviceName"]
    container, = spec["template"]["spec"]["containers"]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    hosts = [f"{STATEFUL_SET['metadata']['name']}-{index}.{spec['serviceName']}" for index in range(spec["replicas"])]
    engine, pods = Engine(cluster, [*hosts, "backup"]), {}
    template = BACKUP_SET["spec"]["template"]
    assert BACKUP_SERVICE["spec"]["selector"] == template["metadata"]["labels"] != SERVICE["spec"]["selector"]
    backup, = template["spec"]["containers"]
    copy_of_log = engine.backup("backup", backup["command"], {each["name"]: each["value"] for each in backup["env"]},
                                backup["volumeMounts"][0]["mountPath"])
    for index, host in enumerate(hosts):
        variables, fields = {}, {"metadata.labels['apps.kubernetes.io/pod-index']": str(index)}
        for each in container["env"]:
            value = each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
            variables[each["name"]] = re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], value)
        pods[host] = engine.controller(host, variables, container["volumeMounts"][0]["mountPath"])

    def probe_running_pods(away=None):
        for host in (host for host in hosts if pods[host] is not away):
            for probe in (container[f"{kind}Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")):
                engine.wait_for_page(f"{host}:{ports[probe['port']]}", probe["path"])

    probe_running_pods()
    for pod in pods.values():
        assert pod.stop() == 0
        probe_running_pods(away=pod)
        pod.start()
        probe_running_pods()
        assert pod.log().count("has been formatted for a new node. If this controller has lost its disk") == 1
    so_far = len(log_bytes(copy_of_log))
    wait_until("the backup grows", lambda: len(log_bytes(copy_of_log)) > so_far)
    assert scrape.metrics(engine.ports[f"backup:{BACKUP_SERVICE['spec']['ports'][0]['port']}"])["hayward_backup_end_offset"] > 0


def test_a_rolling_restart_waits_until_the_brokers_have_forgotten_the_old_address():
    assert STATEFUL_SET["spec"]["minReadySeconds"] > 30, "a JVM keeps an address for 30 s"


def in_read_only_root(data, mounts):
    """Returns the arguments before a command that can write only to `data` and to new file systems at `mounts` (path: size)."""
    script = [f"mount --bind {data} {data}"]
    script += [f"mount --rbind {folder} {folder}; mount -o remount,bind,ro {folder}" for folder in ("/tmp", "/var/tmp", "/dev/shm")]
    script += [f"mount -t tmpfs -o size={size} none {folder}" for folder, size in mounts.items()]
    return ["unshare", "-rm", "sh", "-ec", "; ".join([*script, 'mount -o remount,bind,ro /; exec env -i "$@"']), "sh"]


def test_the_commands_work_in_the_read_only_root_of_the_examples(cluster):
    node = single_voter(cluster, {})
    container, = STATEFUL_SET["spec"]["template"]["spec"]["containers"]
    of_pod = {mount["mountPath"]: "1g" for mount in container["volumeMounts"] if mount["name"] != "data"}
    service = yaml.safe_load((EXAMPLES / "compose.yaml").read_text())["services"]["controller-1"]
    of_compose = {mount.partition(":")[0]: "1g" for mount in service["tmpfs"]}
    assert "/var/tmp" in of_pod and of_pod == of_compose, "Kerberos needs this folder"
    quorum = ("--bootstrap-controller", node.bootstrap)
    commands = [("explain", "old", *quorum), ("explain", "old", "--from", node.data), ("status", "--controller", node.bootstrap),
                ("quorum", "status", *quorum), ("inspect", node.data), ("check", "-c", node.config), ("info", "-c", node.config)]
    create_topic(node, "old")
    for mounts in (of_pod, {"/dev/shm": "64m"}):  # every container has /dev/shm
        for command in commands:
            done = hayward(*command, before=in_read_only_root(node.data, mounts))
            assert done.returncode == 0, done
    for mounts, advice in (({}, "Read-only file system. Set TMPDIR"), ({"/dev/shm": "4k"}, "Set TMPDIR to a directory with more room")):
        done = hayward(*commands[0], before=in_read_only_root(node.data, mounts))
        assert done.returncode == 1 and advice in done.stderr, done


@on_request
@pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")
def test_compose_accepts_the_file(tmp_path):
    services = run(cluster_tools() / "docker-compose", "-f", EXAMPLES / "compose.yaml", "config", "--services",
                   env={"HOME": str(tmp_path), "DOCKER_HOST": f"unix://{tmp_path}/no-engine"})
    assert len(services.split()) == 7


@pytest.fixture
def create(cluster, tmp_path):
    """Sends an object to a real API server. Returns the status, the warnings and the answer."""
    tools, authority = cluster_tools(), certificates.Authority(tmp_path / "keys")
    store, port = authority.sign("admin", subject="/O=system:masters/CN=admin"), free_port()
    etcd, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    start(cluster, "etcd", tools / "etcd", f"--data-dir={tmp_path}/etcd/data", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
          f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
    start(cluster, "api", tools / "kube-apiserver", f"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
          f"--secure-port={port}", "--endpoint-reconciler-type=none", "--feature-gates=WatchList=false,ImageVolume=true",
          "--disable-admission-plugins=ServiceAccount", f"--client-ca-file={authority.trust}", "--service-account-issuer=test",
          *(f"--{name}-file={store}" for name in ("tls-cert", "tls-private-key", "service-account-key", "service-account-signing-key")))
    context = certificates.verifying(authority.trust)
    context.load_cert_chain(store)

    def ask(method, path, body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=120)
        connection.request(method, path, body, {"Content-Type": "application/json"})
        with connection.getresponse() as answer:
            return answer.status, answer.getheader("Warning"), answer.read().decode()

    def create(thing, scope="/namespaces/kafka"):
        group = "api" if thing["apiVersion"] == "v1" else "apis"
        plural = re.sub("y$", "ie", thing["kind"].lower()) + "s"
        return ask("POST", f"/{group}/{thing['apiVersion']}{scope}/{plural}?fieldValidation=Strict", json.dumps(thing))

    wait_until("the API server is ready", lambda: listening(port) and ask("GET", "/readyz")[0] == 200, 300, 1)
    return create


@on_request
@pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")
def test_kubernetes_accepts_the_manifests(create):
    labels = {"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}
    assert create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kafka", "labels": labels}}, "")[0] == 201
    # A pod of the set, with the lines that Strimzi would add to its own pods.
    lines = MANIFESTS["switch"]["template"]
    spec = copy.deepcopy(STATEFUL_SET["spec"]["template"]["spec"])
    spec["volumes"] += [{"name": "data", "persistentVolumeClaim": {"claimName": "data-hayward-0"}}, *lines["pod"]["volumes"]]
    for key, added in lines["kafkaContainer"].items():
        spec["containers"][0][key] += added
    for thing in (SERVICE, BUDGET, STATEFUL_SET, BACKUP_SERVICE, BACKUP_SET, MANIFESTS["trial"], MANIFESTS["policy"],
                  {**MANIFESTS["backup"], "metadata": {"name": "backup-under-strimzi"}},
                  {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "hayward-0"}, "spec": spec}):
        status, warning, answer = create(thing)
        assert (status, warning) == (201, None), answer
    assert create({**BUDGET, "spec": {"maxUnavailabel": 1}})[0] == 400, "the server finds mistakes"
