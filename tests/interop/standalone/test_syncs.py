"""Nothing is acknowledged before it is on the disk. The kernel is the witness, so the tests do not depend on system calls.

On ext4 and XFS, Hayward writes and syncs in one operation. test_fuse.py covers the file systems on which it calls fsync.
"""
import concurrent.futures
import contextlib
import ctypes
import itertools
import os
import shutil
import subprocess

import pytest

from tests.harness import wire
from tests.harness.hanging_disk import HangingDisks
from tests.harness.machine import shut_down, unmount
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, listening, wait_until
from tests.harness.quorum import Quorum

pytestmark = pytest.mark.parametrize("backend", ["io_uring", "epoll"])
# The brokers stop their heartbeats, and the controller must write nothing but the topics.
QUIET = {"broker.session.timeout.ms": 600000, "metadata.max.idle.interval.ms": 0}
CACHESTAT = 451


def unwritten_pages(path):
    """The pages of a file that are dirty or on their way to the disk. Needs Linux 6.5, and returns None otherwise."""
    counts = (ctypes.c_uint64 * 5)()
    with open(path, "rb") as file:
        failed = ctypes.CDLL(None).syscall(CACHESTAT, file.fileno(), (ctypes.c_uint64 * 2)(), counts, 0)
    return None if failed else counts[1] + counts[2]


def create(port, name, **options):
    answer = wire.ask(port, wire.create_topics(name, timeout_ms=60000, **options), 90)
    return answer and wire.created(answer)


@pytest.mark.may_skip("cachestat cannot show it here")
def test_no_page_of_the_log_is_unwritten_after_an_acknowledgement(cluster, tmp_path, backend):
    (tmp_path / "sample").write_text("not synced")
    if not unwritten_pages(tmp_path / "sample"):
        pytest.skip("cachestat cannot show it here")
    controller = cluster.hayward(settings={**QUIET, "hayward.io.backend": backend})
    wait_until("the controller has registered itself", lambda: any(b"kraft.version" in file.read_bytes() for file in controller.segments()))
    ModelBrokers([(controller.host, controller.port)], [1], CLUSTER_ID).start_and_wait().stop()
    for name in (f"topic-{i:02}" for i in range(50)):
        assert create(controller.port, name) == wire.NONE
        assert unwritten_pages(controller.segments()[0]) == 0 and name.encode() in controller.segments()[0].read_bytes()


@contextlib.contextmanager
def mounted(image, folder, cluster, may_skip):
    # If another test creates a mount namespace, its copy of this mount keeps the file system and its cache alive. The next
    # mount of the same file would get that file system again, so each mount has a new file.
    os.replace(shutil.copyfile(image, image.with_suffix(".copy")), image)
    done = subprocess.run(["mount", "-o", "loop,commit=600", image, folder], capture_output=True, text=True)
    if done.returncode != 0 and may_skip:
        pytest.skip("cannot mount a loop device")
    assert done.returncode == 0, done.stderr
    try:
        yield
    finally:
        cluster.end()
        unmount(folder)


@pytest.mark.may_skip("cannot mount a loop device")
def test_each_acknowledged_topic_survives_a_power_failure(cluster, tmp_path, backend):
    image, disk, acknowledged, numbers = tmp_path / "image", tmp_path / "disk", [], itertools.count()
    disk.mkdir()
    subprocess.run(["/usr/sbin/mkfs.ext4", "-q", image, "64M"], check=True, capture_output=True)
    controller = cluster.hayward(start=False, format=False, settings={
        **QUIET, "hayward.io.backend": backend, "log.dirs": disk / "log", "internal.metadata.log.segment.bytes": 4096,
        "metadata.log.max.record.bytes.between.snapshots": 10000})

    def create_until_the_end():
        while create(controller.port, name := f"topic-{next(numbers)}") == wire.NONE:
            acknowledged.append(name)

    # The kernel may write data before anyone asks for it. So a failure counts only if it has lost the data that was not synced.
    failures_with_loss = 0
    for life in range(20):
        with mounted(image, disk, cluster, may_skip=life == 0), concurrent.futures.ThreadPoolExecutor(4) as clients:
            try:
                if life == 0:
                    controller.format()
                elif not any(file.stat().st_size for file in disk.glob(f"not-synced-{life - 1}")):
                    failures_with_loss += 1
                controller.start().wait_ready()
                ModelBrokers([(controller.host, controller.port)], [1 + life], CLUSTER_ID).start_and_wait().stop()
                assert [name for name in acknowledged if create(controller.port, name, validate_only=True) != wire.TOPIC_EXISTS] == []
                if failures_with_loss == 3:
                    return
                wanted = len(acknowledged) + 60
                for _ in range(4):
                    clients.submit(create_until_the_end)
                wait_until("topics are created", lambda: len(acknowledged) >= wanted, 120, 0.005)
                (disk / f"not-synced-{life}").write_text("some data")
                before_the_failure = len(acknowledged)
                controller.process.allow(1)  # it stops if it sees a failed write before it is killed
                shut_down(disk)
            finally:
                controller.kill()
        # While ext4 shuts down, it can report the success of a sync that it has dropped. A machine without power reports nothing.
        del acknowledged[before_the_failure:]
        wait_until("the kernel has closed the port", lambda: not listening(controller.port))
    pytest.fail(f"only {failures_with_loss} of the power failures lost data")


@pytest.mark.parametrize("waiting", ["both followers", "the leader and a follower"])
def test_a_quorum_waits_for_the_syncs_of_a_majority(cluster, backend, waiting):
    with HangingDisks(cluster.folder).mount(cluster) as disks, concurrent.futures.ThreadPoolExecutor() as client:
        # With this fetch timeout, the leader keeps its role while the syncs hang.
        quorum = Quorum(cluster, None, ["hayward"] * 3, make=disks.make,
                        settings={**QUIET, "hayward.io.backend": backend, "controller.quorum.fetch.timeout.ms": 60000})
        ModelBrokers(quorum.addresses, [1], CLUSTER_ID).start_and_wait().stop()
        leader = quorum.nodes[quorum.wait_caught_up()["leader"]]
        followers = [node for node in quorum.voters if node != leader.node_id]
        slow = followers if waiting == "both followers" else [leader.node_id, followers[0]]
        disks.hang(f"*/node-300[{slow[0] % 10}{slow[1] % 10}]/*.log")
        try:
            answer = client.submit(create, leader.port, "topic")
            wait_until(quorum.logs, lambda: all(map(disks.has_hung, slow)))
            assert not concurrent.futures.wait([answer], 0.5).done or answer.result() != wire.NONE
        finally:
            disks.hang("")
        answer.result()
        quorum.creator().create()
