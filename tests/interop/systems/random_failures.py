"""The drill in which real applications judge the cluster. Each round is a routine event or a fault. Afterwards, the
cluster must be whole, the applications must go on, and no record may be lost. docs/internals/testing.md explains it.
test_network.py runs this in separate namespaces; pytest does not collect it.

HAYWARD_SEEDS=a,b chooses the runs, and HAYWARD_ROUNDS their length. The effects of a fault depend on real time, so the
same seed does not give the same run. With HAYWARD_TEST_CONTROLLER=java, Java's controller plays the same rounds.
"""
import collections
import contextlib
import dataclasses
import itertools
import json
import time

import pytest

from tests.harness import applications, kafka_jars, last_release
from tests.harness.machine import HAS_DISKS, Machine
from tests.harness.processes import LONG
from tests.harness.watching import Watch
from tests.interop.systems.drill import audit, known_faults
from tests.interop.systems.drill.administrator import Administrator
from tests.interop.systems.drill.events import Events
from tests.interop.systems.drill.plan import FAULTS, ROUNDS, SEEDS, Plan
from tests.interop.systems.drill.site import Site
from tests.interop.systems.drill.traffic import Traffic


@pytest.fixture(scope="module")
def machine():
    """The downloads come first, because no route leads out of the machine."""
    for plan in map(Plan, SEEDS):
        kafka_jars.lib(plan.kafka)
        for name in plan.applications:
            applications.command(name)
        if plan.begins_with_upgrade:
            last_release.files()
    Machine().end()


