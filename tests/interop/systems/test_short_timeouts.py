"""Follows the advice of docs/operating/failures.md for dead machines, with real brokers and producers."""
import json
import os
import subprocess
import sys

import pytest

from bench.mishaps.short_timeouts import advised_for
from tests.harness.processes import LONG, ROOT

DEFAULT_REQUEST_TIMEOUT_MS = 30_000


def test_the_settings_of_the_manual_can_be_read():
    assert "request.timeout.ms" in advised_for("Java producer")
    assert "controller.quorum.fetch.timeout.ms" in advised_for("broker")


@pytest.mark.alone
@pytest.mark.skipif(not LONG, reason="LEFT OUT: in the long form only")
def test_with_them_no_producer_waits_for_the_default_timeout(jvm, tmp_path):
    if os.geteuid() != 0:
        pytest.skip("LEFT OUT: the bad days need root")
    subprocess.run([sys.executable, ROOT / "bench/bad_days.py", "--short-timeouts", "--kinds", "hayward", "--out", tmp_path / "days",
                    "--only", "machine-dies-silent,leader-machine-dies"], check=True, timeout=1800)
    outcomes = [kinds["hayward"][0] for kinds in json.loads((tmp_path / "days.json").read_text())["outcomes"].values()]
    assert [(day["healthy_fenced"], day["producer_wait_ms"] < DEFAULT_REQUEST_TIMEOUT_MS) for day in outcomes] == [([], True)] * 2
