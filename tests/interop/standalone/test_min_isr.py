"""Who cannot write: partitions at and below their minimum ISR, in the same words on the page and in `hayward status`."""
import json
import re

from tests.harness import scrape
from tests.harness.commands import run, run_until, unregister_broker
from tests.harness.min_isr import BROKER, TOPIC, agreed_problems, create, fence, move, set_minimum
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, ROOT, free_port, wait_until
from tests.harness.reports import PATIENT, logged, page


def controller_with_four_brokers(cluster, *format_flags):
    http = free_port()
    node = cluster.hayward(start=False, format=False, settings={**PATIENT, "hayward.http.listener": f"127.0.0.1:{http}"})
    node.format(*format_flags)
    node.start().wait_ready()
    brokers = ModelBrokers([(node.host, node.port)], [1, 2, 3, 4], CLUSTER_ID).start_and_wait()
    brokers.stop()
    return node, http, brokers


def explained(node, *subject):
    return run_until(0, "History", "explain", *subject, "--controller", node.bootstrap).stdout


def test_two_of_three_brokers_fail(cluster):
    node, http, brokers = controller_with_four_brokers(cluster)
    set_minimum(node, BROKER, "", 2)
    create(node, "orders", [1, 2, 3], [1, 3, 2])
    create(node, "single", [1])
    create(node, "pair", [1, 4])
    agreed_problems(node, http)
    assert "min ISR" not in run("status", "--controller", node.bootstrap).stdout

    fence(node, brokers, 3)
    *_, not_in_sync = agreed_problems(node, http, "fenced", "not_in_sync")
    assert not_in_sync.endswith("With one replica less, 2 partitions at the minimum ISR would stop producers with acks=all and all consumers")
    assert "at its minimum ISR (2 in sync, 2 needed)" in explained(node, "orders")

    fence(node, brokers, 2)
    outage, *_ = agreed_problems(node, http, "below_min_isr", "fenced", "not_in_sync")
    assert outage == ("producers with acks=all cannot write to 2 partitions below the minimum ISR, for example in orders. "
                      "Consumers get no new records there, even those written with acks=1")
    assert page(http)["problems"][0]["severe"]
    told = run_until(0, "min ISR:   2 of 4 partitions below it", "status", "--fail-if-offline", "--controller", node.bootstrap).stdout
    assert "`hayward explain orders" in told and "topics: orders\n" in told
    run_until(1, "unhealthy: producers with acks=all cannot write", "status", "--fail-if-unhealthy", "--controller", node.bootstrap)
    assert scrape.get(http, "/readyz")[0] == scrape.get(http, "/livez")[0] == 200
    assert [scrape.metrics(http)[f"hayward_{level}_min_isr_partitions"] for level in ("below", "at", "assumed")] == [2, 0, 0]
    for subject in (["orders"], ["--broker", 2]):
        assert explained(node, *subject).count("Producers with acks=all fail") == 2
    assert "Start broker 2 or 3 with its disks." in explained(node, "orders")
    logged(node, "partition orders-1 fell below its minimum ISR (1 in sync, 2 needed), so producers with acks=all fail, and consumers get no")

    set_minimum(node, TOPIC, "orders", 1)
    agreed_problems(node, http, "fenced", "not_in_sync")
    logged(node, "after a change of min.insync.replicas, 2 partitions are no longer below the minimum ISR")
    set_minimum(node, TOPIC, "orders", 5)
    logged(node, "after a change of min.insync.replicas, 2 partitions are below the minimum ISR")
    assert "Start brokers 2 and 3 with their disks." in explained(node, "orders")
    create(node, "late", [1, 2])
    logged(node, "partition late-0 fell below its minimum ISR")

    fence(node, brokers, 1)
    agreed_problems(node, http, "offline", "below_min_isr", "fenced", "not_in_sync")
    assert (page(http)["partitions"]["offline"], page(http)["min_isr"]["topics_below"]) == (4, ["pair"])
    node.stop()
    assert "has its minimum ISR again" not in node.log(), "a partition that goes offline has not recovered"
    assert node.log().count("fell to exactly") == node.log().count("2 partitions fell to exactly their minimum ISR") == 1
    node.start()
    agreed_problems(node, http, "offline", "below_min_isr", "fenced", "not_in_sync")


