"""Findings that are not the fault of the controller under test. docs/internals/testing.md lists them.

An entry needs a run in which Java's controller has shown it too, and signs that a fault of Hayward's would lack.
"""
import collections
import dataclasses
import itertools
import re
import signal

from tests.harness import kafka_jars
from tests.interop.systems.drill.judge import ACKS_ALL, LEDGER
from tests.interop.systems.drill.plan import FAULTS, OUTAGES

STALLED_READER = ("stalled consumer", "stalled copy")
REFUSED = "(?i)out.?of.?order.?sequence"


@dataclasses.dataclass(frozen=True)
class Signs:
    """What else has happened in the round of a finding."""

    event: str
    wiped: str = ""  # the name of the node that has got an empty disk
    shortened: int | None = None  # the id of the broker that has lost the tail of the bursts
    has_hit_leader: bool = False
    has_killed_all: bool = False
    has_refused_sequence: bool = False  # a broker has logged that
    has_lacked_replicas: bool = False  # a broker has refused a write for that reason
    has_fenced: bool = False  # a broker that the round has hit
    values_of_last_fence: range = range(0)  # the values of the round before, if its fault has fenced such a broker
    fenced_by_java: tuple = ()  # the names of brokers
    messages: str = ""  # of the finding's application
    leaders_before: dict = dataclasses.field(default_factory=dict)  # place -> node id
    leader_changes: tuple = ()  # (place, fields of the record)
    new_topics: tuple = ()  # created in this round
    stalls_during_fault: tuple = ()  # found before the fault was ended
    added_replicas: frozenset = frozenset()  # (node's name, place), in any round
    skipped_markers: frozenset = frozenset()  # (application, place), in this round or the one before, if it can_skip_markers()

    def has_two_epochs(self, places):
        epochs = collections.Counter(place for place, _ in self.leader_changes)
        return any(epochs[place] >= 2 for place in places)

    def has_needless_epoch(self):
        """Whether a partition got a new leader epoch and nothing else, which Java's controller never writes."""
        leaders = dict(self.leaders_before)
        for place, fields in self.leader_changes:
            if fields == {"leader": leaders.get(place)}:
                return True
            leaders[place] = fields["leader"]
        return False


def is_failed_by_sequence(finding, signs):
    """A producer of librdkafka that ends also fails its records for other partitions."""
    is_purged = re.search("_PURGE_|_FATAL", finding.what) and "error producer OUT_OF_ORDER_SEQUENCE_NUMBER" in signs.messages
    return finding.kind == "failed" and bool(re.search(REFUSED, finding.what) or is_purged)


def sequence_refused_after_a_crash(finding, signs):
    """After all brokers were killed, one can refuse a producer's next batch, and the producer then repeats written ones.
    librdkafka does not log that error if it recovers, so only the broker's log shows it."""
    has_noticed = re.search(REFUSED, signs.messages) or finding.who.startswith("librdkafka")
    is_consequence = finding.kind == "doubled" or is_failed_by_sequence(finding, signs)
    return bool(signs.has_killed_all and signs.has_refused_sequence and has_noticed and is_consequence)


def librdkafka_sequence_after_a_timeout(finding, signs):
    """Before 2.3, it counts a batch without an answer as written. If the next one overtakes its retry, the producer ends,
    and fails all its records (librdkafka's pull request 4438)."""
    is_affected = finding.who in ("librdkafka-1.9", "librdkafka-2.1")
    has_ended = re.search("error producer .*sequence desynchronization.*(MsgPossiblyPersisted|_RETRY)", signs.messages)
    return bool(is_affected and signs.event in FAULTS and is_failed_by_sequence(finding, signs) and has_ended)


def librdkafka_sequence_after_a_move(finding, signs):
    """A new leader, or one that has just got enough replicas again, can get a second batch first. The producer then takes a
    new epoch, and repeats written batches."""
    is_after_shortage = signs.event in FAULTS and signs.has_lacked_replicas
    is_affected = finding.who == "librdkafka-2.1" or (finding.who == "librdkafka-2.16" and is_after_shortage)
    has_cause = signs.has_refused_sequence and signs.leader_changes and not signs.has_needless_epoch()
    return bool(is_affected and finding.kind == "doubled" and has_cause)


def librdkafka_forgets_a_new_topic(finding, signs):
    """If a broker does not know a new topic yet, old releases take it for deleted, and fail its waiting records."""
    is_affected = finding.who in ("librdkafka-1.9", "librdkafka-2.1", "librdkafka-2.3")
    topics = [topic for topic, _ in finding.places if topic in signs.new_topics]
    is_forgotten = any(re.search(rf"Topic {topic} partition count changed from \d+ to 0", signs.messages) for topic in topics)
    return is_affected and signs.event in FAULTS and finding.kind == "failed" and "_UNKNOWN_" in finding.what and is_forgotten


def librdkafka_stall_after_two_leaders(finding, signs):
    """If a leader changes again while it validates an offset, it can ask in vain forever (librdkafka's issue 4425). Its
    requests then crowd out those for other partitions. The copy also depends on the same partition of the ledger."""
    places = [*finding.places, *((LEDGER, partition) for _, partition in finding.places if finding.kind == "stalled copy")]
    is_stalled = finding.who == "librdkafka-2.1" and finding.kind in STALLED_READER
    is_crowded_out = "Timed out OffsetForLeaderEpochRequest" in signs.messages
    has_cause = signs.has_two_epochs(signs.leaders_before if is_crowded_out else places)
    return is_stalled and has_cause and not signs.has_needless_epoch()


