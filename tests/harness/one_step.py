"""Follows the first section of docs/reference/recovery-details.md, which recovers a quorum with one command on one controller."""
import shutil
from pathlib import Path

from tests.harness.processes import CLUSTER_ID, MetadataReplica, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import at_terminal, commands_of

SECTION = "When the machines are gone"


def take_copy(folder: Path, broker: MetadataReplica) -> Path:
    """Step 2. It is repeated if the running broker renames a file at that moment."""
    copy = folder / "copy"

    def copied() -> bool:
        shutil.rmtree(copy, ignore_errors=True)
        return bool(at_terminal(folder, commands_of(SECTION, 0, COPY=copy, DIRECTORY=broker.data), "").returncode == 0)
    wait_until("the broker's log is copied", copied, 60, 0.2)
    return copy


def run_step(quorum: Quorum, block: int, node: int, copy: Path, options: str = "", code: int = 0) -> str:
    """Runs the line of this block that is for the kind of `quorum`. Returns all that it has printed."""
    script = commands_of(SECTION, block, COPY=copy, CLUSTER_ID=CLUSTER_ID, **{"server.properties": quorum.nodes[node].config})
    line, = (line for line in script.splitlines() if ("# dynamic" if quorum.dynamic else "# static") in line)
    done = at_terminal(quorum.folder, line.partition("#")[0] + options, "yes")
    assert done.returncode == code, done.stdout + done.stderr
    return str(done.stdout + done.stderr)


def recover(quorum: Quorum, copy: Path, options: str = "", code: int = 0) -> str:
    """Step 3, on the first voter."""
    return run_step(quorum, 1, quorum.voters[0], copy, options, code)


def start_all(quorum: Quorum, empty_ones_first: bool = False) -> None:
    """Step 4. Returns when all controllers are voters, and have caught up."""
    first, *others = quorum.voters
    usual = quorum.extra
    if quorum.dynamic:
        quorum.extra = {**usual, "controller.quorum.auto.join.enable": "true"}
    for node in others:
        shutil.rmtree(quorum.nodes[node].data, ignore_errors=True)
        quorum.nodes[node] = quorum.new(node, "hayward")
        run_step(quorum, 2, node, quorum.folder)
    quorum.extra = usual
    if empty_ones_first:
        logged = len(quorum.nodes[others[0]].log())
        quorum.start(*others).nodes[others[0]].wait_for_log("no leader for", since=logged)
        quorum.start(first)
    else:
        quorum.start()
    wait_until(quorum.logs, lambda: sorted(quorum.wait_caught_up()["voters"]) == quorum.voters, 60, 0.2)
