"""How long real applications wait for their changes, and while real brokers crash or restart, with three controllers and default timeouts."""
import contextlib
import functools
import itertools
from collections.abc import Callable

from bench.applications import changes, combined
from bench.applications.lab import Lab
from bench.common.crash_trial import measure_kinds
from bench.common.results import Part
from bench.common.session import Session
from tests.harness.cluster import Cluster


def disturb(partitions: int, heap_gb: int, event: Callable[[Lab, int], None], count: int, session: Session, part: Part, kind: str,
            cluster: Cluster) -> None:
    """With `heap_gb`, only the broker with that heap is disturbed."""
    if session.options.tiny:
        partitions, heap_gb, count = 6, 0, 1
    with contextlib.ExitStack() as cleanup:
        lab = Lab(cluster, cleanup, kind, partitions, session.bench.settings, heap_gb)
        for node in itertools.islice(itertools.cycle([1] if heap_gb else lab.trio.brokers), count):
            event(lab, node)
        for figures in [*lab.samples(), *({"busy_cores": cores} for cores in lab.busy_cores)]:
            part.note(kind, figures)


def disturb_combined(session: Session, part: Part, kind: str, cluster: Cluster) -> None:
    combined.measure(kind, cluster, 1 if session.options.tiny else 3, functools.partial(part.note, kind))


def change(work: Callable[[str, Cluster, changes.Settings, bool, combined.Note], None], session: Session, part: Part, kind: str,
           cluster: Cluster) -> None:
    work(kind, cluster, session.bench.settings if kind == "hayward" else {}, session.options.tiny, functools.partial(part.note, kind))


def change_in(layout: changes.Layout) -> Callable[[Session, Part, str, Cluster], None]:
    return functools.partial(change, functools.partial(changes.measure, layout))


# Each part has its turns, and each turn a new cluster.
PARTS: dict[str, tuple[Callable[[Session, Part, str, Cluster], None], int]] = {
    "crash": (functools.partial(disturb, 1500, 6, Lab.crash, 5), 2),
    "small-crash": (functools.partial(disturb, 6, 0, Lab.crash, 9), 1),
    "restart": (functools.partial(disturb, 300, 0, Lab.restart, 6), 1),
    "combined": (disturb_combined, 1),
    "changes": (change_in(changes.Layout()), 3),
    "changes-busy": (change_in(changes.Layout(is_busy=True)), 1),
    "changes-disk": (change_in(changes.Layout(has_busy_disk=True)), 1),
    "changes-crowd": (change_in(changes.Layout(model_brokers=200)), 1),
    "changes-combined": (change_in(changes.Layout(is_combined=True)), 1),
    "changes-combined-busy": (change_in(changes.Layout(is_combined=True, is_busy=True)), 1),
    "changes-kills": (functools.partial(change, changes.measure_kills), 1)}


def measure(session: Session, names: list[str]) -> None:
    for name in names:
        work, turns = PARTS[name]
        for kind in session.turns(("hayward", "java"), turns):
            with session.step(name, kind) as part:
                measure_kinds([kind], functools.partial(work, session, part))
