"""Clients do each step of a SASL login right and wrong, at Java's controller and at Hayward. Both must answer the same."""
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from tests.conftest import Cluster
from tests.differential import logins
from tests.harness.login import CLOSED, scram
from tests.harness.processes import free_port, listening, wait_until
from tests.harness.stalls import Stalls

LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="node-pw"'
USERS = r'user_node="node-pw" user_alice="alice-pw" user_bob="b\\"q"'
SCRAM_LOGIN = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
ADD_ALICE = [flag for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512")
             for flag in ("--add-scram", f"{mechanism}=[name=alice,password=alice-pw]")]


def settings():
    """A plain listener for the controller itself, and two listeners with SASL. Only the second one (LIMITED)
    limits the time of a session."""
    plain_port, login, limited = free_port(), free_port(), free_port()
    listeners = f"CONTROLLER://127.0.0.1:{plain_port},LOGIN://127.0.0.1:{login},LIMITED://127.0.0.1:{limited}"
    return plain_port, login, limited, {
        "listeners": listeners, "advertised.listeners": listeners, "controller.listener.names": "CONTROLLER,LOGIN,LIMITED",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT,LIMITED:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256", "listener.name.limited.scram-sha-256.sasl.jaas.config": SCRAM_LOGIN,
        "listener.name.login.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
        "listener.name.login.scram-sha-256.sasl.jaas.config": SCRAM_LOGIN,
        "listener.name.login.scram-sha-512.sasl.jaas.config": SCRAM_LOGIN, "connection.failed.authentication.delay.ms": 1000,
        "listener.name.login.plain.sasl.jaas.config": f"{LOGIN} {USERS};",
        "listener.name.limited.plain.sasl.jaas.config": f"{LOGIN} {USERS};",
        "listener.name.limited.connections.max.reauth.ms": logins.SESSION_MS,
        "delegation.token.secret.key": "a secret key",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:alice;User:node;User:ANONYMOUS"}


def knows_alice(port):
    with logins.Client(port) as login:
        return scram(login)[0] == "complete"


def run_rows(port, rows, slow):
    """Adds the rows in which a response was late to `slow`, with their port."""
    def run(row):
        for _ in range(20):
            with logins.Client(port) as login:
                try:
                    seen = row(login)
                except logins.TooSlow:
                    continue
                if login.slowest > 0.9:
                    slow[row] = port
                return seen
        raise AssertionError(f"{row.__name__} was always too slow")
    with ThreadPoolExecutor(len(rows)) as pool:
        return dict(zip((row.__name__ for row in rows), pool.map(run, rows)))


@pytest.fixture(scope="module")
def answers(tmp_path_factory, jvm, host):
    """{"java" or "hayward": {row: what the client saw}}."""
    maker = Cluster(tmp_path_factory.mktemp("sasl"), jvm)
    try:
        seen, slow = {}, {"java": {}, "hayward": {}}
        for kind, make, format_options in (("java", partial(host.controller, maker), {"jvm": jvm}), ("hayward", maker.hayward, {})):
            port, login, limited, extra = settings()
            controller = make(port=port, settings=extra, start=False, format=False)
            controller.format(*ADD_ALICE, **format_options)
            controller.start().wait_ready()
            wait_until("the credentials are known", lambda: listening(login) and listening(limited) and knows_alice(login), 90, 0.1)
            seen[kind] = {}
            with Stalls() as stalls:
                for at, rows in (login, logins.ROWS), (limited, logins.WITH_LIMIT), (port, logins.WITHOUT_LOGIN):
                    seen[kind] |= run_rows(at, rows, slow[kind])
        # A stalled process looks like one that delays its response on purpose, but it does not stall every time.
        for kind in ("java", "hayward") * 3:
            late, slow[kind] = slow[kind], {}
            for row, at in late.items():
                if seen["java"][row.__name__] != seen["hayward"][row.__name__]:
                    if kind == "java" or stalls.excuse(f"a response in {row.__name__} was late"):
                        seen[kind] |= run_rows(at, [row], slow[kind])
        seen["log"] = controller.log()
        yield seen
    finally:
        maker.end()


@pytest.mark.parametrize("row", [row.__name__ for row in logins.ROWS + logins.WITH_LIMIT + logins.WITHOUT_LOGIN])
def test_hayward_answers_logins_as_java_does(answers, row):
    assert answers["hayward"][row] == answers["java"][row]


def test_right_logins_work_and_wrong_ones_do_not(answers):
    seen = answers["hayward"]
    assert seen["log_in_as_java_does"][-1] is True
    assert seen["send_a_wrong_password"] == (((58, "Authentication failed: Invalid username or password", b"", 0), True), CLOSED)


def test_failed_logins_are_logged(answers):
    assert "closed the connection from 127.0.0.1" in answers["log"] and "SASL login failed (" in answers["log"]
