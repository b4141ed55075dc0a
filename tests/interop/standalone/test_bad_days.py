"""The bad days count what a mishap has cost, and mark the rows in which Hayward is worse. The mishaps themselves need
eleven JVMs and a quiet machine, so they do not run here."""
import dataclasses
import types
import unittest.mock

import pytest

from bench.bad_days import outcome, parts, report
from bench.bad_days.catalogue import CATALOGUE
from bench.bad_days.cluster import batches_since
from bench.bad_days.outcome import Outcome
from bench.common import results
from bench.common.session import Session
from tests.harness import wire

HARMLESS, REAL = CATALOGUE[:2]


def sample(lost_all=0, lost_1=0, **figures):
    return Outcome(lost={"all": lost_all, "1": lost_1}, **figures)


def cells(mishap, hayward, java):
    return [cell.strip() for cell in report.row(mishap, {"hayward": hayward, "java": java}).split("|")[3:-1]]


def test_a_record_is_lost_if_it_was_acknowledged_during_the_mishap_and_is_not_in_the_topic():
    # Record 0 is older than the mishap, 1 was acknowledged just before it, and 3 never.
    acknowledged = {0: (1000, 5), 1: (9500, 5), 2: (10_000, 5), 4: (10_020, 900)}
    at_risk = outcome.at_risk(acknowledged, begun=10_000)
    assert outcome.count_lost(at_risk, ["1", "2", "4"]) == 0
    assert outcome.count_lost(at_risk, ["2", "2", "3", "4"]) == 1
    assert outcome.count_lost(at_risk, []) == 3


def test_the_longest_wait_includes_a_record_without_an_answer_but_no_earlier_wait():
    acknowledged = {0: (0, 900), 1: (1000, 5), 2: (2000, 300), 4: (4000, 5)}
    assert outcome.longest_wait(acknowledged, interval=1000, begun=1000, ended=3100) == 300
    assert outcome.longest_wait(acknowledged, interval=1000, begun=1000, ended=9000) == 6000


def test_the_metadata_wait_includes_an_outage_that_has_not_ended():
    assert outcome.longest_gap([10, 1100, 1900, 2000], begun=1000, ended=2100) == 800
    assert outcome.longest_gap([10, 1100], begun=1000, ended=9000) == 7900


def test_only_the_fences_of_healthy_brokers_count():
    records = [{"type": "BrokerRegistrationChangeRecord", "data": {"brokerId": broker, "fenced": change}}
               for broker, change in ((1, 1), (2, 1), (2, -1), (2, 1), (3, -1))]
    assert outcome.healthy_fenced(records, healthy={2, 3, 4}) == [2]


def test_the_fence_wait_ends_with_the_first_fence_of_the_last_dead_broker():
    records = [{"type": "BrokerRegistrationChangeRecord", "timestamp": time, "data": {"brokerId": broker, "fenced": change}}
               for time, broker, change in ((1100, 1, 1), (1200, 3, -1), (1400, 2, 1), (8000, 2, 1), (8500, 4, 1))]
    assert outcome.fence_wait(records, {1, 2}, begun=1000, ended=9000) == 400
    assert outcome.fence_wait(records, {1, 3}, begun=1000, ended=9000) == 8000
    assert outcome.fence_wait(records, set(), begun=1000, ended=9000) is None


def test_the_end_of_a_log_begins_with_a_whole_batch():
    batches = [wire.batch_of_one(offset, 1, b"value") for offset in (7, 8, 9)]
    assert batches_since(b"".join(batches), 8) == b"".join(batches[1:])
    assert batches_since(b"".join(batches) + bytes(100), 10) == b""


def test_errors_are_recognized_by_their_level_in_both_logs():
    errors = ["2026-01-01T10:00:00.000 E lost metadata", "10:00:00.001 ERROR Raft failed"]
    others = ["2026-01-01T10:00:00.000 W broker E was fenced", "10:00:00.000 INFO Raft ERROR follows"]
    assert outcome.error_lines("\n".join(others + errors)) == errors


