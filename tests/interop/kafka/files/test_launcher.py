"""Hayward as $JAVA_HOME/bin/java, with the command lines that Kafka's scripts produce. The files are those of the container image,
in another folder, as an image volume of Kubernetes has them."""
import json
import os
import subprocess
import sys
import tarfile

import pytest

from tests.harness import kafka_jars, scrape
from tests.harness.commands import warnings_in
from tests.harness.platforms import JVM_OPTIONS as OPTIONS, Machine, read_settings
from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, Hayward, free_port, wait_until, write_properties

SERVER, STORAGE = "kafka.Kafka", "kafka.tools.StorageTool"
REPORTER = {"metric.reporters": "io.strimzi.kafka.metrics.prometheus.ServerKafkaMetricsReporter"}
LISTENER = "prometheus.metrics.reporter.listener"


@pytest.fixture(scope="module")
def java(tmp_path_factory):
    volume = tmp_path_factory.mktemp("volume")
    subprocess.run([sys.executable, ROOT / "packaging/build_image.py", "--program", HAYWARD, "--output", volume / "image.tar"], check=True)
    with tarfile.open(volume / "image.tar") as image:
        layer = image.extractfile(json.load(image.extractfile("manifest.json"))[0]["Layers"][0]).read()
    subprocess.run(["tar", "-x", "--no-same-owner", "-C", volume], input=layer, check=True)
    return volume / "bin/java"


def run(*command, **variables):
    return subprocess.run(command, env={**os.environ, **variables}, capture_output=True, text=True, timeout=120)


def test_the_image_has_the_files_of_combined_mode(java):
    """Users mount the whole image, or copy only its /opt/hayward."""
    volume = java.parents[1]
    for path in ("combined/bin/java", "combined/combined-mode", "opt/hayward/share/hayward/hayward.jar"):
        assert (volume / path).resolve(strict=True).is_relative_to((volume / "opt/hayward").resolve())
    assert (volume / "combined/bin/java").samefile(java)


def test_a_pool_with_strimzis_settings_starts_and_rolls(java, cluster, jvm):
    machine = Machine(cluster.folder, jvm)
    prefix = ["env", *(f"{name}={value}" for name, value in machine.kubernetes.environment.items())]
    nodes = {cluster.hayward(start=False, format=False, name=f"pod-{node}", node_id=node): free_port() for node in (3, 4, 5)}
    ports = {f"port-{node.node_id}": node.port for node in nodes}

    def start_pod(node):
        done = run(*prefix, java, *OPTIONS, STORAGE, "format", f"-t={CLUSTER_ID}", "-r=4.3-IV0", f"-c={node.config}", "-g")
        assert done.returncode == 0, done
        for votes in list(node.folder.rglob("quorum-state")):  # Strimzi deletes this file at each start
            votes.unlink()
        node.command = lambda: [*prefix, java, *OPTIONS, SERVER, node.config]
        node.start().wait_ready()

    try:
        for node, metrics in nodes.items():
            write_properties(node.config, read_settings(("strimzi", "strimzi-options"), {
                "node": node.node_id, "port": node.port, "folder": node.folder, "metrics-port": metrics, **ports}))
            start_pod(node)
        for node, metrics in nodes.items():
            wait_until(node.log, lambda: scrape.get(metrics, "/may-stop")[0] == 200, 120, 0.2)
            assert node.stop() == 0
            start_pod(node)
            wait_until(node.log, lambda: scrape.get(metrics, "/readyz")[0] == 200, 120, 0.2)
            assert "kafka_server_raftmetrics_current_leader" in scrape.metrics(metrics)
        check = [*prefix, java.parents[1] / "usr/bin/hayward", "check", "-c", node.config]
        wait_until(lambda: run(*check), lambda: run(*check).returncode == 0, 120, 0.5)
        checked = run(*check).stdout
        assert f"on http://127.0.0.1:{metrics}/metrics" in checked and "the launcher takes" in checked and LISTENER not in checked
        assert run(*check, "--override", f"{LISTENER}=http://:99999").returncode == 2
        status = [*prefix, java.parents[1] / "usr/bin/hayward", "status", "--command-config", node.config]
        wait_until(lambda: run(*status), lambda: "active controller" in run(*status).stdout, 120, 0.5)
        operator = cluster.folder / "operator.properties"
        write_properties(operator, {"security.protocol": "SSL", **machine.certificates.as_settings()})
        describe = ("metadata-quorum", "--bootstrap-controller", node.bootstrap, "--command-config", operator, "describe", "--replication")
        wait_until(lambda: jvm.tool(*describe), lambda: jvm.tool(*describe, check=False).out.count("Follower") == 2, 120, 0.5)
        since = len(node.log())
        for _ in range(3):  # the operator cannot read this config back, so it sets it at each reconciliation
            jvm.tool("configs", "--bootstrap-controller", node.bootstrap, "--command-config", operator, "--alter", "--entity-type", "brokers",
                     "--entity-name", node.node_id, "--add-config", "prometheus.metrics.reporter.allowlist=.*")
        node.wait_for_log("does not know this key", since=since)
        assert node.stop() == 0 and node.log()[since:].count("does not know this key") == 1
        assert [line for line in warnings_in(node.log()) if "allowlist" in line] == []
    finally:
        machine.stop()


