"""A tool that runs for months uses renewed certificates and passwords, and does not mistake its own expired ones for a lost quorum."""
import os

from tests.harness import certificates
from tests.harness.login import MODULES, login_settings
from tests.harness.processes import HAYWARD, Process, wait_until, write_properties
from tests.harness.recovery_guide import FollowingBackup, hayward, kill
from tests.harness.security import login
from tests.harness.single_voter import QUIET


class Watch(Process):
    is_hayward = False  # only a signal ends it

    def __init__(self, cluster, node, config):
        super().__init__("watch", cluster.folder / "watch")
        self.arguments = ["status", "--watch", "--interval-ms", "100", "--controller", node.bootstrap, "--command-config", str(config)]
        cluster.started.append(self)

    def command(self):
        return [str(HAYWARD), *self.arguments]

    def wait_for_next(self, text):
        self.wait_for_log(text, since=len(self.log()))


def encrypted_node(cluster, authority):
    node = cluster.hayward(settings={**QUIET, **certificates.node(authority.sign("node"), authority.trust)})
    node.wait_for_log("active controller")
    return node


def test_a_backup_uses_its_renewed_certificate(cluster, tmp_path):
    authority = certificates.Authority(tmp_path)
    node, store = encrypted_node(cluster, authority), authority.sign("backup")
    config = certificates.client_file(tmp_path / "client.properties", store, authority.trust)
    backup = FollowingBackup(cluster, node.bootstrap, "--command-config", str(config)).start()
    backup.wait_for_log("is complete")
    authority.sign("backup", days=-1, into=store)
    kill(node)
    backup.wait_for_log("new connections use the changed settings")
    node.start()

    def complaint():
        done = hayward("backup", tmp_path / "other", "--controller", node.bootstrap, "--command-config", config, "--timeout-ms", 200)
        return "certificate expired" in done.stderr and done.stderr
    assert "hayward recover" not in wait_until("the controller runs, and refuses the certificate", complaint, 60)
    before = len(backup.log())
    authority.sign("backup", into=store)
    backup.wait_for_log("is complete", since=before)


def test_a_watch_follows_a_new_authority_and_keeps_what_works(cluster, tmp_path):
    real, old = certificates.Authority(tmp_path), certificates.Authority(tmp_path, "old")
    node, store = encrypted_node(cluster, real), real.sign("watch")
    config = certificates.client_file(tmp_path / "client.properties", store, old.trust)
    watch = Watch(cluster, node, config).start()
    watch.wait_for_log("the TLS handshake failed")
    old.trust.write_text(real.trust.read_text())
    watch.wait_for_log("active controller")
    # A file is incomplete while somebody writes it. An empty one would describe a connection without TLS.
    for path, complaint in ((store, "Failed to load SSL keystore"), (config, "without TLS")):
        os.truncate(path, 0)
        watch.wait_for_log(complaint)
        watch.wait_for_next("active controller")


def test_settings_from_a_pipe_are_read_once_but_their_stores_are_renewed(cluster, tmp_path):
    authority = certificates.Authority(tmp_path)
    node, store = encrypted_node(cluster, authority), authority.sign("watch", days=-1)
    reading, writing = os.pipe()
    os.write(writing, certificates.client_file(tmp_path / "client.properties", store, authority.trust).read_bytes())
    os.close(writing)
    watch = Watch(cluster, node, "/dev/stdin").start(stdin=reading)
    os.close(reading)
    watch.wait_for_log("certificate expired")
    authority.sign("watch", into=store)
    watch.wait_for_log("active controller")


def test_a_backup_uses_the_new_password_of_a_config_provider(cluster, tmp_path):
    node = cluster.hayward(settings={**QUIET, **login_settings("node")})
    secret, config = tmp_path / "secret.properties", tmp_path / "client.properties"
    write_properties(secret, {"password": "old"})
    write_properties(config, {
        **login("node"), "config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
        "sasl.jaas.config": f'{MODULES}plain.PlainLoginModule required username="node" password="${{file:{secret}:password}}";'})
    backup = FollowingBackup(cluster, node.bootstrap, "--command-config", str(config)).start()
    wait_until(node.log, lambda: "Invalid username or password" in node.log())
    write_properties(secret, {"password": "node-pw"})
    backup.wait_for_log("is complete")
