"""The HTTP pages of a controller. A Java controller votes in the same quorum and shows the same cluster through the JMX
exporter; Prometheus scrapes Hayward and evaluates the rules of docs/alerts.yml, and those of Strimzi."""
import ctypes
import json
import pathlib
import re
import struct
import subprocess
import time

import pytest

from tests.conftest import Cluster
from tests.harness import quorum, scrape, wire
from tests.harness.commands import on_small_disk
from tests.harness.model_brokers import ModelBrokers
from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, free_port, wait_until
from tests.harness.prometheus import Prometheus
from tests.harness.recovery_guide import FollowingBackup
from tests.harness.stalls import repeat_after_stall

SESSION_MS = 3000  # the tests wait until a simulated broker is fenced
# Gauges that describe the cluster. Every controller must show the same values.
SAME = ["kafka_controller_kafkacontroller_" + name for name in (
    "activebrokercount", "fencedbrokercount", "globaltopiccount", "globalpartitioncount", "offlinepartitionscount",
    "preferredreplicaimbalancecount", "metadataerrorcount", "ignoredstaticvoters")] + [
    "kafka_server_metadataloader_currentmetadataversion", "kafka_server_metadataloader_currentcontrollerid"] + [
    "kafka_server_raft_metrics_" + name for name in ("current_leader", "current_epoch", "log_end_epoch", "number_of_voters")]
# Controller metrics that appear in the dashboards of Strimzi and Confluent, and in the examples of the JMX exporter.
DASHBOARDS = """process_open_fds process_cpu_seconds_total
kafka_server_raftmetrics_append_records_rate kafka_server_raftmetrics_fetch_records_rate
kafka_server_raftmetrics_commit_latency_avg kafka_server_raftmetrics_current_state kafka_server_raftmetrics_current_leader
kafka_server_raftmetrics_current_vote kafka_server_raftmetrics_current_epoch kafka_server_raftmetrics_high_watermark
kafka_server_raftmetrics_log_end_offset kafka_server_raftchannelmetrics_incoming_byte_total
kafka_server_raftchannelmetrics_outgoing_byte_total kafka_server_raftchannelmetrics_request_total
kafka_server_raftchannelmetrics_response_total kafka_controller_kafkacontroller_activecontrollercount
kafka_controller_kafkacontroller_offlinepartitionscount kafka_controller_controllerstats_uncleanleaderelections_total
kafka_server_raft_metrics_high_watermark kafka_server_raft_metrics_current_leader kafka_server_raft_metrics_current_epoch
kafka_server_raft_metrics_election_latency_max kafka_server_raft_metrics_append_records_rate
kafka_server_raft_metrics_commit_latency_avg kafka_server_raft_metrics_commit_latency_max
kafka_server_raft_metrics_fetch_records_rate kafka_server_raft_metrics_current_state_info
kafka_controller_kafkacontroller_activebrokercount kafka_controller_kafkacontroller_fencedbrokercount
kafka_controller_kafkacontroller_metadataerrorcount kafka_controller_kafkacontroller_lastappliedrecordlagms
kafka_controller_kafkacontroller_preferredreplicaimbalancecount kafka_controller_controllereventmanager_eventqueuetimems
kafka_controller_controllereventmanager_eventqueueprocessingtimems
kafka_controller_controllerstats_uncleanleaderelectionspersec kafka_controller_kafkacontroller_activecontrollercount_value
kafka_controller_kafkacontroller_offlinepartitionscount_value
kafka_controller_kafkacontroller_preferredreplicaimbalancecount_value""".split()


