"""A new file of revocation lists never locks out the clients that the old one let in, and no revocation in it is lost without a
word. `hayward check` says no if the lists would refuse the node's own certificate."""
import contextlib
import socket
import subprocess

import pytest
from cryptography import x509

from bench.common.watch import resident_mb
from tests.differential.listeners import answers
from tests.harness import certificates
from tests.harness.pki import hosts
from tests.harness.processes import HAYWARD, LONG, wait_until
from tests.harness.quorum import Quorum
from tests.harness.revocation_lists import MINUTE, authority, issue, lists_at, make_list, pem, scope

PLACE = "http://lists.invalid/root.crl"  # nobody downloads it
UNKNOWN = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), b"\5\0")


class Node:
    """A controller that demands certificates of the authority `root`."""

    def __init__(self, cluster, folder):
        self.folder, self.root, self.lists = folder, authority(folder, "root"), folder / "lists"
        self.own = self.sign("node", hosts("127.0.0.1"))
        self.settings = certificates.node(self.own.store, self.root.trust, **{"hayward.ssl.crl.location": self.lists})
        self.controller = cluster.hayward(start=False, settings=self.settings)

    def sign(self, name, *extensions):
        return issue(self.folder, name, lists_at(PLACE), *extensions, issuer=self.root)

    def start(self, content):
        self.lists.write_bytes(content)
        self.controller.start().wait_for_log("active controller")

    def publish(self, content, *logged, to=None):
        since = {controller: len(controller.log()) for controller in to or [self.controller]}
        (self.folder / "new").write_bytes(content)
        (self.folder / "new").replace(self.lists)
        for controller in since:
            for text in "new connections use", *logged:
                controller.wait_for_log(text, since=since[controller])

    def serves(self, client, controller=None):
        with socket.create_connection(("127.0.0.1", (controller or self.controller).port), timeout=60) as plain:
            with certificates.context(client.store).wrap_socket(plain) as connection:
                return answers(connection, 60)

    def check(self, content):
        self.lists.write_bytes(content)
        done = subprocess.run([HAYWARD, "check", "-c", self.controller.config], capture_output=True, text=True, timeout=120)
        return done.returncode, " ".join(done.stdout.split())


@pytest.fixture
def node(cluster, tmp_path):
    return Node(cluster, tmp_path)


def test_a_file_that_would_lock_out_everybody_keeps_the_old_list(node, tmp_path):
    root, good, revoked = node.root, node.sign("good"), node.sign("revoked")
    node.start(make_list(root, revoked, days=(-2, 7)))
    node.publish(make_list(authority(tmp_path, "other")), "keeps the old revocation list of /CN=root")
    assert node.serves(good) and not node.serves(revoked)
    node.publish(make_list(authority(tmp_path, "root"), good), "is not signed by a known key", "keeps the old revocation list")
    assert node.serves(good) and not node.serves(revoked)
    clients = []
    for options in {"days": (1, 7)}, {"days": (-1.5, -1)}, {"critical": [UNKNOWN]}, {"critical": [scope(PLACE + "2")]}:
        clients.append(node.sign("client"))
        node.publish(make_list(root, clients[-1], **options), "keeps the old revocation list")
        assert node.serves(good) and not any(node.serves(client) for client in [revoked, *clients]), options
    assert "own certificate" not in node.controller.log()


def test_three_voters_elect_a_leader_after_a_wrong_file_and_obey_the_next_one(cluster, node, tmp_path):
    """An election needs new connections, so it would fail if the wrong file had replaced the list."""
    good, revoked = node.sign("good"), node.sign("revoked")
    node.lists.write_bytes(make_list(node.root, days=(-2, 7)))
    quorum = Quorum(cluster, None, ["hayward"] * 3, encrypted=True, settings=node.settings)
    old = quorum.leader()
    node.publish(make_list(authority(tmp_path, "other")), "keeps the old revocation list", to=quorum.nodes.values())
    old.kill()
    assert quorum.leader() is not old
    survivors = quorum.living().values()
    node.publish(make_list(node.root, revoked), to=survivors)
    assert [(node.serves(good, voter), node.serves(revoked, voter)) for voter in survivors] == [(True, False)] * 2
    quorum.start(old.node_id).wait_caught_up()


