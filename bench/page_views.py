#!/usr/bin/env python3
"""Measures how long the views of the status page take in a large cluster, and what they cost the brokers' heartbeats.

    bench/page_views.py [--topics 400000]

One controller with a single shard, so that heartbeats share their thread with the views. Heartbeats are measured in turns with
and without clients that search all topics in a loop. At the end, all brokers die, so that every partition is offline.

Writes page-views.{json,md} (see --out). Needs a release build.
"""
import argparse
import concurrent.futures
import contextlib
import itertools
import pathlib
import statistics
import struct
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from bench import controllers, results  # noqa: E402
from tests.harness import scrape, wire  # noqa: E402
from tests.harness.large_cluster import TIMEOUT, array, request  # noqa: E402
from tests.harness.model_brokers import ModelBrokers  # noqa: E402
from tests.harness.processes import CLUSTER_ID, Controller, free_port, wait_until  # noqa: E402

SAMPLES = 10
ROUNDS = 5
SEARCHERS = 4  # the server admits no more from one address
TOPICS_PER_REQUEST = 4000
HEARTBEATS = ("--phases", "register,unfence,steady", "--brokers", 100, "--rate", 2000, "--duration", 5)


def create_topics(controller: Controller, count: int) -> None:
    one_partition_with_three_replicas = struct.pack(">ih", 1, 3) + array([]) + array([])
    for first in range(0, count, TOPICS_PER_REQUEST):
        names = (f"team-{i * 7919 % 1000}.orders-{i}" for i in range(first, min(first + TOPICS_PER_REQUEST, count)))
        topics = array(wire.text(name) + one_partition_with_three_replicas for name in names)
        assert wire.created(wire.ask(controller.port, request(wire.CREATE_TOPICS, topics, TIMEOUT, b"\0"), 120)) == 0


def median_view_ms(port: int, path: str) -> float:
    times = []
    for _ in range(SAMPLES):
        time.sleep(0.3)  # as a person would; the controller rests after each view
        begun = time.monotonic()
        status, body = scrape.get(port, path)
        assert status == 200, body
        times.append((time.monotonic() - begun) * 1000)
    return statistics.median(times)


@contextlib.contextmanager
def searching(port: int, clients: int) -> Iterator[None]:
    ended = threading.Event()

    def search(client: int) -> None:
        while not ended.is_set():
            status, body = scrape.get(port, f"/topics.json?show=troubled&search={client}")
            assert status == 200, body
    with concurrent.futures.ThreadPoolExecutor(SEARCHERS) as pool:
        searches = [pool.submit(search, client) for client in range(clients)]
        try:
            yield
        finally:
            ended.set()
    for each in searches:
        each.result()


def heartbeats_ms(bench: controllers.Bench, controller: Controller, port: int) -> dict[str, float]:
    """The medians of the rounds."""
    figures: dict[str, list[float]] = {}
    for number, (_, clients) in enumerate(itertools.product(range(ROUNDS), (0, SEARCHERS)), 1):
        with searching(port, clients):
            report = bench.load(controller, *HEARTBEATS, "--first-id", 1000 * number)
        assert report.failures == 0
        for name in ("p50", "p99", "max"):
            figures.setdefault(f"heartbeat {name}, {clients} clients search", []).append(report.phases["steady"]["latency_us"][name] / 1000)
    return {name: statistics.median(values) for name, values in figures.items()}


def measure(bench: controllers.Bench, topics: int) -> dict[str, float]:
    port = free_port()
    with bench.server("hayward", settings={"hayward.shards": 1, "hayward.http.listener": f"127.0.0.1:{port}"}) as controller:
        bench.start(controller)
        brokers = ModelBrokers([(controller.host, controller.port)], [1, 2, 3], CLUSTER_ID).start_and_wait()
        try:
            create_topics(controller, topics)
            paths = ("/topics.json", "/topics.json?search=orders-39999", "/topics.json?show=troubled", "/topic.json?name=team-0.orders-0")
            figures = {path: median_view_ms(port, path) for path in paths} | heartbeats_ms(bench, controller, port)
        finally:
            brokers.stop()
        offline = "kafka_controller_kafkacontroller_offlinepartitionscount"
        wait_until("all partitions are offline", lambda: scrape.metrics(port)[offline] == topics, 120, 1)
        return figures | {"/offline.json, all partitions offline": median_view_ms(port, "/offline.json")}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--topics", type=int, default=400_000, help="default: %(default)s")
    results.add_options(parser, "page-views")
    options = parser.parse_args()
    if options.topics < 1:
        parser.error("expected at least one topic")
    load_before = controllers.load_average()
    with tempfile.TemporaryDirectory() as folder:
        figures = measure(controllers.Bench(pathlib.Path(folder), None), options.topics)
    conditions = results.conditions(load_before, note=options.note)
    method = f"Medians of {SAMPLES} requests, or of {ROUNDS} rounds. {results.conditions_text('bench/page_views.py', conditions)}"
    lines = [f"# The status page with {options.topics:,} topics", "", results.paragraph(method), "", "| | ms |", "|---|--:|",
             *(f"| {name} | {value:.2f} |" for name, value in figures.items())]
    results.write(options.out, {"conditions": conditions, "figures_ms": figures}, "\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
