"""The views of the status page in a browser, on a bad day: 1,002 topics, and three of six brokers are dead.

With HAYWARD_SCREENSHOTS=FOLDER, the tests leave pictures of the views there. One of them is the picture of the manual:

    HAYWARD_SCREENSHOTS=/tmp/pictures python3 -m pytest tests/interop/systems/test_page_views.py -k banner
    cp /tmp/pictures/status-page.png docs/
"""
import concurrent.futures
import json
import os
import pathlib
import shutil
import struct
import urllib.parse

import pytest

from tests.conftest import Cluster
from tests.harness import admin, min_isr, quorum, scrape, wire
from tests.harness.browser import Browser
from tests.harness.large_cluster import TIMEOUT, array, forwarded, numbers, request
from tests.harness.login import Connection
from tests.harness.model_brokers import ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, free_port, wait_until
from tests.harness.reports import hayward, logged, page
from tests.harness.registered_hosts import NO_PROBES
from tests.harness.single_voter import create, register_broker

pytestmark = pytest.mark.skipif(shutil.which("chromium") is None, reason="LEFT OUT: chromium is not installed")

# Model brokers have no port that the controller could probe.
PATIENT = {**NO_PROBES, "broker.session.timeout.ms": 600000}
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
CAUSE = "168 partitions of 56 topics are offline because brokers 1, 2 and 3 are fenced."
HOSTILE = "\"'><img src=x onerror=\"window.hacked=1\">\u202e${1}`"
SHOWN_AS = HOSTILE.replace("\u202e", "\\u202e")


def creation(topics):
    """A CreateTopics request. `topics` has the replicas of each partition, by the name of the topic."""
    def topic(name, partitions):
        assignments = array(struct.pack(">i", index) + numbers(*replicas) for index, replicas in enumerate(partitions))
        return wire.text(name) + struct.pack(">ih", -1, -1) + assignments + array([])
    return request(wire.CREATE_TOPICS, array(topic(*each) for each in topics.items()), TIMEOUT, b"\0")


def get(port, path, **arguments):
    status, text = scrape.get(port, f"{path}?{urllib.parse.urlencode(arguments)}")
    return status, json.loads(text)


def take_picture(browser, name):
    if folder := os.environ.get("HAYWARD_SCREENSHOTS"):
        pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
        browser.screenshot(pathlib.Path(folder) / f"{name}.png")


class BadDay:
    """Three voters. The 56 topics `orders-N` are only on the dead brokers, and the 46 topics `payments-N` have one replica there."""

    def __init__(self, cluster, settings=NO_PROBES):
        self.ports, self.brokers = {}, []
        self.quorum = quorum.Quorum(cluster, None, ["hayward"] * 3, dynamic=True, settings=settings, make=self.make_voter)

    def make_voter(self, kind, folder, settings, node_id, **options):
        self.ports[node_id] = free_port()
        return quorum.make(kind, folder, settings={**settings, "hayward.http.listener": f"127.0.0.1:{self.ports[node_id]}"},
                           node_id=node_id, **options)

    def start_brokers(self, rack, *ids):
        brokers = ModelBrokers(self.quorum.addresses, ids, CLUSTER_ID)
        brokers.registrations = {node: registration(node, CLUSTER_ID, port=9090 + node, rack=rack) for node in ids}
        self.brokers.append(brokers.start_and_wait())
        return brokers

    def happen(self):
        doomed = self.start_brokers("east", 1, 2, 3)
        self.start_brokers("west", 4, 5, 6)
        layouts = (("clicks", 900, [4, 5, 6]), ("orders", 56, [1, 2, 3]), ("payments", 46, [4, 5, 1]))
        topics = {f"{name}-{number:03}": [replicas[i:] + replicas[:i] for i in range(3)]
                  for name, count, replicas in layouts for number in range(count)}

        def created():
            answer = wire.ask(self.quorum.leader().port, creation(topics), 120)
            return answer and wire.created(answer) in (0, 36)
        wait_until("the topics exist", created, 120, 0.5)
        doomed.stop()
        wait_until("all voters know the fences", lambda: all(
            [broker["id"] for broker in page(port)["brokers"] if broker["fenced"]] == [1, 2, 3] for port in self.ports.values()), 120, 0.3)

    def address(self, node=None):
        return f"http://127.0.0.1:{self.ports[node or self.quorum.leader().node_id]}/"


