"""The judge of random_failures.py accepts what Kafka may do, and rejects each kind of spoiled history."""
import dataclasses
import itertools
import random
import types

import pytest

from tests.harness import wire
from tests.interop.systems.drill import audit, judge, known_faults, plan
from tests.interop.systems.drill.events import Events
from tests.interop.systems.drill.judge import ACKS_1, ACKS_ALL, BURSTS, LEDGER, LEDGER_PARTITIONS, WIDE, WIDE_PARTITIONS

NAMES = ("one", "two")
PLACES = [(WIDE, each) for each in range(WIDE_PARTITIONS)] + [(LEDGER, each) for each in range(LEDGER_PARTITIONS)]
PASSES = 6


class Run:
    """A flawless run. Tests spoil its `logs`, or the `lines` that the applications have printed."""

    def __init__(self, seed):
        self.chance, self.sent = random.Random(seed), {}
        self.logs, self.lines = {place: [] for place in PLACES}, {name: [] for name in NAMES}
        for number, (offset, place) in enumerate(itertools.product(range(PASSES), PLACES)):
            name = NAMES[offset % 2]
            self.sent[str(number)] = name, place
            self.logs[place].append((offset, str(number)))
            self.lines[name].append(f"acked {place[0]} {place[1]} {offset} {number}")
        for name, partition in itertools.product(NAMES, range(LEDGER_PARTITIONS)):
            # The markers of transactions leave gaps between the offsets.
            self.logs[judge.copy_topic(name), partition] = [(2 * at, value) for at, value in self.logs[LEDGER, partition]]
        for name, ((topic, partition), log) in itertools.product(NAMES, self.logs.items()):
            if topic in (WIDE, judge.copy_topic(name)):
                self.lines[name] += [f"read {topic} {partition} {offset} {value}" for offset, value in log]

    def place(self, topic):
        return topic, self.chance.randrange(LEDGER_PARTITIONS)

    def drop_lines(self, name, beginning, from_offset=0, to_offset=2 * PASSES):
        self.lines[name] = [line for line in self.lines[name]
                            if not (line.startswith(f"{beginning} ") and from_offset <= int(line.split()[3]) <= to_offset)]

    def kinds(self):
        history = judge.History(NAMES)
        for value, (name, place) in self.sent.items():
            history.give(name, place, value)
        for name, lines in self.lines.items():
            for line in lines:
                history.add(name, line)
        stalls = judge.judge_progress(history.copy(), first=(PASSES - 2) * len(PLACES))
        return {finding.kind for finding in (*judge.judge_records(history, self.logs), *stalls)}


def lose_a_record(run):
    run.logs[run.place(WIDE)].pop(run.chance.randrange(PASSES))


def empty_a_partition(run):
    run.logs[run.place(WIDE)].clear()


def write_a_record_twice(run):
    log = run.logs[run.place(WIDE)]
    log.append((PASSES, run.chance.choice(log)[1]))


def swap_two_records(run):
    log = run.logs[run.place(WIDE)]
    log[0], log[2] = (0, log[2][1]), (2, log[0][1])


def add_a_record_of_another_partition(run):
    run.logs[run.place(WIDE)].append((PASSES, run.logs[WIDE, 100][0][1]))


def skip_a_record(run):
    offset = run.chance.randrange(PASSES - 1)
    run.drop_lines("one", "read {} {}".format(*run.place(WIDE)), offset, offset)


def read_an_aborted_record(run):
    run.lines["two"].insert(0, "read copy-two 3 1 aborted")


def commit_an_aborted_record(run):
    run.logs[run.place("copy-one")].insert(1, (1, "aborted"))


def copy_a_record_twice(run):
    log = run.logs[run.place("copy-one")]
    log.append((2 * PASSES, log[-1][1]))


def leave_a_record_out_of_the_copy(run):
    place = run.place("copy-two")
    run.drop_lines("two", "read {} {}".format(*place), 2, 2)
    del run.logs[place][1]


def stop_reading_one_partition(run):
    run.drop_lines("one", f"read {WIDE} {run.chance.randrange(WIDE_PARTITIONS)}", PASSES - 2)


def stop_copying_one_partition(run):
    run.drop_lines("two", "read {} {}".format(*run.place("copy-two")), 4)


def leave_a_record_without_an_answer(run):
    run.drop_lines("one", "acked {} {}".format(*run.place(WIDE)), 0, 0)


