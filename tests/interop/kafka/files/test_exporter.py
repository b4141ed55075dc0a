"""The port of the JMX exporter under the launcher, and the probes that operators for Kubernetes apply to it."""
import re
import shutil
import subprocess
import zipfile

import pytest

from tests.harness import kafka_jars, scrape
from tests.harness.http_quorum import Http
from tests.harness.processes import HAYWARD, LONG, free_port, listening, wait_until

THREADS = "httpServer:\n  threads:\n    minimum: 5  # no ssl\n    maximum: 10\n    keepAliveTime: 120\n"
PASSWORD = "  authentication:\n    basic: {username: a, password: s3cret}\n"
OPEN_FILES = ["{}", "ssl: false\n" + THREADS + "rules: []\n", "# httpServer:\n#   ssl: {}\nrules: []\n", THREADS.replace("\n", "\r\n"),
              "httpServer: {threads: {minimum: 1, maximum: 2, keepAliveTime: 3}}\n",
              '{"httpServer": {"threads": {"minimum": 1, "maximum": 2, "keepAliveTime": 3}}, "rules": [{"pattern": "\\u0041httpServer"}]}']
PROTECTED_FILES = [THREADS + PASSWORD, THREADS + "\n# users\n" + PASSWORD, (THREADS + PASSWORD).replace("\n", "\r"),
                   '{"httpServer": {"authentication": {"basic": {"username": "a", "password": "s3cret"}}}}',
                   "shared: &shared\n" + PASSWORD + "httpServer: *shared\n", "shared: &shared\n" + PASSWORD + "httpServer:\n  <<: *shared\n",
                   "httpServer: {\nauthentication: {basic: {username: a, password: s3cret}}}\n", '"http\\x53erver":\n' + PASSWORD,
                   "? httpServer\n:\n" + PASSWORD, "{\nhttpServer:\n{authentication: {basic: {username: a, password: s3cret}}}}\n",
                   "shared: &shared\n httpServer:\n" + PASSWORD + "<<: *shared\n", "rules: []\n# users\rhttpServer:\n" + PASSWORD,
                   THREADS + "httpServer:\n" + PASSWORD, "rules: []\n# users\u2028httpServer:\n" + PASSWORD,
                   "httpServer:\n  ssl:\n    certificate: {alias: a}\n"]
DOUBTFUL_FILES = [THREADS + "  laterKey: 1\n", THREADS + "    laterKey:\n", "httpServer: &loop {threads: *loop}\n", "httpServer: [1]\n",
                  "rules: [\n  s3cret\n", "s3cret\n",
                  *(start + "httpServer:\n" + PASSWORD for start in ("  rules: []\n", "{rules: []}\n", "rules: []\n---\n", "a: 'x\n"))]
STATE = "kafka_server_raft_metrics_current_state"


@pytest.fixture
def jar(tmp_path):
    """The real exporter under another name."""
    return shutil.copy(scrape.exporter_jar(), tmp_path / "jmx-exporter.jar")


@pytest.fixture
def launch(cluster, tmp_path):
    """Starts a controller through the launcher, and returns its log. Each start ends the one before."""
    (tmp_path / "java").symlink_to(HAYWARD)
    (tmp_path / "rules.yml").write_text("{}")
    node = cluster.hayward(start=False, settings={"hayward.shards": 1})

    def start(*options, variables=(), overrides=()):
        node.kill()
        node.log_path.write_text("")
        node.command = lambda: ["env", *variables, tmp_path / "java", *options, "kafka.Kafka", node.config, *overrides]
        node.start().wait_for_log("ready on")
        return node.log()
    start.node = node
    return start


