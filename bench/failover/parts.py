"""How long a quorum of three cannot commit after it has lost its leader, and how long a real broker needs to find the next one."""
import contextlib
import os
import sys

from bench.common.session import Session
from bench.failover.quorums import Subject
from tests.harness import kafka_jars
from tests.harness.jvm import Jvm

PARTS = {"kill": 10, "stop": 10, "freeze": 20, "unplug": 20}  # with their repeats; a silent leader leaves more to chance
TOPICS_PER_S = 20
IN_NAMESPACE = "HAYWARD_BENCH_NAMESPACE"


def measure(session: Session, names: list[str]) -> None:
    """To drop a node's packets, the run starts again in a network namespace, where each node gets one of its own."""
    def end(subject: Subject) -> None:
        with session.step("all", subject.kind) as part:
            part.note(subject.kind, {"fences": subject.end()})

    if "unplug" in names and IN_NAMESPACE not in os.environ:
        kafka_jars.lib()  # a download needs the machine's own network
        session.bench.folder.rmdir()
        os.execvpe("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv], os.environ | {IN_NAMESPACE: "1"})
    with contextlib.ExitStack() as stack:
        jvm, subjects = Jvm(), {}
        stack.callback(jvm.stop)
        for number, kind in enumerate(dict.fromkeys(session.turns(("hayward", "java"), 1)), 1):
            subjects[kind] = Subject(kind, session.bench.new_folder(kind), jvm, TOPICS_PER_S, number if "unplug" in names else None, 1)
            stack.callback(end, subjects[kind])
        for name in names:
            for kind in session.turns(list(subjects), PARTS[name]):
                with session.step(name, kind) as part:
                    subject = subjects.pop(kind)  # a quorum that does not recover is not measured again
                    part.note(kind, subject.measure(name))
                    subjects[kind] = subject
