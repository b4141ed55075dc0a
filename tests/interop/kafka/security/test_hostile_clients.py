"""Three controllers and three unmodified brokers with Kafka's default settings, and clients that send extreme
requests.

Another client creates topics and produces records all the time. At the end, every process can be started again.
"""
import contextlib
import functools
import re
import time

import pytest

from tests.conftest import Cluster
from tests.harness import rdkafka, security, wire
from tests.harness.jvm import Jvm
from tests.harness.processes import CLUSTER_ID, wait_until
from tests.harness.quorum import Quorum, fencings
from tests.harness.stalls import no_needless_election
from tests.harness.topic_writer import TopicWriter
from tests.harness.trio import Load, Trio
from tests.interop.kafka.security import big_requests, hostile_clients

pytestmark = pytest.mark.slow(reason="CI keeps hostile_requests, and test_greedy_requests.py with a real broker")
TIMEOUT_MS = 60000
MB = 1 << 20
MEMORY = 64 * MB  # how much the controller's memory may grow in a test, in addition to three times the largest request


class Target:
    """A quorum, its brokers, and the topic that a producer writes to."""

    def __init__(self, maker, jvm):
        self.jvm, self.login_ports = jvm, {}
        self.quorum = Quorum(maker, jvm, ["hayward"] * 3, settings=security.SETTINGS)

        def prepare(broker):
            broker.heap = "1g"  # Kafka's default; a broker copies the largest request several times
            self.login_ports[broker.node_id] = security.add_login_listener(broker)
        self.trio = Trio(maker, jvm, self.quorum, settings=security.SETTINGS, prepare=prepare)
        self.topic = self.trio.create([(1, 2, 3)])
        self.load = None

    def admin(self, login=False, **fields):
        """One call of Kafka's Admin client to a broker. Returns the name of the exception, or NONE."""
        config = {"bootstrap.servers": self.trio.bootstrap}
        if login:
            config = {"bootstrap.servers": f"127.0.0.1:{self.login_ports[1]}", **security.login("admin")}
        return self.jvm.call("admin", config=config, timeout_ms=TIMEOUT_MS, **fields)["error"]

    def processes(self):
        """The processes of the controllers. No request may change them."""
        return {node: living.process.pid for node, living in self.quorum.living().items()}

    @contextlib.contextmanager
    def unharmed(self, largest_request=MB):
        """Checks that the requests inside the `with` block change no leader and fence no broker, and that memory
        stays limited."""
        nodes = self.quorum.nodes
        before, since = self.processes(), self.trio.end_offset()
        resident = {node: memory(process, "VmRSS") for node, process in nodes.items()}
        for process in nodes.values():
            reset_peak(process)
        with no_needless_election(self.quorum):
            writer = TopicWriter(self.quorum, f"meanwhile-{since}", every_s=0.2)
            try:
                yield
            finally:
                created = writer.stop()
            self.load.goes_on(60)
        assert created
        assert self.processes() == before, self.quorum.logs()
        assert not fencings(self.quorum.records(self.jvm), since)
        grown = {node: memory(process, "VmHWM") - resident[node] for node, process in nodes.items()}
        assert max(grown.values()) < MEMORY + 3 * largest_request, grown

    def acls(self, node):
        """The number of ACLs that a broker has loaded."""
        told = self.jvm.tool("acls", "--bootstrap-server", self.trio.brokers[node].bootstrap, "--list")
        return told.out.count("permissionType=")


def memory(process, field):
    with open(f"/proc/{process.process.pid}/status") as status:
        return int(re.search(rf"{field}:\s+(\d+) kB", status.read()).group(1)) * 1024


def reset_peak(process):
    """Resets VmHWM, the peak of the process's resident memory."""
    with open(f"/proc/{process.process.pid}/clear_refs", "w") as clear_refs:
        clear_refs.write("5")


@pytest.fixture(scope="module")
def target(tmp_path_factory, jvm):
    maker = Cluster(tmp_path_factory.mktemp("clients"), jvm)
    client = Jvm(heap="2g")  # the client needs several times the size of the largest request
    try:
        target = Target(maker, client)
        with Load(target.trio, target.topic) as target.load:
            yield target
    finally:
        maker.end()
        client.stop()


# Each kind of request is sent only once. The test of restarts needs all of them, and sends those that are still missing.

