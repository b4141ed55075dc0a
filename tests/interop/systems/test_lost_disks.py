"""Three voters start on empty or old disks, while a real broker runs. All its connections use TLS with client certificates."""
import shutil

import pytest

from tests.harness import certificates, one_step, wire
from tests.harness.processes import free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward, kill, log_bytes, lose

CASES = [(False, "4.4.0"), pytest.param(True, "4.4.0", marks=pytest.mark.long), pytest.param(False, "4.0.2", marks=pytest.mark.long)]


class SecureCluster:
    def __init__(self, cluster, jvm, dynamic, version):
        authority = certificates.Authority(cluster.folder)
        tls = certificates.node(authority.sign("node"), authority.trust)
        self.quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=dynamic, encrypted=True, settings=tls,
                             format_flags=("--release-version", version[:3]))
        port = free_port()
        self.broker = cluster.broker(self.quorum, port=port, version=version, settings={
            **self.quorum.quorum_properties, **tls, "listeners": f"SSL://127.0.0.1:{port}", "inter.broker.listener.name": "SSL",
            "listener.security.protocol.map": "CONTROLLER:SSL,SSL:SSL"})

    def add_topic(self, topic, partitions=1):
        def created():
            answers = (wire.ask(port, wire.create_topics(topic, partitions), 30) for _, port in self.quorum.addresses)
            return any(answer and wire.created(answer) in (0, 36) for answer in answers)
        wait_until(self.quorum.logs, created, 60, 0.2)
        wait_until(self.broker.log, (self.broker.data / f"{topic}-0").exists, 60)

    def status(self):
        return hayward("quorum", "status", "--bootstrap-controller", self.quorum.bootstrap, "--timeout-ms", 1000,
                       "--command-config", self.quorum.nodes[3001].config)

    def expect_alarm(self, copy):
        """The broker lives, and its log is still `copy`."""
        def has_alarm():
            assert self.broker.alive(), self.broker.log()[-3000:]
            return (done := self.status()).returncode != 0 and "lost metadata: broker 1" in done.stderr
        wait_until(self.quorum.logs, has_alarm, 60, 0.2)
        assert log_bytes(self.broker.data) == copy

    def stop_voters(self):
        """Returns the broker's log."""
        kill(*self.quorum.living().values())
        return log_bytes(one_step.take_copy(self.quorum.folder, self.broker))


def go_back_before_the_last_election(site):
    """The voter that the broker knows as its leader starts last, so another one wins that epoch."""
    quorum = site.quorum
    site.stop_voters()
    for node in quorum.nodes.values():
        shutil.copytree(node.data, node.folder / "image")
    quorum.start()
    # After a split vote, the second leader below can reuse the broker's epoch. If its log also reaches the broker's offset, nothing
    # proves the loss (docs/internals/guards.md). So the broker gets more records than a few elections write.
    site.add_topic("newer", 50)
    leader = quorum.leader()
    copy = site.stop_voters()
    for node in quorum.nodes.values():
        shutil.rmtree(node.data)
        (node.folder / "image").rename(node.data)
    quorum.start(*(node for node in quorum.voters if node != leader.node_id)).leader()
    quorum.start(leader.node_id).wait_caught_up()
    site.expect_alarm(copy)
    if site.broker.version == "4.0.2":  # it sends no high watermark, so the leader of a later epoch has no proof
        return copy
    kill(successor := quorum.leader())
    quorum.leader()
    quorum.start(successor.node_id)
    site.expect_alarm(copy)
    return copy


def empty_all_disks(site, copy):
    quorum = site.quorum
    lose(*quorum.nodes.values())
    for node in quorum.nodes.values():
        quorum.format(node, *(("--initial-controllers", quorum.initial_controllers()) if quorum.dynamic else ()))
    quorum.start()
    site.expect_alarm(copy)
    assert quorum.describe() is None


@pytest.mark.parametrize("dynamic, version", CASES)
def test_the_broker_survives_wrong_disks_and_follows_the_recovered_quorum(cluster, jvm, dynamic, version):
    site = SecureCluster(cluster, jvm, dynamic, version)
    site.add_topic("older")
    site.stop_voters()
    stale = (cluster.folder / "copy").rename(cluster.folder / "stale")
    site.quorum.start().wait_caught_up()

    copy = go_back_before_the_last_election(site)
    empty_all_disks(site, copy)

    site.stop_voters()
    assert f"broker 1 at {site.broker.bootstrap} has applied" in one_step.recover(site.quorum, stale, code=3)
    assert "Answers from 1 of 1 broker" in one_step.recover(site.quorum, cluster.folder / "copy")
    one_step.start_all(site.quorum, empty_ones_first=True)
    site.add_topic("recovered")
    wait_until(site.status, lambda: site.status().returncode == 0, 60, 0.2)
    assert all(log_bytes(node.data).startswith(copy) for node in (site.broker, *site.quorum.nodes.values()))
