"""Certificates are renewed while a controller runs: by changed files, and by Kafka's dynamic settings."""
import json
import subprocess
import time

import pytest

from tests.harness import certificates, kafka_jars, wire
from tests.harness.certificates import serial, served
from tests.harness.kubernetes_api import KubernetesApi
from tests.harness.processes import HAYWARD, wait_until, write_properties

KEPT = "cannot use the new certificates, and keeps the old ones: "


@pytest.fixture
def authority(tmp_path):
    return certificates.Authority(tmp_path / "certificates")


@pytest.fixture
def secure(cluster, authority):
    """A controller with TLS. `.admin` is the certificate of a client, and `.client_file` has the settings for tools."""
    store = authority.sign("node", days=400)
    controller = cluster.hayward(settings=certificates.node(store, authority.trust))
    controller.store, controller.admin = store, authority.sign("admin")
    controller.client_file = certificates.client_file(authority.folder / "client.properties", controller.admin, authority.trust)
    return controller


def wait_served(controller, store):
    wait_until(lambda: f"the certificate of {store} is served; {controller.log()[-1500:]}",
               lambda: served(controller.port, controller.admin) == serial(store), 60, 0.2)


def status(controller):
    done = subprocess.run([HAYWARD, "status", "--json", "--controller", controller.bootstrap, "--command-config",
                           controller.client_file, "--timeout-ms", "60000"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def replace(file, text):
    """Changes the file in one step, so that the controller cannot find it empty."""
    file.with_suffix(".next").write_text(text)
    file.with_suffix(".next").replace(file)


def test_a_changed_certificate_file_is_loaded(authority, secure):
    assert served(secure.port, secure.admin) == serial(secure.store)
    shown = status(secure)["certificates"]
    assert [c["subject"] for c in shown] == ["CN=node,O=lab", "CN=authority"]
    assert 399 <= (shown[0]["expires_s"] - time.time()) / 86400 <= 400
    assert "expires in" not in secure.log()

    # After a bad change of the file, the controller keeps the old certificate. It reports each bad change once.
    old, good = serial(secure.store), secure.store.read_text()
    for spoil, reason in ((lambda: replace(secure.store, "nonsense"), "No matching"),
                          (lambda: authority.sign("other", into=secure.store), "Keystore DistinguishedName does not match"),
                          (lambda: authority.sign("node", names="DNS:localhost", into=secure.store), "Keystore SubjectAltNames do not match"),
                          (secure.store.unlink, "cannot be read")):
        before = secure.log().count(KEPT)
        spoil()
        wait_until(lambda: f"{reason} in {secure.log()[-1500:]}", lambda: secure.log().count(KEPT) > before, 60)
        assert reason in secure.log().rpartition(KEPT)[2]
        assert served(secure.port, secure.admin) == old
        time.sleep(2.5)
        assert secure.log().count(KEPT) == before + 1
    replace(secure.store, good)

    authority.sign("node", days=6, into=secure.store)
    wait_served(secure, secure.store)
    assert serial(secure.store) != old
    secure.wait_for_log("the certificate CN=node,O=lab expires in 5 days", 60)
    assert (status(secure)["certificates"][0]["expires_s"] - time.time()) / 86400 < 6


def ask(controller, store):
    """The response to a request of a client with this certificate, or None."""
    return wire.ask(controller.port, wire.describe_quorum(), 60, tls=certificates.context(store))


def configure(jvm, controller, *arguments):
    return jvm.tool("configs", "--bootstrap-controller", controller.bootstrap, "--command-config", controller.client_file, "--alter",
                    "--entity-type", "brokers", "--entity-name", controller.node_id, *arguments)


def test_certificate_settings_in_the_metadata_have_priority(jvm, authority, secure):
    """The settings of the node in the metadata have priority over server.properties, also after a restart."""
    prefix = "listener.name.controller.ssl"
    other = authority.sign("node", into=authority.folder / "other.pem")
    configure(jvm, secure, "--add-config", f"{prefix}.keystore.location={other}")
    wait_served(secure, other)
    secure.stop()
    secure.start().wait_ready()
    wait_served(secure, other)

    configure(jvm, secure, "--add-config", f"{prefix}.keystore.location=/none.pem")
    secure.wait_for_log(KEPT + "Failed to load SSL keystore /none.pem", 60)
    assert served(secure.port, secure.admin) == serial(other)
    secure.stop()
    secure.start().wait_ready()
    wait_served(secure, secure.store)  # after the restart, the certificate from server.properties is used
    configure(jvm, secure, "--add-config", f"{prefix}.client.auth=none")  # has no effect, as in Kafka
    configure(jvm, secure, "--delete-config", f"{prefix}.keystore.location")
    wait_served(secure, secure.store)
    second = certificates.Authority(authority.folder / "second", "second authority")
    stranger = second.sign("stranger")
    assert ask(secure, stranger) is None
    configure(jvm, secure, "--add-config", f"{prefix}.truststore.location={second.trust}")
    wait_until("the other authority is trusted", lambda: ask(secure, stranger), 60, 0.2)
    assert ask(secure, secure.admin) is None


@pytest.mark.parametrize("kind", [pytest.param("java", marks=pytest.mark.slow), "hayward"])
def test_all_certificates_of_a_kubernetes_secret_are_trusted(cluster, authority, monkeypatch, kind):
    """Strimzi writes the certificates that a listener trusts into one secret, and selects them by a pattern."""
    second = certificates.Authority(authority.folder / "second", "second authority")
    store, api = authority.sign("node"), authority.sign("api")
    secrets = {"kafka/trusted": {"b.crt": authority.trust.read_text(), "a.crt": second.trust.read_text(), "a.p12": "binary"}}
    kubernetes = KubernetesApi(authority.folder, secrets, api, api.with_suffix(".key"), authority.trust)
    for name, value in kubernetes.environment.items():
        monkeypatch.setenv(name, value)
    try:
        settings = certificates.node(store, authority.trust)
        del settings["ssl.truststore.location"]
        controller = getattr(cluster, kind)(start=False)
        if kind == "java":
            controller.plugins = [kafka_jars.kubernetes_provider()]
        write_properties(controller.config, {
            **controller.settings, **settings, "config.providers": "secrets",
            "config.providers.secrets.class": "io.strimzi.kafka.KubernetesSecretConfigProvider",
            "ssl.truststore.certificates": "${secrets:kafka/trusted:*.crt}"})
        controller.start().wait_ready()
        for client in authority.sign("first"), second.sign("other"):
            wait_until(f"{client} is trusted", lambda: ask(controller, client), 60, 0.2)
    finally:
        kubernetes.stop()
