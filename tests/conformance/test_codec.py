"""Compares Hayward's codec with Kafka's, byte for byte and in both directions: every message and record in every version,
and record batches."""
import subprocess

import pytest

from tests.conformance import kafka_schemas as schemas
from tests.harness import kafka_jars
from tests.harness.processes import LONG

ROUNDS = 2000 if LONG else 40
SEED = 1


def run(*command):
    done = subprocess.run([str(c) for c in command], capture_output=True, text=True, timeout=1200)
    assert done.returncode == 0, f"{command[0]} ended with {done.returncode}\n{done.stdout[-4000:]}\n{done.stderr[-4000:]}"
    return done.stdout


@pytest.fixture(scope="module")
def java(tmp_path_factory):
    """Runs tests/conformance/Codec.java (or another program beside it) with the given arguments."""
    jars = schemas.compile_java(tmp_path_factory.mktemp("jars"), "Codec.java", "Batches.java", "Texts.java")

    def command(program):
        return kafka_jars.java(program, heap="2g", plugins=[jars])

    def java(*arguments, program="Codec"):
        return run(*command(program), *arguments)
    java.command = command
    return java


def entries(report):
    count, wrong = report.strip().splitlines()[-1].split(" entries, ")
    assert wrong == "0 wrong"
    return int(count)


def versions_in_all():
    total = 0
    for table in schemas.our_tables().values():
        first, _, last = table["versions"].partition("-")
        total += int(last or first) - int(first) + 1
    return total


def test_hayward_reencodes_kafkas_messages_without_a_change(java, tmp_path):
    """cases.md row 91."""
    corpus = tmp_path / "kafka.corpus"
    java("produce", SEED, ROUNDS, corpus, *schemas.our_tables())
    assert entries(run(schemas.codec_check(), "recode", corpus)) == ROUNDS * versions_in_all()


def test_kafka_reencodes_haywards_messages_without_a_change(java, tmp_path):
    """cases.md row 91."""
    corpus = tmp_path / "hayward.corpus"
    run(schemas.codec_check(), "produce", SEED, ROUNDS, corpus)
    assert entries(java("recode", corpus)) == ROUNDS * versions_in_all()


def test_invalid_utf8_in_messages_is_decoded_as_in_kafka(java, tmp_path):
    """Covers every text field of every message and record."""
    corpus = tmp_path / "malformed.corpus"
    run(schemas.codec_check(), "rewrite", SEED, ROUNDS, corpus)
    assert entries(java("rewrite", corpus)) == ROUNDS * versions_in_all()


@pytest.mark.slow
def test_invalid_utf8_sequences_are_decoded_as_in_kafka(java):
    """Covers all sequences of up to three bytes, and many longer ones."""
    check = schemas.codec_check().with_name("text_check")
    with subprocess.Popen(java.command("Texts"), stdout=subprocess.PIPE) as texts:
        done = subprocess.run([check], stdin=texts.stdout, capture_output=True, text=True, timeout=1200)
    assert done.returncode == 0 and texts.returncode == 0, done.stdout
    assert entries(done.stdout) > 256 ** 3


def test_the_comparison_finds_a_changed_byte(java, tmp_path):
    """Shows that the comparison itself can fail."""
    corpus = tmp_path / "kafka.corpus"
    java("produce", SEED, 1, corpus, "TopicRecord")
    damaged = bytearray(corpus.read_bytes())
    damaged[-1] ^= 1  # changes the number of tagged fields, which is in the last byte
    corpus.write_bytes(damaged)
    done = subprocess.run([schemas.codec_check(), "recode", corpus], capture_output=True, text=True)
    assert done.returncode == 1 and "1 entries, 1 wrong" in done.stdout


def test_api_versions_and_header_versions_are_the_same_as_kafkas(java):
    ours = [line for line in run(schemas.codec_check(), "apis").splitlines() if "Hayward" not in line]
    kafkas = java("apis").splitlines()
    assert len(kafkas) == 42
    assert sorted(ours) == sorted(kafkas)


def test_record_batches_are_the_same_as_kafkas(java):
    ours = run(schemas.codec_check().with_name("batch_check")).splitlines()
    assert len(ours) == 4
    assert ours == java(program="Batches").splitlines()
