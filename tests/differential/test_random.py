"""Random scripts must give the same responses, records and final metadata on Hayward and on Java's controller.

HAYWARD_SEEDS=a,b,... selects the seeds. HAYWARD_LONG adds new ones. HAYWARD_SHRINK is the number of runs that may be spent to
make a failing script shorter.
"""
import os
import pathlib
import random
import tempfile

import pytest

from tests.conftest import Cluster
from tests.differential.comparison import compare, play, state_differences
from tests.differential.mixed import JavaKeptConfigs, JavaResigned, Mixed
from tests.differential.mixed_everything import MixedEverything
from tests.differential.mixed_partitions import MixedPartitions
from tests.differential.shrink import shrink
from tests.harness.processes import LONG

ATTEMPTS = int(os.environ.get("HAYWARD_SHRINK", 60 if LONG else 8))
STEPS = 200
FIXED = {Mixed: (1, 2, 3), MixedPartitions: (0, 1), MixedEverything: (0, 1)}
CHOSEN = [int(seed) for seed in os.environ.get("HAYWARD_SEEDS", "").split(",") if seed]
# A new seed is drawn in the test, because all workers of pytest must collect the same names.
CASES = [(script, seed) for script, fixed in FIXED.items() for seed in CHOSEN or (*fixed, *["new"] * (15 if LONG else 0))]


def differences(folder, host, script, plan):
    """Plays the plan in new directories. If Java shows a known fault, both sides play it again without that operation."""
    cluster = Cluster(pathlib.Path(tempfile.mkdtemp(dir=folder)), host.jvm)
    try:
        ours, theirs = play(cluster, host, lambda side: script(side, cluster, host).run(plan), **script.SETTINGS)
        assert len(ours.steps) > len(plan) / 2 or len(plan) < STEPS / 2
        return compare(ours, theirs, script.__name__) + state_differences(ours, theirs, host)
    except (JavaResigned, JavaKeptConfigs) as fault:
        assert fault.args[0] in plan
        plan = [step for step in plan if step != fault.args[0]]
    finally:
        cluster.end()
    return differences(folder, host, script, plan)


@pytest.mark.parametrize("script, seed", CASES)
def test_a_random_script_has_the_same_results_as_in_java(tmp_path, host, script, seed):
    seed = random.SystemRandom().randrange(10**9) if seed == "new" else seed
    print(f"HAYWARD_SEEDS={seed}")
    failures = []

    def fails(plan):
        found = differences(tmp_path, host, script, plan)
        if found:
            failures.append(found)
        return found
    plan = script.plan(seed, STEPS)
    if fails(plan):
        print("The first difference of the whole script:", failures[0][0])
        plan = shrink(plan, fails, ATTEMPTS)
        pytest.fail(f"HAYWARD_SEEDS={seed} differs after {len(plan)} operations: {plan}\n" + "\n".join(failures[-1][:2]), pytrace=False)


def test_the_fixed_seeds_use_every_operation():
    for script, seeds in FIXED.items():
        assert {name for seed in seeds for name, _ in script.plan(seed, STEPS)} == script.weights().keys()


def test_shrinking_keeps_only_what_a_failure_needs():
    assert shrink(list(range(200)), lambda plan: {7, 90, 91} <= set(plan), 60) == [7, 90, 91]
