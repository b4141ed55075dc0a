"""Helps a test to stand in for the port of a broker."""
import contextlib


def close_in_order(listener):
    """Stops listening, and ends each waiting connection with FIN, as the end of a process does with those that it has accepted.
    A plain close() would reset them."""
    listener.setblocking(False)
    with contextlib.ExitStack() as connections, listener, contextlib.suppress(BlockingIOError):
        while True:
            connections.enter_context(listener.accept()[0])
