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


@pytest.mark.parametrize("command", ["status --controller", "quorum status --controller", "history --controller",
                                     "replicas status --bootstrap-server"])
def test_an_error_that_several_addresses_have_is_told_once(command):
    closed = sorted(f"127.0.0.1:{free_port()}" for _ in range(3))
    error = run(*command.split(), ",".join(closed), "--timeout-ms", 100).stderr.splitlines()[-1]
    assert error.count("Connection refused") == 1 and all(address in error for address in closed), error
    error = run(*command.split(), "127.0.0.1,127.0.0.2").stderr
    assert error.count("expected host:port") == 1 and "127.0.0.2" in error and "recover" not in error, error


@pytest.mark.parametrize("arguments, flag", [
    ("load --warmup 10", "--warmup"), ("history --name a", "--name"), ("status -phunter", "-p"), ("quorum --controller a:1 status", "--controller"),
    ("quorum transfer --pasword hunter", "--pasword"), ("check --confg=file", "--confg")])
def test_an_unknown_flag_is_named_without_its_value(arguments, flag):
    done = run(*arguments.split())
    assert (done.returncode, done.stderr.splitlines()[0]) == (2, f"expected a known flag, found {flag}"), done


def test_a_removal_whose_leader_resigns_has_an_unknown_result(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, dynamic=True)
    leader = quorum.wait_caught_up()["leader"]
    frozen = quorum.nodes[min(set(quorum.voters) - {leader})]
    frozen.pause()  # the remaining two voters need it for a commit
    done = run("quorum", "remove", leader, "--force", "--no-probe", "--controller", quorum.address(leader))
    frozen.resume()
    assert done.returncode == 4 and "may still commit the change" in done.stderr and "nothing was changed" not in done.stderr, done
