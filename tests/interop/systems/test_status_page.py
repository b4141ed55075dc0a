"""The HTTP server of a controller: the health checks in a quorum, the status page in a browser, and HTTP clients that
try to disturb the brokers. Also tests the log."""
import json
import re
import resource
import shutil
import socket
import subprocess

import pytest

from tests.harness import reports, scrape
from tests.harness.cpu_waits import CpuWaits
from tests.harness.http_quorum import Http
from tests.harness.processes import HAYWARD, free_port, wait_until

BROKERS = 1000


def test_health_of_a_quorum(cluster, jvm):
    http = Http(cluster, jvm, 3)
    http.wait_for("/readyz", 200)
    http.wait_for("/may-stop", 200)

    def roles():  # on a busy machine, the leader can change at any time
        leader = http.quorum.leader().node_id
        return leader, *(node for node in http.quorum.living() if node != leader)

    def shown(node):
        status = json.loads(http.get(node, "/status.json")[1])
        return status["leader"], status["problems"], {voter["id"]: voter["state"] for voter in status["voters"]}

    def healthy():
        leader, follower, other = roles()
        return shown(follower) == (leader, [], {leader: "leader", follower: "current", other: "current"})
    wait_until(lambda: f"the page shows a healthy quorum: {shown(roles()[1])}", healthy, 90, 0.2)
    _, follower, other = roles()
    assert re.search(r"^kafka_server_raftchannelmetrics_request_total [1-9]", http.get(follower, "/metrics")[1], re.M)

    http.quorum.nodes[other].kill()  # now the quorum cannot lose another node; the leader notices this after a moment
    http.wait_for("/may-stop", 503)
    wait_until("/may-stop names the killed node", lambda: f"{other}" in http.get(follower, "/may-stop")[1], 60, 0.2)
    wait_until("the leader is ready", lambda: http.get(roles()[0], "/readyz")[0] == 200, 60, 0.2)
    wait_until("the leader's page shows that only the killed node lags", lambda: [other] == [
        voter["id"] for voter in json.loads(http.get(roles()[0], "/status.json")[1])["voters"] if voter["lag"] > 0], 60, 0.2)

    leader, follower = roles()
    http.quorum.nodes[leader].kill()
    http.wait_for("/readyz", 503)
    wait_until("/readyz names the reason", lambda: "no leader" in http.get(follower, "/readyz")[1], 60, 0.2)
    assert http.get(follower, "/livez") == (200, "alive\n")


@pytest.mark.skipif(shutil.which("chromium") is None, reason="LEFT OUT: chromium is not installed")
def test_a_voter_that_sleeps_through_a_transfer_does_not_say_that_the_leader_was_gone(cluster, jvm):
    http = Http(cluster, jvm, 3)

    def transfer(told):
        old = http.quorum.nodes[told["leader"]]
        chosen, sleeper = (node for node in http.quorum.nodes.values() if node is not old)
        sleeper.pause()
        try:
            done = reports.hayward(old, "quorum", "transfer", chosen.node_id)
        finally:
            sleeper.resume()
        assert done.returncode == 0, done

        def shown(node):
            port = http.ports[node.node_id]
            wait_until("the page has the new leader", lambda: reports.page(port)["leader"] == chosen.node_id, 60, 0.2)
            return re.findall(r"leads epoch [^<]*", scrape.browse(f"http://127.0.0.1:{port}/", "--dump-dom"))[0]
        assert shown(old).endswith(f"node {old.node_id} was asked to hand the leadership over.")
        assert "gone" not in shown(sleeper)  # the news of the transfer may not have reached it
    http.quorum.repeat_after_election(transfer)


@pytest.fixture
def busy(cluster, request):
    """A controller with 1,000 model brokers that send heartbeats for `request.param` seconds, and its HTTP port."""
    http = free_port()
    controller = cluster.hayward(settings={"hayward.http.listener": f"127.0.0.1:{http}"})
    load = subprocess.Popen([str(HAYWARD), "load", "--controller", controller.bootstrap, "--brokers", str(BROKERS), "--rate", "1000",
                             "--phases", "register,unfence,create,steady", "--topics", "20", "--duration", str(request.param),
                             "--give-up", "120", "--quiet", "--keep-brokers", "--json", "-"],
                            stdout=subprocess.PIPE, text=True)
    try:
        wait_until("the brokers are active", lambda: scrape.metrics(http)["kafka_controller_kafkacontroller_activebrokercount"] == BROKERS, 120, 0.2)
        with CpuWaits([controller.process.pid, load.pid]) as stalls:
            yield http, load, stalls
    finally:
        load.kill()
        load.wait()


