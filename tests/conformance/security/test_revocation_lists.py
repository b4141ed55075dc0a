"""Generates what certificate authorities publish over their lifetime. Hayward must accept the same clients as the JDK's PKIX
validator does with the same lists."""
import random

import pytest
from cryptography import x509

from tests.conformance.security.answers import REFUSED, compile_java, programs, shake_hands
from tests.harness.certificates import tls
from tests.harness.pki import AUTHORITY, usage
from tests.harness.processes import LONG
from tests.harness.revocation_lists import MINUTE, Entry, Reason, authority, issue, lists_at, make_list, pem, scope

FIRST, SECOND = "http://lists.invalid/1.crl", "http://lists.invalid/2.crl"  # nobody downloads them
UNKNOWN = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), b"\5\0")
COMPROMISE = {Reason.key_compromise, Reason.ca_compromise}
OTHER_REASONS = set(Reason) - COMPROMISE - {Reason.unspecified, Reason.remove_from_crl}


@pytest.fixture(scope="module")
def both(tmp_path_factory):
    with programs(compile_java(tmp_path_factory.mktemp("jars"))) as started:
        yield started


@pytest.fixture
def verdicts(both, tmp_path):
    """Returns a function that tells whether Java and Hayward accept a client. `signers` are known, but not trusted."""
    java, hayward = both
    server = issue(tmp_path, "localhost")

    def ask(trusted, client, lists, signers=()):
        trust, file, known = tmp_path / "trust", tmp_path / "lists", tmp_path / "known"
        trust.write_bytes(b"".join(each.trust.read_bytes() for each in trusted))
        known.write_bytes(client.chain + b"".join(each.chain for each in signers))
        file.write_bytes(b"".join(lists))
        by_java = java.ask("validate", trust, known, file) != REFUSED
        file.write_bytes(b"".join([*(pem(each) if each[-1] % 2 else each for each in lists), *(each.chain for each in signers)]))
        case = {"host": "localhost", "client": tls(client.store, server.trust),
                "server": {**tls(server.store, trust), "ssl.client.auth": "required", "hayward.ssl.crl.location": file}}
        return by_java, shake_hands(hayward, hayward, case) != REFUSED
    return ask


def check(verdicts, cases):
    """Each case begins with the verdict of both, or with a pair of those of Java and of Hayward. The order of the lists must
    not matter to Hayward. None stands for a verdict of Java that depends on the order in a hash table."""
    wrong = {}
    for name, (expected, trusted, client, lists, *signers) in cases.items():
        of_java, of_hayward = expected if isinstance(expected, tuple) else (expected, expected)
        for ordered in [lists, lists[::-1]][:len(lists)]:
            found = verdicts(trusted, client, ordered, signers)
            if found[1] != of_hayward or of_java not in (None, found[0]):
                wrong[name] = found
    assert not wrong, "\n".join(f"{name}: Java and Hayward accept: {found}" for name, found in wrong.items())


