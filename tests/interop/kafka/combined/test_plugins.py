"""The broker of a combined node keeps its Java plug-ins. Those that the controller would need stop the start."""
import subprocess

import pytest

from tests.harness import commands, kafka_jars
from tests.harness.combined import ALIAS, CombinedNode

SOURCE = """
import java.util.*;
import org.apache.kafka.common.config.ConfigData;

public class Own {
    public static class Vault implements org.apache.kafka.common.config.provider.ConfigProvider {
        public ConfigData get(String path) { return new ConfigData(Map.of("secret", "from-the-vault")); }
        public ConfigData get(String path, Set<String> keys) { return get(path); }
        public void configure(Map<String, ?> settings) {}
        public void close() {}
    }
    public static class Builder extends org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder {
        public Builder() { super(null, null); }
    }
    public static class Selector extends org.apache.kafka.common.replica.RackAwareReplicaSelector {}
}
"""
VAULT = {"config.providers": "vault", "config.providers.vault.class": "Own$Vault"}


@pytest.fixture
def node(cluster):
    node = CombinedNode(cluster.folder / "node")
    cluster.started.append(node)
    assert commands.run("format", "-t", "combined", "-c", node.config).returncode == 0
    return node


def test_plugins_that_only_the_broker_uses_do_not_block_the_node(node, jvm, tmp_path):
    (tmp_path / "Own.java").write_text(SOURCE)
    subprocess.run(["javac", "-proc:none", "-cp", f"{kafka_jars.lib()}/*", tmp_path / "Own.java"], check=True)
    node.overlay = tmp_path
    node.configure({**VAULT, **dict.fromkeys(("broker.rack", "ssl.keystore.password", "rsm.config.key"), "${vault:secret}"),
                    "listener.name.plaintext.principal.builder.class": "Own$Builder", "replica.selector.class": "Own$Selector"})
    node.run()
    node.create_topic(jvm, "through-the-broker")
    assert node.child() and node.records(jvm, "RegisterBrokerRecord")[0]["data"]["rack"] == "from-the-vault"
    commands.run_until(0, "1 (broker)", "quorum", "status", "--controller", node.controller_address, "--command-config", node.config)


@pytest.mark.parametrize("settings, named", [
    ({"create.topic.policy.class.name": "Own$Policy"}, "create.topic.policy.class.name"),
    ({"authorizer.class.name": "Own$Authorizer"}, "Own$Authorizer"),
    ({"principal.builder.class": "Own$Builder"}, "Own$Builder"),
    ({**VAULT, "super.users": "${vault:secret}"}, "Own$Vault"),
    ({"controller.quorum.voters": f"1@127.0.0.1:1,{ALIAS + 1}@127.0.0.1:2"}, "another node has that id")])
def test_what_the_controller_cannot_do_is_refused_by_name(node, settings, named):
    node.configure(settings)
    checked = commands.run("check", "--skip-voters", "-c", node.config)
    assert checked.returncode in (2, 3) and named in checked.stdout, checked
    node.start().wait_for_exit(1)
    assert named in node.log() and not node.broker_copy.exists()


def test_only_the_launcher_starts_a_combined_node(node, tmp_path):
    refused = commands.run("run", "-c", node.config)
    assert refused.returncode == 2 and "migrate.md#combined-nodes" in refused.stderr, refused
    assert "Add --kafka" in commands.run("check", "--skip-voters", "-c", node.config).stdout
    check = ("check", "--skip-voters", "-c", node.config, "--kafka", tmp_path)
    assert "the class path has no Kafka" in commands.run(*check).stdout
    (tmp_path / "libs").symlink_to(kafka_jars.lib())
    assert "can run beside Kafka" in commands.run(*check).stdout
