"""A broker that fails around a failover loses its partitions after one session of the new leader. The bad days do the work."""
import os

import pytest

from tests.harness import benchmarks

pytestmark = [pytest.mark.skipif(os.geteuid() != 0 or not os.access("/dev/loop-control", os.W_OK), reason="LEFT OUT: cannot mount a loop device"),
              pytest.mark.may_skip("cannot mount a loop device"), pytest.mark.alone,
              pytest.mark.slow(reason="CI keeps the late broker and the rolls of real_networks.py, and test_who_probes.py")]

SESSION_AND_MARGIN_MS = 16_000
FAILOVER_AT_MS = {"leader-and-broker-frozen": 0, "leader-and-proxied-broker-killed": 0, "rack-dies-with-closed-ports": 0,
                  "new-topic-with-late-replica": 0, "broker-frozen-leader-pauses": 5000}


def test_a_failed_broker_is_fenced_one_session_after_the_failover(jvm, tmp_path, tell):
    text, parts = benchmarks.run(tmp_path, f"bad-days --kinds hayward --only {','.join(FAILOVER_AT_MS)}")
    outcomes = {name: part.values("outcome", "hayward")[0] for name, part in parts.items()}
    tell(longest_fence_wait_ms=max(outcome["fence_wait_ms"] for outcome in outcomes.values()))
    for name, failover_ms in FAILOVER_AT_MS.items():
        assert outcomes[name]["recovered"] and outcomes[name]["fence_wait_ms"] < failover_ms + SESSION_AND_MARGIN_MS, text
