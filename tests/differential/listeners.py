"""What clients see at a controller's listeners, with TLS and without. Each row of ROWS is compared between Java's
controller and Hayward: its function gets a Listeners object and returns what a client sees."""
import contextlib
import select
import socket
import ssl
import struct
import subprocess
import time

from tests.harness import certificates, wire
from tests.harness.login import Connection
from tests.harness.processes import free_port, wait_until
from tests.harness.security import LOGIN

PROTOCOLS = {"PLAIN": "PLAINTEXT", "REQUIRED": "SSL", "REQUESTED": "SSL", "ANYBODY": "SSL", "MAPPED": "SSL", "PINNED": "SSL",
             "EXPIRED": "SSL", "MIDDLE": "SSL", "STORES": "SSL", "FEW": "PLAINTEXT", "LOGIN": "SASL_PLAINTEXT", "SECURE_LOGIN": "SASL_SSL"}
NAMES = tuple(PROTOCOLS)
IDLE_S = 4
CREATE_TOKEN = (38, 3)


def make_stores(folder, authority, jvm):
    """The key stores and trust stores of the clients and the listeners, by name."""
    stranger, old, middle = (certificates.Authority(folder / name, name) for name in ("stranger", "old", "middle"))
    old.expire()
    middle.become_intermediate(authority)
    files = {"node": authority.sign("node"), "alice": authority.sign("alice"), "mallory": stranger.sign("mallory"),
             "outsider": authority.sign("outsider", subject="/O=elsewhere/CN=outsider"),
             "server only": authority.sign("server", more="extendedKeyUsage=serverAuth"),
             "stranger": stranger.trust, "old": old.trust, "of old": old.sign("late"), "middle": middle.trust,
             "of middle": middle.sign("leaf"), "pkcs12": folder / "node.jks", "pkcs12 trust": folder / "trust.jks"}
    authority.openssl("pkcs12", "-export", "-in", files["node"], "-out", files["pkcs12"], "-passout", "pass:")
    made = jvm.call("tool", main="TrustStore", args=[str(authority.trust), str(files["pkcs12 trust"]), "PKCS12", "secret"])
    assert made["exit"] == 0, made
    return files


class Listeners:
    """The settings and the ports of a controller with all kinds of listeners."""

    def __init__(self, folder, authority, stores):
        self.ports, self.stores, self.authority = {name: free_port() for name in NAMES}, stores, authority
        self.store = folder / "served.pem"
        self.store.write_text(stores["node"].read_text())
        self.port = self.ports["PLAIN"]
        where = ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items())
        own = {"REQUIRED": {"ssl.client.auth": "required"}, "REQUESTED": {"ssl.client.auth": "requested"},
               "MAPPED": {"ssl.client.auth": "requested", "ssl.principal.mapping.rules": "RULE:^CN=(.*?),O=lab$/$1/U"},
               "PINNED": {"ssl.client.auth": "requested", "ssl.truststore.location": stores["alice"]},
               "EXPIRED": {"ssl.client.auth": "requested", "ssl.truststore.location": stores["old"]},
               "MIDDLE": {"ssl.client.auth": "requested", "ssl.truststore.location": stores["middle"]},
               "STORES": {"ssl.client.auth": "requested", "ssl.keystore.type": "JKS", "ssl.keystore.location": stores["pkcs12"],
                          "ssl.keystore.password": "", "ssl.truststore.type": "PKCS12", "ssl.truststore.location": stores["pkcs12 trust"]},
               "ANYBODY": {"ssl.client.auth": "none"}, "FEW": {"max.connections": 2},
               **{name: {"plain.sasl.jaas.config": f'{LOGIN.format("node")} user_alice="alice-pw" user_bob="bob-pw";'}
                  for name in ("LOGIN", "SECURE_LOGIN")}}
        self.settings = {
            "listeners": where, "advertised.listeners": where, "controller.listener.names": ",".join(NAMES),
            "listener.security.protocol.map": ",".join(f"{name}:{protocol}" for name, protocol in PROTOCOLS.items()),
            "sasl.enabled.mechanisms": "PLAIN", "ssl.client.auth": "required",
            **certificates.tls(self.store, authority.trust),
            "delegation.token.secret.key": "a secret key",
            **{f"listener.name.{n.lower()}.{key}": value for n, settings in own.items() for key, value in settings.items()}}

    def connect(self, listener, store=None, context=None, session=None):
        context = context or certificates.context(store and self.stores[store])
        plain = socket.create_connection(("127.0.0.1", self.ports[listener]), timeout=60)
        return context.wrap_socket(plain, server_hostname="nosuch.example", session=session)

    def plain(self, listener="PLAIN"):
        return socket.create_connection(("127.0.0.1", self.ports[listener]), timeout=60)

    def user(self, listener, store=None):
        """The name of the client as the controller sees it, "refused" if the handshake fails, or "closed" if the
        connection is closed."""
        try:
            with self.connect(listener, store) as s:
                return user_of(s)
        except ssl.SSLError:
            return "refused"
        except (ConnectionError, TimeoutError):
            return "closed"


