"""Three voters: they are filled, lose their leader, and carry a mixed load for a long time."""
import contextlib
import itertools
import socket
import time
from collections.abc import Callable
from typing import Any

from bench import watch
from bench.scaling import crowd, growth, lab, messages
from bench.scaling.lab import Lab, Voters
from tests.harness import certificates, model_brokers, processes

HEARTBEAT_S = 2.0
ROUNDS_PER_S, KEPT_TOPICS = 10, 20


def kill_leader(voters: Voters, prepare: Callable[[Any], None] = lambda leader: None) -> float:
    """Returns the milliseconds until another voter has created a topic. First starts the voter that was killed last."""
    for node in voters.nodes.keys() - voters.living().keys():
        voters.start(node)
    voters.wait_caught_up(timeout=lab.LONG_S)
    for process in voters.nodes.values():
        clock = watch.CpuClock(process.process.pid)
        time.sleep(0.1)
        if clock.share() > 0.2:
            watch.wait_idle(process.process.pid, 10)
    leader = voters.active()
    prepare(leader)
    with contextlib.closing(voters.creator(f"after-{time.monotonic_ns()}")) as creator:
        begun = time.monotonic()
        leader.process.kill()
        while creator.create(lab.LONG_S)[1] == leader.port:
            pass
        took_ms = 1000 * (time.monotonic() - begun)
    leader.kill()
    return took_ms


