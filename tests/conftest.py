"""Fixtures for every test that needs real Kafka. If Java or Maven is missing, the tests are skipped with a message."""
import atexit
import json
import os
import pathlib
import random
import signal
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from tests.harness import jvm as jvm_module  # noqa: E402
from tests.harness import children, kafka_jars, processes, stalls  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402

# The longest files are in tests/interop/systems. If a run ended with one of them, the other workers would be idle for minutes.
LAST_FOLDERS = ("tests/interop/kafka/", "tests/runner/", "tests/interop/standalone/")
CPU_BEFORE = pytest.StashKey[float]()
_left_out = []


def pytest_addoption(parser):
    parser.addoption("--shuffle", metavar="SEED", help="run the tests of each file in a random order")
    parser.addoption("--chosen", metavar="FILE", type=pathlib.Path, help="run only the tests in this JSON list of names")
    parser.addoption("--shard", metavar="I/N", default="1/1", help="run only every Nth test, beginning with the Ith")


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers():
    """Most tests with Kafka wait most of the time, so there are more processes than cores."""
    return len(os.sched_getaffinity(0)) + 1


def pytest_collection_modifyitems(config, items):
    """tests/run.py selects tests with --chosen. Tests that pass only in one order would then fail, and --shuffle finds them."""
    if file := config.getoption("--chosen"):
        chosen = set(json.loads(file.read_text()))
        items[:] = [item for item in items if item.nodeid in chosen]
    if not processes.LONG:
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("long")])
        items[:] = [item for item in items if not item.get_closest_marker("long")]
    for item in items:  # The runner reads these properties in the JUnit report.
        item.user_properties += [("may_skip", marker.args[0]) for marker in item.iter_markers("may_skip")]
    items.sort(key=lambda item: [item.nodeid.startswith(folder) for folder in reversed(LAST_FOLDERS)])
    shard, shards = map(int, config.getoption("--shard").split("/"))
    items[:] = items[shard - 1::shards]
    if seed := config.getoption("--shuffle"):
        random.Random(seed).shuffle(items)
        items.sort(key=lambda item: item.path)


def let_children_get_signals():
    """Under nohup or in the background, pytest ignores some signals, and its children would inherit that. They do not inherit a handler."""
    for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):
        if signal.getsignal(number) == signal.SIG_IGN:
            signal.signal(number, lambda *_: None)


def pytest_configure(config):
    if file := config.getoption("--chosen"):  # collecting the other files would only take time
        config.args = sorted({name.partition("::")[0] for name in json.loads(file.read_text())})
    atexit.unregister(children.fail_script)
    let_children_get_signals()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item):
    item.stash[CPU_BEFORE] = children.cpu_seconds()
    return (yield)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Fails the test if a process has ended unasked. Adds the end of each process's log to the report of a failed test."""
    while stalls.excuses:
        item.user_properties.append(("repeated", stalls.excuses.pop(0)))
    if call.when == "teardown":
        item.user_properties.append(("cpu_seconds", f"{children.cpu_seconds() - item.stash[CPU_BEFORE]:.2f}"))
    report = (yield).get_result()
    if ends := children.take_unasked_ends():
        if report.failed:
            report.sections.append(("processes that have ended", ends))
        else:
            report.outcome, report.longrepr = "failed", ends
            vars(report).pop("wasxfail", None)
    if not report.failed:
        return
    clusters = [fixture for fixture in item.funcargs.values() if isinstance(fixture, Cluster)]
    for cluster in clusters:
        for process in cluster.started:
            state = "is running" if process.alive() else "does not run"
            report.sections.append((f"{process.name}, which {state}", process.log()[-3000:]))


@pytest.fixture(scope="module", autouse=True)
def reserved_ports():
    yield
    jvm_module.end_leftover_clients()
    processes.release_ports()


@pytest.fixture(scope="session")
def jvm():
    try:
        jvm = jvm_module.Jvm()
    except kafka_jars.Unavailable as reason:
        _left_out.append(str(reason))
        pytest.skip(f"LEFT OUT, no real Kafka: {reason}")
    yield jvm
    jvm.stop()


@pytest.fixture(scope="module")
def live(tmp_path_factory, jvm):
    """One controller and one running broker, shared by the tests of a module: .controller, .broker_1."""
    maker = Cluster(tmp_path_factory.mktemp("live"), jvm)
    try:
        maker.controller = maker.hayward()
        maker.broker_1 = maker.broker(maker.controller)
        yield maker
    finally:
        maker.end()


@pytest.fixture
def cluster(tmp_path, jvm):
    """Starts processes, and ends all of them at the end of the test."""
    maker = Cluster(tmp_path, jvm)
    yield maker
    maker.end()


def pytest_terminal_summary(terminalreporter):
    if _left_out:
        terminalreporter.section("LEFT OUT: tests with real Apache Kafka")
        terminalreporter.write_line(f"{_left_out[0]}. Nothing was shown about brokers, tools or Java controllers.")
