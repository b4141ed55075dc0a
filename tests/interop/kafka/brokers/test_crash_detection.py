"""Real brokers are fenced on evidence of a crash, and on nothing less. Leases last an hour here, so every fence is an
early one, however slow the machine is."""
import contextlib
import re
import subprocess
import threading
import time

import pytest

from tests.conftest import Cluster
from tests.harness import certificates, kafka_jars, scrape
from tests.harness.commands import run_until
from tests.harness.login import login_settings
from tests.harness.mixed_releases import format_broker
from tests.harness.ports import KAFKAS_BUFFER, close_in_order, listen
from tests.harness.processes import LONG, Broker, free_port, wait_until, write_properties
from tests.harness.quorum import fencings
from tests.harness.relay import RelayedQuorum
from tests.harness.trio import Load, Trio, consume

LONG_LEASES = {"broker.session.timeout.ms": 3_600_000}
CUTS = 1000 if LONG else 100
SUSPICION = "seems to have crashed"
FRONT = "127.0.0.3"


def metric(controller, name):
    return scrape.metrics(int(controller.settings["hayward.http.listener"].rpartition(":")[2]))[name]


class Site:
    """Three controllers and three brokers. The controllers see broker 3 at the address FRONT, where the test decides
    whether the port accepts, as a proxy or a firewall would. Unless a test changes that, all connections look like Kafka's own."""

    def __init__(self, maker, jvm, quorum):
        self.jvm, self.quorum = jvm, quorum
        quorum.sources[3], quorum.transparent = FRONT, {1, 2, 3}
        self.start_controllers({})
        self.trio = Trio(maker, jvm, quorum, prepare=lambda broker: broker.node_id == 3 and self.open_front(broker))
        self.trio.create([(1, 2, 3), (2, 3, 1), (3, 1, 2)], "min.insync.replicas=2")

    def open_front(self, broker, buffer=KAFKAS_BUFFER):
        self.front = listen((FRONT, broker.port), buffer)

    def reconnect_broker_3(self, is_proxied):
        self.quorum.transparent = {1, 2} if is_proxied else {1, 2, 3}
        self.front.close()
        self.open_front(self.trio.brokers[3], None if is_proxied else KAFKAS_BUFFER)
        self.quorum.cut(3)

    def start_controllers(self, settings):
        self.changed_settings = settings
        for node in self.quorum.nodes.values():
            node.kill()
            node.settings["hayward.http.listener"] = f"127.0.0.1:{free_port()}"
            write_properties(node.config, {**node.settings, **settings})
        self.quorum.start()

    def restore(self):
        if self.changed_settings:
            self.start_controllers({})
        self.trio.revive()

    def wait_watched(self):
        """Returns the end of the metadata log, when the active controller is ready to notice a crash."""
        self.trio.wait_all_in_sync()
        time.sleep(2)  # for so long after a pause, the controller ignores closed connections
        wait_until("all brokers are watched", lambda: metric(self.quorum.leader(), "hayward_watched_brokers") == 3, 90, 0.2)
        return self.trio.end_offset()

    def fenced(self, since):
        return fencings(self.quorum.records(self.jvm), since)

    def wait_fenced(self, node, since):
        assert wait_until(lambda: f"a broker is fenced: {self.quorum.logs()}", lambda: self.fenced(since), 60, 0.3) == [node]

    def logged(self, text):
        return sum(node.log().count(text) for node in self.quorum.nodes.values())

    def total(self, name):
        return sum(metric(node, name) for node in self.quorum.nodes.values())

    def rightly_fenced(self):
        return self.total("hayward_early_fences_total") - self.total("hayward_mistaken_fences_total")


@pytest.fixture(scope="module")
def shared_site(tmp_path_factory, jvm):
    maker = Cluster(tmp_path_factory.mktemp("site"), jvm)
    with contextlib.ExitStack() as stack:
        stack.callback(maker.end)
        # An election would discard the evidence, so a busy machine must not cause one.
        settings = {**LONG_LEASES, "hayward.shards": 3, "controller.quorum.fetch.timeout.ms": 8000}
        quorum = RelayedQuorum(maker, jvm, ["hayward"] * 3, settings=settings, start=False)
        stack.callback(quorum.close)
        made = Site(maker, jvm, quorum)
        yield made
        made.front.close()


@pytest.fixture
def site(shared_site):
    shared_site.restore()
    return shared_site


