"""`hayward watch` beside Hayward's own controller: its page, its ports, and what it lives through."""
import json
import signal
import socket
import subprocess

import pytest

from tests.harness import certificates, min_isr, scrape, wire
from tests.harness.browser import Browser
from tests.harness.commands import run, run_until
from tests.harness.model_brokers import ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, free_port, wait_until
from tests.harness.recovery_guide import contents, kill
from tests.harness.single_voter import (QUIET, SEGMENT, SNAPSHOTS, create, end_of, grow_until_next_snapshot, register_broker, restore,
                                        single_voter, snapshots)
from tests.harness.watching import Watch, spoil_election

PATIENT = {"broker.session.timeout.ms": 600000}


def watching(cluster, node, *flags):
    watch = Watch(cluster.folder, "--controller", node.bootstrap, *flags)
    cluster.started.append(watch)
    return watch.begin()


def with_brokers(cluster, ports=None):
    node = cluster.hayward(settings=PATIENT)
    brokers = ModelBrokers([(node.host, node.port)], [1, 2, 3], CLUSTER_ID)
    brokers.registrations = {each: registration(each, CLUSTER_ID, port=port) for each, port in (ports or {}).items()}
    brokers.start_and_wait().stop()
    return node, brokers


def test_only_the_address_with_the_token_shows_anything(cluster):
    node = single_voter(cluster, {})
    create(node, "orders")
    port = free_port()
    watch = watching(cluster, node, "--port", port)
    routes = ("", "status.json", "topics.json", "topic.json?name=orders", "offline.json", "metrics", "report.txt", "report.json")
    for route in routes:
        watch.get(route)
        for prefix in ("/", watch.prefix[:-2] + "x/", watch.prefix[:-1] + "x", "//"):
            assert scrape.get(port, prefix + route) == scrape.get(port, "/nothing"), prefix + route
    assert scrape.get(port, "/nothing")[0] == 404
    listeners = subprocess.check_output(["ss", "-Hltn", f"sport = {port}"], text=True)
    assert [line.split()[3] for line in listeners.splitlines()] == [f"127.0.0.1:{port}"]
    assert "kafka_controller_kafkacontroller_globaltopiccount 1\n" in watch.get("metrics")
    run_until(4, f"{port}", "watch", "--controller", node.bootstrap, "--port", port)
    code, report = watch.end()
    assert code == 0 and watch.prefix not in report


def test_the_page_has_the_report_the_advice_and_the_events(cluster, tmp_path):
    node, brokers = with_brokers(cluster)
    watch = watching(cluster, node)
    min_isr.create(node, "orders", [1], [1])
    min_isr.fence(node, brokers, 1)
    with Browser(tmp_path / "browser") as browser:
        browser.open(f"http://127.0.0.1:{watch.port}{watch.prefix}")
        browser.wait_for("#findings", "for 2 of 2 partitions", "cannot reach brokers 2 and 3")
        browser.wait_for("#banner", "orders", "broker 1")
        browser.wait_for("#last-events", "topic orders", "was created with 2 partitions", "was fenced")
        assert not any(word in browser.text("main").lower() for word in ("standby", "this node", "latency", "undefined", "node -1"))
        browser.follow("#views", "Topics")
        browser.follow("#rows", "orders")
        browser.wait_for("#list", "none")
        node.stop()
        browser.wait_for("#banner", "no records from a leader")
        assert browser.errors == []
    code, report = watch.end()
    assert code == 4 and "The report is not up to date" in report


def test_a_closed_terminal_and_a_broken_pipe_do_not_lose_the_report(cluster):
    node = single_voter(cluster, {})
    watch = watching(cluster, node)
    watch.signal(signal.SIGHUP)
    watch.wait_for_exit(0)
    assert "Hayward would have decided" in watch.output.read_text()
    since = len(watch.log())
    watch.start(stdout=subprocess.PIPE).wait_for_log("Ctrl+C", since=since)
    watch.process.stdout.close()
    assert watch.end()[0] == 4 and "Hayward would have decided" in watch.log()


def test_a_port_that_closes_is_a_crash_only_if_the_fence_follows(cluster):
    port = free_port()
    listener = socket.create_server(("127.0.0.1", port))
    node, brokers = with_brokers(cluster, {1: port})
    watch = watching(cluster, node, "--json")

    def close_port(listener):
        watch.wait_for("report.json", lambda report: report["crashes"]["watched"] == 1)
        connection, _ = listener.accept()
        listener.close()
        connection.close()
        watch.wait_for("report.json", lambda report: [each["broker"] for each in report["crashes"]["unreachable"]] == [1, 2, 3])
    close_port(listener)
    close_port(socket.create_server(("127.0.0.1", port)))
    min_isr.fence(node, brokers, 1, 2)
    watch.wait_for("report.json", lambda report: len(report["crashes"]["last_fences"]) == 2)
    crashes = json.loads(watch.end()[1])["crashes"]
    assert [(each["broker"], each["port"]) for each in crashes["last_fences"]] == [(1, "closed"), (2, "unknown")]
    assert [(each["broker"], each["address"]) for each in crashes["last_went_on"]] == [(1, f"127.0.0.1:{port}")]


