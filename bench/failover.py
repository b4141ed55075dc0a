#!/usr/bin/env python3
"""Measures how long a quorum of three cannot commit after it has lost its leader, with Hayward's controllers and Java's.

    bench/failover.py             50 kills, 20 freezes and 20 orderly stops of each kind of quorum, about 25 minutes
    bench/failover.py --quick     5 kills, 3 freezes and 3 orderly stops
    bench/failover.py --faults unplug --count 8     each node in its own network namespace
    bench/failover.py --real-brokers 3              also the time until all real brokers fetch from the new leader

The quorum has static voters and default timeouts. Three model brokers send heartbeats, and a client creates topics at a
steady rate, through any node that accepts them. Each fault hits the leader at a random moment. The result is the time from
the fault until another node acknowledges a CreateTopics. Then the node is brought back, and the next fault waits until all
three nodes have the whole log.

Faults: kill (SIGKILL), freeze (SIGSTOP), stop (SIGTERM), unplug (all packets of the node are dropped; for this, the run moves
into its own network namespace). After each fault, the next kind of quorum has its turn. A kind is "hayward", "java", or one kind
for each node, such as "hayward+hayward+java".

Writes build/results/failover.{json,md} (or --out). Needs a release build and what the interop tests need.
"""
import argparse
import contextlib
import datetime
import math
import os
import pathlib
import random
import statistics
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bench import controllers, results  # noqa: E402
from tests.harness import islands, model_brokers, processes, quorum  # noqa: E402
from tests.harness import jvm as jvm_module  # noqa: E402
from tests.harness.cluster import Cluster  # noqa: E402

FAULTS = {"kill": "killed (SIGKILL)", "freeze": "frozen (SIGSTOP)", "stop": "stopped (SIGTERM)",
          "unplug": "unplugged (packets dropped)"}
LONG, QUICK = {"kill": 50, "freeze": 20, "stop": 20, "unplug": 20}, {"kill": 5, "freeze": 3, "stop": 3, "unplug": 3}
OWN_NAMESPACE = ["unshare", "--map-root-user", "--net"]
# How long to wait after the quorum has recovered, so that all connections and timers are back to normal before the next fault.
PAUSE_S = 3.0
TIMEOUT_S = 60.0


def make(kind, folder, **options):
    """Like quorum.make(), but Java gets the heap and garbage collector of Kafka's start script."""
    return controllers.BenchJava(folder, **options) if kind == "java" else quorum.make(kind, folder, **options)


class Load(threading.Thread):
    """Creates topics one after the other while `on` is set, at most `rate` per second. Remembers the last acknowledgement:
    its time, and the port of the node that sent it."""

    def __init__(self, creator, rate):
        super().__init__(daemon=True)
        self.creator, self.rate, self.on, self.ended = creator, rate, threading.Event(), False
        self.changed, self.last = threading.Condition(), (0.0, None)

    def run(self):
        while not self.ended:
            self.on.wait(0.2)
            if not self.on.is_set():
                continue
            with contextlib.suppress(TimeoutError):
                _, port = self.creator.create(1.0)
                with self.changed:
                    self.last = (time.monotonic(), port)
                    self.changed.notify_all()
                time.sleep(1 / self.rate)

    def acknowledged_elsewhere(self, port, since_s):
        """Seconds from `since_s` until another port than `port` acknowledged a topic; None after TIMEOUT_S."""
        with self.changed:
            done = self.changed.wait_for(lambda: self.last[1] not in (port, None) and self.last[0] > since_s, TIMEOUT_S)
            return self.last[0] - since_s if done else None