def user_after_login(at, listener, user, store=None):
    """Logs in as `user`. Returns the result of the login, and the client's name as the controller sees it."""
    with Connection(at.ports[listener], patience=60) as login:
        login.socket = certificates.context(store and at.stores[store]).wrap_socket(login.socket)
        return login.log_in(user), user_of(login.socket)


def user_of(s):
    """Requests a delegation token and returns its owner, which is the client's name as the controller sees it. For an
    anonymous client, returns an error."""
    def ask():
        user = ask_for_user(s)
        return user != f"error {wire.NOT_CONTROLLER}" and user
    return wait_until("the controller is active", ask, 60)


def ask_for_user(s):
    s.sendall(wire.frame(CREATE_TOKEN, b"\0\0\1" + struct.pack(">q", -1) + b"\0"))
    answer = wire.Reader(wire.receive(s, struct.unpack(">i", wire.receive(s, 4))[0]))
    answer.take("i"), answer.tags()
    error, kind, name = answer.take("h"), answer.text(), answer.text()
    return f"{kind}:{name}" if error == 0 else f"error {error}"


def answers(s, timeout_s=1.0):
    """Whether a request on this connection gets a response in time."""
    s.settimeout(timeout_s)
    try:
        s.sendall(wire.describe_quorum())
        return bool(wire.receive(s, struct.unpack(">i", wire.receive(s, 4))[0]))
    except OSError:
        return False


def bytes_until_closed(s, request):
    s.sendall(request)
    received = b""
    with contextlib.suppress(ConnectionError):
        while more := s.recv(100):
            received += more
    return received


def old_version(at):
    context = certificates.context(None)
    context.set_ciphers("DEFAULT@SECLEVEL=0")
    context.minimum_version = context.maximum_version = ssl.TLSVersion.TLSv1_1
    try:
        at.connect("ANYBODY", context=context)
    except ssl.SSLError as error:
        return error.reason


def chosen_suite(at):
    context = certificates.context(None)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers("ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384")
    with at.connect("ANYBODY", context=context) as s:
        return s.cipher()[0]


def application_protocol(at):
    context = certificates.context(None)
    context.set_alpn_protocols(["kafka"])
    with at.connect("ANYBODY", context=context) as s:
        return s.selected_alpn_protocol(), answers(s, 60)


def resumed(at):
    """How many of three connections resume a saved TLS session. The controller must know the client's name on each of
    them."""
    context = certificates.context(at.stores["alice"])
    with at.connect("REQUIRED", context=context) as s:
        assert user_of(s) == "User:CN=alice,O=lab"
        session = s.session
    count = 0
    for _ in range(3):
        with at.connect("REQUIRED", context=context, session=session) as s:
            assert user_of(s) == "User:CN=alice,O=lab"
            count += s.session_reused
    return count


