"""A controller, three real brokers, and a producer that remembers all acknowledged records."""
import json
import pathlib
import re
import signal
import struct
import subprocess
import uuid

from tests.harness import kafka_jars, wire
from tests.harness.jvm import TOOLS
from tests.harness.processes import wait_until

SESSION_MS = 3000  # shorter than Kafka's 9000 to make the tests faster; brokers send a heartbeat every 500 ms
CONTROLLER = {"broker.session.timeout.ms": SESSION_MS, "auto.leader.rebalance.enable": "false",
              "unclean.leader.election.interval.ms": 1000}
# For tests that do not measure leases: this one outlasts a JVM that stalls for 10 s.
PATIENT_CONTROLLER = {**CONTROLLER, "broker.session.timeout.ms": 12000}
BROKER = {"broker.heartbeat.interval.ms": 500, "replica.high.watermark.checkpoint.interval.ms": 500,
          "offsets.topic.num.partitions": 1, "num.network.threads": 1, "num.io.threads": 2, "log.cleaner.enable": "false"}
# Internal topics have a replica on every broker, which is Kafka's default.
REPLICAS_EVERYWHERE = {"offsets.topic.replication.factor": 3, "transaction.state.log.replication.factor": 3,
                       "transaction.state.log.min.isr": 2, "transaction.state.log.num.partitions": 1}


class Trio:
    """Uses `controller`, which can also be a Quorum, or starts a new controller. `settings` override the defaults of
    the brokers; `prepare` is called with each broker before its start."""

    def __init__(self, maker, jvm, controller=None, settings=None, prepare=lambda broker: None, version=kafka_jars.DEFAULT_VERSION):
        self.jvm = jvm
        self.controller = controller or maker.hayward(settings=CONTROLLER)
        self.brokers = {}
        for node in (1, 2, 3):
            folder = maker.folder / f"broker-{node}"
            dirs = {"log.dirs": f"{folder}/data,{folder}/second"}
            own = {**BROKER, **dirs, **self.controller.quorum_properties, **(settings or {})}
            self.brokers[node] = maker.broker(self.controller, node, start=False, settings=own, version=version)
            prepare(self.brokers[node])
            self.brokers[node].start()
        for broker in self.brokers.values():
            broker.wait_running()

    @property
    def bootstrap(self):
        return ",".join(b.bootstrap for b in self.brokers.values())

    def tool(self, name, *args, **options):
        return self.jvm.tool(name, "--bootstrap-server", self.bootstrap, *args, **options)

    def kill(self, *nodes):
        """Sends SIGKILL to all given brokers at almost the same time."""
        for node in nodes:
            self.brokers[node].signal(signal.SIGKILL)
        for node in nodes:
            self.brokers[node].kill()

    def stop(self, node):
        """Sends SIGTERM, which starts a controlled shutdown, and waits until the broker has ended."""
        broker = self.brokers[node]
        assert broker.stop() in (0, 143), broker.log()[-2000:]

    def start(self, *nodes):
        since = {node: len(self.brokers[node].log()) for node in nodes}
        for node in nodes:
            self.brokers[node].start()
        for node in nodes:
            self.brokers[node].wait_running(since=since[node])

    def revive(self):
        self.start(*(node for node, broker in self.brokers.items() if not broker.alive()))

    def create(self, assignments, *configs, name=None):
        """Creates a topic with the given replicas of each partition. Returns when the brokers know the leaders."""
        name = name or f"t-{uuid.uuid4().hex[:8]}"
        assignment = ",".join(":".join(map(str, replicas)) for replicas in assignments)
        options = [o for config in configs for o in ("--config", config)]
        self.tool("topics", "--create", "--topic", name, "--replica-assignment", assignment, *options)
        self.wait_for(name, lambda parts: len(parts) == len(assignments) and all(p["leader"] for p in parts.values()))
        for broker in self.brokers.values():  # the next tool may ask any of them
            wait_until(f"{broker.name} knows {name}", lambda: not broker.alive() or broker.frozen or knows(broker, name), 60, 0.1)
        return name

    def partitions(self, topic):
        """Returns {partition: {leader, replicas, isr}}, as the brokers report it. Without a leader, `leader` is None."""
        told = self.tool("topics", "--describe", "--topic", topic, check=False)
        found = {}
        for line in told.out.splitlines() if told.exit == 0 else []:
            fields = dict(re.findall(r"((?:Adding |Removing )?\w+): ([\w,]*)", line))
            if "Partition" in fields:
                ids = {key: [int(i) for i in fields[key].split(",") if i] for key in ("Replicas", "Isr")}
                leader = None if fields["Leader"] == "none" else int(fields["Leader"])
                found[int(fields["Partition"])] = {"leader": leader, "replicas": ids["Replicas"], "isr": ids["Isr"]}
        return found

    def wait_for(self, topic, condition, timeout=60):
        """Waits until `condition` is true for the topic's partitions."""
        def met():
            parts = self.partitions(topic)
            return parts and condition(parts)
        wait_until(lambda: f"{topic}: {self.partitions(topic)}", met, timeout, 0.2)

    def wait_in_sync(self, topic):
        self.wait_for(topic, lambda parts: all(sorted(p["isr"]) == sorted(p["replicas"]) for p in parts.values()))

    def wait_all_in_sync(self, timeout=120):
        def behind():
            return self.tool("topics", "--describe", "--under-replicated-partitions").out.strip()
        wait_until(lambda: f"every replica is in sync: {behind()}", lambda: not behind(), timeout, 0.5)

    def records(self, type, topic=None, since=0):
        """The controller's records of one type from offset `since` on. If `topic` is given, only the records of this
        topic."""
        records = self.controller.records(self.jvm)
        ids = {r["data"]["topicId"] for r in records if r["type"] == "TopicRecord" and r["data"]["name"] == topic}
        return [r for r in records if r["type"] == type and r["offset"] >= since and (topic is None or r["data"]["topicId"] in ids)]

    def end_offset(self):
        return self.controller.records(self.jvm)[-1]["offset"] + 1

    def fences(self, since):
        """{broker: time in ms} of all brokers that were fenced from offset `since` on."""
        return {r["data"]["brokerId"]: r["timestamp"] for r in self.records("BrokerRegistrationChangeRecord", since=since)
                if r["data"].get("fenced") == 1}