@pytest.fixture(scope="module")
def bad_day(tmp_path_factory):
    maker, day = Cluster(tmp_path_factory.mktemp("bad-day"), None), None
    try:
        day = BadDay(maker)
        day.happen()
        yield day
    finally:
        for brokers in day.brokers if day else []:
            brokers.stop()
        maker.end()


@pytest.fixture(scope="module")
def chromium(tmp_path_factory):
    with Browser(tmp_path_factory.mktemp("chromium")) as started:
        yield started


@pytest.fixture
def browser(chromium):
    chromium.errors.clear()
    chromium.resize(1200, 900)
    yield chromium
    chromium.open("about:blank")
    assert chromium.errors == []
    assert [url for url in chromium.requests if not url.startswith(("http://127.0.0.1:", "data:"))] == []


def single_node(cluster, settings):
    port = free_port()
    node = cluster.hayward(settings={**PATIENT, **settings, "hayward.http.listener": f"127.0.0.1:{port}"})
    node.wait_for_log("active controller")
    page(port)
    return node, port


def test_the_banner_of_each_voter_names_the_cause_and_gives_the_advice_of_explain(bad_day, browser):
    explained = hayward(bad_day.quorum.leader(), "explain", "orders-000-0", "--json")
    *_, remedy, unclean = json.loads(explained.stdout)["findings"][0]["advice"]
    assert remedy.startswith("Start broker")
    browser.resize(1200, 750)
    for node in sorted(bad_day.ports, key=lambda node: node == bad_day.quorum.leader().node_id):
        browser.open(bad_day.address(node))
        browser.wait_for("#banner", CAUSE, "orders-000, orders-001", "51 others", remedy, unclean.replace("`", ""), "Brokers 1, 2 and 3 are fenced")
    take_picture(browser, "status-page")
    browser.resize(1200, 1700)
    take_picture(browser, "overview")


def test_from_the_banner_to_a_partition_and_back(bad_day, browser):
    browser.open(bad_day.address())
    browser.follow("#banner", "51 others")
    browser.wait_for("#list", "orders-049 3 3 3 offline", "1 to 50 of 56 topics")
    assert browser.value("document.activeElement.id") == "heading"
    take_picture(browser, "topics")
    browser.follow("#pager", "Next")
    browser.wait_for("#list", "orders-055", "51 to 56 of 56 topics")
    browser.follow("#rows", "orders-055")
    shown = ("3 partitions of 1 topic are offline because", "2 offline 3, 1, 2", "Broker 3 is fenced. Broker 1 is fenced.", "Start broker")
    browser.wait_for("#list", *shown)
    assert browser.value("location.hash") == "#/topics/orders-055?show=offline"
    take_picture(browser, "topic")
    browser.reload()
    browser.wait_for("#list", *shown)
    browser.follow("#rows", "2")
    browser.wait_for("#list", "2 fenced 127.0.0.1:9092 east 0 168", "1 broker")
    browser.value("history.back()")
    browser.wait_for("#list", *shown)
    browser.value("history.back()")
    browser.wait_for("#list", "51 to 56 of 56 topics")
    browser.follow("#pager", "Previous")
    browser.wait_for("#list", "orders-000", "1 to 50 of 56 topics")


def test_searching_and_filtering_topics(bad_day, browser):
    browser.open(bad_day.address() + "#/topics")
    browser.wait_for("#list", "clicks-000 3 3 in sync", "1 to 50 of 1,002 topics")
    browser.follow("#filters", "In trouble")
    browser.wait_for("#pager", "of 102 topics")
    browser.press("/")
    browser.type("MENTS-04")
    browser.wait_for("#list", "payments-045 3 3 3 under-replicated", "6 topics")
    browser.reload()
    browser.wait_for("#list", "payments-045", "6 topics")
    assert browser.value("document.querySelector('#search').value") == "MENTS-04"
    browser.follow("#filters", "Offline")
    browser.wait_for("#rows", "No topic matches.")
    browser.value("history.go(-2)")
    browser.wait_for("#pager", "of 102 topics")
    assert browser.value("document.querySelector('#search').value") == ""


