"""Every rule of docs/alerts.yml with several clusters in one job, with targets that vanish, and with stale figures.

Each situation hits a sick cluster, which has the symptoms of all alerts, and a healthy one. A third cluster is left alone."""
import re
import subprocess

import pytest

from tests.harness.alert_model import (ACTIVE, ALERTS, CLUSTER_ID, DOWN, EVENT_IN_A_GAP, GONE, KAFKA, LAG, NEW_EVENT, NO_NEW_EVENT, RULES, SEEN,
                                       STARTED, VOTERS, YEAR, Target, check, counting, firing, labels_without_meaning)
from tests.harness.processes import ROOT, free_port, wait_until
from tests.harness.prometheus import Prometheus, Scraped
from tests.harness.recovery_guide import FollowingBackup

HIT, SETTLED, END = 17, 23, 34  # in minutes; the slowest alerts need 15, both before and after the hit
CERTIFICATE, LIST = 'listener="A" role="own" subject="CN=a"', 'listener="A" role="trusted" issuer="CN=a"'


def rising(step):
    return step


# alert: (metric, healthy value, sick value)
FIGURES = {
    "OfflinePartitions": (KAFKA + "offlinepartitionscount", 0, 2),
    "BrokersFenced": (KAFKA + "fencedbrokercount", 0, 2),
    "PartitionsBelowMinIsr": ("hayward_below_min_isr_partitions", 0, 2),
    "PartitionsAtMinIsr": ("hayward_at_min_isr_partitions", 0, 2),
    "ForgottenThrottles": ("hayward_forgotten_throttles", 0, 2),
    "FaultyTopicRule": ("hayward_faulty_topic_rules", 0, 2)}
OF_LEADER = {
    "BrokersNotWatched": ("hayward_unwatched_brokers", 0, 2),
    "BrokerStalled": ("hayward_stalled_brokers", 0, 2),
    "MetadataLost": ("hayward_brokers_ahead", 0, 2)}
EVENTS = {
    "BrokerFencedByMistake": ("hayward_mistaken_fences_total", 0, rising),
    "UncleanElection": ("kafka_controller_controllerstats_uncleanleaderelections_total", 0, rising)}
OF_NODE = {
    "TwoMetadataHistories": ("hayward_history_conflict", 0, 1),
    "ControllerDiskSlow": ('hayward_log_sync_seconds_bucket le="0.1"', rising, 0),
    "ControllerDiskHangs": ("hayward_open_write_age_seconds", 0, 9),
    "MetadataDiskAlmostFull": ("hayward_disk_free_bytes", 90, 9),
    "CertificateExpires": (f"hayward_certificate_expiry_timestamp_seconds {CERTIFICATE}", YEAR, 9000),
    "RevocationListExpires": (f"hayward_revocation_list_expiry_timestamp_seconds {LIST}", YEAR, 9000)}
OF_BACKUP = {"BackupBehind": ("hayward_backup_lag_seconds", 0, 99)}
SYMPTOMS = {*FIGURES, *OF_LEADER, *EVENTS, *OF_NODE, *OF_BACKUP}
STANDBY = {"up": 1, ACTIVE: 0, LAG: 400, VOTERS: 3, "hayward_metadata_stale": 0, "hayward_report_age_seconds": 1, "hayward_disk_size_bytes": 100,
           'hayward_log_sync_seconds_bucket le="1"': rising, 'hayward_log_sync_seconds_bucket le="+Inf"': rising, STARTED: -YEAR,
           f"hayward_certificate_start_timestamp_seconds {CERTIFICATE}": -YEAR, f"hayward_revocation_list_start_timestamp_seconds {LIST}": -YEAR}
CUT_OFF = {ACTIVE: 0, LAG: 99000, "hayward_metadata_stale": 1}

