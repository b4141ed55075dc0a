"""Generates files as people join and save them. Hayward reads each certificate or revocation list in them, or names it."""
import random
import ssl
import subprocess

import pytest

from tests.conformance.security.answers import REFUSED, as_file, compile_java, programs
from tests.harness.certificates import tls, trusting
from tests.harness.processes import LONG
from tests.harness.revocation_lists import authority, bundle, der, make_list, pem

ROUNDS = 5000 if LONG else 400
COMMENTS = [b"", b"\n\n", b"# 10 lists of Z\xc3\xbcrich\n", b"Bag Attributes\n    friendlyName: 0\n    localKeyID: 01 00 00 00\nsubject=CN = a\n",
            b"# Z\xfcrich\r\n", b"#-----BEGIN of our lists-----\n", b"Certificate:\n    Data:\n\tSerial Number:\n  30:82:01:0a\n",
            pem(bytes.fromhex("06082a8648ce3d030107"), "EC PARAMETERS")]
STYLES = {"plain": lambda text: text, "CRLF": lambda text: text.replace(b"\n", b"\r\n"), "BOM": lambda text: b"\xef\xbb\xbf" + text,
          "indented": lambda text: b"".join(b"    " + line for line in text.splitlines(True)),
          "spaces at the ends": lambda text: text.replace(b"\n", b" \n"), "no padding": lambda text: text.replace(b"=", b""),
          "four dashes": lambda text: text.replace(b"-----", b"----"), "a header": lambda text: text.replace(b"-\n", b"-\nComment: ours\n\n", 1),
          "one line": lambda text: text.replace(b"\n", b" ") + b"\n"}
WIDE = {"UTF-16": lambda text: text.replace(b"\n", b"\r\n").decode().encode("utf-16"), "UTF-16BE": lambda text: text.decode().encode("utf-16-be")}
DAMAGE = {"no first line": lambda text: text.split(b"\n", 1)[1], "no last line": lambda text: text[:text.index(b"-----END")],
          "quoted": lambda text: text.replace(b"\n", b"\n> ") + b"\n", "long dashes": lambda text: text.replace(b"-----", "\u2014\u2014".encode()),
          "a cut first line": lambda text: text.replace(b"-----\n", b"\n", 1),
          "escaped": lambda text: text.replace(b"\n", b"\\n") + b"\n"}


@pytest.fixture(scope="module")
def both(tmp_path_factory):
    with programs(compile_java(tmp_path_factory.mktemp("jars"))) as started:
        yield started


@pytest.fixture
def roots(tmp_path):
    return [authority(tmp_path, f"root{number}") for number in range(4)]


def as_der(certificate):
    return ssl.PEM_cert_to_DER_cert(certificate.trust.read_text())


def test_every_list_in_a_file_is_read(both, roots, tmp_path):
    java, hayward = both
    rng, file, lists, read_by_java = random.Random(1), tmp_path / "lists", [make_list(root, *roots) for root in roots], 0
    forms = {**{name: lambda each, style=style: style(pem(each)) for name, style in STYLES.items()},
             "DER": lambda each: each, "no final newline": lambda each: pem(each).rstrip(), "another label": lambda each: pem(each, "CRL"),
             "PKCS7": lambda each: bundle([as_der(roots[0])], [each]), "PKCS7 as PEM": lambda each: pem(bundle(lists=[each]), "PKCS7"),
             "with its authority": lambda each: roots[0].store.read_bytes() + pem(each)}
    for _ in range(ROUNDS):
        chosen = [rng.choice([*forms, *["DER", "plain"] * 4]) for _ in range(rng.randint(1, 4))]
        parts = [rng.choice([b"", rng.choice(COMMENTS)]) + forms[form](each) for form, each in zip(chosen, lists)]
        file.write_bytes(b"".join(parts) + rng.choice([b"", b"\n", b"\x1a", b"\0\0"]))
        assert hayward.ask("lists", file) == (str(len(chosen)),), (chosen, hayward.reason)
        read_by_java += java.ask("lists", file) == (str(len(chosen)),)
    assert read_by_java > ROUNDS / 10, "these are files that the JDK reads, too"
    file.write_bytes(pem(lists[0] + lists[1]) + b"".join(b"# " + line for line in pem(lists[2]).splitlines(True)))
    assert hayward.ask("lists", file) == ("2",), "two lists in one block, and one that is commented out"