@contextlib.contextmanager
def producers(trio):
    """Java's producer and librdkafka write to a new topic with acks=all. Each acknowledged record must be there at the end."""
    topic = trio.create([(1, 2, 3), (2, 3, 1), (3, 1, 2)], "min.insync.replicas=2")
    kcat = subprocess.Popen(["kcat", "-P", "-E", "-b", trio.bootstrap, "-t", topic, "-X", "acks=all"], stdin=subprocess.PIPE, text=True)
    sent, done = [], threading.Event()

    def write():
        while not done.wait(0.05):
            sent.append(f"kcat-{len(sent):01024}")  # long enough to fill kcat's input buffer
            print(sent[-1], file=kcat.stdin, flush=True)
        kcat.stdin.close()

    threading.Thread(target=write, daemon=True).start()
    try:
        with Load(trio, topic, rate=50) as load:
            yield load
            done.set()
            assert kcat.wait(120) == 0
        wait_until("all records of librdkafka can be read", lambda: set(sent) <= set(consume(trio, topic)), 60, 0.5)
    finally:
        done.set()
        kcat.kill()
        kcat.wait()


def test_a_killed_broker_is_fenced_and_registers_again_at_once(site):
    with producers(site.trio) as load:
        since, fences = site.wait_watched(), site.rightly_fenced()
        site.trio.kill(1)
        site.wait_fenced(1, since)
        load.goes_on(60)
        site.trio.start(1)
        site.trio.wait_all_in_sync()
    fence = rf"broker 1 .*{SUSPICION}: its port {site.trio.brokers[1].port} .*; fencing it now"
    assert sum(len(re.findall(fence, node.log())) for node in site.quorum.nodes.values()) == 1
    assert "DUPLICATE_BROKER_REGISTRATION" not in site.trio.brokers[1].log()
    wait_until("the fence is counted", lambda: site.rightly_fenced() == fences + 1, 60, 0.2)


@pytest.fixture
def producers_in_long_form(site):
    with producers(site.trio) if LONG else contextlib.nullcontext():
        yield


def test_cut_connections_and_pauses_fence_nobody(site, producers_in_long_form, tell):
    since, suspicions, cuts = site.wait_watched(), site.logged(SUSPICION), 0
    deadline = time.monotonic() + 60 + CUTS
    while cuts < CUTS:
        assert time.monotonic() < deadline, "the brokers connect again"
        cuts += site.quorum.cut(1, 2, 3)
        time.sleep(0.2)
    for process in (site.trio.brokers[2], site.quorum.leader()):
        process.pause()
        time.sleep(5)
        process.resume()
    site.wait_watched()
    assert not site.fenced(since) and site.logged(SUSPICION) == suspicions
    tell(cut_connections=cuts, fences_seen=len(site.fenced(since)))


def test_a_firewall_that_resets_and_refuses_fences_nobody(site):
    since, suspicions = site.wait_watched(), site.logged(SUSPICION)
    with site.quorum.without(3):
        site.front.close()  # the kernel resets the connections that were never accepted
        wait_until("the reset is noticed", lambda: metric(site.quorum.leader(), "hayward_unwatched_brokers") == 1, 60, 0.2)
        named = f"broker 3 is not watched: no connection to a port of its own at {FRONT}:{site.trio.brokers[3].port}\n"
        printed = run_until(0, named, "status", "--controller", site.quorum.leader().bootstrap).stdout
        assert "fast detection is on\n" in printed and printed.count("not watched") == 1
        time.sleep(2)
        site.open_front(site.trio.brokers[3])
    site.wait_watched()
    assert not site.fenced(since) and site.logged(SUSPICION) == suspicions


def test_a_proxy_that_restarts_fences_nobody(site):
    since = site.wait_watched()
    site.reconnect_broker_3(is_proxied=True)
    try:
        time.sleep(3)  # until the broker and the controllers have connected through it
        with site.quorum.without(3):
            suspicions = site.logged(SUSPICION)
            close_in_order(site.front)
            wait_until("the controller has decided", lambda: site.logged(SUSPICION) > suspicions, 60, 0.2)
            time.sleep(1)
            site.open_front(site.trio.brokers[3], None)
        assert not site.fenced(since)
        assert site.logged("waiting for its lease to end, because its connections may end in a proxy")
        run_until(0, "broker 3 is not watched: its traffic passes through a proxy", "status", "--controller", site.quorum.leader().bootstrap)
    finally:
        site.reconnect_broker_3(is_proxied=False)