class Subject:
    """One quorum of three with its load. With `net`, each node runs in its own network namespace."""

    def __init__(self, kind, folder, jvm, rate, net=None, real_brokers=0):
        self.kind, self.cluster = kind, Cluster(folder, jvm)
        kinds = kind.split("+") if "+" in kind else [kind] * 3
        self.islands = islands.Islands([quorum.FIRST_ID + i for i in range(3)], net) if net else None
        try:
            hosts = self.islands and self.islands.hosts
            self.quorum = quorum.Quorum(self.cluster, jvm, kinds, make=self.make, hosts=hosts)
            self.brokers = model_brokers.ModelBrokers(self.quorum.addresses, [1, 2, 3], processes.CLUSTER_ID)
            self.brokers.start_and_wait()
            # These brokers get no partitions, so that the new topics do not keep them busy.
            settings = {**self.quorum.quorum_properties, "cordoned.log.dirs": "*"}
            self.real_brokers = {self.cluster.broker(self.quorum, 11 + i, settings=settings).node_id for i in range(real_brokers)}
        except BaseException:
            self.end_processes()
            raise
        self.load = Load(self.quorum.creator("failover"), rate)
        self.load.start()

    def make(self, kind, folder, **options):
        if self.islands:
            node = options["node_id"]
            options.update(host=self.islands.hosts[node], inside=self.islands.inside[node])
        return make(kind, folder, **options)

    def end_processes(self):
        self.cluster.end()
        if self.islands:
            self.islands.end()

    def lose(self, fault, leader):
        if fault == "freeze":
            leader.pause()
        elif fault == "unplug":
            leader.frozen = True  # so that quorum.describe() does not wait for a response from this node
            self.islands.unplug(leader.node_id)
        else:
            leader.kill() if fault == "kill" else leader.signal(15)

    def bring_back(self, fault, lost):
        if fault == "freeze":
            lost.resume()
        elif fault == "unplug":
            self.islands.heal()
            lost.frozen = False
        else:
            if fault == "stop":
                lost.process.wait(60)
            self.quorum.start(lost.node_id)

    def wait_for_real_brokers(self):
        """A leader lists only the observers that have fetched from it in its own epoch."""
        processes.wait_until("all real brokers fetch from the leader",
                             lambda: self.real_brokers <= set((self.quorum.describe() or {}).get("observers", ())), TIMEOUT_S)

    def measure(self, fault):
        """Returns {"ms": time until the next committed write, "from": kind of the old leader, "to": of the new leader}."""
        self.load.on.set()
        self.quorum.wait_caught_up(timeout=120)
        time.sleep(PAUSE_S + random.uniform(0, 0.5))
        lost = self.quorum.leader()
        begun = time.monotonic()
        self.lose(fault, lost)
        took_s = self.load.acknowledged_elsewhere(lost.port, begun)
        assert took_s is not None, f"{self.kind}: no commit within {TIMEOUT_S} s of {fault}: {self.quorum.logs()}"
        found = {}
        if self.real_brokers:
            self.wait_for_real_brokers()
            found["brokers_ms"] = round((time.monotonic() - begun) * 1000, 1)
        self.bring_back(fault, lost)
        new_leader = self.quorum.leader()
        self.load.on.clear()
        return {"ms": round(took_s * 1000, 1), "from": lost.kind, "to": new_leader.kind, **found}

    def end(self):
        self.load.ended = True
        self.load.join()
        self.brokers.stop()
        acknowledged = list(self.load.creator.acknowledged)
        try:
            fenced = quorum.fencings(self.quorum.records(self.quorum.jvm)) if self.real_brokers else []
            return {"acknowledged": len(acknowledged), "offsets_compared": self.quorum.check_logs(acknowledged),
                    "real_brokers_fenced": sum(broker in self.real_brokers for broker in fenced)}
        finally:
            self.end_processes()


def summary(samples):
    ms = sorted(s["ms"] for s in samples)
    found = [s["brokers_ms"] for s in samples if "brokers_ms" in s]
    brokers = {"brokers_median_ms": statistics.median(found), "brokers_most_ms": max(found)} if found else {}
    return {"count": len(ms), "median_ms": statistics.median(ms), "p95_ms": ms[math.ceil(0.95 * len(ms)) - 1],
            "least_ms": ms[0], "most_ms": ms[-1], **brokers}


def markdown(result):
    c = result["conditions"]
    head = (f"Milliseconds from the fault until another node acknowledges a CreateTopics. Three voters on one machine, "
            f"default timeouts, {c['rate']} CreateTopics per second, three model brokers. The kinds of quorums took turns.")
    if c["namespaces"]:
        head += " Each node ran in its own network namespace."
    lines = ["# A quorum loses its leader", "",
             results.paragraph(f"{head} {results.conditions_text('bench/failover.py', c)}"), "",
             "| the leader is | quorum | times | median | shortest | longest |", "|---|---|--:|--:|--:|--:|"]
    for fault in FAULTS:
        for kind, by_fault in result["summary"].items():
            if fault in by_fault:
                s = by_fault[fault]
                lines.append(f"| {FAULTS[fault]} | {kind} | {s['count']} | {s['median_ms']:.0f} | "
                             f"{s['least_ms']:.0f} | {s['most_ms']:.0f} |")
    if c.get("real_brokers"):
        lines += ["", f"Milliseconds from the fault until all {c['real_brokers']} real brokers also fetch from the new leader.", "",
                  "| the leader is | quorum | median | longest |", "|---|---|--:|--:|"]
        lines += [f"| {FAULTS[fault]} | {kind} | {s['brokers_median_ms']:.0f} | {s['brokers_most_ms']:.0f} |"
                  for kind, by_fault in result["summary"].items() for fault, s in by_fault.items()]
        fenced = "; ".join(f"{kind}: {e['real_brokers_fenced']}" for kind, e in result["ends"].items())
        lines += ["", f"Fencings of real brokers: {fenced}."]
    ends = "; ".join(f"{kind}: {e['acknowledged']} topics, {e['offsets_compared']} offsets compared"
                     for kind, e in result["ends"].items())
    lines += ["", results.paragraph("After each run, the logs of the three nodes were equal and had every acknowledged topic: "
                                    + ends + ".")]
    lines += [f"\nFailed: {f}" for f in result["faults"]]
    return "\n".join(lines) + "\n"


