"""Generates hosts and codes of ACLs. Hayward must store and obey them as Kafka's classes do, and where it cannot interpret
a rule, it must not let in a client that Kafka keeps out."""
import collections
import ipaddress
import itertools
import random
import re
import socket
import subprocess
import unicodedata

import pytest

from tests.conformance import kafka_schemas
from tests.conformance.security.answers import Program, compare
from tests.harness import kafka_jars
from tests.harness.processes import HAYWARD, LONG

ROUNDS = 100_000 if LONG else 2500
CLIENTS = ["127.0.0.1", "10.0.0.8", "10.9.0.255", "0.0.0.0", "::1", "::", "::a00:8", "2001:db8::a00:8", "2001:db8:0:1:2:3:4:5",
           "fe80::1", "1:2:3:4:5:6:7:0", "0:2:3:4:5:6:7:8"]
DIGITS = [chr(code) for code in range(0x20000) if unicodedata.category(chr(code)) in ("Nd", "No")]
TOPIC, GROUP, LITERAL, PREFIXED, ALL, CREATE, DENY, ALLOW = 2, 3, 3, 4, 2, 5, 2, 3


@pytest.fixture(scope="module")
def both(tmp_path_factory):
    folder = kafka_schemas.compile_java(tmp_path_factory.mktemp("jars"), "security/AclAnswers.java")
    (folder / "hosts").touch()  # so Java asks no name server
    java = kafka_jars.java("AclAnswers", options=[f"-Djdk.net.hosts.file={folder}/hosts"], plugins=[folder])
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(java, **pipes) as kafka:
        with subprocess.Popen([HAYWARD.parent / "tests/conformance/security/acl_answers"], **pipes) as hayward:
            yield Program(kafka), Program(hayward)


def padded(rng, digits):
    return "0" * rng.choice([0, 0, 0, 0, 0, 1, 2, 5]) + digits


def ipv4_text(rng, packed):
    parts = rng.choice([4, 4, 4, 4, 4, 3, 2, 1])
    return ".".join(padded(rng, str(number)) for number in [*packed[:parts - 1], int.from_bytes(packed[parts - 1:], "big")])


def ipv6_text(rng, packed):
    groups = [format(int.from_bytes(packed[at:at + 2], "big"), rng.choice("xxxX")) for at in range(0, 16, 2)]
    if rng.random() < 0.7:
        groups = [padded(rng, group) for group in groups]
    if rng.random() < 0.25:
        groups[6:] = [ipv4_text(rng, packed[12:])]
    text = ":".join(groups)
    if rng.random() < 0.6:
        text = re.sub(r"(^|:)0+(:0+)*(:|$)", "::", text, count=1)
    text += rng.choice([""] * 12 + ["%1", "%0", "%007", "%2147483647", "%2147483648", "%-1", "%+1", "%", "%nosuch0", "%1%1"])
    return f"[{text}]" if rng.random() < 0.3 else text


def address_text(rng, client):
    packed = ipaddress.ip_address(client).packed
    if len(packed) == 16:
        return ipv6_text(rng, packed)
    return ipv4_text(rng, packed) if rng.random() < 0.8 else ipv6_text(rng, bytes(10) + b"\xff\xff" + packed)


def prefix_text(rng):
    text = rng.choice(["", "", "", "", "", "", "+", "-", "0", "000"]) + str(rng.choice([0, 1, 8, 9, 24, 31, 32, 33, 64, 96, 127, 128, 129]))
    if rng.random() < 0.1:
        zero = rng.choice([0x660, 0x966, 0xFF10, 0x1D7CE])
        text = text.translate({ord("0") + digit: zero + digit for digit in range(10)})
    return text if rng.random() < 0.95 else rng.choice(["", "255.0.0.0", "4294967304", "8/8", "0x8"])


def with_typo(rng, text):
    at = rng.randrange(len(text) + 1)
    typo = rng.choice([*" \t\n\0:.[]%/*-+0fgx,", "", "", "::", "\uff11", "\uff41", "\u0661"])
    return text[:at] + typo + text[at + rng.randint(0, 1):] if rng.random() < 0.25 else text


def host_near(rng, client):
    if rng.random() < 0.03:
        return rng.choice(["*", "", "localhost", "broker.example.com", "foo/bar", "localhost/32", "*/0", "10.*", "a:b/8"])
    return with_typo(rng, address_text(rng, client) + rng.choice(["", *["/" + prefix_text(rng)] * 3]))


