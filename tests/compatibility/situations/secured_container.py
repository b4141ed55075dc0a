"""`hayward container` with TLS, a revocation list and an authorizer, and the commands that find it through their environment."""
import os

from tests.compatibility.directories import SETTINGS
from tests.compatibility.lines import json_page, metrics, page_with, run, run_until, running
from tests.harness import certificates, pki
from tests.harness.commands import container_variables
from tests.harness.processes import Hayward, free_port


def observe(folder):
    folder.mkdir()
    authority, http_port = pki.Certificate(folder, "authority", pki.AUTHORITY), free_port()
    store = authority.sign("controller", pki.hosts("127.0.0.1")).store
    (folder / "revoked.crl").write_bytes(authority.revoke())
    controller = Hayward(folder, settings={
        **SETTINGS, **certificates.node(store, authority.trust), "super.users": "User:CN=controller",
        "hayward.ssl.crl.location": folder / "revoked.crl", "hayward.http.listener": f"127.0.0.1:{http_port}"})
    variables = container_variables(controller.settings)
    client = {**os.environ, "HAYWARD_CONTROLLER": controller.bootstrap,
              "HAYWARD_COMMAND_CONFIG": certificates.client_file(folder / "client.properties", store, authority.trust)}
    yield from run("container: an invalid setting", env={**os.environ, **variables, "KAFKA_NODE_ID": "x"})
    with running(folder, "container", "--standalone", **variables) as container:
        page_with(http_port, "", "/readyz")
        yield from run_until(0, "status: HAYWARD_CONTROLLER and HAYWARD_COMMAND_CONFIG", "--json", env=client)
        for metric in ("hayward_certificate_expiry_timestamp_seconds{", "hayward_revocation_list_expiry_timestamp_seconds{"):
            yield from metrics(page_with(http_port, metric, "/metrics"))
        for path in ("/topics.json", "/topic.json?name=orders"):
            yield from json_page(http_port, "error", path, 403)
        yield from run_until(1, "load: a missed threshold", "--brokers", 2, "--phases", "register,unfence,kill", "--kill", 1, "--crash",
                             "--fail-if", "register.ok<1000", "--clean-up", "--json", "-", "--controller", controller.bootstrap, env=client)
        yield f"exit container: SIGTERM = {container.stop()}"
