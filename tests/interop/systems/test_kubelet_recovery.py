"""Loses the volumes of docs/examples/statefulset.yaml under a real kubelet, and runs the commands of docs/operating/recovery.md.
Three real brokers serve a producer meanwhile, and are never restarted."""
import contextlib
import json
import pathlib
import re
import shutil
import tempfile
from collections.abc import Iterator
from typing import Any

import pytest

from bench.common.crash_trial import TOPIC, now_ms
from tests.harness import kafka_jars, new_leaders
from tests.harness.jvm import TOOLS, Jvm
from tests.harness.real_platforms import kafka_pods, kubernetes_node, kubernetes_rolls
from tests.harness.real_platforms.kafka_pods import BROKERS
from tests.harness.recovery_guide import script_of

pytestmark = [pytest.mark.long, pytest.mark.alone]

VOTERS = (0, 1, 2)
LOST_QUORUM, LOST_VOLUME = "Recover a lost quorum", "One voter in the StatefulSet"
PAUSE, NEW_VOLUME, COPY_BROKER, COPY_BACKUP, COPY_SURVIVOR, READ_PLAN, RECOVER, START, CHECK = range(9)  # the blocks of LOST_QUORUM


class Site(kubernetes_rolls.Cluster):
    """The cluster, its mishaps, and an operator who has a folder with the examples."""

    def __init__(self, node: kubernetes_node.Node, jvm: Jvm) -> None:
        super().__init__(node, jvm, "hayward", has_pauses=True, dns_cache_s=0)
        self.box, self.desk, self.topics = node.box, node.folder / "desk", [TOPIC]
        shutil.copytree(kafka_pods.EXAMPLE.parent, self.desk)
        self.bootstrap = ",".join(f"{self.address_of(f'broker-{broker}')}:9092" for broker in BROKERS)
        self.first_brokers, self.first_sets = self.lives("broker"), self.stateful_sets()

    def shell(self, section: str, block: int, voter: int | None = None) -> list[str]:
        words = {"N": str(voter), "BROKER": f"broker-{BROKERS[0]}", "DIRECTORY": f"{kafka_pods.DATA}/metadata"}
        script = script_of(section, block, "recovery.md", platform="In the StatefulSet" if section == LOST_QUORUM else None)
        script = re.sub(rf"\b({'|'.join(words)})\b", lambda word: words[word[0]], script)
        return ["env", f"--chdir={self.desk}", f"KUBECONFIG={self.node.kubeconfig}", "bash", "-o", "pipefail", "-ec", script]

    def follow(self, section: str, block: int, voter: int | None = None) -> str:
        output: str = self.box.run(*self.shell(section, block, voter))
        print(output)
        return output

    def lives(self, app: str) -> dict[str, tuple[str, int]]:
        pods = self.node.get("pods", f"--selector=app={app}")["items"]
        return {pod["metadata"]["name"]: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"]) for pod in pods}

    def stateful_sets(self) -> list[object]:
        return [each["spec"] for each in self.node.get("statefulsets")["items"]]

    def present_pods(self) -> dict[str, Any]:
        """A deleted pod can still be ready."""
        return {pod["metadata"]["name"]: pod for pod in self.node.get("pods")["items"] if "deletionTimestamp" not in pod["metadata"]}

    def wait_until_ready(self, *pods: str) -> None:
        def are_ready() -> bool:
            ready = {name for name, pod in self.present_pods().items()
                     if any((each["type"], each["status"]) == ("Ready", "True") for each in pod["status"].get("conditions", []))}
            return set(pods) <= ready
        self.box.wait_until(f"{pods} are ready", are_ready)

    def wait_for_all_pods(self) -> None:
        self.wait_until_ready(*(f"hayward-{voter}" for voter in VOTERS), "hayward-backup-0")

    def create_topic(self) -> None:
        self.topics.append(f"topic-{len(self.topics)}")
        self.box.run(*kafka_jars.java(TOOLS["topics"], "--bootstrap-server", self.bootstrap, "--create", "--topic", self.topics[-1],
                                      "--replication-factor", 3, heap="256m"))

    def lose_volumes(self, *voters: int) -> None:
        """Their pods cannot start again until they get new claims."""
        new_leaders.wait_until_forgotten(self.log())
        self.lost_ms = now_ms()
        for voter in voters:
            folder = self.node.folder_of_claim(f"data-hayward-{voter}")
            folder.rename(folder.with_suffix(".lost"))
            self.node.add_volume("10Gi")
        pods = {f"hayward-{voter}" for voter in voters}
        self.node.kubectl("delete", "pod", *pods, "--wait=false")
        self.box.wait_until("the pods are replaced", lambda: pods <= self.present_pods().keys())

    @contextlib.contextmanager
    def late_brokers(self, *cut_off_voters: int) -> Iterator[None]:
        """Meanwhile, no packet of a broker reaches a controller, and these voters reach no other."""
        pods = [*(f"broker-{broker}" for broker in BROKERS), *(f"hayward-{voter}" for voter in cut_off_voters)]
        rules = [("from", address, "ipproto", "tcp", port, 9093, "blackhole")
                 for address in map(self.address_of, pods) for port in ("dport", "sport")]
        for rule in rules:
            self.box.run("ip", "rule", "add", *rule)
        try:
            yield
        finally:
            for rule in rules:
                self.box.run("ip", "rule", "delete", *rule)

    def let_empty_pods_elect(self, *voters: int) -> None:
        """Returns when all brokers have found the controllers again."""
        self.lose_volumes(*voters)
        with self.late_brokers(*set(VOTERS) - set(voters)):
            for voter in voters:
                self.follow(LOST_QUORUM, NEW_VOLUME, voter)
            self.wait_until_ready(*(f"hayward-{voter}" for voter in voters))
        addresses = [self.address_of(f"hayward-{voter}") for voter in VOTERS]

        def is_connected(broker: int) -> bool:
            connections = ("exec", f"broker-{broker}", "--", "ss", "-Htn", "state", "established", "dst")
            return any(self.node.kubectl(*connections, address) for address in addresses)
        self.box.wait_until("the brokers have found a controller", lambda: all(map(is_connected, BROKERS)))

    def recover_quorum(self, gone: tuple[int, ...], survivors: tuple[int, ...]) -> None:
        shutil.rmtree(self.desk / "copies", ignore_errors=True)
        self.follow(LOST_QUORUM, PAUSE)
        for voter in gone:
            self.follow(LOST_QUORUM, NEW_VOLUME, voter)
        self.wait_for_all_pods()
        self.follow(LOST_QUORUM, COPY_BROKER)
        self.follow(LOST_QUORUM, COPY_BACKUP)
        for voter in survivors:
            self.follow(LOST_QUORUM, COPY_SURVIVOR, voter)
        plan = self.follow(LOST_QUORUM, READ_PLAN)
        assert "Answers from 3 of 3 brokers" in plan and plan.count("last record at") == 2 + len(survivors), plan
        assert self.follow(LOST_QUORUM, RECOVER).count("Done.") == len(VOTERS)
        with self.late_brokers():
            self.follow(LOST_QUORUM, START)
            self.wait_for_all_pods()

    def check_that_all_is_whole(self) -> dict[str, int]:
        """Returns figures for the report."""
        self.directory = self.node.folder_of_claim("data-hayward-0") / "metadata/__cluster_metadata-0"
        self.wait_until_steady()
        self.box.wait_until("the status is good", lambda: self.box.succeeds(*self.shell(LOST_QUORUM, CHECK)))
        self.follow(LOST_QUORUM, CHECK)
        self.create_topic()
        assert [record["data"]["name"] for record in self.log() if record["type"] == "TopicRecord"] == self.topics
        backup = self.node.folder_of_claim("data-hayward-backup-0") / "backup/__cluster_metadata-0"
        self.box.wait_until("the backup has the new topic", lambda: any(self.topics[-1].encode() in log.read_bytes() for log in backup.glob("*.log")))
        for address in self.bootstrap.split(","):
            self.box.wait_until(f"{address} has all topics", lambda: sorted(self.topics) == sorted(
                topic["topic"] for topic in json.loads(self.box.run("kcat", "-L", "-J", "-m", 60, "-b", address))["topics"]))
        self.producer.read()
        acknowledged = self.producer.acknowledged()
        stored = self.box.run("kcat", "-C", "-b", self.bootstrap, "-m", 60, "-t", TOPIC, "-o", "beginning", "-o", f"e@{now_ms() + 1}", "-q").split()
        assert acknowledged and acknowledged - set(map(int, stored)) == set()
        assert self.lives("broker") == self.first_brokers
        assert self.stateful_sets() == self.first_sets, "the patch must be undone"
        fences = [record for record in kubernetes_rolls.fence_changes(self.log()) if record["data"]["fenced"] == 1]
        assert [fence for fence in fences if fence["timestamp"] >= self.lost_ms] == []
        return {"acknowledged": len(acknowledged), "fences_so_far": len(fences), "longest_wait_ms": self.producer.longest_wait_ms(0)}


@pytest.fixture(scope="module")
def site(jvm, tmp_path_factory):
    if missing := kubernetes_node.what_is_missing():
        pytest.skip(f"LEFT OUT: {missing}")
    with tempfile.TemporaryDirectory(prefix="hayward-node-") as name:
        folder = pathlib.Path(name)
        (folder / "logs").mkdir()
        try:
            with kubernetes_node.running(folder) as node:
                yield Site(node, jvm)
        finally:
            shutil.copytree(folder / "logs", tmp_path_factory.mktemp("kubelet") / "logs")


@pytest.mark.parametrize("survivors", [(), (1,)], ids=["alone", "beside_a_survivor"])
def test_a_quorum_is_recovered_after_empty_pods_have_elected_a_leader(site, tell, survivors):
    site.let_empty_pods_elect(*(voter for voter in VOTERS if voter not in survivors))
    site.recover_quorum(gone=(), survivors=survivors)
    tell(**site.check_that_all_is_whole())


def test_a_quorum_is_recovered_when_two_pods_cannot_start(site, tell):
    site.lose_volumes(0, 2)
    site.recover_quorum(gone=(0, 2), survivors=(1,))
    tell(**site.check_that_all_is_whole())


def test_one_volume_is_replaced_while_the_other_controllers_run(site, tell):
    others = {pod: life for pod, life in site.lives("hayward").items() if pod != "hayward-0"}
    site.lose_volumes(0)
    site.follow(LOST_VOLUME, 0, voter=0)
    site.wait_until_ready("hayward-0")
    site.follow(LOST_VOLUME, 1, voter=0)
    site.wait_for_all_pods()
    tell(**site.check_that_all_is_whole())
    assert "has been formatted" not in site.node.kubectl("logs", "hayward-0")
    assert others.items() < site.lives("hayward").items()
