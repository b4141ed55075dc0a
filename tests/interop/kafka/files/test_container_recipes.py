"""Follows the recipes of docs/operating/containers.md with the files of Hayward's image. A folder stands for the container,
and a script for docker and kubectl. The platforms' own start scripts end with the command that these nodes run."""
import json
import os
import pathlib
import subprocess
import sys
import tarfile
from typing import Any, NamedTuple

import pytest
import yaml

from tests.harness import certificates
from tests.harness.combined import CombinedNode, write_start_script
from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD, ROOT, Hayward, free_port, wait_until, write_properties
from tests.harness.strimzi_guide import MANIFESTS, STEPS
from tests.harness.single_voter import register_broker

ENGINE = r"""#!/bin/bash
case "$1 $2" in
  "compose cp") exec cp -a "$3" "$CONTAINER${4#*:}" ;;
  "compose exec" | "exec "[!-]*) shift 3 ;;
  "exec -i") shift 4 ;;
  *) exit 2 ;;
esac
arguments=()
for argument; do arguments+=("$(sed -E "s#(^| )/(opt|mnt|tmp)#\1$CONTAINER/\2#g" <<< "$argument")"); done
exec "${arguments[@]}"
"""


class Recipe(NamedTuple):
    source: str  # in Hayward's image, whose /opt/hayward is the archive
    mount: str
    java_home: str
    config: str  # where the platform's scripts write the settings
    steps: str  # how the names of the steps begin


def pod_recipe(volumes: Any, mounts: Any, variables: Any, config: str, steps: str) -> Recipe:
    (volume,), (mount,), (variable,) = volumes, mounts, variables
    assert volume["name"] == mount["name"] and "image" in volume and variable["name"] == "JAVA_HOME"
    return Recipe("/", mount["mountPath"], variable["value"], config, steps)


def recipe_of(platform: str, roles: str) -> Recipe:
    if platform == "compose":
        source, mount, _ = MANIFESTS["compose"]["volumes"][0].split(":")
        assert source.startswith("./"), "Docker Desktop shares the user's folders with containers, but not /opt"
        return Recipe(f"/opt/{source}", mount, MANIFESTS["compose"]["environment"]["JAVA_HOME"], "/opt/kafka/config/server.properties", "compose-")
    if platform == "helm":
        values = MANIFESTS["helm"]["controller"]
        return pod_recipe(values["extraVolumes"], values["extraVolumeMounts"], values["extraEnvVars"],
                          "/opt/bitnami/kafka/config/server.properties", "helm-")
    pool = MANIFESTS["combined" if roles == "combined" else "switch"]["template"]
    return pod_recipe(pool["pod"]["volumes"], pool["kafkaContainer"]["volumeMounts"], pool["kafkaContainer"]["env"], "/tmp/strimzi.properties", "")


