"""Runs the tests that need a network of their own in separate namespaces, if the machine allows that."""
import os
import pathlib
import subprocess
import sys

import pytest

from tests.harness.machine import AS_ROOT
from tests.harness.processes import HAYWARD, ROOT
from tests.interop.systems.drill.plan import SEEDS

HERE = pathlib.Path(__file__).parent
ALONE = ["unshare", "--map-root-user", "--net", "--mount"]
CHECK_SUPPORT = """ip link add br9 type bridge && ip link add veth9 type veth peer name peer9 && unshare -n true &&
iptables -A INPUT -m statistic --mode random --probability 0.5 -j DROP && tc qdisc add dev veth9 root tbf rate 1mbit burst 5000 latency 9ms &&
mount -t tmpfs none /mnt"""
# The drill makes its own namespaces. In the long form, each seed takes about half an hour.
# As tests of their own, the seeds can run in different runs of it.
PARTS = {"network_partitions": (ALONE, "network_partitions.py"),
         **{f"random_failures-{seed}": (AS_ROOT, f"random_failures.py::test_applications_lose_nothing_and_go_on[{seed}]") for seed in SEEDS}}


@pytest.mark.parametrize("part", [pytest.param(part, marks=pytest.mark.slow if part.startswith("random_failures") else ()) for part in PARTS])
def test_the_tests_in_a_network_namespace_pass(jvm, part, record_property):
    tried = subprocess.run([*ALONE, "sh", "-c", CHECK_SUPPORT], capture_output=True, text=True)
    if tried.returncode != 0:
        pytest.skip(f"LEFT OUT, no network namespaces here: {tried.stderr.strip()}")
    report = HAYWARD.parent / f"pytest-{part}.xml"
    inside, test = PARTS[part]
    done = subprocess.run([*inside, sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--durations=0",
                           f"--junitxml={report}", "-o", "junit_family=xunit1", HERE / test],
                          cwd=ROOT, env=os.environ, capture_output=True, text=True, timeout=9000)
    print(done.stdout)
    record_property("nested_report", str(report))
    assert done.returncode == 0, done.stdout[-8000:] + done.stderr[-2000:]
