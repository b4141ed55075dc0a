"""An operator follows "Report a problem" in the manual, with the stripped program of the archive."""
import os
import re
import signal
import subprocess
import sys

import pytest

from tests.harness import certificates, children, commands
from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD, ROOT, wait_until
from tests.harness.real_platforms.sandbox import children_of
from tests.harness.settings import sasl

STEPS = dict(re.findall(r"<!-- step: (\S+) -->\n```sh\n(.*?)```", (ROOT / "docs/operating/alerts.md").read_text(), re.S))
NO_CORE = ("prlimit", "--core=0")


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    """The stripped program and its symbols."""
    folder = tmp_path_factory.mktemp("release")
    run(sys.executable, ROOT / "packaging/build_archive.py", "--program", HAYWARD, "--output", folder)
    run("tar", "-xf", next(folder.glob("*.tar.gz")), "--strip-components=1", cwd=folder)
    assert not re.search(r"\.symtab|\.debug_", run("readelf", "--sections", "--wide", folder / "libexec/hayward"))
    return folder / "bin/hayward", next(folder.glob("*.debug"))


def serving(cluster, program, inside=(), **options):
    node = cluster.hayward(start=False, **options)
    node.command = lambda: [*NO_CORE, *inside, program, "run", "-c", node.config]
    node.start().wait_for_log("active controller")
    return node


def test_the_symbols_name_the_functions_in_a_report_of_the_stripped_program(release, cluster, tmp_path):
    program, symbols = release
    node = serving(cluster, program)
    node.signal(signal.SIGSEGV)
    node.wait_for_exit(-signal.SIGSEGV)
    build, build_id = re.search(rf"^Hayward (\S+) crashed: SIGSEGV from process {os.getpid()}, in thread hayward, build ID (\w+)$",
                                node.log(), re.M).groups()
    assert build == run(program, "version").strip() and "run_server" not in node.log()
    (tmp_path / "hayward.log").write_text(node.log())
    (tmp_path / symbols.name).symlink_to(symbols)
    named = run("bash", "-eo", "pipefail", "-c", STEPS["symbols"].replace("x86_64", os.uname().machine), cwd=tmp_path)
    assert f"Build ID: {build_id}" in named
    assert re.search(r"::run_server.* at \S*tools/server/run/server.cc:\d+(.*\n)+main at \S*tools/main.cc:\d+", named), named


@pytest.mark.parametrize("number", children.CRASHES, ids=lambda number: number.name)
def test_the_process_ends_by_its_signal_and_starts_again(cluster, number):
    node = serving(cluster, HAYWARD)
    node.signal(number)
    node.wait_for_exit(-number)
    assert re.search(rf"crashed: {number.name} (.*\n)+  #0 ", node.log())  # other threads can log between the lines
    since = len(node.log())
    node.start().wait_for_log("active controller", since=since)


def test_the_first_process_of_a_container_ends_too(cluster):
    """The kernel drops the signals that this process sends to itself."""
    node = serving(cluster, HAYWARD, inside=("unshare", "--map-root-user", "--pid", "--fork", "--kill-child"))
    os.kill(children_of(node.process.pid)[0], signal.SIGABRT)
    node.wait_for_exit(128 + signal.SIGABRT)
    assert re.search(r"crashed: SIGABRT(.*\n)+  #0 ", node.log())


def test_the_commands_for_a_report_print_no_secret(cluster, jvm, tmp_path):
    authority = certificates.Authority(tmp_path / "keys")
    pem, store = authority.sign("node"), tmp_path / "node.p12"
    authority.openssl("pkcs12", "-export", "-in", pem, "-out", store, "-passout", "pass:store-s3cret")
    login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="login-s3cret" user_a="login-s3cret";'
    node = cluster.hayward(start=False, format=False, settings={
        **certificates.node(store, authority.trust), **sasl("PLAIN", login), "listener.security.protocol.map": "CONTROLLER:SASL_SSL",
        "ssl.keystore.type": "PKCS12", "ssl.keystore.password": "store-s3cret", "delegation.token.secret.key": "token-s3cret",
        "plugin.password": "plugin-s3cret"})
    node.format("--add-scram", "SCRAM-SHA-256=[name=alice,password=scram-s3cret]")
    node.start().wait_for_log("active controller")
    client = tmp_path / "client.properties"
    client.write_text(f"{node.config.read_text()}security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config={login}\n")
    jvm.tool("configs", "--bootstrap-controller", node.bootstrap, "--command-config", client, "--alter", "--entity-type", "brokers",
             "--entity-name", 3000, "--add-config", "listener.name.clients.ssl.key.password=dynamic-s3cret,plugin.key=other-s3cret")
    script = STEPS["report"].replace("/etc/hayward/server.properties", str(node.config))
    script = script.replace("journalctl -u hayward -n 2000", f"cat {node.log_path}")
    # The default address must not be tried on this machine, where a controller of the user may run.
    variables = {**os.environ, "PATH": f"{HAYWARD.parent}:{os.environ['PATH']}", "HAYWARD_CONTROLLER": node.bootstrap}
    wait_until(node.log, lambda: "ssl.key.password" in node.log())
    commands.run_until(0, "1 of 1", "quorum", "status", "--controller", node.bootstrap, "--command-config", node.config)
    subprocess.run(["bash", "-c", script], cwd=tmp_path, env=variables, timeout=180)
    report = (tmp_path / "report.txt").read_text()
    for part in (run(HAYWARD, "version"), os.uname().release, "read for node 3000", "can be stopped", "active controller", "plugin.password"):
        assert part in report, report
    assert "s3cret" not in report and "PRIVATE KEY" not in report, report


def test_a_key_or_password_that_has_lost_its_backslashes_is_not_printed(cluster, tmp_path):
    key = re.search(r"-+BEGIN[A-Z ]+KEY-+\n(.*?)\n-+END.*?\n", certificates.Authority(tmp_path / "keys").sign("node").read_text(), re.S)
    node = cluster.hayward(start=False)
    node.config.write_text(f"{node.config.read_text()}ssl.keystore.key={key[0]}ssl.key.password=\nS3cret.word\nabcdEFGH==\nplugin.key=\n")
    node.start().wait_for_log("active controller")
    for text in (node.log(), commands.run("check", "-c", node.config).stdout):
        assert "end the line before with a backslash" in text and "unknown key plugin.key" in text
        assert [line for line in (*key[1].split(), "S3cret", "abcdEFGH") if line.rstrip("=") in text] == []
