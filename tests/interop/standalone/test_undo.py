"""`hayward history --undo --apply` against running controllers, and the times that lead to a change."""
import contextlib
import json
import os
import pty
import re
import shutil
import subprocess

import pytest

from tests.harness import wire
from tests.harness.incidents import create_topics, set_config, set_default
from tests.harness.large_cluster import ALLOW, CREATE_ACLS, LITERAL, READ, TOPIC, array, request
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.quorum import Quorum
from tests.harness.recovery_guide import hayward, kill, log_bytes
from tests.harness.single_voter import QUIET, register_broker, single_voter, succeed


def wipe(node, count):
    """Returns the flags that name the range of the incident."""
    wire.ask(node.port, create_topics(range(count)), 60)
    since = wire.described(wire.ask(node.port, wire.describe_quorum(), 60))["high_watermark"]
    wire.ask(node.port, set_config(range(count), None), 60)
    return ("history", "--since-offset", since)


@contextlib.contextmanager
def at_the_question(*arguments):
    """The block runs while the command waits for its answer. Afterwards, the command has `stdout_text` and `stderr_text`."""
    keyboard, terminal = pty.openpty()
    command = subprocess.Popen([HAYWARD, *map(str, arguments)], stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        assert any(line.startswith("This plan restores") for line in command.stdout), command.stderr.read()
        yield command
    finally:
        os.write(keyboard, b"yes\n")
        command.stdout_text, command.stderr_text = command.communicate(timeout=120)
        os.close(keyboard)
        os.close(terminal)


def test_nothing_changes_without_consent_and_a_thousand_topics_take_one_request(cluster):
    node = single_voter(cluster, {})
    history = (*wipe(node, 1000), "--controller", node.bootstrap)
    undo, before = (*history, "--undo", "--apply"), log_bytes(node.data)
    unconfirmed = hayward(*undo)
    assert unconfirmed.returncode == 2 and "topic topic-of-team-999, retention.ms: (none) -> -1" in unconfirmed.stdout, unconfirmed
    assert "WARNING" not in unconfirmed.stdout
    assert json.loads(hayward(*undo, "--json").stdout)["done"] is False
    dry = succeed(*undo, "--dry-run", "--yes")
    assert len(dry["plan"]) == 1000 and not dry["done"] and log_bytes(node.data) == before

    assert [succeed(*undo, "--yes")["restored"] for _ in range(2)] == [1000, 0]
    assert succeed(*history, "--net")["changes"] == []
    restored = succeed(*history)["changes"][1000:]
    assert len({change["time_ms"] for change in restored}) == 1

    back = hayward("history", "--since-offset", restored[0]["offset"], "--undo", "--apply", "--accept-data-loss",
                   "--controller", node.bootstrap).stdout
    named = re.findall("DELETE RECORDS, because retention.ms goes from -1 to the default of the brokers, in: (.*)", back)
    assert len(", ".join(named).split(", ")) == 1000


def test_an_undo_that_is_repeated_over_its_own_changes_does_not_cut_the_retention_again(cluster):
    """An age such as --since 1h leads to this range once the accident is older than that."""
    node = single_voter(cluster, {})
    wire.ask(node.port, create_topics([0]), 60)

    def undo_from_now():
        since = wire.described(wire.ask(node.port, wire.describe_quorum(), 60))["high_watermark"]
        return ("history", "--since-offset", since, "--undo", "--controller", node.bootstrap)
    first = undo_from_now()
    wire.ask(node.port, set_config([0], "1000"), 60)
    second = undo_from_now()
    assert succeed(*first, "--apply", "--yes")["restored"] == 1
    before = log_bytes(node.data)

    for command in ((*second, "--apply", "--yes"), (*second, "--apply", "--dry-run"), second, (*second[:-2], "--from", node.data)):
        done = hayward(*command)
        assert done.returncode == 1 and "add --accept-data-loss" in done.stderr, done
        assert "NOT UNDONE: topic topic-of-team-0, retention.ms, was 1000: it can delete records" in done.stdout
        done = hayward(*command, "--json")
        told = json.loads(done.stdout)
        assert done.returncode == 1 and told["plan" if "--apply" in command else "commands"] == [] and not told["done"], done
        assert ["needs --accept-data-loss" in line for line in told["not_undone"]] == [True]
    script = subprocess.run(["sh", "-ec", hayward(*second).stdout], capture_output=True, text=True, timeout=60)
    assert script.returncode == 1 and "The undo is not complete" in script.stderr, script
    assert log_bytes(node.data) == before

    advised = re.search(r"repeat the command with (--[-\w ]+\d) as its range, and add (\S+)", hayward(*second).stderr)
    allowed = ("history", "--undo", *advised[1].split(), advised[2], "--controller", node.bootstrap)
    assert len(succeed(*allowed)["commands"]) == 1 and succeed(*allowed, "--apply", "--yes")["restored"] == 1


def test_a_default_that_no_broker_tells_may_be_shorter(cluster):
    node = single_voter(cluster, {})
    history = wipe(node, 1)
    wire.ask(node.port, set_default("log.retention.ms", "1000"), 60)
    done = hayward(*history, "--undo", "--apply", "--yes", "--controller", node.bootstrap)
    assert done.returncode == 1 and "1 item was restored" in done.stdout, done
    assert "goes from 1000 to the default of the brokers" in done.stdout and "broker 1 does not tell it" in done.stdout


def test_it_survives_the_leader_and_skips_what_has_changed_during_the_question(cluster):
    quorum = Quorum(cluster, None, ["hayward"] * 3, settings=QUIET)
    register_broker(*quorum.addresses)
    leader = quorum.leader()
    history = wipe(leader, 3)
    with at_the_question(*history, "--undo", "--apply", "--controller", leader.bootstrap, "--timeout-ms", 60000) as command:
        wire.ask(leader.port, set_config([1], "777"), 60)
        kill(leader)
    assert command.returncode == 1 and "2 items were restored" in command.stdout_text, command.stderr_text
    assert "topic-of-team-1, retention.ms, was -1: it was changed again since the plan, to 777" in command.stdout_text
    advised = re.search(r"repeat the command with (--[-\w ]+\d) as", command.stderr_text)[1].split()
    assert succeed("history", *advised, "--undo", "--apply", "--yes", "--controller", quorum.bootstrap)["restored"] == 0
    assert [change["new"] for change in succeed(*history, "--net", "--controller", quorum.bootstrap)["changes"]] == ["777"]


def test_the_old_values_can_come_from_a_directory_of_the_same_cluster(cluster):
    node = single_voter(cluster, {})
    history = wipe(node, 2)
    copy = shutil.copytree(node.data, cluster.folder / "copy")
    wire.ask(node.port, set_config([1], "777"), 60)
    undo = (*history, "--undo", "--apply", "--yes", "--from", copy, "--controller", node.bootstrap)
    identity = (copy / "meta.properties").read_text()
    (copy / "meta.properties").write_text(identity.replace("cluster.id=", "cluster.id=other"))
    assert hayward(*undo).returncode == 3
    (copy / "meta.properties").write_text(identity)
    told = succeed(*undo)
    assert told["restored"] == 1 and told["not_undone"] == ["topic topic-of-team-1, retention.ms, was -1: it was changed again later, to 777"]


@pytest.mark.parametrize("value, commands", [("false", 2), ("true", 0)])
def test_the_script_asks_the_controller_whether_everyone_is_allowed(cluster, value, commands):
    node = single_voter(cluster, {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                  "super.users": "User:ANONYMOUS", "allow.everyone.if.no.acl.found": value})
    acls = (bytes([TOPIC]) + wire.text("orders") + bytes([LITERAL]) + wire.text(f"User:{operation}") + wire.text("*") + bytes([operation, ALLOW])
            for operation in (READ, READ + 1))
    wire.ask(node.port, request(CREATE_ACLS, array(acls)), 60)
    undo = ("history", "--since", "1h", "--kind", "acl", "--undo", "--controller", node.bootstrap)

    def outcome(*arguments):
        done = hayward(*arguments, "--json")
        return done.returncode, len(json.loads(done.stdout)["commands"])
    assert outcome(*undo) == (0 if commands else 1, commands)
    assert len(succeed(*undo, "--allow-everyone", "false")["commands"]) == 2
    from_files = (*undo[:-2], "--from", node.data)
    assert outcome(*from_files) == outcome(*from_files, "--allow-everyone", "true") == (1, 0), "the files do not show the setting"
    assert "add --allow-everyone false" in hayward(*from_files).stdout
    assert outcome(*from_files, "--allow-everyone", "false") == (0, 2)


def test_a_time_from_any_output_finds_its_change(cluster):
    node = single_voter(cluster, {})
    wipe(node, 1)
    address = ("--controller", node.bootstrap)
    audit = wait_until(node.log, lambda: re.search(r'(\S+) I audit: config "retention.ms".*before: "-1"', node.log()))[1]
    listed, explained = (re.search(r"(\d{4}-\S+ \S+ UTC).*-1 -> ", hayward(*command, *address).stdout)[1]
                         for command in (["history"], ["explain", "topic-of-team-0"]))
    inspected = re.findall(r"\d{4}-[-\d]+T\S+Z", hayward("inspect", node.segments()[0]).stdout)[-1]
    change = succeed("history", *address)["changes"][-1]
    for time in (audit, listed, explained, inspected, change["time_ms"]):
        for end in ((), ("--until", time)):
            assert change in succeed("history", "--since", time, *end, *address)["changes"], time
    for time, warns in ((listed, False), (listed.removesuffix(" UTC"), True)):
        assert ("add UTC" in hayward("history", "--since", time, *address, env={**os.environ, "TZ": "CET-1"}).stdout) == warns
