"""Runs Apache Kafka's own compiled integration tests, unchanged, with Hayward as the controller.

    python3 -m tests.kafka_suite                      the cases in closest.txt
    python3 -m tests.kafka_suite --all                the classes in all.txt
    python3 -m tests.kafka_suite KRaftClusterTest.testControllerFailover

A case counts only if a Hayward process was its active controller. excluded.txt has the methods that cannot run this way.
java/Patches.java explains how Hayward gets into the tests."""
import argparse
import concurrent.futures
import pathlib
import queue
import shutil
import signal
import sys

from tests.harness.processes import HAYWARD

from . import classpath, results
from .launcher import Launcher

TRIES = 3
HERE = pathlib.Path(__file__).parent
OUTPUT = HAYWARD.parent.resolve() / "kafka-suite"
# One case of each of Kafka's two test kits. They must fail if the controller does not run.
# The first kit then deletes its directories, and a broker that is still starting ends the JVM. So its case has no broker.
CONTROL = ("KRaftClusterTest.testSnapshotCount", "DeleteTopicsRequestTest.testTopicDeletionClusterHasOfflinePartitions")


def lines_of(file):
    return [line for line in (HERE / file).read_text().splitlines() if line.strip() and not line.startswith("#")]


CLASSES = {name.rpartition(".")[2]: name for name in lines_of("all.txt")}


def select(names):
    """Turns names of the form Class or Class.method into {full name of the class: methods}. No methods means all."""
    selected = {}
    for name in names:
        short, _, method = name.partition(".")
        if short not in CLASSES:
            sys.exit(f"{short} is not in {HERE / 'all.txt'}")
        selected.setdefault(CLASSES[short], []).extend([method] if method else [])
    return selected


def exclusions():
    """{full name of the class: {method: reason}}"""
    excluded, reason = {name: {} for name in CLASSES.values()}, None
    for line in lines_of("excluded.txt"):
        if line.startswith(" "):
            short, method = line.strip().split(".")
            excluded[CLASSES[short]][method] = reason
        else:
            reason = line
    return excluded


def run_class(launcher, name, methods, record, with_hayward):
    excluded = exclusions()[name] if with_hayward else {}
    done = [case["id"] for case in record.of(name) if case["status"] == "passed"]
    record.add({"begun": name})
    for case in launcher.run(HAYWARD.resolve(), name, methods, excluded, done):
        record.add(case)
        if case["status"] == "failed":
            print(f"FAILED {results.title(case)}: {case['text'][:600]}", flush=True)
    cases = record.of(name)
    faults = [f"it has no method {method}" for method in methods or excluded if all(case["method"] != method for case in cases)]
    kinds = set(map(results.kind, cases))
    if with_hayward and not kinds & {results.PASSED, results.WITHOUT_PLUGIN, results.FAILED} and kinds != {results.EXCLUDED}:
        faults.append("no case had Hayward as its active controller")
    if faults:
        record.add({"class": name, "method": "", "id": f"{name} selection", "name": "the class", "status": "failed", "text": "; ".join(faults)})
    record.add({"finished": name})
    print(f"{name}: {results.counts(record.of(name))}", flush=True)


def run_with_repeats(launcher, name, methods, record, with_hayward):
    """Some of Kafka's tests have races. For example, they ask any broker for a new leader directly after its election. So a
    failed case runs again, unless a process of Hayward has failed in it."""
    for _ in range(TRIES):
        run_class(launcher, name, methods, record, with_hayward)
        failed = [case for case in record.of(name) if case["status"] == "failed"]
        if not failed or any(case.get("crashed") for case in failed):
            return


def run_control(launcher, record):
    """Shows that the tests need Hayward: they get a program that ends immediately in its place."""
    cases = [case for name, methods in select(CONTROL).items() for case in launcher.run(shutil.which("true"), name, methods)]
    refused = [case for case in cases if case["status"] == "failed" and "Hayward did not start" in case["text"]]
    print(f"control: with a program that ends immediately, {len(refused)} of {len(CONTROL)} cases fail for this reason")
    record.add({"begun": "control"})
    if len(refused) != len(CONTROL):
        others = [f"{results.title(case)} {case['status']}: {case['text']}" for case in cases if case not in refused]
        record.add({"class": "control", "method": "", "id": "control", "name": "without Hayward", "status": "failed",
                    "text": "; ".join(others) or "a case did not run"})


def run_classes(launchers, selected, record, with_hayward):
    """Each class runs in the next JVM that is free. Beside a second class, a producer can be too slow to exceed its quota, so the
    tests of quotas run last, and one at a time."""
    free = queue.SimpleQueue()
    for launcher in launchers:
        free.put(launcher)

    def run_one(name):
        launcher = free.get()
        try:
            run_with_repeats(launcher, name, selected[name], record, with_hayward)
        finally:
            free.put(launcher)

    alone = [name for name in selected if name.endswith("QuotaTest")]
    with concurrent.futures.ThreadPoolExecutor(len(launchers)) as threads:
        list(threads.map(run_one, [name for name in selected if name not in alone]))
    for name in alone:
        run_one(name)


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.kafka_suite", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="CLASS[.METHOD]", help="run only these")
    parser.add_argument("--all", action="store_true", help="run all classes of all.txt")
    parser.add_argument("--resume", action="store_true", help="keep the results of the last run, and run what is missing or has failed")
    parser.add_argument("--jvms", type=int, default=1, help="how many classes run at the same time")
    parser.add_argument("--java", action="store_true", help="use Java's own controller, to see whether a case fails with it, too")
    parser.add_argument("--output", type=pathlib.Path, default=OUTPUT, help="the folder for the results and the logs")
    parser.add_argument("--junitxml", type=pathlib.Path, metavar="FILE", help="also write the cases that count to this JUnit report")
    arguments = parser.parse_args()
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # the JVMs get it too, and threads that went on would record their ends as failures
    selected = select(arguments.names or (CLASSES if arguments.all else lines_of("closest.txt")))
    arguments.output.mkdir(parents=True, exist_ok=True)
    file, logs = arguments.output / "results.jsonl", [arguments.output / f"jvm-{number}.log" for number in range(arguments.jvms)]
    for old in () if arguments.resume else (file, *logs):
        old.unlink(missing_ok=True)
    record = results.Results(file)
    complete = record.finished - {case["class"] for case in record.failures()}
    launchers = [Launcher(classpath.prepare(arguments.java), log) for log in logs]
    try:
        run_classes(launchers, {name: methods for name, methods in selected.items() if name not in complete}, record, not arguments.java)
        if not arguments.java and not arguments.names:
            run_control(launchers[0], record)
    finally:
        for launcher in launchers:
            launcher.stop()
    if arguments.junitxml:
        record.write_junit(arguments.junitxml)
    for case in record.repeated():
        print(f"{results.title(case)} passed only after it had failed")
    print(f"Kafka {classpath.VERSION}, {len(record.finished)} classes: {results.counts(record.cases.values())}. The logs are in {arguments.output}.")
    return 1 if record.failures() else 0


if __name__ == "__main__":
    sys.exit(main())
