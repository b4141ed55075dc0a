"""Quotas, SCRAM credentials, ACLs, delegation tokens and the authorizer, side by side with Java's controller."""
import pytest

from tests.differential import scenarios_security
from tests.differential.comparison import assert_same, play

SCENARIOS = scenarios_security.PLAIN + scenarios_security.SECURED


@pytest.mark.parametrize("scenario, settings", SCENARIOS, ids=[scenario.__name__ for scenario, _ in SCENARIOS])
def test_scenarios_give_the_same_responses_and_records_as_in_java(cluster, host, scenario, settings):
    """cases.md row 44."""
    assert_same(*play(cluster, host, scenario, **settings), scenario.__name__)
