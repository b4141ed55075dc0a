"""Three voters with mutual TLS lose their leader, and thousands of brokers connect to the next one."""
import itertools
import time

from bench.common import crowd, messages, servers
from bench.scale.lab import Lab
from tests.harness import model_brokers

HEARTBEAT_S = 2.0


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

    with at.voters(3, {**at.bench.certificates, servers.SESSION: 9000}, encrypted=True) as voters:
        voters.wait_caught_up(timeout=servers.LONG_S)
        old = voters.active()
        epochs = servers.add_brokers(voters.open_ports[old.node_id], range(10_000, 10_000 + size))
        beats = (model_brokers.heartbeat(broker, epoch, epoch) for broker, epoch in epochs.items())
        assert not any(map(messages.is_fenced, crowd.ask_all(voters.open_ports[old.node_id], beats, 32)))
        old.kill()
        leader = voters.active()
        told, begun = servers.describe(voters.open_ports[leader.node_id]), time.monotonic()
        scripts = []
        for number, (broker, epoch) in enumerate(epochs.items()):
            start = begun + HEARTBEAT_S * number / size
            scripts += [heartbeats(broker, epoch, start), fetch(broker, start)]
        crowd.run(leader.port, scripts, tls=at.bench.client_tls())
        at.note(fences=len(fenced), connected_s=max(connected) - begun, peak_mb=servers.peak_mb(leader))
