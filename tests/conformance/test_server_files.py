"""Hayward must read a controller's file and environment as Kafka does. The generators below make questions of three
kinds: a whole file (F), a text in the properties format (P), and the name of a variable (E). ServerFiles.java and
server_file_check.cc answer each with a list of facts. Questions and facts travel as hexadecimal words, one line for each
question."""
import os
import random
import re
import subprocess

import pytest

from tests.conformance import kafka_schemas
from tests.harness import kafka_jars
from tests.harness.jvm import SOURCES
from tests.harness.processes import HAYWARD, ROOT

ROUNDS = 20_000 if os.environ.get("HAYWARD_LONG") else 600
KEYS = re.findall(r'^KEY\("([^"]+)", (\w+),.*, (\w+)\)$',
                  (ROOT / "engine/core/control/configs/broker_config_keys.inc").read_text(), re.M)
BASE = {"process.roles": "controller", "node.id": "1", "controller.listener.names": "C", "listeners": "C://h:1",
        "controller.quorum.bootstrap.servers": "h:1", "log.dirs": "/a"}
ADDRESSES = ["h:1", "H.x-y_z:65535", ":1", "0.0.0.0:1", "127.0.0.1:1", "[::1]:1", "::1:1", "[::]:1", "[fe80::1%lo]:1", "[h]:1",
             "[::1:1", "h]:1", "h:0", "h:01", "h:+1", "h:-1", "h:65536", "h", "h:", "h :1", "h:1/", "a/b:1", "u@h:1", '"h:1"',
             "C://h:1", "c_1.x://[::1]:1", "://h:1", "0.0.0.0:0"]
# None removes the key.
CHOICES = {
    "process.roles": ["controller ", "controller,controller", "Controller", "controller,", None],
    "node.id": [" 1 ", "+1", "01", "0", "-1", None],
    "broker.id": ["1", "-1", "2"],
    "controller.listener.names": ["c", "C,C", "C,D", "D,C", " C , D ", "C,d", None],
    "listeners": [*(f"C://{address}" for address in ADDRESSES), "c://h:1", "C://h:1,C://h:1", "C://h:1,C://h:2",
                  "C://h:1,D://h:2", "D://h:2, C://h:1", "C://h:1,D://g:1", "C://127.0.0.1:1,D://[::1]:1", "D://h:1", None],
    "advertised.listeners": [*(f"C://{address}" for address in ADDRESSES), "c://g:2", "C://g:2,C://g:2", "C://g:2,C://g:3",
                             "C://g:2,D://g:2", "D://g:2", "PLAINTEXT://g:2", "PLAINTEXT://0.0.0.0:2", ""],
    "controller.quorum.bootstrap.servers": [*ADDRESSES, "h:1,h:1", "h:1, g:2", "h:1,", "1@h:1", "", None],
    "controller.quorum.voters": [*(f"1@{address}" for address in ADDRESSES), "1@h:1,1@h:1", "1@h:1,1@g:2", "1@h:1, 2@g:2",
                                 "+1@h:1", "1@h:1,-2@g:2", "2@h:1", "1@h:1,", "1@h:1@", ""],
    "listener.security.protocol.map": ["C:PLAINTEXT", "c:plaintext, D : PLAINTEXT", "C:PLAINTEXT,", "C:PLAINTEXT,,D:PLAINTEXT",
                                       "C:SSL,C:PLAINTEXT", "c:SSL,C:PLAINTEXT", "D:PLAINTEXT", "C", "C:X", ""],
    "early.start.listeners": ["C", "c", "C,D", "D", "C,C", ""],
    "inter.broker.listener.name": ["PLAINTEXT", "C", "D"],
    "log.dirs": ["/a/,/b", "/a,/a", " /b , /a", "a", "", None],
    "log.dir": ["/c", "/c,/d", ""],
    "metadata.log.dir": ["/m ", "/a/", ""],
}
VALUES = {"boolean": ["TRUE ", "False", ""], "floating": ["0.5f", "5e-1D", "0x1p-1", ".5", "NaN", "inf", "Infinity", "1e-999", ""],
          "list": ["", "x,x"], "string": ["", "x"], "password": [""], "class_name": [""]}
NUMBERS = ["-1", "0", "1 ", "2147483647"]


def files():
    """Each choice alone, edge values of every key, and random combinations. Yields the changes to BASE."""
    for key, values in CHOICES.items():
        yield from ({key: value} for value in values)
    yield from ({"listeners": listeners, "controller.listener.names": "C,D"} for listeners in CHOICES["listeners"])
    for key, kind, _ in KEYS:
        yield from ({key: value} for value in VALUES.get(kind, NUMBERS))
    rng = random.Random(1)
    for _ in range(ROUNDS):
        yield {key: rng.choice(CHOICES[key]) for key in rng.sample(sorted(CHOICES), rng.randint(2, 3))}


def joined(parts, most):
    rng = random.Random(2)
    return ["".join(rng.choices(parts, k=rng.randint(1, most))) for _ in range(5 * ROUNDS)]


