"""Hayward and Java's controller accept the same settings for topics with tiered storage."""
from tests.differential.comparison import assert_same, has_error, play
from tests.differential.scenarios_tiered import TIERED, tiered_topics


def test_tiered_topics_are_checked_as_in_java(cluster, host):
    ours, theirs = play(cluster, host, tiered_topics, **TIERED)
    assert_same(ours, theirs, "tiered_topics")
    assert {has_error(answer) for _, answer in theirs.steps[-10:]} == {False, True}