def failover(at: Lab, _: int) -> None:
    """One quorum grows through all sizes."""
    def begin_snapshot(leader: Any) -> None:
        def churn() -> crowd.Script:
            before = set(leader.metadata_log.glob("*.checkpoint*"))
            # A small snapshot can be complete before it is seen.
            while not any(file.suffix != ".deleted" for file in set(leader.metadata_log.glob("*.checkpoint*")) - before):
                messages.created_id((yield messages.create_topics(["churn"], min(5000, filled))))
                messages.deleted((yield messages.delete_topic("churn")))
        crowd.run(leader.port, [churn()])

    def begin_storm(leader: Any) -> None:
        before = lab.describe(leader.port)["high_watermark"]
        with contextlib.ExitStack() as stack:
            for broker in range(10):
                stack.enter_context(socket.create_connection(("127.0.0.1", leader.port))).sendall(messages.unregister(broker))
            processes.wait_until("leaders move", lambda: lab.describe(leader.port)["high_watermark"] > before + filled // 20, lab.LONG_S, 0.005)

    def note_kills() -> None:
        took_ms = [kill_leader(voters) for _ in range(1 if at.kind == "java" else at.sizes.repeats)]
        at.note_percentile("partitions.failover", filled, took_ms)
        at.note_percentile("partitions.failover_max", filled, took_ms, 100)
        voters.start(*voters.nodes.keys() - voters.living().keys()).wait_caught_up(timeout=lab.LONG_S)

    is_tiny = at.sizes.partitions[-1] < 10_000
    with at.voters(3, {"metadata.log.max.record.bytes.between.snapshots": 100_000} if is_tiny else {}) as voters:
        lab.add_brokers(voters.active().port, range(growth.BROKERS))
        filled = 0
        note_kills()
        at.warm_up(voters.active())
        for size in at.sizes.partitions:
            phase = at.create(voters.active(), (size - filled) // growth.TOPIC_PARTITIONS, growth.TOPIC_PARTITIONS, 4)
            filled = size
            at.note("partitions.quorum_p50", size, phase["latency_us"]["p50"] / 1000, phase["ok"])
            at.note("partitions.quorum_p99_9", size, phase["latency_us"]["p99_9"] / 1000, phase["ok"])
        note_kills()
        at.note("partitions.failover_snapshot", filled, kill_leader(voters, begin_snapshot))
        at.note("partitions.failover_storm", filled, kill_leader(voters, begin_storm))


def tls_failover(at: Lab, size: int) -> None:
    """Within one heartbeat interval, each broker opens two connections to the new leader, with full handshakes. On one it
    fetches once, and on the other it keeps sending heartbeats. To save time, the old leader was reached without TLS."""
    fenced: set[int] = set()
    connected: list[float] = []

    def heartbeats(broker: int, epoch: int, start: float) -> crowd.Script:
        request = model_brokers.heartbeat(broker, epoch, 0)  # with this offset, a fenced broker stays fenced
        yield start
        for number in itertools.count():
            is_last, sent = len(connected) == 2 * size, time.monotonic()
            if messages.is_fenced((yield request)):
                fenced.add(broker)
            if number == 0:
                connected.append(time.monotonic())
            if is_last:
                return
            yield sent + HEARTBEAT_S

    def fetch(broker: int, start: float) -> crowd.Script:
        yield start
        messages.succeeded(messages.body((yield messages.fetch(broker, told["epoch"], told["high_watermark"]))))
        connected.append(time.monotonic())

    with at.voters(3, {**at.bench.certificates, lab.SESSION: 9000}, encrypted=True) as voters:
        voters.wait_caught_up(timeout=lab.LONG_S)
        old = voters.active()
        epochs = lab.add_brokers(voters.open_ports[old.node_id], range(10_000, 10_000 + size))
        beats = (model_brokers.heartbeat(broker, epoch, epoch) for broker, epoch in epochs.items())
        assert not any(map(messages.is_fenced, crowd.ask_all(voters.open_ports[old.node_id], beats, 32)))
        old.kill()
        leader = voters.active()
        told, begun, cpu_s = lab.describe(voters.open_ports[leader.node_id]), time.monotonic(), lab.cpu_s(leader)
        scripts = []
        for number, (broker, epoch) in enumerate(epochs.items()):
            start = begun + HEARTBEAT_S * number / size
            scripts += [heartbeats(broker, epoch, start), fetch(broker, start)]
        tls = certificates.context(at.bench.admin)
        tls.set_ecdh_curve("prime256v1")  # some systems prefer P-384, which is much slower and not what Java's brokers choose
        crowd.run(leader.port, scripts, tls=tls)
        at.note("brokers.tls_fenced", size, len(fenced))
        at.note("brokers.tls_connected", size, 1000 * (max(connected) - begun))
        at.note("brokers.tls_cpu", size, 1000 * (lab.cpu_s(leader) - cpu_s))
        at.note("brokers.tls_peak", size, lab.peak_mb(leader))


def mixed(at: Lab, _: int) -> None:
    """Brokers, topics, configs, ACLs and connections come and go, always with new names, so the metadata keeps its size.
    20 more brokers follow the log. Notes the memory in each sixth of the time."""
    def one_round(number: int, port: int) -> None:
        guest, name = 100_000 + number, f"mixed-{number}"
        isr = [*steady, *lab.add_brokers(port, [guest]).items()]

        def changes() -> crowd.Script:
            topic = messages.created_id((yield messages.create_topics([name], 20, dict(isr))))
            messages.altered((yield messages.alter_partitions(topic, 20, isr[:2], 0)))
            messages.altered((yield messages.alter_partitions(topic, 20, isr, 1)))
            messages.first_succeeded((yield messages.set_retention(name, 1000 + number)))
            messages.first_succeeded((yield messages.acls([number])))
            messages.succeeded(messages.body((yield messages.unregister(guest))))
            if number >= KEPT_TOPICS:
                messages.deleted((yield messages.delete_topic(f"mixed-{number - KEPT_TOPICS}")))
                messages.first_succeeded((yield messages.acls([number - KEPT_TOPICS], delete=True)))
        crowd.run(port, [changes()])

    # This is about memory, so a busy machine should cause no election.
    with at.voters(3, {**growth.AUTHORIZER, "controller.quorum.fetch.timeout.ms": 20_000}) as voters:
        voters.wait_caught_up(timeout=lab.LONG_S)
        leader, numbers = voters.active(), itertools.count()
        steady = list(lab.add_brokers(leader.port, range(2)).items())
        with at.bench.loading(leader, "--brokers", 20, "--observers", 20, "--rate", 20, "--duration", 86_400):
            for part in range(1, 7):
                until = time.monotonic() + 10 * at.sizes.minutes
                resident: list[dict[int, float]] = []
                while not resident or time.monotonic() < until:
                    one_round(next(numbers), leader.port)
                    resident.append({node: watch.resident_mb(p.process.pid) for node, p in voters.nodes.items()})
                    time.sleep(1 / ROUNDS_PER_S)
                at.note_percentile("sixths.leader", part, [each.pop(leader.node_id) for each in resident])
                at.note_percentile("sixths.follower", part, [max(each.values()) for each in resident])
