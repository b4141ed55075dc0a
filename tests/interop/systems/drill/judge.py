"""Compares what applications have written and read with what the partitions hold. It knows nothing about controllers.

Each record's value is a number, and the numbers rise in the order in which the records were given to the producers.
A place is a pair of a topic and a partition. A log is the list of the committed (offset, value) of one place.
"""
import collections
import copy
import dataclasses

WIDE, LEDGER = "wide", "ledger"
WIDE_PARTITIONS, LEDGER_PARTITIONS = 180, 6
BURSTS, BURSTS_PARTITIONS = "bursts", 12  # the topic of burst.py, which no application reads
ACKS_1, ACKS_ALL = "producer with acks=1", "producer with acks=all"  # the writers of that topic
ABORTED = "aborted"  # the value of each record in an aborted transaction
UNKNOWN_OFFSETS = -1, -1001  # a repeated batch can be acknowledged without its offset; the second value is that of librdkafka


def copy_topic(application):
    return f"copy-{application}"


@dataclasses.dataclass(frozen=True)
class Finding:
    """`who` is an application or a node. The same fault gives an equal finding in each later round."""

    kind: str
    who: str
    what: str
    places: tuple = ()  # of a stalled consumer, a stalled or wrong copy, a failed, lost or aborted record, or offline replicas
    values: tuple = ()  # of a failed record

    def __str__(self):
        return f"{self.kind} ({self.who}): {self.what}"


class History:
    """What the applications were asked to write, and what they have reported."""

    def __init__(self, applications):
        self.sent = {}  # value -> (application, place)
        self.acknowledged, self.failed = {}, {}  # value -> offset, and value -> text of the error
        self.reads = {name: collections.defaultdict(list) for name in applications}  # place -> [(offset, value)]
        self.waiting = set()  # the values without an answer
        self.newest_acknowledged = dict.fromkeys(applications, -1)
        self.aborts = 0

    def copy(self):
        """It shares `sent`, because logs that are read later have newer records."""
        twin = copy.copy(self)
        vars(twin).update({name: copy.copy(part) for name, part in vars(self).items() if name != "sent"})
        twin.reads = {name: {place: list(read) for place, read in reads.items()} for name, reads in self.reads.items()}
        return twin

    def give(self, application, place, value):
        self.sent[value] = application, place
        self.waiting.add(value)

    def add(self, application, line):
        """Takes one line of an application's output."""
        word, _, rest = line.partition(" ")
        if word == "read":
            topic, partition, offset, value = rest.split()
            self.reads[application][topic, int(partition)].append((int(offset), value))
        elif word == "acked":
            _, _, offset, value = rest.split()
            self.acknowledged[value] = int(offset)
            self.newest_acknowledged[application] = max(self.newest_acknowledged[application], int(value))
            self.waiting.discard(value)
        elif word == "failed":
            _, _, value, text = f"{rest} ".split(" ", 3)
            self.failed[value] = text.strip()
            self.waiting.discard(value)
        elif word == "aborted":
            self.aborts += 1
        else:
            assert word == "error", f"{application} has printed {line!r}"


def judge_records(history, logs):
    """The logs must have been read after the history's last line, and the copies before the ledger."""
    findings = [*judge_acknowledged(history, logs)]
    for value, text in history.failed.items():  # no outage of the drill is as long as a producer's patience
        application, place = history.sent[value]
        findings.append(Finding("failed", application, f"{value} for {place}: {text}", (place,), (int(value),)))
    for place, log in logs.items():
        if not place[0].startswith(copy_topic("")) and place[0] != BURSTS:
            findings += judge_log(history, place, log)
    for application, reads in history.reads.items():
        for place, read in reads.items():
            findings += judge_consumer(application, place, read, logs.get(place, []))
        for partition in range(LEDGER_PARTITIONS):
            place = copy_topic(application), partition
            findings += judge_copy(application, place, logs.get(place, []), logs.get((LEDGER, partition), []))
    return findings


def judge_acknowledged(history, logs):
    offsets = collections.defaultdict(list)
    for place, log in logs.items():
        for offset, value in log:
            offsets[place, value].append(offset)
    for value, offset in history.acknowledged.items():
        application, place = history.sent[value]
        found = offsets.get((place, value))
        if not found:
            yield Finding("lost", application, f"{value} was acknowledged at {offset} of {place}", (place,))
        elif offset not in (*found, *UNKNOWN_OFFSETS):
            yield Finding("wrong offset", application, f"{value} was acknowledged at {offset} of {place}, not {found[0]}", (place,))


