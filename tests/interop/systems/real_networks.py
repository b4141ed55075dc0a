"""Real brokers and three voters with default settings, on a network on which addresses change and dead machines are silent.
test_real_networks.py runs these tests in a process of their own; pytest does not collect them."""
import contextlib
import functools
import re
import signal
import subprocess
import time

import pytest

from tests.harness import new_leaders
from tests.harness.data_center import ASSIGNMENTS, BROKERS, DETECTION, RACK, RESTORE_S, VOTERS, DataCenter
from tests.harness.machine import HAS_DISKS, Machine
from tests.harness.processes import LONG, wait_until
from tests.harness.quorum import FAST_FAILOVER, fencings
from tests.harness.stalls import repeat_after_stall

REPEATS = 10 if LONG else 1
LONE_BROKER = 2  # the only one in its rack; it has a replica of each partition
LATE_BROKER = 3
SESSION_AND_MARGIN_S = 15


class Drill:
    """Begins when the cluster is whole, and sees only what happens from then on."""

    def __init__(self, center):
        self.center, self.quorum, self.kafka = center, center.quorum, center.kafka
        center.restore([center.topic, center.lenient_topic])
        self.wait_settled()
        self.before = self.quorum.wait_caught_up()
        self.leader = self.quorum.nodes[self.before["leader"]]
        self.log_sizes = {voter: len(voter.log()) for voter in self.quorum.nodes.values()}
        self.counts = {voter: center.metrics(voter) for voter in self.quorum.nodes.values()}
        self.changed_configs = set()

    def wait_settled(self):
        def watched():
            return [self.center.watched_by(voter) for voter in self.quorum.nodes.values()]
        self.wait_all_arrived()
        wait_until(lambda: f"each voter watches all brokers: {watched()}", lambda: set(watched()) == {len(BROKERS)}, RESTORE_S, 0.2)

    def wait_all_arrived(self):
        """Until a broker has found the active controller, it can still be fenced."""
        wait_until(lambda: f"{self.center.brokers_astray()} find the leader", lambda: not self.center.brokers_astray(), RESTORE_S, 0.3)

    def wait_until_probes_count(self):
        new_leaders.wait_until_confirmed()
        self.leader = self.quorum.leader()

    def set_config(self, key, value):
        """None removes the config. Only a controller is asked, because a tool would wait long for a dead broker."""
        change = ("--delete-config", key) if value is None else ("--add-config", f"{key}={value}")
        self.kafka.jvm.tool("configs", "--bootstrap-controller", self.quorum.leader().bootstrap, "--alter", "--entity-type", "brokers",
                            "--entity-default", *change)
        self.changed_configs.add(key)

    def watch_in_mode(self, mode):
        """A voter replaces its connections to the brokers if the new mode needs other keepalives, and sees no crash meanwhile."""
        self.set_config(DETECTION, mode)
        time.sleep(1)  # so that the metrics no longer count the old connections
        self.wait_settled()

    def remove_configs(self):
        for key in list(self.changed_configs):
            self.set_config(key, None)

    def fenced(self):
        return sorted(fencings(self.quorum.records(self.kafka.jvm), self.before["high_watermark"]))

    def elected(self):
        changes = [record for record in self.quorum.records(self.kafka.jvm)
                   if record["type"] == "PartitionChangeRecord" and record["offset"] >= self.before["high_watermark"]]
        return {change["data"].get("leader", -2) for change in changes} - {-1, -2}

    def wait_fenced(self, *brokers):
        wait_until(lambda: f"{brokers} are fenced: {self.quorum.logs()}", lambda: set(brokers) <= set(self.fenced()), RESTORE_S, 0.5)
        assert self.fenced() == sorted(brokers), self.logged()

    def wait_fenced_early(self, *brokers):
        self.wait_fenced(*brokers)
        assert self.named("seems to have crashed.*; fencing it now") == set(brokers), self.logged()

    def logged(self):
        return "".join(voter.log()[size:] for voter, size in self.log_sizes.items())

    def named(self, pattern):
        """The brokers about which a voter has logged this."""
        return {int(broker) for broker in re.findall(rf"broker (\d+) .*{pattern}", self.logged())}

    def wait_counted(self, name, at_least):
        """Returns by how much a metric has grown. No voter may have restarted during the drill."""
        def growth():
            return sum(self.center.metrics(voter).get(name, 0) - old.get(name, 0) for voter, old in self.counts.items() if voter.alive())
        wait_until(f"{name} grows by {at_least}", lambda: growth() >= at_least, 60, 0.2)
        return growth()