def stop_writing(run):
    run.drop_lines("two", "acked", PASSES - 2)


SPOILED = {lose_a_record: {"lost", "vanished"}, empty_a_partition: {"lost", "vanished"},
           write_a_record_twice: {"doubled"}, swap_two_records: {"reordered", "wrong offset", "vanished", "skipped"},
           add_a_record_of_another_partition: {"foreign"}, skip_a_record: {"skipped"},
           read_an_aborted_record: {"aborted record read"}, commit_an_aborted_record: {"wrong copy", "skipped"},
           copy_a_record_twice: {"wrong copy"}, leave_a_record_out_of_the_copy: {"wrong copy"},
           stop_reading_one_partition: {"stalled consumer"}, stop_copying_one_partition: {"stalled copy"},
           leave_a_record_without_an_answer: {"stalled producer"}, stop_writing: {"stalled producer"}}


@pytest.mark.parametrize("spoil", SPOILED)
def test_a_spoiled_history_is_rejected(spoil):
    for seed in range(5):
        run = Run(seed)
        assert run.kinds() == set()
        spoil(run)
        assert run.kinds() == SPOILED[spoil], seed


@pytest.mark.parametrize("offset, kinds", [(-1, set()), (-1001, set()), (3, {"wrong offset"})])
def test_a_record_may_be_acknowledged_without_its_offset(offset, kinds):
    run = Run(0)
    run.lines["one"][0] = f"acked {WIDE} 0 {offset} 0"
    assert run.kinds() == kinds


def test_a_group_may_read_records_again():
    run = Run(0)
    run.lines["one"] += [line for line in run.lines["one"] if line.startswith(f"read {WIDE} 7 ")][2:]
    assert run.kinds() == set()


def test_an_old_value_after_a_new_one_is_no_stall():
    run = Run(0)
    run.lines["one"].append(f"read {WIDE} 7 0 7")
    assert run.kinds() == set()


@pytest.mark.parametrize("is_written", [False, True])
def test_a_failed_record_counts_neither_as_lost_nor_as_reordered(is_written):
    run = Run(0)
    run.sent["-5"] = "one", (LEDGER, 0)
    run.lines["one"].append(f"failed {LEDGER} 0 -5 timed out")
    run.logs[LEDGER, 0] += [(PASSES, "-5")] if is_written else []
    assert run.kinds() == {"failed"}


@pytest.mark.parametrize("producer, answer, log, kinds", [
    (ACKS_1, "acked", ["1", "2"], []), (ACKS_1, "acked", ["2", "2", "1", "1"], ["wrong offset"]), (ACKS_1, "acked", ["1", "2", "1", "2"], []),
    (ACKS_1, "acked", ["1"], ["lost"]), (ACKS_1, "acked", ["1", "3"], ["lost"]), (ACKS_1, "acked", [], ["lost", "lost"]),
    (ACKS_1, "failed", ["1"], ["failed"]), (ACKS_1, None, ["1", "2"], ["failed"]),
    (ACKS_ALL, "acked", ["1"], ["lost"]), (ACKS_ALL, "failed", ["1"], []), (ACKS_ALL, None, ["1"], [])])
def test_a_burst_may_be_doubled_but_not_lost(producer, answer, log, kinds):
    """The value 1 was acknowledged at offset 0. The value 2 has got `answer`."""
    history, place = judge.History([producer]), (BURSTS, 0)
    for value in "12":
        history.give(producer, place, value)
    history.add(producer, f"acked {BURSTS} 0 0 1")
    if answer:
        history.add(producer, {"acked": f"acked {BURSTS} 0 1 2", "failed": f"failed {BURSTS} 0 2 purged"}[answer])
    findings = list(judge.judge_burst(history, {place: list(enumerate(log))}))
    assert [(each.kind, each.who, each.places) for each in findings] == [(kind, producer, (place,)) for kind in kinds]


def test_the_records_of_bursts_are_not_foreign():
    run = Run(0)
    run.logs[BURSTS, 0] = [(0, "123456789")]
    assert run.kinds() == set()


def test_a_broker_behind_a_restarting_proxy_may_not_be_fenced():
    finding, = judge.judge_fences([(1, 500), (2, 600)], touched={1})
    assert (finding.kind, finding.who) == ("healthy broker fenced", "node-2")
    for event in plan.PROXY_RESTARTS:
        assert known_faults.recognize(finding, known_faults.Signs(event, fenced_by_java=("node-2",))) is None


