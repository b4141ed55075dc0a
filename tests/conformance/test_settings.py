"""Hayward must read JAAS lines, principal mapping rules, variables in values (${...}), and the values of all keys as
Kafka's own classes do."""
import subprocess

import pytest

from tests.conformance import kafka_schemas as schemas
from tests.harness import kafka_jars
from tests.harness.processes import LONG

ROUNDS = 100_000 if LONG else 3000


@pytest.fixture(scope="module")
def kafkas_results(tmp_path_factory):
    """The command of a program that prints random settings, and how Kafka reads them."""
    jars = schemas.compile_java(tmp_path_factory.mktemp("jars"), "Settings.java")
    return kafka_jars.java("Settings", plugins=[jars])


@pytest.mark.parametrize("seed", [1, 2])
def test_settings_are_read_as_kafka_reads_them(kafkas_results, seed):
    check = schemas.codec_check().with_name("settings_check")
    with subprocess.Popen([*kafkas_results, str(seed), str(ROUNDS)], stdout=subprocess.PIPE) as results:
        done = subprocess.run([check], stdin=results.stdout, capture_output=True, text=True, timeout=1200)
    assert done.returncode == 0 and results.returncode == 0, done.stdout
    assert int(done.stdout.split()[-4]) > 3 * ROUNDS
