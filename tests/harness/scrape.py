"""Reads the HTTP pages of a controller, and the metrics of Java's controllers through Prometheus' JMX exporter."""
import re
import subprocess
import urllib.error
import urllib.request

from tests.harness import kafka_jars
from tests.harness.processes import wait_until

EXPORTER = "1.0.1"
JOLOKIA = "2.2.9"
# Names metrics as most dashboards expect: by the domain, the type and the name of the JMX bean, in lower case.
RULES = """lowercaseOutputName: true
rules:
- pattern: kafka.(controller|server)<type=([^,]+), name=([^,]+)><>(Value|Count)
  name: kafka_$1_$2_$3
- pattern: kafka.(controller|server)<type=([^,]+), name=([^,]+), (.+)=(.+)><>(Value|Count)
  name: kafka_$1_$2_$3
  labels: {"$4": "$5"}
- pattern: kafka.network<type=RequestMetrics, name=ErrorsPerSec, request=(.+), error=(.+)><>Count
  name: kafka_network_requestmetrics_errors_total
  type: COUNTER
  labels: {request: "$1", error: "$2"}
- pattern: kafka.server<type=raft-metrics><>([a-z-]+)
  name: kafka_server_raft_metrics_$1
"""


def get(port, path="/", timeout=60):
    """The status and the text of a page. The status is 0 if there was no answer."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=timeout) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def browse(address, *options):
    """Opens a page in Chromium without a window, and waits until the page's scripts have run. `options` are options of
    Chromium, such as --dump-dom. Returns what Chromium prints."""
    return subprocess.run(["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--virtual-time-budget=5000",
                           *options, address], capture_output=True, text=True, timeout=180).stdout


def metrics(port):
    """The metrics of a controller: {name with labels: value}. On a busy machine, its HTTP server starts later than the rest."""
    text = wait_until("/metrics is served", lambda: (page := get(port, "/metrics"))[0] == 200 and page[1])
    found = {}
    for line in text.splitlines():
        if line and not line.startswith("#"):
            name, value = line.rsplit(" ", 1)
            assert name not in found, f"twice: {name}"
            found[name] = float(value)
    return found


def exporter_jar():
    return agent_jar(f"io.prometheus.jmx:jmx_prometheus_javaagent:{EXPORTER}", f"jmx_prometheus_javaagent-{EXPORTER}.jar")


def jolokia_jar():
    return agent_jar(f"org.jolokia:jolokia-agent-jvm:{JOLOKIA}:jar:javaagent", f"jolokia-agent-jvm-{JOLOKIA}-javaagent.jar")


def agent_jar(artifact, name):
    jar = kafka_jars.cache_dir() / "jmx" / name
    if not jar.exists():
        fetched = subprocess.run(["mvn", "-q", "-B", "dependency:copy", f"-DoutputDirectory={jar.parent}", f"-Dartifact={artifact}"],
                                 capture_output=True, text=True, timeout=300)
        if fetched.returncode:
            raise kafka_jars.Unavailable(f"Maven could not fetch {artifact}: {fetched.stdout[-400:]}")
    return jar


def exporter(folder, port):
    """The environment variable with which a Java process serves its metrics at `port`."""
    rules = folder / "exporter.yml"
    rules.write_text(RULES)
    return f"JAVA_TOOL_OPTIONS=-javaagent:{exporter_jar()}={port}:{rules}"


def names(text):
    """The names of all metrics in the text of a scrape, with their types."""
    return dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M))