# name: (the labels of a node, the cluster id that it tells, the name of its cluster in alerts)
LAYOUTS = {
    "no_labels": lambda name, node: ({}, name, name),
    "strimzi_without_ids": lambda name, node: ({"namespace": "ns", "strimzi_io_cluster": name, "pod": f"{name}-{node}"}, None, f"ns/{name}"),
    "a_job_for_each_node": lambda name, node: ({"job": f"zone-{node}"}, name, name),
    "copied_id_and_an_old_node": lambda name, node: ({"env": name}, None if node == 0 else "id", f"{name}/id"),
    "equal_names_in_namespaces": lambda name, node: ({"namespace": name, "instance": f"c-{node}", "kafka_cluster": "k"}, name, f"{name}/k"),
    "one_chart_twice": lambda name, node: ({"cluster": name, "namespace": "ns", "strimzi_io_cluster": "k", "pod": f"c-{node}"}, name, f"{name}/ns/k"),
}


def values(table, sick=()):
    return {metric: bad if alert in sick else good for alert, (metric, good, bad) in table.items()}


class Model:
    """Three controllers, of which the first leads, a backup and a broker."""

    def __init__(self, name, sick=(), layout="no_labels"):
        self.sick, self.targets = set(sick), []
        # The move of a healthy cluster must not excuse the throttles of another.
        moves = dict.fromkeys(["hayward_moving_mark", "hayward_reassigning_partitions"], int(name == "calm"))
        controller = {**STANDBY, **moves, **values(OF_LEADER), **values({**FIGURES, **EVENTS, **OF_NODE}, sick)}
        for node, metrics in enumerate([controller] * 3 + [{"up": 1, **values(OF_BACKUP, sick)}, {"up": 1, VOTERS: 3}]):
            labels, told, self.name = LAYOUTS[layout](name, node)
            identity = {f'{CLUSTER_ID} ClusterId="{told}"': 1} if told and node < 4 else {}
            self.targets.append(Target({"job": "kafka", "instance": f"{name}-{node}:9404", **labels}, {**metrics, **identity}))
        *self.nodes, self.backup, self.broker = self.targets
        self.elect(0, 0)

    def elect(self, node, minute=HIT):
        self.nodes[node].change(minute, {ACTIVE: 1, LAG: 0, **values(OF_LEADER, self.sick)})

    def wrong(self, table):
        """The opposite of the truth."""
        return values(table, SYMPTOMS - self.sick)

    def pairs(self, alerts):
        return {(alert, self.name) for alert in alerts}

    def move(self, target, minute):
        """The target vanishes, and is back a minute later at another address."""
        target.phases[minute] = GONE
        self.targets.append(Target({**target.labels, "instance": "new-" + target.labels["instance"]}, target.metrics, minute + 1))
        return self.targets[-1]


def lose(state, *targets):
    for target in targets:
        target.phases[HIT] = state


def lose_leader(model, state):
    lose(state, model.nodes[0])
    model.elect(1)


def spoil_leader(model, metrics):
    model.nodes[0].change(HIT, metrics)
    model.elect(1)


def lose_majority(model):
    lose(DOWN, *model.nodes[:2])
    model.nodes[2].change(HIT, {**CUT_OFF, **model.wrong(FIGURES)})


def remove_voter(model):
    lose(GONE, model.nodes[2])
    for node in model.nodes[:2]:
        node.change(HIT, {VOTERS: 2})


def restart_all(model, moves):
    model.elect(2)
    for index, target in enumerate([*model.nodes, model.backup]):
        if moves:
            model.nodes[index:index + 1] = [model.move(target, HIT + index)]
        else:
            target.phases.update({HIT + index: DOWN, HIT + index + 1: target.metrics})
    model.elect(0, HIT + 2)