def judge_burst(history, logs):
    """These producers are not idempotent, so a record may be doubled or late. Only an outage may leave one without an
    acknowledgement, and the producer with acks=1 meets none."""
    yield from judge_acknowledged(history, logs)
    for value, (producer, place) in history.sent.items():
        if producer == ACKS_1 and value not in history.acknowledged:
            yield Finding("failed", producer, f"{value} for {place}: {history.failed.get(value, 'no answer')}", (place,))


def judge_fences(fences, touched):
    """`fences` has the broker id and the offset of each fence, and `touched` the ids of the nodes that a fault has hit."""
    for broker, offset in fences:
        if broker not in touched:
            yield Finding("healthy broker fenced", f"node-{broker}", f"at offset {offset}")


def judge_log(history, place, log):
    """A record without an acknowledgement may be missing or late, but not doubled."""
    seen, newest = set(), {}
    for offset, value in log:
        application, sent_to = history.sent.get(value, ("nobody", None))
        if sent_to != place:
            yield Finding("foreign", application, f"{value} is at {offset} of {place}")
        elif value in seen:
            yield Finding("doubled", application, f"{value} is again at {offset} of {place}")
        elif value in history.acknowledged:
            if int(value) < newest.get(application, -1):
                yield Finding("reordered", application, f"{value} is too late at {offset} of {place}")
            newest[application] = max(int(value), newest.get(application, -1))
        seen.add(value)


def judge_consumer(application, place, read, log):
    """A group may go back to its committed offset, but it must not skip a record, or read one that the log lacks."""
    positions, following = {record: position for position, record in enumerate(log)}, 0
    for offset, value in read:
        position = positions.get((offset, value))
        if value == ABORTED:
            yield Finding("aborted record read", application, f"at {offset} of {place}", (place,))
        elif position is None:
            yield Finding("vanished", application, f"{value} was read at {offset} of {place}")
        else:
            if position > following:
                yield Finding("skipped", application, f"{position - following} records before {offset} of {place}")
            following = max(following, position + 1)


def judge_copy(application, place, copied, ledger):
    """The copy must be the beginning of the ledger."""
    for position, (offset, value) in enumerate(copied):
        expected = ledger[position][1] if position < len(ledger) else "nothing"
        if value != expected:
            yield Finding("wrong copy", application, f"{value} instead of {expected} at {offset} of {place}", (place,))
            return


def judge_progress(history, first):
    """Each consumer must have read a value from `first` on in each partition. Each producer must have written such a
    value, and have an answer for all older ones."""
    def is_new(read):
        """An older value can come last, because a slow producer has written it."""
        return any(value.isdigit() and int(value) >= first for _, value in reversed(read))

    for application, reads in history.reads.items():
        for kind, topic, partitions in (("stalled consumer", WIDE, WIDE_PARTITIONS),
                                        ("stalled copy", copy_topic(application), LEDGER_PARTITIONS)):
            if unread := [partition for partition in range(partitions) if not is_new(reads.get((topic, partition), []))]:
                yield Finding(kind, application, f"nothing from {first} on in {len(unread)} partitions: {unread[:10]}",
                              tuple((topic, partition) for partition in unread))
        sent = (history.sent[value] for value in history.waiting if int(value) < first)
        if places := sorted({place for name, place in sent if name == application}):
            yield Finding("stalled producer", application, f"no answer before {first} in {len(places)} partitions: {places[:5]}")
        elif history.newest_acknowledged[application] < first:
            yield Finding("stalled producer", application, f"no acknowledgement from {first} on")


def judge_replicas(place, replicas, end):
    """`replicas` has the batches {first offset: (last offset, epoch, checksum)} of each node. All must be equal up to
    the offset `end`."""
    below = {node: {first: batch for first, batch in batches.items() if first < end} for node, batches in replicas.items()}
    reference = max(below, key=lambda node: len(below[node]))
    for node, batches in below.items():
        if different := batches.items() ^ below[reference].items():
            yield Finding("different replicas", f"node {node}", f"{place} differs from node {reference} at {min(different)[0]}")
        elif max((last for last, _, _ in batches.values()), default=-1) < end - 1:
            yield Finding("short replica", f"node {node}", f"{place} ends before {end}")
