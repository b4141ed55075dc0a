"""Helps a test to stand in for the port of a broker."""
import contextlib
import socket

# Kafka sets this size on its listeners and on its connection for fetches. Hayward takes a broker without it for a proxy.
KAFKAS_BUFFER = 102_400


def listen(address, buffer=KAFKAS_BUFFER):
    """With the buffer None, the system chooses its size, as for a proxy."""
    listener = socket.create_server(address, backlog=4096)
    if buffer:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
    return listener


def connect_for_fetches(address, buffer=KAFKAS_BUFFER):
    connection = socket.socket()
    if buffer:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
    connection.connect(address)
    return connection


def close_in_order(listener):
    """Stops listening, and ends each waiting connection with FIN, as the end of a process does with those that it has accepted.
    A plain close() would reset them."""
    listener.setblocking(False)
    with contextlib.ExitStack() as connections, listener, contextlib.suppress(BlockingIOError):
        while True:
            connections.enter_context(listener.accept()[0])
