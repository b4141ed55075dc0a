"""Controllers and brokers that log in to each other by SASL."""
import contextlib
import time

import pytest

from tests.harness import wire
from tests.harness.login import CLOSED, SUPER_USERS, Connection, authenticate, handshake, login_settings, plain
from tests.harness.processes import write_properties
from tests.harness.quorum import Quorum

SCRAM_USERS = [flag for user in SUPER_USERS for flag in ("--add-scram", f"SCRAM-SHA-256=[name={user},password={user}-pw]")]


def use_topic(jvm, broker, name):
    """Creates a topic, which needs the controller, and sends a message through it."""
    address = ("--bootstrap-server", broker.bootstrap)
    broker.create_topic(jvm, name)
    jvm.tool("console-producer", *address, "--topic", name, stdin=f"to {name}\n")
    read = jvm.tool("console-consumer", *address, "--topic", name, "--from-beginning", "--max-messages", 1, "--timeout-ms", 90000)
    assert read.out.strip() == f"to {name}"


def test_a_quorum_and_a_broker_log_in_with_sasl_plain(cluster, jvm):
    """Two Hayward controllers and a Java controller. Each of them is stopped once, so the leader changes."""
    quorum = Quorum(cluster, jvm, ["hayward", "hayward", "java"], dynamic=True, settings=login_settings("node"))
    broker = cluster.broker(quorum, settings=login_settings("broker"))
    use_topic(jvm, broker, "first")
    for number, node in enumerate(quorum.nodes.values()):
        node.stop()
        use_topic(jvm, broker, f"without-{number}")
        node.start().wait_ready()
    assert broker.alive()


def test_controllers_with_scram_start_all_at_once(cluster, jvm):
    """With SCRAM, a quorum of only Java's controllers cannot start all at once: the credentials are in the log, which
    these controllers can only read after a login. Here, the two Hayward controllers elect a leader, and Java's
    controller then gets the credentials from this leader."""
    quorum = Quorum(cluster, jvm, ["hayward", "hayward", "java"], dynamic=True, format_flags=SCRAM_USERS,
                    settings=login_settings("node", "SCRAM-SHA-256"))
    broker = cluster.broker(quorum, settings=login_settings("broker", "SCRAM-SHA-256"))
    use_topic(jvm, broker, "first")
    for node in quorum.nodes.values():
        node.kill()
    quorum.start()
    use_topic(jvm, broker, "second")
    assert broker.alive()


def restart(quorum, mechanism, *nodes):
    """Restarts these controllers at the same time. They then log in to the other controllers by `mechanism`."""
    for node in nodes:
        process = quorum.nodes[node]
        process.kill()
        write_properties(process.config, {**process.settings, "sasl.mechanism.controller.protocol": mechanism})
    quorum.start(*nodes)


def high_watermark(quorum):
    """The high watermark of the leader, or 0 if there is no leader."""
    for port in quorum.ports.values():
        with contextlib.suppress(OSError), Connection(port) as client:
            client.log_in("node")
            answer = client.ask(wire.describe_quorum())
            if answer != CLOSED and (told := wire.described(answer))["error"] == 0:
                return max(told["high_watermark"], 0)
    return 0


def commits(quorum, seconds=60):
    """Whether the quorum commits records within the given time. A quorum of two controllers can do this only if they
    can log in to each other."""
    seen, deadline = set(), time.monotonic() + seconds
    while time.monotonic() < deadline:
        seen.add(high_watermark(quorum))
        if len(seen - {0}) > 1:
            return True
        time.sleep(0.1)
    return False


def with_both_mechanisms(cluster, jvm, kinds, **options):
    settings = {**login_settings("node", "SCRAM-SHA-256"), **login_settings("node"), "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256"}
    return Quorum(cluster, jvm, kinds, dynamic=True, format_flags=SCRAM_USERS, settings=settings, **options)


def test_one_controller_changes_to_scram(cluster, jvm):
    """Only one controller restarts. The other one keeps running and knows the SCRAM credentials, so it can check the
    login."""
    quorum = with_both_mechanisms(cluster, jvm, ["hayward", "java"])
    assert commits(quorum)
    restart(quorum, "SCRAM-SHA-256", 3001)
    assert commits(quorum)


@pytest.mark.slow
@pytest.mark.parametrize("kind, mechanisms", [("java", ("SCRAM-SHA-256", "PLAIN")),
                                              ("hayward", ("SCRAM-SHA-256", "PLAIN", "SCRAM-SHA-256"))])
def test_two_controllers_start_with_scram(cluster, jvm, kind, mechanisms):
    """Java's controllers find no leader until they use PLAIN."""
    quorum = with_both_mechanisms(cluster, jvm, [kind, kind], start=False)
    for mechanism in mechanisms:
        restart(quorum, mechanism, *quorum.nodes)
        works = kind == "hayward" or mechanism == "PLAIN"
        assert commits(quorum, 60 if works else 6) == works


def test_failed_logins_are_logged_at_a_limited_rate(cluster):
    controller = cluster.hayward(settings=login_settings("node"))
    begun = time.monotonic()
    for _ in range(10):
        with Connection(controller.port) as client:
            client.ask(handshake("PLAIN"))
            client.ask(authenticate(plain("node", "wrong")))
    controller.wait_for_log("closed the connection from 127.0.0.1: SASL login failed (PLAIN: Authentication failed: Invalid username or password)", 60)
    assert controller.log().count("SASL login failed") <= 1 + (time.monotonic() - begun) / 10, "at most one line in ten seconds"
    assert "wrong" not in controller.log()