def test_a_file_with_a_damaged_list_is_refused(both, roots, tmp_path):
    file, good, other = tmp_path / "lists", make_list(roots[0]), make_list(roots[1], *roots)
    damaged = [*(damage(pem(other)) for damage in DAMAGE.values()), pem(other[:-9]), pem(other + b"rest")]
    damaged += [b"\x1f\x8b\x08\0", der(0x30, der(2, b"\1")), b"# no line break" + b"".join(pem(other).splitlines(True)[1:-1])]
    damaged += [other[:size] for size in range(2, len(other), 1 if LONG else 7)]
    damaged += [pem(other)[:size] for size in range(len("-----BEGIN X"), len(pem(other)) - len(" X509 CRL-----\n"), 1 if LONG else 7)]
    for part in damaged:
        for content in good + part, pem(good) + part, part + b"\n" + pem(good):
            file.write_bytes(content)
            # A list that lacks a few bytes of its signature takes them from the next one, whose remains are then found.
            assert both[1].ask("lists", file) == REFUSED or len(other) - len(part) in range(1, 7), content


def test_a_trust_store_has_the_same_certificates_as_in_kafka_and_the_others_are_named(both, roots, tmp_path):
    java, hayward = both
    rng, file = random.Random(1), tmp_path / "trust"
    other_forms = {"DER": as_der, "PKCS7": lambda root: pem(bundle([as_der(root)]), "PKCS7")}
    forms = {**{name: lambda root, style=style: style(root.trust.read_bytes()) for name, style in (STYLES | DAMAGE).items()}, **other_forms,
             **{name: lambda root, style=style: style(root.trust.read_bytes()) + b"\n" for name, style in WIDE.items()},
             "trusted": lambda root: pem(as_der(root) + der(0x30, der(0x0C, b"alias")), "TRUSTED CERTIFICATE"),
             "with its key": lambda root: root.store.read_bytes()}
    for _ in range(ROUNDS):
        chosen = [rng.choice(list(forms)) for _ in range(rng.randint(1, 4))]
        if "one line" in chosen and "no first line" in chosen:
            continue  # Kafka takes the first of them for the missing line of the second
        file.write_bytes(b"".join(rng.choice(COMMENTS) + forms[form](root) for form, root in zip(chosen, roots)))
        of_kafka, ours = (program.ask("trusted", as_file(trusting(file))) for program in both)
        if of_kafka != REFUSED:
            assert ours[0] == of_kafka[0], (chosen, hayward.reason)
            assert (len(ours) > 1) == (len(ours[0].split()) < len(chosen)), (chosen, ours)
        elif set(chosen) <= set(other_forms):
            assert len(ours[0].split()) == len(chosen) and "Kafka could not read" in ours[1], (chosen, ours)
        else:
            assert ours == REFUSED or len(ours) > 1, (chosen, java.reason)


def test_comments_about_blocks_and_blocks_in_comments_do_no_harm(both, roots, tmp_path):
    file, hayward = tmp_path / "file", both[1]

    def comments(block):
        begin, *_, end = block.splitlines()
        commented_out = [b"".join(sign + line for line in block.splitlines(True)) for sign in (b"# ", b"// ", b";")]
        commented_out += [b"# old" + commented_out[0][1:], b"# ask ADMIN for a " + begin + b" block\n", b"\xef\xbb\xbf# one " + begin + b" each\n"]
        commented_out += [b"# one " + begin + b" block each\n# MIND the order\n", b"# one " + begin + b" block for CA-MILAN\n"]
        return [*commented_out, b"# one " + begin + b" block for each\n", b"# from " + begin + b" to " + end + b"\n", b"# no line break"]
    for comment in comments(pem(make_list(roots[1]))):
        file.write_bytes(comment + pem(make_list(roots[0])) + comment)
        assert hayward.ask("lists", file) == ("1",), (comment, hayward.reason)
    good, other = (root.trust.read_bytes() for root in roots[:2])
    file.write_bytes(good)
    alone = hayward.ask("trusted", as_file(trusting(file)))
    for comment in comments(other):
        file.write_bytes(comment + good + comment)
        assert hayward.ask("trusted", as_file(trusting(file))) == alone, (comment, hayward.reason)
    for damaged in other[:40] + other[41:], b"-----BEGIN CERTIFICATE-----\nREPLACE ME\n-----END CERTIFICATE-----\n":
        file.write_bytes(good + damaged)
        trusted, note = hayward.ask("trusted", as_file(trusting(file)))
        assert (trusted,) == alone and "is damaged" in note


