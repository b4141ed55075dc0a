"""Protected topics and the rules for topics with unmodified brokers, by the commands of docs/operating/topics.md. Also what
`hayward status`, the page and the metrics say about moves, marks and throttles, and that Java accepts all these configs."""
import json
import re
import shlex
import shutil
import subprocess
import textwrap

import pytest

from tests.harness import admin, kafka_jars, processes, scrape
from tests.harness.client_work import ClientWork
from tests.harness.login import Connection
from tests.harness.mixed_releases import MARKS_AND_RULES
from tests.harness.processes import HAYWARD, ROOT, free_port, wait_until
from tests.harness.reports import PATIENT, eventually, hayward, logged, page
from tests.harness.single_voter import SNAPSHOTS, create, end_of, register_broker, snapshots
from tests.harness.trio import BROKER, knows

GUIDE = (ROOT / "docs/operating/topics.md").read_text()
STEPS = {name: textwrap.dedent(text) for name, text in re.findall(r"<!-- step: ([\w-]+) -->\s*```\w+\n(.*?)```", GUIDE, re.S)}
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
DELETE_TOPICS, INCREMENTAL_ALTER_CONFIGS, REASSIGN = 20, 44, 45
POLICY_VIOLATION = 44
OLD_TOOL_ERROR = "All sensitive broker config entries must be specified"


def delete(jvm, port, **topic):
    """Returns the error code and the error text."""
    result = jvm.rpc(port, DELETE_TOPICS, 6, {"topics": [{"name": None, "topicId": "A" * 22, **topic}], "timeoutMs": 60000})
    return result["response"]["responses"][0]["errorCode"], result["response"]["responses"][0]["errorMessage"]