ALL_LOST = {"NoActiveController", "ControllerDown", "BackupDown"}, {*OF_NODE, *OF_BACKUP, "MetadataLost"}
# name: (what happens, the alerts that begin, the alerts that end because their source is silent)
SITUATIONS = {
    "leader_down": (lambda m: lose_leader(m, DOWN), {"ControllerDown"}, ()),
    "leader_vanished": (lambda m: lose_leader(m, GONE), {"ControllerDown"}, ()),
    "jvm_answers_without_its_controller": (lambda m: lose_leader(m, {"up": 1}), {"ControllerDown"}, ()),
    "only_prometheus_misses_the_leader": (lambda m: lose(DOWN, m.nodes[0]), {"ControllerDown"}, OF_LEADER),
    "leader_cut_off": (lambda m: spoil_leader(m, {**CUT_OFF, **values(OF_LEADER), **m.wrong(FIGURES)}), {"ControllerBehind"}, ()),
    "leader_frozen": (lambda m: spoil_leader(m, {"hayward_report_age_seconds": 99, **m.wrong({**FIGURES, **OF_LEADER})}), {"ControllerStuck"}, ()),
    "majority_down": (lose_majority, {"NoActiveController", "ControllerDown", "ControllerBehind"}, {"MetadataLost"}),
    "all_down": (lambda m: lose(DOWN, *m.targets), *ALL_LOST),
    "all_vanished": (lambda m: lose(GONE, *m.targets), *ALL_LOST),
    "two_leaders": (lambda m: m.elect(1), {"SeveralActiveControllers"}, ()),
    "broker_down": (lambda m: lose(DOWN, m.broker), (), ()),
    "voter_removed": (remove_voter, (), ()),
    "rolling_restart": (lambda m: restart_all(m, moves=False), (), ()),
    "new_addresses": (lambda m: restart_all(m, moves=True), (), ()),
}


def check_situation(folder, situation, layout):
    happen, begin, end = SITUATIONS[situation]
    sick, well, calm = Model("sick", SYMPTOMS, layout), Model("well", (), layout), Model("calm", (), layout)
    happen(sick)
    happen(well)
    before, begun = sick.pairs(SYMPTOMS), sick.pairs(begin) | well.pairs(begin)
    after = before - sick.pairs(end) | begun
    lasting = after & sick.pairs({*FIGURES, *OF_LEADER, *EVENTS})
    if layout == "a_job_for_each_node":  # each job has its own copy of an alert, which waits anew after a restart or an election
        lasting = {pair for pair in lasting if ALERTS[pair[0]].get("for", "30s") == "30s"}
    # The alerts of a restarted node wait anew, and that of an unclean election ends by itself.
    at_end = (before | begun) - sick.pairs({"UncleanElection"} | ({"BrokersNotWatched"} if layout == "a_job_for_each_node" else set()))
    check(folder, sick.targets + well.targets + calm.targets, END, [
        firing(HIT - 1, before), *(firing(minute, lasting, among=lasting) for minute in range(HIT, SETTLED)),
        firing(SETTLED, begun, among=begun), firing(END, after & at_end, among=at_end), firing(END, before | begun, ever=True)])


@pytest.mark.parametrize("situation", SITUATIONS)
def test_clusters_in_one_job(tmp_path, situation):
    check_situation(tmp_path, situation, "no_labels")


@pytest.mark.slow
@pytest.mark.parametrize("situation", SITUATIONS)
@pytest.mark.parametrize("layout", list(LAYOUTS)[1:])
def test_other_layouts(tmp_path, situation, layout):
    check_situation(tmp_path, situation, layout)


def test_a_new_job_and_port_raise_nothing_if_the_targets_have_a_name(tmp_path):
    new = [Target({**node.labels, "kafka_cluster": "k"}, node.at(0), 3 + index) for index, node in enumerate(Model("a").nodes)]
    old = [Target({**node.labels, "job": "jmx", "instance": f"a-{index}:7071"}, node.metrics) for index, node in enumerate(new)]
    for index, node in enumerate(old):
        as_java(node)
        node.phases[3 + index] = GONE
    check(tmp_path, old + new, 10, [firing(10, (), ever=True)])