def questions():
    """Yields the kind, the input, and its text."""
    for changes in files():
        yield "F", changes, "".join(f"{key}={value}\n" for key, value in (BASE | changes).items() if value is not None)
    for text in joined(["a", "b", "=", ":", " ", "\t", "\f", "\n", "\r", "\r\n", "\\", "\\\n", "#", "!", "\\u00e4", "\\u0", "ä"], 12):
        yield "P", text, text + "\nlast=1"
    for name in joined(["KAFKA_", "KAFKA_", "_", "__", ".", "-", "A", "b", "OPTS", "HEAP_", "JMX_", "PORT", "VERSION"], 6):
        yield "E", name, name


def ask(command, asked):
    lines = "".join(f"{kind}{text.encode().hex()}\n" for kind, _, text in asked)
    done = subprocess.run(command, input=lines, capture_output=True, text=True, timeout=1200)
    assert done.returncode == 0, done.stderr[-3000:]
    return [{bytes.fromhex(word).decode() for word in line.split()} for line in done.stdout.splitlines()]


def ask_kafka(asked):
    # With an empty hosts file, Java asks no name server for the invented hosts.
    options = [f"-Dlog4j2.configurationFile={SOURCES}/log4j2.properties", "-Djdk.net.hosts.file=/dev/null"]
    return ask(kafka_jars.java(str(ROOT / "tests/conformance/ServerFiles.java"), options=options), asked)


@pytest.fixture(scope="module")
def answers():
    """For each kind: the input, Kafka's facts, and Hayward's facts."""
    kafka_schemas.kafka_lib()
    asked, by_kind = list(questions()), {}
    ours = ask([HAYWARD.parent / "tests/conformance/server_file_check"], asked)
    for (kind, given, _), *facts in zip(asked, ask_kafka(asked), ours, strict=True):
        by_kind.setdefault(kind, []).append((given, *facts))
    return by_kind


def refusal(facts):
    return next((fact for fact in facts if fact.startswith("refused")), "")


def assert_none(differences):
    assert not differences, f"{len(differences)} differ:\n" + "\n".join(map(str, differences[:40]))


# Kafka's parser accepts these values, but they are mistakes with which a controller does not work as intended.
REFUSED_ON_PURPOSE = "|".join([
    r'listeners: expected NAME://host:port, found "C://h:(-1|65536)"', r'voters: .* found "(-2@g:2|1@h:1@)"',
    "voters: expected each id once", "metadata.log.dir: expected a directory", "broker.session.timeout.ms: expected a number of 1",
    'authorizer.class.name: .* found "x"'])


def test_what_kafka_accepts_hayward_accepts(answers):
    assert_none([(changes, refusal(ours)) for changes, kafkas, ours in answers["F"]
                 if refusal(ours) and not refusal(kafkas) and not re.search(REFUSED_ON_PURPOSE, refusal(ours))])


def pattern_of(fact):
    """Kafka fills in an empty host and port 0 after it has read the file. Hayward does so at once, also for "::"."""
    words = fact.split(" ")
    if words[0] == "advertised":
        return rf"advertised {words[1]} \S+ \d+" if words[2] in ("", "::") else re.sub(r" 0$", r" \\d+", fact)
    return re.escape(fact.replace("  ", " localhost ") if words[0] in ("voter", "server") else fact)


def test_both_read_the_same_addresses_and_directories(answers):
    accepted = [(changes, kafkas, {fact for fact in ours if not fact.startswith("note") or "would not start" in fact})
                for changes, kafkas, ours in answers["F"] if not refusal(kafkas | ours)]
    assert len(accepted) > 500
    assert_none([(changes, kafkas - ours, ours - kafkas) for changes, kafkas, ours in accepted if len(kafkas) != len(ours) or not all(
        any(re.fullmatch(pattern_of(fact), our) for our in ours) for fact in kafkas)])


def test_what_kafka_refuses_hayward_refuses_or_names(answers):
    """Left out: an empty class name, which Hayward reads as no class; the rules among the defaults for groups and topics;
    and the limits for connections, which `hayward run` checks in a later step."""
    classes = {key for key, kind, _ in KEYS if kind == "class_name"}

    def is_named(key, ours):
        return any(fact.startswith("note") and key in fact for fact in ours)

    def is_left_out(key):
        return key in classes or key.startswith(("group.", "log.retention.", "log.roll.", "max.connections.per.ip", "queued.max."))

    assert_none([(changes, refusal(kafkas)) for changes, kafkas, ours in answers["F"] if refusal(kafkas) and not refusal(ours)
                 and not any(is_named(key, ours) or is_left_out(key) for key in changes)])


def test_properties_are_parsed_as_in_java(answers):
    assert_none([(text, kafkas, ours) for text, kafkas, ours in answers["P"]
                 if kafkas != ours and not (refusal(kafkas) and refusal(ours))])


def test_variables_become_the_same_keys(answers):
    """Kafka's image also removes KAFKA_ from the middle of a name, and so loses the setting. Hayward keeps it."""
    assert_none([(name, kafkas, ours) for name, kafkas, ours in answers["E"] if kafkas != ours and name.count("KAFKA_") < 2])
