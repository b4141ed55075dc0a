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


def test_each_exit_code_in_the_help_is_observed(observed):
    """Each command must also succeed once. A subcommand counts for the commands above it."""
    texts = {name.removeprefix("hayward").strip(): text for name, text in reference.help_texts()}
    general = texts[""][texts[""].index("Exit codes"):].strip()  # other commands repeat these, although not all of them can occur there
    missing = []
    for command, text in texts.items():
        own = text.replace(general, "") if command else text
        codes = re.findall(r"(?:^|[:;])\s+(\d)\b", own.lower().partition("\noptions:")[2].partition("exit code")[2])
        missing += [(command, code) for code in sorted({"0", *codes} - matches(rf"exit {command}\b.* = (\d)", observed))]
    assert len(texts) > 1 and missing == []


def test_the_table_of_commands_has_those_of_the_help():
    """A command with subcommands is listed by these."""
    introduction = (reference.FOLDER / "commands.md").read_text().partition("\n## ")[0]
    listed = re.findall(r"`(.+?)`", " ".join(re.findall(r"^\| (.+?) \|", introduction, re.M)))
    assert sorted(listed) == sorted(name.removeprefix("hayward ") for name, text in reference.help_texts() if "Subcommands:\n" not in text)


def test_each_metric_and_route_in_the_reference_is_observed(observed):
    def first_column(text, pattern):
        return matches(rf"\| `({pattern}).*", text.splitlines())

    about_routes = re.search(r"^#+ Routes\n(.*?)(?=^#|\Z)", (reference.FOLDER / "controller.md").read_text(), re.M | re.S)[1]
    metrics, routes = first_column((reference.FOLDER / "metrics.md").read_text(), r"\w+"), first_column(about_routes, r"/[\w.-]+")
    assert metrics and sorted(metrics - matches(r"(?:backup )?metric (\w+) \w+", observed)) == []
    assert routes and sorted(routes - matches(r"route (\S+) = 200", observed)) == []


def test_the_list_has_only_grown():
    changes = subprocess.check_output(["git", "log", "--format=", "--patch", "--no-color", interface.LIST], cwd=ROOT, text=True)
    ever = {line[1:] for line in changes.splitlines() if line.startswith("+") and not line.startswith("+++")}
    assert ever and sorted(ever - interface.released()) == []


def test_the_default_level_of_format_is_4_4(tmp_path):
    assert "4.4-IV" in Hayward(tmp_path).format().stdout
