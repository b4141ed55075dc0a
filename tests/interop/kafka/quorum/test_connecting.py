"""Hayward connects to a controller that does not answer, or that has a certificate for another host."""
import socket
import time

import pytest

from tests.harness import certificates
from tests.harness.cpu_waits import Stopwatch
from tests.harness.processes import wait_until, write_properties
from tests.harness.quorum import Quorum

ANY_HOST = {"ssl.endpoint.identification.algorithm": ""}


@pytest.fixture
def pair(cluster, jvm, tmp_path):
    """A Java controller, and a Hayward controller that knows only the address of the other. Neither is started."""
    authority = certificates.Authority(tmp_path / "certificates")
    settings = certificates.node(authority.sign("node", names="DNS:elsewhere.example"), authority.trust)
    quorum = Quorum(cluster, jvm, ["java"], dynamic=True, settings={**settings, **ANY_HOST}, start=False)
    quorum.extra = {**settings, "controller.quorum.bootstrap.servers": quorum.bootstrap}
    observer = quorum.prepare("hayward")
    quorum.format(observer, "--no-initial-controllers")
    return quorum.nodes[3001], observer


def test_a_certificate_for_another_host_is_refused(pair, jvm):
    """Hayward refuses the certificate, and connects again about as often as a Java controller: every 0.2 to 0.6 s."""
    leader, observer = pair
    leader.start().wait_ready()
    observer.start()
    observer.wait_for_log(f"cannot connect to the controller {leader.bootstrap}: the TLS handshake failed (IP address mismatch)", 60)
    begun, failures = time.monotonic(), leader.log().count("(SSL handshake failed)")
    time.sleep(3)
    wait_until("three more attempts", lambda: leader.log().count("(SSL handshake failed)") - failures >= 3, 60)
    assert leader.log().count("(SSL handshake failed)") - failures <= 5 + (time.monotonic() - begun) / 0.2
    assert not observer.records(jvm)

    observer.stop()
    write_properties(observer.config, {**observer.settings, **ANY_HOST})
    observer.start()
    wait_until(lambda: f"the observer has registered itself: {observer.log()[-1500:]}", lambda: observer.node_id in [
        record["data"]["controllerId"] for record in observer.records(jvm, "RegisterControllerRecord")], 60, 0.2)


def test_a_connection_to_a_silent_controller_times_out(pair):
    """Hayward gives up after controller.quorum.request.timeout.ms, and connects again. Java waits for about 10 s."""
    leader, observer = pair
    with socket.create_server(("127.0.0.1", leader.port)) as silent:
        silent.settimeout(60)
        started = time.monotonic()  # the connection cannot be older, even if this test accepts it late
        observer.start()
        client, _ = silent.accept()
        with client, Stopwatch([observer]) as watch:
            client.settimeout(60)
            while client.recv(4096):
                pass
        assert time.monotonic() - started > 1 and watch.own_s < 13
        silent.accept()[0].close()
