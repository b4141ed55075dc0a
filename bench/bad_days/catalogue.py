"""The mishaps, in the order in which they happen to a cluster.

The order matters in two ways. Hayward is more patient with a leader for a minute after it was slow, so other mishaps come
between those that silence the leader. And the mishaps that leave much metadata behind come last.
Those with new addresses come just before them, because the cluster is healed only when the JVMs have forgotten the old ones.
"""
import concurrent.futures
import dataclasses
import functools
import signal
import time
from collections.abc import Callable, Sequence

from bench.bad_days import requests
from bench.bad_days.cluster import BROKER_WITH_DISK, HEAL_S
from bench.bad_days.observation import Observation
from bench.bad_days.proxies import Proxy, proxy_before_controllers, sidecars
from bench.common import controllers
from bench.common.crash_trial import now_ms
from tests.harness import processes, wire
from tests.harness.data_center import BROKER_PORT, BROKERS, DETECTION, RACK, VOTERS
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
    has_fixed_length: bool = True  # otherwise the loss with acks=1 depends on when the benchmark ends it


CATALOGUE: list[Mishap] = []


def mishap(title: str, harmless: bool = False, has_fixed_length: bool = True) -> Callable[[Happening], Happening]:
    def add(happen: Happening) -> Happening:
        CATALOGUE.append(Mishap(happen.__name__.replace("_", "-"), title, harmless, happen, has_fixed_length))
        return happen
    return add


def pause(process: processes.Process, seconds: float) -> None:
    process.pause()
    time.sleep(seconds)
    process.resume()


def freeze(day: Observation, *frozen: processes.Process) -> None:
    """Until the observation ends, only their kernels answer."""
    for process in frozen:
        process.pause()
        day.cleanup.callback(process.resume)


def unplug(day: Observation, node: int, seconds: float) -> None:
    day.cluster.islands.unplug(node)
    time.sleep(seconds)
    day.cluster.islands.heal()


def refuse(day: Observation, some: Sequence[int], others: Sequence[int], seconds: float) -> None:
    day.outcome.remark = f"{day.cluster.islands.refuse(some, others, seconds)} connections were cut"


def fence_on_silence(day: Observation) -> None:
    """Java's controller accepts this config and ignores it."""
    def set_mode(mode: str | None) -> None:
        day.cluster.change(requests.set_cluster_config(DETECTION, mode), lambda response: requests.first_error(response) == wire.NONE)
    set_mode("silent")
    day.cleanup.callback(set_mode, None)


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
    unplug(day, day.leader.node_id, 0.5)


@mishap("A firewall before all brokers cuts and refuses for 0.2 s", harmless=True)
def all_brokers_refused(day: Observation) -> None:
    day.begin()
    refuse(day, BROKERS, VOTERS, 0.2)


@mishap("A firewall before one broker cuts and refuses for 0.2 s", harmless=True)
def one_broker_refused(day: Observation) -> None:
    day.begin()
    refuse(day, [2], VOTERS, 0.2)


@mishap("A firewall before one broker cuts and refuses for 5 s", harmless=True)
def one_broker_refused_5s(day: Observation) -> None:
    day.begin()
    refuse(day, [2], VOTERS, 5)


@mishap("A firewall before the leader cuts and refuses for 0.2 s", harmless=True)
def leader_refused(day: Observation) -> None:
    day.begin()
    refuse(day, [day.leader.node_id], [*(voter.node_id for voter in day.followers), *BROKERS], 0.2)


@mishap("A broker's links drop all packets for 1 s", harmless=True)
def broker_unplugged_1s(day: Observation) -> None:
    day.begin()
    unplug(day, 2, 1)


@mishap("A broker's links drop all packets for 3 s", harmless=True)
def broker_unplugged_3s(day: Observation) -> None:
    day.begin()
    unplug(day, 2, 3)


@mishap("A broker's links drop all packets for 3 s, in the mode `silent`", harmless=True)
def broker_unplugged_3s_silent(day: Observation) -> None:
    fence_on_silence(day)
    broker_unplugged_3s(day)


@mishap("All nodes lose 5% of their packets for 10 s", harmless=True)
def packet_loss(day: Observation) -> None:
    day.begin()
    for node in (*VOTERS, *BROKERS):
        day.cluster.islands.lose(node, 0.05)
    time.sleep(10)
    day.cluster.islands.heal()


