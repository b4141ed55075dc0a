"""Hayward must read a controller's file and environment as Kafka does. The generators below make questions of three
kinds: a whole file (F), a text in the properties format (P), and the name of a variable (E). ServerFiles.java and
server_file_check.cc answer each with a list of facts. Questions and facts travel as hexadecimal words, one line for each
question. Generated addresses, also those of --initial-controllers (I), go to Kafka and to `hayward format`."""
import random
import re
import subprocess

import pytest

from tests.conformance import kafka_schemas
from tests.harness import kafka_jars
from tests.harness.jvm import SOURCES
from tests.harness.processes import CLUSTER_ID, HAYWARD, LONG, ROOT

CHECK = HAYWARD.parent / "tests/conformance/server_file_check"
ROUNDS = 20_000 if LONG else 600
KEYS = re.findall(r'^KEY\("([^"]+)", (\w+),.*, (\w+)\)$',
                  (ROOT / "engine/core/control/configs/broker_config_keys.inc").read_text(), re.M)
BASE = {"process.roles": "controller", "node.id": "1", "controller.listener.names": "C", "listeners": "C://h:1",
        "controller.quorum.bootstrap.servers": "h:1", "log.dirs": "/a"}
ADDRESSES = ["h:1", "H.x-y_z:65535", ":1", "0.0.0.0:1", "127.0.0.1:1", "[::1]:1", "::1:1", "[::]:1", "[fe80::1%lo]:1", "[h]:1",
             "[::1:1", "h]:1", "h:0", "h:01", "h:+1", "h:-1", "h:65536", "h", "h:", "h :1", "h:1/", "a/b:1", "u@h:1", '"h:1"',
             "C://h:1", "c_1.x://[::1]:1", "://h:1", "0.0.0.0:0"]
ON_ALL_ADDRESSES = ["C://:1", "C://0.0.0.0:1"]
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
                                       "C:SSL,C:PLAINTEXT", "c:SSL,C:PLAINTEXT", "D:PLAINTEXT", "C", "C:X", "", "C:PLAINTEXT,,"],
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
    yield {"listeners": "c://h:1", "controller.listener.names": "c", "listener.security.protocol.map": "c:PLAINTEXT"}
    for listeners in ON_ALL_ADDRESSES:
        yield from ({"listeners": listeners, "controller.quorum.voters": voters} for voters in CHOICES["controller.quorum.voters"])
    for key, kind, _ in KEYS:
        yield from ({key: value} for value in VALUES.get(kind, NUMBERS))
    rng = random.Random(1)
    for _ in range(ROUNDS):
        yield {key: rng.choice(CHOICES[key]) for key in rng.sample(sorted(CHOICES), rng.randint(2, 3))}


def joined(parts, most):
    rng = random.Random(2)
    return ["".join(rng.choices(parts, k=rng.randint(1, most))) for _ in range(5 * ROUNDS)]


HOSTS = ["h", "a_b.c", "not-yet.invalid", "127.0.0.1", "127.0.0.2", "0.0.0.0", "[::1]", "::1", "[::]", "[fe80::1%eth0]", "", "a..b"]
SLIPS = [" ", "\t", "${HOST}", "$HOST", "{0}", "<host>", "*", "1@", "@", '"', "'", "[", "]", ":", "/", "C://", "://", "+", "-", "_", "%", ".",
         ",", ";", "#", "=", "0", "x", "ä", "\u00a0", "\u200b"]
# The forms of a value, in which A and B stand for two addresses.
FORMS = {"listeners": ["C://A", "C://A,D://B"], "advertised.listeners": ["C://A", "C://A,PLAINTEXT://B"],
         "controller.quorum.voters": ["1@A", "1@A,2@B"], "controller.quorum.bootstrap.servers": ["A", "A, B"],
         "max.connections.per.ip.overrides": ["A", "A,B"],
         "--initial-controllers": ["1@A:MDEyMzQ1Njc4OWFiY2RlZg", "1@A:MDEyMzQ1Njc4OWFiY2RlZg,2@B:ZmVkY2JhOTg3NjU0MzIxMA"]}


