"""Fixtures: three real brokers on one controller for all tests of a module, and quorums with simulated brokers."""
import subprocess

import pytest

from tests.conftest import Cluster
from tests.harness import kafka_jars, model_brokers
from tests.harness.hosts_file import INSIDE, Names
from tests.harness.mixed_releases import VERSIONS
from tests.harness.processes import CLUSTER_ID
from tests.harness.quorum import Quorum
from tests.harness.trio import PATIENT_CONTROLLER, Trio


@pytest.fixture(scope="module")
def trio(tmp_path_factory, jvm):
    """With long leases, because the tests expect exact leaders and ISRs."""
    maker = Cluster(tmp_path_factory.mktemp("trio"), jvm)
    try:
        yield Trio(maker, jvm, maker.hayward(settings=PATIENT_CONTROLLER))
    finally:
        maker.end()


@pytest.fixture(autouse=True)
def all_running(request):
    """After each test, starts the brokers that the test stopped. So the next test finds all brokers running."""
    yield
    if "trio" in request.fixturenames:
        request.getfixturevalue("trio").revive()


@pytest.fixture(params=[(1, "io_uring"), (2, "epoll"), (4, "io_uring")], ids=lambda param: f"{param[0]}-{param[1]}")
def shards(request, monkeypatch):
    """Runs the test once for each pair in `params`: a number of shards, and the back-end that they use. Without this
    fixture, tests use the defaults: one shard for each core, but at most four, and io_uring if it is available."""
    count, backend = request.param
    monkeypatch.setenv("HAYWARD_TEST_SHARDS", str(count))
    monkeypatch.setenv("HAYWARD_TEST_BACKEND", backend)


@pytest.fixture
def tell(record_property):
    """tell(kills=100, ...) reports figures that the test counted. They are printed and written into pytest's report,
    from which tests/long_forms.py makes build/long-forms.md."""
    def tell(**figures):
        print(", ".join(f"{name.replace('_', ' ')} {value}" for name, value in figures.items()))
        for name, value in figures.items():
            record_property(name, value)
    return tell


@pytest.fixture
def with_brokers(cluster, jvm):
    """A function that makes a quorum with two simulated, unfenced brokers."""
    started = []

    def make(kinds, **options):
        quorum = Quorum(cluster, jvm, kinds, **options)
        started.append(model_brokers.ModelBrokers(quorum.addresses, [1, 2], CLUSTER_ID).start_and_wait())
        return quorum
    yield make
    for brokers in started:
        brokers.stop()


@pytest.fixture
def names(tmp_path):
    names = Names(tmp_path)
    tried = subprocess.run([*INSIDE, str(names.file), "getent", "hosts", "localhost"], capture_output=True, text=True)
    if tried.returncode != 0:
        pytest.skip(f"LEFT OUT: no hosts file of one's own here: {tried.stderr.strip()}")
    return names


@pytest.fixture(scope="module")
def fetched():
    for version in VERSIONS.values():
        try:
            kafka_jars.lib(version)
        except kafka_jars.Unavailable as reason:
            pytest.skip(f"LEFT OUT: {reason}")
