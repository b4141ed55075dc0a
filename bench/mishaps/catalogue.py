"""The mishaps, in the order in which they happen to a cluster.

The order matters in two ways. Hayward is more patient with a leader for a minute after it was slow, so other mishaps come
between those that silence the leader. And the mishaps that leave much metadata behind come last.
"""
import dataclasses
import signal
import time
from collections.abc import Callable

from bench import failover
from bench.crash_trial import now_ms
from bench.mishaps import requests
from bench.mishaps.observation import Observation
from tests.harness import processes, wire
from tests.harness.model_brokers import ModelBrokers

ACLS, ACLS_PER_REQUEST = 150_000, 1000  # larger requests could slow the leader, and make the followers patient
LARGE_TOPICS, PARTITIONS = 25, 8000  # a request may have at most 10,000 records
MODEL_BROKER, STRAY_ID = 9, 3004

Happening = Callable[[Observation], None]


@dataclasses.dataclass(frozen=True)
class Mishap:
    name: str
    title: str
    harmless: bool  # it is over before any of Kafka's timeouts, so it needs no reaction
    happen: Happening


CATALOGUE: list[Mishap] = []


def mishap(title: str, harmless: bool = False) -> Callable[[Happening], Happening]:
    def add(happen: Happening) -> Happening:
        CATALOGUE.append(Mishap(happen.__name__.replace("_", "-"), title, harmless, happen))
        return happen
    return add


def pause(process: processes.Process, seconds: float) -> None:
    process.pause()
    time.sleep(seconds)
    process.resume()


@mishap("Nothing happens", harmless=True)
def nothing(day: Observation) -> None:
    day.begin()


@mishap("A broker is killed")
def broker_killed(day: Observation) -> None:
    day.begin(2)
    day.cluster.kafka.kill(2)


@mishap("The leader pauses for 1 s", harmless=True)
def leader_pauses(day: Observation) -> None:
    day.begin()
    pause(day.leader, 1)


@mishap("Two brokers are killed at once")
def two_brokers_killed(day: Observation) -> None:
    day.begin(1, 4)
    day.cluster.kafka.kill(1, 4)


@mishap("A broker stops in order")
def broker_stops(day: Observation) -> None:
    day.begin(3)
    day.cluster.kafka.stop(3)


@mishap("A broker pauses for 3 s", harmless=True)
def broker_pauses(day: Observation) -> None:
    day.begin()
    pause(day.cluster.brokers[2], 3)


@mishap("The leader's links drop all packets for 0.5 s", harmless=True)
def leader_unplugged(day: Observation) -> None:
    day.begin()
    day.cluster.machine.unplug(day.leader, 0.5)


@mishap("A firewall before all brokers cuts and refuses for 0.2 s", harmless=True)
def all_brokers_refused(day: Observation) -> None:
    day.begin()
    cut = day.cluster.machine.refuse(list(day.cluster.brokers.values()), day.cluster.voters, 0.2)
    day.outcome.remark = f"{cut} connections were cut"


@mishap("A firewall before one broker cuts and refuses for 0.2 s", harmless=True)
def one_broker_refused(day: Observation) -> None:
    day.begin()
    cut = day.cluster.machine.refuse([day.cluster.brokers[2]], day.cluster.voters, 0.2)
    day.outcome.remark = f"{cut} connections were cut"


@mishap("A firewall before the leader cuts and refuses for 0.2 s", harmless=True)
def leader_refused(day: Observation) -> None:
    day.begin()
    cut = day.cluster.machine.refuse([day.leader], [*day.followers, *day.cluster.brokers.values()], 0.2)
    day.outcome.remark = f"{cut} connections were cut"


@mishap("A follower is killed")
def follower_killed(day: Observation) -> None:
    day.begin()
    day.followers[0].kill()


@mishap("The leader is frozen for 12 s")
def leader_frozen(day: Observation) -> None:
    day.begin()
    pause(day.leader, 12)


@mishap("The leader is killed")
def leader_killed(day: Observation) -> None:
    day.begin()
    day.leader.kill()


@mishap("The leader stops in order")
def leader_stops(day: Observation) -> None:
    day.begin()
    day.leader.stop()


@mishap("The leader and a broker are killed together")
def leader_and_broker_killed(day: Observation) -> None:
    day.begin(3)
    day.leader.signal(signal.SIGKILL)
    day.cluster.kafka.kill(3)


@mishap("The leader's disk hangs for 12 s")
def disk_hangs(day: Observation) -> None:
    day.begin()
    day.cluster.disks[day.leader.node_id].hang(12)


