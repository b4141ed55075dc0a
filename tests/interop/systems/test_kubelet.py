"""Rolls docs/examples/statefulset.yaml under a real kubelet, with real brokers. bench/kubernetes_rolls.py does the work."""
import pytest

from bench import kubernetes_rolls
from tests.harness.processes import LONG
from tests.harness.real_platforms import kubernetes_node

pytestmark = [pytest.mark.skipif(not LONG, reason="LEFT OUT: in the long form only"), pytest.mark.alone]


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
