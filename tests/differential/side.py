"""One side of a comparison: a controller, all its responses and all its records.

Values that always differ between two runs (random ids, offsets, epochs that are offsets, times) are replaced by numbered
names, such as <topic 1>. The numbers follow the order in which the values first appear, so two runs with the same
structure give the same text.
"""
import itertools
import json
import re
import time

from .hosted import HostedController
from .records import comparable

ERROR_TEXT = "errorMessage"                  # error texts are stored in Side.texts, and texts.py compares them
VOLATILE = {"throttleTimeMs", "finalizedFeaturesEpoch", "timestamp", "incarnationId",
            # These fields depend on the time or on the end of the log. The two logs can have different ends, because
            # they also contain records that are not compared (see records()).
            "highWatermark", "logEndOffset", "endOffset", "lastFetchTimestamp", "lastCaughtUpTimestamp", "recordsSizeInBytes"}
# Values of these fields are replaced by a word and a number, such as "<epoch 1>". Equal values of fields with the same word get
# the same number.
COUNTED = {
    "brokerEpoch": "epoch", "replicaDirectoryId": "directory", "voterDirectoryId": "directory", "topicId": "topic", "directoryId": "directory", "directory": "directory",
    "currentMetadataOffset": None,
}
CREATE_TOPICS, CREATE_PARTITIONS = 19, 37
DELETE_TOPICS, API_VERSIONS, DESCRIBE_CONFIGS = 20, 18, 32
ALTER_CONFIGS, ELECT_LEADERS, LIST_REASSIGNMENTS = 33, 43, 46
DESCRIBE_ACLS, DELETE_ACLS, ALTER_QUOTAS, ALTER_SCRAM = 29, 31, 49, 51
# The APIs that Hayward offers.
SERVED = {1, 18, 19, 20, 29, 30, 31, 32, 33, 37, 38, 39, 40, 43, 44, 45, 46, 49,
          51, 52, 53, 54, 55, 56, 57, 58, 59, 60, 62, 63, 64, 67, 70, 73, 80, 81, 82, 94}
TOKEN_TIMES = {"issueTimestamp", "issueTimestampMs", "maxTimestamp", "maxTimestampMs", "expirationTimestamp", "expiryTimestampMs"}
UUID = re.compile(r"^[A-Za-z0-9_-]{22}$")


def text(value):
    return json.dumps(value, sort_keys=True)


def period_until(moment, sent, answered):
    """The period that a controller has added to its clock to get `moment`. It has read the clock between `sent` and
    `answered`, and each period in the scenarios is a multiple of one of the units below. All times are in ms."""
    for unit in (3600_000, 1000_000, 60_000):
        period = (moment - sent) // unit * unit
        if moment - period <= answered:
            return f"<{period} ms after a request>"
    return moment


