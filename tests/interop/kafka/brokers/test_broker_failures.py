"""Three brokers with replication factor 3 and a producer with acks=all. Brokers are killed, return, and lose a
directory."""
import subprocess

import pytest

from tests.harness.leases import check_fence_after_session
from tests.harness.processes import wait_until
from tests.harness.single_voter import succeed
from tests.harness.trio import Load

EVERYWHERE = [(1, 2, 3), (2, 3, 1), (3, 1, 2)]


@pytest.mark.slow(reason="CI keeps the simulators, the soak, test_leaderships.py and test_leases.py")
def test_a_killed_broker_is_fenced_and_returns(trio):
    """cases.md row 17: The broker is fenced after its session and not earlier. The other brokers lead its partitions.
    It returns and is in sync again."""
    topic = trio.create(EVERYWHERE)
    with Load(trio, topic) as load:
        since = trio.end_offset()
        session_ms = trio.controller.settings["broker.session.timeout.ms"]
        try:
            # Like the death of a machine, a pause closes no connection.
            check_fence_after_session(trio.controller, trio.jvm, 1, session_ms, trio.brokers[1].pause)
        finally:
            trio.kill(1)
        assert list(trio.fences(since)) == [1]
        load.goes_on()
        changes = [r["data"] for r in trio.records("PartitionChangeRecord", topic, since)]
        assert {c["partitionId"] for c in changes} == {0, 1, 2}, "the killed broker was in the ISR of every partition"
        assert [c["leader"] for c in changes if "leader" in c and c["partitionId"] == 0] == [2], "the next replica leads"
        assert not [c for c in changes if "leader" in c and c["partitionId"] != 0], \
            "the leader epoch stays the same where the killed broker was a follower (KAFKA-15021)"
        assert all(1 not in c["isr"] for c in changes), changes
        trio.start(1)
        trio.wait_in_sync(topic)
        load.goes_on()
    assert list(trio.fences(since)) == [1], "no other broker was fenced"


def check_who_cannot_write(trio, accepted_by):
    """`accepted_by` says for each topic whether it takes a record with acks=all. The producer, `status` and `explain` must agree."""
    where = ("--bootstrap-controller", trio.controller.bootstrap)
    survivor = next(broker for broker in trio.brokers.values() if broker.alive())
    below = succeed("status", *where)["min_isr"]["topics_below"]
    for topic, accepted in accepted_by.items():
        done = subprocess.run(["kcat", "-P", "-b", survivor.bootstrap, "-t", topic, "-p", "0", "-X", "acks=all", "-X", "retries=0"],
                              input="record", text=True, capture_output=True, timeout=120)
        assert (done.returncode == 0) if accepted else ("Not enough in-sync replicas" in done.stderr), (topic, done)
        assert (topic not in below) == accepted
        assert succeed("explain", topic, *where)["findings"][0]["min_isr"]["below"] != accepted


@pytest.mark.slow
def test_two_brokers_killed_together_do_not_become_leaders(trio):
    """cases.md row 8: When the controller fences one of the two brokers, it must not elect the other one, which is dead
    too (KAFKA-13173)."""
    topic = trio.create(EVERYWHERE)
    strict = trio.create([(3, 1, 2)], "min.insync.replicas=2")
    single = trio.create([(3,)], "min.insync.replicas=2")  # Kafka asks for no more replicas than there are
    with Load(trio, topic) as load:
        since = trio.end_offset()
        trio.kill(1, 2)
        wait_until("both are fenced", lambda: set(trio.fences(since)) == {1, 2}, 60, 0.3)
        load.goes_on()
        trio.wait_for(topic, lambda parts: all(p["leader"] == 3 and p["isr"] == [3] for p in parts.values()))
        fence_1, fence_2, *_ = sorted(r["offset"] for r in trio.records("BrokerRegistrationChangeRecord", since=since)
                                      if r["data"].get("fenced") == 1)
        leaders = {r["offset"]: r["data"]["leader"] for r in trio.records("PartitionChangeRecord", topic, since) if "leader" in r["data"]}
        assert not [o for o, leader in leaders.items() if fence_1 < o and leader in (1, 2)], (fence_1, fence_2, leaders)
        trio.wait_for(strict, lambda parts: parts[0]["isr"] == [3])
        check_who_cannot_write(trio, {strict: False, topic: True, single: True})
        trio.start(1, 2)
        trio.wait_in_sync(topic)
        load.goes_on()
    trio.wait_in_sync(strict)
    check_who_cannot_write(trio, {strict: True})
    wait_until("the log says so", lambda: f"partition {strict}-0 has its minimum ISR again" in trio.controller.log())
    trio.tool("topics", "--delete", "--topic", single)  # it would go offline in later tests


def follow_the_advice_of_explain(trio, topic):
    """After a crash of all brokers, the first partition needs every broker that `explain` names, and no other."""
    def finding():
        return succeed("explain", f"{topic}-0", "--bootstrap-controller", trio.controller.bootstrap)["findings"][0]

    told = finding()
    *others, last = told["start"]
    assert told["needs_all"] and others and told["enough_if_clean"] == told["start"], told
    assert told["advice"][-2].startswith(f"Start brokers {', '.join(map(str, others))} and {last} with their disks."), told
    trio.start(*others)
    told = finding()
    assert told["offline"] and told["start"] == [last] and not told["needs_all"], told
    trio.start(last)
    wait_until("the partition has a leader", lambda: not finding()["offline"], 60, 0.2)


@pytest.mark.slow
def test_all_brokers_are_killed_and_return(trio):
    """Every partition has a leader again, and that leader has all acknowledged records."""
    topic = trio.create(EVERYWHERE, "min.insync.replicas=2")
    with Load(trio, topic) as load:
        since = trio.end_offset()
        trio.kill(1, 2, 3)
        wait_until("all are fenced", lambda: set(trio.fences(since)) == {1, 2, 3}, 60, 0.3)
        follow_the_advice_of_explain(trio, topic)
        trio.revive()
        trio.wait_in_sync(topic)
        load.goes_on(60)


def test_other_brokers_lead_the_partitions_of_a_failed_directory(trio):
    """cases.md row 22: Other brokers lead the partitions of the failed directory immediately. The broker itself keeps
    running."""
    topic = trio.create([(3, 1, 2)] * 4)
    broker = trio.brokers[3]
    second = broker.folder / "second"
    wait_until("all replicas are made", lambda: len(list(broker.folder.glob(f"*/{topic}-*"))) == 4, 60)
    lost = {int(path.name.rsplit("-", 1)[1]) for path in second.glob(f"{topic}-*")}
    with Load(trio, topic) as load:
        since = trio.end_offset()
        second.rename(broker.folder / "gone")  # the broker notices this when it next writes its high watermarks
        try:
            trio.wait_for(topic, lambda parts: all(p["leader"] == 1 and 3 not in p["isr"] for i, p in parts.items() if i in lost))
            kept = {i: p for i, p in trio.partitions(topic).items() if i not in lost}
            assert all(p["leader"] == 3 and 3 in p["isr"] for p in kept.values()), f"the other directory serves on: {lost} {kept}"
            load.goes_on()
            changes = [r["data"] for r in trio.records("BrokerRegistrationChangeRecord", since=since)]
            assert [len(c["logDirs"]) for c in changes if c.get("logDirs")] == [1], changes
            assert not trio.fences(since)
        finally:
            broker.kill()
            (broker.folder / "gone").rename(second)
        trio.start(3)
        trio.wait_in_sync(topic)