class Drill:
    def __init__(self, plan, folder, cleanup):
        self.plan, self.site = plan, Site(plan, folder, cleanup)
        self.site.revive()
        self.site.wait_whole()
        self.watch = Watch(folder, "--controller", self.site.controllers, "--command-config", self.site.client_file, "--json")
        cleanup.callback(self.watch.kill)
        self.watch.begin()
        self.administrator = Administrator(self.site, cleanup)
        self.traffic = Traffic(self.site, self.administrator, cleanup)
        self.seen, self.unexplained, self.counts = set(), [], collections.Counter()
        self.messages = dict.fromkeys(plan.applications, "")  # of the last round
        self.restarted = set()  # the ids of brokers, since the last audit
        self.values_of_last_fence, self.last_skipped_markers = range(0), frozenset()
        self.expect_progress()
        self.audited = self.site.led_quorum()["high_watermark"]

    def expect_progress(self):
        stalls, _ = audit.wait_for_progress(self.traffic)
        assert not stalls, f"new applications make no progress: {stalls}; before: {self.unexplained}, {self.traffic.crashes[-3:]}"

    def play(self, number, name):
        begun, since, first_value = time.monotonic(), self.audited, self.traffic.next_value
        log_sizes, old_topics = audit.log_sizes(self.site), len(self.administrator.new_topics)
        leaders = {place: each.leader for place, each in self.site.partitions().items()}
        events = Events(self.site, self.traffic, self.plan.chance(number))
        print(f"{time.strftime('%T')} round {number}: {name}", end="", flush=True)
        events.play(name)
        # A copy would wait for its offsets forever. In other topics, its next transaction ends the hanging one.
        for place in {place for _, place in self.skipped_markers(name, log_sizes) if place[0] == "__consumer_offsets"}:
            self.site.end_hanging_transactions(*place)
            events.story.append(f"hanging transactions ended in {place}")
        whole = time.monotonic()
        self.administrator.expect_success(events.chance)
        stalls, last = audit.wait_for_progress(self.traffic)
        print(f" {', '.join(events.story)}; {len(events.slow)} slow links; whole after {whole - begun:.0f} s; progress "
              f"after {time.monotonic() - whole:.0f} s, last by {', '.join(sorted({each.who for each in last}))}", flush=True)
        self.site.islands.heal()
        self.counts.update({"rounds": 1, name: 1, "unsynced_bytes_lost": events.lost_bytes,
                            "elected_by_hand": events.elected, "records_of_bursts": len(events.burst.acknowledged)})
        findings, self.audited = audit.audit(self.site, self.traffic, since, events.touched | self.restarted, events.burst, events.wiped)
        findings = [each for each in (*self.traffic.crashes, *events.stalls, *stalls, *findings) if each not in self.seen]
        has_fenced = any(broker in events.touched for broker, _ in audit.fences(self.site, since))
        skipped = self.skipped_markers(name, log_sizes)
        signs = known_faults.Signs(name)
        if findings:
            signs = known_faults.Signs(
                name, has_killed_all=events.has_killed_all, has_refused_sequence=audit.has_refused_sequence(log_sizes),
                has_fenced=has_fenced, values_of_last_fence=self.values_of_last_fence,
                has_lacked_replicas=audit.has_lacked_replicas(log_sizes), skipped_markers=skipped | self.last_skipped_markers,
                leaders_before=leaders, leader_changes=audit.leader_changes(self.site, since),
                wiped=events.wiped, shortened=events.shortened, has_hit_leader=events.leader.node_id in events.touched,
                added_replicas=audit.added_replicas(self.site), fenced_by_java=audit.fenced_by_java(self.site, since, log_sizes),
                new_topics=tuple(self.administrator.new_topics[old_topics:]), stalls_during_fault=tuple(events.stalls))
        self.classify(f"round {number}, {name}", findings, signs)
        self.values_of_last_fence = range(first_value, self.traffic.next_value) if name in FAULTS and has_fenced else range(0)
        self.last_skipped_markers = skipped
        self.restart_brokers(events, {each.who for each in findings if each.kind == "offline replicas"})
        for application in {stall.who for stall in stalls}:
            self.traffic.restart(application)
        if stalls:
            self.expect_progress()

    def judge_decisions(self):
        """`hayward watch` has followed the log through all faults. The harm of a difference may not show in this run."""
        code, text = self.watch.end()
        report = json.loads(text)
        print(*report["summary"], *report["decisions"]["reasons"], sep="\n")
        self.counts.update({f"partitions_{verdict}": report["decisions"][verdict] for verdict in ("equal", "deliberate", "not_judged")})
        self.unexplained += [f"hayward watch has ended with {code}: {text[-3000:]}"] if code != 0 else []

    def skipped_markers(self, event, log_sizes):
        return audit.skipped_markers(log_sizes) if known_faults.can_skip_markers(self.plan.kafka, event) else frozenset()

    def restart_brokers(self, events, names):
        """The step of docs/operating/failures.md, "A broker with a new disk"."""
        nodes = [node for node in self.site.brokers if node.name in names]
        self.restarted = {node.node_id for node in nodes}
        for node in nodes:
            events.stop_and_start(node, node.release)
        assert not (nodes and list(audit.find_offline_replicas(self.site))), "a restart has left replicas offline"

    def classify(self, title, findings, signs):
        messages = {name: application.new_messages() for name, application in self.traffic.applications.items()}
        earlier, self.messages = self.messages, messages
        self.seen.update(each for each in findings if each.kind != "offline replicas")  # these are repaired
        groups = collections.defaultdict(list)
        for finding in findings:
            # A record that fails during an audit is found in the next round.
            text = messages.get(finding.who, "") + (earlier[finding.who] if finding.kind == "failed" else "")
            known = known_faults.recognize(finding, dataclasses.replace(signs, messages=text))
            groups[known, finding.kind, finding.who].append(finding)
        self.counts.update({known for known, _, _ in groups if known})
        for (known, _, _), (first, *others) in groups.items():
            text = f"{title}: {first}" + (f", and {len(others)} more" if others else "")
            print(f"    {known or 'FINDING'}: {text}", flush=True)
            self.unexplained += [] if known else [text]


@pytest.mark.parametrize("seed", SEEDS)
def test_applications_lose_nothing_and_go_on(machine, tmp_path, tell, seed):
    assert HAS_DISKS or not LONG, "without loop devices, a power cut and a full disk are mere kills"
    plan = Plan(seed)
    print(f"\n{time.strftime('%T')} {plan}", flush=True)
    with contextlib.ExitStack() as cleanup:
        drill = Drill(plan, tmp_path, cleanup)
        for number, name in enumerate(itertools.islice(plan.events(), ROUNDS), 1):
            drill.play(number, name)
        drill.judge_decisions()
    history = drill.traffic.history
    tell(seed=seed, **drill.counts, acknowledged_records=len(history.acknowledged), failed_records=len(history.failed),
         aborted_transactions=history.aborts, new_topics=len(drill.administrator.new_topics),
         reassignments=drill.administrator.reassignments, findings=len(drill.unexplained))
    assert not drill.unexplained, f"HAYWARD_SEEDS={seed}, {plan}\n" + "\n".join(drill.unexplained)
    assert history.aborts > 0