@pytest.mark.slow
def test_random_chains_and_lists(verdicts, tmp_path):
    def sometimes(usual, *others):
        return usual if rng.random() < 0.7 else rng.choice(others)

    def lists_of(issuer, certificate, place):
        """One list that may be meant for the certificate, and some that are not."""
        limit = sometimes(rng.choice([None, place and scope(place)]), scope(SECOND), scope(issuer), scope(relative), scope(users=True),
                          scope(FIRST, users=True), scope(authorities=True), scope(reasons=COMPROMISE))
        days = sometimes((-1, 7), (2 * MINUTE, 7), (10 * MINUTE, 7), (25 * MINUTE, 7), (-2, -5 * MINUTE), (-2, -20 * MINUTE))
        reason = rng.choice([None, Reason.key_compromise, Reason.certificate_hold, Reason.remove_from_crl])
        entries = [Entry(certificate, reason, critical=rng.choice([(), [UNKNOWN]]))] * (rng.random() < 0.15)
        entries += [Entry(stranger, critical=sometimes((), [UNKNOWN]))]
        signer = issuer if rng.random() < 0.95 else authority(tmp_path, issuer.name.rfc4514_string()[3:])
        critical = [limit] * bool(limit) + [UNKNOWN] * (rng.random() < 0.05)
        lists = [make_list(signer, *entries, days=days, number=5, key_ids=key_ids, critical=critical)]
        others = [{"days": (-9, -2), "number": 4}, {"days": (2, 9), "number": 6}, {"critical": [scope("http://lists.invalid/3.crl")]},
                  {"critical": [x509.DeltaCRLIndicator(5)], "number": 6}]
        return lists + [make_list(issuer, stranger, key_ids=key_ids, **options) for options in others if rng.random() < 0.3]
    rng, stranger, wrong, accepted = random.Random(1), issue(tmp_path, "stranger"), [], 0
    relative = x509.RelativeDistinguishedName([x509.NameAttribute(x509.NameOID.COMMON_NAME, "part")])
    rounds = 3000 if LONG else 150
    for number in range(rounds):
        key_ids, levels, lists = rng.random() < 0.7, rng.choice([1, 1, 2, 3]), []
        chain = [authority(tmp_path, "root", *sometimes([], [lists_at(SECOND)]), key_ids=key_ids)]
        for level in range(1, levels + 1):
            places = sometimes([FIRST], [], [SECOND, FIRST], [chain[-1]], [relative], ["ldap:///cn=a", FIRST])
            make = issue if level == levels else authority
            chain.append(make(tmp_path, f"level{level}", *[lists_at(*places)] if places else [], issuer=chain[-1], key_ids=key_ids))
            lists += lists_of(chain[-2], chain[-1], places and places[-1] or None)
        rng.shuffle(lists)
        by_java, by_hayward = verdicts([rng.choice(chain[:-1])], chain[-1], lists)
        accepted += by_java
        wrong += [(number, by_java)] * (by_java != by_hayward)
    assert not wrong, f"{len(wrong)} rounds with Java's verdict: {wrong[:30]}"
    assert rounds / 4 < accepted < rounds * 3 / 4


def test_scopes(verdicts, tmp_path):
    root = authority(tmp_path, "root")
    plain, client = issue(tmp_path, "plain", issuer=root), issue(tmp_path, "client", lists_at(FIRST), issuer=root)
    middle = authority(tmp_path, "middle", issuer=root)
    below = issue(tmp_path, "below", issuer=middle)

    def limited(*entries, **options):
        return make_list(root, *entries, critical=[scope(**options)])
    check(verdicts, {
        "the root's list has a distribution point": (True, [root], client, [limited(place=FIRST)]),
        "the certificate has none": (False, [root], plain, [limited(place=FIRST)]),
        "another case in the URL": (True, [root], client, [limited(place="HTTP://LISTS.invalid/1.crl")]),
        "partitions": (True, [root], client, [limited(place=FIRST), limited(plain, place=SECOND)]),
        "revoked in its partition": (False, [root], client, [limited(client, place=FIRST), limited(place=SECOND)]),
        "revoked in another partition": ((True, False), [root], client, [limited(place=FIRST), limited(client, place=SECOND)]),
        "only users": (True, [root], plain, [limited(users=True)]),
        "users and authorities": (True, [root], below, [limited(users=True), limited(authorities=True), make_list(middle)]),
        "no list for authorities": (False, [root], below, [limited(users=True), make_list(middle)]),
        "some reasons": (False, [root], plain, [limited(reasons=COMPROMISE)]),
        # Java also demands the bit that the standard calls unused.
        "all reasons": ((False, True), [root], plain, [limited(reasons=COMPROMISE), limited(reasons=OTHER_REASONS)]),
        "revoked for a reason": (False, [root], plain, [limited(plain, reasons=COMPROMISE), limited(reasons=OTHER_REASONS)])})


