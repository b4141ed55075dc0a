"""The same clients connect to Java's controller and to Hayward, with TLS and with limits for connections. They must get
the same results from both."""
import re
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from tests.conftest import Cluster
from tests.differential import listeners
from tests.differential.comparison import wait_until_registered
from tests.differential.side import ALTER_QUOTAS, Side
from tests.harness import certificates
from tests.harness.certificates import serial, served
from tests.harness.jvm import ToolFailed
from tests.harness.processes import listening, wait_until, write_properties
from tests.harness.security import login

WITHOUT_PASSWORD = "a trust store without its password"
# Rows in which Hayward intentionally behaves better than Java: {row: (Java's result, Hayward's result)}
BETTER = {
    # Java sends a TLS alert even to a client without TLS. If this client is one of Kafka's tools, it reads the first bytes of
    # the alert as the size of a response, and runs out of memory.
    "a client without TLS": (b"\x15\x03\x03\x00\x02\x02\x50", b""),
    "a tool without TLS": ("OutOfMemoryError", "TimeoutException"),
    # Java can resume a TLS session only on the network thread that has created it, because each thread has its own keys.
    "resumed sessions": (1, 3),
    # Java and Hayward refuse the client, but Java 17 does not send a TLS alert, and Java 25 does.
    WITHOUT_PASSWORD: ("closed", "refused"),
    "a replaced file": ("old", "new"),
}
# No other client connects from this address, so the limits for one address count only the connections of the test.
OWN_ADDRESS = "127.0.0.9"


@pytest.fixture(scope="module")
def keys(tmp_path_factory, jvm):
    folder = tmp_path_factory.mktemp("keys")
    authority = certificates.Authority(folder / "authority")
    return authority, listeners.make_stores(folder, authority, jvm)


def start_sides(cluster, host, keys, settings=None):
    """Java's controller and Hayward, with the same settings."""
    found = {}
    for name, start in ("java", partial(host.controller, cluster)), ("hayward", cluster.hayward):
        (cluster.folder / f"{name}-files").mkdir()
        at = found[name] = listeners.Listeners(cluster.folder / f"{name}-files", *keys)
        at.process = start(port=at.port, settings={**at.settings, **(settings or {})})
        wait_until("all listeners are open", lambda: all(map(listening, at.ports.values())), 90)
    return found


@pytest.fixture(scope="module")
def sides(tmp_path_factory, jvm, host, keys):
    """For the tests that do not change the controllers."""
    maker = Cluster(tmp_path_factory.mktemp("listeners"), jvm)
    try:
        yield start_sides(maker, host, keys)
    finally:
        maker.end()


@pytest.fixture
def own_sides(cluster, host, keys):
    return start_sides(cluster, host, keys)


def compare(results):
    wrong = {row: (java, results["hayward"][row]) for row, java in results["java"].items()
             if (java, results["hayward"][row]) != BETTER.get(row, (java, java))
             and (row, java, results["hayward"][row]) != (WITHOUT_PASSWORD, "refused", "refused")}
    assert not wrong, f"(Java, Hayward): {wrong}"


def test_listeners_behave_as_in_java(sides):
    """Runs all functions in listeners.ROWS. Both controllers are tested at the same time, because many of these
    functions take some seconds."""
    results = {name: {} for name in sides}

    def ask(name):
        for row, function in listeners.ROWS.items():
            try:
                results[name][row] = function(sides[name])
            except Exception as error:
                results[name][row] = repr(error)
    threads = [threading.Thread(target=ask, args=(name,)) for name in sides]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    compare(results)
    assert results["java"]["key update"] is True
    # Only Hayward is tested with this group, because some Linux distributions disable finite-field Diffie-Hellman in Java.
    assert listeners.s_client(sides["hayward"], b"", "-groups", "ffdhe2048", "-tls1_3") is True


def test_idle_clients_are_disconnected_as_in_java(cluster, host, keys):
    impatient = start_sides(cluster, host, keys, {"connections.max.idle.ms": listeners.IDLE_S * 1000})
    with ThreadPoolExecutor() as pool:
        assert dict(zip(impatient, pool.map(listeners.idle, impatient.values()))) == {"java": True, "hayward": True}


