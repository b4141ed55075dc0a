"""The commands that read a copy of the metadata log, or move it through a pipe."""
import shutil

from tests.compatibility.directories import STORED
from tests.compatibility.lines import run, running
from tests.harness.processes import Hayward


def history(stored):
    source = ("--from", stored / "data", "--json")
    yield from run("history: a directory", *source)
    yield from run("history: a backup", "--from", stored / "backup", "--json")
    yield from run("history: the difference", *source, "--net")
    yield from run("history: the commands that undo", *source, "--undo", "--since-offset", 1)
    yield from run("history: nothing has changed", *source, "--topic", "unknown")
    for time in ("90m", "3 days ago", "2026-03-01 14:30 UTC", "yesterday 14:00", "1772375400000"):
        yield from run(f"history: since {time}", *source, "--since", time)
    kinds = ("topic", "partitions", "assignment", "config", "acl", "quota", "user", "feature", "broker", "voter")
    yield from run("history: all kinds", *source, *(f"--kind={kind}" for kind in kinds))
    yield from run("history: an invalid time", *source, "--since", "never")
    yield from run("history: no directory", "--from", stored / "missing", "--json")


def pipes(stored):
    yield from run("pack: a directory", stored / "data")
    yield from run("pack: a backup", stored / "backup")
    yield from run("pack: an empty name", "")
    yield from run("pack: no directory", stored / "missing")
    with open("/dev/full", "wb") as full:
        yield from run("pack: a full disk", stored / "data", stdout=full)
    flags = ("-c", Hayward(stored / "recovered").config, "--from", "-", "--standalone", "--without-brokers", "all", "--yes", "--json")
    yield from run("recover: an empty stream", *flags)
    with open(stored / "data.tar", "rb") as stream:
        yield from run("recover: a packed copy", *flags, stdin=stream)
    with running(stored / "pause", "pause") as pause:
        pause.wait_for_log("\n")
        yield f"exit pause: SIGTERM = {pause.stop()}"


def observe(folder):
    stored = shutil.copytree(STORED / "format-5", folder)
    yield from history(stored)
    yield from pipes(stored)
    yield from run("explain: a topic whose config has changed", "first-kept", "--from", stored / "data", "--json")
    yield from run("explain: no directory", "first-kept", "--from", stored / "missing", "--json")
    yield from run("inspect: index files", *stored.glob("data/*/*index"), "--json")
    yield from run("inspect: all records", stored / "data", "--records", "--json")
    yield from run("inspect: a refilled directory", stored / "refilled/data", "--json")
    yield from run("inspect: no directory", stored / "missing")
    blocked = Hayward(stored / "blocked", settings={"log.dirs": stored / "listing/data"})
    yield from run("recover: the directory cannot be created", "-c", blocked.config, "--from", stored / "backup", "--standalone",
                   "--without-brokers", "all", "--yes", "--json")
