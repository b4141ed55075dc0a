"""Voters are added and removed by Kafka's tools and by Java's controllers, join automatically, and a quorum of
configured voters becomes a dynamic one."""
import re
import shutil

import pytest

from tests.harness.processes import wait_until


@pytest.mark.parametrize("kind", ["hayward", "java"])
def test_kafkas_tool_adds_and_removes_controllers(with_brokers, jvm, kind):
    """Hayward leads the quorum. Kafka's `add-controller` adds a fourth controller of either kind, and Kafka's
    `remove-controller` removes the leader."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True)
    creator = quorum.creator("made")
    creator.create()
    fourth = quorum.join(kind)
    quorum.wait_caught_up(fourth.node_id)
    # Do not ask the fourth controller: a Java controller that has just started claims for a while that the
    # metadata.version is too low for the tools.
    at = ("--bootstrap-controller", ",".join(quorum.address(node) for node in quorum.voters))
    quorum.change_voter(fourth.node_id, lambda: jvm.tool("metadata-quorum", "--command-config", fourth.config, *at, "add-controller"))
    told = quorum.wait_caught_up()
    assert sorted(told["voters"]) == [*quorum.voters, fourth.node_id]
    leader = quorum.leader()

    def remove(check=True):
        return jvm.tool("metadata-quorum", *at, "remove-controller", "--controller-id", leader.node_id,
                        "--controller-directory-id", quorum.directories[leader.node_id], check=check)
    quorum.change_voter(leader.node_id, remove)
    told = wait_until("another leads", lambda: (d := quorum.describe()) and d["leader"] != leader.node_id and d, 60)
    assert sorted(told["voters"]) == sorted({*quorum.voters, fourth.node_id} - {leader.node_id})

    # The tool may ask the removed controller. It answers as soon as it knows the new leader.
    def remove_again(_):
        again = remove(check=False)
        assert again.exit != 0 and "VoterNotFound" in again.out + again.err, again
    quorum.repeat_after_election(remove_again)
    quorum.nodes.pop(leader.node_id).stop()
    creator.create()
    creator.receive_remaining_responses()
    quorum.wait_caught_up()
    quorum.check_logs(creator.acknowledged)


def test_a_controller_with_auto_join_becomes_a_voter(with_brokers):
    """A controller with automatic join becomes a voter. After it has lost its disk, it joins again with a new directory
    id."""
    quorum = with_brokers(["hayward"] * 3, dynamic=True)
    creator = quorum.creator("made")
    creator.create()
    quorum.extra["controller.quorum.auto.join.enable"] = "true"
    fourth = quorum.join("hayward")

    def joined():
        voters = (quorum.describe() or {"voters": {}})["voters"]
        return voters.get(fourth.node_id)
    first = wait_until("it joins", joined, 60)["directory"]
    fourth.stop()
    shutil.rmtree(fourth.data)
    quorum.format(fourth, "--no-initial-controllers")
    quorum.start(fourth.node_id)
    wait_until("it joins anew", lambda: (voter := joined()) and voter["directory"] != first, 60)
    creator.create()
    quorum.wait_caught_up()
    creator.receive_remaining_responses()
    quorum.check_logs(creator.acknowledged)


def haywards(quorum):
    """The addresses of Hayward's controllers, which Kafka's tools can ask at any time. A Java controller that has just
    started claims for a while that the metadata.version is too low for the tools."""
    return ",".join(quorum.address(node) for node, process in quorum.nodes.items() if process.kind == "hayward")


def kraft_version(quorum, jvm):
    """The kraft.version of the quorum, as `kafka-features describe` shows it."""
    out = jvm.tool("features", "--bootstrap-controller", haywards(quorum), "describe").out
    return int(re.search(r"Feature: kraft.version\s.*FinalizedVersionLevel: (\d+)", out).group(1))


def upgrade(quorum, jvm, check=True):
    return jvm.tool("features", "--bootstrap-controller", haywards(quorum), "upgrade", "--feature", "kraft.version=1", check=check)


@pytest.mark.parametrize("kinds", [["hayward"] * 3, ["hayward", "java", "hayward"]], ids=["hayward", "mixed"])
def test_configured_voters_become_dynamic(with_brokers, jvm, kinds):
    """cases.md row 89: The upgrade to kraft.version 1 is refused while a voter is stopped. When all voters run, it
    succeeds, and each node starts again without controller.quorum.voters. Then a fourth voter can be added, which is
    impossible with configured voters."""
    quorum = with_brokers(kinds, dynamic=False)
    creator = quorum.creator("made")
    creator.create()
    assert kraft_version(quorum, jvm) == 0
    silent = quorum.nodes[quorum.voters[1]]
    silent.stop()
    # The leader restarts, so a new epoch begins. The leader of the new epoch does not know which versions the stopped
    # voter supports, so it must refuse the upgrade.
    leader = quorum.leader()
    leader.stop()
    quorum.start(leader.node_id)
    creator.create()
    refused = upgrade(quorum, jvm, check=False)
    assert refused.exit != 0, refused
    assert kraft_version(quorum, jvm) == 0
    quorum.start(silent.node_id)
    quorum.wait_caught_up()
    wait_until(lambda: f"the upgrade passes: {upgrade(quorum, jvm, check=False)}", lambda: upgrade(quorum, jvm, check=False).exit == 0, 60, 1)
    wait_until("kraft.version is 1", lambda: kraft_version(quorum, jvm) == 1, 60, 0.2)
    quorum.turn_dynamic()
    for node in quorum.voters:
        quorum.replace(node, quorum.nodes[node].kind)
        creator.create()
    wait_until("kraft.version is 1", lambda: kraft_version(quorum, jvm) == 1, 60, 0.2)
    fourth = quorum.join("hayward")
    quorum.wait_caught_up(fourth.node_id)
    quorum.change_voter(fourth.node_id, lambda: jvm.tool(
        "metadata-quorum", "--command-config", fourth.config, "--bootstrap-controller", haywards(quorum), "add-controller"))
    assert sorted(quorum.wait_caught_up()["voters"]) == [*quorum.voters, fourth.node_id]
    creator.receive_remaining_responses()
    quorum.check_logs(creator.acknowledged)
