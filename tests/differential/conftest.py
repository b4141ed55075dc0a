"""The JVM for Java's side of the comparisons."""
import pytest

from tests.differential.hosted import Host


@pytest.fixture(scope="session")
def host(jvm, tmp_path_factory):
    started = Host(jvm, tmp_path_factory.mktemp("host"))
    yield started
    started.stop()
