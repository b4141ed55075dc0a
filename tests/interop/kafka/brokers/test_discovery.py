"""A real broker finds the current leader with little information at the start."""
import statistics
import time

import pytest

from tests.harness.processes import LONG, free_port, wait_until
from tests.harness.quorum import Quorum

MOVES = 20 if LONG else 5
MEDIAN_S, MOST_S = 1.0, 5.0
# A broker that is not told the new leader finds it only after one of these timeouts. So they last longer than the test
# waits. The long form has Kafka's timeouts instead, and measures the time.
TIMEOUTS = {} if LONG else {"controller.quorum.fetch.timeout.ms": 600000, "controller.quorum.request.timeout.ms": 600000}
pytestmark = [pytest.mark.alone] if LONG else []


def test_a_broker_finds_each_new_leader(cluster, jvm):
    """cases.md row 77: Of three bootstrap servers, two are dead and one is a follower. The leader changes several
    times."""
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True)
    leader = quorum.leader()
    follower = next(n for n in quorum.voters if n != leader.node_id)
    servers = ",".join([f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}", quorum.address(follower)])
    broker = cluster.broker(quorum, settings={"controller.quorum.bootstrap.servers": servers, **TIMEOUTS})
    creator = quorum.creator("made")
    took_s = []
    for _ in range(MOVES):
        quorum.wait_caught_up()
        old = quorum.leader()
        old.stop()
        creator.create()
        told = wait_until(quorum.logs, quorum.describe)
        assert told["leader"] != old.node_id
        old.start()  # not earlier, because it could win the election
        begun = time.monotonic()
        wait_until(lambda: f"the broker fetches from {told['leader']}: {quorum.describe()}\n{broker.log()[-2000:]}",
                   lambda: ((quorum.describe() or told)["observers"].get(broker.node_id) or {"end": -1})["end"] >= told["high_watermark"], 60)
        took_s.append(time.monotonic() - begun)
    print(f"fetches from the new leader after: median {statistics.median(took_s):.2f} s, most {max(took_s):.2f} s of {MOVES}")
    if LONG:
        assert statistics.median(took_s) < MEDIAN_S and max(took_s) < MOST_S, took_s
    assert broker.alive()
