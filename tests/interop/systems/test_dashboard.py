"""A real Prometheus answers each query of docs/dashboard.json, for two real clusters in one job."""
import json
import math
import re
import urllib.parse

from tests.harness import alert_model, commands, min_isr, scrape
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import ROOT, free_port, wait_until
from tests.harness.prometheus import Prometheus, Scraped
from tests.harness.recovery_guide import FollowingBackup

DASHBOARD = json.loads((ROOT / "docs/dashboard.json").read_text())
QUERIES = {(panel["title"], target["legendFormat"]): target["expr"] for panel in DASHBOARD["panels"] for target in panel.get("targets", ())}
EARLY_FENCES = ("Early fences in the last hour", "fenced early")
AT_MINIMUM, BELOW_MINIMUM = (("Partitions " + level + " their minimum ISR", "partitions") for level in ("at", "below"))


def values(prometheus, quorum, name):
    """The value of each line in the panel, by the port of its target. A figure of the whole cluster has the port 0."""
    query = QUERIES[name].replace("$cluster", f"test/{quorum.cluster_id}")
    result = prometheus.ask(f"query?query={urllib.parse.quote(query)}")["result"]
    found = {int(series["metric"].get("instance", ":0").partition(":")[2]): float(series["value"][1]) for series in result}
    assert len(found) == len(result) and all(bool(port) == ("{{instance}}" in name[1]) for port in found), f"{name}: the legend is ambiguous"
    return {port: value for port, value in found.items() if not math.isnan(value)}


def test_each_panel_shows_the_chosen_cluster_and_no_other(cluster):
    crashing, degraded = Scraped(cluster, "firstClusterOfTheTestA", voters=1), Scraped(cluster, "otherClusterOfTheTestA", voters=1)
    backup_http = free_port()
    FollowingBackup(cluster, crashing.bootstrap, "--http-listener", f"127.0.0.1:{backup_http}").start()
    prometheus = Prometheus(cluster.folder / "prometheus", [*crashing.http.values(), *degraded.http.values()], backup_http, {"env": "test"})
    cluster.started.append(prometheus.start())
    prometheus.wait_for_log("ready to receive web requests")

    def expect(quorum, name, condition):
        wait_until(lambda: f"{name}: {values(prometheus, quorum, name)}", lambda: condition(values(prometheus, quorum, name)), 60, 0.2)

    expect(degraded, EARLY_FENCES, bool)
    for name in QUERIES:
        expect(crashing, name, lambda found: found and set(found) <= {0, backup_http, *crashing.http.values()})
        assert set(values(prometheus, degraded, name)) <= {0, *degraded.http.values()}
    metric, label = re.fullmatch(r"label_values\((\S+), (\w+)\)", DASHBOARD["templating"]["list"][1]["query"]).groups()
    assert prometheus.ask(f"label/{label}/values?match[]={metric}") == [f"test/{crashing.cluster_id}", f"test/{degraded.cluster_id}"]

    crashed = commands.run("load", "--controller", crashing.bootstrap, "--phases", "register,unfence,kill", "--brokers", 3, "--kill", 1, "--crash",
                           "--keep-brokers")
    assert crashed.returncode == 0, crashed
    counted = scrape.metrics(*crashing.http.values())["hayward_early_fences_total"]  # on a stalled machine, the lease can end first
    expect(crashing, EARLY_FENCES, lambda found: found == {0: counted})
    expect(degraded, EARLY_FENCES, lambda found: found == {0: 0})

    node, = degraded.nodes.values()
    survivors, failing = (ModelBrokers(degraded.addresses, ids, degraded.cluster_id).start_and_wait() for ids in ([1, 2], [3]))
    try:
        min_isr.set_minimum(node, min_isr.BROKER, "", 2)
        min_isr.create(node, "orders", [1, 2, 3])
        min_isr.create(node, "pairs", [1, 3], [2, 3])
        failing.stop()
        min_isr.fence(node, failing, 3)
        expect(degraded, AT_MINIMUM, lambda found: found == {0: 1})
        expect(degraded, BELOW_MINIMUM, lambda found: found == {0: 2})
        expect(crashing, BELOW_MINIMUM, lambda found: found == {0: 0})
    finally:
        survivors.stop()
        failing.stop()


