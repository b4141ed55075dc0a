"""What a seed stands for: a cluster, its applications, and the events of its rounds."""
import dataclasses
import itertools
import os
import random

from tests.harness import applications, kafka_jars
from tests.harness.processes import LONG


def listed(variable):
    return [word for word in os.environ.get(variable, "").split(",") if word]


def draw(deck, chance):
    while True:
        yield from chance.sample(deck, len(deck))


# This seed has combined nodes and an old librdkafka, which the faults of 0.3.0 need. It builds nothing with Go or npm.
SHORT_SEED, SHORT_ROUNDS = 2197, 5
LONG_SEEDS, LONG_ROUNDS = range(16), 32
SEEDS = [int(seed) for seed in listed("HAYWARD_SEEDS")] or (list(LONG_SEEDS) if LONG else [SHORT_SEED])
ROUNDS = int(os.environ.get("HAYWARD_ROUNDS", LONG_ROUNDS if LONG else SHORT_ROUNDS))
APPLICATIONS = 3
# An event's weight is how often it occurs before any is drawn anew. The slow ones are the rare ones.
ROUTINE = {"rolling_restart": 1, "whole_restart": 1, "preferred_election": 3, "restart": 3, "drain": 1, "switch_to_java": 1}
TIMED_FAULTS = {"kill_broker": 3, "kill_controller": 4, "kill_all": 1, "freeze_broker": 2, "freeze_controller": 3,
                "freeze_machine": 1, "unplug": 2, "isolate": 2, "cut_one_way": 2, "lose_packets": 1, "throttle": 1,
                "fill_disk": 1, "cut_power": 3, "wipe_disk": 2, "two_faults": 4}
OUTAGES = ("kill_all_and_wipe_disk", "kill_all_and_lose_tail", "black_out_and_wipe_disk", "black_out_and_lose_tail")
PROXY_RESTARTS = ("restart_proxy", "restart_bypassed_proxy")
FAULTS = (*TIMED_FAULTS, *OUTAGES, *PROXY_RESTARTS)
OPENING = ("rolling_restart", "whole_restart", "preferred_election")


@dataclasses.dataclass(frozen=True)
class Plan:
    """The last bits of the seed choose the kind of cluster, so that any 16 seeds in a row have all kinds."""

    seed: int

    @property
    def is_combined(self):
        return bool(self.seed & 1)

    @property
    def is_dynamic(self):
        return bool(self.seed & 2)

    @property
    def has_tls(self):
        return bool(self.seed & 4)

    @property
    def kafka(self):
        return kafka_jars.OLDEST if self.seed & 8 else kafka_jars.DEFAULT_VERSION

    @property
    def begins_with_upgrade(self):
        """Chosen events without the upgrade would never reach the program under test."""
        return self.seed % 3 == 0 and "upgrade" in (listed("HAYWARD_EVENTS") or ["upgrade"])

    @property
    def applications(self):
        drawn = self.chance("applications").sample(applications.NAMES, APPLICATIONS)
        return sorted(listed("HAYWARD_APPLICATIONS") or drawn)

    def chance(self, purpose):
        """Each round has its own generator, so the timing of one round does not change the choices of the next."""
        return random.Random(f"{self.seed} {purpose}")

    def events(self):
        """The names of methods of Events, without end. One round lies between the switch to Java and the way back.
        Java's controller may lose records in an outage, so outages have a deck of their own, which they share with the proxies."""
        chance = self.chance("events")
        yield from itertools.cycle(listed("HAYWARD_EVENTS"))
        yield from ["upgrade"] if self.begins_with_upgrade else []
        yield from chance.sample(OPENING, len(OPENING))
        deck = [name for name, weight in {**ROUTINE, **TIMED_FAULTS}.items() for _ in range(weight)]
        second_deck = draw((*OUTAGES, *PROXY_RESTARTS), self.chance("second deck"))
        for number, name in enumerate(draw(deck, chance), 1):
            yield name
            if name == "switch_to_java":
                yield from (chance.choice(list(TIMED_FAULTS)), "switch_from_java")
            if number % 4 == 0:
                yield next(second_deck)

    def __str__(self):
        words = ["combined" if self.is_combined else "separate", "dynamic" if self.is_dynamic else "static",
                 "TLS" if self.has_tls else "plain", f"Kafka {self.kafka}", *self.applications]
        return f"seed {self.seed}: {', '.join(words)}"