class Side:
    def __init__(self, name, controller, jvm):
        self.name, self.controller, self.jvm = name, controller, jvm
        self.steps = []                      # for each step: its name and the normalised answer
        self.texts = {}                      # step number -> the error texts in its answer
        self.names = {}
        self.times, self.last_request = {}, (0, 0)  # the names of the times of tokens; when the last request began and ended
        self.by_java = set()                 # the numbers of the steps that Java answered
        self.reference = None                # Java's side, if it has already played the scenario
        self.counts = []                     # the number of records at each point where the scenario waits for slices

    def rpc(self, what, key, version, body, **options):
        if isinstance(self.controller, HostedController):
            self.by_java.add(len(self.steps))
            self.controller.wait_until_published()  # Java acknowledges a change before its caches and its authorizer have it
        sent = time.time_ns() // 10**6
        answer = self.jvm.rpc(self.controller.port, key, version, body, **options)
        self.last_request = sent - 1000, time.time_ns() // 10**6 + 1000  # a controller may use a time that it has read earlier
        answer.pop("left", None)
        self.steps.append((f"{what} v{version}", self.normalise(self._comparable(key, answer))))
        return answer.get("response", {})

    @staticmethod
    def _comparable(key, answer):
        """Sorts lists that have no defined order, and removes what cannot be compared."""
        response = answer.get("response", {})
        if key in (CREATE_TOPICS, CREATE_PARTITIONS) and response:  # Java returns refused topics in the order of a hash set
            response["topics" if key == CREATE_TOPICS else "results"].sort(key=lambda r: r["name"])
        if key == DELETE_TOPICS and response:  # Java returns the topics in random order
            response["responses"].sort(key=lambda r: (r["errorCode"], r.get("name") or ""))
        if key == DESCRIBE_CONFIGS:            # Java returns the configurations in the order of a hash map
            for result in response.get("results", []):
                result["configs"].sort(key=lambda c: c["name"])
        if key == ALTER_CONFIGS and response:
            response["responses"].sort(key=lambda r: (r["resourceType"], r["resourceName"]))
        if key == ELECT_LEADERS and response:
            response["replicaElectionResults"].sort(key=lambda r: r["topic"])
            for result in response["replicaElectionResults"]:
                result["partitionResult"].sort(key=lambda p: p["partitionId"])
        if key == LIST_REASSIGNMENTS and response:
            response["topics"].sort(key=lambda t: t["name"])
            for each in response["topics"]:    # Java lists them in the order in which their reassignments began
                each["partitions"].sort(key=lambda p: p["partitionIndex"])
        if key == DESCRIBE_ACLS and response:
            for resource in response["resources"]:
                resource["acls"].sort(key=text)
            response["resources"].sort(key=text)
        if key == DELETE_ACLS and response:
            for result in response["filterResults"]:
                result["matchingAcls"].sort(key=text)
        if key == ALTER_QUOTAS and response:
            for entry in response["entries"]:
                entry["entity"].sort(key=text)
            response["entries"].sort(key=lambda e: text(e["entity"]))
        if key == ALTER_SCRAM and response:
            response["results"].sort(key=lambda r: r["user"])
        if key == API_VERSIONS and response:   # Java returns features in any order; only Hayward's APIs are compared
            response["apiKeys"] = [k for k in response["apiKeys"] if k["apiKey"] in SERVED]
            for features in ("supportedFeatures", "finalizedFeatures"):
                response.get(features, []).sort(key=lambda f: f["name"])
        return answer

    def normalise(self, value, key=""):
        if isinstance(value, dict):
            return {k: self.normalise(v, k) for k, v in sorted(value.items()) if k not in VOLATILE}
        if isinstance(value, list):
            normalised = [self.normalise(v, key) for v in value]
            return sorted(normalised, key=text) if key == "entity" else normalised  # the parts of a quota's entity have no order
        if key in TOKEN_TIMES and 0 < value < 1 << 62:
            return self.times.setdefault(value, period_until(value, *self.last_request))
        if key == "port" and value == self.controller.port:
            return "<port>"
        if key == ERROR_TEXT and value is not None:
            self.texts.setdefault(len(self.steps), []).append(self.named(value))
            return "text"
        family = COUNTED.get(key)
        if value == "AAAAAAAAAAAAAAAAAAAAAA":
            return value
        if family and value not in (-1, 0):
            return self.name_of(family, value)
        if key == "hmac" and value:
            return self.name_of("hmac", value)
        if isinstance(value, str) and UUID.match(value) and (family or key in ("id", "directories", "logDirs", "tokenId")):
            return self.name_of("uuid", value)
        return value

    def named(self, error_text):
        """The text with the epochs and ids of this side replaced by their names."""
        names = {str(value): name for family, known in self.names.items() for value, name in known.items()
                 if family != "epoch" or "epoch" in error_text.lower()}  # another number can be equal to an epoch by chance
        return re.sub(r"[A-Za-z0-9_-]+", lambda word: names.get(word[0], word[0]), error_text)

    def name_of(self, family, value):
        known = self.names.setdefault(family, {})
        return known.setdefault(value, f"<{family} {len(known) + 1}>")

    def quorum(self):
        """The metadata partition as DescribeQuorum shows it. This request is not compared."""
        body = {"topics": [{"topicName": "__cluster_metadata", "partitions": [{"partitionIndex": 0}]}]}
        return self.jvm.rpc(self.controller.port, 55, 0, body)["response"]["topics"][0]["partitions"][0]

    def epoch(self):
        return self.quorum()["leaderEpoch"]

    def last_offset(self):
        """The last committed offset: the metadata offset of a broker that has caught up."""
        return self.quorum()["highWatermark"] - 1

    def epoch_or(self, otherwise):
        """Returns the raft epoch. If the client is not allowed to see it, returns `otherwise`."""
        body = {"topics": [{"topicName": "__cluster_metadata", "partitions": [{"partitionIndex": 0}]}]}
        topics = self.jvm.rpc(self.controller.port, 55, 0, body)["response"]["topics"]
        return topics[0]["partitions"][0]["leaderEpoch"] if topics else otherwise

    def records(self):
        """The records of the log, in the form in which they are compared (see records.py)."""
        kept = []
        for record in comparable(self.controller.records(self.jvm), self.controller.node_id):
            data = {"type": record["type"], "version": record["version"], "data": self.normalise(record["data"])}
            kept.append(((record["batch"], record["type"]), data))
        # Java iterates over hash maps, so records of one type can have any order within a batch.
        runs = itertools.groupby(kept, key=lambda r: r[0])
        return [data for _, run in runs for data in sorted((d for _, d in run), key=lambda d: json.dumps(d, sort_keys=True))]

    def state(self, host):
        """The metadata that Kafka's own code gets from the log, as the sorted records of a snapshot. Call records() before,
        which names the ids in the order of the log."""
        records = host.call("state", files=[str(file) for file in self.controller.segments()])["records"]
        return sorted((self.normalise(r) for r in records if r["data"].get("controllerId") != self.controller.node_id), key=text)