class Pair:
    """A quorum of Hayward and a Java controller, with 3 brokers and some topics. `http` has the port at which each of the
    two controllers serves its metrics."""

    def __init__(self, cluster, jvm):
        self.http = {kind: free_port() for kind in ("hayward", "java")}
        self.quorum = quorum.Quorum(cluster, jvm, ["hayward", "java"], dynamic=True, make=self.make,
                                    settings={"broker.session.timeout.ms": SESSION_MS})
        self.brokers = [ModelBrokers(self.quorum.addresses, [n], CLUSTER_ID, 0.5).start_and_wait() for n in (1, 2, 3)]
        creator = self.quorum.creator()
        for _ in range(20):
            creator.create()

    def make(self, kind, folder, settings, **options):
        if kind == "hayward":
            return quorum.make(kind, folder, settings={**settings, "hayward.http.listener": f"127.0.0.1:{self.http[kind]}"}, **options)
        folder.mkdir(parents=True, exist_ok=True)
        return quorum.make(kind, folder, settings=settings, inside=["env", scrape.exporter(folder, self.http[kind])], **options)

    def metrics(self, kind):
        return scrape.metrics(self.http[kind])

    def end(self):
        for broker in self.brokers:
            broker.stop()


@pytest.fixture(scope="module")
def pair(tmp_path_factory, jvm):
    maker = Cluster(tmp_path_factory.mktemp("pair"), jvm)
    pair = None
    try:
        pair = Pair(maker, jvm)
        yield pair
    finally:
        if pair:
            pair.end()
        maker.end()


def same_as_java(pair):
    def compared():
        ours, theirs = pair.metrics("hayward"), pair.metrics("java")
        return {name: (ours.get(name), theirs.get(name)) for name in SAME}

    def equal():
        return all(a == b and a is not None for a, b in compared().values())
    wait_until(lambda: f"both show the same (ours, Java's): {compared()}", equal, 60, 0.3)


def test_all_metrics_of_known_dashboards_exist(pair):
    def line():
        state = "leader" if pair.quorum.leader().kind == "hayward" else "follower"
        return f'kafka_server_raft_metrics_current_state_info{{current_state="{state}", state="{state}"}} 1'
    wait_until("the state is up to date", lambda: line() in scrape.get(pair.http["hayward"], "/metrics")[1], 60, 0.2)
    status, text = scrape.get(pair.http["hayward"], "/metrics")
    names = scrape.names(text)
    assert status == 200 and [name for name in DASHBOARDS if name not in names] == []
    checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
    # promtool returns 3 if a name breaks its conventions. Some names of Kafka do that, and Hayward uses the same names.
    assert checked.returncode in (0, 3), checked.stderr
    assert not [line for line in checked.stderr.splitlines() if line.startswith(("hayward_", "process_"))], checked.stderr


def test_metrics_have_the_same_values_as_in_java(pair):
    same_as_java(pair)
    wait_until("exactly one controller is active", lambda: sorted(
        pair.metrics(kind)["kafka_controller_kafkacontroller_activecontrollercount"] for kind in pair.http) == [0, 1], 60, 0.3)
    disk = {name for name in pair.metrics("java") if "_linux_disk_" in name}
    assert disk and disk <= set(pair.metrics("hayward"))
    pair.brokers.pop().stop()  # its session ends, and its partitions have no leader
    wait_until("a broker is fenced", lambda: pair.metrics("hayward")["kafka_controller_kafkacontroller_fencedbrokercount"] == 1, 60, 0.3)
    wait_until("partitions are offline", lambda: pair.metrics("hayward")["kafka_controller_kafkacontroller_offlinepartitionscount"] > 0)
    same_as_java(pair)


