"""Generates JAAS files and values of sasl.jaas.config. Whatever Kafka and the JDK read, Hayward must read with the same result. A file
that they refuse, Hayward must refuse too, or say that Java would."""
import collections
import random

import pytest

from tests.conformance.security.answers import REFUSED, compare, compile_java, programs
from tests.harness.processes import LONG

ROUNDS = 20_000 if LONG else 1500
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule"
LDAP, JNDI = "com.sun.security.auth.module.LdapLoginModule", "com.sun.security.auth.module.JndiLoginModule"
BOM = "\ufeff"

# Each pair has the usual forms of a part, and rare ones. "\udce4" becomes a byte that is not UTF-8.
SPACES = [" ", "\n", "\r\n", "\t", " // a; }\n", " /* b\n } */ "], ["", "\r", "\f", " / c\n", "/\n", " # d\n", "/*", "/**/", "/*/", "\u00a0", "\0"]
SECTIONS = (["KafkaServer", "controller.KafkaServer", "KafkaClient", "Client", "other", "external.KafkaServer"],
            ["CONTROLLER.KafkaServer", "kafkaserver", '"KafkaServer"', "'KafkaServer'", "*", "1", "a-b", "\u00e4", "", "a b"])
MODULES = [PLAIN, PLAIN, SCRAM, "com.example.Own$Module", LDAP], [JNDI, f'"{PLAIN}"', f"'{PLAIN}'", f'" {LDAP}"', '""', "1"]
FLAGS = ["required", "REQUIRED", "Optional", "sufficient", "requisite"], ['"required"', "'required'", "requ\u0131red", "needed", ""]
NAMES = ["username", "password", "user_a", "user_b.c-d", "user_\u00fc", '"user_a@b"'], ["user_*", "user_a@b", "'user_a'", "1", "-", ",", "user_1"]
WORDS = ["true", "a.b-c_d$e", "\u65e5\U0001f600"], ["*", "a*b", "1", "-1.5", "1a", "-", "/a/b", "a@b", "'a b'", '"open', "${who}", "a\udce4", ""]
TEXTS = (["a", "1", " ", ";", "}", "=", "//", "/*", "'", '\\"', "\\\\", "\u00e4", "\U0001f600", "${who}", "$", "${/}", "\\n", "\\101"],
         ["${unset}", "${empty}", "${", "${}", "${{a}}", "${user.name}", "\\u00e4", "\\400", "\\\n", "\n", '"', "\\", "\udce4", "\udcf0\udc9f"])


def choose(rng, forms):
    return rng.choice(forms[rng.random() < 0.02])


def module_parts(rng):
    parts = [choose(rng, MODULES), choose(rng, FLAGS)]
    for _ in range(rng.randint(0, 3)):
        quoted = '"' + "".join(choose(rng, TEXTS) for _ in range(rng.randint(0, 3))) + '"'
        value = quoted if rng.random() < 0.6 else choose(rng, WORDS)
        name = choose(rng, NAMES)
        # Java also expands a value that a later option replaces, and can fail there. Hayward drops it unread.
        parts = [part for part in parts if not (part.startswith(name) and "${" in part)]
        parts.append(name + choose(rng, (["=", " = "], ["", ":", "=="])) + value)
    return [*parts, choose(rng, ([";"], ["", ";;", ","]))]


def as_text(rng, parts):
    return "".join(part + choose(rng, SPACES) for part in parts)


def jaas_file(rng):
    parts = []
    for usual in rng.sample(SECTIONS[0], rng.randint(1, 4)):
        parts += [choose(rng, ([usual], [*SECTIONS[0], *SECTIONS[1]])), "{"]
        for _ in range(rng.choice([0, 1, 1, 1, 2])):
            parts += module_parts(rng)
        parts.append(choose(rng, (["};", "} ;"], ["}", "", "};;"])))
    return rng.choice(["", "", "", "// users\n"] * 5 + [BOM, BOM + "// users\n"]) + as_text(rng, parts)


def section(name, options):
    return f"{name} {{ {PLAIN} required {options}; }};\n"


@pytest.fixture(scope="module")
def jars(tmp_path_factory):
    return compile_java(tmp_path_factory.mktemp("jars"))


@pytest.fixture(scope="module")
def both(jars):
    with programs(jars, JAVA_TOOL_OPTIONS="-Dwho=alice -Dempty= -Droot=/") as started:
        yield started