@mishap("A broker closes connections that are idle for 3 s", harmless=True)
def idle_connections_expire(day: Observation) -> None:
    cluster = day.cluster
    cluster.center.configure(2, {"connections.max.idle.ms": 3000})
    cluster.heal([2])
    cluster.center.configure(2, {})  # the next healing restarts the broker with this
    day.begin()
    before = cluster.center.connections_from_voters(2)
    time.sleep(5)
    day.outcome.remark = f"{len(before - cluster.center.connections_from_voters(2))} connections from voters have ended"


def proxies_change(layout: Callable[[Observation], list[Proxy]], change: Callable[[Proxy], None], day: Observation) -> None:
    proxies = layout(day)
    day.begin(can_be_watched=layout is not proxy_before_controllers)
    with concurrent.futures.ThreadPoolExecutor(len(proxies)) as threads:
        list(threads.map(change, proxies))


for place, subject, layout in (("one-sidecar", "One broker's sidecar proxy", functools.partial(sidecars, [2])),
                               ("rack-sidecar", "Each sidecar proxy of a rack", functools.partial(sidecars, RACK)),
                               ("every-sidecar", "Every broker's sidecar proxy", functools.partial(sidecars, BROKERS)),
                               ("front-proxy", "A proxy before the controllers", proxy_before_controllers)):
    for verb, change in (("reloads", Proxy.reload), ("restarts", Proxy.restart)):
        CATALOGUE.append(Mishap(f"{place}-{verb}", f"{subject} {verb}", True, functools.partial(proxies_change, layout, change)))


@mishap("A broker is killed behind its sidecar proxy")
def killed_behind_sidecar(day: Observation) -> None:
    sidecars([2], day)
    broker_killed(day)


@mishap("Three brokers are killed at once")
def three_brokers_killed(day: Observation) -> None:
    day.begin(*RACK)
    day.cluster.kafka.kill(*RACK)


@mishap("A broker is killed, and its address vanishes")
def broker_pod_vanishes(day: Observation) -> None:
    day.begin(2)
    day.cluster.center.kill_with_address(2)


@mishap("A broker's machine dies")
def machine_dies(day: Observation) -> None:
    day.begin(2)
    day.cluster.center.power_off(2)


@mishap("A broker's machine dies, in the mode `silent`")
def machine_dies_silent(day: Observation) -> None:
    fence_on_silence(day)
    machine_dies(day)


@mishap("The leader's machine dies")
def leader_machine_dies(day: Observation) -> None:
    day.cluster.wait_until_probes_count()
    day.begin()
    day.cluster.center.power_off(day.leader.node_id)


@mishap("A rack of three brokers dies")
def rack_dies(day: Observation) -> None:
    day.begin(*RACK)
    day.cluster.center.power_off(*RACK)


@mishap("A rack of three brokers dies, in the mode `silent`")
def rack_dies_silent(day: Observation) -> None:
    fence_on_silence(day)
    rack_dies(day)


@mishap("A rack with three brokers and the leader dies")
def rack_and_leader_die(day: Observation) -> None:
    day.begin(*RACK)
    day.cluster.center.power_off(day.leader.node_id, *RACK)


@mishap("A broker's disk hangs for 15 s")
def broker_disk_hangs(day: Observation) -> None:
    day.begin()
    with day.cluster.disks[BROKER_WITH_DISK].hanging():
        time.sleep(15)
    logged = "".join(voter.log()[size:] for voter, size in zip(day.cluster.voters, day.log_sizes))
    day.outcome.remark = "a warning names the broker" if "has not applied new metadata" in logged else "no warning"


@mishap("A follower is killed")
def follower_killed(day: Observation) -> None:
    day.begin()
    day.followers[0].kill()


@mishap("The leader is frozen for 12 s")
def leader_frozen(day: Observation) -> None:
    day.cluster.wait_until_probes_count()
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
    with day.cluster.disks[day.leader.node_id].hanging():
        time.sleep(12)


@mishap("A host with the leader and a broker freezes")
def leader_and_broker_frozen(day: Observation) -> None:
    day.cluster.wait_until_probes_count()
    day.begin(2)
    freeze(day, day.leader, day.cluster.brokers[2])


@mishap("The leader is killed, and a broker behind its sidecar proxy")
def leader_and_proxied_broker_killed(day: Observation) -> None:
    day.cluster.wait_until_probes_count()
    sidecars([3], day)
    leader_and_broker_killed(day)