def values_with_hosts():
    """Right values, and values with a slip or two. Yields the key and the value."""
    rng = random.Random(3)

    def address():
        text = f"{rng.choice(HOSTS)}:{rng.choice([9093, 9094])}"
        for _ in range(rng.choice([0, 0, 1, 1, 2])):
            at = rng.choice([0, text.rfind(":"), text.rfind(":") + 1, len(text), rng.randint(0, len(text))])
            text = text[:at] + rng.choice(SLIPS) + text[at:]
        return text

    yield from (("max.connections.per.ip.overrides", value) for value in (",h:1", "h:1, ,g:1", "h:1, ,", ","))
    yield "controller.quorum.voters", "1@[:1"
    for _ in range(ROUNDS // 6):
        for key, forms in FORMS.items():
            value = re.sub(r"\b[AB]\b", lambda _: address(), rng.choice(forms))
            yield key, value.replace("@", " @", 1) if rng.random() < 0.02 else value


def file_with(key, value, directory="/a"):
    settings = BASE | {"log.dirs": directory, "controller.listener.names": "C,D" if key == "listeners" and ",D://" in value else "C"}
    if not key.startswith("--"):
        settings[key] = "".join(c if c.isascii() else f"\\u{ord(c):04x}" for c in value)
    return "".join(f"{key}={value}\n" for key, value in settings.items())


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


def ask_kafka(asked, source="ServerFiles.java", version=kafka_jars.DEFAULT_VERSION):
    # With an empty hosts file, Java asks no name server for the invented hosts.
    options = [f"-Dlog4j2.configurationFile={SOURCES}/log4j2.properties", "-Djdk.net.hosts.file=/dev/null"]
    return ask(kafka_jars.java(str(ROOT / "tests/conformance" / source), version=version, options=options), asked)


@pytest.fixture(scope="module")
def answers():
    """For each kind: the input, Kafka's facts, and Hayward's facts."""
    kafka_schemas.kafka_lib()
    asked, by_kind = list(questions()), {}
    ours = ask([CHECK], asked)
    addresses = list(values_with_hosts())
    kafkas = ask_kafka(asked + [("I", None, value) if key.startswith("--") else ("F", None, file_with(key, value)) for key, value in addresses])
    for (kind, given, _), *facts in zip(asked, kafkas[:len(asked)], ours, strict=True):
        by_kind.setdefault(kind, []).append((given, *facts))
    by_kind["addresses"] = list(zip(addresses, kafkas[len(asked):], strict=True))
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
# The same for generated addresses: a port out of range, a host with one colon, an "@" at the end, a first voter without a host,
# and a limit that is no number, which Kafka overlooks if the same host comes again.
NO_SUCH_ADDRESS = "|".join([r':(-\d+|0*[1-9]\d{5,}|9\d{4})"', r'("|@|//)[^:"]*:[^:"]*:\d+"', r'\d@+"', r'controllers: .*@(\[])?:\d+"',
                            r':(?!(\\u0009| )*[-+]?\d+")[^:]*"\. Write the limit', r'["@][][]:\d+"'])  # the last is a bracket as a host


def test_what_kafka_accepts_hayward_accepts(answers):
    assert_none([(changes, refusal(ours)) for changes, kafkas, ours in answers["F"]
                 if refusal(ours) and not refusal(kafkas) and not re.search(REFUSED_ON_PURPOSE, refusal(ours))])


def test_the_addresses_that_the_first_release_of_kafka_4_accepts_hayward_accepts():
    """Later releases are stricter. Like them, Hayward refuses empty items in a list, and two protocols for one listener."""
    values = [(key, value) for key, choices in CHOICES.items() for value in choices if value is not None] + list(values_with_hosts())
    asked = [("F", None, file_with(key, value)) for key, value in values if not key.startswith("--")]
    kafkas, ours = ask_kafka(asked, "OlderServerFiles.java", kafka_jars.RELEASES[0]), ask([CHECK], asked)
    on_purpose = f"{REFUSED_ON_PURPOSE}|{NO_SUCH_ADDRESS}|must not be empty|expected one protocol"
    accepted = [(text, refusal(facts)) for (_, _, text), kafka, facts in zip(asked, kafkas, ours, strict=True) if not kafka]
    assert len(accepted) > 150
    assert_none([(text, why) for text, why in accepted if why and not re.search(on_purpose, why)])


def pattern_of(fact):
    """Kafka fills in an empty host and port 0 after it has read the file. Hayward does so at once, also for "::"."""
    words = fact.split(" ")
    if words[0] == "advertised":
        return rf"advertised {words[1]} \S+ \d+" if words[2] in ("", "::") else re.sub(r" 0$", r" \\d+", fact)
    return re.escape(fact.replace("  ", " localhost ") if words[0] in ("voter", "server") else fact)


def without_loopback(changes, facts):
    """For a listener on all addresses, Kafka advertises the voter's address, even that of the loopback interface. Hayward then
    fills in the name of the machine (docs/reference/differences.md)."""
    if changes.get("listeners") not in ON_ALL_ADDRESSES or "C://" in changes.get("advertised.listeners", ""):
        return facts
    return {re.sub(r"^advertised C (127\.0\.0\.1|::1) ", "advertised C  ", fact) for fact in facts}


def test_both_read_the_same_addresses_and_directories(answers):
    accepted = [(changes, kafkas, {fact for fact in ours if not fact.startswith("note")})
                for changes, kafkas, ours in answers["F"] if not refusal(kafkas | ours)]
    assert len(accepted) > 500
    assert_none([(changes, kafkas - ours, ours - kafkas) for changes, kafkas, ours in accepted if len(kafkas) != len(ours) or not all(
        any(re.fullmatch(pattern_of(fact), our) for our in ours) for fact in without_loopback(changes, kafkas))])


def test_what_kafka_refuses_hayward_refuses_or_names(answers):
    """Left out: an empty class name, which Hayward reads as no class; the rules among the defaults for groups and topics;
    the limits for connections, which `hayward run` checks in a later step; and empty values that Kafka 4.1 accepts."""
    classes = {key for key, kind, _ in KEYS if kind == "class_name"}

    def is_named(key, ours):
        return key not in CHOICES and any(fact.startswith("note") and key in fact for fact in ours)

    def is_left_out(key):
        return key in classes or key.startswith(("group.", "log.retention.", "log.roll.", "max.connections.per.ip", "queued.max."))

    assert_none([(changes, refusal(kafkas)) for changes, kafkas, ours in answers["F"] if refusal(kafkas) and not refusal(ours)
                 and not any(is_named(key, ours) or is_left_out(key) for key in changes)
                 and "" not in (changes.get("advertised.listeners"), changes.get("log.dir"))])


def format_with(folder, key, value):
    (folder / "server.properties").write_text(file_with(key, value, folder / "data"))
    return subprocess.run([HAYWARD, "format", "--dry-run", "-t", CLUSTER_ID, "-c", folder / "server.properties",
                           f"{key}={value}" if key.startswith("--") else "-N"], capture_output=True, text=True, timeout=120)


@pytest.mark.slow
def test_format_refuses_the_addresses_that_kafka_refuses(answers, tmp_path):
    """Kafka's format takes any text as a host of --initial-controllers. Hayward demands the characters of a host there, too."""
    differences, refused = [], 0
    for (key, value), kafkas in answers["addresses"]:
        done = format_with(tmp_path, key, value)
        is_wrong = bool(refusal(kafkas)) or key.startswith("--") and not all(re.fullmatch(r"[-\w%.:]*", host, re.A) for host in kafkas)
        refused += is_wrong
        if done.returncode != (2 if is_wrong else 0) and (is_wrong or not re.search(NO_SUCH_ADDRESS, done.stderr)):
            differences.append((key, value, refusal(kafkas), done.stderr))
    assert_none(differences)
    assert ROUNDS / 4 < refused < len(answers["addresses"]) - ROUNDS / 4


def test_properties_are_parsed_as_in_java(answers):
    assert_none([(text, kafkas, ours) for text, kafkas, ours in answers["P"]
                 if kafkas != ours and not (refusal(kafkas) and refusal(ours))])


def test_variables_become_the_same_keys(answers):
    """Kafka's image also removes KAFKA_ from the middle of a name, and so loses the setting. Hayward keeps it."""
    assert_none([(name, kafkas, ours) for name, kafkas, ours in answers["E"] if kafkas != ours and name.count("KAFKA_") < 2])
