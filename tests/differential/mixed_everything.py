"""The random script with the remaining requests that change metadata, and with changes of the controller's process."""
import re

from tests.harness.processes import listening, wait_until

from . import scenarios_security as security
from .comparison import PATIENT, wait_until_registered
from .hosted import HostedController
from .mixed import BROKERS
from .mixed_partitions import MixedPartitions
from .scenarios import alter
from .scenarios_partitions import elect
from .side import FEATURES, heartbeat

ELR = "eligible.leader.replicas.version"
USERS = ("alice", "bob")
SHORT_LEASES = {"broker.session.timeout.ms": 300, "broker.heartbeat.interval.ms": 100}


class MixedEverything(MixedPartitions):
    SETTINGS = {**security.BROKERS_MAY, **security.TOKENS}

    def __init__(self, side, cluster, host):
        super().__init__(side, cluster, host)
        self.tokens = []

    def operations(self):
        return (*super().operations(), (self.unregister, 1), (self.create_acl, 6), (self.delete_acls, 3), (self.quota, 5),
                (self.credential, 5), (self.create_token, 4), (self.renew_token, 3), (self.expire_token, 3), (self.feature, 4),
                (self.metadata_version, 2), (self.elr, 3), (self.change_voters, 2),
                (self.register_controller, 2), (self.unregister_controller, 2), (self.restart, 1), (self.swap, 2), (self.expire_lease, 1))

    def describe_all(self):
        super().describe_all()
        security.described(self.side)

    # --- requests

    def user(self):
        return self.rng.choice(USERS)

    def sender(self):
        """A request comes directly, or in an Envelope from a super user or from a user whose ACLs decide."""
        return self.rng.choice(({}, security.as_user("admin"), security.as_user(self.user())))

    def create_acl(self):
        kind, name = self.rng.choice(((security.CLUSTER, "kafka-cluster"), (security.TOPIC, self.name())))
        operation = self.rng.choice((security.ALL, security.ALTER, security.ALTER_CONFIGS))
        security.allow(self.side, security.entry(kind, name, principal=f"User:{self.user()}", operation=operation,
                                                 permission=security.DENY if self.stale() else security.ALLOW), **self.sender())

    def delete_acls(self):
        security.remove(self.side, security.acl_filter(self.rng.choice((security.ANY, security.TOPIC)), principal=f"User:{self.user()}"))

    def quota(self):
        entity = [("user", self.rng.choice((*USERS, None))), ("client-id", self.rng.choice(("c", None)))]
        change = self.rng.choice(("producer_byte_rate", "consumer_byte_rate")), self.rng.choice((1024.0, 2048.0, -1.0, None))
        security.quota(self.side, self.rng.sample(entity, self.rng.choice((1, 2))), change, validate_only=self.stale(), **self.sender())

    def credential(self):
        which = {"name": self.user(), "mechanism": self.rng.choice((1, 2))}
        new = {**which, "iterations": self.rng.choice((4096, 8192, 1)), "salt": "c2FsdA==", "saltedPassword": "cGFzcw=="}
        deletions, upsertions = ([which], []) if self.rng.random() < 0.3 else ([], [new])
        self.side.rpc("credential", 51, 0, {"deletions": deletions, "upsertions": upsertions}, **self.sender())

    def create_token(self):
        self.tokens.append(security.create_token(self.side, self.user(), renewers=[("User", self.user())]))

    def token(self):
        return self.rng.choice(self.tokens or ["aG1hYw=="])

    def renew_token(self):
        security.renew(self.side, self.user(), self.token(), self.rng.choice((-1, 3600_000)))

    def expire_token(self):
        security.expire(self.side, self.user(), self.token(), self.rng.choice((-1, 3600_000)))

    def update_feature(self, name, levels, validate_only=False):
        update = {"feature": name, "maxVersionLevel": self.rng.choice(levels), "upgradeType": self.rng.choice((1, 2))}
        body = {"timeoutMs": 60000, "validateOnly": self.stale() or validate_only, "featureUpdates": [update]}
        self.side.rpc(f"feature {update}", 57, 2, body, **self.sender())

    def feature(self):
        self.update_feature(self.rng.choice(("group.version", "transaction.version", "share.version", "streams.version")), (0, 1, 2))

    def metadata_version(self):
        self.update_feature("metadata.version", (6, 22, 29, 30, 31, 32, 33, 99))

    def elr(self):
        """Only Hayward keeps the last in-sync replicas of a partition that has no leader at the switch (docs/internals/differences.md)."""
        self.follow()
        self.update_feature(ELR, (0, 1, 1, 2), any(at["leader"] < 0 for at in self.partitions.values()))

    def change_voters(self):
        """There is no second controller, so each of these requests is refused."""
        now = self.side.quorum()["currentVoters"][0]
        voter = {"clusterId": self.rng.choice((None, "another")), "voterId": self.rng.choice((now["replicaId"], 9)),
                 "voterDirectoryId": "dirDirDirDirDirDir091Q"}
        listeners = [{"name": "CONTROLLER", "host": "127.0.0.1", "port": self.side.controller.port}]
        name, key, body = self.rng.choice((
            ("add voter", 80, {**voter, "voterId": now["replicaId"], "timeoutMs": 60000, "listeners": listeners}), ("remove voter", 81, voter)))
        self.side.rpc(name, key, 0, body, **self.sender())
        step = len(self.side.steps) - 1  # the text can name the voter's directory, which each side has drawn at random
        self.side.texts[step] = [re.sub(r"directoryId=(?!dirDir)[\w-]{22}", "directoryId=<own>", text) for text in self.side.texts.get(step, [])]

    def register_controller(self):
        self.side.rpc("register controller", 70, 0, {
            "controllerId": 3005, "incarnationId": "incarnation05AAAAAAAAA", "zkMigrationReady": False, "features": FEATURES,
            "listeners": [{"name": "CONTROLLER", "host": "127.0.0.1", "port": 19095, "securityProtocol": 0}]})

    def unregister_controller(self):
        self.side.rpc("unregister controller", 94, 0, {"controllerId": 3005})

    # --- the controller's process

    def finish_waiting_changes(self):
        """A new Hayward makes these changes at once, and Java only at its next scan or request (docs/internals/differences.md)."""
        self.follow()
        for (name, index), at in sorted(self.partitions.items()):
            if at["leader"] < 0 and self.unfenced & set(at["replicas"]):
                elect(self.side, 1, {name: [index]})
        self.follow()
        for (name, index), at in sorted(self.partitions.items()):
            if at["moving"] and at["leader"] >= 0:
                alter(self.side, at["leader"], self.epochs[at["leader"]], self.ids[name], index, at["leaderEpoch"], at["partitionEpoch"],
                      [(broker, self.epochs[broker]) for broker in at["isr"]])

    def has_fenced_isr_member(self):
        """With ELR, this is possible after the cancellation of a reassignment. Only a new Hayward would remove this member."""
        self.follow()
        levels = [record["data"] for record in self.side.controller.records(self.side.jvm, "FeatureLevelRecord")]
        has_elr = [level["featureLevel"] for level in levels if level["name"] == ELR][-1]
        return has_elr and any(set(at["isr"]) - self.unfenced for at in self.partitions.values())

    def restart(self, swap=False, settings=None):
        if self.has_fenced_isr_member():
            return
        self.finish_waiting_changes()
        old = self.side.controller
        self.rng.choice((old.stop, old.kill))()
        wait_until("the kernel has closed the port", lambda: not listening(old.port), 60)
        options = {"name": old.folder.name, "format": False, "port": old.port, "settings": {**PATIENT, **self.SETTINGS, **(settings or {})}}
        java = isinstance(old, HostedController) != swap
        self.side.controller = self.host.controller(self.cluster, **options) if java else self.cluster.hayward(**options)
        wait_until_registered(self.side)

    def swap(self):
        """Java continues in Hayward's directory, and on the other side, Hayward continues in Java's."""
        self.restart(swap=True)

    def expire_lease(self):
        """The lease of one broker ends. No request may race with the clock, so the controller runs with short leases only
        until then. The other brokers are fenced before, because leases that end together have no order."""
        if self.has_fenced_isr_member() or not self.unfenced:
            return
        last = self.rng.choice(sorted(self.unfenced))
        for broker in sorted(self.unfenced - {last}):
            if broker in self.shutting_down:
                self.unregister(broker)
            else:
                heartbeat(self.side, broker, self.epochs[broker], want_fence=True, offset=self.side.last_offset())
        self.stopped |= self.shutting_down

        def fenced():
            self.follow()
            now = self.side.quorum()
            committed = now["highWatermark"] == now["currentVoters"][0]["logEndOffset"]
            return committed and not self.unfenced and all(at["leader"] < 0 for at in self.partitions.values())
        self.restart(settings=SHORT_LEASES)
        wait_until(f"the lease of broker {last} ends", fenced, 90, 0.1)
        self.restart()
        for broker in BROKERS:
            self.rng.choice((self.register, self.beat))(broker)
            self.beat(broker)