def test_a_new_address_hides_no_fence_and_dead_controllers_show_no_figures(tmp_path):
    metrics = {"up": 1, alert_model.ACTIVE: 1, "hayward_early_fences_total": 0, alert_model.KAFKA + "offlinepartitionscount": 0}
    before, after = (alert_model.Target({"job": "kafka", "pod": "controller-0", "instance": since}, metrics, since) for since in (0, 12))
    before.change(5, {"hayward_early_fences_total": 3})
    before.phases[11], after.phases[30] = alert_model.GONE, alert_model.DOWN

    def shows(name, minute, *figures):
        return {"expr": QUERIES[name].replace("$cluster", "kafka"), "eval_time": f"{minute}m",
                "exp_samples": [{"labels": "{}", "value": figure} for figure in figures]}

    offline = ("Offline partitions", "partitions")
    alert_model.check(tmp_path, [before, after], 40, [shows(EARLY_FENCES, 20, 3), shows(offline, 20, 0), shows(offline, 40)])


def test_a_new_fence_counts_however_it_is_first_seen_and_an_old_one_never(tmp_path):
    counters = {name: found[0] for name, query in QUERIES.items() if (found := re.findall(r"\w+_total", query))}
    histories = {**alert_model.NEW_EVENT, **alert_model.NO_NEW_EVENT}
    targets = [alert_model.counting(case, counters.values(), history) for case, history in histories.items()]
    alert_model.check(tmp_path, targets, alert_model.SEEN + 2, [
        {"expr": QUERIES[name].replace("$cluster", case), "eval_time": f"{alert_model.SEEN + 2}m",
         "exp_samples": [{"labels": "{}", "value": int(case in alert_model.NEW_EVENT)}]} for name in counters for case in histories])


def check_that_each_panel_has_data(folder, labels):
    """Prometheus scrapes once a minute. By default, Grafana assumes 15 s, and replaces $__rate_interval by four times that."""
    metrics = {"up": 1, alert_model.KAFKA + "offlinepartitionscount": 0, alert_model.KAFKA + "fencedbrokercount": 0}
    for query in QUERIES.values():
        metrics |= dict.fromkeys(re.findall(r"hayward_\w+", re.sub(r"hayward_(cluster|\w+_bucket)", "", query)), 1)
        metrics |= {f"hayward_{figure}": 1 for figure in re.findall(r'figure="(\w+_\w+)"', query)}
        metrics |= {f'{name} le="{bound}"': lambda step: step for name in re.findall(r"\w+_bucket", query) for bound in ("1", "+Inf")}
    of_backup = {name: value for name, value in metrics.items() if name.startswith("hayward_backup_")}
    controller = {name: value for name, value in metrics.items() if name not in of_backup}
    targets = [alert_model.Target({"job": "kafka", "instance": "controller", **labels}, {**controller, alert_model.ACTIVE: 1}),
               alert_model.Target({"job": "kafka", "instance": "backup", **labels}, {**controller, **of_backup})]
    queries = [query.replace("$cluster", "kafka").replace("$__rate_interval", "1m") for query in QUERIES.values()]
    alert_model.check(folder, targets, 11, [
        {"expr": f"count(({query}) >= 0)", "eval_time": "10m30s", "exp_samples": [{"labels": "{}", "value": 1}]} for query in queries])


def test_each_panel_has_data_if_prometheus_scrapes_once_a_minute(tmp_path):
    check_that_each_panel_has_data(tmp_path, {})


def test_other_labels_of_a_target_empty_no_panel(tmp_path):
    check_that_each_panel_has_data(tmp_path, dict.fromkeys(alert_model.labels_without_meaning(), "other"))
