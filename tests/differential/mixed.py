"""A long random script: what several brokers and operators ask of one controller during a day.

The random choices depend only on the seed and on state that both controllers must have in common (the partitions and
their leaders). They do not depend on ids or offsets, because these differ between the controllers. The script uses
current and stale epochs.
"""
import random

from .hosted import HostedController
from .side import DIRECTORIES, create, heartbeat, register, topic
from .scenarios import alter, assign

BROKERS = (1, 2, 3, 4)
NAMES = tuple(f"t{i}" for i in range(6))
STALE = 0.1   # the share of requests with a wrong epoch or name
SET_FOR_TOPIC = 1  # the source of a config
UNKNOWN_ID = "unknownTopicIdAAAAAAAA"
TOPIC_CONFIGS = (("retention.ms", ("1000", "-1", "soon")), ("cleanup.policy", ("compact", "delete", "compact,delete", "none")),
                 ("min.insync.replicas", ("1", "2", "0")), ("unclean.leader.election.enable", ("true", "false", "perhaps")),
                 ("segment.bytes", ("2097152", "1")), ("nonsense", ("1",)))
BROKER_CONFIGS = (("log.cleaner.threads", ("1", "2")), ("min.insync.replicas", ("1", "2")), ("unclean.leader.election.enable", ("true", "false")))
# For each fault of JavaResigned: the text of the exception, and a method of its stack trace.
JAVA_FAULTS = (("existed in isrMembers, but not in the topics map", "ReplicationControlManager.generateLeaderAndIsrUpdates"),
               ("is not assigned to this partition", "PartitionChangeBuilder.canElectLastKnownLeader"))


class JavaResigned(Exception):
    """Java's controller resigns when it unregisters a broker whose index of ISRs still has a deleted topic, and at a
    registration if a partition's last known leader is no longer a replica. The argument is the step of the plan."""


class JavaKeptConfigs(Exception):
    """After a restart, Java's controller can show the configs of a deleted topic for a new topic of that name. The argument is the
    step of the plan that has deleted the topic."""