def test_the_table_of_brokers_keeps_the_focus_while_it_changes(bad_day, browser):
    browser.open(bad_day.address() + "#/brokers")
    browser.wait_for("#rows", "1 fenced 127.0.0.1:9091 east 0 306", "127.0.0.1:9096 west")
    take_picture(browser, "brokers")
    browser.follow("#rows", "replicas")
    wait_until("the table is sorted", lambda: browser.text("#rows tr:nth-child(2)").startswith("4 "))
    browser.value("window.before = document.activeElement")
    wait_until("the ages of the heartbeats are renewed", lambda: browser.value("!window.before.isConnected"), 120)
    assert browser.value("document.activeElement.innerText").startswith("replicas")
    browser.follow("#rows", "306")
    browser.wait_for("#list", "On broker 1", "of 102 topics")


def test_every_view_fits_a_phone(bad_day, browser):
    browser.resize(380, 900, dark=True)
    for name, view, text in (("overview", "", CAUSE), ("brokers", "brokers", "west"), ("topics", "topics?show=troubled", "orders-000"),
                             ("topic", "topics/orders-000", "Broker 1 is fenced"), ("events", "events", "recent line")):
        browser.open(f"{bad_day.address()}#/{view}")
        browser.wait_for("main", text)
        assert browser.value("document.documentElement.scrollWidth") <= 380, view
        take_picture(browser, f"phone-{name}")


def test_storms_leave_their_cause_and_earlier_events_on_the_page(cluster, browser):
    node, port = single_node(cluster, {"broker.session.timeout.ms": 9000})  # the default, so that the broker is fenced
    brokers = ModelBrokers([(node.host, node.port)], [1], CLUSTER_ID).start_and_wait()
    assert wire.ask(node.port, creation({f"storm-{number}": [[1]] for number in range(300)}), 120)
    brokers.stop()
    logged(node, "broker 1 ", "was fenced")
    wait_until("the broker is back", lambda: brokers.beat(1))
    logged(node, "came online")
    browser.open(f"http://127.0.0.1:{port}/#/events")
    browser.wait_for("#list", "similar lines", "came online", "went offline", "was created", "was fenced: no heartbeat", "registered",
                     "200 recent lines")
    take_picture(browser, "events")
    browser.follow("#filters", "Brokers")
    browser.wait_for("#filters [aria-current]", "Brokers")
    browser.follow("#filters", "Only warnings")
    wait_until("the filters are in the address", lambda: browser.value("location.hash") == "#/events?subject=brokers&level=warning")
    browser.reload()
    assert "storm" not in browser.wait_for("#rows", "was fenced: no heartbeat")


def test_the_advice_brings_the_partitions_back(cluster, browser):
    node, port = single_node(cluster, {})
    browser.open(f"http://127.0.0.1:{port}/#/topics")
    browser.wait_for("main", "No broker is registered", "There are no topics yet.")
    brokers = ModelBrokers([(node.host, node.port)], [7], CLUSTER_ID).start_and_wait()
    brokers.stop()
    create(node, "orders")
    assert wire.ask(node.port, wire.frame((63, 1), struct.pack(">iqq??b", 7, brokers.epochs[7], brokers.offset, True, False, 0)), 60)  # fence me
    browser.follow("nav", "Overview")
    browser.wait_for("#banner", "1 partition of 1 topic is offline because broker 7 is fenced.", "Start broker 7")
    browser.value("(window.realFetch = fetch, window.fetch = (url, options) => "
                  "url === 'offline.json' ? Promise.resolve({status: 503}) : realFetch(url, options), true)")
    wait_until("the causes could not be renewed", lambda: browser.value("offline.isOld"))
    browser.wait_for("#banner", "Start broker 7")
    wait_until("the broker is back", lambda: brokers.beat(7))
    browser.wait_for("#banner", "Everything is fine")
    node.kill()
    browser.wait_for("#banner", "This node does not answer")


