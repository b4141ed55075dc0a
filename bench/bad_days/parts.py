"""Both controllers in a catalogue of mishaps, with real brokers and producers. Needs root for its namespaces and loop devices."""
import contextlib
import dataclasses
import pathlib
import sys
import tempfile
import time

from bench.bad_days import report
from bench.bad_days.catalogue import CATALOGUE, Mishap
from bench.bad_days.cluster import RunningCluster
from bench.bad_days.observation import Observation
from bench.common.session import Session, say
from tests.harness import kafka_jars
from tests.harness.machine import Machine

PARTS = {mishap.name: mishap for mishap in CATALOGUE}
SAMPLES_IF_DIFFERENT = 2


def is_due(session: Session, mishap: Mishap, kind: str, number: int) -> bool:
    """Whether the sample with this number, from 1 on, is wanted and missing. Once a row has differed, it gets all its samples."""
    outcomes = report.outcomes_of(session.part(mishap.name))
    if len(outcomes.get(kind, ())) >= number:
        return False
    return number == 1 or bool(session.options.repeats) or report.differs(mishap, {each: found[:1] for each, found in outcomes.items()})


def observe(mishap: Mishap, cluster: RunningCluster, session: Session, is_last: bool) -> bool:
    """Returns whether the cluster is fit for the next mishap."""
    with session.step(mishap.name, cluster.kind) as part:
        with contextlib.ExitStack() as cleanup:
            day = Observation(cluster, cleanup)
            mishap.happen(day)
            day.finish()
        try:
            day.read_back()
        finally:
            part.note(cluster.kind, {"outcome": dataclasses.asdict(day.outcome) | {"errors": [line[:120] for line in day.outcome.errors]}})
        say(f"{report.summarize([day.outcome])} {day.outcome.remark}")
        assert not day.outcome.lost.get("all"), "expected every record with acks=all, found that some are lost"
        if day.outcome.recovered and not is_last:
            cluster.heal(day.outcome.healthy_fenced)
            return True
    return False


def run_catalogue(kind: str, mishaps: list[Mishap], machine: Machine, session: Session) -> None:
    """Uses one cluster for as long as it heals. If a cluster does not start, this kind is given up."""
    left = list(mishaps)
    while left:
        with contextlib.ExitStack() as cleanup:
            cluster, folder = None, pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
            with session.step(left[0].name, kind):
                cluster = RunningCluster(kind, machine, folder, session.options.logs / time.strftime(f"%H%M%S-{kind}"), cleanup,
                                         session.options.short_timeouts)
            if cluster is None:
                return
            while left and observe(left.pop(0), cluster, session, is_last=not left):
                pass


def measure(session: Session, names: list[str]) -> None:
    kafka_jars.lib()  # a download needs the machine's own network
    try:
        machine = Machine()
    except PermissionError:
        sys.exit("error: the bad days cannot make their own namespaces; run them as root")
    try:
        turns = session.turns(("hayward", "java"), SAMPLES_IF_DIFFERENT)
        for place, kind in enumerate(turns):
            number = turns[:place + 1].count(kind)
            run_catalogue(kind, [PARTS[name] for name in names if is_due(session, PARTS[name], kind, number)], machine, session)
    finally:
        machine.end()