def test_generations_and_forms(verdicts, tmp_path):
    root = authority(tmp_path, "root")
    client = issue(tmp_path, "client", issuer=root)
    held, released = Entry(client, Reason.certificate_hold), Entry(client, Reason.remove_from_crl)

    def old(*entries, **options):
        return make_list(root, *entries, **{"days": (-2, 5), "number": 1, **options})

    def new(*entries, **options):
        return make_list(root, *entries, **{"number": 2, **options})

    def delta(*entries, **options):
        return new(*entries, critical=[x509.DeltaCRLIndicator(1)], **options)
    check(verdicts, {name: (expected, [root], client, lists) for name, (expected, *lists) in {
        "two generations": (True, old(), new()),
        "the old one has expired": (True, old(days=(-9, -2)), new()),
        "revoked in the new one": ((None, False), old(), new(client)),
        "the same date": ((None, False), old(), new(client, days=(-2, 5))),
        "the numbers have begun anew": ((None, False), old(number=9), new(client)),
        "revoked in a list of tomorrow": ((True, False), old(), new(client, days=(1, 7))),
        "revoked from tomorrow on": (True, new(Entry(client, days=1))),
        "revoked by a clock that is ahead": ((True, False), new(Entry(client, days=10 * MINUTE), days=(10 * MINUTE, 7))),
        "on hold": (False, new(held)),
        "released by the new one": ((None, True), old(held), new()),
        "released by a list of tomorrow": (False, old(held), new(days=(1, 7))),
        # Java ignores delta lists.
        "an empty delta": (True, old(), delta()),
        "only a delta": (False, delta()),
        "revoked by a delta": ((True, False), old(), delta(client)),
        "revoked by an expired delta": ((True, False), old(), delta(client, days=(-1.5, -1))),
        "released by a delta": ((False, True), old(held), delta(released)),
        "a delta does not take a revocation back": (False, old(client), delta(released)),
        "a delta before the complete list": (True, delta(held, days=(-1.5, 1)), new(number=3)),
        "version 1": (True, make_list(root, key_ids=False, without="version")),
        "revoked in version 1": (False, make_list(root, client, key_ids=False, without="version")),
        "no end": ((False, True), new(without="end")),
        "revoked without an end": (False, new(client, without="end")),
        "revoked with an unknown extension": ((True, False), old(), new(client, critical=[UNKNOWN])),
        "large": (True, new(others=200_000 if LONG else 5000)),
        "revoked in a large one": (False, new(client, others=200_000 if LONG else 5000))}.items()})


