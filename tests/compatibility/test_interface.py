"""What was written against a release keeps working."""
import re
import subprocess

import pytest

from tests.compatibility import interface
from tests.harness.processes import ROOT, Hayward
from tools import reference

pytestmark = pytest.mark.quick


@pytest.fixture(scope="module")
def observed(tmp_path_factory):
    """All lines of this build. A release can only promise what is observed, so some tests look for gaps in them."""
    named = set(interface.names(ROOT))
    return named | interface.observe(tmp_path_factory.mktemp("interface"), interface.released() - named)


def matches(pattern, lines):
    return {match[1] for line in lines if (match := re.fullmatch(pattern, line))}


def test_nothing_that_was_released_is_missing(observed):
    assert sorted(interface.released() - observed) == []


def test_no_flag_has_a_digit(observed):
    """An error message would hide the rest of its name, as if that were a value (tools/commands/arguments.cc)."""
    assert matches(r"flag hayward.* (-\S*\d\S*)", observed) == set()


def test_the_json_of_each_command_is_observed(observed):
    """The keys `done` and `error` do not count, because a command also prints them if it fails at once."""
    commands = matches(r"flag hayward (.+) --json", observed)
    assert commands and sorted(commands - matches(r"json (.+) \.(?!done$|error$).+", observed)) == []


def test_each_exit_code_in_the_reference_is_observed(observed):
    """Each command must also succeed once. A subcommand counts for the commands above it."""
    sections = re.findall(r"^## hayward ?(.*?)\n.*?```(.*?)```", (reference.FOLDER / "commands.md").read_text(), re.M | re.S)
    missing = []
    for command, text in sections:
        codes = re.findall(r"(?:^|[:;])\s+(\d)\b", text.lower().partition("\noptions:")[2].partition("exit code")[2])
        missing += [(command, code) for code in sorted({"0", *codes} - matches(rf"exit {command}\b.* = (\d)", observed))]
    assert sections and missing == []


def test_each_flag_is_in_the_entry_of_its_command_or_in_a_group_that_it_links_to():
    sections = dict(re.findall(r"^##+ ((?:hayward|Flags).*?)\n(.*?```.*?```)", (reference.FOLDER / "commands.md").read_text(), re.M | re.S))
    for command, text in reference.help_texts():
        groups = re.findall(r"\[(flags for .*?)\]", sections[command])
        told = sections[command] + "".join(sections[group.capitalize()] for group in groups)
        assert set(reference.flag_entries(text)) - {"-h"} == set(re.findall(r"^  (-[\w-]+)", told, re.M)) - {"--help"}, command


def test_each_metric_and_route_in_the_reference_is_observed(observed):
    def first_column(page, pattern):
        return matches(rf"\| `({pattern}).*", (reference.FOLDER / page).read_text().splitlines())

    metrics, routes = first_column("metrics.md", r"\w+"), first_column("http.md", r"/[\w.-]+")
    assert metrics and sorted(metrics - matches(r"(?:backup )?metric (\w+) \w+", observed)) == []
    assert routes and sorted(routes - matches(r"route (\S+) = 200", observed)) == []


def test_the_list_has_only_grown():
    changes = subprocess.check_output(["git", "log", "--format=", "--patch", "--no-color", interface.LIST], cwd=ROOT, text=True)
    ever = {line[1:] for line in changes.splitlines() if line.startswith("+") and not line.startswith("+++")}
    assert ever and sorted(ever - interface.released()) == []


def test_the_default_level_of_format_is_4_4(tmp_path):
    assert "4.4-IV" in Hayward(tmp_path).format().stdout
