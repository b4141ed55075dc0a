"""Sends the same requests to Hayward and to Java's controller. The responses, the error texts and the records must be
the same.

comparison.py lists where Hayward differs on purpose.
"""
import pytest

from tests.differential import records, scenarios, scenarios_partitions, scenarios_restart
from tests.differential.comparison import assert_same, play, state_differences


@pytest.mark.parametrize("scenario", [*scenarios.SCENARIOS, *scenarios_partitions.SCENARIOS, *scenarios_restart.SCENARIOS],
                         ids=lambda s: s.__name__)
def test_scenarios_give_the_same_responses_and_records_as_in_java(cluster, host, scenario):
    ours, theirs = play(cluster, host, scenario)
    assert_same(ours, theirs, scenario.__name__)
    if scenario.__name__ not in records.INTENDED:
        assert not state_differences(ours, theirs, host)
