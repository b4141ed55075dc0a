"""The schemas of Kafka's messages and records: reads them from its jars, and converts them to the tables of this project."""
import json
import re
import zipfile

# Brokers of Kafka 3.9 forward these APIs from version 0 on, which Kafka 4.0 has removed. See lowest_forwarded_version().
FORWARDED_FROM_0 = ("CreateTopics", "DeleteTopics", "CreateAcls", "DeleteAcls",
                    "CreateDelegationToken", "RenewDelegationToken", "ExpireDelegationToken")


def without_comments(text):
    out, at, quoted = [], 0, False
    while at < len(text):
        if quoted and text[at] == "\\":
            out.append(text[at:at + 2])
            at += 2
            continue
        if text[at] == '"':
            quoted = not quoted
        if not quoted and text.startswith("//", at):
            at = text.find("\n", at)
            if at < 0:
                break
            continue
        out.append(text[at])
        at += 1
    return "".join(out)


def read_kafka(lib):
    """Kafka's schemas by name, read from the jars in the folder `lib`."""
    schemas = {}
    for jar in ("kafka-clients", "kafka-metadata"):
        (path,) = lib.glob(f"{jar}-[0-9]*.jar")
        with zipfile.ZipFile(path) as archive:
            for name in archive.namelist():
                if name.startswith(("common/message/", "common/metadata/")) and name.endswith(".json"):
                    schema = json.loads(without_comments(archive.read(name).decode()))
                    schemas[schema["name"]] = schema
    return schemas


def controller_keys(schemas):
    """The keys of all APIs that a controller serves."""
    return {s["apiKey"] for s in schemas.values()
            if s["type"] == "request" and "controller" in s.get("listeners", []) and s["validVersions"] != "none"}


def needed(schemas):
    """The names of the schemas that a controller needs: its requests and responses, and the records of the metadata."""
    keys = controller_keys(schemas)
    return {name for name, s in schemas.items()
            if s["type"] == "metadata" or (s["type"] in ("request", "response") and s["apiKey"] in keys)}


def default_of(field):
    """The default value of a field, in the field's type. Kafka's schemas contain many default values as strings, such
    as "false" for a bool."""
    value = field["default"]
    if not isinstance(value, str):
        return value
    if value == "null":
        return None
    if field["type"] == "bool":
        return {"true": True, "false": False}[value]
    return int(value, 0) if field["type"].startswith(("int", "uint")) else value


def to_field(field):
    """Converts a field of a schema to the form of the tables."""
    ours = {"name": field["name"], "type": field["type"], "versions": field["versions"]}
    if "nullableVersions" in field:
        ours["nullable"] = field["nullableVersions"]
    if "tag" in field:
        ours["tag"] = field["tag"]
        assert field["taggedVersions"] == field["versions"], field
    if "default" in field:
        ours["default"] = default_of(field)
    if field.get("ignorable", False):
        ours["ignorable"] = True
    if "flexibleVersions" in field:
        ours["flexible"] = field["flexibleVersions"]
    if "fields" in field:
        ours["fields"] = [to_field(inner) for inner in field["fields"]]
    return ours


def to_table(schema):
    """Converts a schema to the form of the tables."""
    ours = {"name": schema["name"], "type": schema["type"]}
    if "apiKey" in schema:
        ours["key"] = schema["apiKey"]
    ours["versions"] = schema["validVersions"]
    if schema["name"].removesuffix("Request").removesuffix("Response") in FORWARDED_FROM_0:
        ours["forwarded_from"] = 0
    ours["flexible"] = schema["flexibleVersions"]
    if schema.get("commonStructs"):
        ours["structs"] = [{"name": s["name"], "versions": s["versions"], "fields": [to_field(f) for f in s["fields"]]}
                           for s in schema["commonStructs"]]
    ours["fields"] = [to_field(field) for field in schema["fields"]]
    return ours


def render(item, depth=0):
    """The text of a table: one line for each field."""
    parts = []
    for key, value in item.items():
        if key in ("fields", "structs") and value:
            inner = ",\n".join("  " * (depth + 1) + render(entry, depth + 1) for entry in value)
            parts.append(f'"{key}": [\n{inner}\n{"  " * depth}]')
        else:
            parts.append(f'"{key}": {json.dumps(value, ensure_ascii=False)}')
    return "{" + ", ".join(parts) + "}"


def snake(name):
    """UnregisterBrokerRequest -> unregister_broker_request, as the generated code names it."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name.replace("KRaft", "Kraft")).lower()


def fields_of(table, path=""):
    """All fields of a table by their paths, also the nested ones. The entry of a field does not repeat the fields inside it."""
    found = {}
    for entry in [*table.get("structs", []), *table.get("fields", [])]:
        name = f"{path}{entry['name']}"
        found[name] = {key: value for key, value in entry.items() if key not in ("fields", "structs")}
        found.update(fields_of(entry, name + "."))
    return found
