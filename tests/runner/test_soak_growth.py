"""The soak takes a leak for a failure, but not a warm-up or a peak."""
import pytest

from tests.soak.growth import Life

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("mib, files, has_grown", [
    ([10, 30, 50, 50, 50, 50, 50, 50], [40] * 8, False),
    ([10] * 12 + [10, 10, 90, 10], [40] * 12 + [40, 70, 40, 40], False),
    (range(10, 50, 5), [40] * 8, True),
    ([10] * 8, range(40, 88, 6), True)], ids=["warm-up", "peak", "memory", "files"])
def test_only_lasting_growth_counts(mib, files, has_grown):
    assert Life("voter", mib=list(mib), files=list(files)).has_grown() == has_grown
