"""Brokers that only register, and tell `hayward recover` how much of the log they have."""
import socketserver
import struct
import threading

from tests.harness import model_brokers, wire
from tests.harness.processes import CLUSTER_ID, wait_until

UNSUPPORTED_VERSION, REBOOTSTRAP_REQUIRED = 35, 129


class Brokers(socketserver.ThreadingTCPServer):
    """One port for any number of brokers, which answer ApiVersions with the offset before `end`."""
    daemon_threads, request_queue_size = True, 500
    end, error, highest_version = 0, 0, 5

    def __init__(self):
        super().__init__(("127.0.0.1", 0), None)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, connection, _):
        request = wire.receive(connection, struct.unpack(">i", wire.receive(connection, 4))[0])
        _, version, correlation = struct.unpack_from(">hhi", request)
        body = struct.pack(">hBiBBBq", self.error, 1, 0, 1, 1, 8, self.end - 1)
        if version > self.highest_version:
            body = struct.pack(">hihhh", UNSUPPORTED_VERSION, 1, 18, 0, self.highest_version)
        connection.sendall(struct.pack(">ii", 4 + len(body), correlation) + body)


def register(node, brokers, ids):
    for broker in ids:
        request = model_brokers.registration(broker, CLUSTER_ID, port=brokers.server_address[1])
        wait_until(node.log, lambda sent=request: (answer := wire.ask(node.port, sent, 30)) and wire.error_after_throttle_time(answer) == 0)