def acl(host="*", permission=ALLOW, operation=ALL, principal="User:a", resource_type=TOPIC, name="orders", pattern=LITERAL):
    return resource_type, name, pattern, principal, host, operation, permission


def count(answers):
    return collections.Counter(answer[0] for answer in answers)


def test_create_acls_stores_the_same_hosts_with_the_same_errors(both):
    rng = random.Random(1)
    hosts = [host_near(rng, rng.choice(CLIENTS)) for _ in range(ROUNDS)]
    assert 0.3 < count(compare(both, [("create", host) for host in hosts]))["stored"] / ROUNDS < 0.8


def test_a_prefix_length_can_have_the_digits_of_every_script(both):
    assert count(compare(both, [("create", f"::/{digit}") for digit in DIGITS]))["stored"] == 370


def test_the_same_clients_match_a_stored_host(both):
    """An old Kafka has stored any text, so this includes the hosts that CreateAcls refuses. The tests below have the zones
    whose meaning depends on the machine."""
    rng, questions = random.Random(2), []
    for _ in range(ROUNDS):
        client = rng.choice(CLIENTS)
        host = host_near(rng, client if rng.random() < 0.8 else rng.choice(CLIENTS))
        if "%" not in host or re.match(r"[^%]*%[0-9]{1,9}/|\[[^%]*%[0-9]{1,9}\]/", host):
            questions += [("decide", client, *acl(host)), ("decide", client, *acl(), *acl(host, DENY))]
    answers = compare(both, questions)
    assert count(answers[0::2])["allowed"] == count(answers[1::2])["denied"] > ROUNDS / 10


def test_addresses_of_quotas_mean_the_same(both):
    rng = random.Random(3)
    texts = [with_typo(rng, address_text(rng, rng.choice(CLIENTS))) for _ in range(ROUNDS)]
    assert 0.1 < count(compare(both, [("address", text) for text in texts if text]))["none"] / ROUNDS < 0.6


def test_a_range_with_the_name_of_an_interface_is_obeyed_on_every_machine(both):
    hayward = both[1]
    for name in [name for _, name in socket.if_nameindex()] + ["nosuch0"]:
        host = f"[::1%{name}]/128"
        assert hayward.ask("decide", "::1", *acl(host)) == ("allowed",)
        assert hayward.ask("decide", "::1", *acl(), *acl(host, DENY)) == ("denied",)
        assert hayward.ask("decide", "::2", *acl(), *acl(host, DENY)) == ("allowed",)


def test_an_address_with_a_zone_denies_in_every_zone_and_allows_in_none(both):
    java, hayward = both
    host = "fe80:0:0:0:0:0:0:1%2"
    compare(both, [("decide", client, *acl(), *acl(host, DENY)) for client in ("fe80::1%2", "fe80::2%2")])
    for question in (("decide", "fe80::1%3", *acl(), *acl(host, DENY)), ("decide", "fe80::1%2", *acl(host))):
        assert (java.ask(*question), hayward.ask(*question)) == (("allowed",), ("denied",))


def test_unknown_codes_never_let_in_whom_kafka_keeps_out(both):
    java, hayward = both
    for permission, operation, principal, resource_type, name, pattern, others in itertools.product(
            (DENY, ALLOW, 1, 9), (ALL, CREATE, 1, 99), ("User:a", "User:b", "a"), (TOPIC, GROUP, -7), ("orders", "ord", "x"), (LITERAL, PREFIXED, 9),
            ((), acl("::1/128"))):
        question = ("decide", "::1", *acl("*", permission, operation, principal, resource_type, name, pattern), *others)
        kafka, ours = java.ask(*question)[0], hayward.ask(*question)[0]
        unknown = operation in (1, 99) or principal == "a" or resource_type == -7 or pattern == 9
        fits = (operation != CREATE and principal != "User:b" and resource_type != GROUP
                and (name == "orders" or pattern == 9 or (name, pattern) == ("ord", PREFIXED)))
        if permission != ALLOW and fits:
            assert ours == "denied", question
        elif kafka != "failed" and not (unknown and fits):  # Java fails for everybody if a principal has no type
            assert ours == kafka, question
        else:
            assert (kafka, ours) != ("denied", "allowed"), question
