"""With 400 MB of memory, a huge or endless file is refused wherever a user can name one, and no smaller file causes a crash."""
import os
import random
import subprocess

import pytest

from tests.harness import certificates, commands
from tests.harness.login import login_settings
from tests.harness.processes import HAYWARD, free_port, write_properties
from tests.harness.quorum import directory_id
from tests.harness.single_voter import listing

LIMIT = 64 << 20
TOO_LARGE = "larger than 64 MiB"


@pytest.fixture
def uses(node, tmp_path):
    """For each way to name a file: a function that runs a command with that file, and the text of the refusal."""
    authority = certificates.Authority(tmp_path / "keys")
    tls = certificates.node(authority.sign("node"), authority.trust)
    is_sanitized = b"san_init" in HAYWARD.read_bytes()  # a sanitizer reserves terabytes of addresses
    small_memory = [] if is_sanitized else ["prlimit", "--as=400000000"]
    nobody = ("--controller", f"127.0.0.1:{free_port()}")

    def run(*arguments, **variables):
        return commands.run(*arguments, inside=small_memory, **variables)

    def check(settings, options=""):
        write_properties(tmp_path / "changed.properties", {**node.settings, **settings})
        return run("check", "-c", tmp_path / "changed.properties", KAFKA_OPTS=options)

    provider = {"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
    login = {key: value for key, value in login_settings("node").items() if "jaas" not in key}
    return {
        "settings": (lambda path: run("run", "-c", path), TOO_LARGE),
        "--command-config": (lambda path: run("status", *nobody, "--timeout-ms", 1, "--command-config", path), TOO_LARGE),
        "--compare": (lambda path: run("load", *nobody, "--report", tmp_path / "report.html", "--compare", path), TOO_LARGE),
        "--replicas": (lambda path: run(*node.recover, "--replicas", path), TOO_LARGE),
        "trust store": (lambda path: check({**tls, "ssl.truststore.location": path}), TOO_LARGE),
        "key store": (lambda path: check({**tls, "ssl.keystore.location": path}), TOO_LARGE),
        "revocation lists": (lambda path: check({**tls, "hayward.ssl.crl.location": path}), TOO_LARGE),
        "JAAS": (lambda path: check(login, f"-Djava.security.auth.login.config={path}"), TOO_LARGE),
        "JVM options": (lambda path: check({}, f"@{path}"), TOO_LARGE),
        "config provider": (lambda path: check({**provider, "node.id": f"${{file:{path}:id}}"}), "Could not read properties"),
    }


@pytest.mark.parametrize("kind", ["file", "device", "pipe"])
def test_a_huge_file_is_refused(uses, tmp_path, kind):
    path = "/dev/zero" if kind == "device" else tmp_path / "huge"
    if kind == "file":
        path.touch()
        os.truncate(path, 1 << 30)
    writer = None
    if kind == "pipe":
        os.mkfifo(path)
        writer = subprocess.Popen(["sh", "-c", 'exec cat /dev/zero 1<> "$0"', path])  # it also reads, so it outlives each command
    try:
        for name, (use, text) in uses.items():
            done = use(path)
            assert done.returncode in (1, 2) and text in done.stdout + done.stderr, (name, done)
    finally:
        if writer:
            writer.kill()
            writer.wait()


def test_a_right_file_at_the_limit_is_accepted(uses, tmp_path):
    for name, text in ("--replicas", listing(tmp_path, 1, found=directory_id()).read_bytes()), ("JVM options", b"-Xmx1g\n"):
        (tmp_path / "large").write_bytes(((b"#" * 63 + b"\n") * (LIMIT // 64))[len(text):] + text)
        done = uses[name][0](tmp_path / "large")
        assert done.returncode == 0, (name, done)


CONTENTS = {
    "zeros": lambda: bytes(LIMIT),
    "random bytes": lambda: random.Random(1).randbytes(LIMIT),
    "many keys": lambda: b"".join(b"%07x\n" % number for number in range(LIMIT // 8)),
}


@pytest.mark.slow
@pytest.mark.parametrize("content", CONTENTS)
def test_a_file_at_the_limit_causes_no_crash(uses, tmp_path, content):
    path = tmp_path / "large"
    path.write_bytes(CONTENTS[content]())
    for name, (use, _) in uses.items():
        done = use(path)
        told = done.stdout + done.stderr
        assert 0 <= done.returncode <= 4 and TOO_LARGE not in told, (name, done.returncode, told[:1000])
