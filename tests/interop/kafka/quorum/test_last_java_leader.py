"""The last step of a migration. Java's leader has given uncommitted records to a broker that sends no high watermark."""
from tests.harness.processes import wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import kill, log_bytes


def test_an_old_broker_drops_the_uncommitted_records_and_follows_hayward(cluster, jvm):
    patient = {"controller.quorum.election.timeout.ms": 600_000}  # so that Java's controller wins the first election
    quorum = Quorum(cluster, jvm, ["java-4.0.2", "hayward", "hayward"], format_flags=("--release-version", "4.0"), start=False)
    java = quorum.nodes[3001]
    quorum.extra = patient
    for node in (3002, 3003):
        quorum.nodes[node] = quorum.new(node, "hayward")
    assert quorum.start().leader(180) is java
    broker = cluster.broker(quorum, version="4.0.2", settings=quorum.quorum_properties)
    quorum.wait_caught_up()

    kill(quorum.nodes[3002], quorum.nodes[3003])
    stored = max(len(log_bytes(quorum.nodes[node].data)) for node in (3002, 3003))
    wait_until(broker.log, lambda: len(log_bytes(broker.data)) > stored)
    kill(java)
    uncommitted = log_bytes(broker.data)
    broker.pause()  # it meets the new leader only when no voter is Java's any more
    quorum.extra = {}
    for node in quorum.voters:
        quorum.nodes[node] = quorum.new(node, "hayward")
    quorum.start(3002, 3003).wait_caught_up()
    quorum.start(3001).wait_caught_up()
    broker.resume()

    wait_until(broker.log, lambda: not log_bytes(broker.data).startswith(uncommitted))
    broker.create_topic(jvm, "after")
    wait_until(broker.log, (broker.data / "after-0").exists)
    assert "node 1 must drop records" in quorum.logs(10**6) and "has records that the leader lacks" not in quorum.logs(10**6)