def test_old_connections_keep_no_old_lists(node):
    """The large list takes 15 MB. A reload needs room for two of them, which the allocator keeps."""
    good, revoked = node.sign("good"), node.sign("revoked")
    large, served = make_list(node.root, revoked, others=100_000), []
    node.start(make_list(node.root, days=(-2, 7)))
    before_mb = resident_mb(node.controller.process.pid)
    with contextlib.ExitStack() as stack:
        def connect():
            return stack.enter_context(socket.create_connection(("127.0.0.1", node.controller.port), 60))

        def begin_tls(plain, client):
            return stack.enter_context(certificates.context(client.store).wrap_socket(plain))
        silent = [connect(), connect()]
        for _ in range(12 if LONG else 4):
            served.append(begin_tls(connect(), good))
            assert answers(served[-1], 60)
            node.publish(large)
            silent.append(connect())
        assert resident_mb(node.controller.process.pid) - before_mb < 50
        assert all(answers(connection, 60) for connection in served)
        assert answers(begin_tls(silent[0], good), 60)
        assert not answers(begin_tls(silent[1], revoked), 60), "a client cannot keep an old list by delaying its handshake"


def test_a_list_is_used_when_its_time_comes(node):
    client = node.sign("client")
    node.start(make_list(node.root, client))
    node.publish(make_list(node.root, days=(15.1 * MINUTE, 7)))
    wait_until("the new list takes the revocation back", lambda: node.serves(client), interval=0.5)


def test_a_wrong_key_store_does_not_hold_back_a_revocation(node):
    good, first, second = node.sign("good"), node.sign("first"), node.sign("second")
    old = make_list(node.root, days=(-2, 7))
    node.start(old)
    node.own.store.write_text("not a key")
    node.publish(pem(old) + make_list(node.root, first, days=(2 * MINUTE, 7), critical=[scope(PLACE)]), "cannot use the new certificates")
    assert [node.serves(client) for client in (good, first, second)] == [True, False, True]
    node.publish(make_list(node.root, first, second, days=(3 * MINUTE, 7), critical=[scope(PLACE)]))
    assert [node.serves(client) for client in (good, first, second)] == [True, False, False]
    node.publish(make_list(node.root, critical=[scope(PLACE)]), "was replaced by an older one")


def test_the_list_of_an_authority_that_only_clients_send_is_kept(node, tmp_path):
    middle = authority(tmp_path, "middle", issuer=node.root)
    client = issue(tmp_path, "client", issuer=middle)
    of_root = make_list(node.root)
    node.start(of_root + make_list(middle, key_ids=False))
    assert node.serves(client)
    node.publish(of_root + make_list(authority(tmp_path, "middle"), key_ids=False), "keeps the old revocation list of /CN=middle")
    assert node.serves(client)
    node.publish(make_list(node.root, middle) + make_list(middle))
    assert not node.serves(client), "a revocation counts even if it locks out many"


def test_check_says_no_if_the_lists_refuse_the_own_certificate(node, tmp_path):
    root = node.root
    for content in (make_list(authority(tmp_path, "other")), make_list(authority(tmp_path, "root")), make_list(root, days=(-9, -1)),
                    make_list(root, days=(1, 7)), make_list(root, critical=[scope(authorities=True)]), make_list(root, node.own),
                    make_list(root, critical=[x509.DeltaCRLIndicator(1)])):
        code, said = node.check(content)
        assert code == 2 and "refuse this node's own certificate CN=node" in said, said
    code, said = node.check(make_list(root, days=(-9, -1)) + make_list(root, days=(2 * MINUTE, 7)))
    assert code == 0 and "revocation list" not in said, said


def test_a_node_starts_and_says_why_if_its_list_has_expired(node):
    node.start(make_list(node.root, days=(-9, -1)))
    for text in "the revocation list of /CN=root expired", "refuse this node's own certificate CN=node (CRL has expired)":
        node.controller.wait_for_log(text)
    assert not node.serves(node.own)


def test_check_names_what_has_no_effect(node, tmp_path):
    other, appended = authority(tmp_path, "other"), make_list(node.root)
    node.root.trust.write_bytes(node.root.chain + other.chain + appended)
    code, said = node.check(make_list(node.root, node.root))
    assert code == 0, said
    for text in "no revocation list of the trusted authorities /CN=other", "has a revocation list, which has no effect", "/CN=root is revoked":
        assert text in said


def test_two_keys_with_one_name(node, tmp_path):
    """The authority goes on with a new key, whose list also revokes the certificates of the old key."""
    next_root, client = authority(tmp_path, "root"), issue(tmp_path, "client", issuer=node.root, serial=2)
    node.root.trust.write_bytes(node.root.trust.read_bytes() + next_root.trust.read_bytes())
    assert "one trusted key of /CN=root has no revocation list" in node.check(make_list(next_root))[1]
    node.start(make_list(node.root) + make_list(next_root))
    assert node.serves(client) and "one trusted key" not in node.controller.log()
    node.publish(make_list(next_root, client), "keeps the old revocation list")
    assert not node.serves(client)
