"""What controllers do when the operator starts them on empty or old disks (docs/operating/recovery.md)."""
import json
import shutil

import pytest

from tests.harness import scrape, wire
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, free_port, wait_until
from tests.harness.prometheus import Prometheus
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import contents, follow_guide, hayward, kill, log_bytes, lose


def create(topic, *nodes):
    """Waits until one of the nodes leads, and all of them have the topic."""
    def done():
        answers = (wire.ask(node.port, wire.create_topics(topic), 30) for node in nodes)
        return any(answer and wire.created(answer) in (0, 36) for answer in answers)
    wait_until(f"{topic} is created", done, 120, 0.2)
    wait_until(f"all have {topic}", lambda: all(topic.encode() in log_bytes(node.data) for node in nodes), 120)


def stopped_quorum(cluster, **options):
    """The long lease keeps the broker unfenced after its last heartbeat."""
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings={"broker.session.timeout.ms": 600000}, **options)
    ModelBrokers(quorum.addresses, [1], CLUSTER_ID).start_and_wait().stop()
    create("precious", *quorum.nodes.values())
    kill(*quorum.nodes.values())
    return quorum


def empty(quorum, *ids):
    for node in ids:
        lose(quorum.nodes[node])
        quorum.nodes[node] = quorum.new(node, "hayward")
        quorum.format(quorum.nodes[node])


def wait_for_alarm(text, controllers):
    def fails():
        done = hayward("quorum", "status", "--bootstrap-controller", controllers, "--timeout-ms", 3000, "--json")
        if done.stdout:  # without a leader, there is no JSON
            assert (text in done.stderr) == any(text in alarm for alarm in json.loads(done.stdout)["alarms"]), done
            assert json.loads(done.stdout)["healthy"] == (done.returncode == 0), done
        return done.returncode != 0 and text in done.stderr
    wait_until(f"quorum status says {text!r}", fails, 120, 0.3)


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_empty_voters_yield_to_the_survivor(cluster, kind):
    quorum = stopped_quorum(cluster)
    # The empty voters wait for the survivor's answer only for this time, and a JVM that has just started is slow.
    quorum.extra["controller.quorum.election.timeout.ms"] = 6000
    empty(quorum, 3002, 3003)
    quorum.extra["controller.quorum.election.timeout.ms"] = 13000  # so the timeouts of the empty voters come first
    survivor = quorum.nodes[3001] = quorum.new(3001, kind)
    quorum.start(3001)
    wait_until("the survivor answers", lambda: wire.ask(survivor.port, wire.describe_quorum()), 120)
    quorum.start(3002, 3003)
    create("later", *quorum.nodes.values())
    assert all(b"precious" in log_bytes(node.data) for node in quorum.nodes.values())


def test_a_survivor_that_comes_too_late_keeps_its_log(cluster):
    quorum = stopped_quorum(cluster)
    empty(quorum, 3002, 3003)
    survivor, *others = quorum.nodes.values()
    quorum.start(3002, 3003)  # for them, this is a new cluster with a bare majority
    ModelBrokers(quorum.addresses[1:], [1], CLUSTER_ID).start_and_wait().stop()
    create("foreign", *others)
    quorum.start(3001)
    wait_for_alarm("two histories", quorum.bootstrap)
    backup = ("backup", cluster.folder / "backup", "--controller", others[0].bootstrap, "--timeout-ms", 60000)
    refused = hayward(*backup)
    assert refused.returncode == 3 and "two histories" in refused.stderr and not backup[1].exists(), refused
    assert hayward(*backup, "--ignore-alarms").returncode == 0 and b"foreign" in log_bytes(backup[1])
    assert b"precious" in log_bytes(survivor.data) and b"foreign" not in log_bytes(survivor.data)
    assert not any(b"precious" in log_bytes(node.data) for node in others)


def test_an_old_majority_that_returns_stays_apart(cluster):
    quorum = stopped_quorum(cluster, dynamic=True)
    http = free_port()
    new, *old = quorum.nodes.values()
    hayward("recover", "-c", new.config, "--standalone", "--without-brokers", "all", "--accept-torn-end", "--yes", check=True)
    quorum.start(3002, 3003)
    create("foreign", *old)
    kill(*old)
    quorum.start(3001)
    create("recovered", new)

    # After a restart, an old voter knows no high watermark.
    quorum.extra["hayward.http.listener"] = f"127.0.0.1:{http}"
    returned = quorum.nodes[3002] = quorum.new(3002, "hayward")
    quorum.start(3002)
    wait_until(returned.log, lambda: scrape.metrics(http)["hayward_history_conflict"] == 1, 120, 0.2)
    wait_until("the page says so", lambda: "two histories" in scrape.get(http, "/status.json")[1], 60, 0.2)
    quorum.start(3003).nodes[3003].wait_for_log("two histories", 120)
    wait_for_alarm("two histories", quorum.bootstrap)
    assert b"foreign" in log_bytes(returned.data) and b"recovered" not in log_bytes(returned.data)
    assert b"foreign" not in log_bytes(new.data)

    lose(returned, quorum.nodes[3003])
    quorum.format(returned, "--no-initial-controllers")
    quorum.start(3002)
    create("later", new, returned)
    wait_until("all is well", lambda: hayward("quorum", "status", "--bootstrap-controller", quorum.bootstrap).returncode == 0, 60)


