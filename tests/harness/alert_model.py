"""Targets of Prometheus whose metrics change from minute to minute, and promtool's verdict on what docs/alerts.yml makes of them."""
import collections
import json
import re
import subprocess

import yaml

from tests.harness.processes import ROOT

RULES = ROOT / "docs/alerts.yml"
ALERTS = {rule["alert"]: rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"] if "alert" in rule}
KAFKA = "kafka_controller_kafkacontroller_"
ACTIVE, LAG = KAFKA + "activecontrollercount", KAFKA + "lastappliedrecordlagms"
VOTERS, CLUSTER_ID = "kafka_server_raftmetrics_number_of_voters", "kafka_server_controllerserver_clusterid_info"
DOWN, GONE = {"up": 0}, {}
STARTED, YEAR = "process_start_time_seconds", 365 * 86400


def labels_without_meaning():
    """The labels that a target may have with any value: common ones, and those that a metric, a rule or a panel uses."""
    queries = " ".join([RULES.read_text(), *re.findall(r'"expr": (.*)', (ROOT / "docs/dashboard.json").read_text())])
    lists = re.findall(r"\b(?:by|without|on|ignoring|group_left) \((.*?)\)", queries)
    names = {*re.findall(r"\w+", " ".join(lists)), *re.findall(r'(\w+)(?:=~?|![=~])\\?"', queries), *re.findall(r'"(\w+)", "', queries),
             *(name for file in ROOT.glob("tools/**/*.cc") for name in re.findall(r'\blabel\("(\w+)"', file.read_text())),
             "node", "type", "service", "container", "endpoint", "zone", "severity", "topic", "partition"}
    # docs/reference/controller.md names the exceptions.
    names -= {"job", "instance", "pod", "cluster", "namespace", "env", "kafka_cluster", "strimzi_io_cluster", "ClusterId", "le"}
    return sorted(name for name in names if not name.startswith(("hayward_", "exported_", "__")))


class Target:
    """Metrics are {name: value}. A name can have labels after a space, and a value can be a function of the step."""

    def __init__(self, labels, metrics, since=0):
        self.labels, self.metrics, self.phases = labels, metrics, {0: GONE, since: metrics}
        self.honor_labels = False

    def change(self, since, metrics):
        self.phases[since] = {**self.at(since), **metrics}

    def at(self, step):
        return self.phases[max(since for since in self.phases if since <= step)]

    def series(self, steps):
        states = [self.at(step) for step in range(steps + 1)]
        for key in sorted(set().union(*states)):
            name, *own = key.split()
            labels = {label: f'"{value}"' for label, value in self.labels.items()}
            for label, value in (each.split("=", 1) for each in own):
                labels[f"exported_{label}" if label in labels and not self.honor_labels else label] = value
            labels = [f"{label}={value}" for label, value in labels.items()]
            values = [state.get(key, "stale") for state in states]
            yield {"series": f"{name}{{{','.join(labels)}}}",
                   "values": " ".join(str(value(step) if callable(value) else value) for step, value in enumerate(values))}


# What Prometheus sees of a counter of events. The controller has run for a year, and restarts at the minute RESTART if `restarts` is set.
# The counter has the value `after` from the minute SEEN on. In the `gap` minutes before that, the scrape has the result `during`.
RESTART, SEEN = 69, 70
History = collections.namedtuple("History", "before gap during restarts after")
NEW_EVENT = {
    "ordinary": History(0, 0, DOWN, False, 1),
    "after_an_outage": History(0, 15, DOWN, True, 1),
    "after_a_long_outage": History(0, 65, DOWN, True, 1),
    "same_count_after_an_outage": History(1, 15, DOWN, True, 1),
    "same_count_after_a_quick_restart": History(1, 0, DOWN, True, 1),
    "lower_count_after_a_long_outage": History(5, 65, DOWN, True, 1),
    "at_a_new_address": History(0, SEEN, GONE, True, 1)}
EVENT_IN_A_GAP = {"while_prometheus_was_away": History(1, 65, GONE, False, 2)}
NO_NEW_EVENT = {
    "new_prometheus_or_new_labels": History(1, SEEN, GONE, False, 1),
    "prometheus_was_away": History(1, 65, GONE, False, 1),
    "scrapes_failed": History(1, 15, DOWN, False, 1),
    "quick_restart": History(1, 0, DOWN, True, 0),
    "restart_after_an_outage": History(1, 65, DOWN, True, 0)}


def counting(name, counters, history, tells_start=True):
    """The only controller of the cluster `name`."""
    def metrics(count, start):
        return {"up": 1, ACTIVE: 1, **dict.fromkeys(counters, count), **({STARTED: start} if tells_start else {})}
    target = Target({"job": "kafka", "instance": name, "kafka_cluster": name}, metrics(history.before, -YEAR))
    target.phases[SEEN - history.gap] = history.during
    target.phases[SEEN] = metrics(history.after, RESTART * 60 if history.restarts else -YEAR)
    return target


def firing(minute, expected, ever=False, among=None):
    """Expects exactly these pairs of an alert and its cluster. With `among`, other pairs do not matter."""
    found = 'ALERTS{alertstate="firing",job!=""}'
    found = f"last_over_time({found}[7d])" if ever else found
    found = f'group by (pair) (label_join({found}, "pair", " ", "alertname", "hayward_cluster"))'
    if among is not None:
        pattern = "|".join(" ".join(pair) for pair in among)
        found = f'label_replace({found}, "among", "yes", "pair", "{pattern}") and on (among) label_replace(vector(1), "among", "yes", "", "")'
    return {"expr": f"group by (pair) ({found})", "eval_time": f"{minute}m",
            "exp_samples": [{"labels": f'{{pair="{alert} {cluster}"}}', "value": 1} for alert, cluster in expected]}


def check(folder, targets, steps, queries, interval="1m", alerts=()):
    test = {"interval": interval, "input_series": [series for target in targets for series in target.series(steps)],
            "promql_expr_test": queries, "alert_rule_test": list(alerts)}
    (folder / "test.yml").write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": interval, "tests": [test],
                                                 "group_eval_order": ["controllers", "backup", "certificates"]}))
    done = subprocess.run(["promtool", "test", "rules", folder / "test.yml"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
