"""Loads key stores and trust stores in all formats, with right and wrong settings. Hayward must accept the same stores
as Kafka, and refuse the other stores for the same reasons as Kafka."""
import subprocess

import pytest

from tests.harness import certificates
from tests.harness.processes import HAYWARD, free_port, write_properties

# Hayward always accepts these keys, which openssl writes. Kafka refuses the first one, and old versions of Java refuse
# the second.
MORE = {"a key in openssl's old form", "an encrypted key (PBES2)"}
# Hayward's error text if a key cannot be read. Kafka's text comes from Java's security library, and depends on the version
# of Java.
UNREADABLE = "Private key could not be loaded"


def make_files(folder, jvm):
    """Writes the key stores and trust stores, and returns their paths by name."""
    authority = certificates.Authority(folder)
    node, run = authority.sign("node"), authority.openssl
    chain = ["-in", node]

    def pkcs12(name, password, *options):
        run("pkcs12", "-export", *chain, "-out", name, "-passout", f"pass:{password}", *options)
        return folder / name

    def with_key(name, *command):
        """Writes a PEM file with the certificate and the key. The openssl command `command` converts the key to another
        format."""
        run(*command, "-in", "node.key", "-out", name)
        (folder / name).write_text((folder / name).read_text() + (folder / "certificate").read_text())
        return folder / name
    files = {"pem": node, "trust": authority.trust, "key": folder / "node.key", "certificate": folder / "certificate",
             "pkcs12": pkcs12("named.jks", "secret"), "empty": pkcs12("empty.p12", ""),
             "old": pkcs12("old.p12", "secret", "-legacy"),
             "untrusted": pkcs12("untrusted.p12", "secret", "-nokeys"),
             "traditional": with_key("traditional.pem", "ec"),
             "pbes1": with_key("pbes1.pem", "pkcs8", "-topk8", "-v1", "PBE-SHA1-3DES", "-passout", "pass:secret"),
             "rc4": with_key("rc4.pem", "pkcs8", "-topk8", "-v1", "PBE-SHA1-RC4-128", "-passout", "pass:secret",
                             "-provider", "legacy", "-provider", "default"),
             "pbes2": with_key("pbes2.pem", "pkcs8", "-topk8", "-v2", "aes-256-cbc", "-v2prf", "hmacWithSHA256", "-passout", "pass:secret")}
    for kind in "JKS", "PKCS12":
        files[f"trust {kind}"] = folder / f"trust.{kind}"
        made = jvm.call("tool", main="TrustStore", args=[str(authority.trust), str(files[f"trust {kind}"]), kind, "secret"])
        assert made["exit"] == 0, made
    return files


