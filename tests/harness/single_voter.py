"""Gives a single voter a history, and runs the commands that read or repair its directory."""
import json
import shutil

from tests.harness import model_brokers, wire
from tests.harness.processes import CLUSTER_ID, wait_until, write_properties
from tests.harness.recovery_guide import contents, hayward

QUIET = {"metadata.max.idle.interval.ms": 0, "broker.session.timeout.ms": 600000}
SEGMENT = "__cluster_metadata-0/00000000000000000000.log"
SNAPSHOTS = {"metadata.log.max.record.bytes.between.snapshots": 500}


def create(node, topic):
    """Waits until the node leads and has the topic. Returns whether the topic existed before."""
    def answer():
        response = wire.ask(node.port, wire.create_topics(topic), 30)
        code = wire.created(response) if response else None
        return code in (0, 36) and [code]
    return wait_until(node.log, answer, 60) == [36]


def register_broker(*addresses):
    model_brokers.ModelBrokers(list(addresses), [1], CLUSTER_ID).start_and_wait().stop()


def succeed(*arguments, **options):
    done = hayward(*arguments, "--json", **options)
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def refuse(folder, text, *arguments, code=3):
    before = contents(folder)
    done = hayward(*arguments, "--json")
    assert done.returncode == code and text in done.stderr and text in json.loads(done.stdout)["error"], done
    assert contents(folder) == before


def restore(source, target):
    shutil.rmtree(target, ignore_errors=True)
    if source:
        shutil.copytree(source, target)


def snapshots(node):
    return sorted(path for path in node.metadata_log.glob("*.checkpoint") if end_of(path) > 0)


def end_of(snapshot):
    return int(snapshot.name[:20])


def single_voter(cluster, settings):
    node = cluster.hayward(settings={**QUIET, **settings})
    register_broker((node.host, node.port))
    return node


def grow_until_next_snapshot(node, prefix):
    before, names = snapshots(node), (f"{prefix}-{number}" for number in range(10000))
    wait_until(node.log, lambda: create(node, next(names)) or snapshots(node) != before, 60, 0.1)


def listing(folder, broker, **topics):
    disk = folder / f"disk-{broker}"
    for topic, topic_id in topics.items():
        (disk / f"{topic}-1").mkdir(parents=True)
        (disk / f"{topic}-1/partition.metadata").write_text(f"version: 0\ntopic_id: {topic_id}")
    write_properties(disk / "meta.properties", {"version": 1, "cluster.id": CLUSTER_ID, "node.id": broker})
    path = folder / f"listing-{broker}"
    path.write_text(hayward("list-replicas", disk, check=True).stdout)
    return path
