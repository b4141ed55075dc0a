"""All brokers start at once and read the log. The controller fences none of them, and stays within the manual's sizing table."""
import pytest

from bench.common import controllers, servers, watch
from tests.harness import processes

BROKERS = 5000 if processes.LONG else 2000


@pytest.mark.parametrize("shards", [1, 2])
def test_a_cold_start_fences_nobody_and_needs_little_memory(cluster, shards):
    controller = cluster.hayward(settings={"hayward.shards": shards})
    controller.client_file = None
    watch.wait_active(controller.port, controller.alive, 120)
    with controllers.Bench(cluster.folder).loading(controller, "--brokers", BROKERS, "--observers", BROKERS, "--first-id", 10_000,
                                                   "--phases", "register,unfence", "--give-up", 200, "--fail-if", "false_fences>0") as load:
        controllers.finish(load, 300)
    assert load.returncode == 0
    assert servers.peak_mb(controller) <= 2 * (20 + 10 * BROKERS / 1000)
