"""What `hayward replicas` does with the configs of a real broker that is stopped, or that ignores its cordon."""
import pytest

from tests.harness.processes import wait_until
from tests.harness.replicas import Replicas
from tests.harness.trio import BROKER

CORDON, RATE = "cordoned.log.dirs", "follower.replication.throttled.rate"


@pytest.mark.slow(reason="CI keeps cordon_test.cc and exit_codes_test.cc, which have a model of these brokers")
@pytest.mark.parametrize("kind", ["hayward", "java"])
def test_the_commands_do_what_they_say_about_cordons(cluster, jvm, kind):
    controller = getattr(cluster, kind)()
    disks = [f"{cluster.folder}/broker-2/{name}" for name in ("data", "second")]
    first, second = (cluster.broker(controller, node, start=False, settings={**BROKER, "log.dirs": dirs}).start()
                     for node, dirs in ((1, f"{cluster.folder}/broker-1/data/"), (2, ",".join(disks))))
    first.wait_running()
    second.wait_running()
    replicas = Replicas(jvm, first.bootstrap, cluster.folder)

    def written(broker, key):
        return [record["data"]["value"] for record in controller.records(jvm)
                if record["type"] == "ConfigRecord" and (record["data"]["resourceName"], record["data"]["name"]) == (str(broker), key)]

    def stop_second():
        second.stop()
        wait_until("broker 2 is fenced", lambda: replicas.json("status")["brokers"][1]["state"] == "fenced", 60, 0.2)

    told = replicas("drain 1")
    assert "Broker 1 is not cordoned" in told and "ends with a slash" in told and "No new partitions" not in told
    assert replicas.json("drain 1")["not_cordoned"] == [1]
    assert written(1, CORDON) == ["*"]
    assert "no mark and no cordon" in replicas("restore 1")

    replicas("drain 2")
    stop_second()
    assert replicas.json("restore 2 --dry-run")["plan"]["removed"] == ["hayward.drain.2", CORDON]
    assert written(2, CORDON) == ["*"]
    replicas("restore 2")
    assert replicas.json("restore 2")["plan"]["removed"] == []
    assert written(2, CORDON) == ["*", None]
    since = len(second.log())
    second.start().wait_running(since=since)
    jvm.tool("topics", "--bootstrap-server", first.bootstrap, "--create", "--topic", "orders", "--replication-factor", 2)

    jvm.tool("configs", "--bootstrap-server", second.bootstrap, "--alter", "--broker", 2, "--add-config", f"{CORDON}={disks[1]},{RATE}=1000")
    stop_second()
    replicas("restore 2")
    replicas("cancel --force")
    assert (written(2, CORDON), written(2, RATE)) == (["*", None, disks[1]], ["1000", None])
    if kind == "java":
        assert "ignores the mark" in replicas("demote 2", 1)
