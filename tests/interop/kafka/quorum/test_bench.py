"""The benches work: each micro bench runs once, the floor server does the work that it claims, and each part has its figures."""
import json
import os
import subprocess
import time
import xml.etree.ElementTree

import pytest

from bench.common import controllers, crowd, log_records, messages, results, servers, watch
from bench.requests import changes, report, trios
from bench.requests.sizes import TINY
from bench.scale import cold_start, lab
from tests.harness import benchmarks, certificates, processes, wire

pytestmark = pytest.mark.slow
MICRO = processes.HAYWARD.parent / "bench/micro"


def tiny_lab(folder):
    return lab.Lab(controllers.Bench(folder), results.Part({}), "hayward", lab.TINY)


@pytest.mark.parametrize("name", ["bench_batch", "bench_heartbeat", "bench_image", "bench_node", "bench_planner"])
def test_a_micro_bench_runs(name):
    done = subprocess.run([MICRO / name, "--benchmark_min_time=0.001", "--benchmark_format=json"], capture_output=True,
                          text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    results = json.loads(done.stdout)["benchmarks"]
    assert results and not [r for r in results if r.get("error_occurred")], results
    assert all(r["real_time"] > 0 for r in results)


def test_the_number_of_busy_cores_is_plausible():
    begun = time.monotonic()
    cores = controllers.busy_cores(seconds=0.2)
    stretched = (time.monotonic() - begun) / 0.2  # a busy machine makes the measurement longer
    assert 0 <= cores <= 2 * (os.cpu_count() or 1) * stretched


def test_the_floor_server_answers_requests(tmp_path):
    floor = controllers.Floor(tmp_path)
    try:
        floor.start()
        watch.wait_listening(floor.port, floor.alive)
        bench = controllers.Bench(tmp_path)
        report = bench.load(floor, "--phases", "register,unfence,steady,create", "--brokers", 20, "--rate", 500,
                            "--duration", 1, "--topics", 20)
        assert report.failures == 0
        assert report.phases["steady"]["ok"] == 500 and report.phases["create"]["ok"] == 20
    finally:
        floor.kill()


def test_the_floor_holds_a_fetch_until_it_commits_a_no_op(tmp_path):
    bench = controllers.Bench(tmp_path)
    with bench.server("floor") as floor:
        bench.start(floor)
        begun = time.monotonic()
        answers = crowd.ask_all(floor.port, [wire.fetch(1, 1, 0, 500)] * 3)
        assert time.monotonic() - begun > 0.9 and [answer.count(b"x" * 72) for answer in answers] == [1] * 3


def test_the_floor_writes_as_many_bytes_as_the_real_records_take(tmp_path):
    def written(server, size):
        """After each kind of request."""
        sizes = [size()]
        epochs = [servers.add_brokers(server.port, [broker]) for broker in range(3)]
        isr = [item for each in epochs for item in each.items()]
        sizes.append(size())
        topic = messages.created_id(crowd.ask_all(server.port, [messages.create_topics(["assigned"], 1000, dict(isr))])[0])
        sizes.append(size())
        for partitions in (1, 10):
            crowd.ask_all(server.port, [messages.create_topics([f"placed-{partitions}"], partitions)])
            sizes.append(size())
        changes.alter_repeatedly(server.port, topic, 1000, isr, range(2))
        sizes.append(size())
        return [after - before for before, after in zip(sizes, sizes[1:])]

    at = tiny_lab(tmp_path)
    with at.server() as server:
        real = written(server, lambda: sum(map(len, log_records.batches(server, 0))))
    with at.bench.server("floor") as floor:
        watch.wait_listening(floor.start().port, floor.alive)
        assert written(floor, lambda: (floor.folder / "appended").stat().st_size) == pytest.approx(real, rel=0.05)


def test_the_floor_answers_a_write_only_when_a_follower_has_it(tmp_path):
    bench = controllers.Bench(tmp_path)
    with trios.running(bench, "floor") as trio:
        def create(timeout_s):
            return wire.ask(trio.tls_port, wire.create_topics("t"), timeout_s, tls=certificates.context(bench.admin))

        leader, first, second = trio.members
        for follower in (first, second):
            follower.pause()
            follower.wait_paused()
        assert create(0.2) is None
        first.resume()
        assert wire.created(create(60)) == 0
        sizes = [(member.folder / "appended").stat().st_size for member in trio.members]
        assert sizes[0] == sizes[1] > sizes[2] == 0
        assert wire.ask(leader.port, wire.describe_quorum(), 60, tls=certificates.context(None)) is None, "a client needs a certificate"


def test_the_cold_start_counts_only_fences_of_unfenced_brokers(tmp_path):
    with tiny_lab(tmp_path).server() as server:
        epochs = servers.add_brokers(server.port, range(3))
        before = servers.describe(server.port)["high_watermark"]
        fence_me = messages.fence_me(1, epochs[1])
        crowd.ask_all(server.port, [fence_me, fence_me, messages.register(7)])
        after = servers.describe(server.port)["high_watermark"]
        assert cold_start.read_log(server, 0, before)[0] == 0
        assert cold_start.read_log(server, 0, after) == (1, sum(map(len, log_records.batches(server, 0))))
        assert cold_start.read_log(server, before, after)[0] == 1


def test_each_part_of_the_requests_has_its_figures(tmp_path):
    text, parts = benchmarks.run(tmp_path, "requests --tiny --repeats 1 --kinds hayward,floor")
    assert all(f"## {name}\n" in text for name in report.TABLES)
    for name in report.CURVES:
        assert report.rates(parts[name], "hayward") == report.rates(parts[name], "floor") == list(TINY.rates)
    assert parts["snapshot"].median("snapshots", "hayward") > 0 and parts["new-topics"].median("topics_per_s", "hayward") > 0
    assert all(set(kinds) == {"hayward", "floor"} for kinds in parts["changes"].samples.values())
    busiest_us, all_us = (parts["shards"].median(f"4.{figure}_us", "hayward") for figure in ("busiest", "all"))
    assert all_us / 5 < busiest_us < 0.8 * all_us
    for name in report.PLOTS:
        assert len(xml.etree.ElementTree.parse(tmp_path / f"{name}.svg").findall(".//{*}polyline")) == 8


def test_the_failover_bench_measures_each_fault(tmp_path):
    _, parts = benchmarks.run(tmp_path, "failover --kinds hayward --repeats 1")
    assert parts.pop("all").samples == {"fences": {"hayward": [0]}} and list(parts) == ["kill", "stop", "freeze", "unplug"]
    assert all(0 < part.median("commit_s", "hayward") <= part.median("fetch_s", "hayward") for part in parts.values())


def test_the_bench_of_combined_nodes_measures_each_row(tmp_path):
    _, parts = benchmarks.run(tmp_path, "applications --only combined --tiny --kinds hayward")
    assert [min(kinds["hayward"]) > 0 for kinds in parts["combined"].samples.values()] == [True] * 6