@mishap("One Fetch beyond the log's end has a stopped broker's id", harmless=True)
def fetch_beyond_end(day: Observation) -> None:
    day.cluster.kafka.stop(4)
    day.begin(4)
    epoch = day.before["epoch"]
    partition = {"partition": 0, "currentLeaderEpoch": epoch, "fetchOffset": day.before["high_watermark"] + 1_000_000,
                 "lastFetchedEpoch": epoch, "logStartOffset": -1, "partitionMaxBytes": 0}
    body = {"clusterId": processes.CLUSTER_ID, "replicaState": {"replicaId": 4, "replicaEpoch": -1}, "maxWaitMs": 500, "minBytes": 0,
            "maxBytes": 1000, "isolationLevel": 0, "sessionId": 0, "sessionEpoch": -1, "forgottenTopicsData": [], "rackId": "",
            "topics": [{"topicId": "AAAAAAAAAAAAAAAAAAAAAQ", "partitions": [partition]}]}
    answer = day.cluster.jvm.rpc(day.leader.port, 1, 17, body)["response"]["responses"][0]["partitions"][0]
    day.outcome.remark = f"error {answer['errorCode']}, diverging epoch {answer.get('divergingEpoch')}"


def start_stray_controller(day: Observation) -> processes.Controller:
    """Each start of a single voter begins an epoch. Hayward starts faster, so it also takes Java's directory to a high epoch."""
    cluster = day.cluster
    folder, options = cluster.folder / "stray", {"node_id": STRAY_ID, "port": cluster.spare_port}
    wanted = cluster.quorum.wait_caught_up()["epoch"] + 5

    def epoch() -> int:
        response = wire.ask(cluster.spare_port, wire.describe_quorum())
        told = response and wire.described(response)
        return int(told["epoch"]) if told and told["error"] == wire.NONE and told["high_watermark"] > 0 else 0

    early = processes.Hayward(folder, **options)
    cluster.maker.started.append(early)
    early.format()
    for _ in range(wanted):
        early.start()
        processes.wait_until("the stray controller leads", epoch)
        early.stop()
    stray: processes.Controller = failover.make(cluster.kind, folder, **options)
    cluster.maker.started.append(stray)
    stray.start()
    processes.wait_until("the stray controller leads a higher epoch", lambda: epoch() > wanted, 120, 0.1)
    return stray


@mishap("The leader restarts beside a stray `--standalone` controller")
def stray_controller(day: Observation) -> None:
    stray = start_stray_controller(day)
    day.begin()
    day.leader.stop()
    day.leader.start().wait_ready()
    time.sleep(5)
    stray.kill()


@mishap(f"DescribeAcls lists {ACLS:,} ACLs", harmless=True)
def describe_acls(day: Observation) -> None:
    for first in range(0, ACLS, ACLS_PER_REQUEST):
        day.cluster.change(requests.create_acls(range(first, first + ACLS_PER_REQUEST)),
                           lambda response: requests.first_error(response) == wire.NONE)
    day.begin()
    response = wire.ask(day.leader.port, requests.describe_all_acls(), 30)
    answer = f"error {requests.error(response)} and {response.count(b'User:user-')} ACLs" if response else "no response"
    day.outcome.remark = f"{answer} after {now_ms() - day.begun} ms"


@mishap(f"A broker is killed while {LARGE_TOPICS * PARTITIONS:,} partitions are deleted")
def killed_during_deletion(day: Observation) -> None:
    """Real brokers would need minutes to create so many logs, so the partitions are on a broker that only sends heartbeats."""
    cluster, names = day.cluster, [f"large-{number}" for number in range(LARGE_TOPICS)]
    model = ModelBrokers(cluster.quorum.addresses, [MODEL_BROKER], processes.CLUSTER_ID).start_and_wait()
    day.cleanup.callback(cluster.change, requests.unregister_broker(MODEL_BROKER), lambda response: requests.error(response) == wire.NONE)
    day.cleanup.callback(model.stop)
    for name in names:
        cluster.change(requests.create_topic(name, PARTITIONS, MODEL_BROKER),
                       lambda response: wire.created(response) in (wire.NONE, wire.TOPIC_EXISTS))
    day.begin(2)
    # The deletion must be under way when a controller can be sure of the crash, which is 50 ms after the sockets have closed.
    victim = cluster.brokers[2]
    victim.signal(signal.SIGKILL)
    processes.wait_until("the broker's port is closed", lambda: not processes.listening(victim.port), 60, 0.005)
    sent = now_ms()
    cluster.change(requests.delete_topics(names), lambda response: requests.first_error(response, after_name=True) == wire.NONE)
    day.outcome.remark = f"the deletion took {now_ms() - sent} ms"