def test_the_guide_with_two_brokers(cluster, jvm, tmp_path):
    http = free_port()
    controller = cluster.hayward(settings={**PATIENT, **AUTHORIZER, "hayward.http.listener": f"127.0.0.1:{http}"})
    # The internal topics break all three rules: they have one replica, too many partitions, and underscores in their names.
    settings = {**BROKER, "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3}
    first, second = [cluster.broker(controller, node, start=False, settings=settings).start() for node in (1, 2)]
    first.wait_running()
    second.wait_running()
    (tmp_path / "rules.properties").write_text(STEPS["rules-file"])

    def follow(step, check=True):
        text = STEPS[step].replace("\\\n", "").replace("$BROKERS", first.bootstrap).replace("rules.properties", f"{tmp_path}/rules.properties")
        script, *arguments = shlex.split(text)
        return jvm.tool(script.removeprefix("kafka-").removesuffix(".sh"), *arguments, check=check)

    def run(command):
        """Returns what the tool prints."""
        tool, *arguments = command.split()
        done = jvm.tool(tool, "--bootstrap-server", first.bootstrap, *arguments, check=False)
        return done.out + done.err

    def create_topic(name, options):
        assert "Created topic" in run(f"topics --create --topic {name} {options}")
        wait_until(f"the brokers know {name}", lambda: knows(first, name) and knows(second, name))

    def reassign(topic, replicas):
        (tmp_path / "move").write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas}]}))
        return run(f"reassign-partitions --execute --additional --reassignment-json-file {tmp_path}/move")

    assert not re.search("^(moving|marks|throttles|rules):", hayward(controller, "status").stdout, re.M)
    create_topic("orders", "--replica-assignment 1:2")
    create_topic("Old", "--replica-assignment 1")

    # The client is a super user.
    follow("protect")
    refusal = re.search("Refused by .*", GUIDE)[0]
    failed = follow("delete", check=False)
    assert failed.exit != 0 and refusal in failed.out + failed.err
    topic_id = re.search(r"TopicId: (\S+)", run("topics --describe --topic orders"))[1]
    assert delete(jvm, first.port, topicId=topic_id) == (POLICY_VIOLATION, refusal)
    logged(controller, "refused by hayward.topics.protected=", "topic 'orders' is protected; DeleteTopics by", "forwarded by a broker")

    everywhere = "configs --alter --entity-type brokers --entity-default"
    assert "lost its square brackets" in run(f"{everywhere} --add-config hayward.topics.name.pattern=[a-z]+")
    run(f"{everywhere} --add-config {re.search('`(hayward.topics.protected=.orders,payments.)`', GUIDE)[1]}")
    assert "=orders,payments: topic 'orders' is protected" in delete(jvm, first.port, name="orders")[1]
    assert "No topic name can match 'orders;payments'" in run(f"{everywhere} --add-config hayward.topics.protected=orders;payments")
    assert "Write .* for any text" in run(f"{everywhere} --add-config hayward.topics.protected=payments-*")
    assert "as in hayward.drain.3=true" in run(f"{everywhere} --add-config hayward.drain=3")
    assert "server.properties" in run(f"{everywhere} --add-config hayward.leader.election.spread=true")
    assert "hayward.log.format" in run("configs --alter --broker-logger 1 --add-config hayward.log.format=INFO")
    follow("protect")
    follow("rules")
    told = subprocess.check_output([HAYWARD, *shlex.split(STEPS["status"].replace("$CONTROLLERS", controller.bootstrap))[1:]], text=True)
    assert re.search("^rules: .*\n.*\n", GUIDE, re.M)[0] in told and "name.pattern=[a-z][a-z0-9.-]* (cluster)" in told
    assert OLD_TOOL_ERROR not in told and "WARNING" not in told
    assert "would have the replication factor 1" in run("topics --create --topic single")
    assert "would have the replication factor 1" in run("topics --create --topic single --replica-assignment 2")
    assert "would have 101 partitions" in run("topics --create --topic wide --partitions 101 --replication-factor 2")
    assert "would have 101 partitions" in run("topics --alter --topic orders --partitions 101")
    assert "does not match" in run("topics --create --topic Upper --replication-factor 2")
    assert "would have the replication factor 1" in reassign("orders", [2])
    assert "Successfully started" in reassign("Old", [2])
    logged(controller, "partition Old-0 now has the replicas 2")
    assert "Invalid value a(" in run(f"{everywhere} --add-config hayward.topics.protected=a(")
    assert "no such setting" in run(f"{everywhere} --add-config hayward.topics.protect=a")
    assert "only as a cluster-wide config" in run("configs --alter --broker 1 --add-config hayward.topics.protected=a")
    assert "hayward_limit_reached_total{limit=\"records\"} 0" in scrape.get(http, "/metrics")[1]

    run(f"{everywhere} --add-config hayward.topics.max.partitions=2")
    logged(controller, 'hayward.topics.max.partitions was "100" until it was set to "2"')
    with ClientWork(jvm, first.bootstrap, tmp_path, replication_factor=2) as clients:
        clients.wait_for_each_kind()
        assert clients.failed() == []

    # The move cannot end while its target is paused.
    first.pause()
    moves = {"timeoutMs": 60000, "topics": [{"name": "Old", "partitions": [{"partitionIndex": 0, "replicas": [1]}]}]}
    jvm.rpc(controller.port, REASSIGN, 0, moves)
    for topic, replicas in (("Old", "0:1"), ("orders", "*")):
        config = {"name": "follower.replication.throttled.replicas", "configOperation": 0, "value": replicas}
        resource = {"resourceType": 2, "resourceName": topic, "configs": [config]}
        jvm.rpc(controller.port, INCREMENTAL_ALTER_CONFIGS, 1, {"resources": [resource], "validateOnly": False})
    with Connection(controller.port) as connection:
        for mark in ("hayward.drain.2", "hayward.demote.9", "hayward.moving"):
            admin.set_config(connection, "", mark, "true")
    told = hayward(controller, "status").stdout
    for text in ("moving:    1 partition\n           Old-0 from broker 2 to broker 1\n", "broker 2 is draining, and has ",
                 "broker 9 (not registered) is demoted, and leads 0 partitions", "hayward.moving: ",
                 "1 topic throttles partitions that are not moving; `hayward replicas status` shows them\n           orders\n"):
        assert text in told
    moves = json.loads(hayward(controller, "status", "--json").stdout)["moves"]
    assert moves["partitions"] == [{"topic": "Old", "index": 0, "adding": [1], "removing": [2]}] and moves["throttled_topics"] == ["orders"]
    shown = wait_until("the page has the marks", lambda: (status := page(http))["moves"]["moving_mark"] and status, 60, 0.2)
    # With an authorizer, the page hides the names and the values.
    assert shown["moves"] == {**moves, "partitions": [], "throttled_topics": []}
    assert [rule["value"] for rule in shown["topic_rules"]] == ["[hidden]"] * 4 and "payments" not in json.dumps(shown)
    metrics = scrape.metrics(http)
    assert metrics['hayward_draining_broker_replicas{broker="2"}'] == moves["marked_brokers"][0]["replicas"] > 0
    assert metrics['hayward_topic_rule{name="hayward.topics.max.partitions",source="cluster"}'] == 1
    assert (metrics["hayward_forgotten_throttles"], metrics['hayward_demoted_broker_leaders{broker="9"}']) == (1, 0)
    first.resume()

    follow("unprotect")
    logged(controller, 'hayward.topics.protected was "orders|payments-.*" until it was deleted, and the setting is off')
    follow("delete")
    logged(controller, "topic orders ", "was deleted")
    assert "does not know this key" not in controller.log()