@pytest.mark.parametrize("mishap, hayward, java, is_worse", [
    (REAL, sample(producer_wait_ms=1500), sample(producer_wait_ms=100), False),
    (REAL, sample(producer_wait_ms=1700), sample(producer_wait_ms=100), True),
    (REAL, sample(producer_wait_ms=12_400), sample(producer_wait_ms=10_000), False),
    (REAL, sample(metadata_wait_ms=12_600), sample(metadata_wait_ms=10_000), True),
    (REAL, sample(fence_wait_ms=9000), sample(fence_wait_ms=8000), False),
    (REAL, sample(fence_wait_ms=30_000), sample(fence_wait_ms=9000), True),
    (REAL, sample(lost_all=1), sample(), True),
    (REAL, sample(lost_1=4), sample(lost_1=1), False),
    (REAL, sample(lost_1=5), sample(lost_1=1), True),
    (next(each for each in CATALOGUE if not each.has_fixed_length), sample(lost_1=67), sample(lost_1=33), False),
    (REAL, sample(healthy_fenced=[1]), sample(), True),
    (REAL, sample(elections=2, errors=["x"]), sample(elections=1), False),
    (HARMLESS, sample(elections=1), sample(), True),
    (HARMLESS, sample(errors=["x"]), sample(), True),
    (HARMLESS, sample(), sample(producer_wait_ms=9000, lost_1=9, healthy_fenced=[1], elections=1), False),
    (REAL, sample(recovered=False), sample(), True),
    (REAL, sample(), sample(recovered=False), False),
])
def test_the_rule_for_worse(mishap, hayward, java, is_worse):
    assert ("worse" in cells(mishap, [hayward], [java])[-1]) == is_worse


def test_a_row_has_the_median_wait_and_the_highest_count():
    hayward = [sample(producer_wait_ms=100), sample(producer_wait_ms=9000, healthy_fenced=[1, 2]), sample(producer_wait_ms=300)]
    assert cells(REAL, hayward, [sample(producer_wait_ms=9000, metadata_wait_ms=200, elections=1)]) == [
        "- / -", "0.3 / 9.0", "0.0 / 0.2", "0 / 0", "0 / 0", "**2** / 0", "0 / 1", "0 / 0", "**worse**"]


def test_only_the_table_of_real_mishaps_has_the_fence_wait():
    real = cells(REAL, [sample(fence_wait_ms=200)], [sample(fence_wait_ms=9100)])
    assert (real[0], real[-1]) == ("0.2 / 9.1", "")
    assert len(cells(HARMLESS, [sample()], [sample()])) == len(real) - 1


def test_what_was_not_measured_does_not_look_good():
    assert cells(REAL, [], [sample()])[-2:] == ["? / 0", "incomplete"]
    topics_not_read = cells(REAL, [Outcome()], [sample()])
    assert (topics_not_read[3], topics_not_read[-1]) == ("? / 0", "incomplete")


def test_each_mishap_has_a_row():
    text = report.tables(CATALOGUE, {})
    assert all(text.count(f"(`{mishap.name}`) |") == 1 for mishap in CATALOGUE)


@pytest.fixture
def begin(monkeypatch, tmp_path):
    monkeypatch.setattr(results, "conditions", dict)
    options = dict(benchmark="bad-days", out=tmp_path, logs=tmp_path, set=[], threads=1, baseline=None, repeats=None, short_timeouts=False)
    return lambda resume=False: Session(types.SimpleNamespace(**options, resume=resume), tmp_path)


def test_a_resumed_run_takes_the_missing_samples_and_repeats_only_the_rows_that_differ(begin):
    def due(kind, number):
        return [mishap for mishap in CATALOGUE[:3] if parts.is_due(resumed, mishap, kind, number)]

    first = begin()
    for mishap, kind, wait_ms in ((HARMLESS, "hayward", 100), (HARMLESS, "java", 900),
                                  (REAL, "hayward", 300), (REAL, "java", 9000), (REAL, "hayward", 18_000)):
        with first.step(mishap.name, kind) as part:
            part.note(kind, {"outcome": dataclasses.asdict(sample(producer_wait_ms=wait_ms))})
    resumed = begin(resume=True)
    assert [due("hayward", number) for number in (1, 2, 3)] == [[CATALOGUE[2]], [], [REAL]]
    assert due("java", 2) == [REAL]
    assert f"(`{REAL.name}`) | 2 / 1 |" in report.days(resumed.parts)


def test_a_mishap_that_fails_costs_only_its_cluster(begin, monkeypatch):
    clusters, tried = [], []

    def observation(cluster, cleanup):
        tried.append(cluster.number)
        assert len(tried) != 2
        return unittest.mock.Mock(outcome=sample())

    def start(*arguments):
        clusters.append(unittest.mock.Mock(kind="hayward", number=len(clusters) + 1))
        return clusters[-1]

    monkeypatch.setattr(parts, "RunningCluster", start)
    monkeypatch.setattr(parts, "Observation", observation)
    session = begin()
    parts.run_catalogue("hayward", [dataclasses.replace(mishap, happen=lambda day: None) for mishap in CATALOGUE[:4]], None, session)
    assert tried == [1, 1, 2, 2]
    assert [len(part.problems) for part in session.parts.values()] == [0, 1, 0, 0] and session.has_failed