def test_it_goes_on_with_a_renewed_certificate_after_a_restart(cluster, tmp_path):
    authority = certificates.Authority(tmp_path)
    node = cluster.hayward(settings={**QUIET, **certificates.node(authority.sign("node"), authority.trust)})
    store = authority.sign("watch")
    watch = watching(cluster, node, "--command-config", certificates.client_file(tmp_path / "client.properties", store, authority.trust))
    epoch = watch.wait_for("status.json", lambda status: status["leader"] > 0)["epoch"]
    authority.sign("watch", days=-1, into=store)
    kill(node)
    watch.wait_for_log("new connections use the changed settings")
    node.start()
    watch.wait_for_log("certificate expired")
    authority.sign("watch", into=store)
    watch.wait_for("status.json", lambda status: status["leader"] > 0 and status["epoch"] > epoch and not status["problems"])


def test_records_that_the_leader_has_deleted_are_counted(cluster):
    node = single_voter(cluster, {**SNAPSHOTS, "internal.metadata.log.segment.bytes": 1024})
    watch = watching(cluster, node)
    watch.pause()
    watch.wait_paused()
    for number in range(20):
        grow_until_next_snapshot(node, f"t{number}")
    node.stop()
    *old, newest = snapshots(node)  # retention would delete them only after a minute
    replaced = [segment for segment in node.segments() if end_of(segment) <= end_of(newest)][:-1]
    for path in (*old, *(file for segment in replaced for file in segment.parent.glob(segment.stem + ".*"))):
        path.unlink(missing_ok=True)
    node.start().wait_ready()
    create(node, "last")
    watch.resume()
    watch.wait_for("topics.json?search=last", lambda found: found["matches"] == 1)
    code, report = watch.end()
    assert code == 0 and "could not be judged, because the leader's log had moved past the command" in report


def test_another_history_ends_it_with_the_report(cluster):
    node = single_voter(cluster, {})
    watch = watching(cluster, node, "--json")
    kill(node)
    restore(None, node.data)
    node.format()
    watch.pause()
    node.start().wait_ready()
    register_broker((node.host, node.port))
    create(node, "more")
    watch.resume()
    watch.wait_for_exit(3)
    report = json.loads(watch.output.read_text())
    assert not report["done"] and "different histories" in report["error"] and report["decisions"]["operations"]["return"] == 1


@pytest.mark.parametrize("instead, code", [(2, 0), (3, 1)])
def test_a_directory_is_judged_and_stays_as_it_is(cluster, instead, code):
    node, brokers = with_brokers(cluster)
    min_isr.create(node, "orders", *[[1, 2, 3]] * 10)
    min_isr.fence(node, brokers, 1)
    node.stop()
    spoil_election(node.data / SEGMENT, 2, instead)
    before = contents(node.data)
    done = run("watch", "--from", node.data, "--json")
    report = json.loads(done.stdout)
    assert (done.returncode, report["decisions"]["equal"], report["crashes"]) == (code, 10 - code, None), done
    assert [(each["partition"], each["written"]["leader"], each["hayward"]["leader"])
            for each in report["decisions"]["differences"]] == [(0, 3, 2)] * code
    assert contents(node.data) == before


def test_wrong_addresses_and_clusters_are_errors(cluster, tmp_path):
    node = single_voter(cluster, {})
    run_until(4, "127.0.0.1:1: ", "watch", "--controller", "127.0.0.1:1", "--timeout-ms", 50)
    run_until(3, f"found {CLUSTER_ID}", "watch", "--controller", node.bootstrap, "--cluster-id", "anotherClusterAAAAAAAA")
    run_until(2, "found both", "watch", "--controller", node.bootstrap, "--from", node.data)
    assert not json.loads(run("watch", "--from", tmp_path / "missing", "--json").stdout)["done"]


@pytest.mark.slow
def test_its_memory_does_not_grow(cluster):
    node, brokers = with_brokers(cluster)
    min_isr.create(node, "orders", *[[1]] * 200)
    watch = watching(cluster, node)

    def memory_after(rounds):
        for _ in range(rounds):
            min_isr.fence(node, brokers, 1)
            wait_until("broker 1 is back", lambda: brokers.beat(1))
        end = wire.described(wire.ask(node.port, wire.describe_quorum(), 60))["high_watermark"]
        watch.wait_for("report.json", lambda report: report["last"]["offset"] >= end - 1)
        return int(watch.get("metrics").partition("\nprocess_resident_memory_bytes ")[2].split()[0])
    warm = memory_after(1500)
    assert memory_after(6000) < warm + (2 << 20)
