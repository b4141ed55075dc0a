"""Text from other people cannot forge a line, control a terminal, or become a script."""
import json
import random
import re
import subprocess
import time

import pytest

from tests.harness import certificates, scrape, wire
from tests.harness.identity_provider import unsecured
from tests.harness.model_brokers import registration
from tests.harness.processes import CLUSTER_ID, HAYWARD, wait_until
from tests.harness.registered_hosts import NO_PROBES
from tests.harness.sasl import Login

CONTROLS = [chr(code) for code in (*range(0x20), *range(0x7F, 0xA0), *range(0x2028, 0x202F), *range(0x2066, 0x206A))]
PATIENT = ("--timeout-ms", 60000)
FORGED = "x\nFORGED\x1b[2J"
PIECES = [*(c.encode() for c in CONTROLS + ["é", "語", "😀", "\\", '"', "{}", "%s"]), b"\x9b", b"\xc2", b"\xe2\x80", b"\xc0\x8a", b"\xff"]


def hayward(*arguments):
    done = subprocess.run([HAYWARD, *map(str, arguments)], capture_output=True, timeout=120)
    return (done.stdout + done.stderr).decode()


def assert_harmless(text):
    assert "FORGED" in text and "\nFORGED" not in text, text
    assert set(text) & set(CONTROLS) == {"\n"}, text


def test_the_hosts_of_brokers_and_voters(cluster):
    controller = cluster.hayward(settings=NO_PROBES)
    hosts = [FORGED.encode() + b"".join(random.Random(seed).sample(PIECES, len(PIECES))) for seed in range(20)]
    for node, host in enumerate(hosts):
        request = registration(node, CLUSTER_ID, host)
        wait_until("the broker is registered", lambda: wire.ask(controller.port, request, 60)[9:11] == b"\0\0")
    status = ("status", "--controller", controller.bootstrap, *PATIENT)
    for command in (status, ("inspect", "--records", controller.data)):
        assert_harmless(hayward(*command))
        assert_harmless(hayward(*command, "--json"))
    assert "語" in hayward(*status)
    assert [b["host"] for b in json.loads(hayward(*status, "--json"))["brokers"]] == [host.decode(errors="replace") for host in hosts]

    voter = cluster.hayward(name="voter", format=False, start=False)
    voters = f"3000@{voter.bootstrap}:dirDirDirDirDirDir011Q,3001@{FORGED}:1:dirDirDirDirDirDir012Q"
    assert_harmless(hayward("format", "--dry-run", "-t", CLUSTER_ID, "-c", voter.config, "--initial-controllers", voters))


def test_the_id_of_a_cluster(cluster):
    controller = cluster.hayward(format=False, start=False)
    assert_harmless(hayward("format", "-t", FORGED + "\x9b!", "-c", controller.config, "--standalone"))
    assert_harmless(hayward("info", "-c", controller.config))
    controller.start().wait_for_log("active controller")
    for command in (("status",), ("quorum", "status"), ("quorum", "status", "--json"), ("quorum", "replication", "--json")):
        assert_harmless(hayward(*command, "--bootstrap-controller", controller.bootstrap, *PATIENT))


def test_error_messages():
    assert_harmless(hayward(FORGED))
    assert_harmless(hayward("inspect", FORGED))
    assert_harmless(hayward("run", "-c", FORGED))
    assert_harmless(hayward("version", FORGED))
    assert_harmless(hayward("status", "--timeout-ms", FORGED))


@pytest.mark.parametrize("form", ["text", "json"])
def test_the_subject_of_a_certificate(cluster, tmp_path, form):
    authority = certificates.Authority(tmp_path / "certificates")
    node, client = (authority.sign(name, subject=f"/CN={name}/O={FORGED}") for name in ("node", "client"))
    controller = cluster.hayward(settings={**certificates.node(node, authority.trust), "hayward.log.format": form,
                                           "ssl.principal.mapping.rules": "RULE:(?s).*CN=node.*/node/"})
    assert wire.ask(controller.port, wire.describe_quorum(), 60, tls=certificates.context(client)) is None
    controller.wait_for_log("CN=client")
    assert_harmless(controller.log())
    config = certificates.client_file(tmp_path / "client.properties", node, authority.trust)
    assert_harmless(hayward("status", "--controller", controller.bootstrap, "--command-config", config, *PATIENT))


def test_the_authorization_id_of_a_login(cluster):
    jaas = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="kafka";'
    controller = cluster.hayward(settings={
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.mechanism.controller.protocol": "OAUTHBEARER",
        "sasl.enabled.mechanisms": "OAUTHBEARER", "listener.name.controller.oauthbearer.sasl.jaas.config": jaas})
    token = unsecured({"sub": "alice", "exp": int(time.time()) + 1000})
    with Login(controller.port, "OAUTHBEARER") as login:
        assert login.send(f"n,a={FORGED},\1auth=Bearer {token}\1\1".encode())[0] != 0
    controller.wait_for_log("FORGED")
    assert_harmless(controller.log())


def with_text_everywhere(value, text):
    if isinstance(value, dict):
        return {key: {text: 1} if key == "details" else with_text_everywhere(item, text) for key, item in value.items()}
    return [with_text_everywhere(item, text) for item in value] if isinstance(value, list) else text


def test_the_file_of_an_earlier_load_test(cluster, tmp_path):
    controller, old, page = cluster.hayward(), tmp_path / "old.json", tmp_path / "page.html"
    load = ("load", "--controller", controller.bootstrap, "--brokers", 2, "--phases", "register", "--quiet")
    for text in ('{"controller":alert(1)}', '{"controller":"","phases":[]}];alert(1);[{}', '{"controller":""}'):
        old.write_text(text + "\n")
        assert "--compare: expected a file" in hayward(*load, "--report", page, "--compare", old)
    hayward(*load, "--json", old)
    old.write_text(json.dumps(with_text_everywhere(json.loads(old.read_text()), '"></script><u>FORGED</u><!--<script>')))
    hayward(*load, "--first-id", 2000, "--report", page, "--compare", old)
    shown = scrape.browse(page.as_uri(), "--dump-dom")
    assert re.search("<h2>[^<]*&lt;u&gt;FORGED", shown) and "<u>" not in shown
