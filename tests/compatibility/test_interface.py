"""Each command, flag, setting, variable, JSON key, route and metric that the user docs show exists. Only the routes need a
running controller. test_manual.py compares the reference of settings and metrics with this build, so that counts as the truth."""
import re
import shutil

import pytest

from tests.compatibility.directories import STORED
from tests.harness import interface, scrape
from tests.harness.processes import ROOT, Hayward, free_port, wait_until
from tools import reference, settings_reference

pytestmark = pytest.mark.quick
CODE = list(interface.code())
# Sentences name these flags of Kafka's tools, Docker and kubectl without their program.
FOREIGN_FLAGS = {"--add-config", "--build-arg", "--no-cache", "--node-id", "--output", "--platform", "--read-only", "--tmpfs", "--verify", "--wait"}
# These look like settings or metrics, but are files, a Java package and labels.
OTHER_NAMES = {"hayward.jar", "hayward.kafka", "hayward.log", "hayward_cluster", "kafka_cluster", "kafka_liveness",
               "kafka_server_app_info_version"}  # only JMX has this one


@pytest.fixture(scope="module")
def helps():
    return dict(reference.help_texts())


@pytest.fixture(scope="module")
def flags(helps):
    return {command: set(",".join(re.findall(r"^  (-[\w,-]+)", text.partition("Options:\n")[2].partition("\n\n")[0], re.M)).split(","))
            for command, text in helps.items()}


def found_in(pattern, *globs):
    return {word for glob in globs for path in ROOT.glob(glob) for word in re.findall(pattern, path.read_text())}


def shown(pattern):
    found = {name for _, piece in CODE for name in re.findall(pattern, piece)}
    assert found, pattern
    return found


def missing(names, known):
    """A name that ends with a dot or an underscore stands for all that begin so."""
    return sorted(name for name in names - known - OTHER_NAMES if not (name[-1] in "._" and any(each.startswith(name) for each in known)))


def unknown_words(line, flags):
    """`line` is what follows "hayward". The flags of a subcommand may also be shown with the command above it."""
    command, words = "hayward", re.split(r" -- |[|;&)`#>]", re.sub(r"""\$\(.*?\)|'.*?'|".*?\"""", "VALUE", line))[0].split()
    while words and (below := [name for name in flags if name.startswith(f"{command} ")]) and re.fullmatch(r"[a-z][a-z-]*", words[0]):
        command += " " + words.pop(0)
        if command not in below:
            return [command]
    known = set().union(*(own for name, own in flags.items() if f"{name} ".startswith(f"{command} ")))
    return [flag for word in words for flag in re.findall(r"^\[?(--?[A-Za-z][\w-]*)", word) if flag not in known]


def faults_of(piece, flags):
    """Finds the program wherever a shell would run it. A sentence may also begin with the command, as in `status --watch`."""
    lines = re.findall(r"(?:^|[`(|;&{!$]|\b(?:sudo|until|if|exec)|-u \w+|bin/| --) ?hayward(?= (.*))", piece)
    if " --" in piece and f"hayward {piece.split()[0]}" in flags:
        lines.append(piece)
    return [word for line in lines for word in unknown_words(line, flags)]


@pytest.mark.parametrize("piece, faults", [
    ("sudo -u hayward hayward stauts", ["hayward stauts"]), ("kubectl exec pod -- /usr/bin/hayward quorum ad 3", ["hayward quorum ad"]),
    ('hayward format -t "$(hayward random-uuid --x)" --alone', ["--alone", "--x"]), ("until hayward status --rate=1; do", ["--rate"]),
    ("quorum may-stop ID --watch", ["--watch"]), ("hayward status --json | jq --raw-output", []), ("journalctl -u hayward -n 9", [])])
def test_a_wrong_command_is_found_in_each_form(flags, piece, faults):
    assert faults_of(piece, flags) == faults


def test_each_command_and_its_flags_exist(flags):
    assert [(page, piece, faults) for page, piece in CODE if (faults := faults_of(piece, flags))] == []


def test_each_flag_without_a_command_exists(flags):
    of_scripts = found_in(r'add_argument\(\s*"(--[\w-]+)', "tools/**/*.py", "packaging/*.py", "bench/**/*.py")
    assert missing(shown(r"^--\w[\w-]*"), FOREIGN_FLAGS.union(of_scripts, *flags.values())) == []


def test_each_setting_exists():
    marks = found_in(r'"(hayward\.[a-z]+)\.?"', "engine/core/marks.h")
    own = {name for name in shown(r"(?<![\w/.-])hayward\.[a-z.]+") if ".".join(name.split(".")[:2]) not in marks | OTHER_NAMES}
    in_tables = {name for span in interface.column("setting") for name in re.findall(r"^[a-z.]+(?==|$)", span)}
    assert in_tables and missing(own | in_tables, {setting.name for setting in settings_reference.settings()}) == []


def test_each_variable_exists():
    assert missing(shown(r"\bHAYWARD_\w+"), found_in(r"HAYWARD_\w+", "tools/**/*.cc", "tools/**/*.h", "tools/*.sh")) == []


def test_each_json_key_exists():
    """Many keys appear only in rare situations, so this looks for the code that writes them."""
    keys = {part for key in interface.json_keys() for part in key.split(".")}
    assert len(keys) > 40 and missing(keys, found_in(r'"(\w+)"', "tools/**/*.cc", "tools/**/*.h")) == []


def test_each_metric_exists():
    names = {re.sub(r"_seconds_(bucket|sum|count)$", "_seconds", name) for name in shown(r"(?<![\w/.-])(?:hayward|kafka)_\w+")}
    assert missing(names, found_in(r"\n\| `(\w+)`", "docs/reference/metrics.md")) == []


def test_each_route_exists(tmp_path):
    port = free_port()
    controller = Hayward(shutil.copytree(STORED / "format-4", tmp_path / "node"), settings={"hayward.http.listener": f"127.0.0.1:{port}"})
    try:
        controller.start()
        wait_until("the controller is ready", lambda: scrape.get(port, "/readyz")[0] == 200, 120)
        assert scrape.get(port, "/unknown")[0] == 404
        statuses = {route: scrape.get(port, route.replace("NAME", "second-kept"))[0] for route in interface.routes()}
    finally:
        controller.kill()
    assert len(statuses) > 5 and {route: status for route, status in statuses.items() if status not in (200, 503)} == {}


def test_no_flag_has_a_digit(flags):
    """An error message would hide the rest of its name, as if that were a value (tools/commands/arguments.cc)."""
    assert [flag for own in flags.values() for flag in own if re.search(r"\d", flag)] == []


def test_the_table_of_commands_has_those_of_the_help(helps):
    """A command with subcommands is listed by these."""
    introduction = (reference.FOLDER / "commands.md").read_text().partition("\n## ")[0]
    listed = re.findall(r"`(.+?)`", " ".join(re.findall(r"^\| (.+?) \|", introduction, re.M)))
    assert sorted(listed) == sorted(name.removeprefix("hayward ") for name, text in helps.items() if "Subcommands:\n" not in text)


def test_the_default_level_of_format_is_4_4(tmp_path):
    assert "4.4-IV" in Hayward(tmp_path).format().stdout