def test_the_exporter_is_found_in_each_form_and_place(launch, jar, tmp_path):
    port, rules = free_port(), tmp_path / "rules.yml"
    (tmp_path / "a:b.yml").write_text("{}")
    option = f"-javaagent:{jar}=127.0.0.1:{port}:{rules}"
    (tmp_path / "options").write_text(option)
    starts = [([f"-javaagent:{jar}={argument}"], []) for argument in (f"{port}:{rules}", f"localhost:{port}:{rules}", f"{port}:{tmp_path}/a:b.yml")]
    starts += [([f"-javaagent:{tmp_path}/missing.jar={port}:{rules}"], []), ([f"@{tmp_path}/options"], []),
               ([f"-javaagent:{tmp_path}/isolator.jar={jar}={port}:{rules}"], [])]
    starts += [([], [f"{name}={option}"]) for name in ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")]
    for options, variables in starts:
        log = launch(*options, variables=variables)
        assert "stays closed" not in log and f"-javaagent:{jar}" not in log, log
        assert "process_open_fds" in scrape.metrics(port)


def test_each_agent_whose_port_stays_closed_has_a_line(launch, jar, tmp_path):
    port, second, rules, other = free_port(), free_port(), tmp_path / "rules.yml", tmp_path / "other.jar"
    with zipfile.ZipFile(other, "w") as made:
        made.writestr("com/example/Agent.class", "")
    (tmp_path / "push.yml").write_text("openTelemetry: {}\n")
    for option, line in [(f"-javaagent:{other}={port}:{rules}", f"no effect in Hayward: -javaagent:{other}"),
                         (f"-javaagent:{jar}={tmp_path}/push.yml", "sends no metrics to OpenTelemetry"),
                         (f"-javaagent:{jar}={port}:{tmp_path}/missing.yml", "missing.yml cannot be read"),
                         (f"-javaagent:{jar}=99999:{rules}", "names no port"), ("-javaagent:", "no effect in Hayward: -javaagent:"),
                         (f"-Dcom.sun.management.jmxremote.port={port}", f"the JMX port {port} stays closed")]:
        log = launch(option)
        assert line in log and "metrics on" not in log and not listening(port), log
    log = launch(*(f"-javaagent:{jar}={each}:{rules}" for each in (port, second)))
    assert re.search(f"the port {second} of .* stays closed", log) and scrape.metrics(port)
    rules.write_text("httpServer:\n  metrics:\n    path: /prometheus\n")
    option = f"-javaagent:{jar}={port}:{rules}"
    assert "instead of" not in launch(option) and "process_open_fds" in scrape.get(port, "/prometheus")[1]
    assert "at /metrics instead of /prometheus" in launch(option, overrides=["--override", f"hayward.http.listener=127.0.0.1:{port}"])
    assert scrape.get(port, "/status.json")[0] == 200


def test_check_and_run_name_the_setting_that_opens_the_port(launch, jar, tmp_path, monkeypatch):
    port, node = free_port(), launch.node
    for host in "[::1]", "127.0.0.1":
        monkeypatch.setenv("KAFKA_OPTS", f"-javaagent:{jar}={host}:{port}:{tmp_path}/rules.yml")
        told = subprocess.run([HAYWARD, "check", "-c", node.config, "--skip-voters"], capture_output=True, text=True, timeout=120).stdout
        setting = f"hayward.http.listener={host}:{port}/metrics"
        assert f"set {setting}" in told
    node.start().wait_for_log(f"set {setting}")
    node.kill()
    node.command = lambda: [HAYWARD, "run", "-c", node.config, "--override", setting]
    node.start()
    assert "process_open_fds" in scrape.metrics(port)


def test_a_port_with_tls_or_a_password_stays_closed(launch, jar, tmp_path):
    port, rules = free_port(), tmp_path / "rules.yml"
    option = f"-javaagent:{jar}=127.0.0.1:{port}:{rules}"
    for text in OPEN_FILES:
        rules.write_bytes(text.encode())
        assert "stays closed" not in launch(option) and scrape.metrics(port), text
    for text in DOUBTFUL_FILES + PROTECTED_FILES:
        rules.write_bytes(text.encode())
        log = launch(option)
        assert "may ask for TLS or a password" in log and "s3cret" not in log and not listening(port), text
    assert "without TLS and passwords" in launch(option, overrides=["--override", f"hayward.http.listener=127.0.0.1:{port}"])
    assert scrape.metrics(port)


def test_the_real_exporter_reads_these_files_in_the_same_way(jar, tmp_path):
    """The JVM only waits for the end of its input. The last protected file is left out, because it would need a key store."""
    expected = dict.fromkeys(OPEN_FILES if LONG else OPEN_FILES[1:2], 200)
    expected |= dict.fromkeys(PROTECTED_FILES[:-1] if LONG else PROTECTED_FILES[:1], 401)
    for text, status in expected.items():
        port = free_port()
        (tmp_path / "rules.yml").write_bytes(text.encode())
        command = kafka_jars.java("Harness", options=[f"-javaagent:{jar}=127.0.0.1:{port}:{tmp_path}/rules.yml"])
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as java:
            try:
                assert wait_until("the exporter answers", lambda: scrape.get(port, "/metrics")[0] or java.poll(), 120) == status, text
            finally:
                java.kill()


def probes(page):
    """What the probes of Koperator and Stackable conclude from the text of /metrics."""
    lines = [line.split() for line in page.splitlines() if line.startswith(STATE + "_")]
    is_member = re.search(rf"^{STATE}_(leader|follower) 1(\.[0-9]+)?$", page, re.M) is not None
    named = [words[0].rpartition("_")[2] for words in lines if words[1] in ("1", "1.0")]
    labelled = re.findall(rf'{STATE}\{{state="([a-z]+)"\}}', page)
    return {"Koperator ready": is_member, "Koperator alive": is_member or not lines,
            "older Koperator alive": named in ([], ["leader"], ["follower"]),
            "Stackable ready": labelled in (["leader"], ["follower"], ["voted"]), "Stackable alive": labelled != ["unattached"],
            "Stackable adds the voter": labelled == ["observer"]}


def test_the_probes_of_koperator_and_stackable_in_each_role(cluster, jvm):
    http = Http(cluster, jvm, 3)
    quorum = http.quorum

    def passing(role, nodes):
        """Waits until one of the nodes has the role, and returns the probes that it passes."""
        def pages():
            texts = (http.get(node, f"/metrics?name[]={STATE}_leader&name[]={STATE}_follower")[1] for node in nodes)
            return [text for text in texts if f'current_state="{role}' in text]
        return {name for name, passes in probes(wait_until(f"a node is {role}", pages, 120, 0.05)[0]).items() if passes}

    for role in "leader", "follower":
        assert passing(role, quorum.voters) == {"Koperator ready", "Koperator alive", "older Koperator alive", "Stackable ready", "Stackable alive"}
    observer = quorum.join("hayward").node_id
    assert passing("observer", [observer]) == {"Stackable alive", "Stackable adds the voter"}
    for node in quorum.nodes.values():
        node.kill()
    newcomer = quorum.prepare("hayward")
    quorum.format(newcomer, "--no-initial-controllers")
    quorum.start(newcomer.node_id, quorum.voters[0])
    assert passing("unattached", [newcomer.node_id]) == set()
    assert passing("prospective", quorum.voters[:1]) == {"Stackable alive"}