FEATURES = [{"name": n, "minSupportedVersion": low, "maxSupportedVersion": high} for n, low, high in (
    ("metadata.version", 7, 33), ("group.version", 0, 1), ("transaction.version", 0, 2), ("share.version", 0, 2),
    ("streams.version", 0, 1), ("eligible.leader.replicas.version", 0, 1), ("kraft.version", 0, 1))]
DIRECTORIES = {b: [f"dirDirDirDirDirDir{b:02d}{i}Q" for i in (1, 2)] for b in range(1, 10)}


def register(side, broker, incarnation=None, version=4, **changes):
    """Sends the BrokerRegistration of a simulated broker; returns its epoch."""
    body = {
        "brokerId": broker, "clusterId": "hAywardTestsCluster000",
        "incarnationId": incarnation or f"incarnation{broker:02d}AAAAAAAAA",
        "listeners": [{"name": "PLAINTEXT", "host": "127.0.0.1", "port": 9000 + broker, "securityProtocol": 0}],
        "features": FEATURES,
        "rack": None, "isMigratingZkBroker": False, "logDirs": [DIRECTORIES[broker][0]], "previousBrokerEpoch": -1, **changes}
    if version < 4:
        body["features"] = [f for f in body["features"] if f["minSupportedVersion"] > 0]
    answer = side.rpc(f"register {broker}", 62, version, body)
    return answer.get("brokerEpoch")


def heartbeat(side, broker, epoch, version=2, want_fence=False, want_shut_down=False, offset=1 << 40, **changes):
    body = {"brokerId": broker, "brokerEpoch": epoch, "currentMetadataOffset": offset, "wantFence": want_fence,
            "wantShutDown": want_shut_down, **changes}
    return side.rpc(f"heartbeat {broker}", 63, version, body)


def running(side, *brokers):
    """Registers and unfences the brokers; returns their epochs by id."""
    epochs = {}
    for broker in brokers:
        epochs[broker] = register(side, broker)
        heartbeat(side, broker, epochs[broker])
    return epochs


def topic(name, assignments=None, partitions=-1, factor=-1, configs=()):
    return {"name": name, "numPartitions": partitions, "replicationFactor": factor,
            "assignments": [{"partitionIndex": i, "brokerIds": ids} for i, ids in (assignments or {}).items()],
            "configs": [{"name": n, "value": v} for n, v in configs]}


def create(side, *topics, version=7, validate_only=False, **options):
    answer = side.rpc("create", 19, version, {"topics": list(topics), "timeoutMs": 60000, "validateOnly": validate_only}, **options)
    return {t["name"]: t.get("topicId") for t in answer.get("topics", [])}
