"""No request costs the leader its office, however large the cluster is. Three voters with the default timeouts get every
read at its largest, and then the requests of tests/hostile."""
import collections
import struct
import subprocess

import pytest

from tests.conftest import Cluster
from tests.harness import scrape, wire
from tests.harness.hostile_catalogue import hostile_apis
from tests.harness.large_cluster import (DELETE_ACLS, DESCRIBE_ACLS, LONGEST_STEP_S, NULL, TIMEOUT, LargeCluster, acl_filter,
                                         array, forwarded, numbers, request)
from tests.harness.processes import CLUSTER_ID, HAYWARD, LONG
from tests.harness.stalls import no_needless_election

pytestmark = pytest.mark.slow(reason="CI keeps hostile_requests, and test_greedy_requests.py with a real broker")
SCALE = 3 if LONG else 1
ACLS, PARTITIONS, TOPICS, USERS, TOKENS = (SCALE * count for count in (150_000, 200_000, 20_000, 50_000, 5000))
DESCRIBE_CONFIGS, RENEW_TOKEN, ELECT_LEADERS, LIST_REASSIGNMENTS, DESCRIBE_CLUSTER = (32, 4), (39, 2), (43, 2), (46, 0), (60, 1)
PREFERRED_LEADER_NOT_AVAILABLE, TOKEN_NOT_FOUND = 80, 62
HOSTILE_REQUESTS = HAYWARD.parent / "tests/hostile/hostile_requests"
# An election is the right answer to these.
ASK_FOR_AN_ELECTION = ("Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "HaywardTransfer")


@pytest.fixture(scope="module")
def large(tmp_path_factory):
    maker, cluster = Cluster(tmp_path_factory.mktemp("large"), None), None
    try:
        cluster = LargeCluster(maker)
        cluster.start_brokers(1, 2, 3)
        cluster.add_tokens(TOKENS)
        cluster.add_acls(ACLS)
        cluster.add_small_topics(TOPICS)
        cluster.add_partitions_without_preferred_leader(PARTITIONS)
        cluster.add_users(USERS)
        yield cluster
    finally:
        if cluster:
            cluster.stop_brokers()
        maker.end()


def body_of(answer):
    """A reader behind the header of a response."""
    reader = wire.Reader(answer)
    reader.take("i"), reader.tags()
    return reader


def unwrapped(answer):
    reader = body_of(answer)
    size = reader.varint() - 1
    return answer[reader.at:reader.at + size]


def test_describing_all_acls_costs_no_election(large):
    with large.keeps_its_leader():
        reader = body_of(large.ask(request(DESCRIBE_ACLS, acl_filter())))
    _, error, _ = reader.take("i"), reader.take("h"), reader.text()
    resources = reader.array(lambda: (reader.take("b"), reader.text(), reader.take("b"),
                                      reader.array(lambda: (reader.text(), reader.text(), reader.take("h")))))
    assert error == 0
    assert len({principal for *_, acls in resources for principal, *_ in acls if principal.startswith("User:application-")}) == ACLS


def test_electing_all_leaders_costs_no_election(large):
    with large.keeps_its_leader():
        reader = body_of(unwrapped(large.ask(forwarded(request(ELECT_LEADERS, b"\0", NULL, TIMEOUT)))))
    _, error = reader.take("i"), reader.take("h")
    topics = reader.array(lambda: (reader.text(), reader.array(lambda: (reader.take("i"), reader.take("h"), reader.text()))))
    assert error == 0
    errors = collections.Counter(code for name, partitions in topics for _, code, _ in partitions if name.startswith("large-"))
    assert errors == {PREFERRED_LEADER_NOT_AVAILABLE: PARTITIONS}


def test_the_other_reads_at_their_largest_cost_no_election(large):
    topics = array(b"\2" + wire.text(f"small-{i}") + NULL for i in range(5000))
    with large.keeps_its_leader():
        assert len(large.ask(forwarded(request(LIST_REASSIGNMENTS, TIMEOUT, NULL)))) > 20 * PARTITIONS
        assert large.ask(request(DESCRIBE_CONFIGS, topics, b"\1\1")).count(b"small-") == 5000
        assert b"User:application-77\2*" in large.ask(request(DESCRIBE_ACLS, acl_filter("User:application-77")))
        assert b"Cannot remove more than 10000" in large.ask(forwarded(request(DELETE_ACLS, array([acl_filter()]))))
        users = array(acl_filter(f"User:nobody-{i}") for i in range(10_000))
        assert large.ask(request(DELETE_ACLS, users)).endswith(b"\0\0\0\1\0" * 10_000 + b"\0"), "no error and no match"
        partitions = array(wire.text(f"large-{first}") + numbers(*range(5000)) for first in range(0, 200_000, 5000))
        assert len(large.ask(forwarded(request(LIST_REASSIGNMENTS, TIMEOUT, partitions)))) > 20 * 200_000
        repeated = array([wire.text("large-0") + numbers(*[0] * (PARTITIONS + 20_000))])
        assert b"excessively large" in large.ask(request(LIST_REASSIGNMENTS, TIMEOUT, repeated))
        assert large.ask(forwarded(request(ELECT_LEADERS, b"\0", partitions, TIMEOUT))).count(b"was not available") == 200_000
        renewal = forwarded(request(RENEW_TOKEN, wire.text("no token has this HMAC"), struct.pack(">q", 1000)))
        assert body_of(unwrapped(large.ask(renewal))).take("h") == TOKEN_NOT_FOUND
        assert b"127.0.0.1" in large.ask(request(DESCRIBE_CLUSTER, b"\1\2"))
        for port in large.http_ports.values():
            paths = ("/metrics", "/status.json", "/offline.json", "/topics.json?show=offline", "/topic.json?name=large-0")
            assert [scrape.get(port, path)[0] for path in paths] == [200] * len(paths)


def create_topics_of_requests_json(large):
    """An earlier request may have deleted them. Returns the id of `orders` if it is new."""
    assignments = array(struct.pack(">i", i) + numbers(1, 2, 3) for i in range(4))
    topics = array(wire.text(name) + struct.pack(">ih", -1, -1) + assignments + array([]) for name in ("orders", "payments"))
    reader = body_of(large.ask(request(wire.CREATE_TOPICS, topics, TIMEOUT, b"\0")))
    _, _, _, topic_id, error = reader.take("i"), reader.varint(), reader.text(), reader.uuid(), reader.take("h")
    return topic_id if error == 0 else None


def hostile_requests(api, placeholders):
    """Yields each request with the options of `hostile_requests` that repeat it."""
    amount = ["--sizes=1,250,33000,1048576,8000000,10000000", "--random=50"] if LONG else ["--newest", "--sizes=1048576", "--random=0"]
    command = [HOSTILE_REQUESTS, "--print", "--api", api, *amount]
    for name, value in placeholders.items():
        command += [f"--placeholder={name}", str(value)]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as generator:
        while line := generator.stdout.readline():
            key, version, is_flexible, size, options = line.decode().strip().split(" ", 4)
            body = generator.stdout.read(int(size)).replace(b"hayward-test-cluster-1", CLUSTER_ID.encode())
            yield options, (wire.frame if is_flexible == "1" else wire.classic_frame)((int(key), int(version)), body)
    assert generator.returncode == 0


def test_hostile_requests_cost_no_election(large, tell):
    placeholders = {f"broker_epoch_{node}": epoch for node, epoch in large.brokers[0].epochs.items()}
    first_epoch, sent, answered = large.quorum.wait_caught_up()["epoch"], 0, 0
    for api in hostile_apis(without=ASK_FOR_AN_ELECTION):
        if topic_id := create_topics_of_requests_json(large):
            placeholders["topic"] = topic_id
        with no_needless_election(large.quorum) as told:
            for options, frame in hostile_requests(api, {**placeholders, "epoch": told["epoch"]}):
                # Some requests rightly wait for a long time, and some rightly get their connection closed.
                answered += wire.ask(large.quorum.nodes[told["leader"]].port, frame, 1) is not None
                sent += 1
    longest_step_s = max(large.longest_steps_s().values())
    tell(sent=sent, answered=answered, elections=large.quorum.wait_caught_up()["epoch"] - first_epoch,
         longest_step_ms=round(1000 * longest_step_s))
    assert longest_step_s < LONGEST_STEP_S
    assert answered > sent / 2
    assert len(large.quorum.living()) == 3, large.quorum.logs()
