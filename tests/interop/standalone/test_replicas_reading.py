"""How much `hayward replicas` asks of mock brokers, and that it reads clusters whose description does not fit into one response."""
import re
import time

import pytest

from tests.harness.mock_brokers import BROKER_RESOURCE, DISK_BYTES, LIST_MOVES, LIST_RESOURCES, LOG_DIRS, METADATA, MockBrokers, Topic
from tests.harness.processes import LONG
from tests.harness.replicas import Replicas

LARGEST_RESPONSE = 64 << 20
# Many replicas make a large response with few partitions, which is faster.
FACTOR, TOPICS, PARTITIONS = (3, 2000, 1000) if LONG else (100, 300, 300)
NODES = list(range(1, FACTOR + 1))


def command(brokers, folder):
    return Replicas(None, brokers.bootstrap, folder)


def large_topics(**fields):
    return {f"topic-{number}": Topic(NODES, PARTITIONS, **fields) for number in range(TOPICS)}


class FewLogs(MockBrokers):
    """Listing the logs of all replicas would take most of the time of a test."""

    def log_dirs(self, r, request):
        topics, self.topics = self.topics, {name: topic for name, topic in self.topics.items() if LONG or not name.startswith("topic-")}
        try:
            return super().log_dirs(r, request)
        finally:
            self.topics = topics


def test_topics_that_exceed_one_response_are_read_in_parts_while_they_change(tmp_path):
    def change(request):
        if request.api == METADATA and brokers.asked(LIST_RESOURCES):
            brokers.topics.pop("deleted", None)
            brokers.topics["grown"].partitions = 7

    with FewLogs(NODES, {"deleted": Topic([1]), **large_topics(), "grown": Topic([1])}, change) as brokers:
        status = command(brokers, tmp_path).json("status")
    assert [broker["replicas"] for broker in status["brokers"]] == [TOPICS * PARTITIONS + 7] + [TOPICS * PARTITIONS] * (FACTOR - 1)
    (whole,) = brokers.asked(METADATA, asks_for_all=True)
    assert whole.response_bytes > LARGEST_RESPONSE


class NeverAllTopics(MockBrokers):
    def metadata(self, r, request):
        response = super().metadata(r, request)
        if request.asks_for_all:
            raise ConnectionError
        return response


def test_a_hidden_topic_is_noticed_in_a_reading_in_parts(tmp_path):
    with NeverAllTopics([1], {"open": Topic([1]), "secret": Topic([1], hidden=True)}) as brokers:
        assert "lacks the right Describe on the topic secret" in command(brokers, tmp_path)("status", 1)


def test_brokers_that_cannot_list_topics_are_named_as_the_limit(tmp_path):
    with NeverAllTopics([1], {}) as brokers:
        brokers.versions[LIST_RESOURCES] = 0
        assert "needs brokers of Kafka 4.1 or later" in command(brokers, tmp_path)("status --timeout-ms 3000", 4)


@pytest.mark.long
def test_moves_that_exceed_one_response_are_read_in_parts(tmp_path):
    with MockBrokers([1, 2, 3, 4, 5, 6], large_topics(target=[4, 5, 6])) as brokers:
        refusal = command(brokers, tmp_path)("drain 1 --dry-run", 1)
    assert refusal.count("is being moved") + int(re.search(r"and (\d+) more", refusal)[1]) == TOPICS * PARTITIONS
    assert brokers.asked(LIST_MOVES, asks_for_all=True)[0].response_bytes > LARGEST_RESPONSE


class SlowToUncordon(MockBrokers):
    """A real broker responds to a change before it has applied it. Broker 2 still shows its cordon in `stale` further responses."""

    def __init__(self, stale):
        super().__init__([1, 2], {})
        self.stale, self.configs[BROKER_RESOURCE, "2"] = stale, {"cordoned.log.dirs": "*"}

    def describe_configs(self, r, request):
        if request.broker != 2 or self.configs[BROKER_RESOURCE, "2"] or self.stale == 0:
            return super().describe_configs(r, request)
        self.stale -= 1
        self.configs[BROKER_RESOURCE, "2"] = {"cordoned.log.dirs": "*"}
        try:
            return super().describe_configs(r, request)
        finally:
            self.configs[BROKER_RESOURCE, "2"] = {}


