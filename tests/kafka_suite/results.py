"""The results of Kafka's tests. They are appended to a file with one line of JSON for each case, so a run can be resumed."""
import collections
import json
import threading
from xml.etree import ElementTree

PASSED, WITHOUT_PLUGIN, FAILED = "passed", "passed without their Java plug-in", "failed"
NOT_ACTIVE, EXCLUDED, DISABLED = "passed, but had no active controller, and do not count", "excluded", "disabled by Kafka"
KINDS = (PASSED, WITHOUT_PLUGIN, FAILED, NOT_ACTIVE, EXCLUDED, DISABLED)


def kind(case):
    if case["status"] != "passed":
        return {"failed": FAILED, "excluded": EXCLUDED, "disabled": DISABLED}[case["status"]]
    if not case["active"]:
        return NOT_ACTIVE
    return WITHOUT_PLUGIN if case["plugins"] else PASSED


def title(case):
    name = case["name"] if case["method"] in case["name"] else f"{case['method']} {case['name']}"
    return f"{case['class'].rpartition('.')[2]}.{name}"


def counts(cases):
    counted = collections.Counter(map(kind, cases))
    return "; ".join(f"{counted[name]} {name}" for name in KINDS if counted[name]) or "no cases"


class Results:
    """`cases` has the last result of each case, and `finished` the classes that have run to their end."""

    def __init__(self, file):
        self.file, self.lock = file, threading.Lock()
        self.cases, self.finished, self.failed_tries = {}, set(), {}
        for line in file.read_text().splitlines() if file.exists() else ():
            self.apply(json.loads(line))

    def apply(self, entry):
        if "begun" in entry:  # results that are not about a single case will be reported again
            self.cases = {key: case for key, case in self.cases.items() if case["class"] != entry["begun"] or "active" in case}
            self.finished.discard(entry["begun"])
        elif "finished" in entry:
            self.finished.add(entry["finished"])
        else:
            if entry["status"] == "excluded":  # this also replaces the variants of a method
                self.cases = {key: case for key, case in self.cases.items() if not key.startswith(entry["id"] + "/")}
            self.cases[entry["id"]] = entry
            if entry["status"] == "failed":
                self.failed_tries.setdefault(entry["id"], []).append(entry["text"])

    def add(self, entry):
        with self.lock, open(self.file, "a") as file:
            file.write(json.dumps(entry) + "\n")
            self.apply(entry)

    def of(self, name):
        with self.lock:
            return [case for case in self.cases.values() if case["class"] == name]

    def failures(self):
        return [case for case in self.cases.values() if kind(case) == FAILED]

    def repeated(self):
        """The cases that passed only after they had failed."""
        return [case for case in self.cases.values() if case["status"] == "passed" and case["id"] in self.failed_tries]

    def write_junit(self, file):
        suite = ElementTree.Element("testsuite")
        for case in self.cases.values():
            if kind(case) in (PASSED, WITHOUT_PLUGIN, FAILED):
                element = ElementTree.SubElement(suite, "testcase", classname="", name=title(case))
                properties = ElementTree.SubElement(element, "properties")
                texts = [printable(text) for text in self.failed_tries.get(case["id"], ())]
                if kind(case) == FAILED:
                    ElementTree.SubElement(element, "failure", message=texts.pop())
                for text in texts:
                    ElementTree.SubElement(properties, "property", name="repeated", value=text[:150])
        file.parent.mkdir(exist_ok=True)
        ElementTree.ElementTree(suite).write(file)


def printable(text):
    """XML has no control characters."""
    return "".join(character if character.isprintable() else " " for character in text)