def test_each_symptom_raises_only_its_own_alert(tmp_path):
    models = [Model(alert, {alert}) for alert in SYMPTOMS]
    check(tmp_path, [target for model in models for target in model.targets], HIT, [firing(HIT, {(each, each) for each in SYMPTOMS}, ever=True)])


@pytest.mark.parametrize("honor_labels", [False, True])
def test_other_labels_of_a_target_change_no_alert(tmp_path, honor_labels):
    """If a metric has the same label, Prometheus renames that to exported_*, or with honor_labels drops the target's."""
    sick = Model("sick", SYMPTOMS)
    models, expected = [sick], sick.pairs(SYMPTOMS) | {("ClusterUnknown", "unknown")}
    for situation in ("leader_vanished", "leader_frozen", "majority_down", "all_down", "two_leaders"):
        happen, begin, _ = SITUATIONS[situation]
        models.append(Model(situation))
        happen(models[-1])
        expected |= models[-1].pairs(begin)
    assert {alert for alert, _ in expected} == set(ALERTS)
    for metrics in (node.phases[0] for node in models[1].nodes):  # these may expire without an alert
        for kind, labels in ("certificate", CERTIFICATE.replace("own", "trusted")), ("revocation_list", LIST.replace("trusted", "unknown")):
            metrics |= {f"hayward_{kind}_start_timestamp_seconds {labels}": -YEAR, f"hayward_{kind}_expiry_timestamp_seconds {labels}": 0}
    targets = [Target({"job": "kafka", "instance": "without-id"}, {"up": 1, ACTIVE: 0}), *(each for model in models for each in model.targets)]
    for index, target in enumerate(targets):
        target.labels |= dict.fromkeys(labels_without_meaning(), f"value-{index}")
        target.honor_labels = honor_labels
    check(tmp_path, targets, SETTLED, [firing(SETTLED, expected, ever=True)])


@pytest.mark.parametrize("alert, labels, summary", [
    ("CertificateExpires", CERTIFICATE, "the certificate CN=a has 2h 25m 0s left. Without a new one, connections to the listener A fail."),
    ("RevocationListExpires", LIST, "the revocation list of CN=a has 2h 25m 0s left.")], ids=["certificate", "list"])
def test_an_alert_names_what_expires_and_not_a_label_of_the_target(tmp_path, alert, labels, summary):
    node, own = Model("a", {alert}).nodes[0], dict(re.findall(r'(\w+)="(.*?)"', labels))
    node.labels |= dict.fromkeys(own, "unknown")
    rest = ALERTS[alert]["annotations"]["summary"].partition(" left.")[2] if "issuer" in own else ""
    check(tmp_path, [node], 5, [], alerts=[{"eval_time": "5m", "alertname": alert, "exp_alerts": [{
        "exp_labels": {**node.labels, **{f"exported_{label}": value for label, value in own.items()}, "hayward_cluster": "a", "severity": "warning"},
        "exp_annotations": {**ALERTS[alert]["annotations"], "summary": f"Cluster a: On a-0:9404, {summary}{rest}"}}]}])


def test_no_rule_is_left_out():
    assert set(ALERTS) == SYMPTOMS.union(*(begin for _, begin, _ in SITUATIONS.values()), {"ClusterUnknown"})
    assert all(rule["annotations"]["summary"].startswith("Cluster {{ $labels.hayward_cluster }}: ") for rule in ALERTS.values())
    served = set(re.findall(r"`(\w+)`", (ROOT / "docs/reference/metrics.md").read_text()))
    modelled = {key.split()[0].removesuffix("_bucket") for target in Model("a").targets for key in target.metrics}
    assert modelled - served == {"up"}
    subprocess.run(["promtool", "check", "rules", RULES], check=True, capture_output=True)


