"""Brokers with very many partitions. Hayward changes them in slices, Java in one batch. Each partition must get the
same records from both."""
import pytest

from tests.differential import scenarios_slices
from tests.differential.comparison import assert_same, play


def by_partition(records):
    """The records sorted by type and partition. Within a partition they keep the order of the log."""
    return sorted(records, key=lambda r: (r["type"], r["data"].get("topicId", ""), r["data"].get("partitionId", -1)))


@pytest.mark.parametrize("scenario", scenarios_slices.SCENARIOS, ids=lambda s: s.__name__)
def test_each_partition_gets_the_same_records_as_in_java(cluster, host, scenario):
    ours, theirs = play(cluster, host, scenario)
    for side in (ours, theirs):
        records = by_partition(side.records())
        assert sum(r["type"] == "PartitionChangeRecord" for r in records) >= scenarios_slices.MANY / 2
        side.records = lambda records=records: records
    assert_same(ours, theirs, scenario.__name__)