def knows(broker, topic):
    """Whether this broker's response to a Metadata request has the topic without an error."""
    name = struct.pack(">h", len(topic)) + topic.encode()
    request = wire.classic_frame((3, 4), struct.pack(">i", 1) + name + b"\0")
    host, port = broker.bootstrap.rsplit(":", 1)
    return struct.pack(">h", wire.NONE) + name in (wire.ask(int(port), request, 60, host) or b"")


class Load:
    """Produces records to a topic with acks=all during a `with` block. At the end of the block, it checks that the topic
    has every acknowledged record."""

    def __init__(self, trio, topic, rate=200, options=()):
        self.trio, self.topic = trio, topic
        self.out = pathlib.Path(trio.controller.folder) / f"load-{topic}.out"
        self.values, self.read = set(), 0
        command = kafka_jars.java(TOOLS["verifiable-producer"], "--topic", topic, "--throughput", rate, "--acks", -1,
                                  "--bootstrap-server", trio.bootstrap, *options, heap="128m")
        with open(self.out, "w") as out:
            self.process = subprocess.Popen(command, stdout=out, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def __enter__(self):
        try:
            self.goes_on(180)  # this includes the start of a JVM
        except BaseException:
            self.process.kill()
            self.process.wait()
            raise
        return self

    def acknowledged(self):
        """The values of all records that were acknowledged until now. Each call reads only the new lines of the
        producer's output."""
        with open(self.out, "rb") as out:
            out.seek(self.read)
            lines = out.read().splitlines(keepends=True)
        lines = [line for line in lines if line.endswith(b"\n")]
        self.read += sum(map(len, lines))
        self.values.update(json.loads(line)["value"] for line in lines if b'"producer_send_success"' in line and line.endswith(b"}\n"))
        return self.values

    def goes_on(self, timeout=60):
        """Waits until the producer has more acknowledged records than before the call."""
        before = len(self.acknowledged())
        wait_until(lambda: f"more than {before} acknowledged: {self.out.read_text()[-500:]}",
                   lambda: len(self.acknowledged()) > before + 20, timeout, 0.1)

    def __exit__(self, kind, *_):
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        if kind is None:
            # For a moment, a new leader shows only the records below its old high watermark. So read again if some are missing.
            wait_until(lambda: f"all {len(self.acknowledged())} acknowledged records can be read; missing: {sorted(self.missing())[:5]}",
                       lambda: not self.missing(), 60, 0.5)

    def missing(self):
        """The acknowledged records that a consumer does not get now."""
        return self.acknowledged() - set(consume(self.trio, self.topic))


def consume(trio, topic, *options):
    """All records of the topic, read with a client that is not written in Java."""
    done = subprocess.run(["kcat", "-C", "-b", trio.bootstrap, "-t", topic, "-o", "beginning", "-e", "-q", *options],
                          text=True, capture_output=True, timeout=60)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()
