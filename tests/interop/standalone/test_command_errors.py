"""All commands fail in the same way, and none claims that nothing was changed if it cannot know that."""
import json

import pytest

from tests.harness.commands import run
from tests.harness.processes import free_port
from tests.harness.quorum import Quorum


@pytest.mark.parametrize("command", ["status", "status --fail-if-offline", "quorum status", "quorum replication", "quorum remove 1",
                                     "quorum transfer", "explain orders", "history", "backup folder"])
def test_an_error_is_one_line_and_one_object_of_json(command, tmp_path):
    for address, code in ("", 2), (f"127.0.0.1:{free_port()}", 4):
        done = run(*command.split(), "--controller", address, "--timeout-ms", 100, "--json", cwd=tmp_path)
        answer = json.loads(done.stdout)
        assert (done.returncode, answer["done"], done.stderr.splitlines()[-1]) == (code, False, f"hayward: {answer['error']}"), done


def test_a_removal_whose_leader_resigns_has_an_unknown_result(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True)
    leader = quorum.wait_caught_up()["leader"]
    frozen = quorum.nodes[min(set(quorum.voters) - {leader})]
    frozen.pause()  # the remaining two voters need it for a commit
    done = run("quorum", "remove", leader, "--force", "--no-probe", "--controller", quorum.address(leader))
    frozen.resume()
    assert done.returncode == 4 and "may still commit the change" in done.stderr and "nothing was changed" not in done.stderr, done