@pytest.mark.long
def test_each_advice_of_the_manual_helps_with_kafka_configs_3_9(cluster):
    controller = cluster.hayward(settings={**PATIENT, "hayward.topics.max.partitions": 100})
    broker = cluster.broker(controller, 1)

    def configs(version, *arguments):
        command = kafka_jars.java("kafka.admin.ConfigCommand", "--bootstrap-server", broker.bootstrap, *arguments, version=version)
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180).stdout

    def for_all(version, option, value):
        return configs(version, "--alter", "--broker-defaults", option, value)

    def wait_for_broker(own_configs):
        wait_until(f"the broker has {own_configs}", lambda: own_configs == set(
            re.findall(r"hayward[\w.]+", configs("4.0.2", "--describe", "--broker-defaults"))), 180)

    own = "hayward.topics.protected=[orders,payments],hayward.drain.7=true"
    assert "Completed" in for_all("3.9.1", "--add-config", own)
    wait_for_broker({"hayward.topics.protected", "hayward.drain.7"})
    assert OLD_TOOL_ERROR in for_all("3.9.1", "--add-config", "log.retention.ms=100000001")
    assert OLD_TOOL_ERROR in (ROOT / "docs/reference/differences.md").read_text()
    assert OLD_TOOL_ERROR in for_all("3.9.1", "--delete-config", "hayward.drain.7")
    assert "Completed" in configs("3.9.1", "--alter", "--broker", "1", "--add-config", "log.retention.ms=100000002")
    assert "Completed" in for_all("4.0.2", "--add-config", "log.retention.ms=100000003")
    assert "Completed" in for_all("3.9.1", "--add-config", f"log.retention.ms=100000004,{own}")
    told = hayward(controller, "status").stdout
    assert "protected=orders,payments (cluster)" in told and "broker 7 (not registered) is draining" in told
    assert "Completed" in for_all("3.9.1", "--delete-config", "hayward.topics.protected,hayward.drain.7")
    wait_for_broker(set())
    assert "Completed" in for_all("3.9.1", "--add-config", "log.retention.ms=100000005")
    told = hayward(controller, "status").stdout
    assert "(cluster)" not in told and "max.partitions=100 (file)" in told


@pytest.mark.slow
@pytest.mark.usefixtures("fetched")
def test_javas_controllers_of_each_release_accept_all_marks_and_rules(cluster, jvm):
    """test_versions.py gives the same configs to the brokers of each release."""
    node = cluster.hayward(start=False, format=False, settings={**PATIENT, **SNAPSHOTS})
    node.format("--release-version", "4.0")
    node.start().wait_ready()
    register_broker((node.host, node.port))
    create(node, "t-kept")

    def store(configs):
        with Connection(node.port) as connection:
            for name, value in configs.items():
                admin.set_config(connection, "", name, value)
        return json.loads(hayward(node, "status", "--json").stdout)["log"]["end"]

    end = store(MARKS_AND_RULES)
    wait_until("a snapshot has all configs", lambda: store(MARKS_AND_RULES) and any(end_of(file) >= end for file in snapshots(node)))
    node.stop()
    processes.write_properties(node.config, {key: value for key, value in node.settings.items() if key not in SNAPSHOTS})
    node.start().wait_ready()
    create(node, "t-kept")
    store({**MARKS_AND_RULES, "hayward.drain.8": "true"})  # these records come after the last snapshot
    node.stop()

    javas = [cluster.java(start=False, format=False, name=release, version=release) for release in kafka_jars.RELEASES]
    for java in javas:
        shutil.copytree(node.data, java.data)
        java.start()
    for java in javas:
        java.wait_ready(300)
        wait_until(lambda: f"Java {java.version} leads: {java.log()[-2000:]}", lambda: processes.active(java, jvm), 180, 0.2)
        told = eventually(java, ("status",), 0, "broker 8 (not registered) is draining")
        assert "hayward.topics.protected=t-.* (cluster) matches 1 of 1 topic" in told and "no effect while Java's controller leads" in told
        wait_until(lambda: f"Java {java.version} describes the configs", lambda: set(MARKS_AND_RULES) <= set(
            re.findall(r"hayward[\w.]+", jvm.tool("configs", "--bootstrap-controller", java.bootstrap, "--describe", "--entity-type", "brokers",
                                                  "--entity-default").out)), 60, 0.5)
        assert not re.search(" ERROR (?!EventPerformanceMonitor)", java.log())  # that one only reports a busy machine

    # Java stores an invalid pattern, and Hayward takes over its directory.
    with Connection(java.port) as connection:
        admin.set_config(connection, "", "hayward.topics.protected", "other(")
    java.stop()
    shutil.rmtree(node.data)
    shutil.copytree(java.data, node.data)
    node.start().wait_ready()
    eventually(node, ("status",), 0, "WARNING: hayward.topics.protected=other( (cluster) is invalid, so no topic can be deleted")
    logged(node, "Invalid value other( for configuration hayward.topics.protected", "Correct it or delete it")
    create(node, "t-kept")
    assert delete(jvm, node.port, name="t-kept")[0] == POLICY_VIOLATION
