"""One long-lived JVM for each Kafka version. It runs Kafka's tools, codec and log decoder without a JVM start per
call."""
import contextlib
import hashlib
import json
import os
import pathlib
import selectors
import subprocess
import tempfile
import weakref

from . import kafka_jars

SOURCES = pathlib.Path(__file__).parent / "java"

TOOLS = {
    "topics": "org.apache.kafka.tools.TopicCommand",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "acls": "org.apache.kafka.tools.AclCommand",
    "delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
    "delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "storage": "kafka.tools.StorageTool",
    "dump-log": "org.apache.kafka.tools.DumpLogSegments",
    "metadata-shell": "org.apache.kafka.shell.MetadataShell",
    "console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "producer-perf": "org.apache.kafka.tools.ProducerPerformance",
    "consumer-perf": "org.apache.kafka.tools.ConsumerPerformance",
    "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
    "transactions": "org.apache.kafka.tools.TransactionsCommand",
    "leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "log-dirs": "org.apache.kafka.tools.LogDirsCommand",
}
BEFORE_4_4 = {"configs": "kafka.admin.ConfigCommand"}
BEFORE_4_0 = {"acls": "kafka.admin.AclCommand", "dump-log": "kafka.tools.DumpLogSegments",
              "console-producer": "kafka.tools.ConsoleProducer", "broker-api-versions": "kafka.admin.BrokerApiVersionsCommand"}


class ToolFailed(AssertionError):
    pass


class Result:
    def __init__(self, answer):
        self.exit, self.out, self.err = answer["exit"], answer["out"], answer["err"]

    def __repr__(self):
        return f"exit {self.exit}\n--- out\n{self.out}\n--- err\n{self.err}"


def for_kafka_3(source, folder):
    """A copy of a source file in `folder`, with the names that the packages have in Kafka 3.x."""
    copy = pathlib.Path(folder, source.name)
    copy.write_text(source.read_text().replace("common.record.internal.", "common.record.").replace("utils.internals.*", "utils.*"))
    return copy


def compile_classes(version):
    """Compiles the classes in tests/harness/java if they have changed."""
    jar, sources = kafka_jars.harness(version), sorted(SOURCES.glob("*.java"))
    # The content counts, not the time, because a new jar makes the CDS archive useless, and every clone has new times.
    stamp, digest = jar.with_suffix(".sha256"), hashlib.sha256(b"".join(source.read_bytes() for source in sources)).hexdigest()
    if jar.exists() and stamp.exists() and stamp.read_text() == digest:
        return
    with tempfile.TemporaryDirectory(dir=jar.parent) as folder:
        if kafka_jars.release(version) < (4, 0):
            sources = [for_kafka_3(source, folder) for source in sources]
        # The jar outlives a change of the JDK, so it is made for the oldest one that Kafka supports.
        subprocess.run(["javac", "--release", "17", "-cp", f"{kafka_jars.lib(version)}/*", "-d", f"{folder}/classes", *map(str, sources)],
                       check=True)
        subprocess.run(["jar", "--create", "--file", f"{folder}/harness.jar", "-C", f"{folder}/classes", "."], check=True)
        os.replace(f"{folder}/harness.jar", jar)  # atomic, because several test processes may write the file
    stamp.write_text(digest)


def end_leftover_clients():
    """Some tools close their clients only when their JVM ends. Such a client would try its old port for ever, which costs much CPU
    time, and disturbs the next test that gets this port. The next call starts a new JVM."""
    for jvm in list(Jvm.instances):
        if jvm.has_leftover_clients():
            jvm.stop()


class Jvm:
    instances = weakref.WeakSet()

    def __init__(self, version: str = kafka_jars.DEFAULT_VERSION, heap="512m"):
        self.version, self.lib = version, kafka_jars.lib(version)
        release = kafka_jars.release(version)
        self.tools = TOOLS | (BEFORE_4_4 if release < (4, 4) else {}) | (BEFORE_4_0 if release < (4, 0) else {})
        compile_classes(version)
        self.command = kafka_jars.java("Harness", version=version, heap=heap, options=[kafka_jars.logging_option(version, SOURCES)])
        self.start()
        self.instances.add(self)

    def start(self):
        self.log = tempfile.TemporaryFile("w+")
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log, text=True, bufsize=1)
        self.selector = selectors.DefaultSelector()
        self.selector.register(self.process.stdout, selectors.EVENT_READ)

    def call(self, op, timeout=120, **fields):
        if self.process.poll() is not None:  # an earlier call has failed, or has left a client behind
            self.start()
        self.process.stdin.write(json.dumps({"op": op, **fields}) + "\n")
        self.process.stdin.flush()
        if not self.selector.select(timeout):
            self.stop()
            raise ToolFailed(f"{op} {str(fields)[:2000]} gave no answer in {timeout} s")
        line = self.process.stdout.readline()
        if not line:
            self.log.seek(0)
            raise ToolFailed(f"the test JVM ended during {op} {str(fields)[:2000]}: {self.log.read()[-2000:]}")
        answer = json.loads(line)
        if "failure" in answer:
            raise ToolFailed(f"{op} {str(fields)[:2000]}: {answer['failure']}")
        return answer

    def tool(self, name, *args, stdin=None, check=True, timeout=120) -> Result:
        """Runs one of Kafka's tools (see TOOLS). Raises ToolFailed on a non-zero exit code if `check` is set."""
        extra = {} if stdin is None else {"stdin": stdin}
        result = Result(self.call("tool", timeout, main=self.tools[name], args=[str(a) for a in args], **extra))
        if check and result.exit != 0:
            raise ToolFailed(f"{name} {' '.join(map(str, args))}: {result}")
        return result

    def run(self, name, *args, timeout=60) -> str:
        """Runs one of Kafka's tools in a separate JVM, for tools that end their JVM. The heap has the size that Kafka's scripts set.
        Returns the standard output."""
        done = subprocess.run(kafka_jars.java(self.tools[name], *args, version=self.version, heap="256m"), capture_output=True, text=True,
                              timeout=timeout, stdin=subprocess.DEVNULL)
        if done.returncode != 0:
            raise ToolFailed(f"{name}: exit {done.returncode}\n{done.stdout}\n{done.stderr}")
        return done.stdout

    def rpc(self, port, key, version, body, **options):
        """Sends one request, encoded by Kafka's codec, and returns the response as JSON (see Harness.java)."""
        return self.call("rpc", host="127.0.0.1", port=port, key=key, version=version, body=body, **options)

    def records(self, *files):
        """The records of log or checkpoint files, decoded by Kafka's code."""
        return self.call("records", files=[str(f) for f in files])["records"]

    def has_leftover_clients(self):
        names = []
        for file in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/comm") if self.process.poll() is None else ():
            with contextlib.suppress(OSError):  # the thread has ended
                names.append(file.read_text())
        return any(name.startswith(("kafka-admin-", "kafka-producer-")) for name in names)

    def stop(self):
        self.selector.close()
        self.process.kill()
        self.process.wait()
        self.log.close()
