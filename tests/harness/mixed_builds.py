"""A quorum whose voters run different builds of Hayward."""
import json

from tests.harness import commands, quorum
from tests.harness.topic_writer import TopicWriter


def quorum_of(cluster, jvm, kinds, programs, **options):
    """`programs` has the arguments that start each kind other than "hayward" and Java's."""
    def make(kind, folder, **more):
        node = quorum.make("hayward" if kind in programs else kind, folder, **more)
        if kind in programs:
            node.command = lambda: [*programs[kind], "run", "-c", node.config]
        return node
    return quorum.Quorum(cluster, jvm, kinds, make=make, **options)


def builds_in(voters):
    """What `quorum status` says about each voter."""
    done = commands.run_until(0, "voters", "quorum", "status", "--json", "--controller", voters.bootstrap)
    return [voter["program"] for voter in json.loads(done.stdout)["voters"]]


def let_each_voter_lead(voters, prefix):
    """Leaders are killed for that, while a client creates topics. Returns the topics that were acknowledged."""
    writer, creator = TopicWriter(voters, f"{prefix}-written", 0.2), voters.creator(f"{prefix}-made")
    for node in voters.voters:
        voters.make_lead(node, creator)
        creator.create()
    acknowledged = writer.stop()
    creator.receive_remaining_responses()
    return acknowledged + creator.acknowledged
