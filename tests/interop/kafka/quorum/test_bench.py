"""The benches work: each micro bench runs once, the floor server answers a load, failover.py measures each fault, and
side_by_side.py makes its tables and plots. drain.py counts and reports correctly."""
import json
import os
import shutil
import struct
import subprocess
import sys
import time
import xml.etree.ElementTree

import pytest

from bench import busy, controllers, drain, ratios, side_by_side, side_by_side_report, svg, trios, watch
from bench.scaling import cold_start, crowd, lab, log_records, messages, traffic
from tests.harness import certificates, model_brokers, processes, wire

MICRO = processes.HAYWARD.parent / "bench/micro"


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
        bench = controllers.Bench(tmp_path, None)
        report = bench.load(floor, "--phases", "register,unfence,steady,create", "--brokers", 20, "--rate", 500,
                            "--duration", 1, "--topics", 20)
        assert report.failures == 0
        assert report.phases["steady"]["ok"] == 500 and report.phases["create"]["ok"] == 20
    finally:
        floor.kill()


def test_the_floor_writes_as_many_bytes_as_the_real_records_take(tmp_path):
    def written(server, size):
        """After each kind of request."""
        sizes = [size()]
        epochs = [lab.add_brokers(server.port, [broker]) for broker in range(3)]
        isr = [item for each in epochs for item in each.items()]
        sizes.append(size())
        topic = messages.created_id(crowd.ask_all(server.port, [messages.create_topics(["assigned"], 1000, dict(isr))])[0])
        sizes.append(size())
        for partitions in (1, 10):
            crowd.ask_all(server.port, [messages.create_topics([f"placed-{partitions}"], partitions)])
            sizes.append(size())
        traffic.alter_repeatedly(server.port, topic, 1000, isr, range(2))
        sizes.append(size())
        return [after - before for before, after in zip(sizes, sizes[1:])]

    at = lab.Lab("hayward", processes.HAYWARD, tmp_path, lab.TINY, {})
    with at.server() as server:
        real = written(server, lambda: sum(map(len, log_records.batches(server, 0))))
    with at.bench.server("floor") as floor:
        watch.wait_listening(floor.start().port, floor.alive)
        assert written(floor, lambda: (floor.folder / "appended").stat().st_size) == pytest.approx(real, rel=0.05)


def test_the_floor_answers_a_write_only_when_a_follower_has_it(tmp_path):
    bench = controllers.Bench(tmp_path, None)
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
    with lab.Lab("hayward", processes.HAYWARD, tmp_path, lab.TINY, {}).server() as server:
        epochs = lab.add_brokers(server.port, range(3))
        before = lab.describe(server.port)["high_watermark"]
        fence_me = wire.frame(model_brokers.HEARTBEAT, struct.pack(">iqq??", 1, epochs[1], epochs[1], True, False) + b"\0")
        crowd.ask_all(server.port, [fence_me, fence_me, messages.register(7)])
        after = lab.describe(server.port)["high_watermark"]
        assert cold_start.read_log(server, 0, before)[0] == 0
        assert cold_start.read_log(server, 0, after) == (1, sum(map(len, log_records.batches(server, 0))))
        assert cold_start.read_log(server, before, after)[0] == 1


