"""A real Prometheus with the alerts of docs/alerts.yml and those of Strimzi."""
import json
import re
import subprocess
import urllib.request

from tests.harness.cluster import Cluster
from tests.harness.processes import HAYWARD, ROOT, Process, free_port
from tests.harness.quorum import Quorum

STRIMZI = """groups:
- name: strimzi
  rules:
  - {alert: StrimziActive, expr: 'sum(kafka_controller_kafkacontroller_activecontrollercount) by (strimzi_io_name, namespace) != 1'}
  - {alert: StrimziOffline, expr: 'sum(kafka_controller_kafkacontroller_offlinepartitionscount) by (namespace, pod) > 0'}
"""


class Prometheus(Process):
    """Scrapes one controller, or a list of them, and evaluates the rules twice a second. Alerts fire immediately, without their `for`
    time."""

    is_hayward = False

    def __init__(self, folder, controller, backup=None, labels=None):
        super().__init__("prometheus", folder)
        self.port = free_port()
        ports = controller if isinstance(controller, list) else [controller]
        labels = labels or {"namespace": "kafka", "strimzi_io_name": "controllers", "pod": "controller-0"}
        rules = (ROOT / "docs" / "alerts.yml").read_text()
        (folder / "alerts.yml").write_text(re.sub(r"for: \w+", "for: 0s", rules))
        (folder / "strimzi.yml").write_text(STRIMZI)
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "500ms", "scrape_timeout": "500ms", "evaluation_interval": "500ms"},
            "rule_files": ["alerts.yml", "strimzi.yml"],
            "scrape_configs": [
                {"job_name": "kafka-controller", "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports], "labels": labels}]},
                {"job_name": "hayward-backup", "static_configs": [{"targets": [f"127.0.0.1:{backup}"], "labels": labels}] if backup else []}]}))

    def command(self):
        return ["prometheus", f"--config.file={self.folder}/prometheus.yml", f"--storage.tsdb.path={self.folder}/data",
                f"--web.listen-address=127.0.0.1:{self.port}"]

    def ask(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/api/v1/{path}", timeout=60) as answer:
            return json.load(answer)["data"]

    def targets(self):
        return [(target["health"], target["lastError"]) for target in self.ask("targets")["activeTargets"]]

    def firing(self):
        return {alert["labels"]["alertname"] for alert in self.ask("alerts")["alerts"] if alert["state"] == "firing"}


class Scraped(Quorum):
    """Real controllers with HTTP ports."""

    def __init__(self, cluster, cluster_id, voters=3):
        self.cluster_id, self.http = cluster_id, {}
        maker = Cluster(cluster.folder / cluster_id, None)
        maker.started = cluster.started
        super().__init__(maker, None, ["hayward"] * voters)

    def listeners(self, node):
        return {"hayward.http.listener": f"127.0.0.1:{self.http.setdefault(node, free_port())}"}

    def format(self, process, *flags):
        subprocess.run([HAYWARD, "format", "-t", self.cluster_id, "-c", process.config], check=True, capture_output=True)
