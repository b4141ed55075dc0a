"""Unusual settings with which Java's controller works, on running controllers. tests/conformance/test_server_files.py
compares many more of them without a start."""
import json

from tests.harness.processes import JavaController, free_port, wait_until
from tools.settings_reference import own_defaults

ACTIVE = "active controller in epoch"
THROTTLES = ["leader.replication.throttled.rate", "follower.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second"]


def properties_of_configs(jvm, node):
    """What DescribeConfigs says about each config of the node and of the cluster's defaults."""
    resources = [{"resourceType": 4, "resourceName": name, "configurationKeys": None} for name in ("", "3000")]
    answer = jvm.rpc(node.port, 32, 4, {"resources": resources, "includeSynonyms": False, "includeDocumentation": False})
    return {(result["resourceName"], config["name"]): [config[field] for field in ("value", "readOnly", "isSensitive", "configType")]
            for result in answer["response"]["results"] for config in result["configs"]}


def test_both_controllers_run_with_one_file_and_describe_it_alike(cluster, jvm):
    port = free_port()
    node = cluster.hayward(port=port, settings={
        "process.roles": "controller,controller", "early.start.listeners": "CONTROLLER", "min.insync.replicas": "2 ",
        "controller.quorum.bootstrap.servers": f"CONTROLLER://127.0.0.1:{port}", "advertised.listeners": f"CONTROLLER://:{port}",
        "unstable.feature.versions.enable": "true", "unstable.api.versions.enable": "true", "log.cleaner.min.cleanable.ratio": "0.25f"})
    node.wait_for_log(ACTIVE)
    names = [*THROTTLES, "num.io.threads", "listener.name.controller.max.connections", "my.own.key"]
    changes = [{"name": name, "configOperation": 0, "value": "10"} for name in names]
    answer = jvm.rpc(port, 44, 1, {"resources": [{"resourceType": 4, "resourceName": "", "configs": changes}], "validateOnly": False})
    assert answer["response"]["responses"][0]["errorCode"] == 0
    ours = properties_of_configs(jvm, node)
    node.stop()
    assert node.records(jvm, "ConfigRecord")[0]["data"]["value"] == "2"

    java = JavaController(node.folder, port=port, settings=node.settings)
    cluster.started.append(java)
    java.start().wait_for_log("Kafka Server started", 180)
    wait_until("Java has applied the configs", lambda: ("", THROTTLES[0]) in properties_of_configs(jvm, java), 120, 0.5)
    expected = properties_of_configs(jvm, java)
    for name, default in own_defaults().items():
        expected["3000", name][0] = default
    assert ours == expected


def test_marks_spaces_and_slashes_change_no_setting(cluster):
    node = cluster.hayward(start=False, format=False, settings={
        "hayward.log.format": "json ", "metadata.log.dir": f"{cluster.folder}/controller/data/"})
    text = node.config.read_text()
    node.config.write_text(text, encoding="utf-16")
    assert "found UTF-16" in node.format(check=False).stderr
    node.config.write_text(text, encoding="utf-8-sig")
    node.format()
    node.start().wait_for_log(ACTIVE)
    assert json.loads(node.log().splitlines()[0])["node"] == 3000


def test_kafkas_tool_changes_the_usual_loggers(cluster, jvm):
    node = cluster.hayward()
    node.wait_for_log(ACTIVE)
    loggers = ["--bootstrap-controller", node.bootstrap, "--entity-type", "broker-loggers", "--entity-name", "3000"]
    jvm.tool("configs", *loggers, "--alter", "--add-config", "kafka=WARN,org.apache.kafka=WARN,state.change.logger=TRACE")
    node.wait_for_log("the level of the log is now WARN")
    assert "kafka.authorizer.logger=WARN" in jvm.tool("configs", *loggers, "--describe").out
    jvm.tool("configs", *loggers, "--alter", "--delete-config", "kafka")
    node.wait_for_log("the level of the log is now INFO")
