"""Creates C++ tables from the facts that Facts.java prints."""
import json
import pathlib
import re
import subprocess

CONFIGS = "engine/core/control/configs"
ERRORS = "schemas/runtime/error_codes.inc"
FEATURES = "engine/core/feature_levels.inc"
BROKER_KEYS = f"{CONFIGS}/broker_config_keys.inc"
# A placeholder for a value that a developer must choose. C++ code does not define it, so the build fails until it is replaced.
UNDECIDED = "undecided"

TYPES = {"BOOLEAN": "boolean", "STRING": "string", "INT": "integer", "SHORT": "short_integer", "LONG": "long_integer",
         "DOUBLE": "floating", "LIST": "list", "CLASS": "class_name", "PASSWORD": "password"}
HEAD = "// Written by tools/import_kafka.py from the jars of Kafka {release}. {what}\n"
# C++ code that includes a table defines macros only for the kinds of rows that it needs. BEFORE defines the macros for
# the other kinds as empty.
BEFORE = "#ifndef {0}\n#define {0}(...)\n#endif\n"
AFTER = "#undef {0}\n"


def read_facts(lib):
    """Returns the facts that Facts.java prints, by their kind. Each fact is a list of its parts."""
    program = pathlib.Path(__file__).with_name("Facts.java")
    done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-cp", f"{lib}/*", str(program)], capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(f"{program.name} does not run with these jars; adapt it to them:\n{done.stderr}")
    facts = {}
    for line in done.stdout.splitlines():
        kind, *parts = line.split("\t")
        facts.setdefault(kind, []).append(parts)
    return facts


def text(optional):
    return json.dumps(optional[1:]) if optional else "none"


def error_codes(facts):
    rows = [f"ERROR({name.lower()}, {code}, {json.dumps(message[1:])})" for code, name, message in facts["error"]]
    return "Kafka's error codes: ERROR(name, code, text)", rows


def feature_levels(facts):
    rows = [f'METADATA_VERSION({level}, "{name}", {changed}, {production})' for level, name, changed, production in facts["level"]]
    for name, least, most in sorted(facts["feature"]):
        rows.append(f'FEATURE("{name}", {least}, {most})')
    for name, level, first, needed in sorted(facts["feature_level"], key=lambda f: (f[0], int(f[1]))):
        rows.append(f'FEATURE_LEVEL("{name}", {level}, {first}, {needed})')
    return ("The levels of all features:\n"
            "// METADATA_VERSION(level, name, whether it changed the format of the metadata, whether it is released)\n"
            "// FEATURE(name, lowest level, highest level)\n"
            "// FEATURE_LEVEL(name, level, first metadata.version that enables it in new clusters, metadata.version that it needs)"), rows


def valid_text(validator):
    """What a broker key allows, as far as Hayward checks it: a range, or a list of words."""
    valid = validator[1:]
    return valid if valid.startswith(("[", "(case insensitive)")) and not valid.endswith("or -1") else ""


def broker_keys(facts, before):
    """The last column is not from Kafka: a developer writes it by hand. This function keeps it for the keys that the
    table already has, and writes UNDECIDED for new keys."""
    decided = dict(re.findall(r'^KEY\("([^"]+)".*, (\w+)\)$', before, re.M))
    rows = []
    for kind, name, type, default, internal, dynamic, validator in facts["key"]:
        if kind == "broker":
            change = "internal" if internal == "true" else "dynamic" if dynamic == "true" else "fixed"
            rows.append(f'KEY("{name}", {TYPES[type]}, {text(default)}, {change}, {json.dumps(valid_text(validator))}, '
                        f"{decided.get(name, UNDECIDED)})")
    return ("All keys of server.properties:\n"
            "// KEY(name, type, default, kind, valid values, use)\n"
            "// type and kind: see broker_configs.h. use: what Hayward does with the key, see tools/server/config/kafka_keys.h. This column\n"
            "// is written by hand, and kept by the import."), rows


def check(type, validator):
    """The C++ expression that says which values a key allows."""
    valid = validator[1:]
    if not validator:
        return "anything"
    if limits := re.fullmatch(r"\[(-?\d+),\.\.\.(?:,(-?\d+))?\]( or -1)?", valid):
        least, most, or_minus_one = limits.groups()
        if or_minus_one:
            return f"between_or_minus_one({least}, {most})"
        return f"between({least}, {most})" if most else f"at_least({least})"
    if words := re.fullmatch(r"\[(\w+(?:, \w+)*)\]", valid):
        return f'{"list_of" if type == "LIST" else "one_of"}("{words[1].replace(", ", ",")}")'
    known = {"": "distinct_list", "[partitionId]:[brokerId],[partitionId]:[brokerId],...": "throttled_replicas",
             "[latest, earliest, by_duration:PnDTnHnMn.nS]": "offset_reset"}
    return known.get(valid, UNDECIDED)


def resource_keys(facts, resource):
    rows = [f'KEY("{name}", {TYPES[type]}, {text(default)}, {check(type, validator)}, {internal})'
            for kind, name, type, default, internal, _, validator in facts["key"] if kind == resource]
    for kind, name, broker_key, factor in facts["synonym"]:
        if kind == resource:
            rows.append(f'BROKER_KEY("{name}", "{broker_key}", {factor})')
    return (f"All configuration keys of a {resource.replace('_', ' ')} resource:\n"
            "// KEY(name, type, default, check, internal), see config_definition.h\n"
            "// BROKER_KEY(name, broker key, factor): the default is the value of the broker key times the factor. If there are\n"
            "// several broker keys, the first key that is set counts."), rows


def with_macros(rows):
    macros = sorted({row.split("(")[0] for row in rows})
    return "".join(BEFORE.format(m) for m in macros) + "\n".join(rows) + "\n" + "".join(AFTER.format(m) for m in macros)


def render(facts, release, read):
    """The new text of each table, by the path of its file. `read` returns the present text of a file."""
    tables = {ERRORS: error_codes(facts), FEATURES: feature_levels(facts), BROKER_KEYS: broker_keys(facts, read(BROKER_KEYS))}
    for resource in ("topic", "group", "client_metrics"):
        tables[f"{CONFIGS}/{resource}_config_keys.inc"] = resource_keys(facts, resource)
    return {path: HEAD.format(release=release, what=what) + with_macros(rows) for path, (what, rows) in tables.items()}
