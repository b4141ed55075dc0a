"""Manifests for Kubernetes: the example with Hayward's or Java's controllers, and real brokers for it."""
import copy
import pathlib
import shlex
import shutil

import yaml

from tests.harness import kafka_jars
from tests.harness.processes import LOG4J, ROOT
from tests.harness.real_platforms import images

EXAMPLE = ROOT / "docs/examples/statefulset.yaml"
BROKERS = (3, 4, 5)
DATA = "/var/lib/kafka/data"

# As in the image apache/kafka, the variables KAFKA_* become settings, and the first start formats the directory.
START_KAFKA = r"""
env | sed -n 's/^KAFKA_//p' | while IFS== read -r name value; do
  echo "$(echo "$name" | tr A-Z_ a-z.)=$value"
done > /var/tmp/server.properties
echo "$LOG4J" > /var/tmp/log4j2.properties
[ -e "$KAFKA_LOG_DIRS/meta.properties" ] || {format} -t "$CLUSTER_ID" -c /var/tmp/server.properties
exec {server} /var/tmp/server.properties
"""


def example():
    return list(yaml.safe_load_all(EXAMPLE.read_text()))


def controllers_in(things):
    return next(thing for thing in things if (thing["kind"], thing["metadata"]["name"]) == ("StatefulSet", "hayward"))


def container_of(stateful_set):
    return stateful_set["spec"]["template"]["spec"]["containers"][0]


def without_pauses(controllers):
    """A rolling restart then stops the next pod as soon as the last one is ready, as an operator does."""
    changed = copy.deepcopy(controllers)
    del changed["spec"]["minReadySeconds"]
    return changed


def with_java(controllers):
    """The same pods and volumes with Java's controller. It has no HTTP server, so it counts as ready when its port is open."""
    changed = copy.deepcopy(controllers)
    container = container_of(changed)
    for probe in (container[f"{kind}Probe"] for kind in ("startup", "liveness", "readiness")):
        del probe["httpGet"]
        probe["tcpSocket"] = {"port": "controller"}
    run_kafka_in(changed)
    return changed


def brokers_for(controllers):
    """They have Kafka's default timeouts, and the JVM's default DNS cache."""
    shared = ("CLUSTER_ID", "KAFKA_NODE_ID", "KAFKA_CONTROLLER_LISTENER_NAMES", "KAFKA_CONTROLLER_QUORUM_VOTERS", "KAFKA_LOG_DIRS")
    variables = [*(each for each in container_of(controllers)["env"] if each["name"] in shared),
                 {"name": "ADDRESS", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}},
                 {"name": "KAFKA_PROCESS_ROLES", "value": "broker"}, {"name": "KAFKA_LISTENERS", "value": "PLAINTEXT://$(ADDRESS):9092"}]
    container = {"name": "kafka", "env": variables, "resources": {"requests": {"cpu": "100m"}},  # the example leaves little of 2 cores
                 "readinessProbe": {"tcpSocket": {"port": 9092}, "periodSeconds": 2},
                 "volumeMounts": [{"name": "data", "mountPath": DATA}, {"name": "temporary", "mountPath": "/var/tmp"}]}
    pod = {"enableServiceLinks": False, "automountServiceAccountToken": False, "containers": [container],
           "volumes": [{"name": "data", "emptyDir": {}}, {"name": "temporary", "emptyDir": {}}]}
    brokers = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "broker"}, "spec": {
        "replicas": len(BROKERS), "ordinals": {"start": BROKERS[0]}, "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": {"app": "broker"}}, "template": {"metadata": {"labels": {"app": "broker"}}, "spec": pod}}}
    run_kafka_in(brokers)
    return brokers


def run_kafka_in(stateful_set):
    """Java and the jars are mounted from this machine. An image with them would take half a minute to import."""
    java = pathlib.Path(shutil.which("java")).resolve()

    def command(main):
        return shlex.join([str(java), *kafka_jars.java(main, heap="384m", options=["-Dlog4j2.configurationFile=/var/tmp/log4j2.properties"])[1:]])

    container = container_of(stateful_set)
    script = START_KAFKA.format(format=f"{command('kafka.tools.StorageTool')} format", server=command("kafka.Kafka"))
    container.update(image=images.BARE, command=["sh", "-ec", script], env=[*container["env"], {"name": "LOG4J", "value": LOG4J}])
    for number, folder in enumerate(map(str, ["/usr", java.parents[1], *pathlib.Path("/etc").glob("java*"), kafka_jars.lib().parent])):
        stateful_set["spec"]["template"]["spec"]["volumes"].append({"name": f"machine-{number}", "hostPath": {"path": folder}})
        container["volumeMounts"].append({"name": f"machine-{number}", "mountPath": folder, "readOnly": True})
