"""Logins by SASL/GSSAPI, with a real KDC. A Java controller and a Java broker log in to Hayward, and Hayward logs in to
the Java controller."""
import contextlib
import subprocess

import pytest

from tests.differential.listeners import user_of
from tests.harness.hosts_file import INSIDE
from tests.harness.kerberos import INTEGRITY_LAYER, Realm, client_tokens
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port, wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.sasl import Login

REFUSED = 58, "Authentication failed during authentication due to invalid credentials with SASL mechanism GSSAPI"


@pytest.fixture
def realm(tmp_path, monkeypatch):
    realm = Realm(tmp_path / "kdc")
    for name, value in realm.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", realm.java_options)
    yield realm.start()
    realm.kill()


def settings(realm, principal):
    key_tab = realm.key_tab(principal)
    return {
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "sasl.mechanism.controller.protocol": "GSSAPI", "sasl.enabled.mechanisms": "GSSAPI", "sasl.kerberos.service.name": "kafka",
        "listener.name.controller.gssapi.sasl.jaas.config":
            f'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="{key_tab}" principal="{principal}@LAB";',
        "sasl.kerberos.principal.to.local.rules": "RULE:[2:$1-$2](kafka-localhost)s/-.*//,DEFAULT",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:kafka;User:broker;User:ANONYMOUS"}


def test_controllers_and_a_broker_log_in_with_kerberos_tickets(cluster, jvm, realm):
    """Each controller is stopped once, so each one must log in to the others again."""
    hosts = {node: "localhost" for node in (3001, 3002, 3003)}
    quorum = Quorum(cluster, jvm, ["hayward", "hayward", "java"], dynamic=True, settings=settings(realm, "kafka/localhost"), hosts=hosts)
    broker = cluster.broker(quorum, settings=settings(realm, "broker"))
    for number, node in enumerate(quorum.nodes.values()):
        node.stop()
        broker.create_topic(jvm, f"without-{number}")
        node.start().wait_ready()


def log_in(port, service="kafka", **options):
    """Returns how many tokens the client sent, and the client's user name or the error."""
    client, answer, error, sent = client_tokens(f"{service}@localhost", **options), None, 0, 0
    with Login(port, "GSSAPI") as login:
        with contextlib.suppress(StopIteration):
            while not error:
                error, text, answer, _ = login.send(client.send(answer))
                sent += 1
        return sent, (error, text) if error else user_of(login.socket)


@pytest.mark.parametrize("kind", [pytest.param("java", marks=pytest.mark.slow), "hayward"])
def test_clients_log_in_with_kerberos_tickets(cluster, realm, monkeypatch, kind):
    """Java's clients do not ask for mutual authentication, but those of other libraries do."""
    monkeypatch.setenv("KRB5_CLIENT_KTNAME", str(realm.key_tab("alice")))
    monkeypatch.setenv("KRB5CCNAME", f"FILE:{realm.folder}/tickets")
    realm.key_tab("other/localhost")
    port = getattr(cluster, kind)(settings={**settings(realm, "kafka/localhost"), "delegation.token.secret.key": "a secret key"}).port
    wait_until(lambda: f"alice can log in: {log_in(port)}", lambda: log_in(port) == (3, "User:alice"))
    assert log_in(port, mutual=False) == (2, "User:alice")
    assert log_in(port, layer=INTEGRITY_LAYER) == (3, REFUSED)
    assert log_in(port, service="other") == (1, REFUSED)


def test_a_start_without_key_tab_is_refused(cluster, realm):
    controller = cluster.hayward(start=False, settings={**settings(realm, "kafka/localhost")})
    (realm.folder / "kafka-localhost.keytab").unlink()
    controller.start().wait_for_exit(2)
    assert "kafka/localhost@LAB" in controller.log() and "not found" in controller.log()


@pytest.mark.parametrize("host, in_principal", [("alias.test", "alias.test"), ("real", "real.test"), ("alias.test", "real.test")])
def test_controllers_log_in_when_their_host_has_several_names(cluster, realm, names, host, in_principal):
    """krb5.conf has its defaults for DNS. Java uses the first two principals, and libkrb5 the third."""
    config = realm.folder / "krb5.conf"
    config.write_text(config.read_text().replace(" dns_canonicalize_hostname = false\n rdns = false\n", ""))
    names.resolve({"real.test real alias.test": "127.0.0.2"})
    common = {**settings(realm, f"kafka/{in_principal}"), "sasl.kerberos.principal.to.local.rules": "DEFAULT"}
    if in_principal != "real.test":
        realm.key_tab("kafka/real.test")  # the KDC knows this principal, but the controllers do not have its key
    ports, inside = {1: free_port(), 2: free_port()}, [*INSIDE, str(names.file)]
    for node, port in ports.items():
        controller = cluster.hayward(start=False, format=False, name=str(node), node_id=node, host="127.0.0.2", port=port, inside=inside, settings={
            **common, "advertised.listeners": f"CONTROLLER://{host}:{port}", "controller.quorum.bootstrap.servers": "",
            "controller.quorum.voters": ",".join(f"{voter}@{host}:{ports[voter]}" for voter in ports)})
        subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", controller.config], check=True)
        controller.start().wait_ready()
    status = [*inside, HAYWARD, "quorum", "status", "--bootstrap-controller", f"{host}:{ports[1]}", "--command-config", controller.config]
    wait_until("the quorum is healthy", lambda: subprocess.run(status).returncode == 0, 90, 0.3)


def test_a_tool_logs_in_with_the_tickets_of_kinit(cluster, realm, monkeypatch, tmp_path):
    controller = cluster.hayward(settings=settings(realm, "kafka/localhost"))
    write_properties(tmp_path / "client", {"security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": "kafka"})
    (tmp_path / "jaas").write_text("KafkaClient { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true; };")
    monkeypatch.setenv("KAFKA_OPTS", f"-Djava.security.auth.login.config={tmp_path}/jaas")
    monkeypatch.setenv("KRB5CCNAME", f"FILE:{tmp_path}/tickets")
    status = [HAYWARD, "status", "--controller", f"localhost:{controller.port}", "--command-config", tmp_path / "client"]
    assert "No Kerberos credentials" in subprocess.run(status, capture_output=True, text=True).stderr
    realm.run("kinit", "-k", "-t", realm.key_tab("broker"), "broker")
    wait_until("the tool logs in", lambda: subprocess.run(status).returncode == 0, 60, 0.3)
