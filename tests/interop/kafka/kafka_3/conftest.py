"""The fixtures of the tests with Kafka 3.9."""
import pytest

from tests.harness import kafka_jars
from tests.harness.jvm import Jvm


@pytest.fixture(scope="package")
def old_jvm():
    """Has the tools and the codec of Kafka 3.9."""
    try:
        jvm = Jvm(kafka_jars.OLDEST)
    except kafka_jars.Unavailable as reason:
        pytest.skip(f"LEFT OUT: {reason}")
    yield jvm
    jvm.stop()
