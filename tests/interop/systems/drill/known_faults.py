"""Findings that are not the fault of the controller under test. docs/internals/testing.md lists them.

An entry needs a run in which Java's controller has shown it too, and signs that a fault of Hayward's would lack.
"""
import dataclasses

STALLED_READER = ("stalled consumer", "stalled copy")


@dataclasses.dataclass(frozen=True)
class Signs:
    """What else has happened in the round of a finding."""

    event: str
    messages: str  # of the finding's application
    changes: list  # the data of the round's PartitionChangeRecords

    def has_needless_epoch(self):
        """Whether a partition got a new leader epoch and nothing else, which Java's controller never writes."""
        leaders = {}
        for change in self.changes:
            partition = change["topicId"], change["partitionId"]
            if change.keys() == {"topicId", "partitionId", "leader"} and leaders.get(partition) == change["leader"]:
                return True
            leaders[partition] = change.get("leader", leaders.get(partition))
        return False


def librdkafka_validation_loop(finding, signs):
    """Two changes of a leader in a short time make it flood a broker with OffsetForLeaderEpoch (librdkafka's issue 4425)."""
    return finding.who == "librdkafka-2.1" and finding.kind in STALLED_READER and not signs.has_needless_epoch()


def stall_under_the_last_release(finding, signs):
    """The manual tells operators to restart such a consumer after the upgrade from 0.3.0."""
    is_affected = finding.who in ("librdkafka-2.1", "librdkafka-2.3")
    return is_affected and finding.kind in STALLED_READER and signs.event == "upgrade" and signs.has_needless_epoch()


KNOWN = (librdkafka_validation_loop, stall_under_the_last_release)


def recognize(finding, signs):
    """The name of the known fault, or None."""
    return next((is_it.__name__ for is_it in KNOWN if is_it(finding, signs)), None)
