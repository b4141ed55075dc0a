"""A busy leader may not tell its cluster id in time. A change of the voters must then name none, and not an empty one."""
import contextlib

from tests.harness.commands import run
from tests.harness.relay import LossyQuorum

DESCRIBE_CLUSTER = 60


class QuorumWithoutId(LossyQuorum):
    def is_lost(self, request):
        return int.from_bytes(request[:2], "big") == DESCRIBE_CLUSTER


def test_a_voter_is_removed_and_added_although_the_cluster_id_is_not_known(cluster, jvm):
    with contextlib.closing(QuorumWithoutId(cluster, jvm, ["hayward"] * 3, dynamic=True)) as quorum:
        node = min(set(quorum.voters) - {quorum.wait_caught_up()["leader"]})

        def change(*arguments):
            done = run("quorum", *arguments, "--controller", quorum.bootstrap)
            assert done.returncode == 0 and (node in quorum.wait_caught_up()["voters"]) == (arguments[0] == "add"), done
        quorum.change_voter(node, lambda: change("remove", node))
        quorum.change_voter(node, lambda: change("add", "--wait", "1m", "-c", quorum.nodes[node].config))