@pytest.fixture(scope="module")
def image(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    folder = tmp_path_factory.mktemp("image")
    run(sys.executable, ROOT / "packaging/build_image.py", "--program", HAYWARD, "--output", folder / "image.tar")
    with tarfile.open(folder / "image.tar") as image_tar:
        image_tar.extractall(folder)
    run("tar", "-xf", folder / json.loads((folder / "manifest.json").read_text())[0]["Layers"][0], "--no-same-owner", "-C", folder)
    return folder


class Container:
    def __init__(self, folder: pathlib.Path, image: pathlib.Path, recipe: Recipe, config: pathlib.Path) -> None:
        self.root, self.image = folder / "container", image
        (self.root / "tmp").mkdir(parents=True)
        self.link(recipe.config, config)
        self.link(recipe.mount, image / recipe.source[1:])
        for name in ("docker", "kubectl"):
            (self.root / name).write_text(ENGINE)
            (self.root / name).chmod(0o755)

    def link(self, path: str, target: pathlib.Path) -> None:
        (self.root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path[1:]).symlink_to(target)

    def follow(self, step: str, controllers: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(["bash", "-eo", "pipefail", "-c", STEPS[step]], cwd=self.image / "opt", capture_output=True, text=True, timeout=180,
                              env={**os.environ, "CONTAINER": str(self.root), "CONTROLLERS": controllers,
                                   "PATH": f"{self.root}:{os.environ['PATH']}"})

    def wait_until_healthy(self, step: str, controllers: str) -> str:
        """As an operator does, while the node starts."""
        def told() -> str:
            done = self.follow(step, controllers)
            return done.stdout if done.returncode == 0 and "\nhealthy: " in done.stdout else ""
        return str(wait_until(lambda: str(self.follow(step, controllers)), told, 90, 0.2))


@pytest.mark.parametrize("platform", ["compose", "helm", "strimzi"])
def test_a_dedicated_controller_runs_hayward(cluster: Any, image: pathlib.Path, platform: str) -> None:
    recipe, node = recipe_of(platform, "dedicated"), cluster.hayward(start=False, settings={"broker.session.timeout.ms": 6000000})
    container = Container(cluster.folder, image, recipe, node.config)
    checked = container.follow(f"{recipe.steps}check")
    assert checked.returncode == 0 and "This node can switch" in checked.stdout, checked
    write_start_script(node.folder, ["kafka.Kafka"])
    node.command = lambda: ["env", f"JAVA_HOME={container.root}{recipe.java_home}", node.folder / "bin/kafka-server-start.sh", node.config]
    node.start().wait_ready()
    register_broker((node.host, node.port))
    assert "Hayward" in container.wait_until_healthy(f"{recipe.steps}verify", node.bootstrap)


@pytest.mark.slow(reason="CI keeps each recipe with a dedicated controller, and checks its folder for combined nodes")
@pytest.mark.parametrize("platform", ["compose", "helm", "strimzi"])
def test_a_combined_node_switches_and_goes_back(cluster: Any, jvm: Any, image: pathlib.Path, platform: str) -> None:
    recipe, node = recipe_of(platform, "combined"), CombinedNode(cluster.folder / "node", kind="java")
    cluster.started.append(node.format(jvm))
    container = Container(cluster.folder, image, recipe, node.config)
    node.run()
    checked = container.follow(f"{recipe.steps}check")
    assert checked.returncode == 0 and "can run beside Kafka" in checked.stdout, checked
    node.stop()
    node.archive = container.root / recipe.java_home.removesuffix("/combined")[1:]
    node.run("hayward")
    assert "Hayward" in container.wait_until_healthy(f"{recipe.steps}verify", node.controller_address)
    node.stop()
    node.run("java")
    assert " Java " in container.wait_until_healthy(f"{recipe.steps}verify", node.controller_address)


@pytest.mark.parametrize("platform", ["compose", "helm", "strimzi"])
def test_the_recipes_for_combined_nodes_name_the_folder_that_switches_them(tmp_path: pathlib.Path, image: pathlib.Path, platform: str) -> None:
    recipe = recipe_of(platform, "combined")
    assert (Container(tmp_path, image, recipe, tmp_path).root / recipe.java_home[1:] / "combined-mode").is_file()


def test_an_old_strimzi_is_checked_with_the_password_of_its_agent(tmp_path: pathlib.Path, image: pathlib.Path) -> None:
    authority = certificates.Authority(tmp_path / "keys")
    store = authority.sign("node")
    run("openssl", "pkcs12", "-export", "-in", store, "-out", tmp_path / "node.p12", "-passout", "pass:made-up")
    node = Hayward(tmp_path / "node")
    node.format()
    write_properties(node.config, {
        **node.settings, **certificates.tls(store, authority.trust), "listener.security.protocol.map": "CONTROLLER:SSL",
        "ssl.keystore.type": "PKCS12", "ssl.keystore.location": tmp_path / "node.p12", "ssl.keystore.password": "${env:CERTS_STORE_PASSWORD}",
        "config.providers": "env", "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"})
    container = Container(tmp_path, image, recipe_of("strimzi", "dedicated"), node.config)
    (container.root / "tmp/kafka-agent.properties").write_text("sslKeyStorePath=/tmp/node.p12\nsslKeyStorePass=made-up\n")
    assert "keystore password was incorrect" in container.follow("check").stdout
    assert "This node can switch" in container.follow("check-old").stdout


def example() -> dict[str, Any]:
    services: dict[str, Any] = yaml.safe_load((ROOT / "docs/examples/compose-combined.yaml").read_text())["services"]
    return services


def test_the_compose_example_has_the_recipe_and_keeps_its_data() -> None:
    recipe = MANIFESTS["compose"]
    for name, service in example().items():
        assert service["volumes"] == [f"{name}:{service['environment']['KAFKA_LOG_DIRS']}", *recipe["volumes"]]
        assert service["environment"].items() > recipe["environment"].items() and service["stop_grace_period"] == recipe["stop_grace_period"]


@pytest.mark.slow
def test_the_compose_example_stores_a_record(cluster: Any, jvm: Any, image: pathlib.Path) -> None:
    services, nodes = example(), []
    ports = {f"{name}:{port}": free_port() for name in services for port in (9091, 9092, 9093)}
    for name, service in services.items():
        outside, _, inside = service["ports"][0].rpartition(":")
        ports[outside] = ports[f"{name}:{inside}"]
        variables = service["environment"]
        node = CombinedNode(cluster.folder / name, variables["KAFKA_NODE_ID"])
        text = "".join(f"{key[6:].lower().replace('_', '.')}={value}\n" for key, value in variables.items() if key.startswith("KAFKA_"))
        for address, port in ports.items():
            text = text.replace(address, f"127.0.0.1:{port}").replace(address.replace(name, "/"), f"/127.0.0.1:{port}")
        node.config.write_text(text.replace(variables["KAFKA_LOG_DIRS"], str(node.data)))
        node.archive = image / variables["JAVA_HOME"].removesuffix("/combined")[1:]
        cluster.started.append(node.format(jvm))
        nodes.append(node.start())
    for node in nodes:
        node.wait_for_log("Kafka Server started", 180)
        assert node.child(), "the node runs plain Java"
    kcat = ["kcat", "-b", f"127.0.0.1:{ports['127.0.0.1:19092']}", "-m", 60, "-t", "orders"]
    run(*kcat, "-P", "-X", "acks=all", input="a record\n", timeout=120)
    assert run(*kcat, "-C", "-o", "beginning", "-c", 1, timeout=120) == "a record\n"
