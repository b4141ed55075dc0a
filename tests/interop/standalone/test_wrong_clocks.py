"""System times that are wrong or jump, in quorums of three voters with the default settings."""
import re
import struct

import pytest

from tests.harness import admin, login, model_brokers, scrape, wire
from tests.harness.commands import run, run_until
from tests.harness.incidents import create_topics, set_config
from tests.harness.login import CLOSED, Connection, scram
from tests.harness.processes import free_port, wait_until
from tests.harness.quorum import Quorum
from tests.harness.single_voter import register_broker
from tests.harness.wrong_clock import DAY, HOUR, MINUTE, WrongClocks

STALE_BROKER_EPOCH = 77


@pytest.fixture
def clocks(tmp_path):
    return WrongClocks(tmp_path)


def test_a_new_password_closes_no_connection_to_a_leader_that_started_two_hours_ahead(cluster, clocks):
    users = [flag for name in ("node", "broker") for flag in ("--add-scram", f'SCRAM-SHA-256=[name={name},password={name}-pw,salt="c2FsdA=="]')]
    logins = {**login.login_settings("node", "SCRAM-SHA-256"), "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,OPEN:PLAINTEXT"}

    def make(kind, folder, settings, **options):
        return clocks.make(kind, folder, settings={**settings, **logins}, **options)
    quorum = Quorum(cluster, None, ["hayward"] * 3, format_flags=users, start=False, make=make, encrypted=True)
    clocks.set(3003, 2 * HOUR)
    quorum.start(3001, 3002)
    quorum.leader()
    quorum.start(3003)
    quorum.wait_caught_up()
    clocks.set(3003, 0)
    run_until(0, "3003 is the leader", "quorum", "transfer", 3003, "--command-config", quorum.nodes[3003].config)

    def log_in(password):
        connection = Connection(quorum.ports[3003], 60)
        return connection, scram(connection, user="broker", password=password)[0] == "complete"

    def accepts(password):
        connection, is_accepted = log_in(password)
        with connection:
            return is_accepted

    broker, is_accepted = log_in("broker-pw")
    with broker, Connection(quorum.open_ports[3003], 60) as administrator:
        assert is_accepted
        admin.set_password(administrator, "broker", "new")
        wait_until("the new password counts", lambda: accepts("new"))
        answer = broker.ask(model_brokers.heartbeat(1, 1, 1))
        assert answer != CLOSED and struct.unpack_from(">h", answer, 9)[0] == STALE_BROKER_EPOCH


@pytest.mark.parametrize("jump_s", [-10 * MINUTE, 10 * MINUTE], ids=["back", "forward"])
def test_may_stop_knows_who_fetches_after_a_jump_of_the_leaders_clock(cluster, clocks, jump_s):
    http = {}

    def make(kind, folder, settings, node_id, **options):
        http[node_id] = free_port()
        return clocks.make(kind, folder, node_id, settings={**settings, "hayward.http.listener": f"127.0.0.1:{http[node_id]}"}, **options)
    quorum = Quorum(cluster, None, ["hayward"] * 3, make=make)
    leader = quorum.wait_caught_up()["leader"]
    silent, other = (node for node in quorum.nodes if node != leader)
    # Without the probe, the command cannot see that the paused voter would not answer, as if only its link to the leader were cut.
    at = ("--controller", quorum.nodes[leader].bootstrap, "--no-probe")
    quorum.nodes[silent].pause()
    clocks.set(leader, jump_s)
    for node in (leader, other):
        refusal = run_until(1, f"{silent} has not fetched for", "quorum", "may-stop", node, *at).stdout
        assert float(re.search(r"for ([\d.]+) s", refusal)[1]) < 5 * MINUTE
    wait_until("the page says no", lambda: f"no: only 1 of 3 voters would be up to date, and 2 are needed: {silent} has not" in
               scrape.get(http[leader], "/may-stop")[1])
    run_until(0, "can be stopped", "quorum", "may-stop", silent, *at)
    quorum.nodes[silent].resume()
    run_until(0, "can be stopped", "quorum", "may-stop", other, "--controller", quorum.bootstrap)


class Incidents:
    """A quorum with two topics, and a command that has its own clock."""

    def __init__(self, cluster, clocks):
        self.clocks, self.quorum = clocks, Quorum(cluster, None, ["hayward"] * 3, make=clocks.make)
        register_broker(*self.quorum.addresses)
        wire.ask(self.quorum.leader().port, create_topics(range(2)), 60)

    def set_all(self, ahead_s):
        for name in (*self.quorum.nodes, "command"):
            self.clocks.set(name, ahead_s)

    def change(self, topic):
        wire.ask(self.quorum.leader().port, set_config([topic], "1234", "segment.jitter.ms"), 60)

    def wait_for_a_record(self):
        end = self.quorum.wait_caught_up()["high_watermark"]
        wait_until("the leader writes a record", lambda: self.quorum.wait_caught_up()["high_watermark"] > end + 1)

    def history(self, *arguments):
        return run("history", *arguments, "--controller", self.quorum.bootstrap, inside=self.clocks.inside("command"))


def test_an_undo_refuses_times_and_names_offsets_if_the_clock_was_ahead_for_a_moment(cluster, clocks):
    site = Incidents(cluster, clocks)
    site.set_all(DAY)
    site.wait_for_a_record()
    site.set_all(0)
    site.change(0)
    site.set_all(6 * HOUR)
    site.change(1)
    for flags in ((), ("--apply", "--yes")):
        refusal = site.history("--since", "10m", "--undo", *flags)
        assert refusal.returncode == 2 and "the time in the log goes backward" in refusal.stderr and refusal.stdout == "", refusal
    offset = re.search(r"reaches its start again at offset (\d+)", refusal.stderr)[1]
    done = site.history("--since-offset", offset, "--undo", "--apply", "--yes")
    assert done.returncode == 0 and "1 item was restored" in done.stdout and "team-1," in done.stdout, done


@pytest.mark.parametrize("ahead_s, text", [(6 * HOUR, "ahead of"), (-6 * HOUR, "behind")])
def test_an_undo_refuses_times_if_the_leaders_clock_is_wrong(cluster, clocks, ahead_s, text):
    site = Incidents(cluster, clocks)
    site.change(0)
    clocks.set("command", -ahead_s)
    refusal = site.history("--since", "10m", "--undo", "--apply", "--yes")
    assert refusal.returncode == 2 and f"{text} this machine's" in refusal.stderr, refusal


def test_an_undo_takes_times_after_a_failover_between_clocks_that_differ_by_seconds(cluster, clocks):
    site = Incidents(cluster, clocks)
    site.wait_for_a_record()
    site.set_all(2 * HOUR)
    old = site.quorum.leader().node_id
    clocks.set(old, 2 * HOUR + 3)
    site.change(0)
    run_until(0, "is the leader", "quorum", "transfer", "--controller", site.quorum.bootstrap)
    site.change(1)
    done = site.history("--since", "10m", "--undo", "--apply", "--yes")
    assert done.returncode == 0 and "2 items were restored" in done.stdout and "WARNING" not in done.stdout, done