def test_errors_are_counted_as_in_java(pair):
    """Both controllers get a request for two topics, directly and in an Envelope. The leader refuses their names."""
    request = wire.frame(wire.CREATE_TOPICS, b"\3" + b"".join(wire.text(name) + b"\0\0\0\1\0\1\1\1\0" for name in "!?") + b"\0\1\0\0\0\0")
    principal = b"\0\0" + wire.text("User") + wire.text("carol") + b"\0\0"
    envelope = wire.frame((58, 0), wire.text(request[4:]) + wire.text(principal) + wire.text(struct.pack("4B", 127, 0, 0, 1)) + b"\0")

    def errors(kind):
        labels = [(dict(re.findall(r'(\w+)="(\w+)"', name)), value) for name, value in pair.metrics(kind).items() if "_errors_total{" in name]
        return {(each["request"], each["error"]): value for each, value in labels
                if each.get("request") in ("CreateTopics", "Envelope") and each["error"] != "NONE"}

    def compare(told):
        def is_current():
            return pair.metrics("hayward")["kafka_server_raft_metrics_high_watermark"] > told["high_watermark"]
        wait_until("the metrics have all earlier requests", is_current, 60, 0.2)
        for node in pair.quorum.nodes.values():
            before = errors(node.kind)
            assert wire.ask(node.port, request, 60) and wire.ask(node.port, envelope, 60)
            key = ("CreateTopics", "INVALID_TOPIC_EXCEPTION" if node.node_id == told["leader"] else "NOT_CONTROLLER")
            expected = {**before, key: before.get(key, 0) + 4}
            wait_until(lambda: f"{node.kind} has {expected}, found {errors(node.kind)}", lambda: errors(node.kind) == expected, 60, 0.2)
    pair.quorum.repeat_after_election(compare)


def test_errors_are_sought_in_all_lists_of_responses():
    def lists_with_errors(fields, structs):
        for field in fields:
            inner = field.get("fields") or structs.get(field["type"].lstrip("[]"), [])
            below = list(lists_with_errors(inner, structs))
            if below or any(each["name"] == "ErrorCode" for each in inner):
                yield from [re.sub("(?<=.)([A-Z])", r"_\1", field["name"]).lower(), *below]
    schemas = [json.loads(path.read_text()) for path in (ROOT / "schemas/messages").glob("*_response.json")]
    names = {name for each in schemas for name in lists_with_errors(each["fields"], {s["name"]: s["fields"] for s in each.get("structs", [])})}
    sought = re.findall(r"each\(part\.(\w+)\)", (ROOT / "engine/core/node/requests/response_errors.h").read_text())
    assert set(sought) == names - {"matching_acls"}  # Kafka does not count these either


def test_alerts_fire_without_a_quorum(pair, cluster):
    """The Java controller is frozen. Hayward still runs, but one of two voters alone cannot be the active controller."""
    prometheus = Prometheus(cluster.folder, pair.http["hayward"]).start()
    cluster.started.append(prometheus)
    wait_until(prometheus.log, lambda: "ready to receive web requests" in prometheus.log())
    java = next(node for node in pair.quorum.nodes.values() if node.kind == "java")
    expected = {"NoActiveController", "StrimziActive"}
    java.pause()
    try:
        wait_until(lambda: f"{expected}, found {prometheus.firing()}", lambda: expected <= prometheus.firing(), 60, 0.2)
    finally:
        java.resume()


def cpu_time_s(pid):
    """The CPU time of all threads of a process. /proc/PID/stat has it only in steps of 10 ms."""
    clock = ctypes.c_int()
    assert ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) == 0
    return time.clock_gettime(clock.value)


def test_a_scrape_of_a_large_cluster_is_fast(cluster):
    """300 brokers and 200,000 partitions. The controller's CPU time also includes its other work, so the median counts."""
    http = free_port()
    # The long lease keeps the brokers unfenced after the load has ended.
    controller = cluster.hayward(settings={"hayward.http.listener": f"127.0.0.1:{http}", "broker.session.timeout.ms": 600000})
    subprocess.run([str(HAYWARD), "load", "--controller", controller.bootstrap, "--brokers", "300", "--phases", "register,unfence,create",
                    "--topics", "2000", "--partitions", "100", "--replication-factor", "3", "--clients", "4", "--give-up", "120", "--quiet",
                    "--keep-brokers"],
                   check=True, capture_output=True, timeout=300)
    wait_until("all partitions are counted", lambda: scrape.metrics(http)["kafka_controller_kafkacontroller_globalpartitioncount"] == 200_000)

    def scrape_s():
        time.sleep(1.1)  # the server creates a new response only once per second
        before = cpu_time_s(controller.process.pid)
        assert scrape.get(http, "/metrics")[0] == 200
        return cpu_time_s(controller.process.pid) - before

    def is_fast():
        times = sorted(scrape_s() for _ in range(3))
        print(times)
        assert times[1] < 0.005, times
    repeat_after_stall(is_fast)