@mishap("The brokers' ports are closed; the followers restart, then the leader's rack dies")
def rack_dies_with_closed_ports(day: Observation) -> None:
    cluster = day.cluster
    for node in BROKERS:
        cluster.islands.close_port(node, BROKER_PORT, VOTERS)
    leader = cluster.quorum.leader().node_id
    for node in VOTERS:
        if node != leader:
            cluster.quorum.nodes[node].stop()
            cluster.quorum.start(node).wait_caught_up()
    day.begin(*RACK, can_be_watched=False)
    cluster.center.power_off(day.leader.node_id, *RACK)


@mishap("The leader is killed, and a new topic has a replica that reaches no controller", has_fixed_length=False)
def new_topic_with_late_replica(day: Observation) -> None:
    cluster = day.cluster
    cluster.wait_until_probes_count()
    day.begin(2)
    cluster.islands.ignore_answers(2, cluster.quorum.ports.values())
    day.leader.kill()
    cluster.change(wire.assigned_topic("late", [(2, 1, 3)]), lambda response: wire.created(response) in (wire.NONE, wire.TOPIC_EXISTS))
    day.cleanup.callback(cluster.change, requests.delete_topics(["late"]),
                         lambda response: requests.first_error(response, after_name=True) == wire.NONE)
    processes.wait_until("the late broker is fenced", lambda: day.has_fenced(2), HEAL_S, 0.5)
    cluster.islands.heal()


@mishap("A broker freezes, and 5 s later the leader pauses for 0.8 s")
def broker_frozen_leader_pauses(day: Observation) -> None:
    day.cluster.wait_until_probes_count()
    day.begin(2)
    freeze(day, day.cluster.brokers[2])
    time.sleep(5)
    pause(day.leader, 0.8)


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
    response = day.cluster.jvm.call("rpc", host=day.leader.host, port=day.leader.port, key=1, version=17, body=body)["response"]
    answer = response["responses"][0]["partitions"][0]
    day.outcome.remark = f"error {answer['errorCode']}, diverging epoch {answer.get('divergingEpoch')}"


def start_stray_controller(day: Observation) -> processes.Controller:
    """Each start of a single voter begins an epoch. Hayward starts faster, so it also takes Java's directory to a high epoch."""
    cluster = day.cluster
    folder, options = cluster.folder / "stray", {"node_id": STRAY_ID, "host": cluster.islands.own_host, "port": cluster.spare_port}
    wanted = cluster.quorum.wait_caught_up()["epoch"] + 5

    def epoch() -> int:
        response = wire.ask(cluster.spare_port, wire.describe_quorum(), host=cluster.islands.own_host)
        told = response and wire.described(response)
        return int(told["epoch"]) if told and told["error"] == wire.NONE and told["high_watermark"] > 0 else 0

    early = processes.Hayward(folder, **options)
    cluster.maker.started.append(early)
    early.format()
    for _ in range(wanted):
        early.start()
        processes.wait_until("the stray controller leads", epoch)
        early.stop()
    stray: processes.Controller = controllers.with_defaults(cluster.kind, folder, **options)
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


@mishap("A broker is killed while a connection of its earlier life is open")
def killed_after_moving(day: Observation) -> None:
    cluster = day.cluster
    cluster.center.power_off(2)
    cluster.center.move(2)
    cluster.heal([])
    day.begin(2)
    cluster.kafka.kill(2)
    still_open = cluster.islands.connections(day.leader.node_id, cluster.islands.old_hosts[-1:])
    day.outcome.remark = f"the leader had {len(still_open)} connections with the old address"


@mishap("The controllers are rolled twice, and get new addresses")
def controllers_rolled(day: Observation) -> None:
    day.cluster.wait_until_probes_count()
    day.begin()
    for _ in range(2):
        day.cluster.center.roll()


@mishap(f"DescribeAcls lists {ACLS:,} ACLs", harmless=True)
def describe_acls(day: Observation) -> None:
    for first in range(0, ACLS, ACLS_PER_REQUEST):
        day.cluster.change(requests.create_acls(range(first, first + ACLS_PER_REQUEST)),
                           lambda response: requests.first_error(response) == wire.NONE)
    day.begin()
    response = wire.ask(day.leader.port, requests.describe_all_acls(), 30, day.leader.host)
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
    processes.wait_until("the broker's port is closed", lambda: not processes.listening(victim.port, victim.host), 60, 0.005)
    sent = now_ms()
    cluster.change(requests.delete_topics(names), lambda response: requests.first_error(response, after_name=True) == wire.NONE)
    day.outcome.remark = f"the deletion took {now_ms() - sent} ms"
