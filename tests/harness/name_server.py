"""A DNS server for which every name is 127.0.0.1. It takes port 53, so run it in a new network namespace."""
import socket
import struct
import subprocess

ADDRESS_QUESTION = b"\0\1\0\1"
ANSWER = b"\xc0\x0c" + ADDRESS_QUESTION + struct.pack(">IH", 60, 4) + socket.inet_aton("127.0.0.1")

if __name__ == "__main__":
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 53))
        print("listening", flush=True)
        while True:
            query, client = server.recvfrom(512)
            question = query[12:query.index(0, 12) + 5]
            answers = int(question.endswith(ADDRESS_QUESTION))
            server.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, answers, 0, 0) + question + ANSWER * answers, client)