def test_the_banner_names_an_unregistered_broker_whose_replicas_are_missing(cluster):
    node, port = single_node(cluster, {})
    ModelBrokers([(node.host, node.port)], [1, 2], CLUSTER_ID).start_and_wait().stop()
    assert wire.ask(node.port, creation({"orders": [[2, 1]] * 3}), 60)
    assert wire.ask(node.port, wire.frame((64, 0), struct.pack(">ib", 1, 0)), 60)  # UnregisterBroker
    wait_until("broker 1 is named", lambda: "3 replicas not in sync on broker 1, for example in orders" in str(page(port)["problems"]))


def take_pictures(browser, name):
    """Also checks that the page fits a phone."""
    for prefix, width, height in (("phone-", 380, 1300), ("", 1200, 900)):
        browser.resize(width, height)
        assert browser.value("document.documentElement.scrollWidth") <= width
        take_picture(browser, prefix + name)


def test_a_move_is_green_and_an_outage_of_writes_is_red(cluster, browser):
    node, port = single_node(cluster, {})
    brokers = ModelBrokers([(node.host, node.port)], [1, 2, 3, 4], CLUSTER_ID).start_and_wait()
    brokers.stop()
    min_isr.set_minimum(node, min_isr.BROKER, "", 2)
    for name, replicas in (("orders", [1, 2, 3]), ("payments", [1, 3, 2]), ("clicks", [1, 4, 2])):
        min_isr.create(node, name, *[replicas] * 3)
    min_isr.move(node, "payments", 1, 2, 4)
    browser.open(f"http://127.0.0.1:{port}/")
    browser.wait_for("#banner", "Everything is fine", "1 being moved")
    assert browser.text("#standby") == ""
    take_pictures(browser, "move")
    min_isr.fence(node, brokers, 2, 3)
    browser.wait_for("#banner.bad", "Producers with acks=all cannot write to 6 partitions below the minimum ISR", "orders and payments")
    take_pictures(browser, "outage")
    browser.follow("#banner", "Show the topics, and what to do")
    assert "clicks" not in browser.wait_for("#list", "3 below min ISR", "2 topics")
    take_pictures(browser, "outage-topics")
    browser.follow("#rows", "orders")
    browser.wait_for("#rows", "Producers with acks=all fail", "Consumers get no new records", "Start broker 2 or 3")
    take_pictures(browser, "outage-topic")


def test_a_follower_names_the_leader_and_without_one_its_figures_are_stale(cluster, browser):
    day = BadDay(cluster, PATIENT)
    day.start_brokers("east", 1, 2, 3).stop()

    def follower_that_names_the_leader():  # on a busy machine, the leader can change at any time
        leader = day.quorum.leader()
        other = next(node for node in day.quorum.nodes.values() if node is not leader)
        if browser.value("location.href") != day.address(other.node_id):
            browser.open(day.address(other.node_id))
        is_named = f"The leader is node {leader.node_id} at {leader.bootstrap}." in browser.text("#standby")
        return is_named and "3 brokers" in browser.text("#banner") and "current" in browser.text("#voters") and other
    follower = wait_until(lambda: browser.text("main"), follower_that_names_the_leader, 120, 0.2)
    marks = "[...document.querySelectorAll('#overview h2')].filter(h => h.checkVisibility() && getComputedStyle(h, '::after').content !== 'none')"
    wait_until("no figure is stale", lambda: browser.value(f"{marks}.length") == 0)
    take_pictures(browser, "follower")
    wait_until("the metrics agree", lambda: scrape.metrics(day.ports[follower.node_id])["hayward_metadata_stale"] == 0)
    for node in day.quorum.nodes.values():
        if node is not follower:
            node.kill()
    browser.wait_for("#banner.bad", "There is no leader", "figures of brokers and partitions are stale")
    assert browser.value(f"{marks}.map(h => h.innerText)") == ["Partitions", "Brokers"] and browser.text("#standby") == ""
    take_pictures(browser, "no-leader")
    min_isr.agreed_problems(follower, day.ports[follower.node_id], "quorum", "stale")
    assert scrape.metrics(day.ports[follower.node_id])["hayward_metadata_stale"] == 1
    assert "brokers:   3 (stale)" in hayward(follower, "status").stdout