@pytest.mark.parametrize("listener, settings", [
    ("PLAIN", lambda stores, trust: {}),
    ("REQUIRED", lambda stores, trust: {"security.protocol": "SSL", **certificates.tls(stores["alice"], trust)}),
    ("LOGIN", lambda stores, trust: login("alice")),
    ("SECURE_LOGIN", lambda stores, trust: {**login("alice"), **certificates.trusting(trust), "security.protocol": "SASL_SSL"})])
def test_the_admin_client_connects(sides, jvm, listener, settings):
    """Runs kafka-metadata-quorum, which uses the Admin client with bootstrap.controllers."""
    for name, at in sides.items():
        file = at.store.with_name(f"{listener}.properties")
        write_properties(file, settings(at.stores, at.authority.trust))
        told = jvm.tool("metadata-quorum", "--bootstrap-controller", f"127.0.0.1:{at.ports[listener]}", "--command-config", file,
                        "describe", "--status")
        assert f"LeaderId:               {at.process.node_id}\n" in told.out, (name, told)


def test_kafkas_tool_fails_with_the_wrong_security_settings(sides, jvm, tmp_path):
    """Kafka's tool gives up after default.api.timeout.ms. With Java's controller, a tool without TLS runs out of
    memory instead (see BETTER)."""
    rows = {"a tool without TLS": ("ANYBODY", {}), "a tool without a login": ("LOGIN", {}),
            "a tool with TLS on a listener without": ("PLAIN", {"security.protocol": "SSL"})}

    def ask(name, row):
        (listener, settings), file = rows[row], tmp_path / f"{name} {row}"
        # Only these tools need a JVM of their own, which has the small heap of Kafka's scripts.
        own_jvm = row in BETTER
        patience = 2000 if not own_jvm else 60000 if name == "java" else 6000  # Java's response must arrive, and then ends the tool
        write_properties(file, {"request.timeout.ms": patience, "default.api.timeout.ms": patience, **settings})
        run = jvm.run if own_jvm else jvm.tool
        with pytest.raises(ToolFailed) as failed:
            run("metadata-quorum", "--bootstrap-controller", f"127.0.0.1:{sides[name].ports[listener]}", "--command-config", file,
                "describe", "--status", timeout=180)
        return re.findall("OutOfMemoryError|TimeoutException", str(failed.value))[0]
    with ThreadPoolExecutor() as pool, ThreadPoolExecutor(1) as in_turn:
        found = {name: {row: (pool if row in BETTER else in_turn).submit(ask, name, row) for row in rows} for name in sides}
        compare({name: {row: told.result() for row, told in results.items()} for name, results in found.items()})


def test_kcat_connects(sides):
    """librdkafka's client logs in. It then needs the Metadata request, which only brokers support."""
    for name, at in sides.items():
        login = ("security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", "sasl.username=alice", "sasl.password=alice-pw",
                 f"ssl.ca.location={at.authority.trust}")
        for listener, settings in ("PLAIN", ()), ("SECURE_LOGIN", login):
            options = [part for setting in ("debug=broker", *settings) for part in ("-X", setting)]
            done = subprocess.run(["kcat", "-L", "-m", "60", "-b", f"127.0.0.1:{at.ports[listener]}", *options],
                                  capture_output=True, text=True, timeout=120)
            assert "-> UP" in done.stderr and "Required feature not supported by broker" in done.stderr, (name, listener, done.stderr)


def configure(jvm, at, *arguments):
    """Changes the settings of the controller itself."""
    return jvm.tool("configs", "--bootstrap-controller", f"127.0.0.1:{at.port}", "--alter", "--entity-type", "brokers",
                    "--entity-name", at.process.node_id, *arguments, check=False).exit


def always(function):
    """Whether `function` is true four times in a row. Each call opens a connection, which can get another network
    thread of Java's controller. These threads do not all apply a change at the same time."""
    return all(function() for _ in range(4))


def served_after(at, store, old, seconds=60):
    """Returns "new" if the listener shows the certificate in `store` in time. If not, returns "old" or "another"."""
    new = serial(store)
    try:
        wait_until("the new certificate", lambda: always(lambda: served(at.ports["ANYBODY"]) == new), seconds, 0.5)
        return "new"
    except AssertionError:
        return "old" if served(at.ports["ANYBODY"]) == old else "another"


