"""What a seed chooses for a soak: the kind of quorum, and the mishaps in their order."""
import dataclasses
import math
import random

from tests.harness.quorum import FIRST_ID

VOTERS = (FIRST_ID, FIRST_ID + 1, FIRST_ID + 2)
ROUND_S = 60
LONGEST_OUTAGE_S = 3.0  # more than the default of controller.quorum.fetch.timeout.ms
# The names are those of the functions in mishaps.py.
ENDS_OF_A_VOTER = ("kill", "terminate", "replace", "outrun_backup")
KINDS = (*ENDS_OF_A_VOTER, "freeze", "transfer", "renew", "kill_backup")


@dataclasses.dataclass(frozen=True)
class Mishap:
    """If `leads` is set, the voter is made the leader first. Otherwise it keeps the role that it has."""
    kind: str
    voter: int
    leads: bool
    outage_s: float

    def __str__(self) -> str:
        return f"{self.kind}, voter {self.voter}{' as the leader' if self.leads else ''}, outage {self.outage_s} s"


class Plan:
    """Each round takes a minute, and has each kind of mishap once.

    A leak shows only in a process that lives long, and a controller applies its retention only after a minute. So nothing ends the
    voter `elder` in the first half of the rounds, and only the first of these rounds kills the backup."""

    def __init__(self, seed: int, seconds: float) -> None:
        choices, count = random.Random(seed), math.ceil(seconds / ROUND_S)
        self.is_dynamic = seed % 2 == 1
        self.elder = choices.choice(VOTERS)
        self.rounds = [self.draw_round(choices, spares_elder=number < count / 2, spares_backup=0 < number < count / 2) for number in range(count)]

    def draw_round(self, choices: random.Random, spares_elder: bool, spares_backup: bool) -> list[Mishap]:
        kinds = [kind for kind in KINDS if not (spares_backup and kind == "kill_backup")]
        choices.shuffle(kinds)
        mortal = [voter for voter in VOTERS if not (spares_elder and voter == self.elder)]
        return [Mishap(kind, choices.choice(mortal if kind in ENDS_OF_A_VOTER else VOTERS), choices.random() < 0.5,
                       round(choices.uniform(0, LONGEST_OUTAGE_S), 1)) for kind in kinds]