@pytest.mark.slow
def test_a_fence_by_mistake_loses_no_record_with_acks_all_and_the_broker_returns(site):
    """Only a proxy that imitates the handshakes of Kafka can cause it."""
    with producers(site.trio) as load:
        since, mistakes = site.wait_watched(), site.total("hayward_mistaken_fences_total")
        with site.quorum.without(3):
            close_in_order(site.front)
            site.wait_fenced(3, since)
            time.sleep(1)  # broker 3 still takes itself for a leader
            site.open_front(site.trio.brokers[3])
        wait_until("the mistake is counted", lambda: site.total("hayward_mistaken_fences_total") == mistakes + 1, 60, 0.2)
        site.trio.wait_all_in_sync()
        load.goes_on(60)
    assert site.logged("broker 3 was fenced by mistake") == 1


def test_closed_connections_are_no_evidence_of_a_crash(site):
    """Broker 3 only disappears behind its proxy: to the controller, this is the same as a crash."""
    since, suspicions = site.wait_watched(), site.logged(SUSPICION)
    with site.quorum.without(3):
        time.sleep(3)
    assert not site.fenced(since) and site.logged(SUSPICION) == suspicions


def start_lone_broker(cluster, version, settings):
    controller = cluster.hayward(start=False, format=False, settings={**LONG_LEASES, "hayward.http.listener": f"127.0.0.1:{free_port()}"})
    controller.format("--release-version", "3.9")
    controller.start().wait_ready()
    broker = Broker(cluster.folder / "broker", controller.bootstrap, 1, version=version, settings=settings)
    if version == cluster.jvm.version:
        broker.format(cluster.jvm)
    else:
        format_broker(broker)
    cluster.started.append(broker)
    broker.start().wait_running()
    return controller, broker


@pytest.mark.parametrize("version, settings", [
    (kafka_jars.OLDEST, {}), *(pytest.param(older, {}, marks=pytest.mark.slow) for older in kafka_jars.RELEASES[:-1]),
    (kafka_jars.DEFAULT_VERSION, {}),
    pytest.param(kafka_jars.DEFAULT_VERSION, {"socket.receive.buffer.bytes": 1 << 20}, id="large-buffer")])
def test_the_handshakes_of_each_release_prove_that_no_proxy_is_between(cluster, jvm, version, settings):
    """Kafka does not promise which of its sockets get a receive buffer. A release that changes this would only be fenced by its lease."""
    controller, broker = start_lone_broker(cluster, version, settings)
    wait_until("the broker is watched", lambda: metric(controller, "hayward_watched_brokers") == 1, 90, 0.2)
    broker.kill()
    wait_until("the broker is fenced", lambda: fencings(controller.records(jvm)) == [1], 60, 0.2)


def test_a_broker_that_leaves_its_buffers_to_the_system_is_named_and_left_to_its_lease(cluster, jvm):
    controller, broker = start_lone_broker(cluster, kafka_jars.DEFAULT_VERSION, {"socket.receive.buffer.bytes": -1})
    run_until(0, "socket.receive.buffer.bytes", "status", "--controller", controller.bootstrap)
    wait_until("the broker is counted", lambda: metric(controller, "hayward_unwatched_brokers") == 1, 60, 0.2)
    broker.kill()
    controller.wait_for_log("waiting for its lease to end, because its connections may end in a proxy")
    assert fencings(controller.records(jvm)) == []


def test_a_crash_is_noticed_with_tls_sasl_and_epoll_and_the_broker_logs_no_probe(cluster, jvm):
    authority = certificates.Authority(cluster.folder / "certificates")
    secure = {**certificates.tls(authority.sign("node"), authority.trust),
              "listener.security.protocol.map": "CONTROLLER:SASL_SSL,INSIDE:SASL_SSL"}
    controller = cluster.hayward(settings={**LONG_LEASES, **login_settings("node"), **secure, "hayward.shards": 1,
                                           "hayward.io.backend": "epoll", "hayward.http.listener": f"127.0.0.1:{free_port()}"})
    login, port = login_settings("broker"), free_port()
    broker = cluster.broker(controller, port=port, settings={
        **login, **secure, "listeners": f"INSIDE://127.0.0.1:{port}", "inter.broker.listener.name": "INSIDE",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.inside.plain.sasl.jaas.config": login["listener.name.controller.plain.sasl.jaas.config"]})
    wait_until("the broker is watched", lambda: metric(controller, "hayward_watched_brokers") == 1, 90, 0.2)
    time.sleep(2)  # Kafka reports a failed login with a delay
    broker.kill()
    wait_until("the broker is fenced", lambda: fencings(controller.records(jvm)) == [1], 60, 0.2)
    assert not [line for line in broker.log().splitlines() if " Selector " in line or " Processor " in line]
