"""Runs controllers with the settings of real platforms (platform_settings/*.properties), and a real broker for each platform."""
import os
import pathlib
import subprocess
import typing

from tests.harness import kafka_jars
from tests.harness.kubernetes_api import KubernetesApi
from tests.harness.processes import CLUSTER_ID, HAYWARD, Process, free_port, write_properties
from tests.harness.quorum import directory_id

SETTINGS = pathlib.Path(__file__).parent / "platform_settings"
PASSWORD_IN_FILE = "in-a-file"
SECURITY = ("controller.listener.names", "controller.quorum.", "listener.security.protocol.map", "listener.name.", "ssl.", "sasl.")
# What Kafka's start script gives to Java, and what Strimzi adds.
JVM_OPTIONS = ["-Xms128M", "-server", "-XX:+UseG1GC", "-Djava.awt.headless=true", "-Xlog:gc*:stdout:time", "-Dcom.sun.management.jmxremote=true",
               "-Dcom.sun.management.jmxremote.ssl=false", "-Dkafka.logs.dir=/opt/kafka", "-Dlog4j2.configurationFile=/opt/kafka/log4j2.properties",
               "-cp", "/opt/kafka/libs/a.jar:/opt/kafka/libs/b.jar", "--add-opens", "java.base/java.nio=ALL-UNNAMED", "-Dcom.redhat.fips=false",
               "-javaagent:/opt/kafka/libs/kafka-agent.jar=/tmp/kafka-agent.properties"]


class Platform(typing.NamedTuple):
    files: tuple  # names of files in SETTINGS; a later file adds settings, or replaces those of an earlier file
    nodes: tuple  # the ids of the controllers
    format: str  # the arguments of `hayward format`


PLATFORMS = {
    "strimzi": Platform(("strimzi", "strimzi-options"), (3, 4, 5), "-t={cluster} -r=4.3-IV0 -c={config} -g"),
    "cp-ansible": Platform(("cp-ansible",), (9991, 9992, 9993), "-t={cluster} -c {config} --ignore-formatted"),
    "cp-ansible-mtls": Platform(("cp-ansible", "cp-ansible-mtls"), (9991, 9992, 9993), "-t={cluster} -c {config} --ignore-formatted"),
    "apache-image": Platform(("apache-image",), (1, 2, 3), "--cluster-id={cluster} -c {config}"),
    "cp-ansible-sasl": Platform(("cp-ansible", "cp-ansible-sasl"), (9991, 9992, 9993), "-t={cluster} -c {config} --ignore-formatted"),
    "bitnami": Platform(("bitnami",), (0, 1, 2), "--config {config} --ignore-formatted --cluster-id={cluster} --feature=kraft.version=1 "
                        "--add-scram SCRAM-SHA-256=[name=user1,password=password] --initial-controllers={voters}"),
    "bitnami-tls": Platform(("bitnami", "bitnami-tls"), (0, 1, 2), "--config {config} --ignore-formatted --cluster-id={cluster} "
                            "--feature=kraft.version=1 --initial-controllers={voters}"),
    "cfk": Platform(("cfk",), (0,), "--cluster-id={cluster} -c {config}"),
    "stackable": Platform(("stackable",), (2110489703,), "--cluster-id {cluster} --config {config} --ignore-formatted "
                          "--initial-controllers {voters}"),
    "koperator": Platform(("koperator",), (500,), "--cluster-id={cluster} -c {config} --ignore-formatted"),
    "kafka": Platform(("kafka",), (1,), "-t {cluster} -c {config} --standalone"),
}


