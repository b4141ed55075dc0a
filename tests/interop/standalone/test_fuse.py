"""FUSE with direct_io ignores the flag that makes a write durable. Hayward must call fsync there."""
import subprocess
import sys

import pytest

from tests.harness import wire
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, ROOT, wait_until


@pytest.fixture
def disk(tmp_path):
    files, synced, mounted = folders = [tmp_path / name for name in ("files", "synced", "mounted")]
    for folder in folders:
        folder.mkdir()
    with subprocess.Popen([sys.executable, ROOT / "tests/harness/volatile_disk.py", files, synced, mounted]) as server:
        try:
            wait_until("the file system is mounted", lambda: mounted.is_mount() or server.poll() is not None, 60)
            assert mounted.is_mount(), "this test needs the permission to use /dev/fuse"
            yield mounted, synced
        finally:
            server.terminate()


@pytest.mark.parametrize("backend", ["io_uring", "epoll"])
def test_a_topic_is_synced_before_it_is_acknowledged(disk, cluster, backend):
    mounted, synced = disk
    # The long lease keeps the broker unfenced after its last heartbeat.
    controller = cluster.hayward(settings={"log.dirs": mounted, "hayward.io.backend": backend, "broker.session.timeout.ms": 600000})
    ModelBrokers([(controller.host, controller.port)], [1], CLUSTER_ID).start_and_wait().stop()
    for name in (f"topic-{i:02}" for i in range(20)):
        assert wire.created(wire.ask(controller.port, wire.create_topics(name, timeout_ms=60000), 60)) == wire.NONE
        assert any(name.encode() in segment.read_bytes() for segment in synced.glob("*.log"))
    wait_until("the flush mark is synced, too", lambda: list(synced.glob("*flush*")))

    (synced / "broken").touch()
    answer = wire.ask(controller.port, wire.create_topics("lost"), 60)
    assert answer is None or wire.created(answer) != wire.NONE
    controller.wait_for_exit(1)
    assert "Input/output error" in controller.log()
