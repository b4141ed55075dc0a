"""Java's controllers in a JVM that many tests share.

Each test gets a new controller with a new directory, but does not pay for the start of a JVM. And the test can wait
until the controller's caches have all records of its log, which no request shows.
"""
import os
import pathlib

from tests.harness import kafka_jars, processes
from tests.harness.jvm import Jvm


class Host(Jvm):
    """The JVM that runs Controllers.java. It formats directories with the tool of `jvm`, and has the same version."""

    def __init__(self, jvm, folder):
        self.jvm, self.version = jvm, jvm.version
        log4j = folder / "log4j2.properties"
        log4j.write_text(processes.LOG4J.replace("INFO", "WARN"))
        # Kafka keeps a PEM key in a PKCS12 store, whose encryption would take most of the time of a controller with TLS.
        quick = [f"-Dkeystore.pkcs12.{name}IterationCount=1" for name in ("keyPbe", "certPbe", "mac")]
        self.command = kafka_jars.java(str(pathlib.Path(__file__).with_name("Controllers.java")), version=self.version,
                                       options=[f"-Dlog4j2.configurationFile={log4j}", *quick])
        self.start()

    def controller(self, cluster, name="java", format=True, start=True, **options):
        """Starts a controller that ends with `cluster`."""
        controller = HostedController(self, cluster.folder / name, **options)
        if format:
            controller.format(jvm=self.jvm)
        cluster.started.append(controller)
        return controller.start().wait_ready() if start else controller


class HostedController(processes.JavaController):
    def __init__(self, owner, folder, **options):
        super().__init__(folder, version=owner.version, **options)
        self.owner = owner

    def start(self):
        self.owner.call("start", config=str(self.config))
        self.process = self.owner.process
        return self

    def stop(self):
        if self.alive():
            self.owner.call("stop", config=str(self.config))
        self.process = None

    kill = stop

    def log(self):
        """The log of all controllers of the JVM."""
        file = self.owner.log
        return "" if file.closed else os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0).decode(errors="replace")

    def wait_until_published(self):
        self.owner.call("publish", config=str(self.config))
