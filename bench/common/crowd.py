"""Runs thousands of clients on one thread. A client is a generator with one connection: it yields a request and gets
the response, or it yields the time (of time.monotonic) until which it sleeps. asyncio needs 256 KiB for each TLS connection."""
import heapq
import select
import socket
import ssl
import time
from collections.abc import Generator, Iterable

Script = Generator[bytes | float, bytes, None]
READ, WRITE = select.EPOLLIN, select.EPOLLOUT
Steps = Generator[int | float, None, None]  # yields READ, WRITE or a time


class Client:
    def __init__(self, port: int, tls: ssl.SSLContext | None, scratch: memoryview, kept_bytes: int, read_from: float) -> None:
        self.read_from, self.connected = read_from, False
        self.port, self.tls, self.scratch, self.kept_bytes = port, tls, scratch, kept_bytes
        self.socket = socket.socket()
        self.socket.setblocking(False)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def connect(self) -> Steps:
        self.socket.connect_ex(("127.0.0.1", self.port))
        yield WRITE
        if self.tls:
            self.socket = self.tls.wrap_socket(self.socket, do_handshake_on_connect=False)
            while True:
                try:
                    return self.socket.do_handshake()
                except ssl.SSLWantReadError:
                    yield READ

    def ask(self, request: bytes) -> Generator[int | float, None, bytes]:
        while request:
            try:
                request = request[self.socket.send(request):]
            except (BlockingIOError, ssl.SSLWantWriteError):
                yield WRITE
        if self.read_from > time.monotonic():
            yield self.read_from
        kept, received = bytearray(), 0
        while received < 4 + int.from_bytes(kept[:4], "big"):
            yield READ
            try:
                size = self.socket.recv_into(self.scratch)
            except (BlockingIOError, ssl.SSLWantReadError):
                continue
            if size == 0:
                raise ConnectionError("the controller has closed a connection")
            received += size
            kept += self.scratch[:min(size, self.kept_bytes - len(kept))]
        return bytes(kept[4:])

    def follow(self, script: Script) -> Steps:
        try:
            wish = next(script)
            while True:
                if not isinstance(wish, bytes):
                    yield float(wish)
                    wish = script.send(b"")
                    continue
                if not self.connected:
                    yield from self.connect()
                    self.connected = True
                wish = script.send((yield from self.ask(wish)))
        except StopIteration:
            return


def run(port: int, scripts: Iterable[Script], beside: Iterable[Script] = (), tls: ssl.SSLContext | None = None,
        kept_bytes: int = 1 << 30, read_from: float = 0) -> None:
    """Runs until all `scripts` have ended, and closes all connections only then. Responses are cut after `kept_bytes`,
    and none is read before the time `read_from`."""
    scratch, needed = memoryview(bytearray(1 << 20)), list(scripts)
    clients: dict[int, Client] = {}
    steps: dict[int, Steps] = {}
    sleeping: list[tuple[float, int]] = []
    # Real clients have CPUs of their own. So a response must not wait here for thousands of handshakes of other clients.
    connected, connecting = select.epoll(), select.epoll()

    def advance(fd: int) -> None:
        wish = next(steps[fd], None)
        if wish is None:
            unfinished.discard(fd)
        elif isinstance(wish, float):
            heapq.heappush(sleeping, (wish, fd))
        else:
            poller = connected if clients[fd].connected else connecting
            try:
                poller.modify(fd, wish | select.EPOLLONESHOT)
            except FileNotFoundError:
                poller.register(fd, wish | select.EPOLLONESHOT)

    try:
        for script in (*needed, *beside):
            client = Client(port, tls, scratch, kept_bytes, read_from)
            clients[client.socket.fileno()], steps[client.socket.fileno()] = client, client.follow(script)
        unfinished = set(list(steps)[:len(needed)])
        for fd in steps:
            advance(fd)
        while unfinished:
            # select() sleeps to the microsecond, epoll only to the millisecond.
            select.select([connected, connecting], [], [], max(0, sleeping[0][0] - time.monotonic()) if sleeping else None)
            for fd, _ in connected.poll(0, 1024) + connecting.poll(0, 32):
                advance(fd)
            now = time.monotonic()
            while sleeping and sleeping[0][0] <= now:
                advance(heapq.heappop(sleeping)[1])
    finally:
        connected.close()
        connecting.close()
        for client in clients.values():
            client.socket.close()


def ask_all(port: int, requests: Iterable[bytes], connections: int = 1) -> list[bytes]:
    """Returns the responses in the order of the requests."""
    numbered, answers = enumerate(requests), {}

    def client() -> Script:
        for number, request in numbered:
            answers[number] = yield request
    run(port, [client() for _ in range(connections)])
    return [answers[number] for number in range(len(answers))]
