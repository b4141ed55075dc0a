#!/usr/bin/env python3
"""Reads schemas, error codes, features and settings from the jars of a Kafka release, and updates this project's tables.

It prints what has changed, and which decisions are open. docs/internals/kafka-releases.md says how to follow a release.
"""
import argparse
import json
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from tests.harness import kafka_jars  # noqa: E402
from tools.kafka_release import schemas, tables  # noqa: E402

SERVED = "engine/core/node/requests/served_apis.cc"
REPLAYED = "engine/core/image/image.cc"
# Requests that Hayward does not handle. Kafka's controllers list them in ApiVersions, but cannot handle them either
# (docs/internals/differences.md).
UNSERVED = ("describe_delegation_token_request", "describe_user_scram_credentials_request")


def read(path):
    return (ROOT / path).read_text() if (ROOT / path).exists() else ""


def table_path(table):
    folder = "records" if table["type"] == "metadata" else "messages"
    return f"schemas/{folder}/{schemas.snake(table['name'])}.json"


def schema_files(kafka):
    """Returns {path: text} for the tables of the release that a controller needs or that the project already has. Also
    returns the paths of this project's tables that the release no longer has."""
    present = {json.loads(path.read_text())["name"]: str(path.relative_to(ROOT)) for path in (ROOT / "schemas").glob("*/*.json")}
    files = {}
    for name in sorted(schemas.needed(kafka) | (present.keys() & kafka.keys())):
        table = schemas.to_table(kafka[name])
        files[present.get(name) or table_path(table)] = schemas.render(table) + "\n"
    gone = [path for name, path in present.items() if name not in kafka and not name.startswith("Hayward")]
    return files, gone


def changes_of_schema(before, after):
    """One line for each difference between two versions of a table."""
    old, new = json.loads(before or "{}"), json.loads(after)
    name = new["name"]
    if not old:
        return [f"new: {name} {new['versions']}"]
    lines = [f"{name}: {key} {old.get(key)} is now {new[key]}" for key in ("versions", "flexible") if old.get(key) != new[key]]
    old_fields, new_fields = schemas.fields_of(old), schemas.fields_of(new)
    for path in {**old_fields, **new_fields}:
        if old_fields.get(path) != new_fields.get(path):
            change = "removed" if path not in new_fields else "changed" if path in old_fields else "new"
            lines.append(f"{name}: {change} field {path} {json.dumps(new_fields.get(path, old_fields.get(path)))}")
    return lines


def changes_of_rows(before, after):
    old, new = ([row for row in text.splitlines() if not row.startswith("//")] for text in (before, after))
    return [f"- {row}" for row in old if row not in new] + [f"+ {row}" for row in new if row not in old]


def open_decisions(files, gone):
    """What a person must decide or write before the project supports the release."""
    found = [f"{path}: this Kafka release does not have it; remove the table and the code that uses it" for path in gone]
    served, replayed = read(SERVED), read(REPLAYED)
    for path, text in files.items():
        if path.endswith(".inc"):
            found += [f"{path}: replace `{tables.UNDECIDED}`: {row}" for row in text.splitlines() if tables.UNDECIDED in row]
            continue
        if path.startswith("schemas/broker_messages/"):  # only brokers serve these
            continue
        table = json.loads(text)
        name = schemas.snake(table["name"])
        if table["type"] == "request" and name not in UNSERVED and f"ApiKey::{name.removesuffix('_request')}," not in served:
            found.append(f"{table['name']}: no handler in {SERVED}")
        if table["type"] == "metadata" and f"RecordType::{name.removesuffix('_record')}:" not in replayed:
            found.append(f"{table['name']}: no replay in {REPLAYED}")
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", help="a release (4.4.0), which is fetched from Maven Central, or a folder with its jars")
    parser.add_argument("--check", action="store_true", help="write nothing; exit with 1 if a table would change")
    arguments = parser.parse_args()
    lib = pathlib.Path(arguments.release)
    if not lib.is_dir():
        lib = kafka_jars.lib(arguments.release)
    release = re.search(r"kafka-clients-(.+)\.jar", next(lib.glob("kafka-clients-[0-9]*.jar")).name)[1]

    files, gone = schema_files(schemas.read_kafka(lib))
    files |= tables.render(tables.read_facts(lib), release, read)
    changed = {path: text for path, text in files.items() if text != read(path)}
    for path, text in changed.items():
        before = read(path)
        print(path)
        for line in (changes_of_rows if path.endswith(".inc") else changes_of_schema)(before, text):
            print("   ", line)
        if not arguments.check:
            (ROOT / path).write_text(text)
    decisions = open_decisions(files, gone)
    print(f"Kafka {release}: {len(files)} tables, {len(changed)} changed, {len(decisions)} open decisions")
    for decision in decisions:
        print("  ", decision)
    return 1 if arguments.check and changed else 0


if __name__ == "__main__":
    sys.exit(main())
