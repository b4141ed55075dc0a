"""Follows the advice of docs/operating/failures.md for dead machines, with real brokers and producers."""
import os

import pytest

from bench.bad_days.short_timeouts import advised_for
from tests.harness import benchmarks

DEFAULT_REQUEST_TIMEOUT_MS = 30_000


def test_the_settings_of_the_manual_can_be_read():
    assert "request.timeout.ms" in advised_for("Java producer")
    assert "controller.quorum.fetch.timeout.ms" in advised_for("broker")


@pytest.mark.alone
@pytest.mark.long
def test_with_them_no_producer_waits_for_the_default_timeout(jvm, tmp_path):
    if os.geteuid() != 0:
        pytest.skip("LEFT OUT: the bad days need root")
    _, parts = benchmarks.run(tmp_path, "bad-days --short-timeouts --kinds hayward --only machine-dies-silent,leader-machine-dies")
    outcomes = [part.values("outcome", "hayward")[0] for part in parts.values()]
    assert [(day["healthy_fenced"], day["producer_wait_ms"] < DEFAULT_REQUEST_TIMEOUT_MS) for day in outcomes] == [([], True)] * 2