def librdkafka_follows_stale_metadata(finding, signs):
    """While it validates an offset, it believes a broker that still names the old leader (librdkafka's issue 4687), and
    can then fetch from that one forever. A drain changes the leaders often enough for that."""
    have_moved = set(finding.places) <= {place for place, _ in signs.leader_changes}
    is_stalled = finding.who == "librdkafka-2.3" and finding.kind == "stalled consumer"
    return is_stalled and signs.event == "drain" and have_moved and not signs.has_needless_epoch()


def librdkafka_lost_coordinator(finding, signs):
    """It waits forever for a coordinator that was missing in one Metadata response (librdkafka's issues 5456 and 5511)."""
    is_hanging = "send_offsets_to_transaction ignores its timeout" in signs.messages
    return finding.who == "librdkafka-2.16" and finding.kind == "stalled copy" and is_hanging


def librdkafka_crash_without_a_leader(finding, signs):
    """It reads uninitialized memory if a Fetch response names new leaders, but not for all (librdkafka's issue 5280)."""
    has_lost_leader = any(fields["leader"] == -1 for _, fields in signs.leader_changes)
    is_segfault = finding.kind == "crashed" and finding.what.startswith(f"with {-signal.SIGSEGV} ")
    return finding.who == "librdkafka-2.16" and is_segfault and has_lost_leader


def sarama_waits_for_a_silent_broker(finding, signs):
    """It asks that broker again and again, and waits for a timeout each time. It must go on when the broker is back."""
    is_waiting = signs.has_fenced and finding in signs.stalls_during_fault and "i/o timeout" in signs.messages
    return finding.who == "sarama" and finding.kind in STALLED_READER and is_waiting


def kafkajs_waits_for_a_silent_broker(finding, signs):
    """It also asks that broker for metadata, and meanwhile holds a lock, for which other sends wait until they fail.
    The last of them can fail during the audit, so that the next round finds it."""
    is_locked_out = finding.kind == "failed" and "KafkaJSLockTimeout" in finding.what
    is_late = is_locked_out and any(value in signs.values_of_last_fence for value in finding.values)
    was_silent = (signs.event in FAULTS and signs.has_fenced) or is_late
    is_waiting = was_silent and re.search("Connection timeout|Request .* timed out", signs.messages)
    return bool(finding.who == "kafkajs" and is_waiting and (finding in signs.stalls_during_fault or is_locked_out))


def kafkajs_freezes_in_a_disconnect(finding, signs):
    """If a consumer disconnects while the list of brokers changes, its new fetchers spin, and block the whole process."""
    is_frozen = signs.messages.count("a consumer begins to disconnect") > signs.messages.count("a consumer has disconnected")
    return finding.who == "kafkajs" and finding.kind.startswith("stalled") and signs.has_fenced and is_frozen


def new_disk_misses_moved_replicas(finding, signs):
    """A broker reports no directory for a replica that a reassignment adds, because the controller has just chosen one.
    But a broker with a new disk also replays old reassignments, which name its old directory."""
    are_moved = all((finding.who, place) in signs.added_replicas for place in finding.places)
    return finding.kind == "offline replicas" and finding.who == signs.wiped and are_moved


def last_leader_has_lost_its_tail(finding, signs):
    """After all replicas have crashed, Kafka's rules elect the last leader again, and nobody compares the logs (invariant C26)."""
    if finding.who != ACKS_ALL or finding.kind not in ("lost", "wrong offset"):
        return False
    place, = finding.places
    changes = (fields["leader"] for changed, fields in signs.leader_changes if changed == place)
    leaders = [leader for leader, _ in itertools.groupby([signs.leaders_before[place], *changes])]
    return (signs.shortened, -1, signs.shortened) in zip(leaders, leaders[1:], leaders[2:])


def can_skip_markers(kafka, event):
    """Otherwise, that line in a broker's log can mean that the controller has lost a partition or its leader."""
    return kafka_jars.release(kafka) >= (4, 3) and event in ("whole_restart", "kill_all", *OUTAGES)


def broker_skips_a_marker(finding, signs):
    """Since Kafka 4.3, a broker takes a partition without a leader for deleted, and does not end the transaction there
    (KAFKA-20734). The producer's next transaction then decides on those records, or on the offsets of its group."""
    places = {place for who, place in signs.skipped_markers if who == finding.who}
    is_there = not places.isdisjoint(finding.places)
    has_wrong_offsets = finding.kind == "wrong copy" and any(topic == "__consumer_offsets" for topic, _ in places)
    return (finding.kind in ("wrong copy", "aborted record read") and is_there) or has_wrong_offsets


def java_fences_a_healthy_broker(finding, signs):
    """A broker can still be waiting for a silent controller when its session at the next one ends."""
    has_failover = signs.event in FAULTS and signs.has_hit_leader
    return finding.kind == "healthy broker fenced" and has_failover and finding.who in signs.fenced_by_java


KNOWN = (sequence_refused_after_a_crash, librdkafka_sequence_after_a_timeout, librdkafka_sequence_after_a_move,
         librdkafka_forgets_a_new_topic, librdkafka_stall_after_two_leaders, librdkafka_follows_stale_metadata,
         librdkafka_lost_coordinator, librdkafka_crash_without_a_leader, sarama_waits_for_a_silent_broker,
         kafkajs_waits_for_a_silent_broker, kafkajs_freezes_in_a_disconnect, new_disk_misses_moved_replicas,
         last_leader_has_lost_its_tail, broker_skips_a_marker, java_fences_a_healthy_broker)


def recognize(finding, signs):
    """The name of the known fault, or None."""
    return next((is_it.__name__ for is_it in KNOWN if is_it(finding, signs)), None)
