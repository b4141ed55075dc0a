"""Runs the tests of real_networks.py and late_brokers.py in a process of their own, because their test bed moves it into new namespaces."""
import pathlib
import subprocess
import sys

import pytest

from tests.harness.machine import AS_ROOT
from tests.harness.processes import HAYWARD, ROOT

CHECK_SUPPORT = """ip link add br9 type bridge && ip link add veth9 type veth peer name peer9 && mount --bind /etc/hosts /etc/hosts &&
iptables -A INPUT -p tcp --syn -j REJECT --reject-with tcp-reset"""


def run_tests_of(name, record_property):
    tried = subprocess.run([*AS_ROOT, "unshare", "--net", "--mount", "sh", "-c", CHECK_SUPPORT], capture_output=True, text=True)
    if tried.returncode != 0:
        pytest.skip(f"LEFT OUT, no network namespaces here: {tried.stderr.strip()}")
    report = HAYWARD.parent / f"pytest-{name}.xml"
    done = subprocess.run([*AS_ROOT, sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--durations=0", f"--junitxml={report}",
                           "-o", "junit_family=xunit1", pathlib.Path(__file__).with_name(f"{name}.py")],
                          cwd=ROOT, capture_output=True, text=True, timeout=9000)
    print(done.stdout)
    record_property("nested_report", str(report))
    assert done.returncode == 0, done.stdout[-8000:] + done.stderr[-2000:]


def test_a_cluster_with_addresses_and_names_of_its_own(jvm, record_property):
    run_tests_of("real_networks", record_property)


@pytest.mark.slow(reason="CI keeps the late broker and the rolls of real_networks.py, and test_who_probes.py")
@pytest.mark.alone
def test_late_brokers_with_each_kind_of_listener(jvm, record_property):
    run_tests_of("late_brokers", record_property)


@pytest.mark.slow
@pytest.mark.alone
def test_the_container_of_the_leading_combined_node_ends(jvm, record_property):
    run_tests_of("ended_containers", record_property)