@pytest.mark.skipif(shutil.which("chromium") is None, reason="LEFT OUT: chromium is not installed")
@pytest.mark.parametrize("busy", [600], indirect=True)
def test_the_status_page_works_in_a_browser(busy, tmp_path):
    address = f"http://127.0.0.1:{busy[0]}/"
    page = scrape.browse(address, "--dump-dom")
    assert "Everything is fine" in page and "Node <b>3000</b> (this node) leads" in page
    assert len(re.findall(r'<button class="(?:active|late)"', page)) == BROKERS
    assert "was unfenced" in page or "was created with" in page, "the page has the newest events"
    picture = tmp_path / "page.png"
    scrape.browse(address, "--window-size=1200,1400", f"--screenshot={picture}")
    assert picture.stat().st_size > 50_000


@pytest.mark.parametrize("busy", [15], indirect=True)
def test_http_clients_do_not_disturb_the_brokers(busy):
    """10,000 connections: some send nothing, others send malformed or very large requests, and no client reads a
    response."""
    port, load, stalls = busy
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 11_000), hard))
    sockets = []
    try:
        for i in range(min(10_000, min(hard, 11_000) - 500)):
            s = socket.socket()
            s.setblocking(False)
            s.connect_ex(("127.0.0.1", port))
            sockets.append(s)
            request = (b"", b"GET /" + b"x" * 70_000, b"POST / HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n", b"\0" * 100,
                       b"GET /status.json HTTP/1.1\r\nHost: x\r\n\r\n", b"GET /../../etc/passwd HTTP/1.1\r\nHost: x\r\n\r\n",
                       b"GET /topics.json?search=%d HTTP/1.1\r\nHost: x\r\n\r\n" % i)[i % 7]
            try:
                s.send(request)
            except OSError:
                pass
        report = json.loads(load.communicate(timeout=180)[0])
    finally:
        for s in sockets:
            s.close()
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    steady = next(phase for phase in report["phases"] if phase["name"] == "steady")
    assert report["failures"] == 0 and steady["ok"] == 15_000, steady
    assert steady["latency_us"]["p99"] / 1e6 < 0.5 + 2 * stalls.longest_stall_s, steady  # much shorter than a lease
    wait_until("the page answers again", lambda: scrape.get(port, "/livez") == (200, "alive\n"))
    wait_until("topics can be listed again", lambda: scrape.get(port, "/topics.json")[0] == 200)
    assert scrape.get(port, "/%2e%2e/etc/passwd")[0] == scrape.get(port, "/metrics/x")[0] == 404


def test_the_log_has_json_lines_and_a_level(cluster, jvm):
    """Kafka's tool can change the level of the log."""
    controller = cluster.hayward(settings={"hayward.log.format": "json"})
    loggers = ["--bootstrap-controller", controller.bootstrap, "--entity-type", "broker-loggers", "--entity-name", "3000"]
    assert "root=INFO" in jvm.tool("configs", *loggers, "--describe").out
    jvm.tool("configs", *loggers, "--alter", "--add-config", "root=ERROR")
    assert "root=ERROR" in jvm.tool("configs", *loggers, "--describe").out
    refused = jvm.tool("configs", *loggers, "--alter", "--add-config", "root=LOUD", check=False)
    assert refused.exit != 0 and "not a supported log level" in refused.out + refused.err
    controller.stop()
    lines = [json.loads(line) for line in controller.log().splitlines()]
    assert {line["node"] for line in lines} == {3000} and lines[0]["message"].startswith("Hayward ")
    assert any(line["message"].startswith('audit: logger "root" was set to ERROR; IncrementalAlterConfigs by') for line in lines)
    assert lines[-1]["message"] == "the level of the log is now ERROR" and lines[-1]["level"] == "warning"
