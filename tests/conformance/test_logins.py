"""Hayward and Kafka's own listener get the same settings, identity providers, keys and tokens. Hayward must let in nobody whom
Kafka refuses. Where it refuses more, the case is listed here."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess

import pytest

from tests.conformance import token_cases as cases
from tests.harness import certificates, kafka_jars, login, processes
from tests.harness.identity_provider import SigningKey, unsecured
from tests.harness.kubernetes_api import KubernetesApi
from tests.harness.processes import LONG
from tests.harness.web_server import WebServer

ROUNDS = 5000 if LONG else 150
OAUTH = login.MODULES + "oauthbearer.OAuthBearer"
UNSECURED = login.MODULES + "oauthbearer.internals.unsecured.OAuthBearerUnsecured"
ALLOWED = "org.apache.kafka.sasl.oauthbearer.allowed.urls"
MODULES = {"PLAIN": login.MODULES + "plain.PlainLoginModule", "SCRAM-SHA-256": login.MODULES + "scram.ScramLoginModule",
           "OAUTHBEARER": OAUTH + "LoginModule"}
KEY = SigningKey("ES256", "1")
KEYS = 200, {"keys": [KEY.public()]}
COUNTER = itertools.count(1)


def settings(mechanism="OAUTHBEARER", options=None, **handlers):
    """Kafka caches logins and keys by their settings, so each JAAS line gets a number of its own."""
    prefix = f"listener.name.controller.{mechanism.lower()}.sasl."
    options = {"unsecuredLoginStringClaim_sub": "node", "username": "alice", "password": "alice-pw", "user_alice": "alice-pw",
               "number": next(COUNTER), **(options or {})}
    return {"listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "connection.failed.authentication.delay.ms": 0,
            "sasl.enabled.mechanisms": mechanism, "sasl.mechanism.controller.protocol": mechanism,
            prefix + "jaas.config": f"{MODULES[mechanism]} required " + " ".join(f'{k}="{v}"' for k, v in options.items()) + ";",
            **{f"{prefix}{side}.callback.handler.class": name for side, name in handlers.items() if name}}


def provider(url):
    return {"sasl.oauthbearer.jwks.endpoint.url": url, "sasl.oauthbearer.expected.audience": "kafka",
            "sasl.oauthbearer.expected.issuer": "me", "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 200}


def signed(url, options=None):
    return {**settings(options=options, server=OAUTH + "ValidatorCallbackHandler"), **provider(url)}


def accepts(port, token=None):
    """`port` is None for a listener that has refused to start."""
    if port is None:
        return False
    with login.Connection(port, 60) as client:
        client.ask(login.handshake("OAUTHBEARER"))
        message = f"n,,\1auth=Bearer {token or KEY.sign(cases.good_claims())}\1\1"
        answer = login.result(client.ask(login.authenticate(message.encode())))
        return answer != login.CLOSED and answer[0] == 0 and answer[2] == b""


class Listeners:
    """Starts listeners of both kinds. Each start ends the previous listener of its kind."""

    def __init__(self, folder, java):
        self.java = java
        self.hayward = processes.Hayward(folder / "hayward", settings={"hayward.shards": 1})
        self.hayward.format("--add-scram", "SCRAM-SHA-256=[name=alice,password=alice-pw]")

    def start(self, kind, values, jvm_options=None, inside=()):
        """Returns the port, or None if the start is refused."""
        node = self.hayward
        urls = ",".join(url for key, url in values.items() if key.endswith("endpoint.url"))
        options = [f"{name}={value}" for name, value in {ALLOWED: urls, **(jvm_options or {})}.items()]
        processes.write_properties(node.config, {**node.settings, **values})
        if kind == "java":
            print(node.config, *options, sep="\t", file=self.java.stdin, flush=True)
            answer = self.java.stdout.readline()
            print(answer)
            return None if answer.startswith("refused") else int(answer)
        node.kill()
        node.log_path.write_text("")
        node.inside = [*inside, "env", "KAFKA_OPTS=" + " ".join(f"-D{option}" for option in options)]
        node.start()
        processes.wait_until("Hayward listens or ends", lambda: not node.alive() or self.answers(), 90)
        print(node.log()[-400:])
        if node.alive():
            return node.port
        node.wait_for_exit(2)
        return None

    def answers(self):
        with contextlib.suppress(OSError), login.Connection(self.hayward.port, 60) as client:
            return client.ask(login.request(login.API_VERSIONS, 0)) != login.CLOSED

    def both(self, values, jvm_options=None):
        return [self.start(kind, values, jvm_options) for kind in ("java", "hayward")]


@pytest.fixture(scope="module")
def listeners(tmp_path_factory, jvm):
    command = kafka_jars.java(str(pathlib.Path(__file__).with_name("Listeners.java")), options=["-Dlog4j2.level=OFF"])
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as java:
        made = Listeners(tmp_path_factory.mktemp("listeners"), java)
        yield made
        made.hayward.kill()
        java.kill()


@pytest.fixture
def serve(monkeypatch):
    monkeypatch.setenv("no_proxy", "*")
    with contextlib.ExitStack() as stack:
        yield lambda answer=lambda _: KEYS, **options: stack.enter_context(WebServer(answer, **options))


@pytest.fixture
def authority(tmp_path):
    return certificates.Authority(tmp_path / "authority")


def write_keys(path, text):
    """Kafka notices a change only by the time of the file."""
    path.write_text(text if isinstance(text, str) else json.dumps({"keys": text}))
    os.utime(path, (0, next(COUNTER)))
    return path.as_uri()


def compare(results, stricter):
    """`results` is {name: [Kafka accepts, Hayward accepts]}. `stricter` matches the names that only Kafka may accept."""
    wrong = [f"only {'Kafka' if java else 'Hayward'} accepts: {name}" for name, (java, hayward) in results.items()
             if java != hayward and (hayward or not re.search(stricter, name))]
    assert not wrong, "\n".join(wrong)
    assert [True, True] in results.values() and [False, False] in results.values()


@pytest.mark.slow
def test_keys_and_signed_tokens(listeners, tmp_path):
    file, results = tmp_path / "keys", {}
    ports = listeners.both(signed(write_keys(file, [])))
    for name, keys, token in cases.signed_cases(ROUNDS):
        write_keys(file, keys)
        results[name] = [accepts(port, token) for port in ports]
    # Hayward refuses what the standards forbid or advise against, and does not use a key for another algorithm than its own.
    compare(results, r'odd JSON|key alg="(PS256|RSA-OAEP)"|header b64=(?!true|null|"missing")|aud=."kafka", null|nbf=-10{16}')
    listeners.hayward.wait_for_log('the key "1" is ignored: the first certificate in x5c is for another key')


def test_another_claim_names_the_user(listeners, tmp_path):
    ports = listeners.both({**signed(write_keys(tmp_path / "keys", [KEY.public()])), "sasl.oauthbearer.sub.claim.name": "name",
                            "sasl.oauthbearer.expected.audience": "", "sasl.oauthbearer.allow.unverified.audience": "true",
                            "sasl.oauthbearer.expected.issuer": "", "sasl.oauthbearer.allow.unverified.issuer": "true"})
    good = {**cases.good_claims(), "name": "bob"}
    compare({f"{name}={value}": [accepts(port, KEY.sign(cases.changed(good, {name: value}))) for port in ports]
             for name in ("name", "sub", "aud", "iss") for value in cases.VALUES}, "^$")


def test_unsecured_tokens(listeners):
    ports = listeners.both(settings())
    results = {name: [accepts(port, token) for port in ports] for name, token in cases.tokens(None, "none")}
    for skew in ("5", "-1", "x", 2**31):
        ports = listeners.both(settings(options={"unsecuredValidatorAllowableClockSkewMs": skew}))
        results[f"skew {skew}"] = [accepts(port, unsecured(cases.good_claims())) for port in ports]
    compare(results, "odd JSON|twice|claims sub=(null|true|false)")


def test_a_change_of_the_key_file_counts_for_the_next_login(listeners, tmp_path):
    file = tmp_path / "keys"
    ports = listeners.both(signed(write_keys(file, [KEY.public()]).replace("///", "/")))
    for content in ([], [SigningKey("ES256", "1").public()], "", "{", json.dumps(KEYS[1])[:-1] + ',"keys":[]}', None):
        write_keys(file, [KEY.public()])
        assert [accepts(port) for port in ports] == [True, True]
        file.unlink() if content is None else write_keys(file, content)
        assert [accepts(port) for port in ports] == [False, False], content


def test_each_callback_handler_with_each_mechanism(listeners, tmp_path):
    def logs_in(port, mechanism):
        with login.Connection(port, 60) as client:
            return client.log_in()[0] == 0 if mechanism == "PLAIN" else login.scram(client)[0] == "complete"

    keys, results = provider(write_keys(tmp_path / "keys", [KEY.public()])), {}
    servers = [None, OAUTH + "ValidatorCallbackHandler", UNSECURED + "ValidatorCallbackHandler",
               login.MODULES + "plain.internals.PlainServerCallbackHandler", UNSECURED.removeprefix(login.MODULES) + "ValidatorCallbackHandler"]
    for name in itertools.product(MODULES, servers, [None, UNSECURED + "LoginCallbackHandler"]):
        mechanism, server, own = name
        ports = listeners.both({**settings(mechanism, server=server, login=own), **keys})
        if mechanism == "OAUTHBEARER":
            results[f"{name} signed"] = [accepts(port) for port in ports]
            results[f"{name} unsigned"] = [accepts(port, unsecured(cases.good_claims())) for port in ports]
            if results[f"{name} unsigned"][1]:
                listeners.hayward.wait_for_log("everyone can log in")
            assert ("everyone can log in" in listeners.hayward.log()) == results[f"{name} unsigned"][1]
        else:
            results[str(name)] = [port is not None and logs_in(port, mechanism) for port in ports]
    compare(results, "^$")
    wrong_module = {key: str(value).replace(MODULES["OAUTHBEARER"], MODULES["PLAIN"]) for key, value in settings().items()}
    assert listeners.start("hayward", wrong_module) is None
    assert "expected the login module" in listeners.hayward.log()


def test_providers_that_fail_or_redirect(listeners, serve, authority, tmp_path):
    def first(*answers):
        waiting = list(answers)
        return lambda _: waiting.pop(0) if waiting else KEYS

    store, file = authority.sign("provider"), write_keys(tmp_path / "keys", [KEY.public()])
    for kind in ("java", "hayward"):
        good = [*(first((status, {})) for status in (403, 429, 503)), first(None), first((302, serve().url)),
                *(lambda request, status=status: KEYS if request.path == "/a" else (status, "/a") for status in (301, 302, 303, 307)),
                lambda request: KEYS if request.headers["User-Agent"] and request.headers["Cache-Control"] else (404, {})]
        for number, answer in enumerate(good):
            patient = {"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 30000}  # includes the time of the first request
            assert accepts(listeners.start(kind, {**signed(serve(answer).url), **patient})), (kind, number)
        for answer in (404, {}), (503, KEYS[1]), (200, {}), (302, "/"), (302, file):
            assert not accepts(listeners.start(kind, signed(serve(lambda _, answer=answer: answer).url))), (kind, answer)
        plain = serve()
        to_plain = serve(lambda _, url=plain.url: (302, url), store=store)
        assert not accepts(listeners.start(kind, signed(to_plain.url, certificates.trusting(authority.trust))))
        assert not accepts(listeners.start(kind, signed(plain.url), {ALLOWED: to_plain.url}))
        assert to_plain.requests and not plain.requests


def test_certificates_of_both_sides(listeners, serve, authority):
    other = certificates.Authority(authority.folder / "other", "other")
    store, trust = authority.sign("provider"), certificates.trusting(authority.trust)
    for works, server, options in [
            (True, serve(store=store), trust), (False, serve(store=store), {}), (False, serve(store=other.sign("provider")), trust),
            (False, serve(store=authority.sign("elsewhere", names="DNS:elsewhere.test")), trust),
            (True, serve(store=store, clients=other.trust), certificates.tls(other.sign("node"), authority.trust)),
            (False, serve(store=store, clients=other.trust), trust),
            (True, serve(), certificates.trusting(authority.folder / "missing"))]:
        assert [accepts(port) for port in listeners.both(signed(server.url, options))] == [works, works], options


def test_a_trust_store_excludes_the_authorities_of_the_system(listeners, serve, authority, tmp_path, monkeypatch):
    """In a namespace of its own, Hayward sees a system whose only public authority is that of the test."""
    system = tmp_path / "system"
    system.mkdir()
    (system / "ca-certificates.crt").write_text(authority.trust.read_text())
    authority.openssl("rehash", system)
    inside = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" /etc/ssl/certs && exec "$@"', str(system)]
    store, other = authority.sign("provider"), certificates.Authority(tmp_path / "other", "other")
    empty = tmp_path / "empty.jks"
    empty.write_bytes(bytes.fromhex("feedfeed 00000002 00000000") + bytes(20))
    url = serve(store=store).url
    assert accepts(listeners.start("hayward", signed(url), inside=inside))
    for options in certificates.trusting(other.trust), {"ssl.truststore.location": empty}:
        assert listeners.start("hayward", signed(url, options), inside=inside) is None, options

    values = {"config.providers": "secrets", "config.providers.secrets.class": "io.strimzi.kafka.KubernetesSecretConfigProvider",
              "num.partitions": "${secrets:kafka/numbers:one}"}
    for trusted in authority, other:
        api = KubernetesApi(tmp_path, {"kafka/numbers": {"one": "1"}}, store, store.with_suffix(".key"), trusted.trust)
        for name, value in api.environment.items():
            monkeypatch.setenv(name, value)
        started = listeners.start("hayward", values, inside=inside) is not None
        api.stop()
        assert started == bool(api.requests) == (trusted is authority)


def test_the_proxy_options_of_the_jvm(listeners, serve, authority):
    results = {}
    for server in serve(), serve(store=authority.sign("provider")):
        proxy = serve(tunnel_to=server.port)
        for prefix, direct in [("http.", ""), ("https.", ""), ("", ""), ("", cases.MISSING), ("", "*.test")]:
            options = cases.changed({prefix + "proxyHost": "127.0.0.1", prefix + "proxyPort": proxy.port}, {"http.nonProxyHosts": direct})
            for kind in ("java", "hayward"):
                proxy.requests.clear()
                assert accepts(listeners.start(kind, signed(server.url, certificates.trusting(authority.trust)), options))
                results.setdefault(f"{server.url} {options}", []).append(bool(proxy.requests))
    compare(results, "^$")


def test_a_redirect_of_the_token_request_keeps_the_secret_from_other_servers(listeners, serve, authority):
    """The request is that of `hayward quorum`. The provider demands a client certificate."""
    store = authority.sign("both")
    far = serve(lambda _: (200, {"access_token": KEY.sign(cases.good_claims())}), store=store)
    near = serve(lambda request: (307, far.url if request.path == "/a" else "/a"), store=store, clients=authority.trust)
    port = listeners.start("hayward", signed(serve().url))
    options = {"clientId": "a", "clientSecret": "b", **certificates.tls(store, authority.trust)}
    file = authority.folder / "client.properties"
    processes.write_properties(file, {**listeners.hayward.settings, **settings(options=options, login=OAUTH + "LoginCallbackHandler"),
                                      "sasl.oauthbearer.token.endpoint.url": near.url})
    subprocess.run([processes.HAYWARD, "quorum", "status", "--bootstrap-controller", f"127.0.0.1:{port}", "--command-config", file],
                   check=True, timeout=90)
    assert {request.headers["Authorization"] for request in near.requests} == {"Basic YTpi"}
    assert {(request.headers["Authorization"], request.body) for request in far.requests} == {(None, b"grant_type=client_credentials")}
