"""Real brokers that cannot find a new leader, and three voters with default settings. Each broker has another kind of listener.
There are no topics, so only the controllers connect to these listeners.
test_real_networks.py runs these tests in a process of their own; pytest does not collect them."""
import contextlib
import re
import time

import pytest

from bench.bad_days import requests
from tests.harness import certificates, security, wire
from tests.harness.data_center import BROKER_PORT, BROKERS, DETECTION, RESTORE_S, VOTERS, DataCenter, name_of
from tests.harness.machine import Machine
from tests.harness.processes import wait_until

LISTENERS = dict(zip(BROKERS, [("PLAINTEXT", "none"), ("SSL", "none"), ("SSL", "required"), ("SASL_PLAINTEXT", "none"), ("SASL_SSL", "none")]))
SESSION_S, LONGEST_WAIT_S = 9, 63
MARGIN_S = 6  # after a fast election, the first session is about 2 s longer


class MixedCenter(DataCenter):
    def make_broker(self, node, more):
        protocol, client_certificate = LISTENERS[node]
        authority = certificates.Authority(self.maker.folder / f"certificates-{node}")
        return super().make_broker(node, {
            "listeners": f"INSIDE://:{BROKER_PORT}", "advertised.listeners": f"INSIDE://{name_of(node)}:{BROKER_PORT}",
            "listener.security.protocol.map": f"CONTROLLER:PLAINTEXT,INSIDE:{protocol}", "inter.broker.listener.name": "INSIDE",
            **certificates.tls(authority.sign("broker"), authority.trust), "ssl.client.auth": client_certificate,
            "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.inside.plain.sasl.jaas.config": security.login("broker")["sasl.jaas.config"], **more})

    def fenced(self):
        """The time of each fence that is in force, in ms."""
        last = {record["data"]["brokerId"]: record for record in self.records("BrokerRegistrationChangeRecord") if record["data"].get("fenced")}
        return {broker: record["timestamp"] for broker, record in last.items() if record["data"]["fenced"] == 1}

    def records(self, type):
        return self.quorum.leader().records(self.machine.jvm, type)

    def cut_off_brokers(self):
        for broker in BROKERS:
            self.islands.ignore_answers(broker, self.quorum.ports.values())

    def fail_over(self):
        """Returns the seconds from the last election until the fence of each broker."""
        self.quorum.leader().kill()
        wait_until(lambda: f"all brokers are fenced: {self.quorum.logs()}", lambda: self.fenced().keys() == set(BROKERS), RESTORE_S, 2)
        elected = self.records("LEADER_CHANGE")[-1]["timestamp"]
        waits = [(fenced - elected) / 1000 for _, fenced in sorted(self.fenced().items())]
        print(f"fenced after {waits} s")
        return waits

    def count_connections(self):
        """Returns a function that tells for each broker how often somebody has tried to connect to it since this call."""
        for broker in BROKERS:
            self.islands.run(broker, "iptables", "-I", "INPUT", "-p", "tcp", "--syn", "--dport", BROKER_PORT)
        return lambda: [int(self.islands.run(broker, "iptables", "-nvxL", "INPUT", 1).split()[0]) for broker in BROKERS]

    def set_mode(self, mode):
        leader = self.quorum.leader()
        assert requests.first_error(wire.ask(leader.port, requests.set_cluster_config(DETECTION, mode), 60, leader.host)) == wire.NONE
        time.sleep(1)  # the followers learn of the commit with their next fetch


@pytest.fixture(scope="module")
def started(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        machine = Machine()
        cleanup.callback(machine.end)
        yield MixedCenter(machine, tmp_path_factory.mktemp("center"), cleanup).start("hayward")


@pytest.fixture
def center(started):
    for broker in started.kafka.brokers.values():
        broker.resume()
    started.restore([])
    started.set_mode(None)
    wait_until(started.quorum.logs, lambda: not started.brokers_astray() and not started.fenced(), RESTORE_S, 1)
    wait_until("each voter watches all brokers",
               lambda: all(started.watched_by(voter) == len(BROKERS) for voter in started.quorum.nodes.values()), RESTORE_S, 0.5)
    return started


def assert_one_session(waits):
    assert all(SESSION_S - 1 < seconds < SESSION_S + MARGIN_S for seconds in waits), waits


def test_probes_keep_living_brokers_for_a_minute_and_leave_no_trace_in_their_logs(center):
    sizes = {broker: len(broker.log()) for broker in center.kafka.brokers.values()}
    center.cut_off_brokers()
    connections = center.count_connections()
    waits = center.fail_over()
    assert all(LONGEST_WAIT_S - MARGIN_S < seconds < LONGEST_WAIT_S + MARGIN_S for seconds in waits), waits
    assert min(connections()) >= LONGEST_WAIT_S // SESSION_S, "each session needs an answer to a probe"
    about_a_client = re.compile(r"SocketServer| (Selector|Processor|\w*Acceptor|SslTransportLayer|KafkaApis|ERROR) |[Aa]uthenticat")
    assert [line for broker, size in sizes.items() for line in broker.log()[size:].splitlines() if about_a_client.search(line)] == []


def test_frozen_brokers_are_fenced_after_one_session(center):
    for broker in center.kafka.brokers.values():
        broker.pause()
        broker.wait_paused()
    assert_one_session(center.fail_over())


def test_late_brokers_with_closed_ports_are_fenced_after_one_session(center):
    for broker in BROKERS:
        center.islands.close_port(broker, BROKER_PORT, VOTERS)
    center.cut_off_brokers()
    assert_one_session(center.fail_over())


def test_no_probe_is_sent_if_the_detection_is_off(center):
    center.set_mode("off")
    center.cut_off_brokers()
    connections = center.count_connections()
    assert_one_session(center.fail_over())
    assert connections() == [0] * len(BROKERS)