@pytest.fixture(scope="module")
def center(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        machine = Machine()
        cleanup.callback(machine.end)
        made = DataCenter(machine, tmp_path_factory.mktemp("center"), cleanup, [LONE_BROKER] if HAS_DISKS else []).start("hayward")
        made.topic = made.kafka.create(ASSIGNMENTS, "min.insync.replicas=2")
        made.lenient_topic = made.kafka.create([(LONE_BROKER, LATE_BROKER, 1)], "min.insync.replicas=1")
        yield made


def drill(story):
    """Makes a test of a function that takes a Drill. The timeouts are the default ones, so a stall of the machine can end a lease."""
    def once(center):
        begun = Drill(center)
        try:
            story(begun)
        finally:
            begun.remove_configs()

    def test(center):
        repeat_after_stall(functools.partial(once, center), center.servers.values())
    return test


@pytest.mark.slow
@drill
def test_a_firewall_that_resets_the_links_of_a_broker_fences_nobody(day):
    for seconds in (0.2, 4):  # with the broker's last and next heartbeat, a longer time could outlast its session
        day.center.islands.refuse([LONE_BROKER], VOTERS, seconds)
        day.wait_settled()
    assert day.fenced() == [], day.logged()


@drill
def test_three_killed_brokers_are_fenced_early(day):
    day.kafka.kill(*RACK)
    day.wait_fenced_early(*RACK)
    assert day.wait_counted("hayward_early_fences_total", len(RACK)) == len(RACK)


@pytest.mark.slow
@drill
def test_a_broker_that_is_killed_with_the_active_controller_is_left_to_its_lease(day):
    """It is fenced early only if it happens to have an idle connection to the next leader."""
    day.leader.signal(signal.SIGKILL)
    day.kafka.kill(LONE_BROKER)
    day.leader.kill()
    day.wait_fenced(LONE_BROKER)
    assert day.named("seems to have crashed.*; (?:fencing it now|waiting .* it had no connection)") == {LONE_BROKER}, day.logged()


@pytest.mark.slow
@drill
def test_a_killed_broker_whose_address_vanishes_is_fenced_early(day):
    day.center.kill_with_address(LONE_BROKER)
    day.wait_fenced_early(LONE_BROKER)


@pytest.mark.slow
@drill
def test_a_dead_machine_is_fenced_early_when_silence_counts(day):
    day.watch_in_mode("silent")
    day.center.power_off(LONE_BROKER)
    day.wait_fenced_early(LONE_BROKER)


@pytest.mark.slow
@drill
def test_the_lease_decides_about_a_dead_machine_by_default(day):
    day.center.power_off(LONE_BROKER)
    day.wait_fenced(LONE_BROKER)
    assert not day.named("fencing it now"), day.logged()


@pytest.mark.slow
@drill
def test_the_detection_can_be_turned_off_at_run_time(day):
    day.set_config(DETECTION, "off")
    day.kafka.kill(LONE_BROKER)
    day.wait_fenced(LONE_BROKER)
    assert not day.named("seems to have crashed"), day.logged()


@pytest.mark.slow
@drill
def test_fast_failover_can_be_turned_off_at_run_time(day):
    day.set_config(FAST_FAILOVER, "false")
    time.sleep(1)  # the followers learn of the commit with their next fetch
    day.leader.pause()
    time.sleep(0.8)
    day.leader.resume()
    assert day.quorum.wait_caught_up()["epoch"] == day.before["epoch"], day.logged()


@pytest.mark.slow
@drill
def test_the_observing_mode_tells_what_it_would_have_done(day):
    killed, silent = RACK[:2]
    day.watch_in_mode("observe")
    day.kafka.kill(killed)
    day.center.power_off(silent)
    day.wait_fenced(killed, silent)
    assert day.named("would fence it now") == {killed, silent} and not day.named("fencing it now"), day.logged()
    for evidence in ("closed", "silent"):
        assert day.wait_counted(f'hayward_observed_fences_total{{evidence="{evidence}"}}', 1) == 1
        day.wait_counted(f'hayward_observed_saved_seconds_total{{evidence="{evidence}"}}', 0.001)
        assert day.wait_counted(f'hayward_observed_mistakes_total{{evidence="{evidence}"}}', 0) == 0
    assert day.wait_counted("hayward_early_fences_total", 0) == 0


@pytest.mark.skipif(not HAS_DISKS, reason="LEFT OUT: cannot mount a loop device")
@pytest.mark.may_skip("cannot mount a loop device")
@drill
def test_a_broker_whose_disk_hangs_is_named_and_killing_it_frees_its_partitions(day):
    with contextlib.ExitStack() as cleanup, day.center.disks[LONE_BROKER].hanging():
        assert wait_until(day.logged, lambda: day.named("has not applied new metadata"), RESTORE_S, 0.3) == {LONE_BROKER}
        assert day.wait_counted("hayward_stalled_brokers", 1) == 1
        assert day.fenced() == []
        day.kafka.brokers[LONE_BROKER].signal(signal.SIGKILL)  # its heartbeats end at once, but the process only when the disk returns
        cleanup.callback(day.kafka.brokers[LONE_BROKER].kill)
        day.wait_fenced(LONE_BROKER)
        for partition in range(len(ASSIGNMENTS)):
            subprocess.run(["kcat", "-P", "-b", day.kafka.brokers[RACK[0]].bootstrap, "-t", day.center.topic, "-p", str(partition),
                            "-X", "acks=all"], input="record", text=True, check=True, timeout=RESTORE_S)


@pytest.mark.parametrize("repeat", range(REPEATS))
def test_the_death_of_the_active_controllers_machine_fences_nobody(center, repeat):
    @drill
    def story(day):
        day.wait_until_probes_count()
        center.power_off(day.leader.node_id)
        day.wait_all_arrived()
        assert day.fenced() == [], day.logged()
    story(center)


@drill
def test_a_late_broker_is_not_elected_and_is_kept_only_until_its_partition_gets_a_new_leader(day):
    day.wait_until_probes_count()
    day.center.islands.ignore_answers(LATE_BROKER, day.quorum.ports.values())
    day.leader.kill()
    time.sleep(SESSION_AND_MARGIN_S)
    assert day.fenced() == [], day.logged()
    day.kafka.kill(LONE_BROKER)
    day.wait_fenced(LONE_BROKER, LATE_BROKER)
    fenced_ms = day.kafka.fences(day.before["high_watermark"])
    assert fenced_ms[LATE_BROKER] - fenced_ms[LONE_BROKER] < SESSION_AND_MARGIN_S * 1000, day.logged()
    assert day.elected() and LATE_BROKER not in day.elected()
    subprocess.run(["kcat", "-P", "-b", day.kafka.brokers[1].bootstrap, "-t", day.center.lenient_topic, "-X", "acks=all"],
                   input="record", text=True, check=True, timeout=RESTORE_S)


@drill
def test_rolling_restarts_with_new_addresses_fence_nobody(day):
    """The first roll can be mild, because it depends on who leads. Each later one begins while the brokers have old addresses."""
    day.wait_until_probes_count()
    for _ in range(max(2, REPEATS)):
        day.center.roll()
    day.wait_all_arrived()
    assert day.fenced() == [], day.logged()