def test_everything_else_goes_unchanged_to_the_real_java(java, tmp_path):
    real = tmp_path / "bin/java"
    real.parent.mkdir()
    real.write_text('#!/bin/sh\nprintf "%s\\n" "$LD_LIBRARY_PATH$OPENSSL_MODULES$SSL_CERT_FILE$HAYWARD_ARCHIVE$JAVA_HOME" "$@"\nexit 42\n')
    real.chmod(0o755)
    provider = {"config.providers": "env", "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"}
    controller, broker, both, variable = (str(Hayward(tmp_path / str(number), {"process.roles": roles, **provider}).config)
                                          for number, roles in enumerate(("controller", "broker", "controller,broker", "${env:ROLES}")))
    pod = ["env", "-i", f"PATH={java.parent}:{real.parent}", f"JAVA_HOME={java.parents[1]}"]
    for arguments in ([], ["-version"], ["-cp"], ["-jar", SERVER, controller], [SERVER], [SERVER, broker], [SERVER, both], [SERVER, variable],
                      [SERVER, f"{tmp_path}/missing"], [SERVER, controller, "--override", "process.roles=broker"],
                      [STORAGE, "format", f"-c={broker}"], [STORAGE, "version-mapping"], ["a.Tool", SERVER, controller, "two words", "", "*"]):
        done = run(*pod, "ROLES=broker", java, *OPTIONS, *arguments)
        assert (done.returncode, done.stdout.splitlines()) == (42, ["", *OPTIONS, *arguments]), done
    for arguments in ([variable], [broker, "--override=process.roles=controller"]):
        done = run(*pod, "ROLES=controller", java, *OPTIONS, SERVER, *arguments)
        assert done.returncode == 1 and "expected a formatted directory" in done.stderr, done
    assert run(java, "-version", HAYWARD_JAVA_HOME=str(tmp_path)).returncode == 42
    alone = run(java, "-version", PATH=str(java.parent))
    assert alone.returncode == 1 and "HAYWARD_JAVA_HOME" in alone.stderr, alone


def test_a_tool_of_kafka_runs(java, cluster):
    controller = cluster.hayward()
    done = run(java, *kafka_jars.java("org.apache.kafka.tools.ClusterTool", "cluster-id", "--bootstrap-controller", controller.bootstrap)[1:])
    assert CLUSTER_ID in done.stdout, done


def test_the_security_options_of_the_command_line_count(java, cluster, tmp_path):
    node = cluster.hayward(start=False)
    (tmp_path / "options").write_text("-Djava.security.manager")
    for option in ("-Djava.security.manager", f"@{tmp_path}/options"):
        done = run(java, *OPTIONS, option, SERVER, node.config)
        assert done.returncode == 1 and "java.security.manager" in done.stderr, done
    jaas = tmp_path / "the 'logins'"
    jaas.write_text('KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b"; };')
    write_properties(node.config, {**node.settings, "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT",
                                   "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.controller.protocol": "PLAIN"})
    option = "-Djava.security.auth.login.config"
    assert run(java, SERVER, node.config).returncode == 1
    node.command = lambda: ["env", f"KAFKA_OPTS={option}=/missing", java, *OPTIONS, f"{option}={jaas}", SERVER, node.config]
    node.start().wait_for_log("ready on")


@pytest.mark.parametrize("settings, agent, rules, logged", [
    ({}, "PORT", "{}", "metrics on http://0.0.0.0:PORT"),
    ({}, "127.0.0.1:PORT", "{}", "metrics on http://127.0.0.1:PORT"),
    ({}, "PORT", "httpServer: {authentication: {}}", "stays closed"),
    ({"hayward.http.listener": ""}, "PORT", "{}", ""),
    ({**REPORTER, LISTENER: "http://:PORT"}, "", "", "metrics on http://0.0.0.0:PORT"),
    ({**REPORTER, LISTENER: "https://:PORT"}, "", "", "stays closed"),
    ({**REPORTER, LISTENER: "http://:PORT", f"{LISTENER}.enable": "false"}, "", "", ""),
    ({}, "", "", "")])
def test_the_metrics_port_opens_where_java_had_it(java, cluster, tmp_path, settings, agent, rules, logged):
    port = str(free_port())
    node = cluster.hayward(start=False, settings={key: value.replace("PORT", port) for key, value in settings.items()})
    (tmp_path / "rules").write_text(rules)
    option = f"-javaagent:/opt/jmx_prometheus_javaagent-1.0.1.jar={agent.replace('PORT', port)}:{tmp_path}/rules"
    node.command = lambda: [java, *OPTIONS, *([option] if agent else []), SERVER, node.config]
    node.start().wait_for_log("ready on")
    node.wait_for_log(logged.replace("PORT", port))
    if "metrics on" in logged:
        assert "kafka_controller_kafkacontroller_activecontrollercount" in scrape.metrics(port)
    else:
        assert "metrics on" not in node.log()
