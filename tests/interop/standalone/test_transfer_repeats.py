"""If another voter wins the election of a transfer, `hayward quorum transfer` tries again, but not for ever."""
import threading

import pytest

from tests.harness.processes import wait_until
from tests.harness.recovery_guide import hayward
from tests.harness.relay import LossyQuorum, sender

VOTE = 52


class QuorumWithLostVotes(LossyQuorum):
    """The Vote requests of the node `unheard` do not arrive."""
    unheard = None

    def is_lost(self, request):
        return int.from_bytes(request[:2], "big") == VOTE and sender(request) == self.unheard


@pytest.fixture
def quorum(cluster, jvm):
    made = QuorumWithLostVotes(cluster, jvm, ["hayward"] * 3)
    yield made
    made.close()


def transfer_to_the_unheard_voter(quorum, told):
    quorum.unheard = min(set(quorum.voters) - {told["leader"]})
    return hayward("quorum", "transfer", quorum.unheard, "--bootstrap-controller", quorum.bootstrap, "--timeout-ms", 30000)


def count(quorum, text):
    return sum(node.log().count(text) for node in quorum.nodes.values())


def test_the_voter_leads_after_another_has_won_the_first_election(quorum):
    def transfer(told):
        ended, activations = threading.Event(), count(quorum, "active controller in epoch")

        def let_votes_pass_after_one_election():
            while not ended.wait(0.01):
                if count(quorum, "active controller in epoch") > activations:
                    quorum.unheard = None
        threading.Thread(target=let_votes_pass_after_one_election, daemon=True).start()
        chosen, hand_overs = min(set(quorum.voters) - {told["leader"]}), count(quorum, ": handing over to")
        done = transfer_to_the_unheard_voter(quorum, told)
        ended.set()
        assert done.returncode == 0 and f"{chosen} is the leader" in done.stdout, done
        wait_until(quorum.logs, lambda: count(quorum, ": handing over to") >= hand_overs + 2, 10)
    quorum.repeat_after_election(transfer)


def test_a_voter_that_never_wins_costs_five_elections(quorum):
    def transfer(told):
        hand_overs = count(quorum, ": handing over to")
        done = transfer_to_the_unheard_voter(quorum, told)
        assert done.returncode == 1 and "has won the election, the last of 5" in done.stderr, done
        wait_until(quorum.logs, lambda: count(quorum, ": handing over to") >= hand_overs + 5, 10)
        assert count(quorum, ": handing over to") == hand_overs + 5
    quorum.repeat_after_election(transfer)