def s_client(at, command, *options):
    """Sends a command to openssl's client. Returns whether a request gets a response after it."""
    process = subprocess.Popen(["openssl", "s_client", "-brief", "-connect", f"127.0.0.1:{at.ports['ANYBODY']}", *options], bufsize=0,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def prints(sent, *expected):
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(sent)
        printed = b""
        while not any(text in printed for text in expected):
            assert select.select([process.stdout], [], [], 60)[0], printed
            if not (more := process.stdout.read(4096)):
                return False
            printed += more
        return True
    try:
        return (prints(b"", b"CONNECTION ESTABLISHED") and (not command or prints(command, b"RENEGOTIATING", b"KEYUPDATE"))
                and prints(wire.describe_quorum(), b"__cluster_metadata"))
    finally:
        process.kill()
        process.wait()
        process.stdin.close()
        process.stdout.close()


def before_idle(action):
    """The result of a run of `action` that is so short that none of its connections can have been closed as idle."""
    def attempt():
        begun = time.monotonic()
        try:
            result = action()
        except Exception as error:
            result = repr(error)
        return time.monotonic() - begun < IDLE_S and [result]
    return wait_until(f"a run takes less than {IDLE_S} s", attempt, 120)[0]


def idle(at):
    """Whether clients that send nothing are disconnected after IDLE_S, both before and after the handshake."""
    begun, silent, quiet = before_idle(lambda: (time.monotonic(), at.plain("ANYBODY"), at.connect("ANYBODY")))
    with silent, quiet:
        seconds = []
        for s in silent, quiet:
            with contextlib.suppress(OSError):
                s.recv(1)
            seconds.append(time.monotonic() - begun)
        return all(IDLE_S - 0.3 < each < 60 for each in seconds)


def few_connections(at):
    """Four clients connect to a listener that allows two connections. Returns how many clients are served, and whether
    a client that was not served at first is served after another one has disconnected."""
    clients, served = [], []
    for patience in (60, 60, 0.7, 0.7):
        clients.append(at.plain("FEW"))
        served.append(answers(clients[-1], patience))
    clients[served.index(True)].close()
    waiting = [s for s, before in zip(clients, served) if not before]
    rest = [answers(s, 60) for s in select.select(waiting, [], [], 60)[0]]
    for s in clients:
        s.close()
    return served.count(True), any(rest)


ROWS = {
    "a certificate": lambda at: at.user("REQUIRED", "alice"),
    "no certificate": lambda at: at.user("REQUIRED"),
    "a certificate of an unknown authority": lambda at: at.user("REQUIRED", "mallory"),
    "no certificate, but one is requested": lambda at: at.user("REQUESTED"),
    "a certificate of an unknown authority, but only requested": lambda at: at.user("REQUESTED", "mallory"),
    "a certificate that is not requested": lambda at: at.user("ANYBODY", "alice"),
    "a mapping rule for the name": lambda at: at.user("MAPPED", "alice"),
    "no mapping rule fits the name": lambda at: at.user("MAPPED", "outsider"),
    "a mapping rule, but no certificate": lambda at: at.user("MAPPED"),
    "TLS 1.1": old_version,
    "a client without TLS": lambda at: bytes_until_closed(at.plain("ANYBODY"), wire.describe_quorum()),
    "TLS on a listener without TLS": lambda at: bytes_until_closed(at.plain(), b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + bytes(509)),
    "renegotiation": lambda at: s_client(at, b"R\n", "-tls1_2"),
    "key update": lambda at: s_client(at, b"K\n", "-tls1_3"),
    "resumed sessions": resumed,
    "key exchange with P-384": lambda at: s_client(at, b"", "-groups", "P-384"),
    "the choice between two cipher suites": chosen_suite,
    "application protocol and server name": application_protocol,
    "a trust store with one client's certificate": lambda at: (at.user("PINNED", "alice"), at.user("PINNED", "node")),
    "an expired authority": lambda at: (at.user("EXPIRED", "of old"), at.user("EXPIRED", "alice")),
    "an intermediate authority": lambda at: (at.user("MIDDLE", "of middle"), at.user("MIDDLE", "alice")),
    "a certificate for servers only": lambda at: at.user("REQUIRED", "server only"),
    "a key store with another type and an empty password": lambda at: at.user("STORES"),
    "a trust store without its password": lambda at: at.user("STORES", "alice"),
    "a login without a certificate": lambda at: user_after_login(at, "SECURE_LOGIN", "alice"),
    "a login with a certificate": lambda at: user_after_login(at, "SECURE_LOGIN", "bob", "alice"),
    "a listener that allows two connections": few_connections,
}