def test_a_planned_move_is_no_warning_unless_it_stops_the_writes(cluster):
    node, http, _ = controller_with_four_brokers(cluster)
    set_minimum(node, BROKER, "", 2)
    create(node, "orders", [1, 2])
    create(node, "single", [1])
    move(node, "orders", 3, 4)
    run_until(0, "moving:    1 partition", "status", "--controller", node.bootstrap)
    wait_until("the page has the move", lambda: page(http)["moves"]["moving"] == 1)
    agreed_problems(node, http)
    assert page(http)["min_isr"]["at"] == json.loads(scrape.get(http, "/topics.json?show=troubled")[1])["matches"] == 0
    assert "not in sync" not in explained(node, "orders")
    move(node, "single", 2)
    agreed_problems(node, http, "below_min_isr")
    assert "Wait for broker 2 to catch up. The new replicas of a move count" in explained(node, "single")


def test_a_move_is_no_excuse_for_a_stopped_broker(cluster):
    node, http, brokers = controller_with_four_brokers(cluster)
    set_minimum(node, BROKER, "", 2)
    create(node, "orders", [1, 2])
    move(node, "orders", 1, 3)
    fence(node, brokers, 2)
    assert "Start broker 2 with its disks" in explained(node, "orders"), "the copy to broker 3 can take hours"
    create(node, "clicks", [1, 3])
    move(node, "clicks", 1, 4)
    unregister_broker([node.port], 4)
    assert "on brokers 2 and 4" in agreed_problems(node, http, "below_min_isr", "fenced", "not_in_sync")[2]
    assert json.loads(scrape.get(http, "/topics.json?show=troubled")[1])["matches"] == 2


def test_without_a_stored_value_the_minimum_is_only_assumed(cluster):
    node, http, brokers = controller_with_four_brokers(cluster, "--release-version", "3.9")
    create(node, "orders", [1, 2, 3], [4, 2, 3])
    create(node, "single", [1])
    move(node, "single", 4)
    assert "only assumed" in explained(node, "single")
    fence(node, brokers, 2, 3)
    assert "For 2 partitions, min.insync.replicas=1 is only assumed" in agreed_problems(node, http, "fenced", "not_in_sync")[1]
    assert explained(node, "orders").count("only assumed") == 2
    set_minimum(node, BROKER, 4, 2)
    outage, _, not_in_sync = agreed_problems(node, http, "below_min_isr", "fenced", "not_in_sync")
    assert "1 partition below" in outage and "For 1 partition, min.insync.replicas=1 is only assumed" in not_in_sync


def test_internal_topics_are_named_among_many_others(cluster):
    node, http, brokers = controller_with_four_brokers(cluster)
    set_minimum(node, BROKER, "", 2)
    for index in range(25):
        create(node, f"A{index}", [1, 2])
    create(node, "__consumer_offsets", [1, 2])
    create(node, "__transaction_state", [1, 2, 3])
    groups, transactions = "In __consumer_offsets, this stops offset commits", "In __transaction_state, this stops transactions"
    run_until(1, groups, "quorum", "may-stop", "2", "--controller", node.bootstrap)
    fence(node, brokers, 2)
    outage, *_ = agreed_problems(node, http, "below_min_isr", "fenced", "not_in_sync")
    assert groups in outage and transactions not in outage
    assert groups in explained(node, "__consumer_offsets") and "this stops" not in explained(node, "A0")
    fence(node, brokers, 3)
    run_until(0, transactions, "status", "--controller", node.bootstrap)


def test_no_text_names_only_the_producers():
    """Finds each message or sentence of the manual that says that writes stop, without a word about consumers near it."""
    stop = re.compile(r"acks=all`? (fail|cannot|wait if)|(refuses?|too small for) (producers|writes|`?acks)|stops (the|their|its) writes"
                      r"|\bwrites (would |may )?(fail|resume)|minimum ISR would fail", re.I)
    found = []
    for path in (path for folder in ("docs", "engine", "tools") for path in (ROOT / folder).rglob("*")):
        if path.suffix in (".md", ".yml", ".cc", ".h", ".js", ".html"):
            text = re.sub(r'"\s+"|\s// .*|^// .*', "", path.read_text())
            found += [f"{path}: {match[0]}" for match in stop.finditer(text)
                      if "consumer" not in text[max(0, match.start() - 100):match.end() + 250].lower()]
    assert found == []