def test_a_short_key_may_follow_a_comment_without_a_line_break(both, roots, tmp_path):
    """The JDK leaves the public part out of a private key, so its base64 does not begin with "MI"."""
    curve = der(6, bytes.fromhex("2a8648ce3d0201")) + der(6, bytes.fromhex("2a8648ce3d030107"))
    secret = der(0x30, der(2, b"\1") + der(4, roots[0].key.private_numbers().private_value.to_bytes(32, "big")))
    key = pem(der(0x30, der(2, b"\0") + der(0x30, curve) + der(4, secret)), "PRIVATE KEY")
    (tmp_path / "store").write_bytes(b"# the key of this node" + key + roots[0].trust.read_bytes())
    for program in both:
        assert program.ask("trusted", as_file(tls(tmp_path / "store", roots[0].trust))) == ("CN=root0",), program.reason


@pytest.mark.parametrize("wide", WIDE.values(), ids=WIDE)
def test_utf_16_is_refused_as_in_kafka_and_is_named(both, roots, tmp_path, wide):
    java, hayward = both
    file, good, other = tmp_path / "file", make_list(roots[0]), pem(make_list(roots[1]))
    for content, settings in (roots[0].store, tls(file, roots[0].trust)), (roots[0].trust, trusting(file)):
        file.write_bytes(wide(content.read_bytes()))
        assert java.ask("trusted", as_file(settings)) == hayward.ask("trusted", as_file(settings)) == REFUSED
        assert "is in UTF-16. Save the file as UTF-8" in hayward.reason
    file.write_bytes(roots[0].trust.read_bytes() + wide(roots[1].trust.read_bytes()))
    trusted, note = hayward.ask("trusted", as_file(trusting(file)))
    assert (trusted,) == java.ask("trusted", as_file(trusting(file))) and "is in UTF-16" in note
    cut_certificate = roots[0].trust.read_bytes()[:100]
    for content in wide(other), good + wide(other), wide(other) + pem(good), pem(good) + cut_certificate + wide(other):
        file.write_bytes(content)
        assert hayward.ask("lists", file) == REFUSED and "is in UTF-16" in hayward.reason, content


def test_what_a_store_has_in_vain_is_named(both, roots, tmp_path):
    def openssl(*arguments):
        return subprocess.run(["openssl", *arguments], check=True, capture_output=True).stdout

    def written_by_java(kind):
        assert java.ask("store", tmp_path / "store", kind, "secret", "first", roots[0].store) == ("written",)
        return (tmp_path / "store").read_bytes()
    java, hayward = both
    first, second = (root.trust.read_bytes() for root in roots[:2])
    cases = [("PEM", None, first + pem(make_list(roots[0])), "has a revocation list"),
             ("PEM", None, (first + second).replace(b"\n", b" "), "only the last block of a line"),
             ("PEM", None, pem(as_der(roots[0]) + as_der(roots[1]), "CERTIFICATE"), "has more data"),
             ("PEM", None, openssl("x509", "-in", roots[0].trust, "-addreject", "clientAuth", "-trustout"), "rejected purposes"),
             ("PKCS12", "secret", openssl("pkcs12", "-export", "-nokeys", "-in", roots[0].trust, "-passout", "pass:secret"), "not marked as trusted"),
             ("PKCS12", None, written_by_java("PKCS12"), "Set ssl.truststore.password"),
             *((kind, "secret", written_by_java(kind) + second, "after the end of the store") for kind in ("JKS", "PKCS12"))]
    for kind, password, content, note in cases:
        (tmp_path / "trust").write_bytes(content)
        settings = {"ssl.truststore.type": kind, "ssl.truststore.location": tmp_path / "trust"}
        settings |= {"ssl.truststore.password": password} if password else {}
        of_kafka, ours = (program.ask("trusted", as_file(settings)) for program in both)
        assert ours[0] == of_kafka[0] and len(ours) == 2 and note in ours[1], (note, of_kafka, ours, java.reason, hayward.reason)
