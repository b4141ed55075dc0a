"""`hayward replicas` with four unmodified brokers and three voters, first under a Hayward leader and then under Java's.
The steps share one cluster and one producer, because brokers start slowly."""
import json
import os
import pty
import re
import signal
import subprocess

from tests.harness import certificates, security
from tests.harness.commands import run, run_until
from tests.harness.processes import HAYWARD, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.replicas import Replicas
from tests.harness.trio import BROKER, Load, Trio

RACKS = {1: "a", 2: "b", 3: "a", 4: "b"}
# Broker 4 has two volumes, which only its process sees. The small one cannot hold one partition of `orders`.
OWN_VOLUMES = """cd "$0" && for volume in small:2m large:200m; do
  name=${volume%:*} && mv $name $name.formatted && mkdir $name && mount -t tmpfs -o size=${volume#*:} none $name && cp -a $name.formatted/. $name
done && exec "$@" """
PARTITION_BYTES = 2_500_000


class Brokers(Trio):
    """Each broker has a rack, and a second listener with TLS and a login."""

    def __init__(self, cluster, jvm, quorum):
        self.authority = certificates.Authority(cluster.folder / "authority")
        self.secure_ports = {}
        settings = {**security.SETTINGS, "replica.fetch.wait.max.ms": 100}
        folder = cluster.folder / "broker-4"
        directories = {"log.dirs": f"{folder}/small,{folder}/large", "metadata.log.dir": f"{folder}/data"}
        fourth = cluster.broker(quorum, 4, start=False, settings={**BROKER, **quorum.quorum_properties, **settings, **directories})
        self.prepare(fourth)
        java = fourth.command()
        fourth.command = lambda: ["unshare", "--map-root-user", "--mount", "sh", "-c", OWN_VOLUMES, folder, *java]
        fourth.start()
        super().__init__(cluster, jvm, quorum, settings, self.prepare)
        self.brokers[4] = fourth.wait_running()

    def prepare(self, broker):
        self.secure_ports[broker.node_id] = security.add_login_listener(broker, ["mover"])
        protocols = broker.settings["listener.security.protocol.map"].replace("SASL_PLAINTEXT", "SASL_SSL")
        broker.settings.update({"broker.rack": RACKS[broker.node_id], "listener.security.protocol.map": protocols,
                                **certificates.tls(self.authority.sign(broker.name), self.authority.trust)})
        write_properties(broker.config, broker.settings)

    def replicas(self):
        """The replicas of all partitions, as broker 1 tells them to another client."""
        listing = subprocess.run(["kcat", "-b", self.brokers[1].bootstrap, "-L", "-J", "-m", "60"], capture_output=True, text=True, check=True)
        return {(topic["topic"], partition["partition"]): [replica["id"] for replica in partition["replicas"]]
                for topic in json.loads(listing.stdout)["topics"] for partition in topic["partitions"]}

    def wait_for_all(self, what, condition):
        wait_until(lambda: f"{what}: {self.replicas()}", lambda: all(map(condition, self.replicas().values())), 30, 0.1)

    def wait_until_drained(self, node):
        self.wait_for_all(f"broker {node} is empty, and both racks are used",
                          lambda ids: node not in ids and sorted(RACKS[id] for id in ids) == ["a", "b"])

    def configs(self):
        """The throttles and the marks, as Kafka's tool shows them."""
        shown = [self.tool("configs", "--describe", *entity).out for entity in (("--topic", "orders"), ("--topic", "events"), ("--broker-defaults",))]
        return sorted(re.findall(r"^ +(\S*throttled\S*|hayward[^=]*)", "".join(shown), re.M))