def test_keys_of_authorities(verdicts, tmp_path):
    root, next_root, other = authority(tmp_path, "root"), authority(tmp_path, "root"), authority(tmp_path, "other")
    client, next_client = issue(tmp_path, "client", issuer=root), issue(tmp_path, "client", issuer=next_root)
    renewed = authority(tmp_path, "root", key=root.key)
    crossed = authority(tmp_path, "root", key=root.key, issuer=other)
    by_crossed = issue(tmp_path, "client", issuer=crossed)
    link = authority(tmp_path, "root", key=next_root.key, issuer=root)
    by_link = issue(tmp_path, "client", issuer=link)
    signer = issue(tmp_path, "root", usage("crl_sign"), lists_at(SECOND), issuer=root)
    user = issue(tmp_path, "client", lists_at(FIRST), issuer=root)
    for_users, for_signer = {"critical": [scope(FIRST)]}, {"critical": [scope(SECOND)]}
    no_signer = issue(tmp_path, "root", usage("digital_signature"), issuer=root)
    old_signer = issue(tmp_path, "root", usage("crl_sign"), issuer=root, days=(-9, -1))
    service = issue(tmp_path, "service", usage("crl_sign"), issuer=other)
    served = issue(tmp_path, "client", lists_at(FIRST, signer=service), issuer=root)
    of_root = Entry(served, critical=[x509.CertificateIssuer([x509.DirectoryName(root.name)])])
    indirect = {"critical": [scope(FIRST, indirect=True)]}
    plain_root, plain_twin = (authority(tmp_path, "root", key_ids=False) for _ in range(2))
    narrow_root, wide_root = issue(tmp_path, "root", AUTHORITY, usage("key_cert_sign")), issue(tmp_path, "root", AUTHORITY)
    narrow, wide = issue(tmp_path, "middle", AUTHORITY, usage("key_cert_sign"), issuer=root), issue(tmp_path, "middle", AUTHORITY, issuer=root)
    roots = [root, next_root]
    second, next_second = (issue(tmp_path, "client", issuer=each, serial=2) for each in roots)
    check(verdicts, {
        "a list of each key, old client": (True, roots, client, [make_list(root), make_list(next_root)]),
        "a list of each key, new client": (True, roots, next_client, [make_list(root), make_list(next_root)]),
        "revoked by the old key": ((None, False), roots, client, [make_list(root, client, days=(-2, 5)), make_list(next_root)]),
        "the same short number under the other key": ((None, True), roots, second, [make_list(root), make_list(next_root, next_second)]),
        "a short number, and only the new key signs": (False, roots, second, [make_list(next_root, second)]),
        "a long number in the other key's list": ((None, False), roots, client, [make_list(root), make_list(next_root, client)]),
        "only the new key signs": (True, roots, client, [make_list(next_root)]),
        "revoked by the new key": (False, roots, client, [make_list(next_root, client)]),
        "the new key has no key usage": (True, [root, wide_root], client, [make_list(wide_root)]),
        "the new key is not trusted": (False, [root], client, [make_list(next_root)], next_root),
        "the same name without key ids": (False, [plain_root, plain_twin], issue(tmp_path, "client", issuer=plain_root, key_ids=False),
                                          [make_list(plain_twin, key_ids=False)]),
        "the old key has signed the new one": (True, [root], by_link, [make_list(root), make_list(next_root)]),
        "the new key is revoked": ((None, False), [root], by_link, [make_list(root, link), make_list(next_root)]),
        "renewed": (True, [renewed], client, [make_list(root)]),
        "revoked after the renewal": (False, [root, renewed], client, [make_list(renewed, client)]),
        "cross-signed": (True, [other], by_crossed, [make_list(root), make_list(other)]),
        "the cross certificate is revoked": (False, [other], by_crossed, [make_list(root), make_list(other, crossed)]),
        "it is revoked, but not needed": (True, [root, other], by_crossed, [make_list(root), make_list(other, crossed)]),
        "the root revokes itself": (True, [root], client, [make_list(root, root)]),
        "a separate signer": (True, [root], user, [make_list(signer, **for_users), make_list(root, **for_signer)], signer),
        "a trusted signer": (True, [root, signer], client, [make_list(signer)]),
        "the signer has only its own list": (True, [root], client, [make_list(signer)], signer),
        "revoked by the signer": (False, [root], user, [make_list(signer, user, **for_users), make_list(root, **for_signer)], signer),
        "an unknown signer": (False, [root], client, [make_list(signer)]),
        "a signer without permission": (False, [root], client, [make_list(no_signer)], no_signer),
        "an expired signer": (False, [root], client, [make_list(old_signer)], old_signer),
        "a revoked signer": (False, [root], user, [make_list(signer, **for_users), make_list(root, signer, **for_signer)], signer),
        "indirect": (True, [root, other], served, [make_list(service, **indirect), make_list(other)], service),
        "revoked indirectly": (False, [root, other], served, [make_list(service, of_root, **indirect), make_list(other)], service),
        "the number of another issuer": (True, [root, other], served, [make_list(service, served, **indirect), make_list(other)], service),
        "not marked as indirect": (False, [root, other], served, [make_list(service), make_list(other)], service),
        "not named by the certificate": (False, [root, other], client, [make_list(service, **indirect), make_list(other)], service),
        "the service is revoked": (False, [root, other], served, [make_list(service, **indirect), make_list(other, service)], service),
        "the root may not sign lists": (True, [narrow_root], issue(tmp_path, "client", issuer=narrow_root), [make_list(narrow_root)]),
        "the middle may not sign lists": (False, [root], issue(tmp_path, "client", issuer=narrow), [make_list(root), make_list(narrow)]),
        "the middle has no key usage": (True, [root], issue(tmp_path, "client", issuer=wide), [make_list(root), make_list(wide)])})