def test_three_voters_have_all_their_figures(tmp_path):
    """A busy machine may not reach the rate of heartbeats, and then their CPU time is left out."""
    done = subprocess.run([processes.ROOT / "bench/side_by_side.py", "--kinds", "hayward,floor", "--only", "three voters", "--tiny", "--repeats", "1",
                           "--seconds", "0.02", "--set", "hayward.quorum.fast.failover=false", "--out", tmp_path / "found"],
                          capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    result = json.loads((tmp_path / "found.json").read_text())
    expected = {figure for _, figure, _, _ in side_by_side_report.PRODUCTION_ROWS if "compiler" not in figure}
    expected.remove("production_heartbeats_10k_cpu_us")
    assert expected <= set(result["medians"]["hayward"]) and expected <= set(result["medians"]["floor"])
    assert "three voters: 300 brokers connect with mTLS: times the CPU of bare OpenSSL" in done.stdout


def curve(scale):
    return [[0, scale], [50, 2 * scale], [99, 30 * scale], [99.9, 400 * scale], [100, 5000 * scale]]


def test_the_failover_bench_measures_each_fault(tmp_path):
    done = subprocess.run([processes.ROOT / "bench/failover.py", "--kinds", "hayward", "--count", "1", "--out", tmp_path / "failover"],
                          capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    assert set(json.loads((tmp_path / "failover.json").read_text())["summary"]["hayward"]) == {"kill", "freeze", "stop"}


def test_plots_are_svg():
    root = xml.etree.ElementTree.fromstring(svg.percentile_plot("a < b", {"one": curve(10), "two": curve(300)}))
    lines = [e for e in root.iter() if e.tag.endswith("polyline")]
    assert len(lines) == 2
    ys = [float(point.split(",")[1]) for point in lines[0].get("points").split()]
    assert ys == sorted(ys, reverse=True) and len(ys) == 4, "longer is higher; the last percent is not drawn"


def report_of(tmp_path, *samples, busy_cores_before=0):
    findings = side_by_side.Findings(list(controllers.NAMES))
    findings.samples, findings.faults = list(samples), ["x failed"]
    conditions = {"date": "d", "minutes": 1, "cores": 2, "cpu": "c", "kernel": "k", "hayward": "h", "build": "b", "settings": [],
                  "kafka": "4", "jdk": "17", "java_options": "-x", "threads": 1, "repeats": 3, "quick": False, "long_repeats": 0, "seconds": 1,
                  "load_average_before": 7.0, "load_average_after": 1.0, "busy_cores_before": busy_cores_before, "variants": {}}
    text = side_by_side.write({"conditions": conditions, **findings.result()}, tmp_path / "out/found")
    return text, json.loads((tmp_path / "out/found.json").read_text())


def test_the_side_by_side_report_has_medians_and_compares_with_javas_best(tmp_path):
    figure = "heartbeats_10k_p99_9_us"
    text, result = report_of(
        tmp_path,
        (0, "hayward", {figure: 30.0, "heartbeats_10k_curve": curve(10)}), (0, "java", {figure: 300.0}), (0, "java_linger_0", {figure: 90.0}),
        (1, "hayward", {figure: 10.0, "heartbeats_10k_curve": curve(20)}), (1, "java", {figure: 80.0}), (1, "java_linger_0", {figure: 100.0}),
        (2, "hayward", {figure: 20.0}), (2, "java", {figure: 80.0}), (2, "floor", {figure: 5.0, "heartbeats_10k_limited": 1}),
        busy_cores_before=1.5)
    assert result["medians"]["hayward"]["heartbeats_10k_curve"][1] == [50, 30]
    assert result["times_better"]["java_best"][figure] == {"median": 4, "least": 3, "most": 8, "repeats": 3}
    assert "| 20 | 80 | 95 | 5 (g) | 4.0 (3.0 to 8.0) | 0.25 |" in text
    assert "restart" not in text
    assert "busy with other work" in text.splitlines()[2] and "- x failed" in text and "found-heartbeats-10k.svg" in text
    assert (tmp_path / "out/found-heartbeats-10k.svg").exists()


def test_the_short_table_has_the_heartbeat_row_that_is_least_favourable(tmp_path):
    ours = {"heartbeats_closed_per_s": 200, "heartbeats_30k_p50_us": 10, "tls_heartbeats_10k_p99_9_us": 50, "create_one_p99_us": 9}
    javas = {"heartbeats_closed_per_s": 100, "heartbeats_30k_p50_us": 30, "tls_heartbeats_10k_p99_9_us": 40, "create_one_p99_us": 1}
    text, _ = report_of(tmp_path, (0, "hayward", ours), (0, "java", javas))
    assert text.split("## One voter, in short\n")[1].split("\n\n")[0].splitlines()[2:] == [
        "| heartbeats, 300 brokers, closed loop: served (/s) | 200 | 100 | 2.0 |",
        "| heartbeats, 300 brokers, 10,000/s with TLS: p99.9 (us); **the least favourable heartbeat row** | 50 | 40 | 0.80 |"]
    assert "busy with other work" not in text


def test_each_goal_has_its_ratio_and_its_verdict(tmp_path):
    cpu, alter = "production_tls_connect_300_cpu_ms", "production_alter_p50_ms"
    text, result = report_of(tmp_path, (0, "hayward", {cpu: 300, alter: 2}), (0, "floor", {cpu: 200}), (0, "java_linger_0", {alter: 24}))
    assert text.split("## Goals\n")[1].split("\n\n")[0].splitlines()[2:] == [
        "| three voters: AlterPartition of 1,000 partitions: times Java's speed | 12.0 | at least 10 | yes |",
        "| three voters: 300 brokers connect with mTLS: times the CPU of bare OpenSSL | 1.50 | at most 1.2 | **no** |"]
    assert [goal["is_met"] for goal in result["goals"]] == [True, False]


def test_a_ratio_needs_both_figures_of_a_repeat():
    repeats = [{"hayward": {"a_ms": 1}}, {"java": {"a_ms": 5}}, {"hayward": {"a_ms": 0}, "java": {"a_ms": 5}},
               {"hayward": {"a_ms": float("nan")}, "java": {"a_ms": 5}}]
    assert ratios.times_better(repeats, ratios.JAVA, "a_ms") is None


def test_each_kind_is_the_first_in_one_repeat():
    assert [side_by_side.rotated("abc", repeat) for repeat in range(4)] == ["abc", "bca", "cab", "abc"]


def test_only_other_programs_and_steal_time_make_a_machine_busy(tmp_path):
    def process(pid, parent, seconds, flags=0):
        (tmp_path / str(pid)).mkdir(exist_ok=True)
        (tmp_path / f"{pid}/stat").write_text(f"{pid} (a) b) S {parent} 0 0 0 0 {flags} 0 0 0 0 {seconds * watch.TICKS_PER_S} 0 0 0")

    def notice():
        return busy.notice([{**meter.read("heartbeats"), "seconds": 4}])

    own, server, kernel, other = (os.getpid() + number for number in range(4))
    (tmp_path / "stat").write_text("cpu 0 0 0 0 0 0 0 0")
    process(other, 0, 100)
    meter = busy.Meter(tmp_path)
    process(own, other, 4)
    process(server, own, 4)
    process(kernel, 0, 4, busy.KERNEL_THREAD)
    assert notice().startswith("The machine was quiet")
    process(other, 0, 102)
    assert "busy with other work during 1 of 1" in notice() and '0.50 cores, during "heartbeats"' in notice()
    process(other, 0, 100)
    (tmp_path / "stat").write_text(f"cpu 0 0 0 0 0 0 0 {watch.TICKS_PER_S}")
    assert "busy with other work" in notice() and "steal time was 0.25 cores" in notice()


def test_a_failing_baseline_does_not_end_the_side_by_side_run(tmp_path):
    done = subprocess.run([processes.ROOT / "bench/side_by_side.py", "--kinds", "hayward,baseline,floor", "--baseline", shutil.which("false"),
                           "--only", "closed loop", "--shards", "1", "--repeats", "1", "--seconds", "0.05", "--out", tmp_path / "found"],
                          capture_output=True, text=True, timeout=300)
    result = json.loads((tmp_path / "found.json").read_text())
    assert done.returncode == 1 and "heartbeats, closed loop, baseline: CalledProcessError" in done.stdout
    assert result["times_better"]["floor"]["heartbeats_closed_per_s"]["median"] > 0
    assert "| 1 | no | epoll |" in done.stdout


def test_the_drain_bench_counts_only_new_replicas_as_copies():
    before, after = {0: [1, 4], 1: [1, 2], 2: [4, 3]}, {0: [1, 2], 1: [2, 1], 2: [1, 2]}
    assert drain.copied_bytes(before, after, {0: 1, 1: 10, 2: 100}) == 201


def test_the_drain_bench_reads_the_duration_and_the_throttles_from_the_log():
    def change(timestamp, **data):
        return {"type": "PartitionChangeRecord", "timestamp": timestamp, "data": data}

    def config(resource, name, value):
        return {"type": "ConfigRecord", "timestamp": 0, "data": {"resourceName": resource, "name": name, "value": value}}

    rate = "follower.replication.throttled.rate"
    records = [config("1", rate, "5"), config("", rate, "5"), config("", "hayward.drain.4", "true"), change(1000, replicas=[1, 2, 4]),
               change(3500, replicas=[1, 2]), change(9000, leader=2), config("1", rate, None)]
    assert drain.move_seconds(records) == 2.5
    assert drain.throttles_left(records) == [f"cluster: {rate}"]


def test_the_drain_bench_does_not_miss_a_record_that_still_waits():
    output = "a warning\nack 0 990 7000\nack 1 1000 5\nack 3 1020 8\nack 4 1030 9000\nfailed 2 1010 60"
    assert drain.waits_between(output, 1000, 1030) is None
    assert drain.waits_between(output + "00\n", 1000, 1030) == drain.Waits(sends=3, failed=1, longest_ms=6000, p99_ms=6000)


def test_the_drain_report_has_a_row_for_each_method(tmp_path):
    """In the long form, the bench also runs with real brokers."""
    trials = [drain.Trial(96_000_000, seconds, 20, left, drain.Waits(900, 1, longest_ms, 50))
              for seconds, left, longest_ms in ((9, [], 100), (14, ["a", "b"], 900), (10, [], 200))]
    assert drain.markdown({"kafka": trials, "none": [drain.Trial(0, 0, 10, [], drain.Waits(900, 0, 20, 10))]}, "").splitlines()[-2:] == [
        "| Kafka's tool | 3 | 96 | 10.0 (9.0 to 14.0) | 0.20 (0.10 to 0.90) | 0.05 | 3 | 2 |",
        "| no move | 1 | 0 | - | 0.02 | 0.01 | 0 | 0 |"]
    if processes.LONG:
        done = subprocess.run([processes.ROOT / "bench/drain.py", "--repeats", "1", "--partitions", "12", "--partition-mb", "0.5",
                               "--idle-seconds", "1", "--out", tmp_path / "drain"], capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout + done.stderr
        copied = {method: found[0]["copied_bytes"] for method, found in json.loads((tmp_path / "drain.json").read_text())["methods"].items()}
        assert copied["none"] == 0 and copied["hayward"] == pytest.approx(6 * 500_000, rel=0.01)
        assert min(copied["kafka"], copied["kafka_throttled"]) > 0.99 * copied["hayward"]


def test_the_bench_of_combined_nodes_measures_each_row(tmp_path):
    command = [sys.executable, processes.ROOT / "bench/combined.py", "--rounds", "1", "--kinds", "hayward", "--out", tmp_path / "result"]
    subprocess.run(command, check=True, timeout=900)
    rows = json.loads((tmp_path / "result.json").read_text())["kinds"]["hayward"]
    assert rows.pop("acknowledged records that were lost") == [0]
    assert [min(samples) > 0 for samples in rows.values()] == [True] * 6, rows