def test_status_finds_two_leaders_that_do_not_know_each_other(cluster):
    first = cluster.hayward()
    wait_until(first.log, lambda: "active controller" in first.log() and b"metadata.version" in log_bytes(first.data), 60)
    kill(first)
    second = cluster.hayward(start=False, format=False, name="second", node_id=3001)
    hayward("recover", "-c", second.config, "--standalone", "--from", first.data, "--accept-torn-end", "--yes",
            "--without-brokers", "all", check=True)
    for node in (first, second):
        node.start().wait_ready()
    wait_for_alarm("expected one leader", f"{first.bootstrap},{second.bootstrap}")
    wait_for_alarm("expected one leader", f"{second.bootstrap},{first.bootstrap}")


def test_a_broker_that_is_ahead_keeps_its_copy(cluster, jvm):
    http, image = free_port(), cluster.folder / "image"
    node = cluster.hayward(settings={"hayward.http.listener": f"127.0.0.1:{http}", "broker.session.timeout.ms": 600000})
    broker = cluster.broker(node, settings={"initial.broker.registration.timeout.ms": 600000})

    def add_topic(topic):
        create(topic, node)
        wait_until(broker.log, (broker.data / f"{topic}-0").exists, 120)

    def take_image():
        shutil.copytree(node.data, image, dirs_exist_ok=True)
        return contents(image) == contents(node.data)

    def go_back_before(topic):
        node.pause()
        wait_until("the open writes have ended", take_image)
        node.resume()
        add_topic(topic)
        lose(node)
        image.rename(node.data)

    def expect_alarm(topic):
        since = len(node.log())
        node.start().wait_for_log("lost metadata: broker 1", 180, since)
        wait_for_alarm("lost metadata: broker 1", node.bootstrap)
        wait_until("the page says so", lambda: "lost metadata" in scrape.get(http, "/status.json")[1], 60, 0.2)
        assert broker.alive() and topic.encode() in log_bytes(broker.data)
        where = ("--bootstrap-controller", node.bootstrap, "--timeout-ms", 60000)
        verdict = hayward("quorum", "may-stop", 1, *where)
        assert verdict.returncode == 1 and "must not be stopped now: lost metadata" in verdict.stdout, verdict
        offline = hayward("status", "--fail-if-offline", *where)
        assert offline.returncode == 4 and "is unknown: lost metadata" in offline.stderr, offline
        backup = ("backup", cluster.folder / f"backup-{topic}")
        refused = hayward(*backup, *where)
        assert refused.returncode == 3 and "show lost metadata" in refused.stderr and not backup[1].exists(), refused
        for command in ((*backup, "--ignore-alarms"), ("explain", topic)):
            wait_until(f"{command} warns", lambda: "It reports lost metadata" in hayward(*command, *where).stderr, 60, 0.2)

    def recover():
        kill(node)
        shutil.rmtree(cluster.folder / "copies", ignore_errors=True)
        # cp fails if the running broker renames quorum-state.tmp at that moment.
        follow_guide(cluster.folder, "Collect the copies", node=broker, patience=60)
        follow_guide(cluster.folder, "Recover every controller", node=node)
        node.start().wait_ready()

    go_back_before("precious")
    expect_alarm("precious")
    prometheus = Prometheus(cluster.folder, http).start()
    cluster.started.append(prometheus)
    wait_until(prometheus.log, lambda: "MetadataLost" in scrape.get(prometheus.port, "/api/v1/alerts")[1], 120, 0.3)
    prometheus.kill()
    recover()
    add_topic("after-old-disk")

    lose(node)
    node.format()
    expect_alarm("after-old-disk")
    recover()
    add_topic("after-empty-disk")
    assert b"precious" in log_bytes(node.data) and scrape.metrics(http)["hayward_brokers_ahead"] == 0

    go_back_before("unseen")
    kill(broker)  # it forgets its high watermark, so nothing proves the loss, and only a warning is left
    broker.start()
    node.start().wait_for_log("node 1 must drop records", 180)
    assert scrape.metrics(http)["hayward_brokers_ahead"] == 0