def measure(subjects, counts, problems, java_every):
    """Returns {kind: {fault: [sample]}}. A quorum that does not recover is added to `problems` and not measured again. A quorum
    with a Java node is only measured every `java_every`th time, because a JVM needs long to start."""
    samples = {kind: {fault: [] for fault in counts} for kind in subjects}
    remaining = dict(subjects)
    for fault, count in counts.items():
        for number in range(count):
            for kind, subject in list(remaining.items()):
                if "java" in kind and number % java_every:
                    continue
                try:
                    sample = subject.measure(fault)
                except AssertionError as problem:
                    problems.append(f"{kind}, {fault} {number + 1}: {problem}"[:2000])
                    del remaining[kind]
                    continue
                samples[kind][fault].append(sample)
                print(f"{datetime.datetime.now():%H:%M:%S} {fault} {number + 1} of {count}, {kind}: {sample['ms']:.0f} ms "
                      f"({sample['from']} to {sample['to']})", file=sys.stderr, flush=True)
    return samples


def run(options, jvm):
    problems, ends, subjects = [], {}, {}
    counts = {fault: (QUICK if options.quick else LONG)[fault] for fault in options.faults.split(",")}
    if options.count:
        counts = dict.fromkeys(counts, options.count)
    load_before = controllers.load_average()
    with tempfile.TemporaryDirectory(dir=options.folder) as folder:
        try:
            for number, kind in enumerate(options.kinds.split(","), 1):
                net = number if "unplug" in counts else None
                subjects[kind] = Subject(kind, pathlib.Path(folder) / kind, jvm, options.rate, net, options.real_brokers)
            samples = measure(subjects, counts, problems, options.java_every)
        finally:
            for kind, subject in subjects.items():
                try:
                    ends[kind] = subject.end()
                except AssertionError as problem:
                    problems.append(f"{kind}, at the end: {problem}"[:2000])
    conditions = results.conditions(load_before, rate=options.rate, namespaces="unplug" in counts, note=options.note,
                                    real_brokers=options.real_brokers)
    figures = {kind: {fault: summary(s) for fault, s in by_fault.items() if s} for kind, by_fault in samples.items()}
    return {"conditions": conditions, "summary": figures, "ends": ends, "faults": problems, "samples": samples}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="5 kills, 3 freezes, 3 stops")
    parser.add_argument("--count", type=int, help="how often each fault happens")
    parser.add_argument("--java-every", type=int, default=1, metavar="N",
                        help="measure quorums with a Java node only every Nth time")
    parser.add_argument("--kinds", default="hayward,java", help="kinds of quorums; default: %(default)s")
    parser.add_argument("--faults", default="kill,freeze,stop", help=f"some of {','.join(FAULTS)}; default: %(default)s")
    parser.add_argument("--rate", type=int, default=20, help="CreateTopics per second; default: %(default)s")
    parser.add_argument("--real-brokers", type=int, default=0, metavar="N", help="run N Kafka brokers for each quorum")
    parser.add_argument("--folder", help="parent of the controllers' directories; default: the temporary directory")
    results.add_options(parser, "failover")
    options = parser.parse_args()
    if "unplug" in options.faults.split(",") and os.environ.get("HAYWARD_BENCH_NAMESPACE") is None:
        os.environ["HAYWARD_BENCH_NAMESPACE"] = "1"
        os.execvp(OWN_NAMESPACE[0], [*OWN_NAMESPACE, sys.executable, *sys.argv])
    jvm = jvm_module.Jvm()
    try:
        result = run(options, jvm)
    finally:
        jvm.stop()
    results.write(options.out, result, markdown(result))
    return 1 if result["faults"] else 0


if __name__ == "__main__":
    sys.exit(main())
