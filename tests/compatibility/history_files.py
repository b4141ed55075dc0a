"""Makes a directory in which retention has moved files to the history. This takes a minute. To add it to a stored format:

    HAYWARD_BUILD=BUILD_OF_THE_RELEASE python3 -m tests.compatibility.history_files format-N
"""
import pathlib
import shutil
import sys
import tempfile

from tests.compatibility.directories import CENTURY_MS, STORED, VOTER_PORTS
from tests.harness import wire
from tests.harness.incidents import create_topics, set_config
from tests.harness.processes import Hayward, wait_until
from tests.harness.single_voter import QUIET, register_broker

SETTINGS = {**QUIET, "internal.metadata.log.segment.bytes": 4000, "metadata.log.max.record.bytes.between.snapshots": 5000,
            "metadata.max.retention.bytes": 1, "hayward.history.ms": CENTURY_MS}
RETENTIONS = [str(value) for value in range(1000, 1120)]


def store(folder, scratch):
    node = Hayward(scratch, port=VOTER_PORTS[3000], settings=SETTINGS)
    node.format()
    try:
        node.start().wait_ready()
        register_broker((node.host, node.port))
        for request in (create_topics([0]), *(set_config([0], value) for value in RETENTIONS)):
            wire.ask(node.port, request, 60)
        wait_until(node.log, lambda: len(list(node.metadata_log.glob("*.history"))) > 2, 180, 1)
        node.stop()
    finally:
        node.kill()
    shutil.copytree(node.data, folder / "data")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        store(STORED / sys.argv[1] / "archived", pathlib.Path(temporary))
