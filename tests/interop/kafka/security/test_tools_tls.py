"""`hayward status`, `quorum` and `load` connect to Hayward and to Java's controller with TLS or with a login."""
import json
import subprocess

import pytest

from tests.harness import certificates
from tests.harness.processes import HAYWARD, free_port, wait_until, write_properties
from tests.harness.security import LOGIN, login

PATIENT = ("--timeout-ms", 60000)


def hayward(*arguments):
    return subprocess.run([str(HAYWARD), *map(str, arguments)], capture_output=True, text=True, timeout=120)


def wait_for_error(text, *arguments):
    """Repeats a command until it prints this error. While a controller stalls, the command reports a timeout instead."""
    return wait_until(lambda: f"{text}: {hayward(*arguments)}", lambda: text in (done := hayward(*arguments)).stderr and done, 60, 0.2)


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return certificates.Authority(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def config(authority):
    return certificates.client_file(authority.folder / "client.properties", authority.sign("admin"), authority.trust)


@pytest.mark.parametrize("kind", ["hayward", "java"])
def test_tools_with_a_tls_listener(cluster, authority, config, kind):
    start = cluster.hayward if kind == "hayward" else cluster.java
    controller = start(settings=certificates.node(authority.sign("node"), authority.trust))
    where = ("--bootstrap-controller", controller.bootstrap)
    wait_until("the quorum is healthy", lambda: hayward(
        "quorum", "status", *where, "--command-config", config).returncode == 0, 60, 0.2)
    # The controller's own server.properties also has the TLS settings that the tool needs.
    told = hayward("quorum", "status", "--json", *where, *PATIENT, "--command-config", controller.config)
    assert json.loads(told.stdout)["leader"] == controller.node_id, told
    load = hayward("load", *where, "--command-config", config, "--brokers", 10, "--rate", 200, "--duration", 1, "--quiet",
                   "--json", "-")
    assert load.returncode == 0, load
    assert [phase["ok"] for phase in json.loads(load.stdout)["phases"] if phase["name"] == "steady"] == [200]
    if kind == "hayward":  # the port of a model broker needs no TLS
        crash = hayward("load", *where, "--command-config", config, "--phases", "register,unfence,kill", "--first-id", 2000,
                        "--brokers", 2, "--kill", 1, "--crash", "--clean-up")
        assert crash.returncode == 0 and "1 fenced before the end of the session" in crash.stdout and "Removed 2 model brokers" in crash.stdout, crash
    assert "active controller" in hayward("status", *where, *PATIENT, "--command-config", config).stdout
    for command in (("status",), ("quorum", "status", "--timeout-ms", 1500), ("load", "--quiet")):
        refused = wait_for_error("found one that uses TLS; name a file with the TLS settings: --command-config FILE", *command, *where)
        assert refused.returncode == 4, refused


def test_host_names_are_checked_as_java_does(cluster, jvm, authority, config):
    """Two listeners have different certificates: one has CN=localhost and no host names, the other has DNS:localhost.
    Java's tool and Hayward's tool accept both certificates for the host localhost, and refuse both for 127.0.0.1."""
    names = {"NAMELESS": "email:admin@example.com", "NAMED": "DNS:localhost"}
    ports = {"CONTROLLER": free_port(), **{listener: free_port() for listener in names}}
    listeners = ",".join(f"{listener}://localhost:{port}" for listener, port in ports.items())
    controller = cluster.hayward(port=ports["CONTROLLER"], settings={
        **certificates.node(authority.sign("node"), authority.trust), "listeners": listeners, "advertised.listeners": listeners,
        "controller.listener.names": ",".join(ports), "listener.security.protocol.map": ",".join(f"{name}:SSL" for name in ports),
        **{f"listener.name.{listener.lower()}.ssl.keystore.location":
           authority.sign("localhost", names=name, into=authority.folder / f"{listener}.pem") for listener, name in names.items()}})
    for listener in names:
        for host, accepted in ("localhost", True), ("127.0.0.1", False):
            address = f"{host}:{ports[listener]}"
            ours = hayward("status", "--controller", address, *PATIENT, "--command-config", config)
            java = jvm.tool("metadata-quorum", "--bootstrap-controller", address, "--command-config", config, "describe", "--status", check=False)
            assert (ours.returncode == 0, java.exit == 0) == (accepted, accepted), (listener, host, ours, java, controller.log()[-1000:])


def test_tls_settings_for_a_listener_without_tls_are_refused(cluster, config, tmp_path):
    controller = cluster.hayward()
    where = ("--bootstrap-controller", controller.bootstrap)
    refused = hayward("status", *where, *PATIENT, "--command-config", config)
    assert refused.returncode == 4 and "found one without TLS; correct security.protocol" in refused.stderr, refused
    wrong = tmp_path / "wrong.properties"
    for text, fault in (("security.protocol=TLS", 'expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, found "TLS"'),
                        ("security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/none", "/none")):
        wrong.write_text(text)
        refused = hayward("status", *where, "--command-config", wrong)
        assert refused.returncode == 2 and fault in refused.stderr, refused


def test_tools_log_in(cluster, tmp_path):
    """The tools log in to Java's controller by SASL/PLAIN."""
    controller = cluster.java(settings={
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "listener.name.controller.plain.sasl.jaas.config": f"{LOGIN.format('admin')} user_admin=\"admin-pw\";"})
    where = ("quorum", "status", "--timeout-ms", 3000, "--bootstrap-controller", controller.bootstrap)
    config = tmp_path / "client.properties"
    write_properties(config, login("admin"))
    wait_until("the quorum is healthy", lambda: hayward(*where, "--command-config", config).returncode == 0, 60, 0.2)
    wait_for_error("found one that needs a login", *where)
    wait_for_error("found one that needs a login", "status", "--controller", controller.bootstrap)
    load = hayward("load", "--bootstrap-controller", controller.bootstrap, "--command-config", config, "--brokers", 5, "--rate", 100,
                   "--duration", 1, "--quiet", "--json", "-")
    assert [phase["ok"] for phase in json.loads(load.stdout)["phases"] if phase["name"] == "steady"] == [100], load
    write_properties(config, login("stranger"))
    wait_for_error("Invalid username or password", *where, "--command-config", config)
    assert "InvalidReceiveException" not in controller.log(), "a tool has tried TLS"