def test_the_command_after_restore_does_not_find_the_old_cordon(tmp_path):
    with SlowToUncordon(stale=3) as brokers:
        assert command(brokers, tmp_path).json("restore 2")["plan"]["removed"] == ["cordoned.log.dirs"]
        assert command(brokers, tmp_path).json("restore 2 --dry-run")["plan"]["removed"] == []


class Drain:
    """Broker 2 is drained. Its partition `moving` can go only to broker 3, and brokers 4 and 5 have nothing to do with that. The move
    ends when `is_over`, which is called at the start of each reading with the number of readings since the move began."""

    def __init__(self, folder, is_over):
        self.is_over, self.readings, self.last = is_over, 0, 0
        topics = {"moving": Topic([1, 2]), **{f"resting-{number}": Topic([1, 4, 5], 100) for number in range(20)}}
        self.brokers = MockBrokers([1, 2, 3, 4, 5], topics, self.before)
        self.brokers.free_bytes.update({4: 0, 5: 0})
        self.run = command(self.brokers, folder)

    def before(self, request):
        if request.reading == self.last:
            return
        self.last = request.reading
        for name, topic in list(self.brokers.topics.items()):
            self.readings += name == "moving" and topic.target is not None
            if topic.target and (name != "moving" or self.is_over(self.readings)):
                self.brokers.end_move(name)

    def __call__(self, flags="", code=0):
        with self.brokers:
            return self.run.json(f"drain 2 --max-disk-percent 80 {flags}", code)


def test_a_round_asks_only_for_the_logs_that_move(tmp_path, tell):
    def grow(readings):
        drain.brokers.topics["moving"].size += 1000
        return readings == 20

    drain, begun = Drain(tmp_path, grow), time.monotonic()
    done = drain()
    seconds, brokers = time.monotonic() - begun, drain.brokers
    tell(readings=brokers.readings, requests_for_logs=len(brokers.asked(LOG_DIRS)),
         bytes_of_logs=sum(request.response_bytes for request in brokers.asked(LOG_DIRS)))
    assert done["copied_bytes"] == 21_000  # the size at the end of the move
    # The first and the last reading are full ones. A slow machine only makes these limits weaker.
    for node in brokers.listeners:
        assert len(brokers.asked(LOG_DIRS, broker=node, asks_for_all=True)) <= 2 + seconds // 30
    assert len(brokers.asked(LOG_DIRS, broker=4)) <= 2 + seconds
    assert {request.names for request in brokers.asked(LOG_DIRS)} == {(), ("moving",)}
    for node in (1, 2, 3):
        assert len([request for request in brokers.asked(LOG_DIRS, broker=node) if request.names or request.asks_for_all]) >= 20


def test_a_topic_that_is_created_or_replaced_during_a_drain_does_not_look_empty(tmp_path):
    def create(readings):
        drain.brokers.topics.update({name: Topic([2, 5], size=DISK_BYTES) for name in ("new", "resting-0")})
        return True

    drain = Drain(tmp_path, create)
    error = drain("--timeout-ms 3000", 1)["error"]
    for name in ("new", "resting-0"):
        assert f"{name}-0" in error and drain.brokers.topics[name].replicas == [2, 5]


def test_a_disk_that_fills_ends_the_move_at_once(tmp_path):
    def fill(readings):
        drain.brokers.free_bytes[3] = 0
        return readings == 2

    drain = Drain(tmp_path, fill)
    assert "moving-0" in drain("--timeout-ms 3000", 1)["error"]
    assert drain.brokers.topics["moving"].replicas == [1, 2]


@pytest.mark.long
def test_all_sizes_are_read_again_during_a_long_move(tmp_path):
    drain = Drain(tmp_path, lambda readings: len(drain.brokers.asked(LOG_DIRS, broker=4, asks_for_all=True)) == 2)
    assert drain()["moved_partitions"] == 1
