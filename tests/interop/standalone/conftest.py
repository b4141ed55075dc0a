"""The tests in this folder need only Hayward."""
import os

import pytest


@pytest.fixture(scope="session")
def jvm(request):
    """There is no JVM here, so a test that needs Kafka fails until it is moved to ../kafka."""
    return request.getfixturevalue("jvm") if os.environ.get("HAYWARD_TEST_CONTROLLER") == "java" else None