@pytest.mark.parametrize("third, is_accepted", [
    ({0: (4, 1, 111), 5: (9, 2, 222), 10: (10, 2, 333)}, True),  # a tail beyond the end is not committed yet
    ({0: (4, 1, 111)}, False), ({}, False), ({0: (4, 1, 111), 5: (9, 3, 222)}, False), ({0: (4, 1, 112), 5: (9, 2, 222)}, False)])
def test_replicas_must_be_equal_up_to_the_end(third, is_accepted):
    whole = {0: (4, 1, 111), 5: (9, 2, 222)}
    assert (not list(judge.judge_replicas((WIDE, 0), {1: whole, 2: whole, 3: third}, end=10))) == is_accepted


def test_missing_replicas_are_not_equal_ones():
    assert {finding.kind for finding in judge.judge_replicas((WIDE, 0), {1: {}, 2: {}, 3: {}}, end=10)} == {"short replica"}


@pytest.mark.parametrize("has_id, has_records", list(itertools.product([False, True], repeat=2)))
def test_a_stray_replica_counts_unless_it_has_neither_a_topic_id_nor_records(tmp_path, has_id, has_records):
    folder = tmp_path / "new-7-1.a99b-stray"
    folder.mkdir()
    (folder / "0.log").write_bytes(wire.batch_of_one(0, 0, b"1") if has_records else b"")
    if has_id:
        (folder / "partition.metadata").touch()
    site = types.SimpleNamespace(brokers=[types.SimpleNamespace(data=tmp_path, node_id=1, name="node-1")])
    assert bool(list(audit.find_strays(site, types.SimpleNamespace(moved_away=set())))) == (has_id or has_records)


HANGS, REFUSED = "send_offsets_to_transaction ignores its timeout", "Error: OUT_OF_ORDER_SEQUENCE_NUMBER"


@pytest.mark.parametrize("kind, who, event, messages, leaders, is_known", [
    ("stalled consumer", "librdkafka-2.1", "restart", "", {7: [2, 1]}, True),
    ("stalled consumer", "librdkafka-2.1", "preferred_election", "", {7: [2]}, False),
    ("stalled consumer", "librdkafka-2.1", "preferred_election", "", {7: [2], 8: [2, 3]}, False),
    ("stalled consumer", "librdkafka-2.1", "preferred_election", "", {7: [2, 2]}, False),  # as 0.3.0 moves a leader
    ("stalled consumer", "librdkafka-2.1", "preferred_election", "", {7: [1, 2]}, False),
    ("stalled consumer", "librdkafka-2.1", "upgrade", "", {7: [2, 2]}, False),
    ("stalled consumer", "librdkafka-2.3", "drain", "", {7: [2]}, True),
    ("stalled consumer", "librdkafka-2.3", "drain", "", {8: [2]}, False),
    ("stalled consumer", "librdkafka-2.3", "drain", "", {7: [2, 2]}, False),
    ("stalled consumer", "librdkafka-2.3", "preferred_election", "", {7: [2]}, False),
    ("stalled consumer", "librdkafka-2.16", "drain", "", {7: [2]}, False),
    ("stalled consumer", "java-2.8", "restart", "", {7: [2, 1]}, False),
    ("skipped", "librdkafka-2.1", "restart", "", {7: [2, 1]}, False),
    ("stalled copy", "librdkafka-2.16", "kill_all", HANGS, {}, True),
    ("stalled copy", "librdkafka-2.16", "kill_all", "", {}, False),
    ("doubled", "java-4.4", "kill_all", REFUSED, {}, True),
    ("doubled", "java-4.4", "kill_all", "", {}, False),
    ("doubled", "librdkafka-1.9", "kill_all", "", {}, True),
    ("doubled", "java-4.4", "rolling_restart", REFUSED, {}, False),
    ("failed", "java-4.4", "kill_all", REFUSED, {}, False),
    ("lost", "java-4.4", "kill_all", REFUSED, {}, False)])
def test_a_known_fault_needs_all_its_signs(kind, who, event, messages, leaders, is_known):
    """Broker 1 leads at first, and partition 7 is the one that stalls."""
    changes = [((WIDE, partition), {"leader": leader}) for partition, ids in leaders.items() for leader in ids]
    signs = known_faults.Signs(event, has_killed_all=event == "kill_all", has_refused_sequence=True, messages=messages,
                               leaders_before=dict.fromkeys(PLACES, 1), leader_changes=changes)
    assert (known_faults.recognize(judge.Finding(kind, who, "timed out", ((WIDE, 7),)), signs) is not None) == is_known


