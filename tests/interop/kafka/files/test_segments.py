"""Hayward begins new segments earlier than Kafka, so Java's controller often finds several of them."""
from tests.harness import wire
from tests.harness.processes import JavaController, wait_until


def committed(controller):
    answer = wire.ask(controller.port, wire.describe_quorum())
    return wire.described(answer).get("high_watermark", 0) if answer else 0


def test_java_keeps_all_segments_of_a_killed_hayward(cluster):
    hayward = cluster.hayward(settings={"metadata.log.segment.ms": 1})
    wait_until("the log has four segments", lambda: len(hayward.segments()) >= 4, 60)
    hayward.kill()
    before = {path: path.read_bytes() for path in sorted(hayward.segments())[:-1]}
    last_base = int(max(hayward.segments()).stem)

    java = JavaController(hayward.folder, port=hayward.port)
    cluster.started.append(java)
    java.start().wait_ready()
    wait_until("Java commits a record in or after the last segment", lambda: committed(java) > last_base, 60)
    assert {path: path.read_bytes() for path in before} == before
