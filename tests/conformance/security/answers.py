"""Asks Kafka's code (SecurityAnswers.java) and Hayward's code (security_answers.cc) the same questions. Each question and each
answer is one line of fields in base64, separated by commas. A TLS handshake is a series of questions, so each program can be
the client or the server of the other one."""
import base64
import contextlib
import os
import subprocess

from tests.conformance import kafka_schemas
from tests.harness import kafka_jars
from tests.harness.processes import HAYWARD

REFUSED = ("refused",)


class Program:
    """`reason` is the error text of the latest refusal."""

    def __init__(self, process):
        self.process, self.reason = process, ""

    def ask(self, *fields):
        self.process.stdin.write(b",".join(base64.b64encode(str(field).encode(errors="surrogateescape")) for field in fields) + b"\n")
        self.process.stdin.flush()
        answer = tuple(base64.b64decode(field).decode(errors="surrogateescape") for field in self.process.stdout.readline().split(b",")[:-1])
        assert answer, f"{self.process.args} ended at {fields}"
        if answer[0] != "refused":
            return answer
        self.reason = answer[1]
        return REFUSED


def compile_java(folder):
    """Returns the folder with the jar of SecurityAnswers.java."""
    return kafka_schemas.compile_java(folder, "security/SecurityAnswers.java")


@contextlib.contextmanager
def programs(jars, **variables):
    """Starts both programs with these environment variables. A shell passes them to Java as Kafka's scripts do."""
    script = ('exec "$0" $KAFKA_HEAP_OPTS $KAFKA_JVM_PERFORMANCE_OPTS $KAFKA_GC_LOG_OPTS $KAFKA_JMX_OPTS $KAFKA_LOG4J_OPTS '
              '$KAFKA_OPTS $EXTRA_ARGS "$@"')
    # Kafka keeps a PEM key in a PKCS12 store, whose encryption would take most of the time.
    quick = [f"-Dkeystore.pkcs12.{name}IterationCount=1" for name in ("keyPbe", "certPbe", "mac")]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "env": {**os.environ, **variables}}
    with subprocess.Popen(["sh", "-fc", script, *kafka_jars.java("SecurityAnswers", options=quick, plugins=[jars])], **pipes) as java:
        with subprocess.Popen([HAYWARD.parent / "tests/conformance/security/security_answers"], **pipes) as hayward:
            yield Program(java), Program(hayward)


def as_file(settings):
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def compare(both, questions):
    """Fails if the programs differ. Returns Java's answers."""
    java, hayward = both
    answers, wrong = [], []
    for question in questions:
        java.reason = hayward.reason = ""
        answers.append(java.ask(*question))
        if (ours := hayward.ask(*question)) != answers[-1]:
            wrong.append(f"{question!a}: Java {answers[-1]!a}, Hayward {ours!a} {java.reason + hayward.reason!a:.200}")
    assert not wrong, f"{len(wrong)} differences\n" + "\n".join(sorted(wrong, key=len)[:25])
    return answers


def shake_hands(client, server, case):
    """Returns the subjects of the client and the server, and the version of TLS; or REFUSED."""
    sides, last, data = {"client": client, "server": server}, {}, ""
    for role, program in sides.items():
        if program.ask("open", role, as_file(case[role]), case["host"]) == REFUSED:
            return REFUSED
    for role in ["client", "server"] * 5:
        last[role] = sides[role].ask("feed", role, data)
        if last[role] == REFUSED:
            return REFUSED
        data = last[role][1]
        if [answer[0] for answer in last.values()] == ["open", "open"]:
            return last["server"][2], *last["client"][2:]
    raise AssertionError(f"the handshake does not end: {case}")


def compare_handshakes(both, cases):
    """With Hayward as client, as server and as both, each case must end as between Java and Java. Returns Java's results."""
    java, hayward = both
    results, wrong = {}, []
    for name, case in cases.items():
        java.reason = hayward.reason = ""
        results[name] = shake_hands(java, java, case)
        ours = [shake_hands(*pair, case) for pair in ((hayward, java), (java, hayward), (hayward, hayward))]
        if ours != [results[name]] * 3:
            wrong.append(f"{name}: Java {results[name]}; Hayward as client, server, both {ours}; {java.reason:.200}; {hayward.reason}")
    assert not wrong, "\n".join(wrong)
    return results
