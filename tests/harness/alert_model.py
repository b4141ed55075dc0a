"""Targets of Prometheus whose metrics change from minute to minute, and promtool's verdict on what docs/alerts.yml makes of them."""
import json
import subprocess

import yaml

from tests.harness.processes import ROOT

RULES = ROOT / "docs/alerts.yml"
ALERTS = {rule["alert"]: rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"] if "alert" in rule}
KAFKA = "kafka_controller_kafkacontroller_"
ACTIVE, LAG = KAFKA + "activecontrollercount", KAFKA + "lastappliedrecordlagms"
VOTERS, CLUSTER_ID = "kafka_server_raftmetrics_number_of_voters", "kafka_server_controllerserver_clusterid_info"
DOWN, GONE = {"up": 0}, {}


class Target:
    """Metrics are {name: value}. A name can have labels after a space, and a value can be a function of the step."""

    def __init__(self, labels, metrics, since=0):
        self.labels, self.metrics, self.phases = labels, metrics, {0: GONE, since: metrics}

    def change(self, since, metrics):
        self.phases[since] = {**self.at(since), **metrics}

    def at(self, step):
        return self.phases[max(since for since in self.phases if since <= step)]

    def series(self, steps):
        states = [self.at(step) for step in range(steps + 1)]
        for key in sorted(set().union(*states)):
            name, *labels = key.split()
            labels += [f'{label}="{value}"' for label, value in self.labels.items()]
            values = [state.get(key, "stale") for state in states]
            yield {"series": f"{name}{{{','.join(labels)}}}",
                   "values": " ".join(str(value(step) if callable(value) else value) for step, value in enumerate(values))}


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