def test_alerts_fire_when_they_should(cluster):
    """Both processes have a disk of their own, so the room on this machine does not matter."""
    http, backup_http = free_port(), free_port()
    controller = cluster.hayward(start=False, settings={"hayward.http.listener": f"127.0.0.1:{http}", "broker.session.timeout.ms": SESSION_MS})
    backup = FollowingBackup(cluster, controller.bootstrap, "--http-listener", f"127.0.0.1:{backup_http}")
    controller.inside, backup.inside = on_small_disk(controller.data), on_small_disk(backup.data)
    backup.start()
    controller.start().wait_ready()
    addresses = [(controller.host, controller.port)]
    brokers = ModelBrokers(addresses, [1, 2], CLUSTER_ID, 0.5).start_and_wait()
    quorum.wire.Creator(addresses).create()
    prometheus = Prometheus(cluster.folder / "prometheus", http, backup_http).start()
    cluster.started.append(prometheus)
    wait_until(prometheus.log, lambda: "ready to receive web requests" in prometheus.log())
    wait_until(lambda: f"a scrape: {prometheus.targets()}", lambda: prometheus.targets() == [("up", "")] * 2, 60, 0.2)
    time.sleep(3)  # enough time to evaluate the alert rules several times
    # On a busy machine, a scrape can time out. Alerts then fire until the next one.
    wait_until(lambda: f"only that the model brokers have no ports, found {prometheus.firing()} {prometheus.targets()}",
               lambda: prometheus.targets() == [("up", "")] * 2 and prometheus.firing() == {"BrokersNotWatched"}, 60, 0.2)
    version = subprocess.check_output([HAYWARD, "--version"], text=True).strip()
    for port in http, backup_http:
        assert [value for name, value in scrape.metrics(port).items() if name.startswith(f'hayward_build_info{{version="{version}",')] == [1]
    assert scrape.metrics(http)["hayward_disk_size_bytes"] == scrape.metrics(backup_http)["hayward_disk_size_bytes"] == 64 << 20
    pathlib.Path(f"/proc/{controller.process.pid}/root{controller.data}/ballast").write_bytes(bytes(56 << 20))
    brokers.stop()
    backup.kill()
    expected = {"OfflinePartitions", "StrimziOffline", "BrokersFenced", "MetadataDiskAlmostFull", "BackupDown"}
    wait_until(lambda: f"{expected}, found {prometheus.firing()}", lambda: prometheus.firing() == expected, 60, 0.2)
    assert 0 < scrape.metrics(http)["hayward_disk_free_bytes"] <= 8 << 20
    controller.kill()
    expected = {"ControllerDown", "NoActiveController", "BackupDown", "OfflinePartitions", "BrokersFenced"}
    wait_until(lambda: f"{expected}, found {prometheus.firing()}", lambda: prometheus.firing() == expected, 60, 0.2)