def test_a_new_event_fires_however_it_is_first_seen_and_an_old_one_never(tmp_path):
    counters = [metric for metric, _, _ in EVENTS.values()]
    assert {alert for alert, rule in ALERTS.items() if "_total" in rule["expr"]} == set(EVENTS)
    new = {**NEW_EVENT, **EVENT_IN_A_GAP}
    targets = [counting(name, counters, history) for name, history in {**new, **NO_NEW_EVENT}.items()]
    # Some exporters for Java do not tell when the process has started.
    targets += [counting("bare_new", counters, NEW_EVENT["after_a_long_outage"], tells_start=False),
                *(counting(f"bare_{name}", counters, history, tells_start=False) for name, history in NO_NEW_EVENT.items())]
    dies, restarts = (counting(name, counters, NEW_EVENT["same_count_after_an_outage"]) for name in ("dies", "restarts"))
    dies.phases[SEEN + 1] = DOWN
    restarts.change(SEEN + 1, {STARTED: (SEEN + 1) * 60, **dict.fromkeys(counters, 0)})
    fired = {(alert, name) for alert in EVENTS for name in [*new, "bare_new", "dies", "restarts"]}
    lasting = {pair for pair in fired if pair[0] == "BrokerFencedByMistake"}
    among = [(alert, ".*") for alert in EVENTS]
    check(tmp_path, [*targets, dies, restarts], SEEN + 62, [
        firing(SEEN - 1, (), ever=True, among=among), firing(SEEN, fired, among=among), firing(SEEN + 8, fired, among=among),
        firing(SEEN + 12, lasting, among=among), firing(SEEN + 58, lasting, among=among), firing(SEEN + 62, (), among=among),
        firing(SEEN + 62, fired, ever=True, among=among)])


def without(metrics, *prefixes):
    return {key: value for key, value in metrics.items() if not key.startswith(prefixes)}


def as_java(target):
    target.phases = {since: without(metrics, "hayward_", CLUSTER_ID) for since, metrics in target.phases.items()}


@pytest.mark.parametrize("java, name", [([0], "a"), ([0, 2], "a"), ([0, 1, 2], "kafka")])
def test_java_in_the_quorum(tmp_path, java, name):
    """The last node is cut off and has stale figures. Later, the two others fail."""
    model = Model("a", {"BrokersFenced"})
    model.nodes[2].change(1, {**CUT_OFF, **model.wrong(FIGURES)})
    lose(DOWN, *model.nodes[:2])
    for node in java:
        as_java(model.nodes[node])
    before = {("BrokersFenced", name), ("ControllerBehind", name)}
    after = before | {("ControllerDown", name), ("NoActiveController", name)}
    check(tmp_path, model.nodes, SETTLED, [firing(HIT - 1, before, ever=True), firing(SETTLED, after)])


def test_a_combined_node_with_two_ports_counts_once(tmp_path):
    model = Model("a", {"OfflinePartitions"})
    jvm = Target({"job": "kafka", "instance": "a-0:7071"}, model.nodes[0].at(0))
    as_java(jvm)
    check(tmp_path, [jvm, *model.targets], 5, [firing(5, {("OfflinePartitions", "a")}, ever=True)], alerts=[{
        "eval_time": "5m", "alertname": "OfflinePartitions", "exp_alerts": [{
            "exp_labels": {"job": "kafka", "hayward_cluster": "a", "severity": "critical"},
            "exp_annotations": {"summary": "Cluster a: 2 partitions have no leader: nobody can read or write them.",
                                "runbook": "docs/operating/alerts.md#offlinepartitions"}}]}])


@pytest.mark.parametrize("moves", [False, True])
def test_an_upgrade_that_brings_the_cluster_id_raises_nothing(tmp_path, moves):
    model = Model("a")
    for target in model.targets:
        target.phases[0] = without(target.at(0), CLUSTER_ID)
    restart_all(model, moves)
    check(tmp_path, model.targets, END, [firing(END, (), ever=True)])