def test_five_thousand_brokers(cluster, browser):
    node, port = single_node(cluster, {})
    with concurrent.futures.ThreadPoolExecutor(20) as threads:
        assert all(threads.map(lambda number: wire.ask(node.port, registration(number, CLUSTER_ID), 120), range(5000)))
    browser.open(f"http://127.0.0.1:{port}/")
    browser.wait_for("#banner", "8, 9 and 4,990 others are fenced")
    browser.follow("#banner", "Show the brokers")
    browser.follow("#pager", "Last")
    browser.wait_for("#list", "4999 fenced", "4,901 to 5,000 of 5,000 brokers")


def test_a_broker_that_is_not_watched_is_named(cluster, browser):
    node, port = single_node(cluster, {"hayward.broker.crash.detection": "observe"})
    ModelBrokers([("127.0.0.1", node.port)], [7], CLUSTER_ID).start_and_wait().stop()
    browser.open(f"http://127.0.0.1:{port}/")
    browser.wait_for("#broker", "Fast crash detection is in mode observe.")
    browser.wait_for("#broker", "1 broker not watched")
    browser.follow("#broker", "1 broker not watched")
    browser.wait_for("#rows", "7 active", "not watched: its address is not known yet")
    told = json.loads(hayward(node, "status", "--json").stdout)["crash_detection"]
    assert told == get(port, "/status.json")[1]["crash_detection"]
    assert [(each["id"], each["tried"]) for each in told["unwatched"]] == [(7, None)]


def test_hostile_names_and_addresses_stay_text(cluster, browser):
    node, port = single_node(cluster, {})
    assert wire.ask(node.port, registration(0, CLUSTER_ID, host="host" + HOSTILE, rack="rack" + HOSTILE * 20), 60)
    quoted = urllib.parse.quote(HOSTILE, safe="")
    for view, *texts in (("", "Broker 0 is fenced", "<img src=x"),
                         ("brokers", "host" + SHOWN_AS, "rack" + SHOWN_AS),
                         (f"brokers?search={quoted}&sort=constructor&page=-3", "host" + SHOWN_AS, "1 broker"),
                         (f"brokers?id={quoted}", f"Broker {SHOWN_AS} is not registered"),
                         (f"topics?search={quoted}", "There are no topics yet."),
                         (f"topics?broker={quoted}", "expected the id of a broker"),
                         (f"topics/{quoted}", SHOWN_AS, "There is no topic with this name."),
                         ("topics/%ff%", "There is no topic with this name."),
                         (f"events?kind={quoted}", SHOWN_AS, "No recent event matches."),
                         (quoted, "There is no such view.")):
        browser.open(f"http://127.0.0.1:{port}/#/{view}")
        browser.wait_for("main", *texts)
        assert browser.value("[document.images.length, window.hacked ?? 0]") == [0, 0], view
    for path, arguments in (("/topic.json", {"page": 0}), ("/topic.json", {"page": 10**30}), ("/topics.json", {"show": "\0"}),
                            ("/topics.json", {"after": "a", "before": "b"}), ("/topics.json", {"broker": -1})):
        assert get(port, path, **arguments)[0] == 400


def test_a_forwarded_change_has_a_latency(cluster, browser):
    """The plot may already have the registrations, so this waits for a later interval with a value."""
    node, port = single_node(cluster, {})
    register_broker((node.host, node.port))

    def changes():
        return page(port)["latencies"]["changes"]["p50"]
    wait_until("an interval has no change", lambda: changes()[-1:] == [0], 120, 0.2)
    before = len(changes())
    assert wire.ask(node.port, forwarded(wire.create_topics("orders")), 60)
    wait_until("the change is measured", lambda: any(changes()[before:]), 60, 0.2)
    browser.open(f"http://127.0.0.1:{port}/")
    browser.wait_for("#changes", "median")
    take_picture(browser, "latency")


@pytest.mark.parametrize("settings, is_open", [(AUTHORIZER, False), ({**AUTHORIZER, "hayward.http.events": "all"}, False),
                                               ({"hayward.http.topics": "off"}, False), ({**AUTHORIZER, "hayward.http.topics": "all"}, True)])