@pytest.mark.parametrize("series, expected", [
    ({("a", "lag"): "0.5x60", ("a", "up"): "1x60"}, None),
    ({("a", "lag"): "0.5x10 15+15x5 0.5x43", ("a", "up"): "1x60"}, None),  # no leader for 90 s
    ({("a", "lag"): "0+15x60", ("a", "up"): "1x60"}, "BackupBehind"),
    ({("a", "lag"): "0.5x10 stale", ("a", "up"): "1x10 0x49", ("b", "lag"): "0.5x60", ("b", "up"): "1x60"}, "BackupDown"),
    ({("a", "lag"): "0.5x10 stale", ("a", "up"): "1x10 stale"}, "BackupDown"),  # the target is no longer discovered
    ({("a", "lag"): "0.5x10 stale", ("a", "up"): "1x10 stale", ("b", "lag"): "_x14 0.5x46", ("b", "up"): "_x14 1x46"}, None),  # a new pod
])
def test_the_alerts_of_a_backup_over_a_quarter_of_an_hour(tmp_path, series, expected):
    names = {"lag": "hayward_backup_lag_seconds", "up": "up"}
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": [str(ROOT / "docs/alerts.yml")], "evaluation_interval": "15s", "tests": [{
        "interval": "15s",
        "input_series": [{"series": f'{names[name]}{{job="backup",instance="{instance}"}}', "values": values}
                         for (instance, name), values in series.items()],
        "promql_expr_test": [{"expr": 'count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[15m]))', "eval_time": "15m",
                              "exp_samples": [{"labels": f'{{alertname="{expected}"}}', "value": 1}] if expected else []}]}]}))
    done = subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("throttles, mark, moving, fires", [
    ("1x60", "0x60", "0x60", True),
    ("0x20 1 1 0x37", "0x20 1 1 0x37", "0x60", False),  # a move between two scrapes
    ("1x60", "1x60", "2 0x9 2 0x9 2 0x9 2 0x9 2 0x9 2 0x9", False),  # a long run of `hayward replicas`
    ("1x60", "1x60", "2x10 0x49", True),  # it was interrupted
])
def test_the_alert_of_forgotten_throttles_over_an_hour(tmp_path, throttles, mark, moving, fires):
    series = {"hayward_forgotten_throttles": throttles, "hayward_moving_mark": mark, "hayward_reassigning_partitions": moving}
    expect_within_an_hour(tmp_path, series, "ForgottenThrottles" if fires else None)


@pytest.mark.parametrize("name, values, expected", [
    ("hayward_mistaken_fences_total", "0x30 1x29", "BrokerFencedByMistake"),
    ("hayward_mistaken_fences_total", "1x30 0x29", None),  # an old mistake, and then a restart
    ("hayward_unwatched_brokers", "0x10 1x49", "BrokersNotWatched"),
    ("hayward_unwatched_brokers", "0x10 1 0x10 1 0x37", None),  # brokers that have just been unfenced
    ("hayward_stalled_brokers", "0x10 1 0x48", "BrokerStalled"),
])
def test_the_alerts_of_crash_detection_over_an_hour(tmp_path, name, values, expected):
    expect_within_an_hour(tmp_path, {name: values}, expected)


@pytest.mark.parametrize("level, partitions, fenced, expected", [
    ("below", "0x10 6x49", "0x60", "PartitionsBelowMinIsr"),
    ("at", "0x10 6x49", "0x60", "PartitionsAtMinIsr"),  # a follower that cannot keep up
    ("at", "0x5 6x54", "0x5 1x4 0x50", "PartitionsAtMinIsr"),  # a broker that is back, but does not catch up
    ("at", "6x60", "1 1 0 0 0 0 " * 10 + "0", None),  # a rolling restart, with no scrape between two brokers
])
def test_the_alerts_of_the_minimum_isr_over_an_hour(tmp_path, level, partitions, fenced, expected):
    series = {f"hayward_{level}_min_isr_partitions": partitions, "kafka_controller_kafkacontroller_fencedbrokercount": fenced}
    expect_within_an_hour(tmp_path, series, expected)


@pytest.mark.parametrize("level", ["below", "at"])
def test_a_controller_without_a_leader_raises_no_alert_about_the_minimum_isr(tmp_path, level):
    expect_within_an_hour(tmp_path, {f"hayward_{level}_min_isr_partitions": "6x60", "hayward_metadata_stale": "1x60"}, "NoActiveController")


def expect_within_an_hour(tmp_path, series, alert):
    series = {"kafka_controller_kafkacontroller_activecontrollercount": "1x60", **series}
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": [str(ROOT / "docs/alerts.yml")], "evaluation_interval": "1m", "tests": [{
        "interval": "1m",
        "input_series": [{"series": f'{name}{{job="controllers"}}', "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": 'count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))', "eval_time": "1h",
                              "exp_samples": [{"labels": f'{{alertname="{alert}"}}', "value": 1}] if alert else []}]}]}))
    done = subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