class Mixed:
    SETTINGS = {}

    def __init__(self, side, cluster, host):
        self.side, self.cluster, self.host, self.rng, self.step = side, cluster, host, random.Random(), None
        self.unfenced, self.shutting_down = set(), set()  # brokers, according to the records
        self.epochs, self.incarnations, self.ids = {}, dict.fromkeys(BROKERS, 0), {}
        self.asked_to_stop = set()  # brokers that have ever asked for a controlled shutdown
        self.stopped = set()  # brokers whose controlled shutdown was granted
        self.partitions = {}  # (topic, index) -> the partition's state according to its records
        self.deletions = {}  # topic -> the last step that has deleted it

    def operations(self):
        """The operations to choose from, with their weights."""
        return (
            (self.beat, 30), (self.register, 6), (self.create, 14), (self.delete, 4), (self.add_partitions, 6), (self.alter_partition, 24),
            (self.alter_configs, 12), (self.assign, 6), (self.producer_ids, 2), (self.unregister, 1), (self.describe_configs, 3),
        )

    @classmethod
    def weights(cls):
        return {operation.__name__: weight for operation, weight in cls(None, None, None).operations()}

    @classmethod
    def plan(cls, seed, steps):
        """The names of operations, each with a seed of its own, so that it makes the same choices if others are left out."""
        rng, weights = random.Random(seed), cls.weights()
        return [(name, rng.randrange(10**6)) for name in rng.choices(list(weights), list(weights.values()), k=steps)]

    def run(self, plan):
        self.rng.seed(0)
        for broker in BROKERS[:3]:
            self.register(broker)
            self.plain_beat(broker)
        for self.step in plan:
            name, seed = self.step
            self.rng.seed(seed)
            getattr(self, name)()
        self.describe_all()

    def describe_all(self):
        """Asks for the state in the controller's memory."""
        for name in NAMES:
            self.describe_configs(name)
        self.side.rpc("reassignments", 46, 0, {"timeoutMs": 60000, "topics": None})
        self.side.rpc("features", 18, 4, {"clientSoftwareName": "test", "clientSoftwareVersion": "1"})

    # --- random choices

    def stale(self):
        return self.rng.random() < STALE

    def some_broker(self):
        return self.rng.choice(BROKERS)

    def epoch(self, broker):
        return self.epochs.get(broker, 77) + (-3 if self.stale() else 0)

    def name(self):
        return "never-made" if self.stale() else self.rng.choice(NAMES)

    def replicas(self):
        few = self.rng.sample(BROKERS, self.rng.choice((1, 2, 3, 3)))
        return few + [9] if self.stale() else few

    def config(self, of):
        key, values = self.rng.choice(of)
        return key, self.rng.choice(values)

    # --- requests

    def change_registration(self, send):
        """Calls `send`, which registers or unregisters a broker, and returns its result. Java may answer with the error -1 only if
        it logs during this request that it resigns because of a known fault."""
        controller = self.side.controller
        if not isinstance(controller, HostedController):
            return send()
        known_length = len(controller.log())
        result = send()
        if self.side.steps[-1][1]["response"]["errorCode"] != -1:
            return result
        logged = controller.log()[known_length:]
        cause = logged.partition("Renouncing leadership")[2]
        if any(text in cause and method in cause for text, method in JAVA_FAULTS):
            raise JavaResigned(self.step)
        raise AssertionError(f"Java has answered {self.side.steps[-1]} in step {self.step}, without a known fault. Its log:\n{logged}")

    def register(self, broker=None):
        broker = broker or self.some_broker()
        previous = self.epochs.get(broker, -1) if self.rng.random() < 0.5 else -1
        # After a shutdown, only Hayward accepts a new process at once, and only Java accepts heartbeats of the old one
        # (docs/internals/differences.md). So the script does neither.
        if broker in self.stopped:
            return
        if not self.stale():
            self.incarnations[broker] += 1
        elif broker in self.asked_to_stop:
            return  # at a repeated registration, only Java would forget the controlled shutdown
        incarnation = f"incarnation{broker:02d}{self.incarnations[broker]:04d}AAAAA"
        epoch = self.change_registration(
            lambda: register(self.side, broker, incarnation=incarnation, logDirs=DIRECTORIES[broker], previousBrokerEpoch=previous))
        if epoch is None or epoch < 0:
            return
        if self.epochs.get(broker) == epoch and self.plain_beat(broker)["shouldShutDown"]:
            self.stopped.add(broker)
        self.epochs[broker] = epoch

    def replace(self, broker):
        """Registers a stopped broker again. This is possible immediately, because the broker is unregistered first."""
        self.unregister(broker)
        self.stopped.discard(broker)
        self.register(broker)

    def let_others_report(self, broker):
        """Before a heartbeat during a controlled shutdown. Only Java forgets the offsets of other brokers (docs/internals/differences.md)."""
        if broker not in self.asked_to_stop:
            return
        self.follow()
        for other in sorted(self.unfenced - self.shutting_down) if broker in self.shutting_down else ():
            heartbeat(self.side, other, self.epochs[other], offset=self.side.last_offset())

    def plain_beat(self, broker):
        self.let_others_report(broker)
        return heartbeat(self.side, broker, self.epochs.get(broker, 77), offset=self.side.last_offset())

    def beat(self, broker=None):
        broker, draw = broker or self.some_broker(), self.rng.random()
        if broker in self.stopped:
            return self.replace(broker)
        changes = {}
        if draw > 0.97:
            self.follow()
            if broker in self.unfenced:  # if this heartbeat unfenced it, only Java would elect replicas in the failed directory
                changes = {"offlineLogDirs": [DIRECTORIES[broker][1]]}
        self.let_others_report(broker)
        if 0.15 <= draw < 0.2:
            self.asked_to_stop.add(broker)
        answer = heartbeat(self.side, broker, self.epoch(broker), want_fence=draw < 0.15, want_shut_down=0.15 <= draw < 0.2,
                           offset=self.side.last_offset(), **changes)
        if draw >= 0.2 and not answer["shouldShutDown"]:
            answer = self.plain_beat(broker)
        if answer["shouldShutDown"]:
            self.stopped.add(broker)

    def create(self):
        topics = []
        for name in self.rng.sample(NAMES, self.rng.choice((1, 1, 2))):
            assignment = {i: self.replicas() for i in range(self.rng.choice((1, 2, 3)))}
            topics.append(topic(name, assignment, configs=[self.config(TOPIC_CONFIGS)] if self.rng.random() < 0.4 else ()))
        made = create(self.side, *topics, validate_only=self.stale())
        self.ids.update({n: i for n, i in made.items() if i and i != "AAAAAAAAAAAAAAAAAAAAAA"})

    def delete(self):
        answer = self.side.rpc("delete", 20, 6, {"topics": [{"name": self.name(), "topicId": "AAAAAAAAAAAAAAAAAAAAAA"}], "timeoutMs": 60000})
        self.deletions.update({each["name"]: self.step for each in answer["responses"] if each["errorCode"] == 0})

    def add_partitions(self):
        count, added = self.rng.choice((2, 3, 4)), self.rng.choice((1, 1, 2))
        entry = {"name": self.name(), "count": count, "assignments": [{"brokerIds": self.replicas()} for _ in range(added)]}
        self.follow()
        if self.partitions.get((entry["name"], 0), {}).get("moving"):
            return  # only Java counts the replicas that a reassignment removes (docs/internals/differences.md)
        self.side.rpc(f"add partitions {count}", 37, 3, {"topics": [entry], "timeoutMs": 60000, "validateOnly": False})

    def alter_partition(self):
        self.follow()
        if not self.partitions:
            return
        name, index = self.rng.choice(sorted(self.partitions))
        at = self.partitions[name, index]
        isr = [b for b in at["replicas"] if self.rng.random() < 0.7]
        leader = self.some_broker() if self.stale() or at["leader"] < 0 else at["leader"]
        if leader not in isr and not self.stale():
            isr.append(leader)
        alter(self.side, leader, self.epoch(leader), self.ids.get(name, UNKNOWN_ID), index, at["leaderEpoch"] + self.stale(),
              at["partitionEpoch"] - self.stale(), [(b, self.epoch(b)) for b in isr], version=self.rng.choice((2, 3, 3)))

    def alter_configs(self):
        kind, name, of = self.rng.choice(((2, None, TOPIC_CONFIGS), (2, None, TOPIC_CONFIGS), (4, "1", BROKER_CONFIGS), (4, "", BROKER_CONFIGS)))
        configs = {}
        for _ in range(self.rng.choice((1, 2))):
            key, value = self.config(of)
            operation = self.rng.choice((0, 0, 0, 1, 2, 3))
            configs[key] = {"name": key, "configOperation": operation, "value": None if operation == 1 else value}
        resource = {"resourceType": kind, "resourceName": self.name() if name is None else name, "configs": list(configs.values())}
        validate_only = self.stale()
        if name == "1" and any(config["configOperation"] == 1 for config in configs.values()):
            # Only Hayward removes the configs of a broker that is no longer registered (docs/internals/differences.md).
            self.follow()
            if 1 not in self.unfenced:
                return
        if "min.insync.replicas" in configs:
            # Only Java would clear the ELR of a partition without a leader (docs/internals/differences.md).
            self.follow()
            validate_only |= any(not at["isr"] and resource["resourceName"] in ("", owner) for (owner, _), at in self.partitions.items())
        own_errors = [self.error_of_configs({**resource, "configs": [config]}, True) for config in configs.values() if len(configs) > 1]
        error = self.error_of_configs(resource, validate_only)
        if error in own_errors and all(own_errors):  # Java reports the first of two errors in the order of a hash map
            self.side.texts[len(self.side.steps) - 1] = ["the error of one of the configs"]

    def error_of_configs(self, resource, validate_only):
        answer = self.side.rpc("alter configs", 44, 1, {"resources": [resource], "validateOnly": validate_only})
        return answer["responses"][0].get("errorMessage")

    def describe_configs(self, name=None):
        name = name or self.name()
        keys = [key for key, _ in TOPIC_CONFIGS]
        answer = self.side.rpc("describe configs", 32, 4, {"resources": [{"resourceType": 2, "resourceName": name, "configurationKeys": keys}],
                                                           "includeSynonyms": True, "includeDocumentation": False})
        if name in self.deletions and isinstance(self.side.controller, HostedController):
            shown = {each["name"] for each in answer["results"][0]["configs"] if each["configSource"] == SET_FOR_TOPIC}
            if shown & self.keys_of_deleted_topics(name):
                raise JavaKeptConfigs(self.deletions[name])

    def keys_of_deleted_topics(self, name):
        """The configs that an earlier topic of this name had at its deletion, and that no record has set or removed since."""
        own, left, ids = set(), set(), set()
        for record in self.side.controller.records(self.side.jvm):
            kind, data = record["type"], record.get("data")
            if kind == "TopicRecord" and data["name"] == name:
                ids.add(data["topicId"])
            elif kind == "RemoveTopicRecord" and data["topicId"] in ids:
                own, left = set(), left | own
            elif kind == "ConfigRecord" and (data["resourceType"], data["resourceName"]) == (2, name):
                (own.discard if data["value"] is None else own.add)(data["name"])
                left.discard(data["name"])
        return left

    def assign(self):
        broker = self.some_broker()
        assign(self.side, broker, self.epoch(broker), self.rng.choice(DIRECTORIES[broker]), self.ids.get(self.name(), UNKNOWN_ID),
               [self.rng.choice((0, 1, 2))])

    def producer_ids(self):
        broker = self.some_broker()
        self.side.rpc("producer ids", 67, 0, {"brokerId": broker, "brokerEpoch": self.epoch(broker)})

    def unregister(self, broker=None):
        self.change_registration(lambda: self.side.rpc("unregister", 64, 0, {"brokerId": broker or self.some_broker()}))

    # --- results

    def follow(self):
        """Updates the known partitions and brokers from the records of the log."""
        self.partitions, names = {}, {}
        for record in self.side.controller.records(self.side.jvm):
            data = record["data"] if not record.get("control") else {}
            if record["type"] == "TopicRecord":
                names[data["topicId"]] = data["name"]
            elif record["type"] in ("RegisterBrokerRecord", "UnregisterBrokerRecord"):
                (self.unfenced.discard if data.get("fenced", True) else self.unfenced.add)(data["brokerId"])
                (self.shutting_down.add if data.get("inControlledShutdown") else self.shutting_down.discard)(data["brokerId"])
            elif record["type"] == "BrokerRegistrationChangeRecord":
                if data.get("fenced"):
                    (self.unfenced.discard if data["fenced"] == 1 else self.unfenced.add)(data["brokerId"])
                if data.get("inControlledShutdown"):
                    self.shutting_down.add(data["brokerId"])
            elif record["type"] == "RemoveTopicRecord":
                gone = names.pop(data["topicId"])
                self.partitions = {k: v for k, v in self.partitions.items() if k[0] != gone}
            elif record["type"] == "PartitionRecord":
                self.partitions[names[data["topicId"]], data["partitionId"]] = {
                    "moving": False, **{k: data[k] for k in ("replicas", "isr", "leader", "leaderEpoch", "partitionEpoch")}}
            elif record["type"] == "PartitionChangeRecord":
                at = self.partitions[names[data["topicId"]], data["partitionId"]]
                at["partitionEpoch"] += 1
                if data.get("isr") is not None:
                    at["isr"] = data["isr"]
                if data.get("replicas") is not None:
                    at["replicas"] = data["replicas"]
                if data.get("addingReplicas") is not None or data.get("removingReplicas") is not None:
                    at["moving"] = bool(data.get("addingReplicas") or data.get("removingReplicas"))
                if data.get("leader", -2) != -2:
                    at["leader"], at["leaderEpoch"] = data["leader"], at["leaderEpoch"] + 1
        self.ids = {name: topic_id for topic_id, name in names.items()}