def test_hidden_topics_cannot_be_listed_or_guessed(cluster, browser, settings, is_open):
    node, port = single_node(cluster, settings)
    register_broker((node.host, node.port))
    assert wire.ask(node.port, creation({"known": [[1]] * 20, "secret": [[1]]}), 60)
    assert wire.ask(node.port, wire.frame((64, 0), struct.pack(">ib", 1, 0)), 60)  # UnregisterBroker
    browser.open(f"http://127.0.0.1:{port}/#/topics/secret")
    browser.wait_for("#banner", "21 partitions of 2 topics are offline because broker 1 is not registered.")
    browser.wait_for("#list", "Start broker 1" if is_open else "set hayward.http.topics=all")
    take_picture(browser, "shown" if is_open else "hidden")
    assert get(port, "/offline.json")[1]["causes"][0]["some_topics"] == ["known", "secret"] * is_open
    browser.open(f"http://127.0.0.1:{port}/")
    overview = browser.wait_for("main", "21 partitions of 2 topics are offline", "Start broker 1")
    assert ("set hayward.http.topics=all" in overview, "known-0" in browser.text("#troubled")) == (not is_open, is_open)
    take_picture(browser, "overview-shown" if is_open else "overview-hidden")
    for path, key in (("/topic.json", "name"), ("/topics.json", "search")):
        right, wrong = get(port, path, **{key: "secret"}), get(port, path, **{key: "wrong"})
        assert (right[0], right != wrong) == ((200, True) if is_open else (403, False))


@pytest.mark.parametrize("has_new_disk", [False, True])
def test_a_voter_without_a_leader_says_that_it_does_not_know_the_topics(cluster, browser, has_new_disk):
    day = BadDay(cluster)
    day.quorum.wait_caught_up()
    for node in day.quorum.nodes.values():
        node.kill()
    if has_new_disk:
        shutil.rmtree(node.data)
        day.quorum.format(node, "--no-initial-controllers")
    node.start().wait_ready()
    assert not page(day.ports[node.node_id])["metadata_known"]
    assert "metadata:  not known yet" in hayward(node, "status").stdout
    for view in ("", "brokers", "topics", "topics/orders"):
        browser.open(f"{day.address(node.node_id)}#/{view}")
        browser.wait_for("main", "There is no leader that this node can reach", "Not known until a leader has confirmed the log")
    take_picture(browser, "not-known")
    assert [get(day.ports[node.node_id], path)[0] for path in ("/offline.json", "/topics.json", "/topic.json")] == [503] * 3


def test_moves_marks_throttles_and_rules_have_cards_only_if_there_are_any(cluster, tmp_path):
    http = free_port()
    node = cluster.hayward(settings={**PATIENT, "hayward.http.listener": f"127.0.0.1:{http}"})
    ModelBrokers([(node.host, node.port)], [1, 2], CLUSTER_ID).start_and_wait().stop()
    assert wire.ask(node.port, creation({"moved": [[1]], "slow": [[1]]}), 60)
    with Browser(tmp_path / "browser") as browser, Connection(node.port) as connection:
        browser.open(f"http://127.0.0.1:{http}/")
        browser.wait_for("#banner", "Everything is fine", "2 topics")
        assert browser.text("#moves-card") == browser.text("#rules-card") == ""
        throttle = wire.text("leader.replication.throttled.replicas") + b"\0" + wire.text("*")
        admin.change(connection, (44, 1), admin.array(b"\2" + wire.text("slow") + admin.array(throttle)) + b"\0")
        browser.wait_for("#banner", "Replication is throttled in 1 topic")
        move = wire.text("moved") + admin.array(struct.pack(">i", 0) + numbers(2))
        assert connection.ask(wire.frame((45, 0), struct.pack(">i", 60000) + admin.array(move) + b"\0"))
        admin.set_config(connection, "", "hayward.drain.1", "true")
        admin.set_config(connection, "", "hayward.topics.protected", "slow|[<img src=x>]")
        browser.wait_for("#moves-card", "1 partition being moved", "moved-0 1 2", "1 draining 2 2", "for example in slow")
        browser.wait_for("#rules-card", "hayward.topics.protected slow|[<img src=x>] cluster 1 of 2 checked topics")
        assert "throttled" not in browser.text("#banner")
        take_picture(browser, "moves-and-rules")
        assert browser.errors == []