def create_topics(brokers):
    brokers.create([(1, 2), (2, 3), (3, 2), (2, 1), (1, 3), (3, 2)], name="orders")
    brokers.create([(1, 2), (2, 3), (3, 2), (2, 1)], "min.insync.replicas=1", name="events")
    for partition in range(6):
        subprocess.run(["kcat", "-b", brokers.bootstrap, "-P", "-t", "orders", "-p", str(partition)], check=True, timeout=120,
                       input=(b"x" * 9999 + b"\n") * (PARTITION_BYTES // 10_000))


def refuse_what_cannot_be_met(replicas, brokers):
    before = brokers.replicas()
    assert "too few other brokers" in replicas("drain 1 2 3", 1)
    assert "broker 9 is not registered" in replicas("drain 9", 1)
    assert "more than 1% full" in replicas("fill 4 --max-disk-percent 1", 1)
    assert "found a controller" in replicas(f"status --bootstrap-server {brokers.controller.leader().bootstrap}", 2)
    assert run("replicas", "drain", 3, "--max-disk-percent", 100, "--bootstrap-server", brokers.bootstrap).returncode == 2  # not confirmed
    plan = replicas.json("drain 3 --dry-run")["plan"]
    assert plan["partitions"] == 6 and 4 * PARTITION_BYTES <= plan["bytes"] < 5 * PARTITION_BYTES
    closed = subprocess.run(["sh", "-c", 'exec "$@" >&-', "sh", HAYWARD, *replicas.arguments("drain 3 --dry-run")], timeout=120)
    assert closed.returncode == 0  # the plan is not written into a connection
    assert brokers.replicas() == before and brokers.configs() == []


def fill_a_broker_with_a_small_and_a_large_disk(replicas, brokers):
    assert "Moved 5 partitions" in replicas.follow("fill", NODE=4)
    (fourth,) = [broker for broker in replicas.json("status")["brokers"] if broker["id"] == 4]
    assert fourth["replicas"] == 5 and fourth["leaderships"] == 2
    (small, large) = sorted(json.loads(brokers.tool("log-dirs", "--describe", "--broker-list", 4).out.splitlines()[-1])["brokers"][0]["logDirs"],
                            key=lambda directory: directory["logDir"], reverse=True)
    assert small["error"] is None and large["error"] is None
    assert sum(log["size"] for log in large["partitions"]) >= 2 * PARTITION_BYTES
    assert replicas.json("fill 4")["plan"]["moves"] == []


def repair_racks(replicas, brokers):
    assert replicas.json("racks")["plan"]["partitions"] <= 1  # orders-4, unless the fill has repaired it
    brokers.create([(1, 3), (4, 2)], name="one-rack")
    assert replicas.json("racks")["moved_partitions"] == 2
    brokers.wait_for_all("each partition is in both racks", lambda ids: sorted(RACKS[id] for id in ids) == ["a", "b"])


def change_a_factor(replicas, brokers):
    for factor in (3, 2):
        assert f"Each partition of events has {factor} replicas" in replicas(f"factor events {factor}")
        brokers.wait_for("events", lambda partitions: all(len(each["isr"]) == len(each["replicas"]) == factor for each in partitions.values()))


def demote_and_restore(replicas, brokers):
    assert "Broker 2 is demoted, and leads nothing" in replicas.follow("demote", NODE=2)
    brokers.wait_for("orders", lambda partitions: all(each["leader"] != 2 for each in partitions.values()))
    replicas("restore 2")
    assert brokers.configs() == []


def drain_with_a_kill_after_each_change(replicas, brokers):
    foreign = ["follower.replication.throttled.replicas=5:9", "leader.replication.throttled.replicas=5:9"]
    brokers.tool("configs", "--alter", "--topic", "orders", "--add-config", ",".join(foreign))
    assert "another tool has left moves or throttles" in replicas("drain 3", 1)
    assert {34, 44, 45} <= set(replicas.kill_after_each_change("drain 3 --force"))
    brokers.wait_until_drained(3)
    wait_until(brokers.configs, lambda: brokers.configs() == sorted([*foreign, "hayward.drain.3"]), 30, 0.2)
    assert "1 entry has no move" in replicas("status")
    replicas("cancel --force")
    replicas("restore 3")


def fill_with_tls_and_a_login(replicas, brokers):
    config = replicas.folder / "mover.properties"
    write_properties(config, {**security.login("mover"), "security.protocol": "SASL_SSL", **certificates.trusting(brokers.authority.trust)})
    fill = f"fill 3 --bootstrap-server 127.0.0.1:{brokers.secure_ports[1]} --command-config {config}"
    wrong = replicas.folder / "stranger.properties"
    wrong.write_text(config.read_text().replace("mover-pw", "wrong-pw"))
    assert "Invalid username or password" in replicas(fill.replace(str(config), str(wrong)) + " --timeout-ms 600000", 4)
    wait_until("one refused login", lambda: brokers.brokers[1].log().count("Invalid username or password") == 1)

    def allow(*arguments, missing):
        brokers.tool("acls", "--add", "--allow-principal", "User:mover", *arguments)
        run_until(1, f"lacks the right {missing}", *replicas.arguments(fill), "--dry-run")

    assert "lacks the right Describe on the cluster" in replicas(fill, 1)
    allow("--cluster", "--operation", "Describe", "--operation", "DescribeConfigs", missing="Describe on the topic")
    allow("--topic", "*", "--operation", "Describe", "--operation", "DescribeConfigs", missing="Alter on the cluster")
    allow("--cluster", "--operation", "Alter", "--operation", "AlterConfigs", missing="AlterConfigs on the topic")
    assert brokers.configs() == []
    replicas.follow("rights", NAME="mover")
    run_until(0, "dry run", *replicas.arguments(fill), "--dry-run")
    assert replicas.json(fill)["moved_partitions"] >= 5


def start_slow_drain(replicas, node, flags=""):
    """Brokers let the first fetch of each partition pass, whatever the rate is. The partitions of `orders` need three."""
    drain = replicas.start(f"drain {node} --rate 10kB {flags}")
    wait_until("a large partition moves", lambda: any(move["bytes"] >= PARTITION_BYTES and move["own"] for move in replicas.json("status")["moves"]))
    return drain


def cancel_a_drain(replicas, brokers):
    """The list `*` of `orders` leaves no room for the command's own entries."""
    brokers.tool("configs", "--alter", "--topic", "orders", "--add-config", "follower.replication.throttled.replicas=*")
    with start_slow_drain(replicas, 3, "--force") as drain:
        drain.send_signal(signal.SIGINT)
        assert "No move and no throttle of this command is left" in replicas.follow("cancel")
        assert "the command was interrupted" in drain.communicate(timeout=120)[0] and drain.returncode == 1
    status = replicas.json("status")
    assert status["moves"] == [] and [throttle["entries"] for throttle in status["throttles"]] == [["*"]] and not status["moving_mark"]
    replicas("cancel --force")
    replicas("restore 3")


def drain_a_dead_broker_at_a_terminal(replicas, brokers):
    brokers.kill(3)
    screen, terminal = pty.openpty()
    with open(screen, "rb", buffering=0) as shown:
        done = subprocess.run([HAYWARD, *replicas.arguments("drain 3")], stdout=subprocess.DEVNULL, stderr=terminal, timeout=180,
                              env={**os.environ, "TERM": "xterm"})
        os.close(terminal)
        bar = shown.read(4096)
    assert done.returncode == 0 and re.search(rb"\r\[[# ]+\] .* of [\d.]+ MB; \d partitions and about \d+ s left", bar), bar
    brokers.wait_until_drained(3)
    brokers.start(3)
    replicas("restore 3")


def drain_while_java_takes_over(replicas, brokers):
    quorum = brokers.controller
    with start_slow_drain(replicas, 4) as drain:
        try:
            old_leader = quorum.leader()
            old_leader.kill()
            # Slow commits widen the moment in which Java no longer lists a move, although the brokers do not know of its end.
            quorum.extra = {**quorum.extra, "controller.quorum.append.linger.ms": 250}
            quorum.replace(old_leader.node_id, "java")
            run_until(0, f"{old_leader.node_id} is the leader", "quorum", "transfer", old_leader.node_id, "--controller", quorum.bootstrap)
            brokers.tool("configs", "--alter", "--broker-defaults", "--add-config", "follower.replication.throttled.rate=100000000")
            printed = drain.communicate(timeout=120)[0]
        finally:
            drain.kill()
    assert drain.returncode == 0, printed
    brokers.wait_until_drained(4)


def work_under_java(replicas, brokers):
    assert brokers.controller.leader().kind == "java"
    assert "Java's ignores it" in replicas("demote 1 --timeout-ms 1500", 1)
    replicas("restore 1")
    assert replicas.json("fill 3")["moved_partitions"] >= 5
    change_a_factor(replicas, brokers)
    replicas("restore 4")
    assert "No replica is left on broker 2" in replicas.follow("drain", NODE=2)
    brokers.wait_until_drained(2)
    brokers.kill(3)
    brokers.jvm.tool("cluster", "unregister", "--bootstrap-server", brokers.brokers[1].bootstrap, "--id", 3)
    del brokers.brokers[3]
    replicas("drain 3")
    brokers.wait_until_drained(3)
    assert brokers.configs() == ["hayward.drain.2"]


def test_replicas_move_under_hayward_and_under_java_and_no_record_is_lost(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True, settings=security.SETTINGS)
    brokers = Brokers(cluster, jvm, quorum)
    replicas = Replicas(jvm, brokers.bootstrap, cluster.folder)
    create_topics(brokers)
    refuse_what_cannot_be_met(replicas, brokers)
    with Load(brokers, "events", rate=50) as load:
        for step in (fill_a_broker_with_a_small_and_a_large_disk, repair_racks, change_a_factor, demote_and_restore,
                     drain_with_a_kill_after_each_change, fill_with_tls_and_a_login, cancel_a_drain, drain_a_dead_broker_at_a_terminal,
                     drain_while_java_takes_over, work_under_java):
            step(replicas, brokers)
        load.goes_on()


def test_wrong_arguments_and_a_missing_broker_have_their_exit_codes():
    dead = f"127.0.0.1:{free_port()}"
    for arguments in ("drain", "drain x", "drain 1 --rate 25", "drain 1 --rate fast", "factor orders 0", "demote 1 2", "status --force"):
        assert run("replicas", *arguments.split(), "--bootstrap-server", dead).returncode == 2, arguments
    for address in ("", "localhost", "localhost:99999"):
        assert "expected host:port" in run("replicas", "status", "--bootstrap-server", address).stderr
    failed = run("replicas", "status", "--json", "--timeout-ms", 50, HAYWARD_BOOTSTRAP_SERVER=dead)
    assert failed.returncode == 4 and json.loads(failed.stdout)["error"].startswith(f"{dead}: expected a broker's listener")
