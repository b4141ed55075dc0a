"""Three real voters and a backup suffer one mishap after the other, and must lose nothing that was acknowledged.

HAYWARD_SEEDS=a,b chooses the seeds, and HAYWARD_SOAK_SECONDS the length. An even seed has a static quorum, and an odd one a dynamic one."""
import os
import pathlib
import random
import time

import pytest

from tests.harness.processes import LONG, wait_until
from tests.soak import checks, mishaps
from tests.soak.deployment import Deployment
from tests.soak.growth import Growth
from tests.soak.plan import ROUND_S, Plan

SECONDS = int(os.environ.get("HAYWARD_SOAK_SECONDS") or (1200 if LONG else ROUND_S))
NEW_SEEDS = ["new0", "new1"]  # the digit is the remainder of the seed, so there is one quorum of each kind
SEEDS = (os.environ.get("HAYWARD_SEEDS") or ",".join(NEW_SEEDS if LONG else ["2", "3"])).split(",")
RETENTION_PATIENCE_S = 300  # a controller applies its retention once a minute, and postpones it while a replica catches up


class Soak:
    def __init__(self, folder: pathlib.Path, plan: Plan) -> None:
        self.plan, self.site, self.growth = plan, Deployment(folder, plan.is_dynamic), Growth()
        self.story: list[str] = []
        self.survived, self.begun = 0, time.monotonic()

    def tell(self, event: object) -> None:
        self.story.append(f"{time.strftime('%H:%M:%S', time.gmtime())} {event}")
        with open(self.site.cluster.folder / "mishaps.log", "a") as log:
            print(self.story[-1], file=log)

    def check(self) -> None:
        self.site.credentials.renew_if_due()
        checks.check_all(self.site)
        for name, process in self.site.processes().items():
            self.growth.sample(name, process.process.pid)

    def wait_for_retention(self) -> None:
        def has_removed_first_segment() -> bool:
            self.site.credentials.renew_if_due()
            return int(self.site.voters[self.plan.elder].segments()[0].stem) > 0
        self.tell(f"wait for the retention of voter {self.plan.elder}")
        wait_until("retention removes a segment", has_removed_first_segment, RETENTION_PATIENCE_S, 0.5)

    def run(self) -> None:
        self.tell(f"start a {'dynamic' if self.plan.is_dynamic else 'static'} quorum")
        self.site.start()
        self.check()
        for number, drawn in enumerate(self.plan.rounds):
            for place, mishap in enumerate(drawn):
                time.sleep(max(0, self.begun + (number + place / len(drawn)) * ROUND_S - time.monotonic()))
                self.tell(mishap)
                mishaps.cause(self.site, mishap)
                self.check()
                self.survived += 1
            if number == 0:
                self.wait_for_retention()
            if time.monotonic() > self.begun + SECONDS:  # on a busy machine, the rounds take longer
                break
        self.tell("recover from the backup")
        mishaps.recover_from_backup(self.site, self.plan.elder)
        self.check()
        self.growth.check()


@pytest.mark.parametrize("name", SEEDS)
def test_nothing_is_lost_in_a_soak(tmp_path, record_property, name):
    seed = 2 * random.randrange(1 << 30) + NEW_SEEDS.index(name) if name in NEW_SEEDS else int(name)
    soak = Soak(tmp_path, Plan(seed, SECONDS))
    try:
        soak.run()
    except Exception as problem:
        raise AssertionError("\n".join([f"HAYWARD_SEEDS={seed} HAYWARD_SOAK_SECONDS={SECONDS} has failed: {problem}",
                                        f"The logs and the disks are in {tmp_path}. The mishaps were (in UTC):", *soak.story])) from problem
    finally:
        soak.site.end()
        figures = {"seed": seed, "mishaps": soak.survived, "topics_created": soak.site.clients.created,
                   "topics_deleted": len(soak.site.clients.deleted), "growth": "; ".join(map(str, soak.growth.longest_lives()))}
        for what, figure in figures.items():
            print(f"{what.replace('_', ' ')}: {figure}")
            record_property(what, figure)
