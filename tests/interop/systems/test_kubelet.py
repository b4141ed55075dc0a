"""Rolls docs/examples/statefulset.yaml under a real kubelet, with real brokers."""
import pytest
import yaml

from tests.harness.processes import ROOT
from tests.harness.real_platforms import kubernetes_node, kubernetes_rolls

pytestmark = [pytest.mark.long, pytest.mark.alone]


@pytest.fixture
def measure(jvm, tmp_path, tell):
    if missing := kubernetes_node.what_is_missing():
        pytest.skip(f"LEFT OUT: {missing}")

    def measure(kinds, **options):
        rolls = list(kubernetes_rolls.measure(kinds, jvm=jvm, logs=tmp_path, **options))
        tell(rolls=len(rolls), fences=sum(len(roll.fences) for roll in rolls), longest_wait_ms=max(roll.producer_wait_ms for roll in rolls))
        return rolls
    return measure


def test_a_roll_of_the_example_pauses_and_fences_no_broker(measure):
    roll, = measure(["hayward"], rolls=1, has_pauses=True, dns_cache_s=0)
    assert roll.length_s > 2 * kubernetes_rolls.JVM_DNS_CACHE_S, "Kubernetes has ignored the pauses"
    assert roll.fences == []


def test_rolls_without_pauses_fence_no_broker(measure):
    """The first roll can be a mild one, because any pod may lead before it."""
    rolls = measure(["hayward"], rolls=4, has_pauses=False, dns_cache_s=0)
    assert all(len(roll.leaders) > 1 for roll in rolls), "each roll must have stopped the leader"
    assert [roll for roll in rolls if roll.fences] == []


def test_a_migration_without_pauses_fences_no_broker(measure):
    """On the way back, a Java leader decides, so those rolls are not judged."""
    rolls = measure(["hayward", "java", "hayward", "java"], rolls=0, has_pauses=False, dns_cache_s=0)
    assert [roll.fences for roll in rolls if roll.controllers == "Java to Hayward"] == [[], []]


def compare_with_java(measure, **options):
    """Returns Hayward's rolls. Chance decides whether a single roll fences a broker, so each kind gets ten."""
    rolls = measure(["hayward", "java"], rolls=10, has_pauses=False, dns_cache_s=0, **options)
    hayward, java = ([roll for roll in rolls if roll.controllers == name] for name in ("Hayward", "Java"))
    assert len(hayward) == len(java) == 10
    assert sum(len(roll.fences) for roll in hayward) <= sum(len(roll.fences) for roll in java), rolls
    return hayward


def test_rolls_with_closed_ports_fence_no_more_brokers_than_under_java(measure):
    rolls = compare_with_java(measure, closed_ports=True)
    assert all(roll.dropped_packets for roll in rolls), "the controllers must have found the ports closed"


def test_rolls_with_new_topics_fence_no_more_brokers_than_under_java(measure):
    rolls = compare_with_java(measure, new_topics_s=20)
    assert all(roll.new_topics for roll in rolls), "a topic must have been created during each roll"


def test_the_scheduler_gives_each_voter_a_zone_of_its_own(tmp_path):
    """These nodes exist only in the API server. Those of zone a are larger, so the scheduler would otherwise choose them."""
    if missing := kubernetes_node.what_is_missing():
        pytest.skip(f"LEFT OUT: {missing}")
    voters = next(each for each in yaml.safe_load_all((ROOT / "docs/examples/statefulset.yaml").read_text()) if each["kind"] == "StatefulSet")
    del voters["spec"]["volumeClaimTemplates"]
    voters["spec"]["template"]["spec"]["volumes"].append({"name": "data", "emptyDir": {}})
    with kubernetes_node.running(tmp_path) as node:
        node.kubectl("cordon", "node")
        for name, size in (("a1", 16), ("a2", 16), ("a3", 16), ("b1", 4), ("c1", 4)):
            labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": name[0]}
            node.apply({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": {
                "capacity": {"cpu": size, "memory": f"{size}Gi", "pods": 10}, "conditions": [{"type": "Ready", "status": "True"}]}})
        node.box.wait_until("the nodes take pods", lambda: sum("taints" not in each["spec"] for each in node.get("nodes")["items"]) == 5)
        node.apply(voters)

        def zones():
            return sorted(pod["spec"]["nodeName"][0] for pod in node.get("pods")["items"] if "nodeName" in pod["spec"])
        node.box.wait_until("all voters are placed", lambda: len(zones()) == 3)
        assert zones() == ["a", "b", "c"]
