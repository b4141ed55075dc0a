"""This version and the last release share a quorum, so that an upgrade, and the way back, need no outage."""
import pytest

from tests.harness import commands, last_release
from tests.harness.mixed_builds import builds_in, let_each_voter_lead, quorum_of
from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD
from tests.harness.quorum import fencings

pytestmark = pytest.mark.long


@pytest.mark.parametrize("dynamic", [False, True], ids=["static", "dynamic"])
def test_a_quorum_is_upgraded_and_taken_back_under_a_real_broker(cluster, jvm, dynamic):
    old = last_release.files() / "hayward"
    voters = quorum_of(cluster, jvm, ["old"] * 3, {"old": [old]}, dynamic=dynamic)
    broker = cluster.broker(voters, settings=voters.quorum_properties)
    names = {"old": f"Hayward {last_release.VERSION}", "hayward": f"Hayward {run(HAYWARD, 'version').strip()}"}
    acknowledged = []
    for kind in ("hayward", "old"):
        for node in voters.voters:
            commands.run_until(0, "can be stopped", "quorum", "may-stop", node, "--controller", voters.bootstrap)
            voters.replace(node, kind)
            assert builds_in(voters) == [names[each.kind] for each in voters.nodes.values()]
            acknowledged += let_each_voter_lead(voters, f"{kind}-{node}")
        broker.create_topic(jvm, kind)
    assert voters.check_logs(acknowledged, observers=[broker]) > 0
    assert fencings(voters.records(jvm)) == []