def read_settings(names, values):
    """Reads the settings files `names`, and replaces the placeholders in them with `values`."""
    settings = {}
    for name in names:
        text = (SETTINGS / f"{name}.properties").read_text()
        for key, value in values.items():
            text = text.replace(f"@{key}@", str(value))
        settings.update(line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#"))
    return settings


class Certificates:
    """One certificate for all nodes, in the files of each platform."""

    def __init__(self, folder, jvm):
        self.folder, self.jvm = folder, jvm
        folder.mkdir()
        new_key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        self.openssl("req", "-x509", *new_key, "-keyout", "ca.key", "-out", "ca.crt", "-subj", "/CN=ca", "-days", "365")
        self.openssl("req", *new_key, "-keyout", "node.key", "-out", "request", "-subj", "/O=io.strimzi/CN=my-cluster-kafka")
        (folder / "names").write_text("subjectAltName=IP:127.0.0.1\n")
        self.openssl("x509", "-req", "-in", "request", "-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial", "-days", "365",
                     "-extfile", "names", "-out", "node.crt")

    def openssl(self, *arguments):
        subprocess.run(["openssl", *map(str, arguments)], cwd=self.folder, check=True, capture_output=True)

    def text(self, name):
        return (self.folder / name).read_text()

    def as_settings(self):
        def text(name):
            return self.text(name).replace("\n", "\\n")
        return {"ssl.keystore.type": "PEM", "ssl.keystore.key": text("node.key"), "ssl.keystore.certificate.chain": text("node.crt"),
                "ssl.truststore.type": "PEM", "ssl.truststore.certificates": text("ca.crt")}

    def write_stores(self, settings):
        """Writes the key stores and trust stores that `settings` name."""
        for key, path in settings.items():
            if not key.endswith("store.location") or pathlib.Path(path).exists():
                continue
            pathlib.Path(path).parent.mkdir(parents=True, exist_ok=True)
            password = settings[key.replace("location", "password")]
            if password.startswith("${file:"):
                file, name = password.removeprefix("${file:").removesuffix("}").split(":")
                password = PASSWORD_IN_FILE
                pathlib.Path(file).write_text(f"{name}={password}\n")
            if key.endswith("keystore.location"):
                self.openssl("pkcs12", "-export", "-inkey", "node.key", "-in", "node.crt", "-out", path, "-passout", f"pass:{password}")
            else:
                done = self.jvm.call("tool", main="TrustStore", args=[str(self.folder / "ca.crt"), path, "PKCS12", password])
                assert done["exit"] == 0, done


class PlatformController(Process):
    def __init__(self, folder, node, settings, environment):
        super().__init__(f"controller-{node}", folder)
        self.config = folder / "server.properties"
        self.environment = {**os.environ, **environment}
        write_properties(self.config, settings)
        self.address = settings["listeners"].partition("://")[2]
        (folder / "java").symlink_to(HAYWARD.absolute())

    def format(self, arguments, voters):
        arguments = arguments.format(cluster=CLUSTER_ID, config=self.config, voters=voters)
        done = subprocess.run([HAYWARD, "format", *arguments.split()], env=self.environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr

    def command(self):
        added = (f"{key}={value}" for key, value in self.environment.items() if os.environ.get(key) != value)
        return ["env", *added, f"LOG_DIR={self.folder}", str(self.folder / "java"), *JVM_OPTIONS, "kafka.Kafka", str(self.config)]


class Machine:
    """Runs the controllers of all platforms, and one JVM that runs a broker for each platform."""

    def __init__(self, folder, jvm):
        self.folder, self.jvm, self.started = folder, jvm, []
        self.certificates = Certificates(folder / "certificates", jvm)
        secrets = {f"myproject/my-cluster-controller-{node}": {f"my-cluster-controller-{node}.crt": self.certificates.text("node.crt"),
                                                               f"my-cluster-controller-{node}.key": self.certificates.text("node.key")}
                   for node in (3, 4, 5)}
        secrets["myproject/my-cluster-trustbundle"] = {"cluster-ca.crt": self.certificates.text("ca.crt")}
        at = self.certificates.folder
        self.kubernetes = KubernetesApi(folder, secrets, at / "node.crt", at / "node.key", at / "ca.crt")

    def start(self):
        brokers = [self.start_controllers(name, platform) for name, platform in PLATFORMS.items()]
        self.brokers = Brokers(self.folder / "brokers", brokers, self.jvm)
        self.started.append(self.brokers.start())

    def start_controllers(self, name, platform):
        """Starts the controllers of a platform. Returns the settings file of its broker."""
        ports = {f"port-{node}": free_port() for node in platform.nodes}
        voters = ",".join(f"{node}@127.0.0.1:{ports[f'port-{node}']}:{directory_id()}" for node in platform.nodes)
        for node in platform.nodes:
            folder = self.folder / f"{name}-{node}"
            settings = read_settings(platform.files, {"node": node, "port": ports[f"port-{node}"], "folder": folder,
                                                      "metrics-port": free_port(), **ports})
            settings = {key: value for key, value in settings.items() if not value.startswith("io.confluent.")}
            patient = {"broker.session.timeout.ms": 600000}  # all brokers start at once in one JVM, which can stall them
            controller = PlatformController(folder, node, {**settings, **patient}, self.kubernetes.environment)
            self.certificates.write_stores(settings)
            controller.format(platform.format, voters)
            self.started.append(controller.start())
        return self.write_broker(name, settings)

    def write_broker(self, name, controller):
        folder = self.folder / f"{name}-broker"
        folder.mkdir()
        settings = {key: value for key, value in controller.items() if key.startswith(SECURITY)}
        protocols = settings.get("listener.security.protocol.map", "CONTROLLER:PLAINTEXT")
        settings.update({
            "process.roles": "broker", "node.id": 100, "log.dirs": folder / "data", "log.cleaner.enable": "false",
            "initial.broker.registration.timeout.ms": 180000,
            "listeners": f"CLIENTS://127.0.0.1:{free_port()}", "inter.broker.listener.name": "CLIENTS",
            "listener.security.protocol.map": protocols + ",CLIENTS:PLAINTEXT"})
        if "authorizer.class.name" in controller:  # the authorizer needs the clients' certificates, so they use TLS
            settings["listener.security.protocol.map"] = protocols + ",CLIENTS:SSL"
            settings.update({"client.security.protocol": "SSL", "listener.name.clients.ssl.client.auth": "required"})
            for prefix in ("client.", "listener.name.clients."):
                settings.update({prefix + key: value for key, value in self.certificates.as_settings().items()})
        for key, value in settings.items():  # replaces variables, because these brokers have no config providers
            if "strimzisecrets:" in str(value):
                file = "ca.crt" if "cluster-ca" in value else "node.key" if value.endswith(".key}") else "node.crt"
                settings[key] = self.certificates.text(file).replace("\n", "\\n")
            elif "${file:" in str(value):
                settings[key] = PASSWORD_IN_FILE
        write_properties(folder / "server.properties", settings)
        self.jvm.tool("storage", "format", "-t", CLUSTER_ID, "-c", folder / "server.properties")
        return folder / "server.properties"

    def stop(self):
        for process in reversed(self.started):
            process.kill()
        self.kubernetes.stop()


class Brokers(Process):
    is_hayward = False

    def __init__(self, folder, files, jvm):
        super().__init__("brokers", folder)
        self.files, self.jvm = files, jvm

    def command(self):
        return kafka_jars.java("ManyBrokers", *self.files, heap="1g")