def test_certificates_can_change_at_run_time(own_sides, jvm):
    """Certificates and trust stores change while the controllers run."""
    results = {name: {} for name in own_sides}
    for name, at in own_sides.items():
        found, old = results[name], served(at.ports["ANYBODY"])
        location = "listener.name.anybody.ssl.keystore.location"
        at.authority.sign("node", into=at.store)
        found["a replaced file"] = served_after(at, at.store, old, 4 if name == "java" else 60)
        configure(jvm, at, "--add-config", "max.connections=1000")
        found["a replaced file and a change of another setting"] = served_after(at, at.store, old)
        old = served(at.ports["ANYBODY"])
        for row, options in (("another subject", {"subject": "/O=lab/CN=other"}), ("fewer host names", {"names": "DNS:localhost"})):
            at.authority.sign("node", into=at.store, **options)
            code = configure(jvm, at, "--add-config", f"{location}={at.store}")
            found[row] = code, served_after(at, at.store, old, 3)
        at.authority.sign("node", into=at.store)
        configure(jvm, at, "--add-config", f"{location}={at.store}")
        found["the same location again"] = served_after(at, at.store, old)
        configure(jvm, at, "--add-config", f"listener.name.requested.ssl.truststore.location={at.stores['stranger']}")
        wait_until(lambda: f"{name} uses the trust store: {at.process.log()[-1500:]}",
                   lambda: always(lambda: at.user("REQUESTED", "alice") == "refused"), 60, 0.2)
        found["another trust store"] = at.user("REQUESTED", "mallory"), at.user("REQUESTED", "alice")
        configure(jvm, at, "--add-config", "listener.name.anybody.ssl.client.auth=required")
        found["a change of client.auth"] = at.user("ANYBODY")
    compare(results)


def test_an_unusable_dynamic_key_store_setting_is_ignored_at_the_start(own_sides, jvm):
    """After a restart, the listener uses the certificate from server.properties."""
    results, location = {}, "listener.name.anybody.ssl.keystore.location"
    for name, at in own_sides.items():
        code = configure(jvm, at, "--add-config", f"{location}=/none.pem")
        at.process.stop()
        at.process.start()
        wait_until("all listeners are open", lambda: all(map(listening, at.ports.values())), 60)
        user = at.user("ANYBODY")  # waits until the controller is active
        time.sleep(1)
        results[name] = {"a key store that does not exist": (code, user, always(lambda: served(at.ports["ANYBODY"]) == serial(at.store)))}
        assert configure(jvm, at, "--delete-config", location) == 0
    compare(results)
    assert results["java"]["a key store that does not exist"][2]


def count_served(at, connections, seconds=2):
    clients = []
    for _ in range(connections):
        clients.append(socket.create_connection(("127.0.0.1", at.port), timeout=60, source_address=(OWN_ADDRESS, 0)))
    served_now = [s for s in clients if listeners.answers(s, seconds)]
    return clients, served_now


def test_connection_limits_can_change_at_run_time(own_sides, jvm):
    """The limits for connections change while the controllers run. Java's controller sometimes has a connection to
    itself. max.connections includes this connection, so Java's controller then serves one client less."""
    for name, at in own_sides.items():
        wait_until_registered(Side(name, at.process, jvm))
        clients, open_before = count_served(at, 11, 60)
        assert len(open_before) == 11
        assert configure(jvm, at, "--add-config", "max.connections=6") == 0, name
        wait_until(f"{name} closes connections", lambda: sum(listeners.answers(s, 60) for s in open_before) <= 6, 60)
        assert sum(listeners.answers(s, 60) for s in open_before) >= 4, name
        for s in clients:
            s.close()
        assert configure(jvm, at, "--delete-config", "max.connections") == 0, name
        assert configure(jvm, at, "--add-config", "max.connections.per.ip=5") == 0, name
        wait_until(f"{name} has the limit", lambda: limited(at) == 5, 60, 0.5)
        assert configure(jvm, at, "--delete-config", "max.connections.per.ip") == 0, name
        wait_until(f"{name} has no limit", lambda: limited(at) == 8, 60, 0.5)
        jvm.rpc(at.port, ALTER_QUOTAS, 1, {"entries": [{"entity": [{"entityType": "ip", "entityName": OWN_ADDRESS}], "ops": [
            {"key": "connection_creation_rate", "value": 2.0, "remove": False}]}], "validateOnly": False})
        wait_until(f"{name} limits the rate", lambda: limited(at, 40) < 40, 60, 1)


def limited(at, connections=8):
    """Opens `connections` connections from one address, and returns how many of them are served."""
    clients, open_now = count_served(at, connections, 0.5)
    for s in clients:
        s.close()
    return len(open_now)