def assert_known(finding, signs, is_known, unless):
    """Each change in `unless` must suffice to make the finding count."""
    assert (known_faults.recognize(finding, signs) is not None) == is_known
    for name, value in unless.items():
        assert known_faults.recognize(finding, dataclasses.replace(signs, **{name: value})) is None


def test_duplicates_after_a_crash_need_a_refused_sequence():
    signs = known_faults.Signs("kill_all", has_killed_all=True, has_refused_sequence=True)
    assert_known(judge.Finding("doubled", "librdkafka-1.9", ""), signs, True, unless={"has_refused_sequence": False})


@pytest.mark.parametrize("kind, who, event, is_known", [
    ("doubled", "librdkafka-2.1", "preferred_election", True), ("lost", "librdkafka-2.1", "preferred_election", False),
    ("doubled", "librdkafka-2.16", "two_faults", True), ("doubled", "librdkafka-2.16", "preferred_election", False),
    ("doubled", "java-4.4", "two_faults", False)])
def test_duplicates_after_a_move_need_a_refused_sequence(kind, who, event, is_known):
    signs = known_faults.Signs(event, has_refused_sequence=True, has_lacked_replicas=True, leader_changes=(((WIDE, 7), {"leader": 2}),))
    assert_known(judge.Finding(kind, who, ""), signs, is_known,
                 unless={"has_refused_sequence": False, "leader_changes": (), "leaders_before": {(WIDE, 7): 2},
                         **({"has_lacked_replicas": False} if who == "librdkafka-2.16" else {})})


ENDED = "error producer OUT_OF_ORDER_SEQUENCE_NUMBER: failed due to sequence desynchronization (actions Retry,{})"


@pytest.mark.parametrize("kind, who, what, state, is_known", [
    ("failed", "librdkafka-1.9", "_PURGE_QUEUE", "MsgPossiblyPersisted", True),
    ("failed", "librdkafka-2.1", "OUT_OF_ORDER_SEQUENCE_NUMBER", "MsgPossiblyPersisted", True),
    ("failed", "librdkafka-2.1", "OUT_OF_ORDER_SEQUENCE_NUMBER", "MsgPersisted", False),
    ("failed", "librdkafka-2.1", "_MSG_TIMED_OUT", "MsgPossiblyPersisted", False),
    ("failed", "librdkafka-2.3", "_PURGE_QUEUE", "MsgPossiblyPersisted", False),
    ("lost", "librdkafka-2.1", "_PURGE_QUEUE", "MsgPossiblyPersisted", False)])
def test_only_an_old_librdkafka_may_end_after_a_batch_without_an_answer(kind, who, what, state, is_known):
    signs = known_faults.Signs("cut_power", messages=ENDED.format(state))
    assert_known(judge.Finding(kind, who, what), signs, is_known, unless={"event": "preferred_election"})


@pytest.mark.parametrize("who, topic, new_topics, is_known", [
    ("librdkafka-1.9", "new-1", ("new-1",), True), ("librdkafka-1.9", "new-1", ("new-2",), False),
    ("librdkafka-1.9", "new-2", ("new-1", "new-2"), False), ("librdkafka-2.16", "new-1", ("new-1",), False)])
def test_only_a_topic_of_this_round_may_be_unknown_to_a_broker(who, topic, new_topics, is_known):
    signs = known_faults.Signs("wipe_disk", messages="Topic new-1 partition count changed from 2 to 0", new_topics=new_topics)
    finding = judge.Finding("failed", who, "_UNKNOWN_PARTITION", ((topic, 1),))
    assert_known(finding, signs, is_known, unless={"event": "rolling_restart"})


@pytest.mark.parametrize("who, code, is_known", [
    ("librdkafka-2.16", -11, True), ("librdkafka-2.16", 1, False), ("librdkafka-2.3", -11, False)])
def test_librdkafka_may_crash_only_if_a_partition_has_lost_its_leader(who, code, is_known):
    signs = known_faults.Signs("whole_restart", leader_changes=(((WIDE, 7), {"leader": -1}),))
    finding = judge.Finding("crashed", who, f"with {code} before 100")
    assert_known(finding, signs, is_known, unless={"leader_changes": (((WIDE, 7), {"leader": 2}),)})