def settings_to_compare(files):
    def key(file, **more):
        return {"ssl.keystore.location": files.get(file, file), **{f"ssl.{name.replace('_', '.')}": value for name, value in more.items()}}

    def trust(file, **more):
        return {"ssl.truststore.location": files[file], **{f"ssl.truststore.{name}": value for name, value in more.items()}}

    def text(name):
        return files[name].read_text().replace("\n", "\\n")
    return {
        "PKCS12 without a type": key("pkcs12", keystore_password="secret"),
        "PKCS12 as PKCS12": key("pkcs12", keystore_password="secret", keystore_type="pkcs12"),
        "PKCS12 with an empty password": key("empty", keystore_password=""),
        "PKCS12 of an old tool": key("old", keystore_password="secret"),
        "PKCS12 with a wrong password": key("pkcs12", keystore_password="wrong"),
        "PKCS12 with an empty password instead of the right one": key("pkcs12", keystore_password=""),
        "PKCS12 with another password for the key": key("pkcs12", keystore_password="secret", key_password="other"),
        "PKCS12 without a password": key("pkcs12"),
        "PKCS12 as PEM": key("pkcs12", keystore_type="PEM"),
        "a password without a file": {"ssl.keystore.password": "secret"},
        "a file that does not exist": key("/none.jks", keystore_password="secret"),
        "PEM": key("pem", keystore_type="PEM"),
        "PEM as JKS": key("pem", keystore_password="secret"),
        "PEM with a type in lower case": key("pem", keystore_type="pem"),
        "PEM with a password for the file": key("pem", keystore_type="PEM", keystore_password="secret"),
        "PEM with a password for a clear key": key("pem", keystore_type="PEM", key_password="secret"),
        "PEM with an empty password for a clear key": key("pem", keystore_type="PEM", key_password=""),
        "PEM with a trusted certificate only": key("trust", keystore_type="PEM"),
        "a key in openssl's old form": key("traditional", keystore_type="PEM"),
        "an encrypted key (PBES1)": key("pbes1", keystore_type="PEM", key_password="secret"),
        "a key that is encrypted with RC4": key("rc4", keystore_type="PEM", key_password="secret"),
        "an encrypted key (PBES2)": key("pbes2", keystore_type="PEM", key_password="secret"),
        "an encrypted key with a wrong password": key("pbes1", keystore_type="PEM", key_password="wrong"),
        "an encrypted key without a password": key("pbes1", keystore_type="PEM"),
        "PEM text": {"ssl.keystore.type": "PEM", "ssl.keystore.key": text("key"), "ssl.keystore.certificate.chain": text("certificate")},
        "PEM text without a certificate": {"ssl.keystore.type": "PEM", "ssl.keystore.key": text("key")},
        "PEM text without a key": {"ssl.keystore.type": "PEM", "ssl.keystore.certificate.chain": text("certificate")},
        "PEM text as JKS": {"ssl.keystore.key": text("key"), "ssl.keystore.certificate.chain": text("certificate")},
        "PEM text and a file": key("pem", keystore_type="PEM", keystore_key=text("key")),
        "a trust store in JKS": trust("trust JKS", password="secret"),
        "a trust store in JKS without a password": trust("trust JKS"),
        "a trust store in JKS with a wrong password": trust("trust JKS", password="wrong"),
        "a trust store in PKCS12": trust("trust PKCS12", password="secret", type="PKCS12"),
        "a trust store in PKCS12 without a password": trust("trust PKCS12", type="PKCS12"),
        "a trust store in PKCS12 with a wrong password": trust("trust PKCS12", password="wrong"),
        "a trust store of openssl": trust("untrusted", password="secret"),
        "a trust store in PEM": trust("trust", type="PEM"),
        "a trust store in PEM with a password": trust("trust", type="PEM", password="secret"),
        "a trust store as PEM text": {"ssl.truststore.type": "PEM", "ssl.truststore.certificates": text("trust")},
        "a trust store as PEM text and JKS": {"ssl.truststore.certificates": text("trust")},
    }


@pytest.fixture(scope="module")
def results(tmp_path_factory, jvm):
    """{name: (Kafka's result, Hayward's exit code, Hayward's error text)}."""
    folder = tmp_path_factory.mktemp("stores")
    cases, paths = settings_to_compare(make_files(folder / "files", jvm)), []
    for number, settings in enumerate(cases.values()):
        paths.append(folder / f"{number}.properties")
        write_properties(paths[-1], {"security.protocol": "SSL", **settings})
    kafka = jvm.call("tool", main="KeyStores", args=[str(path) for path in paths])["out"].splitlines()
    assert len(kafka) == len(cases), kafka
    nobody = f"127.0.0.1:{free_port()}"
    hayward = [subprocess.run([HAYWARD, "status", "--controller", nobody, "--command-config", path], capture_output=True, text=True)
               for path in paths]
    return {name: (said, done.returncode, done.stderr) for name, said, done in zip(cases, kafka, hayward)}


def test_the_same_stores_are_accepted_as_in_kafka(results):
    """Exit code 2 means that Hayward refuses the settings. Exit code 4 means that it accepts them, but then reaches no
    controller."""
    wrong = {name: result for name, result in results.items()
             if result[1] != (4 if result[0] == "accepted" or name in MORE else 2)}
    assert not wrong, "\n".join(f"{name}: {result}" for name, result in wrong.items())


def test_stores_are_refused_for_the_same_reason_as_in_kafka(results):
    """Hayward's error text must contain the beginning of one of Kafka's messages. If Kafka has several messages, the
    first one does not count, because it only names the file."""
    refused = {name: (said.split(" | ")[1:], told) for name, (said, code, told) in results.items() if code == 2}
    assert len(refused) > 15
    wrong = {name: (messages, told) for name, (messages, told) in refused.items()
             if UNREADABLE not in told and not any(message.split(": ")[0] in told for message in messages[1:] or messages)}
    assert not wrong, "\n".join(f"{name}: {both}" for name, both in wrong.items())
