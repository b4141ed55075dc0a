"""A client begins a SASL login on a PLAINTEXT listener. Hayward sends the same errors as Kafka's controller. From these
errors, the client knows that the listener has no SASL, and can show this to its user."""
import struct

import pytest

from tests.harness.wire import receive
from tests.harness.processes import write_properties

import socket

HANDSHAKE, API_VERSIONS, AUTHENTICATE = 17, 18, 36
MECHANISM = struct.pack(">h", 5) + b"PLAIN"
NO_HANDLER_IN_JAVA = {41, 50}  # Java lists these APIs, but answers every request with UNKNOWN_SERVER_ERROR


def exchange(port, *requests):
    """Sends each (key, version, body) over one connection and returns the responses. If the connection is closed, the last
    item is None."""
    answers = []
    with socket.create_connection(("127.0.0.1", port), timeout=60) as s:
        for key, version, body in requests:
            flexible = b"\0" if (key, version) == (AUTHENTICATE, 2) else b""
            payload = struct.pack(">hhih", key, version, 7, 1) + b"x" + flexible + body
            s.sendall(struct.pack(">i", len(payload)) + payload)
            try:
                answers.append(receive(s, struct.unpack(">i", receive(s, 4))[0]))
            except ConnectionError:
                return answers + [None]
    return answers


@pytest.fixture
def both(cluster, host):
    return cluster.hayward(), host.controller(cluster)


def test_the_responses_have_the_same_bytes_as_kafkas(both):
    handshakes = [(HANDSHAKE, version, MECHANISM) for version in (0, 1)]
    tokens = [(AUTHENTICATE, version, struct.pack(">i", 3) + b"a\0b") for version in (0, 1)] + [(AUTHENTICATE, 2, b"\4a\0b\0")]
    for requests in (handshakes + tokens, [(HANDSHAKE, 2, MECHANISM)], [(HANDSHAKE, 1, MECHANISM[:4])], [(AUTHENTICATE, 3, b"\4a\0b\0")]):
        hayward, java = (exchange(controller.port, *requests) for controller in both)
        assert hayward == java, requests
    assert hayward == [None]

    def listed(controller):
        answer, = exchange(controller.port, (API_VERSIONS, 0, b""))
        return {key: versions for key, *versions in struct.iter_unpack(">hhh", answer[10:])}
    hayward, java = map(listed, both)
    assert hayward == {key: versions for key, versions in java.items() if key not in NO_HANDLER_IN_JAVA}


def test_kafkas_tool_reports_that_sasl_is_not_enabled(both, tmp_path, jvm):
    config = tmp_path / "sasl.properties"
    write_properties(config, {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";'})
    for controller in both:
        said = jvm.tool("metadata-quorum", "--bootstrap-controller", controller.bootstrap, "--command-config", config, "describe",
                        "--status", check=False)
        assert said.exit != 0 and "enabled mechanisms are []" in said.out + said.err, said