@pytest.mark.parametrize("who, messages, is_during_fault, is_known", [
    ("sarama", "i/o timeout", True, True), ("sarama", "i/o timeout", False, False), ("sarama", "", True, False),
    ("franz-go", "i/o timeout", True, False)])
def test_sarama_may_stall_only_while_a_broker_is_silent(who, messages, is_during_fault, is_known):
    finding = judge.Finding("stalled copy", who, "nothing", ((WIDE, 7),))
    signs = known_faults.Signs("freeze_broker", has_fenced=True, messages=messages,
                               stalls_during_fault=(finding,) if is_during_fault else ())
    assert_known(finding, signs, is_known, unless={"has_fenced": False})


@pytest.mark.parametrize("kind, what, is_during_fault, is_known", [
    ("stalled consumer", "nothing", True, True), ("stalled consumer", "nothing", False, False),
    ("failed", "KafkaJSLockTimeout", False, True), ("failed", "NOT_ENOUGH_REPLICAS", False, False),
    ("lost", "KafkaJSLockTimeout", False, False)])
def test_kafkajs_may_stall_and_fail_only_while_a_broker_is_silent(kind, what, is_during_fault, is_known):
    finding = judge.Finding(kind, "kafkajs", what)
    signs = known_faults.Signs("freeze_broker", has_fenced=True, messages="Connection timeout",
                               stalls_during_fault=(finding,) if is_during_fault else ())
    assert_known(finding, signs, is_known, unless={"messages": "", "event": "rolling_restart", "has_fenced": False})


@pytest.mark.parametrize("what, value, is_known", [
    ("KafkaJSLockTimeout", 199, True), ("KafkaJSLockTimeout", 200, False), ("NOT_ENOUGH_REPLICAS", 199, False)])
def test_a_send_of_kafkajs_may_be_found_failed_one_round_late(what, value, is_known):
    signs = known_faults.Signs("restart", values_of_last_fence=range(100, 200), messages="Connection timeout")
    assert_known(judge.Finding("failed", "kafkajs", what, values=(value,)), signs, is_known,
                 unless={"messages": "", "values_of_last_fence": range(0)})


@pytest.mark.parametrize("who, kind, is_known", [
    ("kafkajs", "stalled producer", True), ("kafkajs", "lost", False), ("sarama", "stalled producer", False)])
def test_kafkajs_may_stall_while_a_disconnect_has_not_ended(who, kind, is_known):
    begun, ended = "a consumer begins to disconnect\n", "a consumer has disconnected\n"
    signs = known_faults.Signs("kill_broker", has_fenced=True, messages=begun + begun + ended)
    assert_known(judge.Finding(kind, who, ""), signs, is_known, unless={"messages": begun + ended, "has_fenced": False})


@pytest.mark.parametrize("kind, partition, skipped, is_known", [
    ("wrong copy", 1, "copy-franz-go-1", True), ("aborted record read", 1, "copy-franz-go-0, copy-franz-go-1", True),
    ("wrong copy", 2, "__consumer_offsets-7", True), ("aborted record read", 2, "__consumer_offsets-7", False),
    ("wrong copy", 2, "copy-franz-go-1", False), ("stalled copy", 1, "copy-franz-go-1", False)])
def test_a_copy_may_be_wrong_only_where_a_broker_has_skipped_its_marker(tmp_path, kind, partition, skipped, is_known):
    log = tmp_path / "node.log"
    log.write_text(f"Couldn't find leader endpoint for partitions Set({skipped}) while trying to send transaction markers for "
                   "franz-go-copy, these partitions are likely deleted already and hence can be skipped\n")
    finding = judge.Finding(kind, "franz-go", "", (("copy-franz-go", partition),))
    signs = known_faults.Signs("whole_restart", skipped_markers=audit.skipped_markers({log: 0}))
    assert_known(finding, signs, is_known, unless={"skipped_markers": frozenset(("sarama", place) for _, place in signs.skipped_markers)})


def test_only_new_brokers_may_skip_markers_and_only_after_a_stop_of_all():
    assert known_faults.can_skip_markers("4.4.0", "whole_restart")
    assert all(known_faults.can_skip_markers("4.4.0", event) for event in plan.OUTAGES)
    assert not any(known_faults.can_skip_markers("4.4.0", event) for event in plan.PROXY_RESTARTS)
    assert not known_faults.can_skip_markers("3.9.2", "whole_restart")
    assert not known_faults.can_skip_markers("4.4.0", "rolling_restart")


