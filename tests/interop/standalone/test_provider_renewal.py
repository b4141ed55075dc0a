"""A controller outlives the certificates with which it reaches an identity provider, so it must use the renewed ones."""
import pathlib
from typing import Any

import pytest

from tests.harness import certificates, login
from tests.harness.identity_provider import SigningKey
from tests.harness.pki import hosts
from tests.harness.processes import wait_until
from tests.harness.revocation_lists import authority, issue
from tests.harness.web_server import WebServer

OAUTH = login.MODULES + "oauthbearer.OAuthBearer"
PREFIX = "listener.name.controller.oauthbearer.sasl."


def settings_for(url: str, stores: dict[str, Any]) -> dict[str, Any]:
    options = " ".join(f'{name}="{value}"' for name, value in {"unsecuredLoginStringClaim_sub": "node", **stores}.items())
    return {"listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.mechanism.controller.protocol": "OAUTHBEARER", PREFIX + "jaas.config": f"{OAUTH}LoginModule required {options};",
            PREFIX + "server.callback.handler.class": OAUTH + "ValidatorCallbackHandler",
            "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.expected.issuer": "me",
            "sasl.oauthbearer.jwks.endpoint.url": url, "sasl.oauthbearer.jwks.endpoint.refresh.ms": 100}  # the default is an hour


def test_requests_use_renewed_stores_and_survive_damaged_ones(cluster: Any, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("no_proxy", "*")
    root, keys, store, trust = authority(tmp_path, "root"), [SigningKey("ES256", "1").public()], tmp_path / "store", tmp_path / "trust"
    issue(tmp_path, "old", issuer=root).store.replace(store)
    trust.write_bytes(root.chain)
    clients = []

    def answer(request: Any) -> tuple[int, Any]:
        clients.append(request.connection.getpeercert()["subject"][0][0][1])
        return 200, {"keys": keys}
    with WebServer(answer, store=issue(tmp_path, "provider", hosts("127.0.0.1"), issuer=root).store, clients=root.trust) as provider:
        controller = cluster.hayward(settings=settings_for(provider.url, certificates.tls(store, trust)))
        assert clients[0] == "old"
        issue(tmp_path, "new", issuer=root).store.replace(store)
        wait_until("the provider sees the new certificate", lambda: clients[-1] == "new")

        store.unlink()
        controller.wait_for_log("keep the old ones")
        seen = len(clients)
        wait_until("the requests go on", lambda: len(clients) > seen + 1)
        assert clients[-1] == "new" and controller.log().count("keep the old ones") == 1

        issue(tmp_path, "new", issuer=root).store.replace(store)
        authority(tmp_path, "other").trust.replace(trust)
        controller.wait_for_log(f"the keys at {provider.url} cannot be read")
