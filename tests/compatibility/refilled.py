"""Makes the directory of a voter that `hayward quorum refill` has filled. To add it to a stored format:

    HAYWARD_BUILD=BUILD_OF_THE_RELEASE python3 -m tests.compatibility.refilled format-N

`refilled/data` is the directory before the voter's next start, with its old log in `replaced.1`. `refilled/state.checkpoint` is a
snapshot of another voter, so it does not depend on the refill."""
import contextlib
import pathlib
import shutil
import sys
import tempfile

from tests.compatibility.directories import MANY_SNAPSHOTS, SETTINGS, STORED, VOTER_PORTS, change_everything, hayward, run_until_snapshot
from tests.harness.jvm import Jvm
from tests.harness.processes import CLUSTER_ID, Hayward, active, wait_until

REFILLED, SECOND, THIRD = VOTER_PORTS


def voter(folder, ports, node, settings, kind=Hayward):
    """A controller of the static quorum whose voters have these ports."""
    quorum = {"controller.quorum.voters": ",".join(f"{each}@127.0.0.1:{port}" for each, port in ports.items()),
              "controller.quorum.bootstrap.servers": ""}
    return kind(folder / str(node), node_id=node, port=ports[node], settings={**settings, **quorum})


@contextlib.contextmanager
def started(*voters):
    try:
        for each in voters:
            hayward("format", "-t", CLUSTER_ID, "-c", each.config, "--ignore-formatted")
            each.start().wait_ready()
        yield
    finally:
        for each in voters:
            each.kill()


def store(folder, scratch, jvm):
    """The leader has the first changes in a snapshot, and the second ones only in its log. The old log lacks the second ones."""
    def voters(settings, *nodes):
        return [voter(scratch, VOTER_PORTS, node, {**settings, "hayward.quorum.fast.failover": "false"}) for node in nodes]

    def leader(candidates):
        return wait_until("a voter leads", lambda: next((each for each in candidates if active(each, jvm)), None))

    def snapshot_of(node, other):
        with started(*voters(SETTINGS, other)):
            return run_until_snapshot(*voters(MANY_SNAPSHOTS, node), jvm)

    refilled, *others = voters(SETTINGS, REFILLED, SECOND, THIRD)
    with started(refilled, *others):
        change_everything(leader([refilled, *others]), jvm, "first", 1)
        refilled.stop()
    snapshot_of(SECOND, THIRD)
    snapshot_of(THIRD, SECOND)
    others = voters(SETTINGS, SECOND, THIRD)
    with started(*others):
        change_everything(leader(others), jvm, "second", 11)
        hayward("quorum", "refill", "-c", refilled.config, "--timeout-ms", 60_000)
    shutil.copytree(refilled.data, folder / "data")
    shutil.copy(snapshot_of(SECOND, THIRD), folder / "state.checkpoint")


if __name__ == "__main__":
    java = Jvm()
    try:
        with tempfile.TemporaryDirectory() as temporary:
            store(STORED / sys.argv[1] / "refilled", pathlib.Path(temporary), java)
    finally:
        java.stop()