@pytest.mark.parametrize("who, partitions, is_known", [("node-2", [7], True), ("node-2", [7, 8], False), ("node-3", [7], False)])
def test_only_moved_replicas_may_be_offline_on_a_new_disk(who, partitions, is_known):
    finding = judge.Finding("offline replicas", who, "", tuple((WIDE, partition) for partition in partitions))
    signs = known_faults.Signs("wipe_disk", wiped=who, added_replicas=frozenset({("node-2", (WIDE, 7))}))
    assert_known(finding, signs, is_known, unless={"wiped": "node-11"})


@pytest.mark.parametrize("kind, who, topic, leaders, is_known", [
    ("lost", ACKS_ALL, BURSTS, [-1, 1], True), ("wrong offset", ACKS_ALL, BURSTS, [2, 1, 1, -1, 1, 3], True),
    ("lost", ACKS_ALL, BURSTS, [2, -1, 1], False), ("lost", ACKS_ALL, BURSTS, [-1, 2, 1], False),
    ("lost", ACKS_ALL, BURSTS, [2, -1, 2], False), ("lost", ACKS_ALL, BURSTS, [2, 1], False), ("lost", ACKS_ALL, BURSTS, [], False),
    ("lost", ACKS_1, BURSTS, [-1, 1], False), ("lost", "java-4.4", WIDE, [-1, 1], False),
    ("different replicas", ACKS_ALL, BURSTS, [-1, 1], False)])
def test_a_lost_tail_may_cost_records_only_if_it_was_that_of_the_last_leader(kind, who, topic, leaders, is_known):
    """Broker 1 leads at first, and loses its tail. It is the last leader of partition 8 in any case."""
    changes = [((topic, partition), {"leader": leader}) for partition, ids in {7: leaders, 8: [-1, 1]}.items() for leader in ids]
    signs = known_faults.Signs("kill_all_and_lose_tail", shortened=1, leaders_before={(topic, 7): 1, (topic, 8): 1}, leader_changes=changes)
    finding = judge.Finding(kind, who, "", ((topic, 7),))
    assert_known(finding, signs, is_known, unless={"shortened": 3})
    assert known_faults.recognize(finding, dataclasses.replace(signs, event="kill_all_and_wipe_disk", shortened=None, wiped="node-1")) is None


@pytest.mark.parametrize("fenced_by_java, is_known", [(("node-1",), True), (("node-2",), False), ((), False)])
def test_only_java_may_fence_a_healthy_broker(fenced_by_java, is_known):
    signs = known_faults.Signs("freeze_controller", has_hit_leader=True, fenced_by_java=fenced_by_java)
    assert_known(judge.Finding("healthy broker fenced", "node-1", ""), signs, is_known,
                 unless={"event": "restart", "has_hit_leader": False})


def test_the_long_form_has_each_cluster_application_and_event():
    plans = [plan.Plan(seed) for seed in plan.LONG_SEEDS]
    assert len({(each.is_combined, each.is_dynamic, each.has_tls, each.kafka) for each in plans}) == 16
    assert {name for each in plans for name in each.applications} == set(plan.applications.NAMES)
    events = {name for each in plans for name in itertools.islice(each.events(), plan.LONG_ROUNDS)}
    assert events == {*plan.ROUTINE, *plan.FAULTS, "upgrade", "switch_from_java"}
    assert all(hasattr(Events, name) for name in events)


@pytest.mark.parametrize("is_combined", [False, True])
def test_the_long_form_has_each_outage_and_proxy_in_both_layouts_and_none_under_java(is_combined):
    runs = [list(itertools.islice(each.events(), plan.LONG_ROUNDS)) for each in map(plan.Plan, plan.LONG_SEEDS) if each.is_combined == is_combined]
    assert {*plan.OUTAGES, *plan.PROXY_RESTARTS} <= {name for run in runs for name in run}
    assert not {after for run in runs for name, after in itertools.pairwise(run) if name == "switch_to_java"} & set(plan.OUTAGES)


def test_the_short_seed_has_what_the_faults_of_0_3_0_need():
    chosen = plan.Plan(plan.SHORT_SEED)
    assert chosen.is_combined and "librdkafka-2.1" in chosen.applications and not chosen.begins_with_upgrade
    assert all(name.startswith(("java", "librdkafka")) for name in chosen.applications)
    assert set(itertools.islice(chosen.events(), plan.SHORT_ROUNDS)) == {*plan.OPENING, "cut_power", "freeze_machine"}
