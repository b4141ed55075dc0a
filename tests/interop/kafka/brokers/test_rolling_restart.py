"""Three brokers restart one after the other, and every topic has a replica on each of them, as in most clusters. At
the same time clients create topics, consumer groups and transactions."""
import pytest

from tests.harness.client_work import ClientWork
from tests.harness.trio import REPLICAS_EVERYWHERE, Trio

pytestmark = pytest.mark.slow(reason="CI keeps an orderly restart in test_versions.py")

# Sessions last ten minutes, so the test fails if a new process has to wait for the end of the old session.
CONTROLLER = {"broker.session.timeout.ms": 600000}


def test_everything_can_be_created_while_a_broker_is_away(cluster, jvm):
    """The cluster's first consumer group and first transaction are created while broker 1 is stopped, so the internal
    topics are created then, too."""
    trio = Trio(cluster, jvm, cluster.hayward(settings=CONTROLLER), REPLICAS_EVERYWHERE)
    trio.create([(1, 2, 3)])  # only a broker that leads a partition needs a controlled shutdown
    trio.stop(1)
    with ClientWork(jvm, trio.bootstrap, trio.controller.folder) as work:
        for node, broker in trio.brokers.items():
            if broker.alive():
                trio.stop(node)
            work.wait_for_each_kind()
            trio.start(node)
            work.wait_for_each_kind()
            trio.wait_all_in_sync()
        assert not work.failed(), work.failed()
    refused = [node for node, broker in trio.brokers.items() if "DUPLICATE_BROKER_REGISTRATION" in broker.log()]
    assert not refused, f"brokers {refused} had to wait for the session of the process before them"