def test_clusters_that_nothing_tells_apart_ask_for_a_label(tmp_path):
    a, b = Model("a"), Model("b")
    as_java(a.nodes[0])
    as_java(b.nodes[0])
    labelled = [Target({**target.labels, "kafka_cluster": f"my-{model.name}"}, target.at(0), HIT - 1) for model in (a, b) for target in model.targets]
    lose(GONE, *a.targets, *b.targets)
    check(tmp_path, a.targets + b.targets + labelled, END, [firing(END, {("ClusterUnknown", "unknown")}, ever=True), firing(HIT + 1, ())])


def test_the_missing_controllers_are_named_and_not_an_old_address(tmp_path):
    model = Model("a")
    model.move(model.nodes[1], 1).phases[5] = GONE
    model.nodes[2].phases[9] = GONE
    named = [{"labels": f'{{instance="{instance}"}}', "value": 1} for instance in ("new-a-1:9404", "a-2:9404")]
    check(tmp_path, model.targets, 12, [{"expr": 'group by (instance) (ALERTS{alertstate="firing"})', "eval_time": "12m", "exp_samples": named}])


def test_a_frozen_leader_does_not_count_as_active(tmp_path):
    leader = Model("a").nodes[0]
    leader.change(1, {"hayward_report_age_seconds": 99})
    check(tmp_path, [leader], 3, [firing(3, {("NoActiveController", "a"), ("ControllerStuck", "a")})])


def test_only_vanished_targets_are_forgotten_after_a_day(tmp_path):
    """The steps have four minutes. The pod comes back at another address, but never answers there."""
    def leader(name):
        return Target({"job": "kafka", "instance": name, "pod": name, "kafka_cluster": name}, {"up": 1, ACTIVE: 1})
    down, gone, pod = map(leader, ["down", "gone", "pod"])
    lose(DOWN, down)
    lose(GONE, gone, pod)
    alerts = [(alert, name) for name in ("down", "pod", "gone") for alert in ("NoActiveController", "ControllerDown")]
    check(tmp_path, [down, gone, pod, Target({**pod.labels, "instance": "new"}, DOWN, HIT + 1)], 390,
          [firing(24 * 60, alerts), firing(26 * 60, alerts[:4])], interval="4m")


def test_two_real_clusters_in_one_job(cluster):
    """They have the same node ids, and their targets have the same labels."""
    first, second = Scraped(cluster, "firstClusterOfTheTestA"), Scraped(cluster, "otherClusterOfTheTestA")
    backup_http = free_port()
    backup = FollowingBackup(cluster, second.bootstrap, "--http-listener", f"127.0.0.1:{backup_http}")
    backup.start()
    prometheus = Prometheus(cluster.folder / "prometheus", [*first.http.values(), *second.http.values()], backup_http, {"env": "production"}).start()
    cluster.started.append(prometheus)
    prometheus.wait_for_log("ready to receive web requests")

    def found():
        return {(each["labels"]["alertname"], each["labels"].get("hayward_cluster")) for each in prometheus.ask("alerts")["alerts"]
                if re.search("ActiveController|Down|Unknown", each["labels"]["alertname"])}

    def expect(current, *alerts):
        expected = {(alert, f"production/{second.cluster_id}") for alert in alerts}
        wait_until(lambda: f"{expected}, found {found()}",
                   lambda: len(prometheus.ask("query?query=hayward:controller:current")["result"]) == current and found() == expected, 60, 0.2)

    expect(6)
    wait_until("the backup tells its cluster", lambda: second.cluster_id in str(prometheus.ask("query?query=hayward:backup:info")), 60, 0.2)
    for node in second.voters[:2]:
        second.nodes[node].kill()
    expect(3, "NoActiveController", "ControllerDown")
    second.start(*second.voters[:2])
    expect(6)
    backup.kill()
    expect(6, "BackupDown")
    assert {rule["health"] for group in prometheus.ask("rules")["groups"] for rule in group["rules"]} == {"ok"}