@functools.cache
def send_long_names(target):
    with target.unharmed():
        answers = {what: target.admin(**fields) for what, fields in hostile_clients.admin_calls(target.topic)}
        answers |= {what: target.admin(login=True, **fields) for what, fields in hostile_clients.token_calls()}
    assert "TimeoutException" not in answers.values(), answers


@functools.cache
def send_old_versions(target):
    with target.unharmed():
        for what, key, version, body in hostile_clients.old_versions(target.topic):
            port = target.trio.brokers[1 + version % 3].port
            answer = target.jvm.rpc(port, key, version, body, timeout_ms=TIMEOUT_MS)
            assert "response" in answer, (what, version, answer)


@functools.cache
def send_from_librdkafka(target):
    with target.unharmed(), contextlib.closing(rdkafka.Client(target.trio.bootstrap, TIMEOUT_MS)) as client:
        for what, call, arguments in hostile_clients.rdkafka_calls(target.topic):
            error, text = getattr(client, call)(*arguments)
            assert error != rdkafka.TIMED_OUT, (what, text)
        for request in hostile_clients.latin_1_users():
            assert wire.ask(target.trio.brokers[1].port, request, TIMEOUT_MS / 1000), "no answer"


@functools.cache
def send_too_large_records(target):
    """These requests need records that are too large for Hayward and for Kafka, so the client gets an error
    immediately. One request creates a delegation token with a million renewers. With more renewers, the broker itself
    would refuse the request and close the connection."""
    size = 80 * MB
    with target.unharmed(size):
        assert target.admin(call="alterUserScramCredentials", name="salty", count=size) == "UnknownServerException"
        assert target.admin(login=True, call="createDelegationToken", name="", count=1000000) == "UnknownServerException"


@functools.cache
def send_big_requests(target):
    leader = target.quorum.leader()
    size = 90 * MB
    with target.unharmed(size):
        for what, request in (
                ("the configuration of one node again and again", big_requests.describe_configs(MB, leader.node_id)),
                ("200,000 features", big_requests.registration(CLUSTER_ID, features=200000)),
                ("80 MB of directories", big_requests.registration(CLUSTER_ID, directories=5000000)),
                ("80 MB of host names", big_requests.registration(CLUSTER_ID, listeners=2500, host=b"h" * 32000)),
                ("topics to delete", big_requests.delete_topics(size, b"topic")),
                ("leaders to elect", big_requests.elect_leaders(size)),
                ("partitions to describe", big_requests.describe_quorum(size))):
            begun = time.monotonic()
            answer = wire.ask(target.quorum.leader().port, request, TIMEOUT_MS / 1000)
            # No response could list the errors of so many items.
            assert (answer is None) == what.endswith(("again and again", "to delete", "to elect")), what
            print(f"{what}, {len(request) / MB:.1f} MB: answered with {len(answer or b'')} bytes after {time.monotonic() - begun:.1f} s")


def test_the_admin_client_gets_responses_to_long_names(target):
    send_long_names(target)


def test_old_request_versions_with_long_names_get_a_response(target):
    send_old_versions(target)


def test_long_names_from_librdkafka_and_latin_1_names_get_a_response(target):
    send_from_librdkafka(target)


def test_requests_that_need_too_large_records_are_refused(target):
    send_too_large_records(target)


def test_big_requests_do_not_harm_the_leader(target):
    send_big_requests(target)


def test_controllers_and_brokers_can_restart_after_hostile_requests(target):
    """Every controller and every broker can read all accepted records."""
    quorum, trio = target.quorum, target.trio
    for send in (send_long_names, send_old_versions, send_from_librdkafka, send_too_large_records, send_big_requests):
        send(target)
    acls = wait_until("a broker has loaded ACLs", lambda: target.acls(1), 60, 1)
    for node, controller in quorum.nodes.items():
        assert controller.stop() == 0
        quorum.start(node)
        quorum.wait_caught_up(timeout=120)
    restarted = trio.brokers[2]
    restarted.stop(timeout=120)
    trio.start(restarted.node_id)
    wait_until("the broker has loaded all ACLs", lambda: target.acls(restarted.node_id) == target.acls(1) >= acls, 60, 1)
    trio.create([(1, 2, 3)])
    target.load.goes_on(60)