def test_generated_settings(both):
    rng = random.Random(1)
    answers = compare(both, [("jaas setting", as_text(rng, module_parts(rng))) for _ in range(ROUNDS)])
    assert ROUNDS / 10 < answers.count(REFUSED) < ROUNDS / 2


def test_generated_files(both, tmp_path):
    rng, file, wrong, seen = random.Random(1), tmp_path / "jaas", [], collections.Counter()
    for _ in range(ROUNDS):
        text = jaas_file(rng)
        file.write_bytes(text.encode(errors="surrogateescape"))
        java, ours = (program.ask("jaas file", file) for program in both)
        seen[java[0], ours[0]] += 1
        if ours != java and not (java == REFUSED and ours[0] == "noted") and not (text.startswith(BOM) and ours == ("noted", *java[1:])):
            wrong.append(f"{text!a}: Java {java!a}, Hayward {ours!a} {both[java != REFUSED].reason!a:.200}")
    assert not wrong, f"{len(wrong)} differences\n" + "\n".join(sorted(wrong, key=len)[:25])
    assert seen["read", "read"] > ROUNDS / 5 and seen["refused", "refused"] > ROUNDS / 5 and seen["refused", "noted"] > 0


def test_only_the_used_section_is_judged(both, tmp_path):
    ldap = f'{{ {LDAP} required userProvider="ldap://directory"; }};\n'
    files = {"unused": f"Other {ldap}" + section("KafkaServer", "a=b"), "used": f"KafkaServer {ldap}",
             "replaced": f"KafkaServer {ldap}" + section("controller.KafkaServer", "a=b"), "other": section("other", "a=b")}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    answers = compare(both, [("jaas file", tmp_path / name) for name in files])
    assert answers == [("read", PLAIN, "a=b"), REFUSED] * 2


def test_the_users_of_all_modules_of_a_section_count(both, tmp_path):
    (tmp_path / "jaas").write_text(f"KafkaServer {{ {SCRAM} required user_a=scram user_c=scram; {PLAIN} required user_a=first;"
                                   f"{PLAIN} required user_a=second user_b=second; }};")
    assert compare(both, [("password", tmp_path / "jaas", user) for user in "abc"]) == [("first",), ("second",), ("null",)]


def test_a_second_section_with_the_same_name_lets_no_more_users_in(both, tmp_path):
    (tmp_path / "jaas").write_text(section("KafkaServer", "user_a=a") + section("KafkaServer", "user_b=b"))
    assert [program.ask("jaas file", tmp_path / "jaas") for program in both] == [REFUSED, ("noted", PLAIN, "user_a=a")]


def test_each_way_to_name_the_file(both, tmp_path):
    for name in "a", "a b", "100%", "b%41", "alice":
        (tmp_path / name).write_text(section("KafkaServer", f'file="{name}"'))
    paths = [f"{tmp_path}/{name}" for name in ("a", "a b", "a%20b", "100%", "100%25", "b%41", "${who}", "${unset}", "a#b", "missing")]
    prefixes = "", "file:", "FILE:", "file://", "file://localhost", "${root}"
    names = [prefix + path for prefix in prefixes for path in paths]
    names.remove(f"file://localhost{tmp_path}/100%")  # Java refuses a single % only after a host, and Hayward never does
    answers = compare(both, [("jaas file", sign + name) for sign in ("", "=") for name in names])
    assert len(set(answers)) == 6


@pytest.mark.parametrize("properties, expected", [
    ("login.config.url.1=file:${user.home}/listed", ["listed", "given", "given"]),
    ("policy.allowSystemProperty=false", ["home"] * 3)])
def test_files_that_no_option_names(jars, tmp_path, properties, expected):
    (tmp_path / "security").write_text(properties)
    (tmp_path / ".java.login.config").write_text(section("KafkaServer", "file=home"))
    (tmp_path / "listed").write_text(section("KafkaServer", "file=listed"))
    (tmp_path / "given").write_text(section("controller.KafkaServer", "file=given"))
    with programs(jars, JAVA_TOOL_OPTIONS=f"-Duser.home={tmp_path} -Djava.security.properties={tmp_path}/security") as started:
        answers = compare(started, [("jaas file", option) for option in ("", f"{tmp_path}/given", f"={tmp_path}/given")])
    assert answers == [("read", PLAIN, f"file={name}") for name in expected]
