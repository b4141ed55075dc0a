"""The reference of settings explains each of Hayward's own keys, and its defaults are those that the server uses."""
import re

import pytest

from tests.harness.processes import ROOT
from tools import settings_reference as reference

pytestmark = pytest.mark.quick

# The code looks these keys up without the table of keys, and behaves as if they had these defaults.
ASSUMED_DEFAULTS = {
    "broker.id": "-1",
    "hayward.log.format": "text",
    "hayward.quorum.fast.failover": "true",  # only a note depends on whether it is given
    "hayward.history.bytes": "1073741824",  # its meaning has the limit that applies only to the default
    "hayward.set.aside.bytes": "2147483648",  # its meaning has the limit that applies only to the default
    "hayward.history.ms": "172800000",  # if it is given, it wins over the next one
    "metadata.max.retention.bytes": "104857600",  # if it is given, no history is kept beside the log
    "log.dir": "/tmp/kafka-logs",  # only a note depends on whether it is given
    "listeners": "PLAINTEXT://:9092",
    "metadata.log.max.record.bytes.between.snapshots": "20971520",  # it is in OTHER_LIMITS
    "sasl.mechanism.controller.protocol": "GSSAPI",
    "security.inter.broker.protocol": "PLAINTEXT",
}


def found_in_the_server(pattern):
    sources = [path for folder in ("engine", "log", "net", "tools/server") for path in (ROOT / folder).rglob("*") if path.suffix in (".cc", ".h")]
    return {match for path in sources for match in re.findall(pattern, path.read_text())}


def test_each_own_key_has_a_meaning():
    in_the_table = {setting.name for setting in reference.own_settings()}
    no_settings = {"hayward.moving", "hayward.topic", "hayward.drain", "hayward.demote"}  # a mark, and prefixes
    no_settings |= {"hayward.jar", "hayward.leader.moves.per.step"}  # a file, and a key that the log names as ignored
    assert in_the_table | no_settings == found_in_the_server(r'"(hayward\.[a-z.]+[a-z])"'), "add the key to tools/server/config/kafka_keys.cc"
    assert in_the_table <= set(reference.MEANINGS), "explain the key in MEANINGS of tools/settings_reference.py"


def test_each_own_default_differs_from_kafkas_and_has_a_reason():
    in_kafka = {setting.name: setting.default for setting in reference.kafka_settings()}
    ours = reference.own_defaults()
    assert set(ours) == set(reference.REASONS), "give the reason in REASONS of tools/settings_reference.py"
    assert [name for name in ours if ours[name] == in_kafka[name]] == []


def test_no_default_hides_in_the_code():
    """Code that asks whether a key is set can use another default than the table, which the reference would not show."""
    defaults = {setting.name: setting.default for setting in reference.settings()} | reference.own_defaults()
    asked = found_in_the_server(r'(?:given|contains|(?:properties|configs)\.find)\(\s*"([a-z.]+)"\)')
    assert {name: defaults[name] for name in asked if defaults.get(name)} == ASSUMED_DEFAULTS, (
        "read the key through config::Settings, and put a default that differs from Kafka's into own_defaults.h")
