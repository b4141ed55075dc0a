"""No test may lead Hayward's probes to another machine."""
import pytest

from tests.harness import registered_hosts, wire
from tests.harness.cluster import Cluster
from tests.harness.model_brokers import registration
from tests.harness.processes import CLUSTER_ID, ROOT
from tests.harness.registered_hosts import NO_PROBES, foreign_hosts


def test_the_stored_directories_have_only_loopback_addresses():
    stored = list((ROOT / "tests").rglob("__cluster_metadata-0"))
    assert stored and {host for folder in stored for host in foreign_hosts(folder)} == set()


def test_a_foreign_host_fails_a_test_unless_the_probes_are_off(tmp_path, monkeypatch):
    monkeypatch.setattr(registered_hosts, "has_route_out", lambda: True)
    cluster = Cluster(tmp_path, None)
    node = cluster.hayward(settings=NO_PROBES)
    try:
        node.wait_for_log("active controller")
        for broker, host in enumerate(("127.0.0.2", "::1", "localhost", "broker.invalid")):
            assert wire.error_after_throttle_time(wire.ask(node.port, registration(broker, CLUSTER_ID, host), 60)) == wire.NONE
    finally:
        node.kill()
    assert registered_hosts.find_faults([node]) == []
    node.settings.clear()
    with pytest.raises(AssertionError, match=r"registered \['broker.invalid'\]"):
        cluster.end()
