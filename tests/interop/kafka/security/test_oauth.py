"""Logins by SASL/OAUTHBEARER, with the tokens of a small identity provider."""
import time

import pytest

from tests.harness.identity_provider import CLASSES, IdentityProvider, SigningKey, unsecured
from tests.harness.identity_provider import oauth_settings as settings
from tests.harness.processes import wait_until, write_properties
from tests.harness.quorum import Quorum
from tests.harness.sasl import Login

REFUSED = b'{"status":"invalid_token"}'
at_both = pytest.mark.parametrize("kind", [pytest.param("java", marks=pytest.mark.slow), "hayward"])


@pytest.fixture
def provider(monkeypatch):
    keys = [SigningKey("RS256", "1"), SigningKey("ES256", "2"), SigningKey("PS256", "3")]
    provider = IdentityProvider(keys, {"kafka": "secret"}, {"aud": "kafka", "iss": "me"})
    # Java reads tokens and keys only from these addresses.
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.keys_url},{provider.token_url}")
    yield provider
    provider.stop()


def message(token):
    return f"n,,\1auth=Bearer {token}\1\1".encode()


def left_ms(claims):
    """The time until the token expires, less a second for rounding."""
    return (claims["exp"] - time.time() - 1) * 1000


def test_a_quorum_and_a_broker_get_tokens(cluster, jvm, provider):
    """Each controller is stopped once, so each one must log in to the others again."""
    provider.failures = 1  # the first request for a token fails and must be sent again
    quorum = Quorum(cluster, jvm, ["hayward", "hayward", "java"], dynamic=True, settings=settings(provider))
    broker = cluster.broker(quorum, settings=settings(provider))
    for number, node in enumerate(quorum.nodes.values()):
        node.stop()
        broker.create_topic(jvm, f"without-{number}")
        node.start().wait_ready()
    assert "/token grant_type=client_credentials&scope=a b" in provider.requests


def test_the_secret_and_the_scope_are_encoded_on_request(cluster, jvm, provider):
    """Java's controller does not start with this setting."""
    provider.clients["kafka"] = "a+b%2Fc"
    own = {key: value.replace('"secret"', '"a b/c"') for key, value in settings(provider).items()}
    Quorum(cluster, jvm, ["hayward"] * 3, dynamic=True, settings={**own, "sasl.oauthbearer.header.urlencode": "true"})
    wait_until("a controller asks for a token", lambda: provider.tokens_given)
    assert "/token grant_type=client_credentials&scope=a+b" in provider.requests


@at_both
def test_signed_tokens(cluster, provider, kind):
    controller = getattr(cluster, kind)(settings=settings(provider))

    def log_in(token):
        with Login(controller.port, "OAUTHBEARER") as login:
            error, _, answer, lifetime = login.send(message(token))
            if answer:
                assert (error, answer) == (0, REFUSED)
                assert login.send(b"\1")[:2] == (58, REFUSED.decode())
                return None
            return lifetime

    for key in provider.keys:
        claims = provider.now(100, sub="alice")
        lifetime = log_in(key.sign(claims))
        assert left_ms(claims) < lifetime <= 100_000
    for key in provider.keys[:2]:
        assert log_in(key.sign(provider.now(100, sub="alice"), with_id=False))
    good, key = provider.now(sub="alice"), provider.keys[0]
    for name in ("sub", "iat", "exp", "aud", "iss"):
        assert log_in(key.sign({k: v for k, v in good.items() if k != name})) is None, name
    for wrong in ({"aud": "web"}, {"iss": "you"}, {"exp": good["iat"] - 40}):
        assert log_in(key.sign({**good, **wrong})) is None, wrong
    assert log_in(key.sign({**good, "iat": good["iat"] - 100, "exp": int(time.time()) - 20})) == 0, "clocks may differ by 30 s"
    assert log_in(unsecured(good)) is None
    assert log_in(SigningKey("RS256", "1").sign(good)) is None, "another key with the same id"

    provider.keys.append(SigningKey("ES256", "new"))
    assert log_in(provider.keys[-1].sign(good)) is None
    wait_until("the new key is read", lambda: log_in(provider.keys[-1].sign(good)), 60)


@at_both
def test_a_start_without_an_oauth_audience_is_refused(cluster, provider, kind):
    """Without an expected audience, the controller would accept tokens that clients got for other services. So it
    refuses to start."""
    controller = getattr(cluster, kind)(start=False, settings=settings(provider))
    key = "sasl.oauthbearer.expected.audience"
    write_properties(controller.config, {name: value for name, value in controller.settings.items() if name != key})
    controller.start().wait_for_exit(2 if controller.is_hayward else 1)
    assert f'The OAuth validator for the broker requires "{key}" to be configured' in controller.log()


@at_both
def test_unsecured_tokens(cluster, kind):
    """By default, Kafka accepts unsecured tokens, although they are meant only for tests."""
    jaas = f'{CLASSES}LoginModule required unsecuredLoginStringClaim_sub="kafka";'
    controller = getattr(cluster, kind)(settings={
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.mechanism.controller.protocol": "OAUTHBEARER",
        "sasl.enabled.mechanisms": "OAUTHBEARER", "listener.name.controller.oauthbearer.sasl.jaas.config": jaas})
    good, expired = ({"sub": "admin", "exp": int(time.time()) + 100}, {"sub": "admin", "exp": 1})
    with Login(controller.port, "OAUTHBEARER") as login:
        assert login.send(message(unsecured(expired)))[2] == REFUSED
        *answer, lifetime = login.send(message(unsecured(good)))
        assert answer == [0, "", b""] and left_ms(good) < lifetime <= 100_000
    with Login(controller.port, "OAUTHBEARER") as login:
        login.send(message(unsecured(expired)))
        assert login.send(b"\1")[:2] == (58, REFUSED.decode())
    with Login(controller.port, "OAUTHBEARER") as login:
        assert login.send(b"\1")[:2] == (58, "Authentication failed during authentication due to invalid credentials with SASL "
                                             "mechanism OAUTHBEARER")
